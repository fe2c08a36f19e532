/** The parts with many nodes, which another process serves. */
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { startDemoCluster } from '../test/e2e/demo-cluster.ts';
import { type Command, ending, healthyOn, type Setting, withConsole } from './builds.ts';
import { startHealthyNodes } from './healthy-nodes.ts';
import { type Figure, tableLine } from './statistics.ts';
import { cpuOfTree, memoryOf, perMinute, sum, treeOf } from './usage.ts';

const VERDICTS_MS = 240_000;

export const measureMemory = async ({ builds, windowMs }: Setting): Promise<readonly Figure[]> => {
  const { configOf, stop } = await startHealthyNodes();
  const configFile = await configOf(50);
  const memory = (build: Command): Promise<number> =>
    withConsole([...build, '--config', configFile], {}, async (session) => {
      await sleep(windowMs(35));
      await session.until(healthyOn(50));
      return memoryOf(session.pid, 'Rss');
    });
  return ending(stop, async () => [{ values: await Promise.all([memory(builds[0]), memory(builds[1])]) }]);
};

/** Sizes by the interval of the checks, s. One core cannot check 200 nodes at the usual one. */
const SIZES = [
  [2, [3, 12, 50, 200]],
  [10, [12, 50, 200]],
] as const;
const DIGITS = [2, 1, 1];

const sizeOf = async (build: Command, nodes: number, seconds: number, windowMs: Setting['windowMs']) => {
  const { configFile, stop } = await startDemoCluster('--nodes', String(nodes));
  writeFileSync(
    configFile,
    readFileSync(configFile, 'utf8').replace('interval: 2s', `interval: ${seconds}s`),
  );
  return ending(stop, () =>
    withConsole([...build, '--config', configFile], {}, async (session, sinceMs) => {
      const verdictMs = await session.until(healthyOn(nodes), VERDICTS_MS).then(sinceMs);
      await sleep(windowMs(6));
      // A console that has given up on nodes, or checks them less often, only seems cheap.
      let trouble = '';
      const isTroubled = (text: string) => !healthyOn(nodes).test(text) || /too (slow|busy)/u.test(text);
      const watching = session.until(isTroubled, windowMs(20)).then(
        () => {
          trouble = session.screen().slice(1, 4).join(' ').replace(/\s+/gu, ' ').trim();
        },
        () => {},
      );
      const [cpu] = await Promise.all([perMinute(() => cpuOfTree(session.pid), windowMs(20)), watching]);
      const tree = treeOf(session.pid);
      const costs = [cpu, sum(tree.map((pid) => memoryOf(pid, 'Pss'))), tree.length];
      return { nodes, costs, verdictMs, trouble };
    }),
  );
};

/** The lines of a table of what the console and its ssh processes use. */
export async function* growth(build: Command, windowMs: Setting['windowMs']): AsyncGenerator<string> {
  const titles = ['CPU, s a minute', 'memory (PSS), MB', 'processes'].flatMap((one) => [
    one,
    'per further node',
  ]);
  yield tableLine(['nodes', 'checks every', ...titles, 'all healthy after'], true);
  for (const [seconds, sizes] of SIZES) {
    let before: Awaited<ReturnType<typeof sizeOf>> | undefined;
    for (const nodes of sizes) {
      const now = await sizeOf(build, nodes, seconds, windowMs);
      const cells = now.costs.flatMap((cost, at) => [
        cost.toFixed(at === 0 ? 1 : 0),
        before ? ((cost - (before.costs[at] ?? 0)) / (nodes - before.nodes)).toFixed(DIGITS[at]) : '',
      ]);
      if (now.trouble || before?.trouble) cells[1] = 'not comparable';
      const after = `${(now.verdictMs / 1000).toFixed(1)} s${now.trouble && `, then "${now.trouble}"`}`;
      yield tableLine([String(nodes), `${seconds} s`, ...cells, after]);
      before = now;
    }
  }
}
