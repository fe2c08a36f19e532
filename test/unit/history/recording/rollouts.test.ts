/** Tests that replaying a recording restores the state of a rollout (a node-by-node restart) on a fake cluster. */

import { expect, test } from 'vitest';
import { beginFile } from '../../../../src/history/recording/encode.ts';
import { momentsOf } from '../../../../src/history/recording/play.ts';
import { actionsOf } from '../../../../src/model/actions/rollouts.ts';
import type { AppEvent } from '../../../../src/state/events.ts';
import { reduce } from '../../../../src/state/reduce.ts';
import type { AppState } from '../../../../src/state/state.ts';
import { simulateRollouts } from '../../act/rollout/simulation.ts';
import { worldWithNodes } from '../../diagnose/world.ts';
import { initialAppState, linesOf } from './record-batches.ts';

test('a rollout is recorded with each of its steps, also across files', async () => {
  const cluster = simulateRollouts({
    nodes: 3,
    outcome: (node) => (node === 'node03' ? 'not-healthy' : 'succeeded'),
  });
  await cluster.rollouts.execute(cluster.plan());
  const files: string[] = [];
  const liveStates: AppState[] = [];
  let state = initialAppState(worldWithNodes());
  let { encoder, lines } = beginFile(state);
  for (const [index, rollout] of cluster.reports.entries()) {
    if (index === 3) {
      files.push(lines);
      ({ encoder, lines } = beginFile(state));
    }
    const before = state;
    state = reduce(state, { kind: 'rollout', rollout }).state;
    state = reduce(state, { kind: 'tick', nowMs: before.nowMs + 1000 }).state;
    lines += encoder.moment([], before, state);
    liveStates.push(state);
  }
  files.push(lines);
  expect(files).toHaveLength(2);
  expect(liveStates.at(-1)?.rollouts[0]?.state).toBe('stopped');
  const moments = files.flatMap((file) => [...momentsOf(linesOf(file))]);
  expect(moments.map(({ rollouts }) => rollouts)).toEqual(liveStates.map(({ rollouts }) => rollouts));
});

test('a single action is recorded as a one-step rollout, and a pause request does not remove the running action from a recorded rollout', async () => {
  const cluster = simulateRollouts({ nodes: 3 });
  const finishedRollout = await cluster.rollouts.execute(cluster.plan());
  const [initialRollout] = cluster.reports;
  const action = finishedRollout.steps[0]?.action;
  if (initialRollout === undefined || action === undefined) throw new Error('nothing ran');
  const events: readonly AppEvent[] = [
    { kind: 'rollout', rollout: initialRollout },
    { kind: 'action', action: { ...action, phase: 'watching', outcome: undefined } },
    { kind: 'rollout', rollout: { ...initialRollout, pendingRequest: 'pause' } },
    { kind: 'action', action: { ...action, id: 'single', part: undefined } },
  ];
  let state = initialAppState(worldWithNodes());
  let { encoder, lines } = beginFile(state);
  for (const event of events) {
    const before = state;
    state = reduce(reduce(state, event).state, { kind: 'tick', nowMs: before.nowMs + 1000 }).state;
    lines += encoder.moment([], before, state);
  }
  expect(actionsOf(state.rollouts).map(({ id }) => id)).toEqual(['single', action.id]);
  expect([...momentsOf(linesOf(lines))].at(-1)?.rollouts).toEqual(state.rollouts);
});
