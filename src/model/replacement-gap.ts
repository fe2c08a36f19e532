/** Recognises the seconds in which a container's ports are closed because a deployment replaces it. Pure. */

import type { CheckFacts } from './cluster.ts';
import type { NodeUnits, UnitFacts } from './observation.ts';

/** For how long a failure is excused while Docker's state is awaited, and at most, even if no new state comes, ms. */
const EXCUSED_MS = { untilAsked: 10_000, max: 25_000 };

/**
 * Whether a check that used to pass gets no answer because its container is being replaced, or may do so because Docker
 * has not been asked since. `unit` is the check's unit in `snapshot`.
 */
export const mayBeReplacementGap = (
  { last, lastOk, firstFailure }: CheckFacts,
  unit: UnitFacts | undefined,
  snapshot: NodeUnits | undefined,
): boolean => {
  if (unit?.container === undefined || lastOk === undefined || last?.ok !== false || last.response)
    return false;
  const firstMs = firstFailure?.atMs ?? last.atMs;
  const failingMs = last.atMs - firstMs;
  if (unit.container.isBeingReplaced) return failingMs < EXCUSED_MS.max;
  return (snapshot?.atMs ?? 0) <= firstMs && failingMs < EXCUSED_MS.untilAsked;
};
