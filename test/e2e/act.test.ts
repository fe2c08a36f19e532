/** Tests what a real terminal, a signal and real ssh do to an action. Its logic is tested in test/sim/act. */
import { expect, it, onTestFinished } from 'vitest';
import { type DemoCluster, startDemoCluster } from './demo-cluster.ts';
import { launch } from './driver.ts';
import { sshClientsOf } from './processes.ts';

const startCluster = async (): Promise<DemoCluster> => {
  const cluster = await startDemoCluster('--speed', '20');
  onTestFinished(cluster.stop);
  return cluster;
};

const restart = ({ configFile }: DemoCluster, ...words: string[]) => {
  const session = launch({ args: ['restart', ...words, '--config', configFile], columns: 140, rows: 40 });
  onTestFinished(session.dispose);
  return session;
};

it('ignores what was typed before its prompt, sends nothing at Ctrl-C or Ctrl-D, and runs after a y', async () => {
  const cluster = await startCluster();
  const answer = async (...keys: string[]) => {
    const session = restart(cluster, 'fiberlb@node03');
    session.type('y', 'enter', 'yes', 'enter', 'y');
    await session.until(/Continue\? \[y\/N\]/u);
    session.type(...keys);
    return (await session.exited).code;
  };
  expect(await answer('\u0004')).toBe(77);
  expect(await answer('ctrl-c')).toBe(130);
  expect(await cluster.audit()).toEqual([]);
  expect(await answer('y', 'enter')).toBe(0);
  expect(await cluster.audit()).toMatchObject([{ phase: 'intent' }, { outcome: 'succeeded' }]);
});

it.each([
  ['SIGINT', 130],
  ['SIGTERM', 143],
])('stops watching at %s, and leaves the job to systemd and no ssh behind', async (signal, code) => {
  const cluster = await startCluster();
  // The step waits until every service of the node is healthy, so that its run does not end.
  await cluster.ssh('node02', 'sudo systemctl stop novanet');
  const session = restart(cluster, 'cluster-health-check@node02', '--yes');
  await session.until(/node02 +watching/u);
  session.kill(signal);
  expect((await session.exited).code).toBe(code);
  expect(session.text()).toMatch(/cancelled after .*systemd continues what was sent/u);
  expect(await sshClientsOf(session.pid)).toEqual([]);
  expect(await cluster.audit()).toMatchObject([{ phase: 'intent' }, { outcome: 'cancelled' }]);
});
