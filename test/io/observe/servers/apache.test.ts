/**
 * Tests the awk script that extracts sites, logs and upstreams from an Apache configuration, under every installed
 * awk. ROOT stands for a temporary folder, and "secret" marks text that must not leave the node.
 */

import { expect, it } from 'vitest';
import { configurationOf, fileDestination } from '../../../helpers/configured-node.ts';

const MODULES = ['mpm_event', 'authz_core', 'ssl', 'macro', 'alias', 'env', 'proxy', 'proxy_balancer']
  .map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`)
  .join('\n');

const readApacheConfig = (text: string, files: Readonly<Record<string, string>> = {}) =>
  configurationOf('httpd -d ROOT -f apache2.conf -DLIVE -D BLUE', {
    'apache2.conf': `${MODULES}\nListen 80\n${text}\n`,
    ...files,
  });

const virtualHost = (name: string, text = '', address = '*:80'): string =>
  `<VirtualHost ${address}>\nServerName ${name}\n${text}\n</VirtualHost>\n`;

it('follows includes of files, patterns and folders, and finds the ports of each site', async () => {
  const { sites, problems } = await readApacheConfig(
    `Listen 8444\nListen 127.0.0.1:81\nServerName main.example
     Include sites\nIncludeOptional none/*.conf\nincludeoptional "more/*.conf"`,
    {
      'sites/deeper/a': virtualHost(
        'https://A.example:8444',
        'ServerAlias www.a.example \\\n  *.a.example\nInclude tls.conf',
        '10.0.0.1:8444 [::1]:8444',
      ),
      'tls.conf': 'sslengine On',
      'more/b.conf': virtualHost('b.example').replaceAll('\n', '\r\n'),
      'more/b.conf.old': virtualHost('old.example'),
    },
  );
  const names = ['a.example', 'www.a.example', '*.a.example'];
  expect(problems).toEqual([]);
  expect(sites).toEqual([
    { names, port: 8444, isTls: true, address: '10.0.0.1' },
    { names, port: 8444, isTls: true, address: '::1' },
    { names: ['b.example'], port: 80, isTls: false },
    { names: ['main.example'], port: 81, isTls: false, address: '127.0.0.1' },
  ]);
});

it.each([
  ['IfModule mod_ssl.c', true],
  ['IfModule !ssl_module', false],
  ['IfModule mod_php.c', false],
  ['IfModule log_config_module', true],
  ['IfModule event.c', true],
  ['IfDefine LIVE', true],
  ['IfDefine !BLUE', false],
  ['IfDefine OWN', true],
  ['IfDefine OTHER', false],
  ['IfVersion < 2.4', false],
  ['IfVersion >= 2.4', true],
  ['IfFile absent.conf', false],
])('evaluates the conditional section <%s> as %s', async (condition, applies) => {
  const { sites } = await readApacheConfig(
    `Define OWN\n<${condition}>\n${virtualHost('a.example')}</${condition.split(' ')[0]}>`,
  );
  expect(sites.flatMap(({ names }) => names)).toEqual(applies ? ['a.example'] : []);
});

it('expands macros and variables, including those of envvars', async () => {
  const body = `CustomLog \${APACHE_LOG_DIR}/\${name}-$names.log %h\nSetEnv KEY \${KEY}`;
  const { accessLogs, errorLogs, problems } = await readApacheConfig(
    `Define DOMAIN example\nDefine KEY secret\nErrorLog \${APACHE_LOG_DIR}/error.log
     <Macro Site $name $names>\n${virtualHost(`$name.\${DOMAIN}`, body)}</Macro>\nUse Site a one\nUse Site b two`,
    { envvars: 'export PASSWORD=secret\nexport APACHE_LOG_DIR=/var/log/apache2$SUFFIX\n' },
  );
  expect(problems).toEqual([]);
  expect(errorLogs).toEqual(['/var/log/apache2/error.log']);
  expect(accessLogs).toEqual([
    { site: 'a.example', destination: fileDestination('/var/log/apache2/a-one.log'), format: '%h' },
    { site: 'b.example', destination: fileDestination('/var/log/apache2/b-two.log'), format: '%h' },
  ]);
});

it('resolves LogFormat nicknames by scope, and inherits global logs only in sites without a log', async () => {
  const { accessLogs } = await readApacheConfig(
    [
      virtualHost('inherits.example'),
      virtualHost('own.example', 'LogFormat "%D %>s" Timed\nCustomLog own.log timed env=!secret'),
      virtualHost('transfer.example', 'TransferLog transfer.log'),
      virtualHost('unknown.example', 'CustomLog unknown.log combined'),
      String.raw`LogFormat "%h \"%r\"\t%>s" timed`,
      'CustomLog logs/all.log timed',
    ].join('\n'),
  );
  expect(accessLogs).toEqual([
    {
      site: 'inherits.example',
      destination: fileDestination('ROOT/logs/all.log'),
      format: String.raw`%h "%r"\t%>s`,
    },
    {
      site: 'own.example',
      destination: fileDestination('ROOT/own.log'),
      format: '%D %>s',
      isConditional: true,
    },
    {
      site: 'transfer.example',
      destination: fileDestination('ROOT/transfer.log'),
      format: '%h %l %u %t "%r" %>s %b',
    },
    { site: 'unknown.example', destination: fileDestination('ROOT/unknown.log') },
  ]);
});

it('adds GlobalLog to the logs of a site, and notes BufferedLogs', async () => {
  const { accessLogs } = await readApacheConfig(
    `BufferedLogs On\nGlobalLog all.log %h\n${virtualHost('a.example', 'LogFormat %D\nTransferLog a.log')}`,
  );
  expect(accessLogs).toMatchObject([
    { destination: fileDestination('ROOT/a.log'), format: '%D', flushMs: Number.POSITIVE_INFINITY },
    { destination: fileDestination('ROOT/all.log'), format: '%h', flushMs: Number.POSITIVE_INFINITY },
  ]);
});

it('reports a site without a log as off, unless it only redirects', async () => {
  const { accessLogs } = await readApacheConfig(
    virtualHost('a.example') + virtualHost('b.example', 'Redirect permanent / https://secret.example/'),
  );
  expect(accessLogs).toEqual([{ site: 'a.example', destination: { kind: 'off' } }]);
});

it.each([
  [
    '|/usr/bin/rotatelogs -l -p /bin/secret /var/log/a.%Y-%m-%d.log 86400',
    fileDestination('/var/log/a.*-*-*.log'),
  ],
  ['||rotatelogs logs/a.log 5M', fileDestination('ROOT/logs/a.log*')],
  ['|/usr/bin/cronolog -S /var/log/now /var/log/%Y%m/a.log', fileDestination('/var/log/*/a.log')],
  ['|$/usr/bin/tee -a /var/log/a.log | ship --key secret', fileDestination('/var/log/a.log')],
  ['|/usr/bin/logger -t secret', { kind: 'journal' }],
  ['|/usr/bin/logger -n 192.0.2.9 -t secret', { kind: 'elsewhere', description: 'a syslog server' }],
  ['|$KEY=secret /opt/ship /secret', { kind: 'elsewhere', description: 'the program ship' }],
  ['/proc/self/fd/1', { kind: 'journal' }],
  [`\${LOGS}/a.log`, { kind: 'elsewhere', description: `a path with the unknown variable \${LOGS}` }],
])('parses the CustomLog destination %s', async (target, destination) => {
  expect((await readApacheConfig(`CustomLog "${target}" %h`)).accessLogs).toEqual([
    { destination, format: '%h' },
  ]);
});

it('finds upstreams without their credentials', async () => {
  const { upstreams } = await readApacheConfig(`ProxyPass /secret http://user:secret@10.0.0.2:3000/secret
    ProxyPass /b balancer://pool
    <Proxy balancer://pool>\nBalancerMember https://10.0.0.3\n</Proxy>`);
  expect(upstreams).toEqual([
    { host: '10.0.0.2', port: 3000 },
    { host: '10.0.0.3', port: 443 },
  ]);
});

it('keeps the other sites if a file does not close its section', async () => {
  const { sites, problems } = await readApacheConfig('Include sites/*', {
    'sites/a': '<VirtualHost *:80>\n<IfModule absent>\n',
    'sites/b': virtualHost('b.example'),
  });
  expect(sites.flatMap(({ names }) => names)).toEqual(['b.example']);
  expect(problems).toMatchObject([{ path: 'ROOT/sites/a', why: 'has a syntax that is not understood' }]);
});
