/**
 * Tests the awk script that extracts listeners and logs from an HAProxy configuration, under every installed awk.
 * ROOT stands for a temporary folder, and "secret" marks text that must not leave the node.
 */

import { expect, it } from 'vitest';
import { configurationOf, configuredNode, systemctlShowOutput } from '../../../helpers/configured-node.ts';

const JOURNAL = { kind: 'journal' };
const HTTP_LOG_FORMAT = expect.stringMatching(/^%ci:%cp \[%tr\] .* %ST .* %\{\+Q\}r$/u);
const TCP_LOG_FORMAT = expect.stringMatching(/^%ci:%cp \[%t\] .* %sq\/%bq$/u);
const LOGGING_OFF = [{ destination: { kind: 'off' } }];

const readHaproxyConfig = (text: string) =>
  configurationOf('haproxy -Ws -f ROOT/a.cfg', { 'a.cfg': `${text}\n` });

it('lists each listener with its backends, from several files and a folder', async () => {
  const { listeners, sites, problems } = await configurationOf(
    'haproxy -f ROOT/a.cfg -f ROOT/conf.d -p /run/a.pid',
    {
      'a.cfg': `defaults web
        mode http
      defaults database
        default-server backup
      userlist admins
        user admin insecure-password secret
      peers others
        bind :1024
        server secret
      frontend www from web
        bind :80,ipv4@127.0.0.1:8080-8081
        bind :81 accept-proxy
        acl shop hdr(host) -i shop.example Shop.example:80
        acl key hdr(x-key) secret.example
        use_backend api_%[req.hdr(x-version)] if { hdr_dom(host) api.example } { path /secret }
        default_backend pages\n`,
      'conf.d/b.cfg': `backend pages from web
        server a 10.0.0.1:80 check cookie secret
        server b /run/b.sock backup
      backend api_1 from web
        server-template api 2 10.0.0.9:81
      listen postgres
        bind "\${ADDRESS}:5432"
        server one 10.0.0.2:5432 no-backup
        server two 10.0.0.3
      listen old
        disabled
        bind :1\n`,
      'conf.d/b.cfg.old': 'listen older\n',
    },
  );
  const server = (name: string, host: string, port?: number, isBackup = false) => ({
    name,
    host,
    port,
    isBackup,
  });
  expect(problems).toEqual([]);
  expect(listeners).toEqual([
    {
      name: 'www',
      mode: 'http',
      ports: [80, 8080, 8081, 81],
      backends: [
        {
          name: 'pages',
          servers: [server('a', '10.0.0.1', 80), server('b', '/run/b.sock', undefined, true)],
        },
        { name: 'api_1', servers: [server('api1', '10.0.0.9', 81), server('api2', '10.0.0.9', 81)] },
      ],
    },
    {
      name: 'postgres',
      mode: 'tcp',
      ports: [5432],
      backends: [
        {
          name: 'postgres',
          servers: [server('one', '10.0.0.2', 5432), server('two', '10.0.0.3', undefined, true)],
        },
      ],
    },
  ]);
  expect(sites.map(({ port }) => port)).toEqual([80, 8080, 8081, 5432]);
  expect(sites[0]?.names).toEqual(['shop.example', 'api.example']);
});

it.each([
  ['option httplog', [{ destination: JOURNAL, format: HTTP_LOG_FORMAT }]],
  ['option httplog clf', [{ destination: JOURNAL, format: expect.stringMatching(/^%\{\+Q\}o /u) }]],
  ['option httpslog', [{ destination: JOURNAL, format: expect.stringMatching(/%sslc$/u) }]],
  [
    'option httplog\noption dontlog-normal',
    [{ destination: JOURNAL, format: HTTP_LOG_FORMAT, hasOnlyErrors: true }],
  ],
  [
    String.raw`log-format %ST\ '"%r" $A'" #\x41" # comment`,
    [{ destination: JOURNAL, format: '%ST "%r" $A #A' }],
  ],
  [`log-format "\${HAPROXY_TCP_LOG_FMT}"`, [{ destination: JOURNAL, format: TCP_LOG_FORMAT }]],
  [`log-format "\${OWN} \${OTHER-%Ta}"`, [{ destination: JOURNAL, format: '%ST %Ta' }]],
  ['', LOGGING_OFF],
  ['option httplog\nno log', LOGGING_OFF],
  ['option httplog\nno log\nlog stdout local0 notice', LOGGING_OFF],
  [
    'option httplog\nno log\nlog 127.0.0.1:514 sample 1:10 local0',
    [{ destination: { ...JOURNAL, isUdp: true }, format: HTTP_LOG_FORMAT, isConditional: true }],
  ],
  ['option httplog\noption log-separate-errors', [{ destination: JOURNAL, format: HTTP_LOG_FORMAT }]],
  [
    'option httplog\nno log\nlog stdout local0 err\noption log-separate-errors',
    [{ destination: JOURNAL, format: HTTP_LOG_FORMAT, hasOnlyErrors: true }],
  ],
  [
    'option httplog\nno log\nlog udp@192.0.2.9 local0',
    [
      {
        destination: { kind: 'elsewhere', description: 'the syslog server 192.0.2.9' },
        format: HTTP_LOG_FORMAT,
      },
    ],
  ],
  ['mode tcp', []],
  ['mode tcp\noption tcplog', [{ destination: JOURNAL, format: TCP_LOG_FORMAT }]],
  ['stats enable\nstats auth admin:secret', []],
])(
  'derives the log destination and format of a frontend from the directives %j',
  async (settings, expected) => {
    const { accessLogs } = await readHaproxyConfig(`global
      log /dev/log local0
      log /dev/log local1 notice
      setenv OWN %ST
      setenv KEY secret
    defaults
      option dontlog-normal
    defaults
      log global
      mode http
    frontend www
      bind :80
      ${settings}`);
    expect(accessLogs).toEqual(expected.map((log) => ({ ...log, site: 'www' })));
  },
);

it('reads only the first branch of an .if block, and reports that as a problem', async () => {
  const { listeners, problems } = await readHaproxyConfig(
    'listen a\n.if defined(A)\nbind :1\n.else\nbind :2\n.endif\nbind :3',
  );
  expect(listeners?.[0]?.ports).toEqual([1, 3]);
  expect(problems).toMatchObject([{ path: 'ROOT/a.cfg', why: expect.stringContaining('.if') }]);
});

it('finds the file in "haproxy -f $CONFIG" through Environment= of the unit if the command line of the process is unreadable', async () => {
  const unitProperties = systemctlShowOutput(
    'haproxy -Ws -f $CONFIG',
    'Environment=CONFIG=ROOT/a.cfg "KEY=a secret"',
  );
  const node = configuredNode(unitProperties, { 'a.cfg': 'listen a\n' });
  expect((await node.configuration())?.listeners).toMatchObject([{ name: 'a' }]);
  expect(node.traffic.output).not.toMatch(/\t.*secret/u);
});
