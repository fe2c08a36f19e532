/**
 * Holds the state of a running rollout, reports each change, and takes the operator's requests to pause, resume or
 * abort.
 */

import type { Clock } from '../../lib/clock.ts';
import type { Action, Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { PlannedStep, Rollout, RolloutPlan, RolloutState, RolloutStep } from '../../model/rollout.ts';

export type Progress = {
  readonly now: () => Rollout;
  readonly asked: () => Rollout['asked'];
  readonly ask: (what: 'pause' | 'abort') => void;
  readonly resume: () => void;
  /** Resolves when the rollout is resumed or aborted. */
  readonly resumed: () => Promise<void>;
  /** Aborts when the operator asks for a pause or an abort, to end a wait. */
  readonly interrupted: () => AbortSignal;
  readonly say: (state: RolloutState, words: string) => void;
  /** Replaces the steps that have not begun, with their present order and roles. */
  readonly reorder: (waiting: readonly RolloutStep[]) => void;
  /** Returns the number of the step, from 1. */
  readonly begin: (plan: Plan) => number;
  readonly end: (plan: Plan, action: Action) => void;
  /** Adds to each step that restarted a leader which node leads now. */
  readonly note: () => void;
  readonly close: (state: 'stopped' | 'done', words: string) => Rollout;
};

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
): Progress => {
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
    now: () => rollout,
    asked: () => rollout.asked,
    ask: (what) => {
      if (rollout.endedAtMs !== undefined || rollout.asked === 'abort') return;
      change({ asked: what });
      interruption.abort();
      if (what === 'abort') wake?.();
    },
    resume: () => {
      if (rollout.asked !== 'pause') return;
      const { asked: _, ...rest } = rollout;
      rollout = rest;
      interruption = new AbortController();
      change({ state: 'running', words: '' });
      wake?.();
    },
    resumed: () =>
      new Promise((resolve) => {
        wake = resolve;
        if (rollout.asked !== 'pause') resolve();
      }),
    interrupted: () => interruption.signal,
    say: (state, words) => {
      if (rollout.state !== state || rollout.words !== words) change({ state, words });
    },
    reorder: (waiting) =>
      change({
        steps: [
          ...rollout.steps.filter(hasBegun),
          ...waiting.map((step): RolloutStep => ({ ...planned(step), state: 'waiting' })),
        ],
      }),
    begin: (of) => {
      if (leaderOf(of) === of.target.node) led.add(targetName(of.target));
      withStep(of, (step) => ({ ...planned(step), state: 'running' }));
      return rollout.steps.findIndex((step) => isSame(step.plan, of)) + 1;
    },
    end: (of, action) => withStep(of, (step) => ({ ...planned(step), state: 'ended', action })),
    note: () => {
      for (const step of rollout.steps) {
        const leader = leaderOf(step.plan);
        const { node } = step.plan.target;
        if (step.state !== 'ended' || !led.delete(targetName(step.plan.target))) continue;
        const note =
          leader === undefined || leader === node ? 'still the leader' : `leader moved to ${leader}`;
        withStep(step.plan, () => ({ ...step, note }));
      }
    },
    close: (state, words) => {
      const { asked: _, ...rest } = rollout;
      rollout = rest;
      change({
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
