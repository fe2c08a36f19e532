/**
 * Tests how `plasmatop restart` handles a real terminal, signals and real ssh. Its logic is tested in test/sim/act.
 */
import { expect, it, onTestFinished } from 'vitest';
import { waitFor } from '../helpers/wait-for.ts';
import { EXIT } from '../sim/harness/exit-codes.ts';
import { type DemoCluster, startDemoCluster } from './demo-cluster.ts';
import { launch } from './driver.ts';
import { sshClientsOf, sshMastersOf } from './processes.ts';

const CTRL_D = '\u0004';

const startCluster = async (): Promise<DemoCluster> => {
  const cluster = await startDemoCluster('--speed', '20');
  onTestFinished(cluster.stop);
  return cluster;
};

const launchRestart = ({ configFile }: DemoCluster, ...args: string[]) => {
  const session = launch({ args: ['restart', ...args, '--config', configFile], columns: 140, rows: 40 });
  onTestFinished(session.dispose);
  return session;
};

it('restart ignores input typed before its prompt, sends nothing on Ctrl-C or Ctrl-D, and runs after y', async () => {
  const cluster = await startCluster();
  const exitCodeAfterKeys = async (...keys: string[]) => {
    const session = launchRestart(cluster, 'fiberlb@node03');
    session.type('y', 'enter', 'yes', 'enter', 'y');
    await session.until(/Continue\? \[y\/N\]/u);
    session.type(...keys);
    return (await session.exited).code;
  };
  expect(await exitCodeAfterKeys(CTRL_D)).toBe(EXIT.notPermitted);
  expect(await exitCodeAfterKeys('ctrl-c')).toBe(EXIT.sigint);
  expect(await cluster.audit()).toEqual([]);
  expect(await exitCodeAfterKeys('y', 'enter')).toBe(0);
  expect(await cluster.audit()).toMatchObject([{ phase: 'intent' }, { outcome: 'succeeded' }]);
});

it.each([
  ['SIGINT', EXIT.sigint],
  ['SIGTERM', EXIT.sigterm],
])(
  'restart exits on SIGINT or a second SIGTERM (%s), lets the systemd job continue, and leaves no ssh process',
  async (signal, code) => {
    const cluster = await startCluster();
    // The step waits until every service of the node is healthy, so that its run does not end.
    await cluster.ssh('node02', 'sudo systemctl stop novanet');
    const session = launchRestart(cluster, 'cluster-health-check@node02', '--yes');
    await session.until(/node02 +watching/u);
    session.kill(signal);
    if (signal === 'SIGTERM') {
      await session.until(/the running step finishes first/u);
      session.kill(signal);
    }
    expect((await session.exited).code).toBe(code);
    expect(session.text()).toMatch(/cancelled after .*the node continues what was sent/u);
    expect(await sshClientsOf(session.pid)).toEqual([]);
    expect(await cluster.audit()).toMatchObject([{ phase: 'intent' }, { outcome: 'cancelled' }]);
  },
);

it.each([
  ['a cancelled job', ['SIGTERM']],
  ['a logout', ['SIGTERM', 'SIGHUP']],
])('the running step of a restart finishes after %s, whose signals reach ssh too', async (_, signals) => {
  const cluster = await startCluster();
  const session = launchRestart(cluster, 'fiberlb', '--rolling', '--yes', '--canary', '5s');
  await session.until(/node01 +watching/u);
  const masters = await sshMastersOf(session.pid);
  for (const pid of [session.pid, ...masters.map((line) => Number.parseInt(line, 10))])
    for (const signal of signals) process.kill(pid, signal);
  await session.until(/the running step finishes first/u);
  expect(await sshMastersOf(session.pid)).toEqual(masters);
  expect([EXIT.sigterm, EXIT.sighup]).toContain((await session.exited).code);
  expect(await cluster.audit()).toMatchObject([
    {},
    { phase: 'intent' },
    { outcome: 'succeeded' },
    { interrupted: true },
  ]);
  expect(await sshClientsOf(session.pid)).toEqual([]);
});

const STOP_OUTPUT = '\u0013';

it('a restart finishes after its terminal has hung up, and leaves no ssh process', async () => {
  const cluster = await startCluster();
  const session = launchRestart(cluster, 'fiberlb', '--rolling', '--yes', '--canary', '5s');
  await session.until(/node01 +watching/u);
  session.hangUp();
  await waitFor(async () => expect((await cluster.audit()).at(-1)).toMatchObject({ phase: 'rollout-end' }));
  expect(await cluster.audit()).toMatchObject([
    {},
    { phase: 'intent' },
    { outcome: 'succeeded' },
    { interrupted: true },
  ]);
  await waitFor(async () => expect(await sshClientsOf(session.pid)).toEqual([]));
});

it('a rolling restart goes on while its terminal takes no output, and prints everything afterwards', async () => {
  const cluster = await startCluster();
  const session = launchRestart(cluster, 'fiberlb', '--rolling', '--yes', '--canary', '0');
  await session.until(/node01 +running/u);
  session.type(STOP_OUTPUT);
  await waitFor(async () =>
    expect((await cluster.audit()).at(-1)).toMatchObject({ phase: 'rollout-end', outcome: 'done' }),
  );
  expect(session.text()).not.toContain('are healthy');
  session.type('\u0011');
  expect((await session.exited).code).toBe(0);
  expect(session.text()).toMatch(/node03 +succeeded[\s\S]*are healthy/u);
});
