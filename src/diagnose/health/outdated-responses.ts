/**
 * Decides when an answer is too old to prove health while this process lags behind its polling schedule. The lag
 * extends the usual limit for stale data, so that a busy host raises no false alarm. The fixed limit in this file keeps
 * the same lag from showing outdated answers as healthy. Pure.
 */

import type { EvaluationOptions } from '../../model/cluster.ts';
import type { InstanceInput } from './evaluation-input.ts';

const MIN_OUTDATED_MS = 15_000;
/** A busy console stretches a poll interval up to three times, and jitter adds to that. */
const OUTDATED_INTERVALS = 4;

/** The age at which an answer that is due every `intervalMs` is outdated, however much this process lags, ms. */
export const outdatedAfterMs = (intervalMs: number): number =>
  Math.max(MIN_OUTDATED_MS, OUTDATED_INTERVALS * intervalMs);

/** A command that polls only once does not count as lagging: it reports how long its poll took instead. */
export const isLagging = ({ lag }: EvaluationOptions): boolean =>
  lag !== undefined && lag.tookMs === undefined;

/**
 * The passing answers on which an instance's health rests: when each was requested, and from when it is outdated. An
 * instance without checks uses the node's systemd snapshot instead. Empty unless this process lags.
 */
export const responsesUnderLag = ({
  checkIds,
  checks,
  snapshot,
  options,
}: Pick<InstanceInput, 'checkIds' | 'checks' | 'snapshot' | 'options'>) => {
  if (!isLagging(options)) return [];
  const responses =
    checkIds.length === 0
      ? [{ requestedMs: snapshot?.atMs, intervalMs: undefined }]
      : checkIds
          .map((id) => checks.get(id))
          .map((check) => ({ requestedMs: check?.lastOk?.atMs, intervalMs: check?.target.spec.intervalMs }));
  return responses.flatMap(({ requestedMs, intervalMs = options.intervalMs }) => {
    if (requestedMs === undefined) return [];
    const isBeforePause = requestedMs < (options.lag?.pausedMs ?? 0);
    return {
      requestedMs,
      outdatedFromMs: isBeforePause ? requestedMs : requestedMs + outdatedAfterMs(intervalMs) + 1,
    };
  });
};

/** The age of the instance's oldest answer that is too old, ms; undefined if none is. */
export const outdatedResponseAgeMs = (input: InstanceInput): number | undefined => {
  // A failed ssh connection explains an old snapshot, and is reported separately.
  if (input.checkIds.length === 0 && input.nodeContext.isUnread) return undefined;
  const outdated = responsesUnderLag(input).filter(({ outdatedFromMs }) => outdatedFromMs <= input.nowMs);
  return outdated.length === 0
    ? undefined
    : input.nowMs - Math.min(...outdated.map(({ requestedMs }) => requestedMs));
};
