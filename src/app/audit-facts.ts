/** Reads the facts that come from the audit file: maintenance, and what actions are doing or have left behind. */

import { failedAttemptsIn } from '../act/audit/failed-attempts.ts';
import { drainsUnderWayIn, failedReloadsIn, leftDrainedIn } from '../act/audit/leftovers.ts';
import { maintenanceIn, maintenanceObservations, ownStopsIn } from '../act/audit/maintenance-windows.ts';
import { appliedChangesIn, ownRebootsIn } from '../act/audit/own-changes.ts';
import { type AuditEntry, personOf } from '../act/audit/records.ts';
import { currentOperator, thisProcess } from '../act/audit-file/audit.ts';
import { readAuditSince } from '../act/audit-file/read.ts';
import { isUnderWay } from '../act/outcome/watch-unresolved.ts';
import type { Config } from '../config/types.ts';
import type { ClusterFacts } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { MAX_MAINTENANCE_MS } from '../model/maintenance-windows.ts';
import type { Observation } from '../model/observation.ts';

/** Returns an observation for each node with results. A node that has none any more gets an empty one. */
const observationsOf = <Kind extends string, Result>(
  kind: Kind,
  results: ReadonlyMap<NodeName, readonly Result[]>,
  previous: ReadonlyMap<NodeName, unknown> = new Map(),
) =>
  [...new Set([...results.keys(), ...previous.keys()])].map((node) => ({
    kind,
    node,
    response: results.get(node) ?? [],
  }));

/**
 * Resolves with the observations that replace `currentFacts`. If the file cannot be read, the problem is reported and
 * there is no maintenance, so no fault is silenced.
 */
export const readAuditFacts = async (
  config: Config,
  nowMs: number,
  report: (problem: string) => void,
  currentFacts?: ClusterFacts,
): Promise<readonly Observation[]> => {
  const { entries, problem, isReported } = await readAuditSince(
    config.audit.file,
    nowMs - MAX_MAINTENANCE_MS,
  );
  if (problem !== undefined && !isReported) report(`maintenance may be missing: ${problem}`);
  const attempts = Map.groupBy(failedAttemptsIn(entries, config, nowMs), ({ target }) => target.node);
  const isRunning = (entry: AuditEntry): boolean => isUnderWay(entry, thisProcess().host, nowMs);
  const operator = personOf(currentOperator(process.env));
  const ownStops = Map.groupBy(ownStopsIn(entries, config, operator), ({ target }) => target.node);
  const drained = leftDrainedIn(entries, config, isRunning, operator);
  const draining = drainsUnderWayIn(entries, config, isRunning);
  return [
    ...maintenanceObservations(maintenanceIn(entries, config), nowMs, currentFacts?.maintenance.keys()),
    ...observationsOf('ownStops', ownStops, currentFacts?.ownStops),
    ...observationsOf('failedAttempts', attempts, currentFacts?.failedAttempts),
    ...observationsOf('failedReloads', failedReloadsIn(entries, config), currentFacts?.failedReloads),
    ...observationsOf('leftDrained', drained, currentFacts?.leftDrained),
    ...observationsOf('drainsUnderWay', draining, currentFacts?.drainsUnderWay),
    ...observationsOf(
      'appliedChanges',
      appliedChangesIn(entries, config, nowMs, isRunning),
      currentFacts?.appliedChanges,
    ),
    ...observationsOf('ownReboots', ownRebootsIn(entries, config, isRunning), currentFacts?.ownReboots),
  ];
};
