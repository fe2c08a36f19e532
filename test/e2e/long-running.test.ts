/**
 * Sends SIGINT and SIGTERM to each long-running command once it has connected to the demo cluster. signals.test.ts
 * covers commands that are still connecting.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { newStateHome } from '../helpers/state-home.ts';
import { type DemoCluster, startDemoCluster } from './demo-cluster.ts';
import { expectCleanExitOnSignals, LONG_RUNS_BY_COMMAND } from './signals.ts';
import { openTestConsole } from './test-resources.ts';

let cluster: DemoCluster;
beforeAll(async () => {
  cluster = await startDemoCluster();
});
afterAll(() => cluster.stop());

/** A state directory in which a console has recorded the cluster. */
const recordedStateHome = async (): Promise<string> => {
  const XDG_STATE_HOME = newStateHome();
  const session = await openTestConsole(cluster, { env: { XDG_STATE_HOME } });
  await session.press('q');
  await session.exited;
  return XDG_STATE_HOME;
};

const runs = Object.entries(LONG_RUNS_BY_COMMAND).flatMap(([name, { endless = [] }]) =>
  endless.map(([args, startedPattern]) => [[name, ...args].join(' '), name, args, startedPattern] as const),
);

it.each(runs)(
  'plasmatop %s exits on SIGINT and SIGTERM, and leaves no process or socket',
  async (_, name, args, startedPattern) => {
    await expectCleanExitOnSignals(
      [name, ...args, ...(name === 'demo' ? [] : ['--config', cluster.configFile])],
      ({ output, processes }) => {
        expect(output).toMatch(startedPattern);
        const usesSsh = name !== 'replay' && !args.includes('--headless');
        if (usesSsh) expect(processes).toContainEqual(expect.stringMatching(/^\S*ssh /u));
      },
      name === 'replay' ? await recordedStateHome() : undefined,
    );
  },
);

it('plasmatop wait exits on SIGINT and SIGTERM while it waits for a stopped service', async () => {
  await cluster.ssh('node02', 'sudo systemctl stop k8shost');
  await expectCleanExitOnSignals(['wait', '--for', 'healthy', '--config', cluster.configFile], ({ output }) =>
    expect(output).toContain('k8shost'),
  );
});
