import type { CheckFacts } from './cluster.ts';
import type { NodeUnits, UnitFacts } from './observation.ts';

/** For how long a failure is excused while Docker's state is awaited, and at most, even if no new state comes, ms. */
const EXCUSED_MS = { untilAsked: 10_000, max: 25_000 };

type Check = Pick<CheckFacts, 'last' | 'lastOk' | 'firstFailure'>;
type Snapshot = Pick<NodeUnits, 'atMs' | 'dockerAskedMs'>;

/** Whether Docker's last answer is older than the end of the first of the check's latest failures. */
export const predatesFailure = (snapshot: Snapshot | undefined, { firstFailure }: Check): boolean =>
  firstFailure !== undefined &&
  (snapshot?.dockerAskedMs ?? snapshot?.atMs ?? 0) <= firstFailure.atMs + (firstFailure.phases.totalMs ?? 0);

/**
 * Whether a check that used to pass gets no answer because its container is being replaced, or may do so because Docker
 * has not been asked since. `unit` is the check's unit in `snapshot`.
 */
export const mayBeReplacementGap = (
  check: Check,
  unit: UnitFacts | undefined,
  snapshot: Snapshot | undefined,
): boolean => {
  const { last, lastOk, firstFailure } = check;
  if (unit?.container === undefined || lastOk === undefined || last === undefined) return false;
  if (!last.ok && last.response) return false;
  const failingMs = last.atMs - (firstFailure ?? last).atMs;
  // If the check passes again, what failed before was the gap.
  if (unit.container.isBeingReplaced) return last.ok || failingMs < EXCUSED_MS.max;
  return predatesFailure(snapshot, check) && failingMs < EXCUSED_MS.untilAsked;
};
