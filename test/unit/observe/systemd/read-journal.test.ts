import { expect, it } from 'vitest';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import { readJournal } from '../../../../src/observe/journal/journal-query.ts';

const UNIT = 'iam.service';
const entry = (second: number): string =>
  JSON.stringify({
    __CURSOR: `s=${second}`,
    __REALTIME_TIMESTAMP: `${second}000000`,
    _SYSTEMD_UNIT: UNIT,
    MESSAGE: `line ${second}`,
  });

it.each([
  ['a whole answer', '', undefined],
  ['an answer that was cut off', entry(1).slice(0, 30), expect.stringContaining('only the newest')],
])('reads %s oldest line first, and says whether lines are missing', async (_what, rest, detail) => {
  const stdout = `${entry(3)}\n${entry(2)}\n${rest}`;
  const ran = { ok: true, exitCode: 0, stdout, stderr: '', truncated: rest !== '', durationMs: 1 } as const;
  const ask = { units: [UNIT], follow: false, lines: 10 };
  const shell = shellOn({
    run: async () => ran,
    runLine: async () => ran,
    state: () => ({ state: 'up', sinceMs: 0 }),
  });
  const { entries, problem } = await readJournal(shell, ask, false);
  expect(problem?.detail).toEqual(detail);
  expect(entries.map(({ line }) => line.text)).toEqual(['line 2', 'line 3']);
});
