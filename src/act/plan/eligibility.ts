/** Decides whether a verb may act on a unit or a node in its present state. Pure. */

import { nothingToStart } from '../../diagnose/health/units-to-start.ts';
import type { ActionRequest, LeftDown } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { type Verb, verbs } from '../../model/actions/verbs.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import {
  awaitsAutoRestart,
  hasFailed,
  hasJob,
  isActivating,
  isBetweenTries,
  isDownForGood,
  isFailing,
  isIdle,
  isInactive,
  isOnCall,
  isRecurring,
  isStopping,
  isUp,
  phaseOf,
  runsMainCommand,
} from '../../model/unit.ts';

/** True for a unit that a key offers, and that an action on its whole node includes. Without data it counts as up. */
export const isOffered = (verb: Verb, unit: UnitFacts | undefined): boolean => {
  const { fits } = verbs[verb];
  if (fits === 'failed') return hasFailed(unit);
  // A timer or a socket starts it: only work under way can be stopped.
  if (unit !== undefined && (isOnCall(unit) || isRecurring(unit)))
    return fits === 'up' && (isUp(unit) || isActivating(unit));
  const isStopped = unit !== undefined && isDownForGood(unit);
  return fits === undefined || isStopped === (fits === 'down');
};

const workInstead = (what: string): string => `${what} does its work and ends: rerun does it now`;

const mayStart = (unit: UnitFacts, what: string, isStep: boolean): true | string => {
  if (isRecurring(unit)) return workInstead(what);
  if (isBetweenTries(unit) || (isInactive(unit) && awaitsAutoRestart(unit))) {
    return `systemd will start ${what} again: rerun starts it now`;
  }
  switch (phaseOf(unit)) {
    case 'running':
    case 'reloading':
      return isStep ? `${what} has finished: rerun runs it again` : `${what} is already running`;
    case 'starting':
      return `${what} is already starting`;
    case 'stopping':
      return `${what} is stopping: wait until it ends`;
    default:
      return hasJob(unit) ? `${what} is queued: systemd will start it` : true;
  }
};

const mayStop = (unit: UnitFacts, what: string): true | string => {
  if (isStopping(unit)) return `${what} is already stopping`;
  if (hasFailed(unit) && !hasJob(unit)) return `${what} has failed: it is already down`;
  if (isOnCall(unit)) return `${what} is not running`;
  return isIdle(unit) ? `${what} is already down` : true;
};

const mayReset = (unit: UnitFacts, what: string): true | string => {
  if (hasFailed(unit)) return true;
  return isFailing(unit)
    ? `${what} keeps failing, and systemd still tries it: rerun it`
    : `${what} has not failed`;
};

const mayRerun = (unit: UnitFacts, what: string, isStep: boolean): true | string => {
  if (!isFailing(unit) || runsMainCommand(unit)) {
    if (isActivating(unit)) return `${what} is running`;
    if (isStopping(unit)) return `${what} is stopping`;
    if (hasJob(unit)) return `${what} is queued: systemd will run it`;
  }
  return isStep || isFailing(unit) || isRecurring(unit)
    ? true
    : `${what} has not failed: use restart instead`;
};

const mayCancel = (unit: UnitFacts, what: string): true | string =>
  hasJob(unit) ? true : `systemd has no job for ${what}`;

/** True if the verb may act on its target's unit, or why not. */
export const eligibility = ({ verb, target }: ActionRequest, unit: UnitFacts): true | string => {
  const what = `${unitLabel(unit.unit)} on ${target.node}`;
  const isStep = target.kind === 'step';
  switch (verbs[verb].fits) {
    case 'down':
      return mayStart(unit, what, isStep);
    case 'up':
      return mayStop(unit, what);
    case 'failed':
      return mayReset(unit, what);
    default:
      if (verb === 'rerun') return mayRerun(unit, what, isStep);
      if (verb === 'cancel') return mayCancel(unit, what);
      return isRecurring(unit) ? workInstead(what) : true;
  }
};

/** The same for a whole node. `units`: those that the verb would stop, start or reset there. */
export const nodeEligibility = (
  verb: Verb,
  node: NodeName,
  units: readonly UnitName[],
  leftDown: readonly LeftDown[],
): true | string => {
  if (units.length > 0) return true;
  switch (verbs[verb].fits) {
    case 'up':
      return `nothing runs on ${node}`;
    case 'failed':
      return `nothing has failed on ${node}`;
    default:
      return nothingToStart(node, leftDown);
  }
};
