/**
 * Defines the shape of plasmatop.yaml and describes each key. The same descriptions appear in
 * docs/plasmatop.schema.json. load.ts handles files, references and defaults that depend on each other.
 */
import * as z from 'zod';
import { THEMES } from '../model/appearance.ts';
import {
  addressSchema,
  bannerTextSchema,
  chordSchema,
  fileSchema,
  hoursSchema,
  keysSchema,
  labelSchema,
  nodeNameSchema,
  portsSchema,
  selectSchema,
  serverNameSchema,
  sshOptionSchema,
  sshSchema,
  urlSchema,
  userSchema,
} from './scalars.ts';
import { durationSchema, lineSchema, orWord, shortNameSchema } from './topology/fields.ts';
import { checkSchema } from './topology/schema.ts';
import { strict, withRemedy } from './topology/source.ts';

type Docs = {
  /** A default that the loader fills in, because it depends on other keys; a test compares the two. */
  readonly default?: unknown;
  /** Written as in the file. */
  readonly examples?: readonly unknown[];
};

/** An optional key. The description is plain text in whole sentences. */
const key = <S extends z.ZodType>(schema: S, description: string, docs: Docs = {}) =>
  z.exactOptional(schema).meta({ description, ...docs });

/** A key with a default. `value` is written as it would be in the file. */
const setting = <S extends z.ZodType>(schema: S, description: string, value: z.input<S>, docs: Docs = {}) =>
  z.prefault(schema, value as never).meta({ description, default: value, ...docs });

/** A block that always exists after parsing. If the file omits it, its keys have their defaults. */
const block = <Shape extends z.ZodRawShape>(shape: Shape, description: string) =>
  z.prefault(strict(shape), {} as never).meta({ description });

const userRequestSchema = strict({
  name: lineSchema.meta({ description: 'A plural, as in "Orders fail".', examples: ['Orders'] }),
  from: key(nodeNameSchema, 'The node that runs the check. Default: this host.', { examples: ['node01'] }),
  check: checkSchema.meta({
    description: 'A check as in topology.md. A request needs host, and a command needs from.',
    examples: [{ id: 'cart', kind: 'https', host: 'shop.example', port: 443 }],
  }),
});

const prometheusSchema = strict({
  url: urlSchema.meta({
    description: 'The URL of the server, up to /api/v1.',
    examples: ['https://metrics.example/prometheus'],
  }),
  headers: key(
    fileSchema,
    'File with HTTP headers to send, such as a token or X-Scope-OrgID: one "Name: value" per line. Others must not be able to read it.',
    { examples: ['prometheus-headers.txt'] },
  ),
  ca: key(fileSchema, 'The CA that signed its certificate, as PEM. Default: the CAs of the system.', {
    examples: ['prometheus-ca.pem'],
  }),
  select: key(selectSchema, 'Matchers that only the series of this cluster have.', {
    examples: ['cluster="prod"'],
  }),
  job: key(lineSchema, 'Job that scrapes the node exporters.', { default: 'node' }),
  node: key(labelSchema, 'Label that names the node of an exporter. A port is cut off.', {
    default: 'instance',
  }),
  group: key(labelSchema, 'Label that groups the nodes.', { examples: ['rack'] }),
  scrape: key(
    durationSchema,
    'How often Prometheus scrapes the nodes. Data are stale after three times that.',
    {
      default: '1m',
    },
  ),
});

const viaSchema = z.enum(['direct', 'ssh']);

const commandSchema = strict({
  name: shortNameSchema.meta({
    description: 'Name of the command on the screen and in the audit log.',
    examples: ['uptime'],
  }),
  key: chordSchema.meta({
    title: 'key',
    description: 'The key that runs the command. It must not be in use.',
    examples: ['V'],
  }),
  run: z
    .array(lineSchema)
    .nonempty()
    .meta({
      description: 'The program on the node, and its arguments. No shell reads them, and no sudo is added.',
      examples: [['uptime', '-p']],
    }),
  changes: z.boolean().meta({
    description:
      'true: the command is an action, guarded like a restart. false: it runs at once, also in read-only mode.',
    examples: [false],
  }),
  services: key(z.array(shortNameSchema), 'The services to which the command applies. Default: whole nodes.'),
  oneNode: key(z.boolean(), 'true: run only on the leader of the chosen nodes, or else on the first.'),
  reboots: key(z.boolean(), 'true: the connection may end, and the node must come back with a new boot.'),
  timeout: key(
    durationSchema,
    'How long the command may run, and then how long the services may take to be healthy. Default: 10s; 2m if it changes something; 10m if it reboots.',
  ),
});

const nodeSchema = strict({
  name: nodeNameSchema.meta({
    description: 'Name of the node on the screen, on the command line and in the audit.',
    examples: ['node01'],
  }),
  address: key(addressSchema, 'Host name or IP address for the health checks. Default: the name.', {
    examples: ['10.0.0.12'],
  }),
  ssh: key(
    sshSchema,
    'Destination for ssh: an alias of ssh_config, a host name, an address or ssh://user@host:port. Default: the address. this-host: the commands run here, without ssh. false: no ssh to this node; only its health endpoints are checked, and no action can run there.',
    { examples: ['ops@node02'] },
  ),
  sshOptions: key(z.array(sshOptionSchema), 'Options for this node, which win over ssh.options.', {
    examples: [['ProxyJump=bastion']],
  }),
  via: key(
    viaSchema,
    'The route of the health checks to this node. Default: the value of via for all nodes.',
    {
      examples: ['ssh'],
    },
  ),
  services: key(
    z.array(shortNameSchema),
    'Services that run on this node. Default: all services of the topology.',
    {
      examples: [['chainfire', 'flaredb']],
    },
  ),
  ports: key(portsSchema, 'Other ports on this node, as documented port: real port.', {
    examples: [{ 2379: 12379 }],
  }),
  serverName: key(
    serverNameSchema,
    'Name in the certificate of this node. Default: tls.serverName, then the address.',
    { examples: ['node02.prod.example'] },
  ),
  tags: key(
    z.array(lineSchema),
    'Labels of your choice. @rack-r07 means all nodes with that tag in --nodes, --node and the filter. If exactly the nodes with one tag fail, the cause names the tag.',
    { examples: [['rack-r07']] },
  ),
}).meta({ description: 'A node with all its settings.' });

export const DEFAULT_RECORD_HOURS = 24;

/** plasmatop.yaml with its fixed defaults: durations are in ms. */
export const configSchema = strict({
  cluster: key(lineSchema, 'Name of the cluster, shown in the header. Default: the name of the topology.', {
    examples: ['prod-tokyo'],
  }),
  topology: key(
    fileSchema,
    'The services of the cluster and their dependencies. plasmacloud is built in. found: what is found on the nodes, with the settings under services. Any other value is the path of a topology file. Default: what is found on the nodes, or plasmacloud if this file names services or ports.',
    { examples: ['plasmacloud'] },
  ),
  nodes: key(
    z
      .array(orWord('name', nodeSchema))
      .nonempty({ error: withRemedy('contains no node', 'list at least one node: - name: node01') }),
    'The nodes to watch. A plain name is also used as address and for ssh, and every service runs there. Required, unless --nodes or --inventory is given.',
    { examples: [['node01', 'node02', 'node03']] },
  ),
  prometheus: key(
    prometheusSchema,
    'An existing Prometheus, or Thanos, Mimir or VictoriaMetrics, that watches the nodes. Without nodes, the console shows what it reports, for clusters that are too large to watch from one host. A node is watched directly once you open it.',
  ),
  via: key(
    viaSchema,
    'The route of the health checks. direct: from this host to the ports of the nodes. ssh: from each node itself, over its ssh connection, to 127.0.0.1 there or, if that refuses, to its address. Use it if the network lets only ssh through, or the services listen on loopback only. Default: direct, but ssh for a node behind a jump host whose ports are closed to this host.',
    { examples: ['ssh'] },
  ),
  poll: key(
    strict({
      interval: key(durationSchema, 'Time between two checks, at least 100ms.', { default: '2s' }),
      timeout: key(
        durationSchema,
        'Longest time to wait for an answer. Must be shorter than the interval. If the interval is shorter than 2s, the default is three quarters of it.',
        { default: '1500ms' },
      ),
    }),
    'How often the nodes are checked.',
  ),
  services: key(
    z.record(
      z.string(),
      strict({
        slow: key(
          durationSchema,
          'A service that answers slower than this is degraded. Default: the value of the topology, or 750ms.',
          { examples: ['50ms'] },
        ),
        headers: key(
          fileSchema,
          'File with HTTP headers for the health checks, such as a token: one "Name: value" per line, as curl -H @FILE reads it. Others must not be able to read it.',
          { examples: ['iam-headers.txt'] },
        ),
        ca: key(fileSchema, 'The CA of this service, as PEM. Default: the value of tls.', {
          examples: ['etcd-ca.pem'],
        }),
        cert: key(
          fileSchema,
          'Client certificate for this service, as PEM. Also needs key. Default: that of tls.',
          {
            examples: ['etcd-client.pem'],
          },
        ),
        key: key(fileSchema, 'Private key of this client certificate, as PEM without a passphrase.', {
          examples: ['etcd-client-key.pem'],
        }),
        interval: key(
          durationSchema,
          'Time between two checks, at least 100ms. Default: the value of poll.',
          { examples: ['10s'] },
        ),
        timeout: key(
          durationSchema,
          'Longest time to wait for an answer. Must be shorter than the interval. Default: the value of poll.',
          { examples: ['800ms'] },
        ),
      }),
    ),
    'Settings for single services, by name. They replace the values of the topology and of poll.',
    { examples: [{ flashdns: { slow: '50ms', timeout: '800ms' } }] },
  ),
  tls: block(
    {
      ca: key(
        fileSchema,
        'The CA that signed the certificates of the nodes, as PEM; it need not be a root. Default: the CAs of the system.',
        { examples: ['ca.pem'] },
      ),
      cert: key(fileSchema, 'Client certificate, as PEM, if the nodes require one. Also needs key.', {
        examples: ['client.pem'],
      }),
      key: key(fileSchema, 'Private key of the client certificate, as PEM without a passphrase.', {
        examples: ['client-key.pem'],
      }),
      insecure: setting(z.boolean(), 'true: do not verify certificates. The screen warns about it.', false),
      serverName: key(
        serverNameSchema,
        'Name in the certificates; {node} is replaced by the name of the node. Default: the address of each node.',
        { examples: ['{node}.prod.example'] },
      ),
    },
    'How to verify the certificates of the health endpoints.',
  ),
  ssh: block(
    {
      enabled: setting(z.boolean(), 'false: never use ssh; only the health endpoints are checked.', true),
      config: key(fileSchema, 'Use this ssh_config instead of your own.', { examples: ['ssh_config'] }),
      user: key(userSchema, 'User name on the nodes. Default: the value of ssh_config.', {
        examples: ['ops'],
      }),
      options: setting(
        z.array(sshOptionSchema),
        'Options for ssh -o that say where and how to log in. ConnectTimeout is 5 seconds unless it is set here or in ssh_config.',
        [],
        {
          examples: [['ServerAliveInterval=5']],
        },
      ),
      sudo: setting(
        z.boolean(),
        'Run actions as sudo -n systemctl …; false: run them as the ssh user.',
        true,
      ),
      sudoAsks: setting(
        z.boolean(),
        'sudo on the nodes asks for a password. The console then asks you for it before the first action, and keeps it in memory.',
        false,
      ),
      follow: setting(
        z.boolean(),
        "Follow the journal and systemd's signals on each node. This keeps two processes running there. false: only poll systemd; no log lines.",
        true,
      ),
      checkRights: setting(
        z.boolean(),
        'Ask sudo on each node (with sudo: false, polkit) in advance which actions the user may run. false: try them without asking.',
        true,
      ),
    },
    'The ssh connections to the nodes. They use the OpenSSH client of this host.',
  ),
  theme: setting(
    z.enum(THEMES),
    'Colours of the screen. default suits dark and light backgrounds. light needs a light one, colour-blind a dark one.',
    'default',
  ),
  banner: key(
    bannerTextSchema,
    'Name of this environment, shown in red beside the name of the cluster and in every confirmation.',
    { examples: ['PRODUCTION'] },
  ),
  notify: block(
    {
      terminal: setting(
        z.boolean(),
        'true: ring the bell of the terminal, and let it show a notification (OSC 9 and OSC 777). In tmux, this needs allow-passthrough.',
        false,
      ),
      command: setting(
        z.array(lineSchema),
        'Program on this host to run, with its arguments. It gets PLASMATOP_CLUSTER, PLASMATOP_VERDICT, PLASMATOP_SENTENCE, PLASMATOP_USERS and PLASMATOP_CAUSE as environment variables.',
        [],
        { examples: [['/usr/local/bin/page-me']] },
      ),
    },
    'What an open console does when the cluster breaks or recovers, at most once a minute for each cause.',
  ),
  recordHours: setting(
    hoursSchema,
    'How many hours of what an open console observes are kept for plasmatop replay, in at most 200 MB for each 24 hours. Hours in which nothing was recorded do not count. 0: record nothing.',
    DEFAULT_RECORD_HOURS,
  ),
  keys: key(
    keysSchema,
    'Other keys for commands: one key, a list of keys, or none. keys.md lists the names of the commands.',
    { examples: [{ restart: ['Z', 'ctrl-r'], 'next-problem': 'tab', shell: 'none' }] },
  ),
  commands: key(z.array(commandSchema), 'Your own commands on keys: see configuration.md.', {
    examples: [[{ name: 'uptime', key: 'V', run: ['uptime', '-p'], changes: false }]],
  }),
  users: key(z.array(userRequestSchema), 'Checks that act as a user. They set the colour of the headline.', {
    examples: [[{ name: 'Orders', check: { id: 'cart', kind: 'https', host: 'shop.example', port: 443 } }]],
  }),
  ignoreUnits: key(
    z.array(
      z.string().regex(/^(?=.*\.[a-z]+$)[\w:.@\\-]*(?:\*[\w:.@\\-]*)?$/u, {
        error: withRemedy(
          'is not a unit name',
          'write it in full, like fwupd-refresh.service; one * may stand for a part',
        ),
      }),
    ),
    'Units whose failure is no warning. Any other failed unit on a node keeps the headline from being green. The units that a topology file names always count; the search for services leaves these out. One * may stand for a part of the name.',
    { examples: [['fwupd-refresh.service', 'session-*.scope']] },
  ),
  readOnly: setting(z.boolean(), 'true: refuse every action on the cluster.', false),
  audit: block(
    {
      file: key(
        fileSchema,
        'File with one JSON line before and one after each action. Default: $XDG_STATE_HOME/plasmatop/audit.jsonl.',
        { examples: ['audit.jsonl'] },
      ),
      syslog: setting(
        z.boolean(),
        'Also send each record to the system log (logger -t plasmatop -p authpriv.notice). The file remains the reference.',
        false,
      ),
      reason: setting(
        z.boolean(),
        'true: require a reason for every action. The console asks for it; the command line needs --reason.',
        false,
      ),
    },
    'The record of all actions sent from this host.',
  ),
});

export type ConfigFile = z.infer<typeof configSchema>;
export type NodeEntry = z.infer<typeof nodeSchema>;
