/** Recognises the seconds in which a container's ports are closed because a deployment replaces it. Pure. */

import type { CheckFacts } from './cluster.ts';
import type { NodeUnits, UnitFacts } from './observation.ts';

/** For how long a failure is excused while Docker's state is awaited, and at most, even if no new state comes, ms. */
const EXCUSED_MS = { untilAsked: 10_000, max: 25_000 };

type Check = Pick<CheckFacts, 'last' | 'lastOk' | 'firstFailure' | 'failuresInRow'>;
type Snapshot = Pick<NodeUnits, 'atMs' | 'successorSearchMs'>;

/** Whether the check has begun to fail since Docker was last searched for successors. */
export const awaitsSuccessorSearch = ({ firstFailure }: Check, snapshot: Snapshot | undefined): boolean =>
  firstFailure !== undefined &&
  (snapshot?.successorSearchMs ?? snapshot?.atMs ?? 0) <=
    firstFailure.atMs + (firstFailure.phases.totalMs ?? 0);

/**
 * Whether a check that used to pass gets no answer because its container is being replaced, or may do so because Docker
 * has not been asked since. `unit` is the check's unit in `snapshot`.
 */
export const mayBeReplacementGap = (
  check: Check,
  unit: UnitFacts | undefined,
  snapshot: Snapshot | undefined,
): boolean => {
  const { last, lastOk, firstFailure, failuresInRow } = check;
  if (unit?.container === undefined || lastOk === undefined || last === undefined) return false;
  const passesAgain = failuresInRow === 0;
  if (!passesAgain && last.response) return false;
  const failingMs = last.atMs - (firstFailure ?? last).atMs;
  // If the check passes again, what failed before was the gap.
  if (unit.container.isBeingReplaced) return passesAgain || failingMs < EXCUSED_MS.max;
  // Only a failure that lasts is too urgent to wait for a busy Docker.
  return awaitsSuccessorSearch(check, snapshot) && (passesAgain || failingMs < EXCUSED_MS.untilAsked);
};
