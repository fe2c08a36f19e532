/**
 * Holds the state of a running rollout, reports each change, and takes the operator's requests to pause, resume or
 * abort.
 */

import type { Clock } from '../../lib/clock.ts';
import type { Job, Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { NodeName } from '../../model/inventory.ts';
import type {
  Operation,
  OperationPlan,
  OperationState,
  OperationStep,
  PlannedStep,
} from '../../model/rollout.ts';

export type Progress = {
  readonly now: () => Operation;
  readonly asked: () => Operation['asked'];
  readonly ask: (what: 'pause' | 'abort') => void;
  readonly resume: () => void;
  /** Resolves when the rollout is resumed or aborted. */
  readonly resumed: () => Promise<void>;
  /** Aborts when the operator asks for a pause or an abort, to end a wait. */
  readonly interrupted: () => AbortSignal;
  readonly say: (state: OperationState, words: string) => void;
  /** Replaces the steps that have not begun, with their present order and roles. */
  readonly reorder: (waiting: readonly OperationStep[]) => void;
  /** Returns the number of the step, from 1. */
  readonly begin: (plan: Plan) => number;
  readonly end: (plan: Plan, job: Job) => void;
  /** Adds to each step that restarted a leader which node leads now. */
  readonly note: (leaderOf: (plan: Plan) => NodeName | undefined) => void;
  readonly close: (state: 'stopped' | 'done', words: string) => Operation;
};

const isSame = (a: Plan, b: Plan): boolean => targetName(a.target) === targetName(b.target);

const planned = ({ plan, role, stage }: PlannedStep): PlannedStep => ({
  plan,
  role,
  ...(stage && { stage }),
});

const hasBegun = ({ state }: OperationStep): boolean => state === 'running' || state === 'ended';

export const createProgress = (
  id: string,
  plan: OperationPlan,
  clock: Clock,
  leaderOf: (plan: Plan) => NodeName | undefined,
  onOperation: (operation: Operation) => void,
): Progress => {
  let operation: Operation = {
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

  const change = (next: Partial<Operation>): void => {
    operation = { ...operation, ...next };
    onOperation(operation);
  };
  const withStep = (of: Plan, next: (step: OperationStep) => OperationStep): void =>
    change({ steps: operation.steps.map((step) => (isSame(step.plan, of) ? next(step) : step)) });

  return {
    now: () => operation,
    asked: () => operation.asked,
    ask: (what) => {
      if (operation.endedAtMs !== undefined || operation.asked === 'abort') return;
      change({ asked: what });
      interruption.abort();
      if (what === 'abort') wake?.();
    },
    resume: () => {
      if (operation.asked !== 'pause') return;
      const { asked: _, ...rest } = operation;
      operation = rest;
      interruption = new AbortController();
      change({ state: 'running', words: '' });
      wake?.();
    },
    resumed: () =>
      new Promise((resolve) => {
        wake = resolve;
        if (operation.asked !== 'pause') resolve();
      }),
    interrupted: () => interruption.signal,
    say: (state, words) => {
      if (operation.state !== state || operation.words !== words) change({ state, words });
    },
    reorder: (waiting) =>
      change({
        steps: [
          ...operation.steps.filter(hasBegun),
          ...waiting.map((step): OperationStep => ({ ...planned(step), state: 'waiting' })),
        ],
      }),
    begin: (of) => {
      if (leaderOf(of) === of.target.node) led.add(targetName(of.target));
      withStep(of, (step) => ({ ...planned(step), state: 'running' }));
      return operation.steps.findIndex((step) => isSame(step.plan, of)) + 1;
    },
    end: (of, job) => withStep(of, (step) => ({ ...planned(step), state: 'ended', job })),
    note: (leaderNow) => {
      for (const step of operation.steps) {
        const leader = leaderNow(step.plan);
        const { node } = step.plan.target;
        if (step.state !== 'ended' || !led.delete(targetName(step.plan.target))) continue;
        const note =
          leader === undefined || leader === node ? 'still the leader' : `leader moved to ${leader}`;
        withStep(step.plan, () => ({ ...step, note }));
      }
    },
    close: (state, words) => {
      const { asked: _, ...rest } = operation;
      operation = rest;
      change({
        state,
        words,
        endedAtMs: clock.now(),
        steps: operation.steps.map((step) =>
          step.state === 'waiting' ? { ...planned(step), state: 'skipped' } : step,
        ),
      });
      return operation;
    },
  };
};
