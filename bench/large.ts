/** Measures a console that is opened on 200 nodes of the demo, one of which is already lost. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  LOST_NODE,
  measureBuilds,
  minimalProgram,
  type Program,
  type Setting,
  SIZE,
  withConsole,
  withDemo,
} from './builds.ts';
import { cursorKeys, timeKeys } from './keys.ts';
import { compareWithMinimal, type Figure, median, percentile } from './statistics.ts';
import { cpuOf, memoryOf, sum, treeOf } from './usage.ts';

const READY_TIMEOUT_MS = 120_000;

/** Returns a key that moves the cursor. If the lost node is named already, the cursor is on its row, which is the last. */
const firstKey = (screen: string): string => (/❯. Node /u.test(screen) ? 'up' : 'down');

/** Returns the figures of one program, in the order of the rows of `large` in run.ts. */
const measureProgram = ({ command, env, ready }: Program, { windowMs, rounds }: Setting) =>
  withConsole(command, { ...SIZE, env }, async (session, sinceMs) => {
    const [drawnMs, namedMs] = await Promise.all([
      session
        .until(/❯/u, READY_TIMEOUT_MS)
        .then(async () => sinceMs() + sum(await timeKeys(session, [firstKey(session.text())]))),
      session.until(ready, READY_TIMEOUT_MS).then(sinceMs),
    ]);
    // Go to the top, because the cursor keys must not reach the end of the tree, where they draw nothing.
    session.type('g');
    await sleep(Math.max(windowMs(5), windowMs(40) - sinceMs()));
    const keys = await timeKeys(session, cursorKeys(10 * rounds(30)));
    const before = cpuOf(session.pid);
    await sleep(windowMs(20));
    const percent = ((cpuOf(session.pid) - before) * 100_000) / windowMs(20);
    await session.until(ready);
    // A console that has fallen behind would use misleadingly little CPU.
    if (/too slow|too busy|\d unknown/u.test(session.text()))
      console.error(`bench: ${command[1]} does not keep up`);
    const childrenMemory = sum(
      treeOf(session.pid)
        .slice(1)
        .map((pid) => memoryOf(pid, 'Pss')),
    );
    return [
      drawnMs / 1000,
      namedMs / 1000,
      median(keys),
      percentile(keys, 0.95),
      percent,
      memoryOf(session.pid, 'Rss'),
      childrenMemory,
    ];
  });

/** The programs run one after the other, each on a new demo, because each may need a whole core. */
export const measureLarge = async (setting: Setting): Promise<readonly Figure[]> => {
  const measure = (program: (configFile: string) => Program) =>
    withDemo(setting.rounds(200), 'node-loss', (configFile) => measureProgram(program(configFile), setting));
  return compareWithMinimal(
    await measure((configFile) => ({ ...minimalProgram(configFile), ready: LOST_NODE })),
    await measureBuilds(setting.builds, (build) =>
      measure((configFile) => ({ command: [...build, '--config', configFile], ready: LOST_NODE })),
    ),
  );
};
