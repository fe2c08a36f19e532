/**
 * Holds the state of a running rollout, reports each change, and takes the operator's requests to pause, resume or
 * abort.
 */

import type { Clock } from '../../lib/clock.ts';
import type { Action, Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { PlannedStep, Rollout, RolloutPlan, RolloutState, RolloutStep } from '../../model/rollout.ts';

export type Progress = ReturnType<typeof createProgress>;

const isSame = (a: Plan, b: Plan): boolean => targetName(a.target) === targetName(b.target);

const planned = ({ plan, role, stage }: PlannedStep): PlannedStep => ({
  plan,
  role,
  ...(stage && { stage }),
});

const hasBegun = ({ state }: RolloutStep): boolean => state === 'running' || state === 'ended';

export const createProgress = (
  id: string,
  plan: RolloutPlan,
  clock: Clock,
  leaderOf: (plan: Plan) => NodeName | undefined,
  onRollout: (rollout: Rollout) => void,
) => {
  let rollout: Rollout = {
    id,
    plan,
    state: 'running',
    steps: plan.steps.map((step) => ({ ...step, state: 'waiting' })),
    startedAtMs: clock.now(),
    words: '',
  };
  let interruption = new AbortController();
  let wake: (() => void) | undefined;
  /** Targets that were the leader when their step began. */
  const led = new Set<string>();

  const change = (next: Partial<Rollout>): void => {
    rollout = { ...rollout, ...next };
    onRollout(rollout);
  };
  const withStep = (of: Plan, next: (step: RolloutStep) => RolloutStep): void =>
    change({ steps: rollout.steps.map((step) => (isSame(step.plan, of) ? next(step) : step)) });

  return {
    now: (): Rollout => rollout,
    asked: () => rollout.asked,
    ask: (what: 'pause' | 'abort'): void => {
      if (rollout.endedAtMs !== undefined || rollout.asked === 'abort') return;
      change({ asked: what });
      interruption.abort();
      if (what === 'abort') wake?.();
    },
    resume: () => {
      if (rollout.asked !== 'pause') return;
      interruption = new AbortController();
      change({ asked: undefined, state: 'running', words: '' });
      wake?.();
    },
    /** Resolves when the rollout is resumed or aborted. */
    resumed: (): Promise<void> =>
      new Promise((resolve) => {
        wake = resolve;
        if (rollout.asked !== 'pause') resolve();
      }),
    /** Aborts when the operator asks for a pause or an abort, to end a wait. */
    interrupted: () => interruption.signal,
    say: (state: RolloutState, words: string): void => {
      if (rollout.state !== state || rollout.words !== words) change({ state, words });
    },
    /** Replaces the steps that have not begun, with their present order and roles. */
    reorder: (waiting: readonly RolloutStep[]): void =>
      change({
        steps: [
          ...rollout.steps.filter(hasBegun),
          ...waiting.map((step): RolloutStep => ({ ...planned(step), state: 'waiting' })),
        ],
      }),
    /** Returns the number of the step, from 1. */
    begin: (of: Plan): number => {
      if (leaderOf(of) === of.target.node) led.add(targetName(of.target));
      withStep(of, (step) => ({ ...planned(step), state: 'running' }));
      return rollout.steps.findIndex((step) => isSame(step.plan, of)) + 1;
    },
    end: (of: Plan, action: Action): void =>
      withStep(of, (step) => ({ ...planned(step), state: 'ended', action })),
    /** Adds to each step that restarted a leader which node leads now. */
    note: (): void => {
      for (const step of rollout.steps) {
        const leader = leaderOf(step.plan);
        const { node } = step.plan.target;
        if (step.state !== 'ended' || !led.delete(targetName(step.plan.target))) continue;
        const note =
          leader === undefined || leader === node ? 'still the leader' : `leader moved to ${leader}`;
        withStep(step.plan, () => ({ ...step, note }));
      }
    },
    close: (state: 'stopped' | 'done', words: string): Rollout => {
      change({
        asked: undefined,
        state,
        words,
        endedAtMs: clock.now(),
        steps: rollout.steps.map((step) =>
          step.state === 'waiting' ? { ...planned(step), state: 'skipped' } : step,
        ),
      });
      return rollout;
    },
  };
};
