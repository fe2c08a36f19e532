/** Tests resizing of the terminal: the frame fits again, and none of its lines is lost. */
import { afterEach, expect, it } from 'vitest';
import { launch, type ProcessSession } from './driver.ts';
import { HOME, withoutTimes } from './home.ts';
import { steady } from './steady.ts';

const sessions: ProcessSession[] = [];
afterEach(() => {
  for (const session of sessions.splice(0)) session.dispose();
});
const open = async (columns = 80, rows = 24): Promise<ProcessSession> => {
  const session = launch({ args: ['--config', steady.configFile], columns, rows });
  sessions.push(session);
  await session.until(HOME);
  return session;
};
/** The rows that the terminal had to wrap. A frame that fits has none. */
const wrapped = ({ terminal: { buffer } }: ProcessSession): readonly number[] =>
  Array.from({ length: buffer.active.length }, (_, row) => row).filter(
    (row) => buffer.active.getLine(row)?.isWrapped === true,
  );

it('the console draws the same frame after two hundred sizes', async () => {
  const session = await open();
  const before = withoutTimes(session.text());
  for (let step = 0; step < 200; step += 1) {
    // A fixed walk over many sizes, with time for the program to notice most of them.
    session.resize(1 + ((step * 37) % 210), 1 + ((step * 23) % 65));
    await new Promise((resolve) => setImmediate(resolve));
  }
  session.resize(80, 24);
  await session.until((text) => withoutTimes(text) === before);
  expect(wrapped(session)).toEqual([]);
  session.type('q');
  expect((await session.exited).code).toBe(0);
});

it.each([
  [100, 30],
  [40, 15],
])('draws the same at %i × %i as a new console, whatever size it had before', async (columns, rows) => {
  const fresh = await open(columns, rows);
  const session = await open(60, 20);
  for (const [width, height, shown] of [
    [300, 100, HOME],
    [20, 5, /^20x5 is too small: …$/m],
    [1, 1, /^●$/],
  ] as const) {
    session.resize(width, height);
    await session.until((text) => shown.test(text) && wrapped(session).length === 0);
  }
  session.resize(columns, rows);
  // The message about a busy machine comes and goes, so both screens are compared at the same time.
  await session.until((text) => withoutTimes(text) === withoutTimes(fresh.text()));
  expect(wrapped(session)).toEqual([]);
});

it('the console redraws everything when the terminal lost its lines but has its old size again', async () => {
  const session = await open();
  const before = withoutTimes(session.text());
  session.terminal.resize(1, 1);
  session.terminal.resize(80, 24);
  expect(session.text()).not.toMatch(HOME);
  session.kill('SIGWINCH');
  await session.until((text) => withoutTimes(text) === before);
  session.type('?');
  await session.until(/HELP/);
});
