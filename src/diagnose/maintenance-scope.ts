/** Decides what a new maintenance window covers, so that the next fault of its target alerts again. Pure. */

import { lineKindOf } from '../logs/line-kind.ts';
import type { ActionTarget } from '../model/action.ts';
import type { Cluster } from '../model/cluster.ts';
import { isSameSubject } from '../model/finding.ts';
import { subjectUnit } from '../model/lookup.ts';
import type { MaintenanceScope } from '../model/maintenance-schema.ts';
import { causeKind } from '../model/maintenance-windows.ts';
import { hasFailed } from '../model/unit-state.ts';
import { errorSubject, LOG_ERRORS, logErrorsOf } from './signals/log-errors.ts';

/** Covers the kinds of these log lines, and nothing else. */
export const lineScope = (target: ActionTarget, texts: readonly string[]): MaintenanceScope => ({
  target,
  cause: LOG_ERRORS,
  lineKinds: [...new Set(texts.map(lineKindOf))],
});

/** Covers the target's present failed run, its present errors, or its kind of fault. A healthy target is covered whole. */
export const maintenanceScope = (cluster: Cluster, target: ActionTarget): MaintenanceScope => {
  const unit = subjectUnit(cluster, target);
  if (unit?.invocation && hasFailed(unit)) return { target, runs: new Map([[unit.unit, unit.invocation]]) };
  const cause = target.kind === 'node' ? undefined : causeKind(cluster, target);
  const allErrors = cause === LOG_ERRORS ? logErrorsOf(cluster) : [];
  const errors = allErrors.filter((error) => isSameSubject(errorSubject(error), target));
  // Muting a line does not cover the loss of the service's work.
  if (errors.length === 0 || errors.some(({ lostLines }) => lostLines?.isLost))
    return { target, ...(cause && { cause }) };
  const texts = errors.map(({ text }) => text);
  return lineScope(target, texts);
};
