/**
 * Detects whether this process keeps up with its polls. If it does not, two corrections are computed: a factor that
 * stretches the poll interval, and slack, which is extra time before a result counts as stale. Pure.
 */

import type { Cluster, ClusterFacts, ConsoleLag, ConsoleLoad, EvaluationOptions } from '../model/cluster.ts';
import { reuseIfEqual } from '../model/structural-sharing.ts';
import { formatAge, formatSpan } from '../model/text/durations.ts';
import { plural } from '../model/text/phrases.ts';

/**
 * Shares of time in which this process was stalled. From the first on, healthy checks are polled half as often; from
 * the second on, a third as often.
 */
const STALL_THRESHOLDS = [0.5, 0.75] as const;
/** The share must fall this far below a limit before polling speeds up again. */
const HYSTERESIS = 0.15;
/** Slack grows in steps that double, so that small changes of the load do not invalidate cached verdicts. */
const MIN_SLACK_MS = 500;
/** For a single poll, less stalled time than this is not reported. */
const MIN_REPORTED_MS = 3000;
/** From this share of a core on, this process itself causes the delay, not other work on the host. */
const FULL_CORE = 0.75;
/** How many of the latest polls of each check are used. */
const POLLS_COUNTED = 4;
/** The reported interval changes only when the real one differs from it by more than this factor. */
const INTERVAL_TOLERANCE = 1.5;

/** Evaluations are at most 7 s apart. A longer gap than this means that the process or its machine was suspended. */
const SUSPEND_GAP_MS = 10_000;

const slackFor = (lateMs: number): number =>
  lateMs < MIN_SLACK_MS ? 0 : MIN_SLACK_MS * 2 ** Math.ceil(Math.log2(lateMs / MIN_SLACK_MS));

/** Returns the factor for the poll interval. The factor rises at once, but falls only with hysteresis. */
const stretchFor = (lateShare: number, previousStretch: number): number => {
  const stretch = 1 + STALL_THRESHOLDS.filter((threshold) => lateShare >= threshold).length;
  const stretchWithHysteresis =
    1 + STALL_THRESHOLDS.filter((threshold) => lateShare >= threshold - HYSTERESIS).length;
  return Math.max(stretch, Math.min(previousStretch, stretchWithHysteresis));
};

/** The measured median time between two polls of a healthy check, ms; 0 before there are two polls. */
const measuredIntervalMs = ({ checks }: ClusterFacts): number => {
  const gaps: number[] = [];
  for (const { history, target } of checks.values()) {
    if (target.spec.intervalMs !== undefined) continue;
    const recentPolls = history.slice(-POLLS_COUNTED);
    const first = recentPolls[0];
    const last = recentPolls.at(-1);
    if (first === undefined || last === undefined || recentPolls.length < 2) continue;
    // Failing checks are polled sooner or with backoff, so they are left out.
    if (recentPolls.every(({ ok }) => ok)) gaps.push((last.atMs - first.atMs) / (recentPolls.length - 1));
  }
  return gaps.toSorted((one, other) => one - other)[Math.floor(gaps.length / 2)] ?? 0;
};

/**
 * Returns the wall time before which responses are outdated because this process was suspended; undefined once all are
 * renewed. `previous` is the previous evaluation. Wall time is used because only that clock runs while the machine
 * sleeps.
 */
export const pausedMsOf = (previous: Cluster, nowMs: number): number | undefined => {
  if (nowMs - previous.atMs > SUSPEND_GAP_MS) return previous.atMs + SUSPEND_GAP_MS;
  // After the clock was set back, even new responses would be from before the pause.
  return previous.oldestOutdatedAgeMs === undefined || nowMs < previous.atMs
    ? undefined
    : previous.options.lag?.pausedMs;
};

/** Computes the lag from `load`; undefined while this process keeps up. An unchanged lag keeps its object identity. */
export const lagOf = (
  { lateShare, lateMs, behindMs, cpuShare }: ConsoleLoad,
  facts: ClusterFacts,
  { lag: previousLag, intervalMs }: Pick<EvaluationOptions, 'lag' | 'intervalMs'>,
  pause?: { readonly pausedMs: number; readonly nowMs: number },
): ConsoleLag | undefined => {
  const stretch = stretchFor(lateShare, previousLag?.stretch ?? 1);
  const sleptMs = pause === undefined ? 0 : pause.nowMs - pause.pausedMs + SUSPEND_GAP_MS;
  const slackMs = slackFor(Math.max(lateMs, behindMs, sleptMs) + 3 * (stretch - 1) * intervalMs);
  if (slackMs === 0) return undefined;
  const isCpuBound = stretch > 1 && cpuShare >= FULL_CORE;
  const lag = { slackMs, stretch, isCpuBound, ...(pause && { pausedMs: pause.pausedMs }) };
  if (stretch === 1) return reuseIfEqual(previousLag, lag);
  const actualIntervalMs = Math.max(stretch * intervalMs, measuredIntervalMs(facts));
  const reportedMs = previousLag?.everyMs ?? 0;
  const isSame =
    actualIntervalMs < reportedMs * INTERVAL_TOLERANCE && reportedMs < actualIntervalMs * INTERVAL_TOLERANCE;
  return reuseIfEqual(previousLag, {
    ...lag,
    everyMs: isSame ? reportedMs : Math.round(actualIntervalMs / 1000) * 1000 || actualIntervalMs,
  });
};

/**
 * For a process that polls only once: the poll took `tookMs`, and this process was stalled for `lateMs` of that.
 * Undefined while that is negligible.
 */
export const lagOfPoll = (tookMs: number, lateMs: number): ConsoleLag | undefined =>
  lateMs < STALL_THRESHOLDS[0] * tookMs || lateMs < MIN_REPORTED_MS
    ? undefined
    : { slackMs: lateMs, stretch: 1, isCpuBound: false, tookMs };

/** "Local host is too busy: each node is checked every 6 s."; undefined while there is nothing to report. */
export const lagText = (lag: ConsoleLag | undefined, nodeCount: number): string | undefined => {
  if (lag?.tookMs !== undefined) {
    return `Local host is too busy: one poll of ${plural(nodeCount, 'node')} took ${formatAge(lag.tookMs)}.`;
  }
  if (lag?.everyMs === undefined) return undefined;
  const interval = formatSpan(lag.everyMs);
  return lag.isCpuBound
    ? `This console is too slow for ${plural(nodeCount, 'node')}: it checks each every ${interval}.`
    : `Local host is too busy: each node is checked every ${interval}.`;
};
