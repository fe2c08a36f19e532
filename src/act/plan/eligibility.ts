/** Decides whether a verb may act on a unit or a node in its present state. Pure. */

import { nothingToStart } from '../../diagnose/health/units-to-start.ts';
import type { ActionRequest, LeftDown } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { type Verb, type VerbSpec, verbs } from '../../model/actions/verbs.ts';
import type { NodeName } from '../../model/inventory.ts';
import { READ_ONLY_UNITS } from '../../model/load-faults.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import {
  awaitsAutoRestart,
  hasFailed,
  hasJob,
  isActivating,
  isDisabled,
  isDownForGood,
  isEnabled,
  isFailing,
  isIdle,
  isInactive,
  isInRestartDelay,
  isOnCall,
  isRecurring,
  isRunning,
  isStopping,
  isUnreadable,
  isUp,
  phaseOf,
  runsMainCommand,
} from '../../model/unit.ts';

const workInstead = (what: string): string => `${what} does its work and ends: a restart does it now`;

const mayStart = (unit: UnitFacts, what: string, isStep: boolean): true | string => {
  if (isRecurring(unit)) return workInstead(what);
  if (isInRestartDelay(unit) || (isInactive(unit) && awaitsAutoRestart(unit))) {
    return `systemd will start ${what} again: a restart starts it now`;
  }
  switch (phaseOf(unit)) {
    case 'running':
    case 'reloading':
      return isStep ? `${what} has finished: a restart runs it again` : `${what} is already running`;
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
    ? `${what} keeps failing, and systemd still tries it: restart it`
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

/** A timer or a socket starts the unit, so only its work under way can be stopped. */
const isTriggered = (unit: UnitFacts): boolean => isOnCall(unit) || isRecurring(unit);

export type FittingState = {
  /** A key offers such a unit, and an action on its whole node includes it. `unit`: undefined without data. */
  readonly has: (unit: UnitFacts | undefined) => boolean;
  /** True if a verb for this state may act on the unit, or why not. `what`: "iam on node02". */
  readonly may: (unit: UnitFacts, what: string, isStep: boolean) => true | string;
  /** Why there is nothing to do on a whole node. */
  readonly onNode: (node: NodeName, leftDown: readonly LeftDown[]) => string;
  /** Why the key is off on the row of one unit, and on the row of several. */
  readonly not: string;
  readonly none: string;
  /** Replaces both when systemd keeps restarting one of the units. */
  readonly retried?: string;
};

/** A state that one test decides. `whyNot` continues the name of the unit. */
const stateOf = (
  is: (unit: UnitFacts) => boolean,
  word: string,
  whyNot = (_: UnitFacts): string => `is not ${word}`,
): FittingState => ({
  has: (unit) => unit !== undefined && is(unit),
  may: (unit, what) => is(unit) || `${what} ${whyNot(unit)}`,
  onNode: (node) => `nothing on ${node} is ${word}`,
  not: `it is not ${word}`,
  none: `nothing here is ${word}`,
});

const asAtBoot = ({ unitFile = 'neither enabled nor disabled', isReadOnly }: UnitFacts): string =>
  `is ${unitFile}${isReadOnly ? `: ${READ_ONLY_UNITS}` : ''}`;

const whyNoReload = (unit: UnitFacts): string => {
  if (!unit.canReload) return 'has no reload: restart it instead';
  return unit.isFrozen ? 'is frozen: thaw it first' : `is ${unit.active}: only a running unit can reload`;
};

/** The states of a unit that a verb can be for: see `fits` in the table of verbs. */
export const FITS: Readonly<Record<NonNullable<VerbSpec['fits']>, FittingState>> = {
  down: {
    has: (unit) => unit !== undefined && !isTriggered(unit) && isDownForGood(unit),
    may: mayStart,
    onNode: nothingToStart,
    not: 'it is not down',
    none: 'nothing here is down',
    retried: 'systemd keeps restarting it: rerun it',
  },
  up: {
    has: (unit) =>
      unit === undefined || (isTriggered(unit) ? isUp(unit) || isActivating(unit) : !isDownForGood(unit)),
    may: mayStop,
    onNode: (node) => `nothing runs on ${node}`,
    not: 'it is already down',
    none: 'everything here is already down',
  },
  failed: {
    has: hasFailed,
    may: mayReset,
    onNode: (node) => `nothing has failed on ${node}`,
    not: 'it has not failed',
    none: 'nothing here has failed',
  },
  reloadable: stateOf(
    (unit) => unit.canReload === true && isRunning(unit) && !unit.isFrozen,
    'running and able to reload',
    whyNoReload,
  ),
  known: stateOf((unit) => !isUnreadable(unit), 'known to systemd'),
  enabled: stateOf((unit) => isEnabled(unit) && !unit.isReadOnly, 'enabled and writable', asAtBoot),
  disabled: stateOf((unit) => isDisabled(unit) && !unit.isReadOnly, 'disabled and writable', asAtBoot),
  alive: stateOf((unit) => isUp(unit) || isStopping(unit) || phaseOf(unit) === 'starting', 'running'),
  frozen: stateOf((unit) => unit.isFrozen === true || unit.isSuspended === true, 'frozen or suspended'),
};

/** True for a unit that a key offers, and that an action on its whole node includes. Without data it counts as up. */
export const isOffered = (verb: Verb, unit: UnitFacts | undefined): boolean => {
  const { fits } = verbs[verb];
  return fits === undefined ? unit === undefined || !isTriggered(unit) : FITS[fits].has(unit);
};

/** True if the verb may act on its target's unit, or why not. */
export const eligibility = ({ verb, target }: ActionRequest, unit: UnitFacts): true | string => {
  const what = `${unitLabel(unit.unit)} on ${target.node}`;
  const isStep = target.kind === 'step';
  const { fits } = verbs[verb];
  if (fits !== undefined) return FITS[fits].may(unit, what, isStep);
  if (verb === 'rerun') return mayRerun(unit, what, isStep);
  if (verb === 'cancel') return mayCancel(unit, what);
  return isRecurring(unit) && !hasFailed(unit) ? workInstead(what) : true;
};

/** `eligibility` for a whole node. `units`: those that the verb would stop, start or reset there. */
export const nodeEligibility = (
  verb: Verb,
  node: NodeName,
  units: readonly UnitName[],
  leftDown: readonly LeftDown[],
): true | string => units.length > 0 || FITS[verbs[verb].fits ?? 'down'].onNode(node, leftDown);
