/** Chooses the next place with a problem, to which the selection jumps. Pure. */

import type { Verdict } from '../../model/cluster.ts';

/** A place that the selection can jump to; `isCause`: a root cause is there. */
export type JumpTarget = {
  readonly id: string;
  readonly verdict: Verdict | undefined;
  readonly isCause?: boolean;
};

/**
 * The next of `places` after `fromId` that has a root cause, wrapping around at the end. If there is none: the next
 * that is down, late or degraded, then the next that is blocked or unknown. Undefined when all are healthy or starting.
 */
export const nextJumpTarget = (
  places: readonly JumpTarget[],
  fromId: string | undefined,
): string | undefined => {
  const index = places.findIndex((place) => place.id === fromId);
  const searchOrder = [...places.slice(index + 1), ...places.slice(0, index + 1)];
  const nextWithVerdict = (...verdicts: readonly (Verdict | undefined)[]) =>
    searchOrder.find(({ verdict }) => verdict !== undefined && verdicts.includes(verdict));
  const cause = searchOrder.find(({ isCause }) => isCause === true);
  return (cause ?? nextWithVerdict('down', 'late', 'degraded') ?? nextWithVerdict('blocked', 'unknown'))?.id;
};
