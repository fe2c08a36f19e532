/** Decides whether a node's silence can already be blamed on the node, or may be caused by the network from here. */
import type { CheckFacts, CheckSchedule } from '../../model/cluster.ts';
import type { NodeUnits } from '../../model/observation.ts';
import { scheduleOf } from '../../model/topology/check-schedule.ts';
import { isUnreachable } from './reachability.ts';

/** How the checks of one node went lately. Times are local, in ms; -Infinity: never, as far as is remembered. */
export type Responses = {
  /**
   * Each check got no response `fall` times in a row; checks with a longer interval than the common one do not count.
   */
  readonly isSilent: boolean;
  /** When the last of the silent checks went silent; absent when none is silent. */
  readonly unreachableMs?: number;
  /** When the newest response came, even if it was a refusal. */
  readonly respondedMs: number;
  /** When responses returned after a silence. */
  readonly backMs: number;
  /** Of the latest polls of all silent checks, the time of the earliest. */
  readonly polledMs: number;
};

const isResponse = ({ failure }: CheckFacts['history'][number]): boolean =>
  failure === undefined || !isUnreachable(failure);

/** When the run of responses began that ends at `respondedAt`; -Infinity: there was no silence before it. */
const backOf = (history: CheckFacts['history'], respondedAt: number): number => {
  for (let at = respondedAt; at >= 0; at -= 1) {
    const sample = history[at];
    if (sample !== undefined && !isResponse(sample)) return history[at + 1]?.atMs ?? Number.NEGATIVE_INFINITY;
  }
  return Number.NEGATIVE_INFINITY;
};

/** True when some check got no response at its last poll; usually false. */
export const hasSilence = (checks: Iterable<CheckFacts>): boolean => {
  for (const { last } of checks) if (last?.ok === false && isUnreachable(last.failure.kind)) return true;
  return false;
};

/** `snapshot`: it came over ssh, and counts as a response, too. */
export const responsesOf = (
  checks: Iterable<CheckFacts>,
  snapshot: NodeUnits | undefined,
  common: CheckSchedule,
): Responses => {
  let [isSilent, unreachableMs] = [true, Number.NEGATIVE_INFINITY];
  let respondedMs = snapshot?.atMs ?? Number.NEGATIVE_INFINITY;
  let polledMs = Number.POSITIVE_INFINITY;
  let backMs = Number.POSITIVE_INFINITY;
  for (const { history, target } of checks) {
    const { fall, intervalMs } = scheduleOf(target.spec, common);
    const respondedAt = history.findLastIndex(isResponse);
    const unanswered = history.length - 1 - respondedAt;
    respondedMs = Math.max(respondedMs, history[respondedAt]?.atMs ?? respondedMs);
    if (unanswered >= fall) {
      unreachableMs = Math.max(unreachableMs, history[respondedAt + 1]?.atMs ?? unreachableMs);
      polledMs = Math.min(polledMs, history.at(-1)?.atMs ?? polledMs);
    } else if (intervalMs <= common.intervalMs) isSilent = false;
    if (unanswered < fall && respondedAt >= 0) backMs = Math.min(backMs, backOf(history, respondedAt));
  }
  // A node that is silent now still proves that the network worked until its last response.
  const found = { isSilent, respondedMs, backMs: isSilent ? Number.NEGATIVE_INFINITY : backMs, polledMs };
  return unreachableMs === Number.NEGATIVE_INFINITY ? found : { ...found, unreachableMs };
};

/**
 * True while the cause of a node's silence is not known. To know it, a response must have come since, from this node or
 * another: otherwise the network from here may have failed, and all nodes are about to go silent. When responses return
 * after a silence, the checks that were silent at the same time must be polled again first.
 */
export const isUndecided = (
  { isSilent, unreachableMs, respondedMs, backMs, polledMs }: Responses,
  others: () => Iterable<Responses>,
): boolean => {
  if (unreachableMs === undefined) return false;
  if (!isSilent) return respondedMs <= unreachableMs || polledMs <= backMs;
  let areAllSilent = true;
  for (const other of others()) {
    if (other.respondedMs > unreachableMs && polledMs > other.backMs) return false;
    areAllSilent &&= other.isSilent;
  }
  return !areAllSilent;
};
