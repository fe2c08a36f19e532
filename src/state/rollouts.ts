/** Handles rollouts on the screen: the targets that a key would cover, and rollouts that run or have ended. */

import { rolloutName } from '../act/plan/rollout-text.ts';
import type { ActionRequest, ActionTarget, Verb } from '../model/action.ts';
import { targetWord } from '../model/actions/action-name.ts';
import { hasEnded, singleActionOf, singlePlanOf } from '../model/actions/rollouts.ts';
import { verbs } from '../model/actions/verbs.ts';
import type { Rollout, RolloutRequest } from '../model/rollout.ts';
import { ownRunningRollouts } from './actions.ts';
import { type Change, withEffect, withUi } from './outcome.ts';
import { markedTargets, resolveTarget } from './resolve-target.ts';
import { selectedRollout } from './rows.ts';
import type { AppState, SteerDialog } from './state.ts';

/** Returns the request for a verb: on the marked rows, or else on the selected row. Undefined without a target. */
export const requestFor = (state: AppState, verb: Verb): ActionRequest | RolloutRequest | undefined => {
  const marked = markedFor(state, verb);
  const targets = marked.length > 0 ? marked : resolveTarget(state, verb).targets;
  const [target] = targets;
  if (target === undefined || targets.length === 1) return target && { verb, target };
  const name =
    marked.length > 0 ? `${marked.length} marked` : `${targetWord(target)} on ${targets.length} nodes`;
  return { verb, targets, name, batch: 1 };
};

/** Returns the marked targets. A rerun and a bring-up ignore marks, and apply to the selected row only. */
export const markedFor = (state: AppState, verb: Verb): readonly ActionTarget[] =>
  verb === 'restart' || verbs[verb].fits !== undefined ? markedTargets(state) : [];

/** Returns the selected or newest rollout that can be paused. Undefined in a log, where the key pauses the log. */
export const runningRollout = (state: AppState): Rollout | undefined => {
  if (state.mode.source === 'past' || state.logs !== undefined) return undefined;
  const running = state.rollouts.filter(
    (one) => !hasEnded(one) && !singlePlanOf(one.plan) && one.asked !== 'abort',
  );
  return running.find((one) => one === selectedRollout(state)) ?? running[0];
};

/** Returns the confirmation for ending the selected or running rollout, or why none can be ended. */
export const cancelDialog = (state: AppState): SteerDialog | string => {
  const rollout = selectedRollout(state) ?? ownRunningRollouts(state)[0];
  if (rollout === undefined) return 'no action is running';
  if (hasEnded(rollout)) return 'this action has ended';
  if (rollout.asked === 'abort') return 'it will stop after the current step';
  const action = singleActionOf(rollout);
  if (action?.from !== undefined) return 'another console sent this action';
  const how = action === undefined ? 'abort' : action.phase === 'waiting' ? 'take-back' : 'unwatch';
  return { kind: 'steer', how, id: rollout.id, name: rolloutName(rollout.plan) };
};

/** Pauses a rollout before its next batch. If it is paused, asks first, because resuming sends commands. */
export const holdRollout = (state: AppState, { id, plan, asked }: Rollout): Change =>
  asked === 'pause'
    ? withUi(state, { dialog: { kind: 'steer', how: 'resume', id, name: rolloutName(plan) } })
    : withEffect(state, { kind: 'steer-rollout', id, how: 'pause' });
