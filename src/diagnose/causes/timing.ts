/** Estimates when something changed: never an exact moment, always an interval between two polls. */

import type { Changed } from '../../model/cause.ts';
import type {
  CheckFacts,
  CheckSchedule,
  ClusterFacts,
  InstanceState,
  JudgeOptions,
} from '../../model/cluster.ts';
import { slowestMs } from '../../model/topology/check-schedule.ts';
import { slowLimitMs } from '../health/check-verdict.ts';

/** When the newest run of failures began; undefined while the check does not fail. */
const changeOf = (
  { failuresInRow, firstFailure, lastOk }: CheckFacts,
  startedAtMs: number,
): Changed | undefined =>
  failuresInRow === 0 || firstFailure === undefined
    ? undefined
    : { fromMs: Math.min(lastOk?.atMs ?? startedAtMs, firstFailure.atMs), toMs: firstFailure.atMs };

/** When its newest run of slow answers began. */
const slowChangeOf = (facts: CheckFacts): Changed | undefined => {
  const { history } = facts;
  const last = history.findLastIndex(({ ok, totalMs }) => !ok || totalMs <= slowLimitMs(facts));
  const [before, first] = [history[last], history[last + 1]];
  return first && { fromMs: before?.atMs ?? first.atMs, toMs: first.atMs };
};

/** When the first of several things changed. */
export const firstOf = (changes: readonly Changed[]): Changed => ({
  fromMs: Math.min(...changes.map(({ fromMs }) => fromMs)),
  toMs: Math.min(...changes.map(({ toMs }) => toMs)),
});

/**
 * Takes the changes as one event, after the last good poll and before the first bad one. What had failed before is
 * another event.
 */
const oneEvent = (changes: readonly Changed[]): Changed => {
  const fromMs = Math.max(...changes.map((change) => change.fromMs));
  return { fromMs, toMs: Math.min(...changes.flatMap(({ toMs }) => (toMs < fromMs ? [] : [toMs]))) };
};

/** For changes that only a verdict shows: they began at most one poll interval before it. */
export const since = (sinceMs: number, { intervalMs }: Pick<CheckSchedule, 'intervalMs'>): Changed => ({
  fromMs: sinceMs - intervalMs,
  toMs: sinceMs,
});

const checkChanges = (instance: InstanceState, facts: ClusterFacts): readonly Changed[] =>
  instance.checks.flatMap(({ id, reason }) => {
    const known = facts.checks.get(id);
    if (known === undefined) return [];
    return (reason?.kind === 'slow' ? slowChangeOf(known) : changeOf(known, facts.startedAtMs)) ?? [];
  });

/** Since when an instance has its problem; failed attempts to start do not reset this. */
export const unhealthySince = ({ verdict, sinceMs, downSinceMs }: InstanceState): number =>
  verdict === 'down' ? (downSinceMs ?? sinceMs) : sinceMs;

/** Like `since`, with the poll interval of this instance's slowest check. */
export const sinceOf = (
  { checks }: InstanceState,
  sinceMs: number,
  facts: ClusterFacts,
  options: JudgeOptions,
): Changed => since(sinceMs, { intervalMs: slowestMs(checks, facts, options) });

/** When an instance stopped being healthy. */
export const instanceChange = (
  instance: InstanceState,
  facts: ClusterFacts,
  options: JudgeOptions,
): Changed => {
  const changes = checkChanges(instance, facts);
  return changes.length > 0 ? firstOf(changes) : sinceOf(instance, unhealthySince(instance), facts, options);
};

/** When a node became unreachable; `here`: everything that runs on it. */
export const nodeChange = (
  sinceMs: number,
  here: readonly InstanceState[],
  facts: ClusterFacts,
  options: JudgeOptions,
): Changed => {
  const changes = here.flatMap((instance) => checkChanges(instance, facts));
  return changes.length > 0 ? oneEvent(changes) : since(sinceMs, options);
};

/** How long one thing changed before another, from the middle of both intervals. */
export type Lead = { readonly byMs: number };

/** How long `one` changed before `other`; undefined unless it certainly did. */
export const leadOf = (one: Changed, other: Changed): Lead | undefined =>
  one.toMs >= other.fromMs ? undefined : { byMs: (other.fromMs + other.toMs - one.fromMs - one.toMs) / 2 };
