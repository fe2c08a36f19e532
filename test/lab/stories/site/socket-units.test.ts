/** Tests that watching starts no service through its socket unit, with real systemd and a real Docker. */

import { expect, it } from 'vitest';
import { onHost, operatorWithoutConfig, operatorWithServices, sh, unitProperty } from '../../hosts.ts';

/** A web server that gets its socket from systemd, and closes each connection after one request. */
const LEDGER = `
import http.server, socket
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self): self.send_response(200); self.end_headers(); self.wfile.write(b"ok")
    def log_message(self, *_): pass
server = http.server.HTTPServer(("", 0), Page, False); server.socket = socket.socket(fileno=3); server.serve_forever()`;

const installLedger = () =>
  sh(
    'node03',
    `echo '${LEDGER}' >/usr/local/bin/ledger.py; cd /etc/systemd/system
    printf '[Unit]\\nRequires=ledger.socket\\n[Service]\\nExecStart=/usr/bin/python3 /usr/local/bin/ledger.py\\n[Install]\\nWantedBy=multi-user.target\\n' >ledger.service
    printf '[Socket]\\nListenStream=8300\\n[Install]\\nWantedBy=sockets.target\\n' >ledger.socket
    systemctl daemon-reload; systemctl enable -q --now ledger.socket ledger.service`,
  );

const HTTP_CHECK = { kind: 'http', port: 8300, path: '/health' };
const CHECKS = [
  { id: 'direct', ...HTTP_CHECK },
  { id: 'forwarded', ...HTTP_CHECK, host: '127.0.0.1' },
  { id: 'command', kind: 'command', run: ['bash', '-c', ': </dev/tcp/127.0.0.1/8300'] },
];

it('no check, command or discovery starts a stopped service, and a running one is checked', async () => {
  await installLedger();
  await onHost('node03', 'systemctl', 'stop', 'ledger');
  const lastStart = await unitProperty('node03', 'ledger', 'InactiveExitTimestampMonotonic');
  const operator = operatorWithServices('node03', [
    { name: 'ledger', unit: 'ledger.service', checks: CHECKS },
  ]);
  const session = await operator.open(120, 40);
  await session.until(/ledger on 1 node is healthy/u);
  await session.press('1');
  await session.until(/on call/u);
  expect(await operator.run('status')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('on call, not checked'),
  });
  expect((await operator.run('doctor')).stdout).toMatch(/direct.*ledger\.socket\s+would\s+start/u);
  await operatorWithoutConfig().run('status');
  expect(await unitProperty('node03', 'ledger', 'InactiveExitTimestampMonotonic')).toBe(lastStart);

  await onHost('node03', 'systemctl', 'start', 'ledger');
  await session.until(/^(?!.*on call).*ledger +● ok/su);
  expect((await operator.run('doctor')).stdout).not.toContain('not checked');
});

it('no check starts a stopped user unit', async () => {
  await installLedger();
  const asOperator = (command: string): Promise<string> =>
    sh('node03', `su ops -c 'XDG_RUNTIME_DIR=/run/user/$(id -u) systemctl --user ${command}'`);
  await sh(
    'node03',
    `systemctl disable --now ledger.socket ledger.service; mv /etc/systemd/system/ledger.* /etc/systemd/user
    mkdir /run/systemd/system/user@.service.d
    printf '[Service]\\nEnvironment=XDG_RUNTIME_DIR=/run/user/%%i\\n' >/run/systemd/system/user@.service.d/where.conf
    systemctl daemon-reload; loginctl enable-linger ops; systemctl start user@$(id -u ops)`,
  );
  await asOperator('start ledger.socket');
  const checks = [{ id: 'direct', ...HTTP_CHECK }];
  const operator = operatorWithServices('node03', [
    { name: 'ledger', unit: 'ledger.service', scope: 'user', checks },
  ]);
  expect((await operator.run('status')).stdout).toContain('on call, not checked');
  expect(await asOperator('is-active ledger')).toBe('inactive');
});

it('a stop of Docker while its client is starting is not undone', async () => {
  // The first client after the file appears stops Docker, and only then really starts.
  await sh(
    'node02',
    `usermod -aG docker ops; cat >/usr/local/bin/docker <<'END'
#!/bin/sh
rm /tmp/stop/now 2>/dev/null || { flock /tmp/stop true; exec /usr/bin/docker "$@"; }
flock /tmp/stop sudo -n systemctl stop docker; /usr/bin/docker "$@"
END
    chmod +x /usr/local/bin/docker; mkdir -m 777 /tmp/stop
    echo 'ops ALL=(root) NOPASSWD: /usr/bin/systemctl stop docker' >/etc/sudoers.d/stop-docker`,
  );
  const session = await operatorWithoutConfig().open(120, 40);
  await session.until(/shipping/u);
  const lastStart = await unitProperty('node02', 'docker', 'InactiveExitTimestampMonotonic');
  await onHost('node02', 'touch', '/tmp/stop/now');
  await session.until(/Docker is down on node02: stopped/u);
  expect(await unitProperty('node02', 'docker', 'InactiveExitTimestampMonotonic')).toBe(lastStart);
  await expect.poll(() => sh('node02', 'find /run/user /dev/shm -name "docker-client.*"')).toBe('');
});
