/**
 * Defines the shape of plasmatop.yaml and describes each key. The same descriptions appear in
 * docs/settings.md and docs/plasmatop.schema.json. assemble.ts handles files, references and dependent defaults.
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
import { durationSchema, lineSchema, shortNameSchema, withShorthand } from './topology/fields.ts';
import { strict, withRemedy } from './topology/parse-yaml.ts';
import { checkSchema } from './topology/schema.ts';

type Docs = {
  /** A default that the loader fills in, because it depends on other keys; a test compares the two. */
  readonly default?: unknown;
  /** Written as in the file. */
  readonly examples?: readonly unknown[];
};

/** An optional key. The description is plain text in whole sentences, of which "Default: …" is the last. */
const key = <S extends z.ZodType>(schema: S, description: string, docs: Docs = {}) =>
  z.exactOptional(schema).meta({ description, ...docs });

/** A key with a default. `value` is written as it would be in the file. */
const setting = <S extends z.ZodType>(schema: S, description: string, value: z.input<S>, docs: Docs = {}) =>
  z.prefault(schema, value as never).meta({ description, default: value, ...docs });

/** A block that always exists after parsing. If the file omits it, its keys have their defaults. */
const block = <Shape extends z.ZodRawShape>(shape: Shape, description: string) =>
  z.prefault(strict(shape), {} as never).meta({ description });

const userRequestSchema = strict({
  name: lineSchema.meta({ description: 'A plural noun, as in "Orders fail".', examples: ['Orders'] }),
  from: key(nodeNameSchema, 'The node that runs the check. Default: this host.', { examples: ['node01'] }),
  check: checkSchema.meta({
    description: 'The check, as in topology.md. A request needs a host, and a command needs a node in from.',
    examples: [{ id: 'cart', kind: 'https', host: 'shop.example', port: 443 }],
  }),
});

const prometheusSchema = strict({
  url: urlSchema.meta({
    description: 'URL of the server, without /api/v1.',
    examples: ['https://metrics.example/prometheus'],
  }),
  headers: key(
    fileSchema,
    'File with HTTP headers to send, such as a token or X-Scope-OrgID: one "Name: value" per line. Other users must not be able to read the file.',
    { examples: ['prometheus-headers.txt'] },
  ),
  ca: key(fileSchema, 'CA of the certificate of the server, as PEM. Default: the CAs of the system.', {
    examples: ['prometheus-ca.pem'],
  }),
  select: key(selectSchema, 'PromQL label matchers that select the series of this cluster.', {
    examples: ['cluster="prod"'],
  }),
  job: key(lineSchema, 'Job that scrapes the node exporters.', { default: 'node' }),
  node: key(labelSchema, 'Label that holds the name of the node. A port in its value is ignored.', {
    default: 'instance',
  }),
  group: key(labelSchema, 'Label by which the nodes are grouped.', { examples: ['rack'] }),
  scrape: key(
    durationSchema,
    'Scrape interval of the node exporters. A node whose data are older than three intervals is unknown.',
    { default: '1m' },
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
    description: 'The key that runs the command. No other command may use the same key.',
    examples: ['V'],
  }),
  run: z
    .array(lineSchema)
    .nonempty()
    .meta({
      description: 'The program on the node, and its arguments. No shell expands them; sudo is not added.',
      examples: [['uptime', '-p']],
    }),
  changes: z.boolean().meta({
    description:
      'true: the command is checked, confirmed and audited like a restart. false: the command runs at once, also in read-only mode.',
    examples: [false],
  }),
  services: key(z.array(shortNameSchema), 'Limits the command to these services. Default: whole nodes.'),
  oneNode: key(
    z.boolean(),
    'true: run on one of the selected nodes only: the leader of the service, or else the first node. Default: false.',
  ),
  reboots: key(
    z.boolean(),
    'true: the command reboots the node, and has succeeded only when the node has booted again. This needs changes: true, and no services. A soft reboot is recognised with systemd 256 or newer. Default: false.',
  ),
  timeout: key(
    durationSchema,
    'Time limit for the command. The services then get the same time again to become healthy. Default: 10s, or 2m with changes, or 10m with reboots.',
  ),
});

const nodeSchema = strict({
  name: nodeNameSchema.meta({
    description: 'Name of the node on the screen, on the command line and in the audit log.',
    examples: ['node01'],
  }),
  address: key(addressSchema, 'Host name or IP address for the health checks. Default: the name.', {
    examples: ['10.0.0.12'],
  }),
  ssh: key(
    sshSchema,
    'Destination for ssh: an alias of ssh_config, a host name, an address or ssh://user@host:port. With this-host, commands run on the host of plasmatop, without ssh. With false, only the health endpoints of the node are checked, and no action can run there. Default: the address.',
    { examples: ['ops@node02'] },
  ),
  sshOptions: key(z.array(sshOptionSchema), 'ssh options for this node. They override ssh.options.', {
    examples: [['ProxyJump=bastion']],
  }),
  via: key(
    viaSchema,
    'How health checks reach this node: direct connects from this host, and ssh forwards them through the ssh connection. Default: the top-level via.',
    { examples: ['ssh'] },
  ),
  services: key(
    z.array(shortNameSchema),
    'The services of the topology that run on this node. Default: all services of the topology.',
    { examples: [['chainfire', 'flaredb']] },
  ),
  ports: key(portsSchema, 'Maps a port of the topology to the port that this node uses instead.', {
    examples: [{ 2379: 12379 }],
  }),
  serverName: key(
    serverNameSchema,
    'Host name that the certificate of this node must have. Default: tls.serverName, or else the address.',
    { examples: ['node02.prod.example'] },
  ),
  tags: key(
    z.array(lineSchema),
    'Labels of your choice. In --nodes, --node and the filter of the console, @TAG stands for all nodes with that tag. If several nodes fail within 10 seconds and share a tag that some other node lacks, plasmatop names the tag in the cause.',
    { examples: [['rack-r07']] },
  ),
}).meta({ description: 'A node with all its settings.' });

export const DEFAULT_RECORD_HOURS = 24;

/** plasmatop.yaml with its fixed defaults: durations are in ms. */
export const configSchema = strict({
  cluster: key(
    lineSchema,
    'Name of the cluster, shown in the header. Default: the name of the topology; with discovered services, "cluster", or the name of the node if there is only one.',
    { examples: ['prod-tokyo'] },
  ),
  topology: key(
    fileSchema,
    'The topology file, which describes the services and their dependencies. Two words can stand in its place: found discovers the services on the nodes at each start, and plasmacloud is the built-in topology of the demo cluster. Default: found, but plasmacloud if a node lists its services or ports, or if the file has prometheus without nodes.',
    { examples: ['plasmacloud'] },
  ),
  nodes: key(
    z
      .array(withShorthand('name', nodeSchema))
      .nonempty({ error: withRemedy('contains no node', 'list at least one node: - name: node01') }),
    'The nodes to watch. Each entry is a name, or a mapping with the settings of one node. A name alone is also used as the address and as the ssh destination. This setting is required, unless you use --nodes, --inventory or prometheus.',
    { examples: [['node01', 'node02', 'node03']] },
  ),
  prometheus: key(
    prometheusSchema,
    'An existing Prometheus, Thanos, Mimir or VictoriaMetrics server that monitors the nodes, for clusters that are too large to watch from one host. If the file has no nodes, the console shows what that server reports, and watches a node directly once you open the node.',
  ),
  via: key(
    viaSchema,
    'How health checks reach the nodes. With direct, this host connects to the ports of the nodes. With ssh, checks are forwarded through the ssh connection of each node. Use ssh if a firewall blocks the ports, or if the services listen on loopback only. Default: direct, but ssh for a node behind a jump host whose ports this host cannot reach.',
    { examples: ['ssh'] },
  ),
  poll: key(
    strict({
      interval: key(durationSchema, 'Time between two checks, at least 100ms.', { default: '2s' }),
      timeout: key(
        durationSchema,
        'Time limit for a check, which must be shorter than the interval. If the interval is shorter than 2s, the default is three quarters of it.',
        { default: '1500ms' },
      ),
    }),
    'The interval and the time limit of the health checks.',
  ),
  services: key(
    z.record(
      z.string(),
      strict({
        slow: key(
          durationSchema,
          'The service is degraded while its checks take longer than this. Default: the value in the topology, or 750ms.',
          { examples: ['50ms'] },
        ),
        headers: key(
          fileSchema,
          'File with HTTP headers for the health checks, such as a token: one "Name: value" per line, as curl -H @FILE reads it. Other users must not be able to read the file.',
          { examples: ['iam-headers.txt'] },
        ),
        ca: key(fileSchema, 'CA of the certificates of this service, as PEM. Default: tls.ca.', {
          examples: ['etcd-ca.pem'],
        }),
        cert: key(
          fileSchema,
          'Client certificate for this service, as PEM. Set key as well. Default: tls.cert.',
          { examples: ['etcd-client.pem'] },
        ),
        key: key(fileSchema, 'Private key of this client certificate, as PEM without a passphrase.', {
          examples: ['etcd-client-key.pem'],
        }),
        interval: key(
          durationSchema,
          'Time between two checks of this service, at least 100ms. Default: poll.interval.',
          { examples: ['10s'] },
        ),
        timeout: key(
          durationSchema,
          'Time limit for a check of this service, which must be shorter than the interval. Default: poll.timeout.',
          { examples: ['800ms'] },
        ),
        onlyScratchFiles: key(
          z.boolean(),
          'true: the private /tmp and the RuntimeDirectory= of this service hold nothing that must last, so a restart may erase them without a typed name. Default: the value in the topology, or that of the known software.',
          { examples: [true] },
        ),
      }),
    ),
    'Settings for individual services, by service name. These settings override the topology, poll and tls.',
    { examples: [{ flashdns: { slow: '50ms', timeout: '800ms' } }] },
  ),
  tls: block(
    {
      ca: key(
        fileSchema,
        'The CA that signed the certificates of the nodes, as PEM. An intermediate CA is accepted. Default: the CAs of the system.',
        { examples: ['ca.pem'] },
      ),
      cert: key(fileSchema, 'Client certificate, as PEM, if the nodes require one. Set key as well.', {
        examples: ['client.pem'],
      }),
      key: key(fileSchema, 'Private key of the client certificate, as PEM without a passphrase.', {
        examples: ['client-key.pem'],
      }),
      insecure: setting(z.boolean(), 'true: do not verify certificates. The header shows a warning.', false),
      serverName: key(
        serverNameSchema,
        'Host name that the certificates must have; {node} is replaced by the name of the node. Default: the address of each node.',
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
        'Options for ssh -o, as Key=value. Only certain options for the route, the connection and the login are allowed, such as Port, ProxyJump and IdentityFile; put others in ssh_config. ConnectTimeout is 5 seconds, or 10 with a ProxyCommand, unless it is set here or in ssh_config.',
        [],
        { examples: [['ServerAliveInterval=5']] },
      ),
      sudo: setting(
        z.boolean(),
        'true: run actions with sudo, and try sudo -n journalctl if the ssh account may not read the journal. false: run systemctl and journalctl as the ssh account.',
        true,
      ),
      sudoNeedsPassword: setting(
        z.boolean(),
        'Set this to true if sudo on the nodes asks for a password. The console then prompts you before the first action, and keeps the password in memory.',
        false,
      ),
      follow: setting(
        z.boolean(),
        "true: follow the journal and systemd's signals, which keeps two processes running on each node. false: only poll systemd, and follow the journal only for an open log view or logs -f.",
        true,
      ),
      checkRights: setting(
        z.boolean(),
        'true: ask sudo on each node in advance which actions the ssh account may run (or polkit, if sudo is false), except in read-only mode or if sudo needs a password. false: try each action without asking.',
        true,
      ),
    },
    'The ssh connections to the nodes. plasmatop uses the OpenSSH client of this host.',
  ),
  theme: setting(
    z.enum(THEMES),
    'Colours of the screen. The default theme suits dark and light backgrounds. The light theme needs a light background, and colour-blind needs a dark one.',
    'default',
  ),
  mouse: setting(
    z.boolean(),
    'A click selects a row or a tab, and the wheel scrolls. To select text, hold Shift. With false, the terminal keeps the mouse.',
    true,
  ),
  banner: key(
    bannerTextSchema,
    'Name of this environment, highlighted beside the name of the cluster and in every confirmation. At most 20 characters.',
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
        'Program to run on this host, with its arguments. The program gets PLASMATOP_CLUSTER, PLASMATOP_VERDICT, PLASMATOP_SUMMARY, PLASMATOP_USER_IMPACT and PLASMATOP_CAUSE as environment variables.',
        [],
        { examples: [['/usr/local/bin/page-me']] },
      ),
    },
    'How an open console notifies you when the cluster fails or recovers. Each cause is notified at most once a minute, unless the cluster goes from degraded to down.',
  ),
  recordHours: setting(
    hoursSchema,
    'Number of recorded hours to keep for plasmatop replay. Recordings take at most 200 MB for each 24 hours. Hours in which nothing was recorded do not count. 0 turns recording off.',
    DEFAULT_RECORD_HOURS,
  ),
  keys: key(
    keysSchema,
    'Changes the key bindings. Each entry maps a command to one key, a list of keys, or none. keys.md lists the names of the commands.',
    { examples: [{ restart: ['Z', 'ctrl-r'], 'next-problem': 'ctrl-n', shell: 'none' }] },
  ),
  commands: key(z.array(commandSchema), 'Commands of your own, each bound to a key: see configuration.md.', {
    examples: [[{ name: 'uptime', key: 'V', run: ['uptime', '-p'], changes: false }]],
  }),
  users: key(
    z.array(userRequestSchema),
    'Checks that send the same requests as your users: see topology.md.',
    {
      examples: [[{ name: 'Orders', check: { id: 'cart', kind: 'https', host: 'shop.example', port: 443 } }]],
    },
  ),
  ignoreUnits: key(
    z.array(
      z.string().regex(/^(?=.*\.[a-z]+$)[\w:.@\\-]*(?:\*[\w:.@\\-]*)?$/u, {
        error: withRemedy(
          'is not a unit name',
          'write it in full, like fwupd-refresh.service; one * may stand for a part',
        ),
      }),
    ),
    'Units whose failure plasmatop ignores, and which discovery leaves out. Any other failed unit on a node causes a warning. A unit that a topology file names is never ignored. A name may contain one * as a wildcard.',
    { examples: [['fwupd-refresh.service', 'session-*.scope']] },
  ),
  readOnly: setting(z.boolean(), 'true: refuse every action on the cluster.', false),
  audit: block(
    {
      file: key(
        fileSchema,
        'The audit log, which gets one line of JSON before each action and one after it. Default: $XDG_STATE_HOME/plasmatop/audit.jsonl.',
        { examples: ['audit.jsonl'] },
      ),
      syslog: setting(
        z.boolean(),
        'true: also send a summary of each record to the system log, with logger -t plasmatop -p authpriv.notice. The file is still written.',
        false,
      ),
      reason: setting(
        z.boolean(),
        'true: require a reason for every action. The console prompts for the reason, and the command line needs --reason.',
        false,
      ),
    },
    'The audit log, which records every action sent from this host.',
  ),
});

export type ConfigFile = z.infer<typeof configSchema>;
export type NodeEntry = z.infer<typeof nodeSchema>;
