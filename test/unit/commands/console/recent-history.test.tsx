/** Tests how a new console reads earlier actions from the audit file, and lists them in the events view. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readEarlierActions } from '../../../../src/commands/console/recent-history.ts';
import { mount } from '../../../helpers/mount.tsx';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'plasmatop-earlier-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const NOON = Date.UTC(2026, 10, 23, 12);

/** Builds the audit lines of a restart on node02 at this time of day, which ends 14 s later. */
const auditLinesFor = (id: string, time: string, outcome: string, overrides: object = {}): string => {
  const common = { v: 1, id, cluster: 'prod', verb: 'restart', target: 'chainfire@node02', node: 'node02' };
  const intent = {
    ...common,
    phase: 'intent',
    ts: `2026-11-23T${time}:00.000Z`,
    units: [],
    user: { name: 'mara' },
  };
  const end = {
    ...intent,
    phase: 'outcome',
    ts: `2026-11-23T${time}:14.000Z`,
    outcome,
    message: `it ${outcome}`,
  };
  return [intent, end].map((record) => `${JSON.stringify({ ...record, ...overrides })}\n`).join('');
};

test("the events view lists the cluster's recent audited actions with their operators and outcomes", async () => {
  const file = join(directory, 'audit.jsonl');
  const overADayAgo = new Date(NOON - 25 * 3_600_000).toISOString();
  const records = [
    auditLinesFor('old', '00:00', 'succeeded', { ts: overADayAgo }),
    auditLinesFor('first', '09:10', 'failed'),
    auditLinesFor('other', '09:20', 'succeeded', { clusterId: 'other' }),
    auditLinesFor('second', '09:30', 'succeeded'),
    auditLinesFor('step', '09:40', 'succeeded', { rollout: 'rollout' }),
    auditLinesFor('after-opening', '12:10', 'succeeded'),
  ];
  writeFileSync(file, records.join(''));
  const actions = await readEarlierActions(file, { cluster: 'prod', nodes: [] }, NOON);
  expect(actions.map(({ id }) => id)).toEqual(['second', 'first']);

  const store = sampleStore('healthy');
  store.dispatch({ kind: 'loaded', data: { earlierActions: actions } });
  store.dispatch({ kind: 'tick', nowMs: NOON });
  const text = mount(store).press('4', '/', 'mara', '\r', 'j');
  expect(text).toMatch(/09:30:00 .* restart +done, by mara.*\n❯09:10:00 .* restart +failed, by mara/u);
  expect(text).toContain('restart chainfire@node02: failed, by mara: it failed');
});

test('finds no earlier actions if there is no audit file', async () => {
  expect(
    await readEarlierActions(join(directory, 'none', 'audit.jsonl'), { cluster: 'prod', nodes: [] }, NOON),
  ).toEqual([]);
});
