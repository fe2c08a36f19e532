/** Finds the failed units of a node, whether or not the topology knows them. */
import type { HostFacts } from '../../model/host.ts';
import type { NodeUnits } from '../../model/observation.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';

/** A node's list of failed units is cut after so many. */
export const FAILED_UNITS_KEPT = 200;

export type FailedUnits = {
  /** Units that the topology names. */
  readonly watched: readonly UnitName[];
  /** All others; undefined if there may be one that the node has not named. */
  readonly others: readonly UnitName[] | undefined;
};

export const NONE_FAILED: FailedUnits = { watched: [], others: [] };

/** The snapshot is newer than the host's list, so it decides for the units that are in both. */
export const findFailedUnits = (
  snapshot: NodeUnits | undefined,
  host: HostFacts | undefined,
  ignored: readonly UnitName[] = [],
): FailedUnits => {
  if (snapshot === undefined) return NONE_FAILED;
  const leftOut = unitSet(ignored);
  const isTold = (unit: UnitName): boolean => !leftOut.has(unit);
  const failed = snapshot.units.flatMap(({ unit, active }) => (active === 'failed' ? [unit] : []));
  const watched = failed.filter(isTold);
  const listed = host?.failedUnits ?? [];
  const isOther = (name: UnitName): boolean => !snapshot.units.some(({ unit }) => unit === name);
  const others = listed.filter(isOther).filter(isTold);
  const isUnnamed =
    (snapshot.systemState === 'degraded' && failed.length + listed.length === 0) ||
    (listed.length >= FAILED_UNITS_KEPT && others.length === 0);
  return { watched, others: isUnnamed ? undefined : others };
};
