/** Grades the evidence behind a finding. Only stronger evidence replaces the cause of an incident. Pure. */

import { causesOf, type Finding } from '../../model/finding.ts';
import { detectorOf } from '../detectors/list.ts';

export const STRENGTH = {
  /** Something fails, for no known reason. */
  symptom: 0,
  /** Connections are seen to wait for a peer. */
  wait: 1,
  /** A new error states a reason. */
  loggedReason: 2,
  /** A fault follows from measurements, as a limit or a slow network does. */
  inferredFault: 3,
  /** systemd, the node or the service itself reports a fault. */
  reportedFault: 4,
  lostNode: 5,
} as const;

const strengthOfCause = (cause: Finding): number => {
  const { isLostNode, isStarting, isTransient, isInferred, onlyQuotesLog } = detectorOf(cause);
  if (isLostNode) return STRENGTH.lostNode;
  if (onlyQuotesLog || cause.hasLoggedReason) return STRENGTH.loggedReason;
  if (cause.isUnexplained || isStarting) return STRENGTH.symptom;
  if (!isInferred) return STRENGTH.reportedFault;
  return isTransient ? STRENGTH.wait : STRENGTH.inferredFault;
};

/** The value in `STRENGTH` for a cause, or for the best cause of a symptom. */
export const strengthOf = (finding: Finding): number =>
  Math.max(STRENGTH.symptom, ...causesOf(finding).map(strengthOfCause));

/** Whether a fault is known, and not only its signs. */
export const isDefinite = (finding: Finding): boolean => strengthOf(finding) >= STRENGTH.inferredFault;

/** The cause behind the first of the ranked findings that has the strongest evidence; undefined if it has none. */
export const strongestCause = ([first]: readonly Finding[]): Finding | undefined =>
  first && causesOf(first).find((cause) => strengthOf(cause) === strengthOf(first));
