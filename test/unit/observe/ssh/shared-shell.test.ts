/** Tests the time limits of the shared shell in virtual time. The test plays the part of the node. */
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createSharedShell } from '../../../../src/observe/ssh/shared-shell.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const clock = { ...systemClock, monotonic: () => Date.now(), afterActiveMs: systemClock.after };

const scriptedNode = () => {
  const shell = {
    stdin: new PassThrough(),
    stdout: new PassThrough(),
    stderr: new PassThrough(),
    ended: new Promise<never>(() => {}),
    close: vi.fn(),
  };
  const runLine = createSharedShell(() => shell);
  let separators: readonly string[] | undefined;
  return {
    close: shell.close,
    run: (timeoutMs: number) => runLine('true', { timeoutMs, maxBytes: 1000, clock }),
    /** Ends the running command after `ms`. */
    answerAfter: async (ms: number, code = '0') => {
      await vi.advanceTimersByTimeAsync(ms);
      separators ??= String(shell.stdin.read()).split(/\s/u);
      shell.stderr.write(separators[1]);
      shell.stdout.write(`${separators[0]}${code}${separators[0]}`);
      await vi.advanceTimersByTimeAsync(0);
    },
  };
};

it('a command leaves a slow queue long before its timeout, and the shell is closed before it runs the rest', async () => {
  const { run, answerAfter, close } = scriptedNode();
  const results = [run(20_000), run(20_000), run(20_000), run(20_000), run(4500)];
  for (let count = 0; count < 3; count += 1) await answerAfter(700);
  expect((await Promise.all(results)).map((result) => result?.end)).toEqual([
    'exited',
    'exited',
    'exited',
    undefined,
    undefined,
  ]);
  expect(close).toHaveBeenCalled();
});

it.each(['', 'abc', '-1', '1000'])(
  'does not accept "%s" as an exit code, and no longer uses the shell',
  async (code) => {
    const { run, answerAfter } = scriptedNode();
    const result = run(5000);
    await answerAfter(10, code);
    expect([await result, await run(5000)]).toEqual([undefined, undefined]);
  },
);
