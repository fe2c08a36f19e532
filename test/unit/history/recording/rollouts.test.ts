/** A recorded rollout is shown again as it was: its progress, what is next, and why it stopped. */

import { expect, test } from 'vitest';
import { beginFile } from '../../../../src/history/recording/encode.ts';
import { momentsOf } from '../../../../src/history/recording/play.ts';
import { actionsOf } from '../../../../src/model/actions/rollouts.ts';
import type { AppEvent } from '../../../../src/state/events.ts';
import { reduce } from '../../../../src/state/reduce.ts';
import type { AppState } from '../../../../src/state/state.ts';
import { rolling } from '../../act/rollout/rolling.ts';
import { worldOf } from '../../diagnose/world.ts';
import { linesOf, stateOf } from './replayed.ts';

test('a rollout is recorded with each of its steps, also across files', async () => {
  const cluster = rolling({
    nodes: 3,
    outcome: (node) => (node === 'node03' ? 'not-healthy' : 'succeeded'),
  });
  await cluster.rollouts.execute(cluster.plan());
  const files: string[] = [];
  const shown: AppState[] = [];
  let state = stateOf(worldOf());
  let { encoder, lines } = beginFile(state);
  for (const [index, rollout] of cluster.told.entries()) {
    if (index === 3) {
      files.push(lines);
      ({ encoder, lines } = beginFile(state));
    }
    const before = state;
    state = reduce(state, { kind: 'rollout', rollout }).state;
    state = reduce(state, { kind: 'tick', nowMs: before.nowMs + 1000 }).state;
    lines += encoder.moment([], before, state);
    shown.push(state);
  }
  files.push(lines);
  expect(files).toHaveLength(2);
  expect(shown.at(-1)?.rollouts[0]?.state).toBe('stopped');
  const moments = files.flatMap((file) => [...momentsOf(linesOf(file))]);
  expect(moments.map(({ rollouts }) => rollouts)).toEqual(shown.map(({ rollouts }) => rollouts));
});

test('a single action is recorded as a rollout of one, and a running step keeps its action', async () => {
  const cluster = rolling({ nodes: 3 });
  const ended = await cluster.rollouts.execute(cluster.plan());
  const [begun] = cluster.told;
  const action = ended.steps[0]?.action;
  if (begun === undefined || action === undefined) throw new Error('nothing ran');
  const events: readonly AppEvent[] = [
    { kind: 'rollout', rollout: begun },
    { kind: 'action', action: { ...action, phase: 'watching', outcome: undefined } },
    { kind: 'rollout', rollout: { ...begun, pendingRequest: 'pause' } },
    { kind: 'action', action: { ...action, id: 'single', part: undefined } },
  ];
  let state = stateOf(worldOf());
  let { encoder, lines } = beginFile(state);
  for (const event of events) {
    const before = state;
    state = reduce(reduce(state, event).state, { kind: 'tick', nowMs: before.nowMs + 1000 }).state;
    lines += encoder.moment([], before, state);
  }
  expect(actionsOf(state.rollouts).map(({ id }) => id)).toEqual(['single', action.id]);
  expect([...momentsOf(linesOf(lines))].at(-1)?.rollouts).toEqual(state.rollouts);
});
