/** Tests that an incomplete read of the unit history from the journal is not mistaken for an absence of failures. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { unitHistoryCollector } from '../../../../src/observe/systemd/unit-history.ts';
import { collectorOn } from '../../../helpers/collector.ts';

const collectRecords = async (runResult: object) => {
  const connection = { state: () => ({ state: 'up' }), run: async () => runResult };
  const result = await collectorOn(unitHistoryCollector, connection)({ withinMs: 1000 });
  return result?.kind === 'view' ? result.data.journal?.records : undefined;
};

it('marks the unit history as truncated at the line limit, and returns nothing after a timeout', async () => {
  const lines = readFileSync('test/fixtures/systemd/journal-unit-changes-trixie.out', 'utf8').split('\n');
  const stdout = `${lines.find((line) => line.includes('Failed with result'))}\n`.repeat(2000);
  expect((await collectRecords({ ok: true, exitCode: 0, stderr: '', stdout }))?.[0]?.change.kind).toBe('cut');
  expect(await collectRecords({ ok: false, failure: { kind: 'timeout' } })).toBeUndefined();
});
