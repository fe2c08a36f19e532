/** Detects whether this process keeps up with its polls, and computes how much to slow them down if not. Pure. */

import type { Cluster, ClusterFacts, JudgeOptions, OwnLag, OwnLoad } from '../model/cluster.ts';
import { share } from '../model/share.ts';
import { formatAge, formatSpan, plural } from '../model/text/durations.ts';

/**
 * Shares of time in which this process was stalled. From the first on, healthy checks are polled half as often; from
 * the second on, a third as often.
 */
const LATE_SHARES = [0.5, 0.75] as const;
/** The share must fall this far below a limit before polling speeds up again. */
const RELIEF = 0.15;
/** Slack grows in steps that double, so that small changes of the load do not invalidate cached verdicts. */
const LEAST_SLACK_MS = 500;
/** For a single poll, less stalled time than this is not reported. */
const LEAST_REPORTED_MS = 3000;
/** From this share of a core on, this process itself causes the delay, not other work on the host. */
const FULL_CORE = 0.75;
/** How many of the latest polls of each check are used. */
const POLLS_COUNTED = 4;
/** The reported interval changes only when the real one differs from it by more than this factor. */
const SAME_PACE = 1.5;

/** Judgements are at most 7 s apart. A longer gap than this means that the process or its machine was suspended. */
const PAUSE_MS = 10_000;

const slackFor = (lateMs: number): number =>
  lateMs < LEAST_SLACK_MS ? 0 : LEAST_SLACK_MS * 2 ** Math.ceil(Math.log2(lateMs / LEAST_SLACK_MS));

const stretchFor = (lateShare: number, before: number): number => {
  const stretch = 1 + LATE_SHARES.filter((share) => lateShare >= share).length;
  const relieved = 1 + LATE_SHARES.filter((share) => lateShare >= share - RELIEF).length;
  return Math.max(stretch, Math.min(before, relieved));
};

/** The measured median time between two polls of a healthy check, ms; 0 before there are two polls. */
const scheduleMs = ({ checks }: ClusterFacts): number => {
  const gaps: number[] = [];
  for (const { history, target } of checks.values()) {
    if (target.spec.intervalMs !== undefined) continue;
    const recent = history.slice(-POLLS_COUNTED);
    const [first, last] = [recent[0], recent.at(-1)];
    if (first === undefined || last === undefined || recent.length < 2) continue;
    // Failing checks are polled sooner or with backoff, so they are left out.
    if (recent.every(({ ok }) => ok)) gaps.push((last.atMs - first.atMs) / (recent.length - 1));
  }
  return gaps.toSorted((one, other) => one - other)[Math.floor(gaps.length / 2)] ?? 0;
};

/**
 * Returns the wall time before which answers are outdated because this process was suspended; undefined once all are
 * renewed. `last` is the previous judgement. Wall time is used because only that clock runs while the machine sleeps.
 */
export const pausedMsOf = (last: Cluster, nowMs: number): number | undefined => {
  if (nowMs - last.atMs > PAUSE_MS) return last.atMs + PAUSE_MS;
  // After the clock was set back, even new answers would be from before the pause.
  return last.oldMs === undefined || nowMs < last.atMs ? undefined : last.options.lag?.pausedMs;
};

/** Computes the lag from `load`; undefined while this process keeps up. An unchanged lag keeps its object identity. */
export const lagOf = (
  { lateShare, lateMs, behindMs, cpuShare }: OwnLoad,
  facts: ClusterFacts,
  { lag: before, intervalMs }: Pick<JudgeOptions, 'lag' | 'intervalMs'>,
  pause?: { readonly pausedMs: number; readonly nowMs: number },
): OwnLag | undefined => {
  const stretch = stretchFor(lateShare, before?.stretch ?? 1);
  const sleptMs = pause === undefined ? 0 : pause.nowMs - pause.pausedMs + PAUSE_MS;
  const slackMs = slackFor(Math.max(lateMs, behindMs, sleptMs) + 3 * (stretch - 1) * intervalMs);
  if (slackMs === 0) return undefined;
  const isOwnWork = stretch > 1 && cpuShare >= FULL_CORE;
  const lag = { slackMs, stretch, isOwnWork, ...(pause && { pausedMs: pause.pausedMs }) };
  if (stretch === 1) return share(before, lag);
  const realMs = Math.max(stretch * intervalMs, scheduleMs(facts));
  const reportedMs = before?.everyMs ?? 0;
  const isSame = realMs < reportedMs * SAME_PACE && reportedMs < realMs * SAME_PACE;
  return share(before, { ...lag, everyMs: isSame ? reportedMs : Math.round(realMs / 1000) * 1000 || realMs });
};

/**
 * For a process that polls only once: the poll took `tookMs`, and this process was stalled for `lateMs` of that.
 * Undefined while that is negligible.
 */
export const lagOfPoll = (tookMs: number, lateMs: number): OwnLag | undefined =>
  lateMs < LATE_SHARES[0] * tookMs || lateMs < LEAST_REPORTED_MS
    ? undefined
    : { slackMs: lateMs, stretch: 1, isOwnWork: false, tookMs };

/** "Local host is too busy: each node is checked every 6 s."; undefined while there is nothing to report. */
export const lagText = (lag: OwnLag | undefined, nodes: number): string | undefined => {
  if (lag?.tookMs !== undefined) {
    return `Local host is too busy: one poll of ${plural(nodes, 'node')} took ${formatAge(lag.tookMs)}.`;
  }
  if (lag?.everyMs === undefined) return undefined;
  const every = formatSpan(lag.everyMs);
  return lag.isOwnWork
    ? `This console is too slow for ${plural(nodes, 'node')}: it checks each every ${every}.`
    : `Local host is too busy: each node is checked every ${every}.`;
};
