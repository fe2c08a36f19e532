/**
 * Derives the recent failed attempts from the audit log, so that all consoles and `status` know the same ones. Pure.
 */

import { RETRY_AFTER_MS } from '../../diagnose/clues/failed-attempts.ts';
import { isGoodOutcome, STARTING_VERBS } from '../../model/actions/verbs.ts';
import type { FailedAttempt } from '../../model/attempt-schema.ts';
import { type AuditEntry, type ClusterDescription, isAboutMachineOf, recordedTarget } from './records.ts';

/** The outcomes that show that the action itself has failed, unlike a refusal or a lost result. */
const FAILED_OUTCOMES = ['failed', 'not-healthy', 'timeout'];

/**
 * Whether the `later` attempt makes an earlier failure irrelevant: it has the same target, or it succeeded on a node
 * whose start as a whole had failed. Such a start usually fails because of a single unit.
 */
const supersedes = (later: AuditEntry, { target, node }: AuditEntry): boolean =>
  later.target === target || (target === node && later.node === node && isGoodOutcome(later.end?.outcome));

/** Returns the last attempt on each target, if it failed within `RETRY_AFTER_MS`. Both lists are oldest first. */
export const failedAttemptsIn = (
  entries: readonly AuditEntry[],
  { topology, inventory }: ClusterDescription,
  nowMs: number,
): readonly FailedAttempt[] => {
  const attempts = entries.filter(
    (entry) => STARTING_VERBS.includes(entry.verb) && isAboutMachineOf(entry, inventory),
  );
  return attempts.flatMap((entry, index): FailedAttempt | [] => {
    const { atMs, units, starts, previousRuns, end } = entry;
    if (end === undefined || !FAILED_OUTCOMES.includes(end.outcome)) return [];
    if (nowMs - end.atMs >= RETRY_AFTER_MS) return [];
    if (attempts.slice(index + 1).some((later) => supersedes(later, entry))) return [];
    return {
      target: recordedTarget(entry, topology),
      beganMs: atMs,
      endedMs: end.atMs,
      result: end.message,
      before: new Map([...units, ...starts].map((unit) => [unit, previousRuns.get(unit) ?? ''])),
    };
  });
};
