/** Tests what is concluded from the configurations and logs of real web servers, with only the name of the node. */
import { expect, it } from 'vitest';
import { paletteKeys } from '../../../helpers/keys.ts';
import { onHost, operatorWithoutConfig, sh, waitForStatusHeadline } from '../../hosts.ts';

const NODE = 'node01';

const writeHostFile = (path: string, ...lines: readonly string[]): Promise<string> =>
  onHost(NODE, 'sh', '-c', 'mkdir -p "$(dirname "$0")"; printf "%s\\n" "$@" >"$0"', path, ...lines);

const startNginx = async (...lines: readonly string[]): Promise<void> => {
  await writeHostFile('/etc/nginx/sites-available/default', ...lines);
  await sh(NODE, 'usermod -aG adm ops; SYSTEMCTL_SKIP_SYSV=1 systemctl enable -q --now nginx');
};

/** Requests both pages about three times a second. */
const startVisitors = (): Promise<string> =>
  sh(
    NODE,
    `systemd-run -q --slice=user sh -c 'while sleep .3; do curl -s 127.0.0.1/news 127.0.0.1/cart >/dev/null; done'`,
  );

it('detects failing requests in a buffered access log with a custom format, in a symlinked folder', async () => {
  await sh(NODE, 'mv /var/log/nginx /srv/nginx-logs; ln -s /srv/nginx-logs /var/log/nginx');
  await startNginx(
    `log_format own '$request_time [$time_local] $status $http_user_agent "$request"';`,
    'server { listen 80; access_log /var/log/nginx/shop.log own buffer=64k flush=10s;',
    '  location /cart { if (-f /run/broken) { return 500; } return 200; }',
    '  location / { return 200; } }',
  );
  await startVisitors();
  const session = await operatorWithoutConfig(['--nodes', NODE]).open(120, 40);
  await session.until(/healthy\. +[\d.]+ req\/s +0 % errors/u);
  await session.press(...paletteKeys('blind spots'));
  await session.until(/nginx answers [\d.]+ requests a second without server errors/u);
  await sh(NODE, 'touch /run/broken');
  await session.until(/% of requests fail [\s\S]*\/cart returns 500/u);
  await sh(NODE, 'rm /run/broken');
  await session.until(/(is|are) healthy/u);
});

it('reports a disabled access log as a blind spot in the console, in status and in doctor', async () => {
  await startNginx('server { listen 80; access_log off; root /var/www/html; }');
  const operator = operatorWithoutConfig(['--nodes', NODE]);
  const session = await operator.open(120, 40);
  await session.until(/\d blind spot/u);
  await session.press(...paletteKeys('blind spots'));
  await session.until(/the requests of nginx on node01: they are not logged\s.*set access_log/su);
  for (const command of ['status', 'doctor'])
    expect((await operator.run(command)).stdout).toMatch(
      /the requests of nginx: they are not logged\s.*set access_log/su,
    );
});

it('checks the certificate of a site whose listen directive is in an included file', async () => {
  const key = '/etc/lab/pki/node.key';
  for (const [name, days] of [
    ['www.example', 90],
    ['pay.example', 0],
  ])
    await sh(
      NODE,
      `openssl req -new -key ${key} -subj /CN=${name} -addext subjectAltName=DNS:${name} |
        openssl x509 -req -copy_extensions copy -key ${key} -days ${days} -out /etc/nginx/${name}.crt`,
    );
  await writeHostFile('/etc/nginx/snippets/tls.conf', 'listen 443 ssl;');
  const site = (name: string, listen: string): string =>
    `server { ${listen}; server_name ${name}; ssl_certificate ${name}.crt; ssl_certificate_key ${key}; return 200 ok; }`;
  await startNginx(
    site('www.example', 'listen 443 ssl default_server'),
    site('pay.example', 'include snippets/tls.conf'),
  );
  await waitForStatusHeadline(operatorWithoutConfig(['--nodes', NODE]), /certificate.* expired/u);
});

it('quotes why the only server of a backend is down, long after HAProxy has logged it', async () => {
  await sh(
    NODE,
    `printf '%s\\n' 'listen shop' ' bind :7000' ' server a 127.0.0.1:9 check inter 200' 'frontend site' ' bind :80' \\
      ' http-request return status 200 content-type text/plain string ok' >>/etc/haproxy/haproxy.cfg
    SYSTEMCTL_SKIP_SYSV=1 systemctl enable -q --now haproxy
    curl -s 'http://127.0.0.1/news?[1-3000]' >/dev/null`,
  );
  await waitForStatusHeadline(
    operatorWithoutConfig(['--nodes', NODE]),
    /no server for shop.*Connection refused/u,
  );
});
