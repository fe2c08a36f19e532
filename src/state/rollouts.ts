/**
 * Builds the requests and dialogs that start, pause, cancel or continue a rollout, which is an action on one or more
 * targets. A verb is a kind of action, such as restart.
 */

import { type InterruptedRollout, serviceOfRemainingTargets } from '../act/audit/interrupted.ts';
import { type AuditEntry, recordedTarget } from '../act/audit/records.ts';
import { CANARY_CHOICES_MS } from '../act/plan/canary.ts';
import { isOffered } from '../act/plan/eligibility.ts';
import { rolloutName } from '../act/plan/rollout-text.ts';
import type { ActionRequest, ActionTarget, Plan, Verb } from '../model/action.ts';
import { targetShortName } from '../model/actions/action-name.ts';
import { isAdHoc, isPatch, runsTypedLine } from '../model/actions/custom-command.ts';
import { hasEnded, singleActionOf, singlePlanOf } from '../model/actions/rollouts.ts';
import type { Cluster } from '../model/cluster.ts';
import { unitOn } from '../model/lookup.ts';
import { splitInstanceId } from '../model/resource-ref.ts';
import type { FinishedStep, Rollout, RolloutRequest } from '../model/rollout.ts';
import { plural } from '../model/text/phrases.ts';
import { serviceByName, stepByName } from '../model/topology/graph.ts';
import { serviceAt } from '../model/topology/shared-unit-names.ts';
import { isInactive, isUp, unitIn } from '../model/unit-state.ts';
import { localRunningRollouts } from './actions.ts';
import { type StateChange, withEffect, withUi } from './outcome.ts';
import { markedTargets, resolveTarget } from './resolve-target.ts';
import { selectedRollout } from './rows.ts';
import type { AppState, RolloutControlDialog } from './state.ts';
import { planningState } from './unit-preview.ts';

/** Returns the request for a verb: on the marked rows, or else on the selected row. Undefined without a target. */
export const requestFor = (state: AppState, verb: Verb): ActionRequest | RolloutRequest | undefined => {
  const marked = markedTargetsFor(state, verb);
  const targets = marked.length > 0 ? marked : resolveTarget(state, verb).targets;
  const [target] = targets;
  if (target === undefined || targets.length === 1) return target && { verb, target };
  const name =
    marked.length > 0 ? `${marked.length} marked` : `${targetShortName(target)} on ${targets.length} nodes`;
  return { verb, targets, name, batch: 1 };
};

/** Returns the marked targets. A bring-up ignores marks, because they cover instances and it acts on a node. */
export const markedTargetsFor = (state: AppState, verb: Verb): readonly ActionTarget[] =>
  verb === 'bring-up' ? [] : markedTargets(state);

/** Returns the request for a reload in place of the restart in the open confirmation, if all its units can reload. */
export const reloadAlternative = (state: AppState): RolloutRequest | undefined => {
  const { dialog } = state.ui;
  if (dialog?.kind !== 'confirm' || dialog.plan.verb !== 'restart') return undefined;
  const { facts } = planningState(state, dialog.plan);
  const plans = dialog.plan.steps.map(({ plan }) => plan);
  const canReload = ({ target, units }: Plan): boolean =>
    target.kind === 'instance' &&
    units.every((unit) => isOffered('reload', unitIn(facts.units.get(target.node), unit)));
  if (plans.length === 0 || !plans.every(canReload)) return undefined;
  const { targets, name, batch, canaryMs } = dialog.plan;
  return { verb: 'reload', targets, name, batch, canaryMs };
};

/** Returns the request of the open confirmation with the next shorter wait for its canary, or else the longest. */
export const otherCanaryRequest = ({ ui: { dialog } }: AppState): RolloutRequest | undefined => {
  if (dialog?.kind !== 'confirm') return undefined;
  const { verb, customCommand, targets, name, batch, finished, canaryMs: currentMs } = dialog.plan;
  if (verb === 'fix' || currentMs === undefined) return undefined;
  const canaryMs = CANARY_CHOICES_MS.find((ms) => ms < currentMs) ?? CANARY_CHOICES_MS[0];
  return { verb, customCommand, targets, name, batch, canaryMs, finished };
};

/** Returns the interrupted rollout, until the operator has dismissed the line about it. */
export const unacknowledgedInterruption = ({ interrupted, ui }: AppState): InterruptedRollout | undefined =>
  interrupted === undefined || ui.acknowledged.has(interrupted.id) ? undefined : interrupted;

/** Whether a process of the step has failed or been replaced since, so that it proves nothing about the new version. */
const hasEndedSince = (cluster: Cluster, { node, target, end }: AuditEntry): boolean =>
  target !== node &&
  [...(end?.runs ?? [])].some(([name, invocation]) => {
    const service = serviceAt(cluster, node, name);
    const unit = unitOn(cluster, node, name);
    if (!service || service.job || !unit || isInactive(unit)) return false;
    return !isUp(unit) || unit.invocation !== invocation;
  });

/**
 * Returns the request for the remaining targets of the interrupted rollout, or why there is none. The finished steps
 * are its canaries. One whose process has ended since is repeated first, and must prove itself again.
 */
export const continuationRequest = ({
  interrupted,
  topology,
  cluster,
}: AppState): RolloutRequest | string => {
  if (interrupted === undefined) return 'no rollout was interrupted';
  const { verb, batch, finishedSteps } = interrupted;
  const repeatedSteps = finishedSteps.filter((step) => hasEndedSince(cluster, step));
  const remainingTargets = [...repeatedSteps.map(({ target }) => target), ...interrupted.remainingTargets];
  const finished = finishedSteps
    .filter((step) => !repeatedSteps.includes(step))
    .map(
      (step): FinishedStep => ({
        id: step.id,
        startedAtMs: step.atMs,
        target: recordedTarget(step, topology),
      }),
    );
  const targets: ActionTarget[] = [];
  for (const target of remainingTargets) {
    const { name, node } = splitInstanceId(target);
    // A target without an @ is a whole node.
    if (node === '') targets.push({ kind: 'node', node: name });
    else if (serviceByName(topology, name) !== undefined)
      targets.push({ kind: 'instance', service: name, node });
    else if (stepByName(topology, name) !== undefined) targets.push({ kind: 'step', step: name, node });
    else return `${name} has not been found on the nodes`;
  }
  const service = serviceOfRemainingTargets({ ...interrupted, remainingTargets });
  const name =
    service === undefined
      ? plural(remainingTargets.length, 'target')
      : `${service} on ${plural(remainingTargets.length, 'node')}`;
  return { verb, targets, name, batch, ...(finished.length > 0 && { finished }) };
};

/** Returns the selected or newest rollout that can be paused. Undefined in a log, where the key pauses the log. */
export const runningRollout = (state: AppState): Rollout | undefined => {
  if (state.mode.source === 'past' || state.logs !== undefined) return undefined;
  const running = state.rollouts.filter(
    (rollout) => !hasEnded(rollout) && !singlePlanOf(rollout.plan) && rollout.pendingRequest !== 'abort',
  );
  // An ad hoc command has no later step to hold back.
  const pausable = running.filter(({ plan }) => !isAdHoc(plan.customCommand));
  return pausable.find((rollout) => rollout === selectedRollout(state)) ?? pausable[0];
};

const runsPatchLine = ({ plan, steps }: Rollout): boolean =>
  isPatch(plan.customCommand) && steps.some(({ action }) => action !== undefined && runsTypedLine(action));

const cancelOperation = (rollout: Rollout): RolloutControlDialog['operation'] => {
  const action = singleActionOf(rollout);
  // The first cancellation of a patch lets it finish its node.
  const mayTerminate = action !== undefined || rollout.pendingRequest === 'abort';
  if (isAdHoc(rollout.plan.customCommand) || (mayTerminate && runsPatchLine(rollout))) return 'terminate';
  if (action === undefined) return 'abort';
  return action.phase === 'waiting' ? 'cancel-waiting' : 'unwatch';
};

/** Returns the confirmation for ending the selected or running rollout, or why none can be ended. */
export const cancelDialog = (state: AppState): RolloutControlDialog | string => {
  const rollout = selectedRollout(state) ?? localRunningRollouts(state)[0];
  if (rollout === undefined) return 'no action is running';
  if (hasEnded(rollout)) return 'this action has ended';
  if (rollout.pendingRequest === 'abort' && !runsPatchLine(rollout))
    return 'it will stop after the current step';
  const action = singleActionOf(rollout);
  if (action?.from !== undefined) return 'another console sent this action';
  const operation = cancelOperation(rollout);
  return { kind: 'control-rollout', operation, id: rollout.id, name: rolloutName(rollout.plan) };
};

/** Pauses a rollout before its next batch. If it is paused, asks first, because resuming sends commands. */
export const toggleRolloutPause = (state: AppState, { id, plan, pendingRequest }: Rollout): StateChange =>
  pendingRequest === 'pause'
    ? withUi(state, { dialog: { kind: 'control-rollout', operation: 'resume', id, name: rolloutName(plan) } })
    : withEffect(state, { kind: 'control-rollout', id, how: 'pause' });
