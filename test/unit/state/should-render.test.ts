/** Tests how an idle console saves work: which events need no render, and which nodes are polled at the full rate. */

import { expect, it } from 'vitest';
import type { AppEvent } from '../../../src/state/events.ts';
import { nodesAtFullRate } from '../../../src/state/poll-rate.ts';
import { reduce } from '../../../src/state/reduce.ts';
import { canSkipRender, canSkipTick } from '../../../src/state/should-render.ts';
import { NOW_MS, type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

const tick = (afterMs: number): AppEvent => ({ kind: 'tick', nowMs: NOW_MS + afterMs });
const LOG_LINE = { unit: 'iam.service', priority: 6, from: 'unit', text: 'ready', atMs: NOW_MS } as const;

it.each<[label: string, situation: Situation, event: AppEvent, canSkip: boolean]>([
  ['is skipped one second later in a healthy cluster', 'healthy', tick(1000), true],
  ['happens ten seconds later in a healthy cluster', 'healthy', tick(10_000), false],
  ['happens one second later in an outage', 'quorum-lost', tick(1000), false],
  ['happens after a key press', 'healthy', { kind: 'command', command: 'move-down' }, false],
  [
    'happens after a new log line',
    'healthy',
    {
      kind: 'observed',
      nowMs: NOW_MS,
      observations: [{ kind: 'log', node: 'node01', lines: [LOG_LINE], dropped: 0 }],
    },
    false,
  ],
])('a redraw of the screen %s', (_, situation, event, canSkip) => {
  const state = sampleStore(situation).getState();
  expect(canSkipRender(state, reduce(state, event).state)).toBe(canSkip);
});

it('a new warning about node02 switches that node to the full polling rate, but a warning that was already present does not', () => {
  const healthy = sampleStore('healthy').getState();
  const [cause] = sampleStore('quorum-lost').getState().cluster.findings;
  const findings = cause ? [{ ...cause, role: 'warning' as const, nodes: ['node02'] }] : [];
  const withWarning = { ...healthy, cluster: { ...healthy.cluster, findings } };
  expect(nodesAtFullRate(withWarning, healthy)).toEqual(['node02']);
  expect(nodesAtFullRate(withWarning, withWarning)).toEqual([]);
});

it.each([
  ['every second while it changes', 1000, 1000],
  ['every two seconds afterwards', 10_000, 2000],
  ['every five seconds after a minute', 60_000, 5000],
])('an outage without news is evaluated %s', (_, ageMs, intervalMs) => {
  const outage = sampleStore('node-lost').getState();
  const nowMs = Math.ceil(NOW_MS / 10_000) * 10_000;
  const facts = { ...outage.facts, startedAtMs: nowMs - ageMs };
  const state = { ...outage, facts, events: [], nowMs };
  expect([canSkipTick(state, nowMs + intervalMs - 1), canSkipTick(state, nowMs + intervalMs)]).toEqual([
    true,
    false,
  ]);
});
