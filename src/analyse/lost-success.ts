/**
 * Decides whether the usual lines of success have stopped in one log. That is how a service without an access log shows
 * its impact. Times are on the node's wall clock, ms. Pure.
 */

import { levelOf } from '../logs/error-line.ts';
import { WARNING } from '../logs/log-types.ts';
import type { LostSuccess } from '../model/lost-success.ts';
import type { LogLine } from '../model/observation.ts';
import { type Bin, type Coverage, countOf, unusualEpisode } from './episodes.ts';

/** One kind of line of a log: when it was logged, the line that represents it, and whether it reports a failure. */
export type LoggedKind = { readonly bins: readonly Bin[]; readonly line: LogLine; readonly isError: boolean };

/** A line is steady after `bins` bins, and has stopped after `pauses` average pauses, but not before `minMs`. */
const STEADY_LINE = { bins: 10, pauses: 10, minMs: 20_000 };

/** Whether a steady line, which was at least a quarter of the ordinary ones, has been missing since about `sinceMs`. */
const hasUsualStopped = (ordinary: readonly LoggedKind[], sinceMs: number, nowMs: number): boolean => {
  const histograms = ordinary.map(({ bins }) => bins);
  const steadyHistograms = histograms.filter(
    (bins) => bins.length >= STEADY_LINE.bins && countOf(bins) >= countOf(histograms.flat()) / 4,
  );
  return steadyHistograms.some((bins) => {
    const firstMs = bins[0]?.fromMs ?? 0;
    const lastMs = bins.at(-1)?.toMs ?? 0;
    const silenceMs = Math.max(STEADY_LINE.minMs, (STEADY_LINE.pauses * (lastMs - firstMs)) / countOf(bins));
    return Math.abs(sinceMs - lastMs) < silenceMs / 2 && nowMs - lastMs > silenceMs;
  });
};

/** Whether the older lines of a log are worth reading, because its recent ones may have replaced its usual ones. */
export const mayHaveLostSuccess = (kinds: readonly LoggedKind[], nowMs: number): boolean =>
  kinds.some(
    ({ bins, isError }) => isError && countOf(bins.filter(({ toMs }) => nowMs - toMs < 180_000)) > 2,
  );

/**
 * The loss of success that a log shows at `nowMs`; usually undefined. `kinds` has each line of the log once, at any
 * level and including successful requests. `past` is undefined while only the recent lines have been read. The texts
 * of the result are redacted, and `sinceMs` is its only point in time.
 */
export const lostSuccessOf = (
  kinds: readonly LoggedKind[],
  past: Coverage | undefined,
  nowMs: number,
): LostSuccess | undefined => {
  if (past === undefined) return undefined;
  const ordinary = kinds.filter(({ isError }) => !isError);
  // A new release may only have changed the wording of its usual lines.
  const isReworded = ordinary.some(
    ({ bins, line }) => unusualEpisode(bins, past, nowMs)?.isNew && levelOf(line.text) !== WARNING,
  );
  if (isReworded) return undefined;
  for (const { bins, line, isError } of kinds) {
    const episode = isError ? unusualEpisode(bins, past, nowMs) : undefined;
    if (episode && hasUsualStopped(ordinary, episode.fromMs, nowMs))
      return { unit: line.unit, sinceMs: episode.fromMs };
  }
  return undefined;
};
