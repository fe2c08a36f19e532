/**
 * Measures the latency and CPU cost of key presses in a terminal of 120×40, for the console (on the demo, over ssh) and
 * for htop.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { startDemoCluster } from '../test/e2e/demo-cluster.ts';
import type { ProcessSession } from '../test/e2e/driver.ts';
import { both, type Command, ending, healthyOn, inTurn, type Setting, withConsole } from './builds.ts';
import { type Figure, median, percentile } from './statistics.ts';
import { cpuOf, memoryOf } from './usage.ts';

const SIZE = { columns: 120, rows: 40 };
/** The pause between single key presses. */
const PAUSE_MS = 200;
/** A keyboard repeats a held key 30 times a second. */
const REPEAT_MS = 1000 / 30;
const SILENCE_MS = 5000;

type Program = {
  readonly command: Command;
  readonly env?: Readonly<Record<string, string>>;
  readonly ready: RegExp;
  readonly down: string;
  readonly up: string;
  /** The key that opens another view, and the key that returns to the first view. */
  readonly views: readonly [string, string];
};

/**
 * htop puts the terminal into application cursor mode, which changes the codes of the arrow keys. HTOPRC keeps the
 * user's settings from changing its screen.
 */
const HTOP: Program = {
  command: ['htop'],
  env: { HTOPRC: '/dev/null' },
  ready: /Load average/u,
  down: '\u001bOB',
  up: '\u001bOA',
  views: ['tab', 'tab'],
};

const repeated = <T>(items: readonly T[], times: number): readonly T[] =>
  Array.from({ length: times }, () => items).flat();

/** Returns the time in ms from each key press to the first byte that the program writes. */
const timeKeys = async (session: ProcessSession, keys: readonly string[]): Promise<readonly number[]> => {
  const samples: number[] = [];
  for (const key of keys) {
    const written = Promise.withResolvers<number>();
    const listener = session.onOutput(() => written.resolve(performance.now()));
    const deadline = setTimeout(() => written.reject(new Error('a key drew nothing')), SILENCE_MS);
    const begunMs = performance.now();
    session.type(key);
    samples.push((await written.promise) - begunMs);
    clearTimeout(deadline);
    listener.dispose();
    await sleep(PAUSE_MS);
  }
  return samples;
};

/** Sends the keys at the repeat rate, and returns the CPU time per key in ms, including the work after the last key. */
const holdKeys = async (session: ProcessSession, keys: readonly string[]): Promise<number> => {
  const [before, begunMs] = [cpuOf(session.pid), performance.now()];
  for (const [at, key] of keys.entries()) {
    await sleep(Math.max(0, begunMs + at * REPEAT_MS - performance.now()));
    session.type(key);
  }
  await sleep(500);
  return ((cpuOf(session.pid) - before) * 1000) / keys.length;
};

/** Returns the figures of one program, in the order of the goals of `keys` in run.ts. */
const measureProgram = ({ command, env, ready, down, up, views }: Program, { windowMs, rounds }: Setting) =>
  withConsole(command, { ...SIZE, env }, async (session) => {
    await session.until(ready);
    await sleep(windowMs(4));
    const moves = [...repeated([down], 5), ...repeated([up], 5)];
    const cursor = await timeKeys(session, repeated(moves, rounds(5)));
    const view = await timeKeys(session, repeated(views, rounds(10)));
    const heldMs = await holdKeys(session, repeated(moves, rounds(15)));
    return [median(cursor), percentile(cursor, 0.95), heldMs, median(view), memoryOf(session.pid, 'Rss')];
  });

export const measureKeys = async (setting: Setting): Promise<readonly Figure[]> => {
  const { failed } = await execa({ reject: false })`htop --version`;
  const htop = failed ? [] : await measureProgram(HTOP, setting);
  const { configFile, stop } = await startDemoCluster('--nodes', '3');
  const keys = { ready: healthyOn(3), down: 'down', up: 'up', views: ['2', '1'] } as const;
  const results = await ending(stop, () =>
    inTurn(setting.builds, async (build) => {
      const command: Command = [...build, '--config', configFile];
      // The first start of a build fills the compile cache, which takes 22 MB.
      await withConsole(command, SIZE, (session) => session.until(keys.ready));
      return measureProgram({ ...keys, command }, setting);
    }),
  );
  return results[0].map((_, at) => ({
    values: both(results, (all) => all[at] ?? Number.NaN),
    ...(htop[at] === undefined ? { note: 'htop is not installed' } : { beside: { htop: htop[at] } }),
  }));
};
