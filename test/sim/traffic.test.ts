/** Tests the whole program with real traffic: requests that fail while every unit runs, and actions that they judge. */
import { expect, it } from 'vitest';
import { palette } from '../helpers/keys.ts';
import { HEALTHY, READY_FOR_YES } from '../helpers/screen-text.ts';
import { simulate } from './harness/simulated.ts';

const FAILING = /\d+ % of requests fail since \d\d:\d\d: \/api\/v1\/vms returns 502 \(FiberLB on node02\)/u;

it('shows the rate of requests while all is well', async () => {
  const screen = await simulate({ hasRoutine: true }).open();
  await screen.until(HEALTHY);
  await screen.until(/REQ\/S.* ERRORS[\s\S]*fiberlb .* \d\d .* 0 %/u);
});

it('measures the failing requests, also in `status`, and sees them succeed after a restart', async () => {
  const cluster = simulate({ scenario: 'failing-requests' });
  const screen = await cluster.open();
  await screen.until(FAILING);
  expect(await screen.until('the pool is exhausted')).not.toContain('No cause found');
  expect(await cluster.run('status')).toMatchObject({ exitCode: 1, stdout: expect.stringMatching(FAILING) });
  await screen.press(...palette('restart fiberlb@node02'));
  await screen.until(READY_FOR_YES);
  await screen.press('ctrl-y');
  await screen.until('requests no longer fail');
  await screen.until(HEALTHY);
});

it('shows the instance whose requests fail as degraded to `r`, `:copy`, `status` and the report', async () => {
  const cluster = simulate({ scenario: 'failing-requests' });
  const screen = await cluster.open();
  await screen.until(/❯.*fiberlb.*degraded/u);
  expect(await screen.press(...palette('copy'))).toMatch(/copied: fiberlb.* degraded/u);
  await screen.press('r');
  expect(await screen.until(READY_FOR_YES)).toContain('Restart fiberlb on node02?');

  const { services, instances } = JSON.parse((await cluster.run('status', '--json')).stdout);
  const isDegraded = ({ verdict }: { verdict: string }) => verdict === 'degraded';
  expect(services.filter(isDegraded)).toMatchObject([{ name: 'fiberlb' }]);
  expect(instances.filter(isDegraded)).toMatchObject([{ service: 'fiberlb', node: 'node02' }]);

  await cluster.clock.advance(30_000);
  const { stdout } = await cluster.run('report');
  expect(stdout).toMatch(/Requests to FiberLB.*some failed or were slow/u);
  expect(stdout).not.toContain('No loss was detected');
});

it('stops a rollout when requests begin to fail after its first step', async () => {
  const cluster = simulate({ hasRoutine: true });
  const { world } = cluster;
  cluster.wires.intercept = ({ node, line }) => {
    const fault = { node, unit: 'none.service', path: '/api/v1/vms', sinceMs: world.nowMs };
    if (line.includes('systemctl restart')) world.inject({ kind: 'bad-gateway', ...fault });
    return undefined;
  };
  const { exitCode, stdout } = await cluster.run('restart', 'fiberlb', '--rolling', '--yes');
  expect(stdout).toMatch(/but \d+ % of requests fail/u);
  expect(exitCode).not.toBe(0);
  expect(cluster.audit().filter(({ phase }) => phase === 'intent')).toHaveLength(1);
});
