/** Measures the latency and the CPU cost of key presses, on the demo over ssh. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ProcessSession } from '../test/e2e/driver.ts';
import {
  healthyOn,
  inTurn,
  minimalProgram,
  type Program,
  type Setting,
  SIZE,
  withConsole,
  withDemo,
} from './builds.ts';
import { compareWithMinimal, type Figure, median, percentile } from './statistics.ts';
import { cpuOf, memoryOf } from './usage.ts';

/** The pause between single key presses. */
const PAUSE_MS = 200;
/** A keyboard repeats a held key 30 times a second. */
const REPEAT_MS = 1000 / 30;
const SILENCE_MS = 30_000;

/** Returns this many cursor keys, which move five rows down and up again. */
export const cursorKeys = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, at) => (at % 10 < 5 ? 'down' : 'up'));

/** Returns the time in ms from each key press to the frame that draws `mark`, because polls cause frames, too. */
export const timeKeys = async (
  session: ProcessSession,
  keys: readonly string[],
  mark = '❯',
): Promise<readonly number[]> => {
  const samples: number[] = [];
  for (const key of keys) {
    const written = Promise.withResolvers<number>();
    const listener = session.onOutput((text) => text.includes(mark) && written.resolve(performance.now()));
    const deadline = setTimeout(() => written.reject(new Error('a key drew nothing')), SILENCE_MS);
    const fromMs = performance.now();
    session.type(key);
    samples.push((await written.promise) - fromMs);
    clearTimeout(deadline);
    listener.dispose();
    await sleep(PAUSE_MS);
  }
  return samples;
};

/** Sends the keys at the repeat rate, and returns the CPU time per key in ms, including the work after the last key. */
const holdKeys = async (session: ProcessSession, keys: readonly string[]): Promise<number> => {
  const before = cpuOf(session.pid);
  const fromMs = performance.now();
  for (const [at, key] of keys.entries()) {
    await sleep(Math.max(0, fromMs + at * REPEAT_MS - performance.now()));
    session.type(key);
  }
  await sleep(500);
  return ((cpuOf(session.pid) - before) * 1000) / keys.length;
};

/** Returns the figures of one program, in the order of the rows of `keys` in run.ts. */
const measureProgram = ({ command, env, ready }: Program, { windowMs, rounds }: Setting) =>
  withConsole(command, { ...SIZE, env }, async (session) => {
    await session.until(ready);
    await sleep(windowMs(4));
    const cursor = await timeKeys(session, cursorKeys(10 * rounds(5)));
    const view = await timeKeys(session, [...'21'.repeat(rounds(10))], '');
    const heldMs = await holdKeys(session, cursorKeys(10 * rounds(15)));
    return [median(cursor), percentile(cursor, 0.95), heldMs, median(view), memoryOf(session.pid, 'Rss')];
  });

export const measureKeys = (setting: Setting): Promise<readonly Figure[]> =>
  withDemo(3, 'steady', async (configFile) =>
    compareWithMinimal(
      await measureProgram(minimalProgram(configFile), setting),
      await inTurn(setting.builds, (build) =>
        measureProgram({ command: [...build, '--config', configFile], ready: healthyOn(3) }, setting),
      ),
    ),
  );
