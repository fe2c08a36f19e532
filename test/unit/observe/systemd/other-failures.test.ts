import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { unitHistoryCollector } from '../../../../src/observe/systemd/unit-history.ts';
import { collectorOn } from '../../../helpers/collector.ts';

const ask = async (ran: object) => {
  const link = { state: () => ({ state: 'up' }), run: async () => ran };
  const answer = await collectorOn(unitHistoryCollector, link)({ withinMs: 1000 });
  return answer?.kind === 'view' ? answer.data.journal?.records : undefined;
};

it('tells a full answer and a missing one from "no failures"', async () => {
  const lines = readFileSync('test/fixtures/systemd/journal-unit-changes-trixie.out', 'utf8').split('\n');
  const stdout = `${lines.find((line) => line.includes('Failed with result'))}\n`.repeat(2000);
  expect((await ask({ ok: true, exitCode: 0, stderr: '', stdout }))?.[0]?.change.kind).toBe('cut');
  expect(await ask({ ok: false, failure: { kind: 'timeout' } })).toBeUndefined();
});
