/** Prepares one action, or one verb over several targets, in a common shape that can be shown and run. */

import { foreignActionsSentence, riskWords } from '../../act/plan/risk.ts';
import { rolloutTitle } from '../../act/plan/rollout-text.ts';
import type { ExecuteOptions } from '../../act/run/run.ts';
import type { App } from '../../app/app.ts';
import type { Action, ActionOutcome, ActionTarget, Plan, QuorumForecast } from '../../model/action.ts';
import { actionTitle, targetName } from '../../model/actions/action-name.ts';
import type { Verb } from '../../model/actions/verbs.ts';
import { pick } from '../../model/pick.ts';
import type { RolloutPlan, RolloutRequest } from '../../model/rollout.ts';
import { entriesOf } from '../../views/confirm/confirm-entries.ts';
import { rolloutEntries } from '../../views/confirm/rollout-entries.ts';
import { exitCode } from '../command.ts';
import type { ActEnd, PlanEntry } from './output.ts';

export type Ended = Pick<ActEnd, 'outcome' | 'words' | 'exitCode' | 'actions'>;

export type PreparedAction = {
  readonly title: string;
  readonly entries: readonly PlanEntry[];
  /** The plan as data, for JSON. */
  readonly fields: object;
  readonly refusals: readonly string[];
  /** What other consoles are doing at the same time, and what that means for the risk; empty when there are none. */
  readonly beside: string;
  /** The name that the operator must type to confirm; absent if a yes is enough. */
  readonly typed?: string;
  /** Why the plan wants a name typed, with a space at its end; empty when it does not. */
  readonly risk: string;
  readonly run: (asked: Omit<ExecuteOptions, 'part'>) => Promise<Ended>;
  /** Ends the tracking and cancels what has not begun; what was sent goes on. */
  readonly stop: () => void;
};

const EXITS: Readonly<Record<ActionOutcome, number>> = {
  succeeded: exitCode.ok,
  unverified: exitCode.unknown,
  failed: exitCode.notDone,
  'not-healthy': exitCode.notDone,
  timeout: exitCode.notDone,
  refused: exitCode.refused,
  cancelled: exitCode.unknown,
  unknown: exitCode.unknown,
};

const quorumJson = (forecast: QuorumForecast) =>
  pick(forecast, 'service', 'expected', 'needed', 'now', 'during', 'after', 'breaks', 'away', 'doubt');

const planFields = (plan: Plan): object => ({
  target: targetName(plan.target),
  ...pick(plan, 'verb', 'unit', 'units', 'commands', 'commandLines', 'takesAlong', 'leavesStopped', 'starts'),
  pending: plan.pending.map((action) => pick(action, 'unit', 'id', 'type', 'state')),
  leftDown: plan.leftDown.map((left) => pick(left, 'unit', 'why')),
  skips: plan.skips?.map((skip) => pick(skip, 'unit', 'condition')),
  quorum: plan.quorum.map(quorumJson),
  ...pick(plan, 'expectedMs', 'users', 'hazards', 'effects', 'refusals', 'typed'),
  behind: plan.behind?.map((turn) => pick(turn, 'id', 'verb', 'target')),
  beside: plan.beside?.map((other) => pick(other, 'id', 'verb', 'target', 'from', 'sinceMs')),
  danger: plan.risk,
});

/** What the confirmation needs to know of the plans that would run. */
const confirmationOf = (app: App, plans: readonly Plan[]): Pick<PreparedAction, 'beside' | 'risk'> => {
  const risk = plans.find((plan) => plan.risk !== undefined)?.risk;
  const others = new Map(plans.flatMap(({ beside = [] }) => beside.map((one) => [one.id, one])));
  return {
    beside: foreignActionsSentence([...others.values()], risk, app.store.getState().cluster.atMs),
    risk: risk === undefined ? '' : `${riskWords(risk).sentence} `,
  };
};

const cancelAll = ({ runner }: App): void => {
  for (const { id } of runner?.running() ?? []) runner?.cancel(id);
};

const NO_SSH: Ended = {
  outcome: 'refused',
  words: 'there is no ssh',
  exitCode: exitCode.refused,
  actions: [],
};

/** One action on one target. */
export const preparedSingle = (app: App, verb: Verb, target: ActionTarget): PreparedAction => {
  const plan = app.plan({ verb, target });
  return {
    title: actionTitle(plan),
    entries: entriesOf({ kind: 'confirm', plan, typed: '' }, app.store.getState(), 'full'),
    fields: planFields(plan),
    ...pick(plan, 'refusals', 'typed'),
    ...confirmationOf(app, [plan]),
    run: async (asked) => {
      if (app.runner === undefined) return NO_SSH;
      const action = await app.runner.execute(plan, asked);
      const { outcome = 'unknown', words } = action;
      return { outcome, words, exitCode: EXITS[outcome], actions: [action] };
    },
    stop: () => cancelAll(app),
  };
};

const rolloutFields = (plan: RolloutPlan): object => ({
  ...pick(
    plan,
    'verb',
    'name',
    'batch',
    'gated',
    'why',
    'users',
    'gateMs',
    'expectedMs',
    'refusals',
    'typed',
  ),
  quorum: plan.quorum.map(quorumJson),
  danger: plan.risk,
  targets: plan.targets.map(targetName),
  steps: plan.steps.map((step) => ({ role: step.role, ...planFields(step.plan) })),
  leftOut: plan.leftOut.map(({ target, why }) => ({ target: targetName(target), why })),
});

/** The exit code of a rollout that stopped. A target that failed counts more than one whose outcome is unknown. */
const stoppedExit = (actions: readonly Action[], isAborted: boolean): number => {
  const codes = actions.map(({ outcome = 'unknown' }) => EXITS[outcome]);
  for (const code of [exitCode.notDone, exitCode.unknown]) if (codes.includes(code)) return code;
  if (isAborted) return exitCode.unknown;
  // Refused at or before the first step: nothing was sent. Refused later, or stopped at a gate: it is half done.
  return actions.some(({ outcome }) => outcome === 'succeeded') ? exitCode.notDone : exitCode.refused;
};

/** One verb over several targets. */
export const preparedRollout = (app: App, request: RolloutRequest): PreparedAction => {
  const plan = app.planRollout(request);
  let isAborted = false;
  return {
    title: rolloutTitle(plan),
    entries: rolloutEntries({ plan }, app.store.getState(), 'full'),
    fields: rolloutFields(plan),
    ...pick(plan, 'refusals', 'typed'),
    ...confirmationOf(
      app,
      plan.steps.map((step) => step.plan),
    ),
    run: async (asked) => {
      if (app.rollouts === undefined) return NO_SSH;
      const { state, words, steps } = await app.rollouts.execute(plan, asked);
      const actions = steps.flatMap((step) => (step.state === 'ended' ? [step.action] : []));
      const outcome = actions.some((one) => one.outcome === 'unverified') ? 'unverified' : 'succeeded';
      return state === 'done'
        ? { outcome, words, exitCode: EXITS[outcome], actions }
        : {
            outcome: isAborted ? 'cancelled' : 'incomplete',
            words,
            exitCode: stoppedExit(actions, isAborted),
            actions,
          };
    },
    stop: () => {
      isAborted = true;
      void app.rollouts?.close();
      cancelAll(app);
    },
  };
};
