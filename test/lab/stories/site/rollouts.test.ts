/** Tests what happens after the yes, on real software: bad versions, load balancers, and operators who go away. */

import { expect, it } from 'vitest';
import { confirmDialog } from '../../../e2e/confirm.ts';
import { paletteKeys } from '../../../helpers/keys.ts';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import {
  holdStart,
  lab,
  type OperatorHost,
  operatorWithoutConfig,
  sh,
  unitProperty,
  waitForStatusHeadline,
} from '../../hosts.ts';
import { allowDraining, serverStatus, tellHaproxy } from './balancer.ts';

const HEALTHY = healthyPattern({ nodes: 3 });
const WEB_NODES = ['node01', 'node02'] as const;
const PHP = 'php8.2-fpm';

const rollPhp = (operator: OperatorHost) => operator.run('restart', PHP, '--rolling', '--confirm', PHP);

it('a version that dies 12 s after its start reaches only the canary, which is drained again', async () => {
  await allowDraining();
  const oldPid = await unitProperty('node02', PHP, 'MainPID');
  const lifetime = `ExecStartPost=systemd-run --on-active=12 --timer-property=AccuracySec=1ms kill -KILL $MAINPID`;
  for (const node of WEB_NODES)
    await sh(
      node,
      `mkdir -p /run/systemd/system/${PHP}.service.d; printf '[Service]\\n%s\\n' '${lifetime}' >/run/systemd/system/${PHP}.service.d/bad.conf; systemctl daemon-reload`,
    );
  const { exitCode, stdout } = await rollPhp(operatorWithoutConfig());
  expect(stdout).toMatch(/node01: restarted, but .*drained again: web\/node01 .*; node02 was not touched$/u);
  expect([exitCode, await unitProperty('node02', PHP, 'MainPID')]).toEqual([1, oldPid]);
  await lab('use');
});

it('a release whose pages fail while its health check passes leaves the balancer again', async () => {
  await allowDraining();
  // As on most production servers, PHP reads new code only at a restart.
  for (const node of WEB_NODES)
    await sh(
      node,
      `echo opcache.validate_timestamps=0 >/etc/php/8.2/fpm/conf.d/99-cache.ini; systemctl restart ${PHP}
      curl -fso /dev/null -H 'Host: www.larkspur.example' http://127.0.0.1:8080/login
      sed -i "s|^switch (parse_url|if (\\$_SERVER['REQUEST_URI'] != '/health') new_helper();\\n&|" /srv/www/current/public/index.php`,
    );
  const { stdout } = await rollPhp(operatorWithoutConfig());
  expect(stdout).toMatch(/node01: restarted, but .*drained again: .*; node02 was not touched$/u);
  expect([await serverStatus('node01'), await serverStatus('node02')]).toEqual(['DRAIN', 'UP']);
  await lab('use');
});

it('a canary whose pages fail during the second step is drained again, and the working node is not blamed', async () => {
  await allowDraining();
  await sh(
    'node01',
    `echo "if (file_exists('/run/exhausted') && \\$_SERVER['REQUEST_URI'] != '/health') throw new Exception('exhausted');" >>/srv/www/current/lib.php`,
  );
  const operator = operatorWithoutConfig();
  const releaseStart = await holdStart('node02', PHP);
  const rollout = operator.run('restart', PHP, '--rolling', '--canary', '0', '--confirm', PHP);
  await expect.poll(() => serverStatus('node02'), { timeout: 120_000 }).toMatch(/DRAIN|DOWN/u);
  await sh('node01', 'touch /run/exhausted');
  await releaseStart();
  const { exitCode, stdout } = await rollout;
  expect(stdout).toMatch(/node01: it was healthy, but .*drained again: web\/node01 in haproxy on node01$/u);
  const lastOutcomeOn = (name: string) => operator.audit().findLast(({ node }) => node === name)?.outcome;
  expect([exitCode, ...WEB_NODES.map(lastOutcomeOn)]).toEqual([1, 'not-healthy', 'succeeded']);
  expect([await serverStatus('node01'), await serverStatus('node02')]).toEqual(['DRAIN', 'UP']);
  await lab('use');
});

it('a rollout behind the defaults of nginx never leaves it without a live upstream', async () => {
  const unit = `[Service]\\nRestart=on-failure\\nExecStartPre=sleep 2\\nExecStart=python3 -m http.server -d /usr/share 8100\\n[Install]\\nWantedBy=multi-user.target`;
  for (const node of WEB_NODES)
    await sh(node, `printf '${unit}' >/etc/systemd/system/app.service; systemctl enable --now app`);
  await sh(
    'node03',
    `rm /etc/nginx/sites-enabled/*
    echo 'upstream app { server 10.77.0.11:8100; server 10.77.0.12:8100; } server { listen 80; location / { proxy_pass http://app; } }' >/etc/nginx/conf.d/app.conf
    SYSTEMCTL_SKIP_SYSV=1 systemctl enable --now nginx
    systemd-run sh -c 'while sleep .1; do curl -so /dev/null http://127.0.0.1/; done'`,
  );
  const { exitCode, stdout } = await operatorWithoutConfig().run(
    ...['restart', 'app', '--rolling', '--canary', '0', '--confirm', 'app'],
  );
  expect(exitCode, stdout).toBe(0);
  const errors = await sh('node03', 'cat /var/log/nginx/error.log');
  expect(errors).toContain('Connection refused');
  expect(errors).not.toContain('no live upstreams');
});

it('after a hang-up, the running restart finishes and puts its server back', async () => {
  await allowDraining();
  const operator = operatorWithoutConfig();
  const releaseStart = await holdStart('node02', PHP);
  const session = await operator.open(120, 40);
  await session.until(HEALTHY);
  await session.press(...paletteKeys(`restart ${PHP} node02`));
  await session.until(/Type "php8\.2-fpm".*after the name/su);
  await session.press(...PHP);
  await confirmDialog(session);
  await expect.poll(() => serverStatus('node02')).toBe('DOWN');
  session.hangUp();
  await releaseStart();
  await expect.poll(() => operator.audit().at(-1)).toMatchObject({ outcome: 'succeeded' });
  expect(await serverStatus('node02')).toBe('UP');
});

it('a drain by hand is shown to everybody, is offered in an outage, and ends with the name', async () => {
  await allowDraining();
  await tellHaproxy('set server web/node02 state drain');
  const operator = operatorWithoutConfig();
  await waitForStatusHeadline(operator, /nginx on node02 is drained from its load balancer/u);
  await sh('node01', 'systemctl kill -s KILL nginx');
  const session = await operator.open(120, 40);
  await session.until(/next +undrain nginx on node02 +:undrain/u);
  await session.press(...paletteKeys('undrain'));
  await session.until(/somebody else has drained web\/node02.*Type "nginx".*after the name/su);
  await session.press(...'nginx');
  await confirmDialog(session);
  await expect.poll(() => serverStatus('node02')).toBe('UP');
  await lab('use');
});

it('a reload of HAProxy that ends a deliberate drain is a warning until the operator accepts it', async () => {
  await allowDraining();
  const session = await operatorWithoutConfig().open(120, 40);
  await session.until(HEALTHY);
  await session.press('2', 'g', 'j', ...paletteKeys('drain'));
  await session.until(/web\/node02 in haproxy on node01 gets no new requests/u);
  await confirmDialog(session);
  await session.until(/node02 is drained from its load balancer/u);
  await sh('node01', 'systemctl reload haproxy');
  await session.until(/The drain of node02 has ended/u);
  await session.press(...paletteKeys('undrain'));
  await confirmDialog(session);
  await session.until(HEALTHY);
});
