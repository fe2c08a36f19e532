/** Tests which of several drained servers `:undrain` chooses. */

import { expect, it } from 'vitest';
import { undrainRequest } from '../../../src/state/drains.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import { instanceTarget } from '../../helpers/plan-restart.ts';
import { NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';

const DRAINED = ['fiberlb@node01', 'flashdns@node02', 'iam@node02'] as const;

const stateAfter = (chords: readonly string[], drained: readonly (typeof DRAINED)[number][]) => {
  const store = sampleStore('healthy');
  for (const chord of chords) press(store, [chord]);
  const state = store.getState();
  const servers = drained.map((name) => ({ name, target: instanceTarget(name), sinceMs: NOW_MS }));
  const leftDrained = Map.groupBy(servers, ({ target }) => target.node);
  return { ...state, cluster: { ...state.cluster, facts: { ...state.cluster.facts, leftDrained } } };
};

const stateAt = (filter: string, drained: readonly (typeof DRAINED)[number][]) =>
  stateAfter(['/', ...filter, 'enter', 'l', 'l'], drained);

it.each([
  ['the selected instance', 'iam node02', 'iam@node02'],
  ['another server of the selected node', 'fiberlb node02', 'flashdns@node02'],
  ['the first server, if the selected node has none', 'iam node03', 'fiberlb@node01'],
] as const)('an undrain is for %s', (_, filter, expected) => {
  expect(undrainRequest(stateAt(filter, DRAINED))).toEqual({
    verb: 'undrain',
    target: instanceTarget(expected),
  });
});

it('an undrain on the row of a node is for all its servers', () => {
  expect(undrainRequest(stateAfter(['2', 'g', 'j'], DRAINED))).toEqual({
    verb: 'undrain',
    target: { kind: 'node', node: 'node02' },
  });
});

it('an undrain is refused if no server is drained', () => {
  expect(undrainRequest(stateAt('iam node02', []))).toBe('no server is drained');
});
