/** Reads the facts that come from the audit file: maintenance, and the attempts that have just failed. */

import { failedAttemptObservations, failedAttemptsIn } from '../act/audit/failed-attempts.ts';
import { maintenanceIn, maintenanceObservations } from '../act/audit/maintenance-windows.ts';
import { readAuditSince } from '../act/audit-file/read.ts';
import type { Config } from '../config/types.ts';
import type { ClusterFacts } from '../model/cluster.ts';
import { MAX_MAINTENANCE_MS } from '../model/maintenance-windows.ts';
import type { Observation } from '../model/observation.ts';

/**
 * Resolves with the observations that replace `currentFacts`. If the file cannot be read, the problem is reported and
 * there is no maintenance, so no fault is silenced.
 */
export const readAuditFacts = async (
  config: Config,
  nowMs: number,
  report: (problem: string) => void,
  currentFacts?: Pick<ClusterFacts, 'maintenance' | 'failedAttempts'>,
): Promise<readonly Observation[]> => {
  const { entries, problem } = await readAuditSince(config.audit.file, nowMs - MAX_MAINTENANCE_MS);
  if (problem !== undefined) report(`maintenance may be missing: ${problem}`);
  return [
    ...maintenanceObservations(maintenanceIn(entries, config), nowMs, currentFacts?.maintenance.keys()),
    ...failedAttemptObservations(
      failedAttemptsIn(entries, config, nowMs),
      currentFacts?.failedAttempts.keys(),
    ),
  ];
};
