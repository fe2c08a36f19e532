import { expect, it } from 'vitest';
import type { AppEvent } from '../../../src/state/events.ts';
import { nodesAtFullRate } from '../../../src/state/poll-rate.ts';
import { reduce } from '../../../src/state/reduce.ts';
import { canSkipRender } from '../../../src/state/should-render.ts';
import { NOW_MS, type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

const tick = (afterMs: number): AppEvent => ({ kind: 'tick', nowMs: NOW_MS + afterMs });
const LINE = { unit: 'iam.service', priority: 6, from: 'unit', text: 'ready', atMs: NOW_MS } as const;

it.each<[string, Situation, AppEvent, boolean]>([
  ['a second of a healthy cluster', 'healthy', tick(1000), true],
  ['ten seconds of it', 'healthy', tick(10_000), false],
  ['a second of an outage', 'quorum-lost', tick(1000), false],
  ['a key', 'healthy', { kind: 'command', command: 'move-down' }, false],
  [
    'a log line',
    'healthy',
    {
      kind: 'observed',
      nowMs: NOW_MS,
      observations: [{ kind: 'log', node: 'node01', lines: [LINE], dropped: 0 }],
    },
    false,
  ],
])('%s', (_, situation, event, waits) => {
  const state = sampleStore(situation).getState();
  expect(canSkipRender(state, reduce(state, event).state)).toBe(waits);
});

it('wakes the nodes of a warning only when it is new', () => {
  const healthy = sampleStore('healthy').getState();
  const [cause] = sampleStore('quorum-lost').getState().cluster.findings;
  const findings = cause ? [{ ...cause, role: 'warning' as const, nodes: ['node02'] }] : [];
  const warned = { ...healthy, cluster: { ...healthy.cluster, findings } };
  expect(nodesAtFullRate(warned, healthy)).toEqual(['node02']);
  expect(nodesAtFullRate(warned, warned)).toEqual([]);
});
