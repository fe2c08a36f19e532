/**
 * Decides whether a verb (start, stop, reload and so on) applies to a systemd unit or a node in its present state, and
 * explains the refusal if it does not. Each `may…` function returns true, or the reason for the refusal. Pure.
 */

import { nothingToStartText } from '../../diagnose/health/units-to-start.ts';
import type { ActionRequest, UnitLeftDown } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { type Verb, type VerbSpec, verbs } from '../../model/actions/verbs.ts';
import type { NodeName } from '../../model/inventory.ts';
import { READ_ONLY_UNITS } from '../../model/load-faults.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import {
  awaitsActivation,
  awaitsAutoRestart,
  hasFailed,
  hasJob,
  isActivating,
  isDisabled,
  isDownForGood,
  isFailing,
  isIdle,
  isInactive,
  isInRestartDelay,
  isRunnableJob,
  isRunning,
  isStopping,
  isTriggeredOneshot,
  isUnreadable,
  isUp,
  phaseOf,
  runsMainCommand,
} from '../../model/unit-state.ts';

const oneShotRefusal = (subject: string): string =>
  `${subject} is a job that runs and ends: restart runs it now`;

const mayStart = (unit: UnitFacts, subject: string, isStep: boolean): true | string => {
  if (isTriggeredOneshot(unit)) return oneShotRefusal(subject);
  if (isInRestartDelay(unit) || (isInactive(unit) && awaitsAutoRestart(unit))) {
    return `systemd will start ${subject} again: a restart starts it now`;
  }
  switch (phaseOf(unit)) {
    case 'running':
    case 'reloading':
      return isStep ? `${subject} has finished: a restart runs it again` : `${subject} is already running`;
    case 'starting':
      return `${subject} is already starting`;
    case 'stopping':
      return `${subject} is stopping: wait until it ends`;
    default:
      return hasJob(unit) ? `${subject} is queued: systemd will start it` : true;
  }
};

const mayStop = (unit: UnitFacts, subject: string): true | string => {
  if (isStopping(unit)) return `${subject} is already stopping`;
  if (hasFailed(unit) && !hasJob(unit)) return `${subject} has failed: it is already down`;
  if (awaitsActivation(unit)) return `${subject} is not running`;
  return isIdle(unit) ? `${subject} is already down` : true;
};

const mayReset = (unit: UnitFacts, subject: string): true | string => {
  if (hasFailed(unit)) return true;
  return isFailing(unit)
    ? `${subject} keeps failing, and systemd is still retrying: restart it`
    : `${subject} has not failed`;
};

const mayRerun = (unit: UnitFacts, subject: string, isStep: boolean): true | string => {
  if (!isFailing(unit) || runsMainCommand(unit)) {
    if (isActivating(unit)) return `${subject} is running`;
    if (isStopping(unit)) return `${subject} is stopping`;
    if (hasJob(unit)) return `${subject} is queued: systemd will run it`;
  }
  return isStep || isFailing(unit) || isRunnableJob(unit)
    ? true
    : `${subject} has not failed: use restart instead`;
};

/** Whether a timer or a socket starts the unit. Such a unit can be stopped only while it works. */
const isTriggered = (unit: UnitFacts): boolean => awaitsActivation(unit) || isTriggeredOneshot(unit);

/** A state of a unit that some verbs are meant for, such as "down" for a start. */
export type RequiredState = {
  /** Whether the unit is in this state. `unit` is undefined if there is no data. */
  readonly matches: (unit: UnitFacts | undefined) => boolean;
  /** Returns true if the verb may act on the unit, or else why not. `subject` is a text such as "iam on node02". */
  readonly check: (unit: UnitFacts, subject: string, isStep: boolean) => true | string;
  /** Explains that no unit of a whole node is in this state. */
  readonly nodeRefusal: (node: NodeName, leftDown: readonly UnitLeftDown[]) => string;
  /** These two explain why the verb's key is disabled: on a row of one unit, and on a row of several. */
  readonly unitHint: string;
  readonly groupHint: string;
  /** Replaces `unitHint` and `groupHint` when systemd keeps restarting one of the units. */
  readonly autoRestartHint?: string;
};

/** Builds a state that one predicate decides. The result of `describeMismatch` follows the name of the unit. */
const simpleState = (
  isInState: (unit: UnitFacts) => boolean,
  adjective: string,
  describeMismatch = (_: UnitFacts): string => `is not ${adjective}`,
): RequiredState => ({
  matches: (unit) => unit !== undefined && isInState(unit),
  check: (unit, subject) => isInState(unit) || `${subject} ${describeMismatch(unit)}`,
  nodeRefusal: (node) => `nothing on ${node} is ${adjective}`,
  unitHint: `it is not ${adjective}`,
  groupHint: `nothing here is ${adjective}`,
});

const whyNoReload = (unit: UnitFacts): string => {
  if (!unit.canReload) return 'has no reload: restart it instead';
  return unit.isFrozen ? 'is frozen: thaw it first' : `is ${unit.active}: only a running unit can reload`;
};

/** The states by the name that a verb gives in its `requiredState` field. */
export const REQUIRED_STATES: Readonly<Record<NonNullable<VerbSpec['requiredState']>, RequiredState>> = {
  down: {
    matches: (unit) => unit !== undefined && !isTriggered(unit) && isDownForGood(unit),
    check: mayStart,
    nodeRefusal: nothingToStartText,
    unitHint: 'it is not down',
    groupHint: 'nothing here is down',
    autoRestartHint: 'systemd keeps trying to start it: use restart',
  },
  up: {
    matches: (unit) =>
      unit === undefined || (isTriggered(unit) ? isUp(unit) || isActivating(unit) : !isDownForGood(unit)),
    check: mayStop,
    nodeRefusal: (node) => `nothing runs on ${node}`,
    unitHint: 'it is already down',
    groupHint: 'everything here is already down',
  },
  failed: {
    matches: hasFailed,
    check: mayReset,
    nodeRefusal: (node) => `nothing has failed on ${node}`,
    unitHint: 'it has not failed',
    groupHint: 'nothing here has failed',
  },
  reloadable: simpleState(
    (unit) => unit.canReload === true && isRunning(unit) && !unit.isFrozen,
    'running and able to reload',
    whyNoReload,
  ),
  known: simpleState((unit) => !isUnreadable(unit), 'known to systemd'),
  alive: simpleState((unit) => isUp(unit) || isStopping(unit) || phaseOf(unit) === 'starting', 'running'),
  frozen: simpleState((unit) => unit.isFrozen === true || unit.isSuspended === true, 'frozen or suspended'),
  disabled: simpleState(
    (unit) => isDisabled(unit) && !unit.isReadOnly,
    'disabled',
    (unit) => (isDisabled(unit) ? `cannot be enabled: ${READ_ONLY_UNITS}` : 'is not disabled'),
  ),
};

/**
 * Whether the console offers the verb for this unit, and includes the unit when the verb is applied to its whole node.
 * A unit without data counts as running.
 */
export const isOffered = (verb: Verb, unit: UnitFacts | undefined): boolean => {
  const { requiredState } = verbs[verb];
  return requiredState === undefined
    ? unit === undefined || !isTriggered(unit)
    : REQUIRED_STATES[requiredState].matches(unit);
};

/** Returns true if the verb may act on its target's unit, or else why not. */
export const eligibility = ({ verb, target }: ActionRequest, unit: UnitFacts): true | string => {
  const subject = `${unitLabel(unit.unit)} on ${target.node}`;
  const isStep = target.kind === 'step';
  const { requiredState } = verbs[verb];
  if (requiredState !== undefined) return REQUIRED_STATES[requiredState].check(unit, subject, isStep);
  if (verb === 'rerun') return mayRerun(unit, subject, isStep);
  return isTriggeredOneshot(unit) && !hasFailed(unit) ? oneShotRefusal(subject) : true;
};

/** Like `eligibility`, for a whole node. `units` are those that the verb would stop, start or reset there. */
export const nodeEligibility = (
  verb: Verb,
  node: NodeName,
  units: readonly UnitName[],
  leftDown: readonly UnitLeftDown[],
): true | string =>
  units.length > 0 || REQUIRED_STATES[verbs[verb].requiredState ?? 'down'].nodeRefusal(node, leftDown);
