/** The table of end conditions: for each verb, the state that its units must reach, and the text of its success. */

import type { Verb } from '../../model/action.ts';
import { unitLabel, unitsSummary } from '../../model/actions/action-name.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { topologyAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Topology } from '../../model/topology-schema.ts';
import {
  awaitsActivation,
  awaitsAutoRestart,
  exitedOnSignal,
  hasFailed,
  hasJob,
  hasTimedOut,
  isDownForGood,
  isEnabled,
  isFailing,
  isInactive,
  isMissing,
  isRunning,
  isUnreadable,
  unitIn,
} from '../../model/unit-state.ts';
import { commandTimeoutMs, recoveryTimeoutMs } from '../run/runner-options.ts';
import { failed, type Goal, NO_DATA, pending, REACHED, type SentAction, succeeded } from './goal.ts';
import { customCommandGoal, durationText, healthGoal, reloadGoal, startGoal } from './start-goals.ts';
import { failureText, isNewRun, readableUnitIn } from './unit-status.ts';

const hasStopped = (unit: UnitFacts): boolean =>
  isDownForGood(unit) || awaitsActivation(unit) || isMissing(unit);

/** Whether systemd ended the unit after `TimeoutStopSec=`, as it does with a server that still has an open request. */
const wasForcedToStop = (unit: UnitFacts | undefined, before: UnitFacts | undefined): boolean =>
  unit !== undefined && hasFailed(unit) && hasTimedOut(unit) && !hasFailed(before);

/** Names the dependants that stopped too, and separately those that systemctl could not show. May be empty. */
const stoppedDependantsNote = (
  topology: Topology,
  dependants: readonly UnitName[],
  snapshot: NodeUnits | undefined,
): string => {
  const unreadableUnits = dependants.filter((name) => isUnreadable(unitIn(snapshot, name)));
  const stopped = unitsSummary(
    topology,
    dependants.filter((name) => !unreadableUnits.includes(name)),
  );
  const unreadable = unitsSummary(topology, unreadableUnits);
  return [
    stopped && `; ${stopped} stopped with it`,
    unreadable && `; the state of ${unreadable} could not be read`,
  ].join('');
};

/** Requires that the named units, and those that systemd stops with them, are down without having failed. */
const stopGoal = ({ options, plan, snapshotBefore, lostResult }: SentAction): Goal => ({
  units: [...plan.units, ...plan.propagatesTo],
  statusOf: (name, { snapshot }) => {
    const unit = readableUnitIn(snapshot, name);
    // A dependant need not exist on this node.
    if (unit === undefined) return snapshot === undefined || plan.units.includes(name) ? NO_DATA : REACHED;
    const previous = readableUnitIn(snapshotBefore, name);
    const isExpected =
      exitedOnSignal('SIGTERM', unit) || exitedOnSignal('SIGKILL', unit) || wasForcedToStop(unit, previous);
    if (hasFailed(unit) && !hasFailed(previous) && !hasJob(unit) && !isExpected)
      return failed(`stopped, but ${failureText(unit)}`);
    if (hasStopped(unit)) return REACHED;
    // The new run of a unit that keeps crashing may have begun before the command.
    const wasSteady = lostResult === undefined && isRunning(previous) && unit.restarts === 0;
    return wasSteady && isRunning(unit) && !hasJob(unit) && isNewRun(unit, previous)
      ? failed('stopped, and was started again')
      : pending('timeout', `${unit.active} (${unit.sub})`);
  },
  showsEffect: (current, previous) => current.active !== previous?.active,
  timeoutMs: commandTimeoutMs(options, plan),
  conclude: (tookMs, { snapshot }) => {
    const dependantsNote = stoppedDependantsNote(options.topology, plan.propagatesTo, snapshot);
    const forcedUnits = [...plan.units, ...plan.propagatesTo].filter((name) =>
      wasForcedToStop(readableUnitIn(snapshot, name), readableUnitIn(snapshotBefore, name)),
    );
    const timeoutNote =
      forcedUnits.length === 0
        ? ''
        : `; ${sentenceList(forcedUnits.map(unitLabel))} reached systemd's stop timeout`;
    return succeeded(`stopped in ${durationText(tookMs)}${dependantsNote}${timeoutNote}`);
  },
});

/** An end condition that a single poll of each named unit decides. */
type StateCondition = {
  /** `before` is the same unit before the command. */
  readonly isReached: (unit: UnitFacts, before: UnitFacts | undefined) => boolean;
  /** Describes a unit that has not reached the state, which is a failure at the timeout. */
  readonly unreached: string;
  readonly success: (units: readonly UnitFacts[]) => string;
};

/** Turns a `StateCondition` into a row of `GOALS`. */
const stateGoal =
  ({ isReached, unreached, success }: StateCondition) =>
  ({ options, plan, snapshotBefore }: SentAction): Goal => ({
    units: plan.units,
    statusOf: (name, { snapshot }) => {
      const unit = readableUnitIn(snapshot, name);
      if (unit === undefined) return NO_DATA;
      return isReached(unit, readableUnitIn(snapshotBefore, name)) ? REACHED : pending('failed', unreached);
    },
    // A state that the unit had before the command is no evidence.
    showsEffect: (current, previous) =>
      previous !== undefined && isReached(current, previous) && !isReached(previous, previous),
    timeoutMs: recoveryTimeoutMs(options, plan),
    conclude: (_, { snapshot }) =>
      succeeded(success(plan.units.flatMap((name) => readableUnitIn(snapshot, name) ?? []))),
  });

const namesOf = (units: readonly UnitFacts[]): string =>
  sentenceList(units.map(({ unit }) => unitLabel(unit)));

/** For each verb, the function that builds the goal of an action whose command has been sent. */
export const GOALS: Readonly<Record<Verb, (action: SentAction) => Goal>> = {
  start: startGoal,
  restart: startGoal,
  rerun: startGoal,
  reload: reloadGoal,
  run: customCommandGoal,
  stop: stopGoal,
  'bring-up': (action) => {
    const { target, starts } = action.plan;
    const names = unitsSummary(topologyAt(action.options, target.node), starts);
    return healthGoal(action, starts, `brought back ${names}`);
  },
  // A kill has worked when the run is over, whether or not systemd begins another one.
  kill: stateGoal({
    isReached: (unit, before) =>
      isInactive(unit) || hasFailed(unit) || awaitsAutoRestart(unit) || isNewRun(unit, before),
    unreached: 'still running',
    success: (units) =>
      units.every((unit) => hasStopped(unit) && !awaitsAutoRestart(unit))
        ? 'killed; it stays down'
        : 'killed; systemd starts it again',
  }),
  'reset-failed': stateGoal({
    isReached: (unit) => !isFailing(unit),
    unreached: 'still failed',
    success: (units) =>
      `failed state cleared: ${namesOf(units)}${units.every(isRunning) ? '' : '; not started'}`,
  }),
  'daemon-reload': stateGoal({
    isReached: (unit) => !unit.needsReload,
    unreached: 'still differs from its unit file',
    success: () => 'unit files read: systemd has what is on disk',
  }),
  enable: stateGoal({
    isReached: isEnabled,
    unreached: 'still disabled',
    success: () => 'enabled: it starts at every boot',
  }),
  // The runner has drained the servers by now, and has read their state where the balancer reports it.
  drain: ({ options, plan }) => ({
    units: [],
    statusOf: () => REACHED,
    showsEffect: () => true,
    timeoutMs: recoveryTimeoutMs(options, plan),
    conclude: () =>
      plan.drains?.every(({ kind }) => kind === 'haproxy')
        ? succeeded('HAProxy reports the new state')
        : { outcome: 'unverified', message: 'the drain command has run, but its balancer cannot be asked' },
  }),
  // The runner puts the server back once this goal is reached.
  undrain: (action) => ({
    ...healthGoal(
      action,
      action.plan.units.filter(
        (unit) =>
          isRunning(readableUnitIn(action.snapshotBefore, unit)) || action.plan.target.kind !== 'node',
      ),
      '',
    ),
    conclude: () => succeeded('it passes its checks'),
  }),
  thaw: stateGoal({
    isReached: (unit) => !unit.isFrozen && !unit.isSuspended,
    unreached: 'still frozen or suspended',
    success: () => 'thawed: its processes continue',
  }),
};
