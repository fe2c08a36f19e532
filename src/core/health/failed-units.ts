/** Finds the failed units of a node, whether or not the topology knows them. */
import type { HostFacts } from '../model/host.ts';
import type { NodeUnits } from '../model/observation.ts';
import type { UnitName } from '../model/topology.ts';
import { unitSet } from '../topology/service-units.ts';

export type FailedUnits = {
  /** Units that the topology names. */
  readonly watched: readonly UnitName[];
  /** All others; undefined if systemd reports that there is one, and the node has not told yet which. */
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
  if (host?.failedUnits === undefined)
    return { watched, others: snapshot.systemState === 'degraded' && failed.length === 0 ? undefined : [] };
  const isOther = (name: UnitName): boolean => !snapshot.units.some(({ unit }) => unit === name);
  return { watched, others: host.failedUnits.filter(isOther).filter(isTold) };
};
