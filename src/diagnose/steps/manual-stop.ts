/**
 * Decides whether a unit is down because somebody wants it to be. A clean stop counts as such a decision, whoever made
 * it, because a stop from a root shell has no author, and a shared account does not name a person. Pure.
 */

import { localTimeAt } from '../../facts/node-clock.ts';
import { namesUnit } from '../../logs/sudo-commands.ts';
import type { Cluster } from '../../model/cluster.ts';
import { DOCKER_UNITS, isContainer } from '../../model/containers.ts';
import type { NodeName } from '../../model/inventory.ts';
import { unitOn } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { requirementsOf } from '../../model/topology/graph.ts';
import { instancesWithUnits, serviceAt, topologyAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import {
  awaitsActivation,
  exitedAtOnce,
  exitedOnSignal,
  hasStopTimedOut,
  isDownForGood,
  isInactive,
  isRunnableJob,
  isUp,
} from '../../model/unit-state.ts';
import { JOINT_STOP_MS, stoppedAtSameTime } from '../health/unit-verdict.ts';

/** How long before a unit began to stop its command may have been logged, and how much the clocks may differ, ms. */
const COMMAND_LEAD_MS = 15_000;

/** A unit of a service on a node. */
type UnitOnNode = { readonly node: NodeName; readonly unit: UnitName };

/** Returns the facts of a service's unit that has run and is down, unless somebody has tried to start it since. */
const endedUnit = (cluster: Cluster, { node, unit: name }: UnitOnNode): UnitFacts | undefined => {
  const service = serviceAt(cluster, node, name);
  const unit = unitOn(cluster, node, name);
  if (service === undefined || unit === undefined || service.job || isRunnableJob(unit)) return undefined;
  // A start that a condition has skipped leaves only the time of that test.
  const triedMs = Math.max(unit.inactiveExitMs ?? 0, unit.condition === false ? (unit.conditionMs ?? 0) : 0);
  if (!unit.activeExitMs || triedMs > unit.activeExitMs) return undefined;
  return isDownForGood(unit) || awaitsActivation(unit) ? unit : undefined;
};

/** Returns when such a unit went down, by our clock, ms. */
export const stoppedSinceMs = (cluster: Cluster, subject: UnitOnNode): number | undefined => {
  const stoppedMs = endedUnit(cluster, subject)?.activeExitMs;
  return stoppedMs && localTimeAt(cluster.facts.clocks.get(subject.node) ?? [], stoppedMs);
};

const stops = (command: string, names: readonly UnitName[]): boolean => {
  const words = command.split(' ');
  const isStop = words.includes('stop') || (words.includes('disable') && words.includes('--now'));
  return isStop && words.some((word) => namesUnit(word, names) || namesUnit(`${word}.service`, names));
};

/** Returns the account that has stopped the unit with sudo; undefined if the node's log shows none. */
export const stoppedBy = (cluster: Cluster, subject: UnitOnNode): string | undefined => {
  const sinceMs = stoppedSinceMs(cluster, subject);
  if (sinceMs === undefined) return undefined;
  const names = [subject.unit, `${serviceAt(cluster, subject.node, subject.unit)?.name}.service`];
  return cluster.facts.changes
    .get(subject.node)
    ?.changes.filter((change) => change.kind === 'sudo')
    .findLast(({ atMs, command }) => atMs > sinceMs - COMMAND_LEAD_MS && stops(command, names))?.who;
};

/**
 * Returns when the series of stops ended that began with the unit's, on the node's clock. systemd stops a dependency
 * only after all its dependants, and the slowest of them may take long.
 */
const endOfStopsMs = (unit: UnitFacts, units: readonly UnitFacts[]): number => {
  const beganMs = unit.activeExitMs ?? 0;
  return units
    .filter(({ activeExitMs = 0 }) => activeExitMs >= beganMs - JOINT_STOP_MS)
    .toSorted((one, other) => (one.activeExitMs ?? 0) - (other.activeExitMs ?? 0))
    .reduce((endMs, other) => {
      // A unit that is still down may have ended again with each later attempt to start it.
      const hasEndedOnce = (other.inactiveExitMs ?? 0) <= (other.activeExitMs ?? 0) || isUp(other);
      const isInSeries = (other.activeExitMs ?? 0) <= endMs + JOINT_STOP_MS && hasEndedOnce;
      return isInSeries ? Math.max(endMs, other.inactiveEnterMs ?? 0) : endMs;
    }, beganMs);
};

/** Returns the watched units without which systemd or Docker does not keep the unit running. */
const requiredUnits = (cluster: Cluster, { node, unit }: UnitOnNode): readonly UnitFacts[] => {
  const { requires = [], bindsTo = [] } =
    cluster.facts.relations.get(node)?.find((relations) => relations.unit === unit) ?? {};
  const names = isContainer(unit)
    ? DOCKER_UNITS
    : [...requirementsOf(topologyAt(cluster, node), unit), ...requires, ...bindsTo];
  return names.flatMap((name) => unitOn(cluster, node, name) ?? []);
};

/** Returns the units on the node that require `required` directly, and began to stop together with `unit`. */
const stoppedDependants = (
  cluster: Cluster,
  node: NodeName,
  required: UnitFacts,
  unit: UnitFacts,
): readonly UnitFacts[] =>
  (cluster.facts.units.get(node)?.units ?? []).filter(
    (other) =>
      stoppedAtSameTime(other, unit) && requiredUnits(cluster, { node, unit: other.unit }).includes(required),
  );

/**
 * Whether the unit went down while a unit that it requires was down, or was going down. systemd remembers only that
 * unit's last stop. An earlier one shows in that several of its dependants stopped at once.
 */
const wentDownWithDependency = (cluster: Cluster, subject: UnitOnNode, unit: UnitFacts): boolean => {
  const endMs = endOfStopsMs(unit, cluster.facts.units.get(subject.node)?.units ?? []);
  return requiredUnits(cluster, subject).some((required) => {
    const { activeExitMs, activeEnterMs: upMs = 0, crashes } = required;
    if (!activeExitMs) return false;
    if (Math.min(activeExitMs, crashes?.firstMs ?? Infinity) <= endMs + JOINT_STOP_MS)
      return upMs <= activeExitMs || upMs >= (unit.activeExitMs ?? 0);
    return stoppedDependants(cluster, subject.node, required, unit).some(
      (other) => other !== unit && !requiredUnits(cluster, { ...subject, unit: other.unit }).includes(unit),
    );
  });
};

/** A unit with a socket may end by itself when it is idle. That takes no dependant down, and is no fault. */
const mayHaveBeenIdle = (cluster: Cluster, subject: UnitOnNode, unit: UnitFacts): boolean =>
  awaitsActivation(unit) &&
  !instancesWithUnits(cluster, subject.node, [subject.unit]).some(({ verdict }) => verdict === 'down') &&
  !stoppedDependants(cluster, subject.node, unit, unit).some(isDownForGood);

const hasEndedCleanly = (unit: UnitFacts): boolean =>
  isInactive(unit) ? !exitedAtOnce(unit) : exitedOnSignal('SIGTERM', unit) || hasStopTimedOut(unit);

/**
 * Whether the unit's start would undo somebody's decision. A program may fail while it is being stopped, which only
 * sudo's log reveals.
 */
export const isStoppedOnPurpose = (cluster: Cluster, subject: UnitOnNode): boolean => {
  const unit = endedUnit(cluster, subject);
  if (unit === undefined) return false;
  return (
    stoppedBy(cluster, subject) !== undefined ||
    (hasEndedCleanly(unit) &&
      !mayHaveBeenIdle(cluster, subject, unit) &&
      !wentDownWithDependency(cluster, subject, unit))
  );
};
