/** Reads maintenance from the audit file, and writes changes to it. */

import { randomUUID } from 'node:crypto';
import { maintenanceIn, maintenanceObservations } from '../act/audit/maintenance.ts';
import type { Audit } from '../act/audit-file/audit.ts';
import { readAuditSince } from '../act/audit-file/read.ts';
import { type Policy, policyObjections } from '../act/run/policy.ts';
import type { Config } from '../config/types.ts';
import { targetName } from '../model/actions/action-name.ts';
import type { NodeName } from '../model/inventory.ts';
import { MAX_MAINTENANCE_MS } from '../model/maintenance.ts';
import type { MaintenanceRequest } from '../model/maintenance-schema.ts';
import type { Observation } from '../model/observation.ts';
import { formatAge } from '../model/text/durations.ts';

/** Reads the maintenance periods from the audit. If it cannot be read, there are none, so no fault is silenced. */
export const readMaintenance = async (
  config: Config,
  nowMs: number,
  report: (problem: string) => void,
  known?: Iterable<NodeName>,
): Promise<readonly Observation[]> => {
  const { entries, problem } = await readAuditSince(config.audit.file, nowMs - MAX_MAINTENANCE_MS);
  if (problem !== undefined) report(`maintenance may be missing: ${problem}`);
  return maintenanceObservations(maintenanceIn(entries, config), nowMs, known);
};

type Writing = {
  readonly gate: Policy;
  readonly audit: Pick<Audit, 'write'>;
  readonly cluster: string;
  readonly nowMs: number;
};

/** Writes one audit record for each scope. Resolves with the reason for a refusal or a write error, else undefined. */
export const writeMaintenance = async (
  { scopes, forMs, reason }: MaintenanceRequest,
  { gate, audit, cluster, nowMs }: Writing,
): Promise<string | undefined> => {
  const [objection] = policyObjections(gate, reason);
  if (objection !== undefined) return objection;
  for (const { target, runs, cause } of scopes) {
    const written = await audit.write({
      phase: 'outcome',
      id: randomUUID(),
      ts: new Date(nowMs).toISOString(),
      cluster,
      target: targetName(target),
      node: target.node,
      reason,
      outcome: 'succeeded',
      ...(forMs === undefined
        ? { verb: 'end-maintenance', words: 'maintenance ended' }
        : {
            verb: 'begin-maintenance',
            words: `maintenance for ${formatAge(forMs)}`,
            untilMs: nowMs + forMs,
          }),
      cause,
      before: runs && Object.fromEntries(runs),
    });
    if (!written.ok) return `${written.problem}; ${written.remedy}`;
  }
  return undefined;
};
