/** An operator who comes late: what the audit tells, and how the events view shows it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readEarlierActions, readLastIncident } from '../../../../src/commands/console/recent-history.ts';
import { mount } from '../../../helpers/mount.tsx';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'plasmatop-earlier-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const NOON = Date.UTC(2026, 10, 23, 12);

/** An action on node02 at this time of day, and its end 14 s later. */
const written = (id: string, time: string, outcome: string, more: object = {}): string => {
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
  return [intent, end].map((record) => `${JSON.stringify({ ...record, ...more })}\n`).join('');
};

test('sees in the events view what was done in the last hours, by whom, and whether it worked', async () => {
  const file = join(directory, 'audit.jsonl');
  const old = new Date(NOON - 13 * 3_600_000).toISOString();
  const records = [
    written('old', '00:00', 'succeeded', { ts: old }),
    written('first', '09:10', 'failed'),
    written('other', '09:20', 'succeeded', { cluster: 'test' }),
    written('second', '09:30', 'succeeded'),
    written('step', '09:40', 'succeeded', { rollout: 'rollout' }),
    written('own', '12:10', 'succeeded'),
  ];
  writeFileSync(file, records.join(''));
  const acts = await readEarlierActions(file, { cluster: 'prod', nodes: [] }, NOON);
  expect(acts.map(({ id }) => id)).toEqual(['second', 'first']);

  const store = sampleStore('healthy');
  store.dispatch({ kind: 'loaded', data: { earlierActions: acts } });
  store.dispatch({ kind: 'tick', nowMs: NOON });
  const text = mount(store).press('4', '/', 'mara', '\r', 'j');
  expect(text).toMatch(/09:30:00 .* restart +done, by mara.*\n❯09:10:00 .* restart +failed, by mara/u);
  expect(text).toContain('restart chainfire@node02: failed, by mara: it failed');
});

test('is told nothing where nothing was written', async () => {
  expect(
    await readEarlierActions(join(directory, 'none', 'audit.jsonl'), { cluster: 'prod', nodes: [] }, NOON),
  ).toEqual([]);
  expect(await readLastIncident(join(directory, 'none'), new Map(), NOON)).toBeUndefined();
});
