/** Recognises the seconds in which a container's ports are closed because a deployment replaces it. Pure. */

import type { CheckFacts } from './cluster.ts';
import type { NodeUnits, UnitFacts } from './observation.ts';

/** For how long a failure is excused while Docker's state is awaited, and at most, even if no new state comes, ms. */
const EXCUSED_MS = { untilAsked: 10_000, max: 25_000 };
/** A snapshot may repeat Docker's last answer, unless it begins this long after a check has ended with a failure, ms. */
const NOTICE_MS = 1000;

/**
 * Whether a check that used to pass gets no answer because its container is being replaced, or may do so because Docker
 * has not been asked since. `unit` is the check's unit in `snapshot`.
 */
export const mayBeReplacementGap = (
  { last, lastOk, firstFailure }: Pick<CheckFacts, 'last' | 'lastOk' | 'firstFailure'>,
  unit: UnitFacts | undefined,
  snapshot: Pick<NodeUnits, 'atMs'> | undefined,
): boolean => {
  if (unit?.container === undefined || lastOk === undefined || last === undefined) return false;
  // The check passes again, so what failed before was the gap.
  if (last.ok) return unit.container.isBeingReplaced === true;
  if (last.response) return false;
  const firstMs = firstFailure?.atMs ?? last.atMs;
  const failingMs = last.atMs - firstMs;
  if (unit.container.isBeingReplaced) return failingMs < EXCUSED_MS.max;
  const noticedMs = firstMs + ((firstFailure ?? last).phases.totalMs ?? 0) + NOTICE_MS;
  return (snapshot?.atMs ?? 0) <= noticedMs && failingMs < EXCUSED_MS.untilAsked;
};
