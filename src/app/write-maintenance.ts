/** Writes the beginning and the end of maintenance to the audit file. */

import { randomUUID } from 'node:crypto';
import type { Audit } from '../act/audit-file/audit.ts';
import { type Policy, policyObjections } from '../act/run/policy.ts';
import { targetName } from '../model/actions/action-name.ts';
import type { MaintenanceRequest } from '../model/maintenance-schema.ts';
import { formatAge } from '../model/text/durations.ts';

type WriteContext = {
  readonly policy: Policy;
  readonly audit: Pick<Audit, 'write'>;
  readonly cluster: string;
  readonly nowMs: number;
};

/** Writes one audit record for each scope. Resolves with the reason for a refusal or a write error, else undefined. */
export const writeMaintenance = async (
  { scopes, forMs, reason }: MaintenanceRequest,
  { policy, audit, cluster, nowMs }: WriteContext,
): Promise<string | undefined> => {
  const [objection] = policyObjections(policy, reason);
  if (objection !== undefined) return objection;
  for (const { target, runs, cause, lineKinds } of scopes) {
    const result = await audit.write({
      phase: 'outcome',
      id: randomUUID(),
      ts: new Date(nowMs).toISOString(),
      cluster,
      target: targetName(target),
      node: target.node,
      reason,
      outcome: 'succeeded',
      ...(forMs === undefined
        ? { verb: 'end-maintenance', message: 'maintenance ended' }
        : {
            verb: 'begin-maintenance',
            message: `maintenance for ${formatAge(forMs)}`,
            untilMs: nowMs + forMs,
          }),
      cause,
      lineKinds,
      previousRuns: runs && Object.fromEntries(runs),
    });
    if (!result.ok) return `${result.problem}; ${result.remedy}`;
  }
  return undefined;
};
