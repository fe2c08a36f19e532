/** Measures the console with all its ssh processes on many nodes of the demo, which another process serves. */
import { setTimeout as sleep } from 'node:timers/promises';
import { startDemoCluster } from '../test/e2e/demo-cluster.ts';
import { both, type Command, ending, healthyOn, inTurn, type Setting, withConsole } from './builds.ts';
import { type Figure, median } from './statistics.ts';
import { memoryOf, sum, treeOf } from './usage.ts';

const VERDICTS_MS = 120_000;

/** Measures one build on a new demo, so that no state is left from another measurement. */
const watch = async (build: Command, nodes: number, { windowMs }: Setting) => {
  const { configFile, stop } = await startDemoCluster('--nodes', String(nodes));
  return ending(stop, () =>
    withConsole([...build, '--config', configFile], {}, async (session, sinceMs) => {
      const verdictsMs = await session.until(healthyOn(nodes), VERDICTS_MS).then(sinceMs);
      await sleep(windowMs(6));
      // Take the median of five counts, so that short-lived processes are not counted.
      const counts: number[] = [];
      while (counts.length < 5)
        counts.push(await sleep(windowMs(0.5)).then(() => treeOf(session.pid).length));
      const memory = sum(treeOf(session.pid).map((pid) => memoryOf(pid, 'Pss')));
      // Verify that all nodes are still healthy: a console that has lost nodes would use misleadingly little memory.
      await session.until(healthyOn(nodes));
      return { verdictsMs, processes: median(counts), memory };
    }),
  );
};

export const measureMany = async (setting: Setting): Promise<readonly Figure[]> => {
  const [fewNodes, manyNodes] = [setting.rounds(12), setting.rounds(200)];
  const sizes = await inTurn(setting.builds, async (build) => ({
    few: await watch(build, fewNodes, setting),
    many: await watch(build, manyNodes, setting),
  }));
  const perNode = (key: 'processes' | 'memory') =>
    both(sizes, ({ few, many }) => (many[key] - few[key]) / (manyNodes - fewNodes));
  return [
    { values: both(perNode('processes'), (count) => Math.round(count * 10) / 10) },
    { values: perNode('memory') },
    { values: both(sizes, ({ many }) => many.verdictsMs / 1000) },
  ];
};
