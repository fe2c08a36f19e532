/**
 * Chooses the verb that fits the targets of `plasmatop restart` or `plasmatop start`. A one-shot unit gets a rerun,
 * which starts a new run without waiting for it. A whole node gets a bring-up, which starts all that is down. Pure.
 */

import { drainsInFrontOf } from '../../diagnose/health/drains.ts';
import type { ActionTarget, Verb } from '../../model/action.ts';
import { rightsRefusals } from '../../model/actions/permissions.ts';
import type { Cluster } from '../../model/cluster.ts';
import { instancesOfTarget, subjectUnit } from '../../model/lookup.ts';
import {
  awaitsAutoRestart,
  hasFailed,
  isActivating,
  isTriggeredOneshot,
  isUp,
  unitIn,
} from '../../model/unit-state.ts';
import { runGuard } from './steps.ts';

/** `why` explains the choice to the operator, and is absent if the verb is the requested one. */
export type ChosenVerb = { readonly verb: Verb; readonly why?: string };

const ONE_SHOT: ChosenVerb = { verb: 'rerun', why: 'it is a one-shot unit, so it is run again' };
const AWAITS_AUTO_RESTART: ChosenVerb = {
  verb: 'rerun',
  why: 'systemd waits to try it again, so it is run at once',
};
const BRING_UP: ChosenVerb = {
  verb: 'bring-up',
  why: 'it starts all that should run on the node, first-boot steps too',
};
const UNDRAIN: ChosenVerb = { verb: 'undrain', why: 'it runs, but is drained from its load balancer' };

/** Returns the verb that suits the target better than the requested one, if there is one. */
const betterVerb = (cluster: Cluster, requested: Verb, target: ActionTarget): ChosenVerb | undefined => {
  const unit = subjectUnit(cluster, target);
  const isJob = unit !== undefined && isTriggeredOneshot(unit);
  if (requested === 'restart') return target.kind === 'step' || isJob ? ONE_SHOT : undefined;
  if (requested !== 'start') return undefined;
  // A script that makes sure that a service runs must not end its operator's own drain, which would need no name.
  const isDrained = instancesOfTarget(cluster, target)
    .flatMap((instance) => drainsInFrontOf(cluster, instance))
    .some(({ isDeliberate, by }) => !isDeliberate || by !== undefined);
  if (
    isDrained &&
    (target.kind === 'node' || isUp(unit)) &&
    runGuard(cluster, { verb: 'start', target }).refusals.length > 0
  )
    return UNDRAIN;
  if (target.kind === 'node') {
    // A bring-up leaves a failed service down. A start by name resets it first.
    const { context, affected } = runGuard(cluster, { verb: 'start', target });
    return affected.units.some((name) => hasFailed(unitIn(context.snapshot, name))) ? undefined : BRING_UP;
  }
  if (unit === undefined || !(isJob || awaitsAutoRestart(unit))) return undefined;
  // A rerun stops its unit and restarts those that require it, and a start must interrupt nothing.
  if (isUp(unit) || runGuard(cluster, { verb: 'rerun', target }).affected.propagatesTo.length > 0)
    return undefined;
  return isJob ? ONE_SHOT : AWAITS_AUTO_RESTART;
};

/**
 * Returns one verb for all `targets`. The requested verb is kept if the targets need different verbs, or if sudo allows
 * only that verb. Any other refusal of the better verb stands, because a plain restart would kill a job that is
 * running. The targets never change: the start of one service does not become that of its node.
 */
export const chooseVerb = (
  cluster: Cluster,
  requested: Verb,
  targets: readonly ActionTarget[],
): ChosenVerb => {
  // A plain restart would kill a timer's job that is running. A rerun is chosen, so that the plan refuses it.
  const hasRunningJob = targets.some((target) => {
    const unit = subjectUnit(cluster, target);
    return unit !== undefined && isTriggeredOneshot(unit) && isActivating(unit);
  });
  if (requested === 'restart' && hasRunningJob) return ONE_SHOT;
  const [firstChoice, ...otherChoices] = targets.map((target) => {
    const alternative = betterVerb(cluster, requested, target);
    if (alternative === undefined) return undefined;
    const { refusals, commands } = runGuard(cluster, { verb: alternative.verb, target });
    const missingRights = rightsRefusals(target.node, cluster.facts.rights.get(target.node), commands);
    const isRefusedOnlyForRights = missingRights.length > 0 && missingRights.length === refusals.length;
    const isRequestedVerbAllowed = runGuard(cluster, { verb: requested, target }).refusals.length === 0;
    return isRefusedOnlyForRights && isRequestedVerbAllowed ? undefined : alternative;
  });
  return firstChoice && otherChoices.every((choice) => choice?.verb === firstChoice.verb)
    ? firstChoice
    : { verb: requested };
};
