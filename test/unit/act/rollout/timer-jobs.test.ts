/** Tests rollouts whose steps run one-shot jobs of systemd timers. In a gated rollout, steps run one at a time. */

import { expect, it } from 'vitest';
import { resolveConflicts } from '../../../../src/act/plan/conflicts.ts';
import { conflictingRollout } from '../../../../src/act/rollout/plan.ts';
import type { Action, Plan } from '../../../../src/model/action.ts';
import type { Rollout, RolloutPlan } from '../../../../src/model/rollout.ts';
import { simulateRollouts } from './simulation.ts';

/** Turns the first `count` steps into jobs. */
const withJobs = (plan: RolloutPlan, count = 3): RolloutPlan => ({
  ...plan,
  steps: plan.steps.map((step, index) => ({ ...step, plan: { ...step.plan, isJob: index < count } })),
});

it.each([
  [3, true, true],
  [3, false, false],
  [0, true, false],
])(
  'a rollout waits for its timer jobs to end only if it has health gates (jobs: %i, gated: %s, waits: %s)',
  async (count, gated, awaits) => {
    const awaitsEndByStep: boolean[] = [];
    const cluster = simulateRollouts({
      nodes: 3,
      onRestart: (_, request) => awaitsEndByStep.push(request?.awaitsJobEnd !== undefined),
    });
    await cluster.rollouts.execute({ ...withJobs(cluster.plan(), count), gated });
    expect(awaitsEndByStep).toEqual([awaits, awaits, awaits]);
  },
);

it('a rollout stops waiting for a timer job when it is aborted, but not when it is paused', async () => {
  const abortFlags: unknown[] = [];
  const cluster = simulateRollouts({
    nodes: 3,
    outcome: () => 'cancelled',
    onRestart: (_, request) => {
      for (const control of ['pause', 'abort'] as const) {
        cluster.rollouts.steer(request?.part?.rollout ?? '', control);
        abortFlags.push(request?.awaitsJobEnd?.aborted);
      }
    },
  });
  expect((await cluster.rollouts.execute(withJobs(cluster.plan()))).message).toMatch(
    /^node02: .*; node03 and node01 were not touched$/u,
  );
  expect(abortFlags).toEqual([false, true]);
});

it.each([
  [3, 'iam', 0],
  [3, 'chainfire', 1],
  [2, 'iam', 1],
])(
  'a running rollout on chainfire allows a second rollout only on another service, and only if all 3 of its steps are timer jobs (%i jobs, %s, %i refusals)',
  (count, service, refusalCount) => {
    const plan = withJobs(simulateRollouts({ nodes: 3 }).plan(), count);
    const running: Rollout = { id: '1', plan, state: 'running', steps: [], startedAtMs: 0, message: '' };
    expect(conflictingRollout([{ kind: 'instance', service, node: 'node02' }], [running])).toHaveLength(
      refusalCount,
    );
  },
);

it.each([true, false])(
  'queues an action behind an unfinished action unless that is a timer job (job: %s)',
  (isJob) => {
    const cluster = simulateRollouts({ nodes: 3 });
    const plan = { ...(cluster.plan().steps[0]?.plan as Plan), isJob };
    const watchedAction: Action = {
      id: '1',
      plan,
      phase: 'watching',
      hasReturned: true,
      startedAtMs: 0,
      message: '',
    };
    const { behind } = resolveConflicts(
      { cluster: cluster.world.cluster(), running: [watchedAction] },
      plan,
      () => ({}),
    );
    expect(behind).toEqual(isJob ? [] : [watchedAction]);
  },
);
