/**
 * Tests the counting of recent unit starts, which count towards the start limit, in a real journal of systemd 252.
 */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parseRecords } from '../../../../src/logs/journal-record.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import { parseStarts, readSudoLog } from '../../../../src/observe/sudo/sudo-log.ts';

const stdout = readFileSync(new URL('../../../fixtures/systemd/starts-journal.out', import.meta.url), 'utf8');
const counts = (starts: ReadonlyMap<string, readonly number[]>) =>
  Object.fromEntries([...starts].map(([unit, times]) => [unit, times.length]));

it('counts each start once, except those before the last reset-failed and those that were skipped', () => {
  const units = ['fiberlb.service', 'iam.service', 'novanet.service'];
  const starts = parseStarts(parseRecords(stdout), units, []);
  // fiberlb was restarted twice, reset, restarted, and restarted with an unmet condition. iam is of type simple.
  expect(counts(starts)).toEqual({ 'fiberlb.service': 1, 'iam.service': 1, 'novanet.service': 0 });
});

it('converts the start times of a unit to the local clock', () => {
  const line = stdout.split('\n').find((text) => text.includes('Started iam.service')) ?? '';
  const { __MONOTONIC_TIMESTAMP: monotonicUs } = JSON.parse(line) as Readonly<Record<string, string>>;
  const readings = [{ atMs: 5_000_000, monotonicMs: Number(monotonicUs) / 1000 + 1000 }];
  const starts = parseStarts(parseRecords(stdout), ['iam.service'], readings);
  expect(starts.get('iam.service')).toEqual([4_999_000]);
});

it('returns no sudo log if the journal cannot be read', async () => {
  const connection = {
    node: 'node02',
    state: () => ({ state: 'up' }),
    run: async () => ({
      ok: true,
      exitCode: 0,
      stdout: '',
      stderr: 'No journal files were opened',
      truncated: false,
    }),
  } as unknown as SshConnection;
  expect(await readSudoLog(shellOn(connection), { withinMs: 300_000, sudo: true })).toBeUndefined();
});
