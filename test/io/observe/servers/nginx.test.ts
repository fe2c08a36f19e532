/**
 * Tests the awk script that extracts sites, logs and upstreams from an nginx configuration, under every installed
 * awk. ROOT stands for a temporary folder, and "secret" marks text that must not leave the node.
 */

import { expect, it } from 'vitest';
import { configurationOf, fileDestination } from '../../../helpers/configured-node.ts';

const COMBINED = expect.stringMatching(/^\$remote_addr - \$remote_user .*"\$http_user_agent"$/u);

const readNginxConfig = (http: string, files: Readonly<Record<string, string>> = {}, main = '') =>
  configurationOf('nginx -p ROOT -c etc/nginx.conf', {
    'etc/nginx.conf': `${main}\nevents {}\nhttp {\n${http}\n}\n`,
    ...files,
  });

it('finds sites whose directives are in included files', async () => {
  const { sites, problems } = await readNginxConfig(
    'ssl_reject_handshake on; include sites/*; include none/*.conf;',
    {
      'etc/snippets/tls.conf': 'listen 443 ssl; # listen 1;',
      'etc/sites/pay': 'server { include snippets/tls.conf; server_name "Pay.example"\n  .shop.example _; }',
      "etc/sites/it's plain":
        'server{server_name plain.example;}server{listen 443;server_name same-port.example;}',
      'etc/sites/others': `server {
      listen 127.0.0.2; listen [::1]:8080; listen unix:/tmp/a.sock; listen 81 proxy_protocol;
      server_name bound.example ~^secret\\d+$;
    }
    server { listen 81; server_name behind-proxy.example; }`,
    },
  );
  expect(problems).toEqual([]);
  expect(sites).toEqual([
    { names: ['plain.example'], port: 80, isTls: false },
    { names: ['same-port.example'], port: 443, isTls: true },
    { names: ['bound.example'], port: 80, isTls: false, address: '127.0.0.2' },
    { names: ['bound.example'], port: 8080, isTls: false, address: '::1' },
    { names: ['pay.example', 'shop.example'], port: 443, isTls: true },
  ]);
});

it('joins a log_format that is split into several quoted strings, and resolves their escapes', async () => {
  const { accessLogs } = await readNginxConfig(String.raw`
    log_format json escape=json '{"status":$status,' # a comment; with {
      "\"time\":\"$request_time\"}#;" '\t100%25 \'\\';
    server { access_log logs/a.log json; }`);
  expect(accessLogs).toEqual([
    {
      destination: fileDestination('ROOT/logs/a.log'),
      format: `{"status":$status,"time":"$request_time"}#;\t100%25 '\\`,
    },
  ]);
});

it('uses the default log paths without log directives, and lets an inner block override inherited logs', async () => {
  expect(await readNginxConfig('server {}')).toMatchObject({
    accessLogs: [{ destination: fileDestination('/var/log/nginx/access.log'), format: COMBINED }],
    errorLogs: ['/var/log/nginx/error.log'],
  });
  const { accessLogs, errorLogs } = await readNginxConfig(
    `server { server_name a.example; location /api { access_log api.log; } location /x { access_log off; } }
     server { server_name b.example; access_log b.log; error_log b-error.log warn; }
     access_log all.log;`,
    {},
    'error_log stderr;',
  );
  expect(accessLogs.map(({ site, destination }) => [site, destination])).toEqual([
    ['a.example', fileDestination('ROOT/all.log')],
    ['a.example', fileDestination('ROOT/api.log')],
    ['b.example', fileDestination('ROOT/b.log')],
  ]);
  expect(errorLogs).toEqual(['ROOT/b-error.log']);
});

it('reports disabled logging only for servers with content, not for redirect or status servers', async () => {
  const { accessLogs } = await readNginxConfig(`access_log off;
    server { server_name files.example; root /srv; }
    server { server_name proxy.example; access_log /dev/null; location / { proxy_pass http://127.0.0.1:1; } }
    server { server_name redirect.example; return 301 https://secret.example; }
    server { server_name rewrite.example; rewrite ^(.*)$ https://secret.example$1 permanent; }
    server { server_name acme.example; location /.well-known { root /srv; } location / { return 301 /secret; } }
    server { server_name status.example; location /secret { stub_status; } }
    server { server_name logged.example; location / { access_log a.log; } }`);
  expect(accessLogs.map(({ site, destination }) => `${site} ${destination.kind}`)).toEqual([
    'files.example off',
    'proxy.example off',
    'logged.example file',
  ]);
});

it.each([
  ['a.log combined buffer=32k', { flushMs: Number.POSITIVE_INFINITY }],
  ['a.log combined buffer=32k flush=1m30s', { flushMs: 90_000 }],
  ['a.log combined if=$arg_secret', { isConditional: true }],
  [`logs/\${host}-$server_port.log`, { destination: fileDestination('ROOT/logs/*-*.log') }],
  ['/dev/stdout', { destination: { kind: 'journal' } }],
  ['syslog:server=unix:/dev/log,tag=secret', { destination: { kind: 'journal' } }],
  [
    'syslog:tag=secret,server=192.0.2.9:514',
    { destination: { kind: 'elsewhere', description: 'the syslog server 192.0.2.9' } },
  ],
  [
    'a.gz combined gzip',
    { destination: { kind: 'elsewhere', description: 'the compressed file ROOT/a.gz' }, format: undefined },
  ],
  ['a.log unknown', { format: undefined }],
])('parses access_log %s', async (directive, expected) => {
  const { accessLogs } = await readNginxConfig(`server { access_log ${directive}; }`);
  expect(accessLogs).toEqual([{ destination: fileDestination('ROOT/a.log'), format: COMBINED, ...expected }]);
});

it('applies flush=5s from the access_log of one server block to another server block that logs to the same file', async () => {
  const { accessLogs } = await readNginxConfig(`server { server_name a.example; access_log a.log; }
    server { server_name b.example; access_log a.log combined buffer=4k flush=5s; }`);
  expect(accessLogs.map(({ flushMs }) => flushMs)).toEqual([5000, 5000]);
});

it('ignores map and Lua blocks, and reads only upstreams from the stream block', async () => {
  const { sites, upstreams, accessLogs, problems } = await readNginxConfig(
    `map $http_x_key $user { listen secret; server secret; include keys; }
     upstream api { server 10.0.0.2:8081 backup; server unix:/run/api.sock; }
     server {
       location /a { proxy_pass http://api/secret; proxy_set_header Authorization "secret; listen 1"; }
       location /b { proxy_pass https://10.0.0.3/?key=secret; }
       location /c { content_by_lua_block {
         -- it's a comment }
         local text = "}" .. [[ } '
           listen secret; ]] if #text then t = {} end
       } }
       listen 8080;
     }`,
    { 'etc/keys': 'server_name secret.example;' },
    'stream { server { listen 5432; access_log tcp.log basic; proxy_pass 10.0.0.4:5432; } }',
  );
  expect(problems).toEqual([]);
  expect(sites).toEqual([{ names: [], port: 8080, isTls: false }]);
  expect(accessLogs).toMatchObject([{ destination: fileDestination('/var/log/nginx/access.log') }]);
  expect(upstreams).toEqual([
    { host: '10.0.0.4', port: 5432 },
    { host: '10.0.0.2', port: 8081 },
    { path: '/run/api.sock' },
    { host: '10.0.0.3', port: 443 },
  ]);
});

it('uses the paths with which the executable was compiled', async () => {
  const { accessLogs, errorLogs } = await configurationOf('ROOT/sbin/openresty', {
    'sbin/openresty': '\0\x01configure arguments: --prefix=ROOT/own --error-log-path=/var/log/own.log\0',
    'own/conf/nginx.conf': 'http { server {} }',
  });
  expect(accessLogs).toMatchObject([{ destination: fileDestination('ROOT/own/logs/access.log') }]);
  expect(errorLogs).toEqual(['/var/log/own.log']);
});
