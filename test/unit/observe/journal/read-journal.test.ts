/** Tests a single read of the journal over a fake connection. journalctl prints the newest entry first. */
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
  ['complete output', '', undefined],
  ['truncated output', entry(1).slice(0, 30), expect.stringContaining('only the newest')],
])(
  'returns the entries of %s oldest first, and reports whether lines are missing',
  async (_what, partialLine, detail) => {
    const stdout = `${entry(3)}\n${entry(2)}\n${partialLine}`;
    const runResult = {
      ok: true,
      exitCode: 0,
      stdout,
      stderr: '',
      truncated: partialLine !== '',
      durationMs: 1,
    } as const;
    const query = { units: [UNIT], follow: false, lines: 10 };
    const shell = shellOn({
      run: async () => runResult,
      runLine: async () => runResult,
      state: () => ({ state: 'up', sinceMs: 0 }),
    });
    const { entries, problem } = await readJournal(shell, query, false);
    expect(problem?.detail).toEqual(detail);
    expect(entries.map(({ line }) => line.text)).toEqual(['line 2', 'line 3']);
  },
);
