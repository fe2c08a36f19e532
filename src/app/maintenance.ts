/** Reads planned work from the audit file, and writes changes to it. */

import { randomUUID } from 'node:crypto';
import { maintenanceObservations, workIn } from '../act/audit/maintenance.ts';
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

/** An audit that cannot be read plans nothing: every fault then pages. */
export const readMaintenance = async (
  config: Config,
  nowMs: number,
  tell: (problem: string) => void,
  known?: Iterable<NodeName>,
): Promise<readonly Observation[]> => {
  const { entries, problem } = await readAuditSince(config.audit.file, nowMs - MAX_MAINTENANCE_MS);
  if (problem !== undefined) tell(`planned work may be missing: ${problem}`);
  return maintenanceObservations(workIn(entries, config), nowMs, known);
};

type Writing = {
  readonly gate: Policy;
  readonly audit: Pick<Audit, 'write'>;
  readonly cluster: string;
  readonly nowMs: number;
};

/** Resolves with the reason if it is refused, or cannot be written. */
export const writeMaintenance = async (
  { works, forMs, reason }: MaintenanceRequest,
  { gate, audit, cluster, nowMs }: Writing,
): Promise<string | undefined> => {
  const [objection] = policyObjections(gate, reason);
  if (objection !== undefined) return objection;
  for (const { target, runs, cause } of works) {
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
        ? { verb: 'end-work', words: 'no longer planned' }
        : { verb: 'plan-work', words: `planned for ${formatAge(forMs)}`, untilMs: nowMs + forMs }),
      cause,
      before: runs && Object.fromEntries(runs),
    });
    if (!written.ok) return `${written.problem}; ${written.remedy}`;
  }
  return undefined;
};
