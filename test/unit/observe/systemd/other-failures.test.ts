import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { JournalLink } from '../../../../src/observe/systemd/journal-query.ts';
import { askOtherFailures } from '../../../../src/observe/systemd/unit-changes.ts';

const ask = (ran: object) => {
  const link = { node: 'a', state: () => ({ state: 'up' }), run: async () => ran } as unknown as JournalLink;
  return askOtherFailures(link, { units: [], withinMs: 1000, sudo: false });
};

it('tells a full answer and a missing one from "no failures"', async () => {
  const lines = readFileSync('test/fixtures/systemd/journal-unit-changes-trixie.out', 'utf8').split('\n');
  const stdout = `${lines.find((line) => line.includes('Failed with result'))}\n`.repeat(2000);
  expect((await ask({ ok: true, exitCode: 0, stderr: '', stdout }))?.[0]?.change.kind).toBe('cut');
  expect(await ask({ ok: false, failure: { kind: 'timeout' } })).toBeUndefined();
});
