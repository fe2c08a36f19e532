/**
 * Decides whether an action would only repeat an attempt that has just failed. That is so until something relevant has
 * changed: a file or package of the unit, a dependency or peer that has come up, or a reboot of the node. An attempt's
 * `before` maps each unit that it was to start to the unit's earlier InvocationID, or to '' if it had none. Pure.
 */

import { localTimeAt } from '../../facts/node-clock.ts';
import type { ActionTarget } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { FailedAttempt } from '../../model/attempt-schema.ts';
import type { Cluster } from '../../model/cluster.ts';
import { hasSubject } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { changesOn, membersOf, subjectUnit, subjectUnitName, unitOn } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { allDependencies, stepByName } from '../../model/topology/graph.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasFailedToStart, isFailing, isUp } from '../../model/unit-state.ts';
import { concernsUnits } from './related-changes.ts';

/** After this long, a failed step is recommended again, because not every correction can be seen, ms. */
export const RETRY_AFTER_MS = 600_000;

/** `error` is the error in the unit's log, or else the recorded result of the action. */
export type AttemptFailure = { readonly agoMs: number; readonly error: string };

/** Whether the attempt has started a new run of the unit. A refusal by sudo, for example, starts none. */
const wasStartedBy = ({ before }: FailedAttempt, unit: UnitFacts | undefined): unit is UnitFacts =>
  unit !== undefined && before.has(unit.unit) && before.get(unit.unit) !== (unit.invocation ?? '');

/** Whether the attempt was on this target, or on a whole node where the start of the target's unit failed. */
const isAttemptOn = (cluster: Cluster, attempt: FailedAttempt, target: ActionTarget): boolean => {
  const unit = subjectUnit(cluster, target);
  return (
    targetName(attempt.target) === targetName(target) ||
    (wasStartedBy(attempt, unit) && hasFailedToStart(unit))
  );
};

/** Whether the node's monotonic clock showed `monotonicMs` after the attempt had ended. */
const isAfterAttempt = (
  { facts }: Cluster,
  { endedMs }: FailedAttempt,
  node: NodeName,
  monotonicMs: number,
) => (localTimeAt(facts.clocks.get(node) ?? [], monotonicMs) ?? -Infinity) > endedMs;

const becameActiveAfter = (cluster: Cluster, attempt: FailedAttempt, node: NodeName, unit: UnitFacts) =>
  Boolean(unit.activeEnterMs) && isAfterAttempt(cluster, attempt, node, unit.activeEnterMs ?? 0);

/** Whether one of the units has worked in the meantime, so that the present fault is a new one. */
const hasWorkedSince = (cluster: Cluster, attempt: FailedAttempt, units: readonly UnitName[]): boolean => {
  const { node } = attempt.target;
  return units
    .flatMap((name) => unitOn(cluster, node, name) ?? [])
    .some((unit) => becameActiveAfter(cluster, attempt, node, unit) && !hasFailedToStart(unit));
};

type UnitOnNode = { readonly node: NodeName; readonly unit?: UnitFacts | undefined };

/** The peers and dependencies of a unit. Those of a boot step include the service that it sets up. */
const relatedUnits = (cluster: Cluster, node: NodeName, name: UnitName): readonly UnitOnNode[] => {
  const { topology } = cluster;
  const step = stepByName(topology, name);
  const earlierUnits = [...(step?.requires ?? []), ...(step?.after ?? [])];
  const services = [name, ...earlierUnits].flatMap((one) => serviceAt(cluster, node, one)?.name ?? []);
  const members = [...services, ...(step?.service ? [step.service] : [])]
    .flatMap((service) => [service, ...allDependencies(topology, service)])
    .flatMap((service) => membersOf(cluster, service));
  return [
    ...members.filter(({ verdict }) => verdict === 'ok' || verdict === 'degraded'),
    ...earlierUnits.map((one) => ({ node, unit: unitOn(cluster, node, one) })),
  ];
};

const hasRelatedUnitComeUp = (cluster: Cluster, attempt: FailedAttempt, units: readonly UnitName[]) =>
  units
    .flatMap((name) => relatedUnits(cluster, attempt.target.node, name))
    .some(
      ({ node, unit }) =>
        unit !== undefined &&
        isUp(unit) &&
        !isFailing(unit) &&
        becameActiveAfter(cluster, attempt, node, unit),
    );

/**
 * Whether a file, package or NixOS activation that concerns the units has changed since the attempt began. A file that
 * changed during the attempt counts, because the program may have read it earlier.
 */
const hasChangedFiles = (
  { facts }: Cluster,
  { target: { node }, beganMs }: FailedAttempt,
  units: readonly UnitName[],
  error: string,
): boolean => {
  const concernsFailedUnits = concernsUnits(facts, node, units);
  return changesOn(facts, node)
    .filter(({ kind, atMs }) => atMs > beganMs && ['file', 'package', 'activation'].includes(kind))
    .some((change) => concernsFailedUnits(change) || (change.kind === 'file' && error.includes(change.path)));
};

/** The error in the unit's log if the attempt has started the unit, or else the attempt's recorded result. */
const errorOf = (cluster: Cluster, attempt: FailedAttempt, target: ActionTarget): string => {
  const cause = cluster.causes.find((one) => hasSubject(one, target));
  return (wasStartedBy(attempt, subjectUnit(cluster, target)) ? cause?.log : undefined) ?? attempt.result;
};

/** Returns the failure that a start of the target would probably repeat; usually undefined. */
export const repeatedFailure = (cluster: Cluster, target: ActionTarget): AttemptFailure | undefined => {
  const attempt = cluster.facts.failedAttempts
    .get(target.node)
    ?.findLast((one) => isAttemptOn(cluster, one, target));
  if (attempt === undefined) return undefined;
  const agoMs = Math.max(0, cluster.atMs - attempt.endedMs);
  const targetUnit = subjectUnitName(cluster, target);
  const units = targetUnit === undefined ? [...attempt.before.keys()] : [targetUnit];
  const error = errorOf(cluster, attempt, target);
  // The node's monotonic clock shows 0 at its boot.
  const hasRebooted = isAfterAttempt(cluster, attempt, target.node, 0);
  const mayWorkNow =
    agoMs >= RETRY_AFTER_MS ||
    hasRebooted ||
    units.some((unit) => unitOn(cluster, target.node, unit)?.needsReload) ||
    hasWorkedSince(cluster, attempt, units) ||
    hasRelatedUnitComeUp(cluster, attempt, units) ||
    hasChangedFiles(cluster, attempt, units, error);
  return mayWorkNow ? undefined : { agoMs, error };
};

/** Whether a correction on the node would change the advice, so that its files must be read again. */
export const awaitsCorrection = (cluster: Cluster, node: NodeName): boolean =>
  cluster.causes.some(({ nodes }) => nodes.includes(node)) &&
  (cluster.facts.failedAttempts.get(node) ?? []).some(
    ({ endedMs }) => cluster.atMs - endedMs < RETRY_AFTER_MS,
  );
