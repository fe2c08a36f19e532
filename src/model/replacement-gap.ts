/** Recognises the seconds in which a container's ports are closed because a deployment replaces it. Pure. */

import type { CheckFacts } from './cluster.ts';
import type { NodeUnits, UnitFacts } from './observation.ts';

/** A failure waits this long for Docker's state, ms. */
const AWAIT_DOCKER_MS = 10_000;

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
  const awaitsDocker = (snapshot?.atMs ?? 0) <= firstMs && last.atMs - firstMs < AWAIT_DOCKER_MS;
  return unit.container.isBeingReplaced === true || awaitsDocker;
};
