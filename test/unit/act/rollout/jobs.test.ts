/** Tests rollouts whose steps are the jobs of timers. */
import { expect, it } from 'vitest';
import { resolveConflicts } from '../../../../src/act/plan/conflicts.ts';
import { conflictingRollout } from '../../../../src/act/rollout/plan.ts';
import type { Action, Plan } from '../../../../src/model/action.ts';
import type { Rollout, RolloutPlan } from '../../../../src/model/rollout.ts';
import { rolling } from './rolling.ts';

/** Turns the first `count` steps into jobs. */
const withJobs = (plan: RolloutPlan, count = 3): RolloutPlan => ({
  ...plan,
  steps: plan.steps.map((step, at) => ({ ...step, plan: { ...step.plan, isJob: at < count } })),
});

it.each([
  [3, true, true],
  [3, false, false],
  [0, true, false],
])('with %i jobs and gated: %s, awaits the end of each job: %s', async (count, gated, awaits) => {
  const awaited: boolean[] = [];
  const cluster = rolling({
    nodes: 3,
    onRestart: (_, request) => awaited.push(request?.awaitsJobEnd !== undefined),
  });
  await cluster.rollouts.execute({ ...withJobs(cluster.plan(), count), gated });
  expect(awaited).toEqual([awaits, awaits, awaits]);
});

it('stops watching a job after an abort, but not after a pause', async () => {
  const aborted: unknown[] = [];
  const cluster = rolling({
    nodes: 3,
    outcome: () => 'cancelled',
    onRestart: (_, request) => {
      for (const how of ['pause', 'abort'] as const) {
        cluster.rollouts.steer(request?.part?.rollout ?? '', how);
        aborted.push(request?.awaitsJobEnd?.aborted);
      }
    },
  });
  expect((await cluster.rollouts.execute(withJobs(cluster.plan()))).message).toMatch(/^aborted; none done/u);
  expect(aborted).toEqual([false, true]);
});

it.each([
  [3, 'iam', 0],
  [3, 'chainfire', 1],
  [2, 'iam', 1],
])('with %i jobs among 3 steps, gives a rollout of %s %i refusals', (count, service, refusals) => {
  const plan = withJobs(rolling({ nodes: 3 }).plan(), count);
  const running: Rollout = { id: '1', plan, state: 'running', steps: [], startedAtMs: 0, message: '' };
  expect(conflictingRollout([{ kind: 'instance', service, node: 'node02' }], [running])).toHaveLength(
    refusals,
  );
});

it.each([true, false])('queues an action behind a watched one only if that is no job (job: %s)', (isJob) => {
  const cluster = rolling({ nodes: 3 });
  const plan = { ...(cluster.plan().steps[0]?.plan as Plan), isJob };
  const watched: Action = {
    id: '1',
    plan,
    phase: 'watching',
    hasReturned: true,
    startedAtMs: 0,
    message: '',
  };
  const { behind } = resolveConflicts(
    { cluster: cluster.world.cluster(), running: [watched] },
    plan,
    () => ({}),
  );
  expect(behind).toEqual(isJob ? [] : [watched]);
});
