/**
 * Finds the errors that a log has again and again at an unusual rate, and the steady flows of lines that have stopped.
 * Times are on the node's wall clock, ms. Pure.
 */

import { ACCESS_STATUS } from '../../logs/error-line.ts';
import { redactLogLine } from '../../logs/file-lines.ts';
import type { RepeatingError } from '../../model/log.ts';
import type { LogLine } from '../../model/observation.ts';
import { type Bin, countOf, type Episode, hasFlowStopped, SILENCE, unusualEpisode } from '../episodes.ts';
import { lastMsOf } from './kinds.ts';
import { errorSeriesOf, type WatchedLog } from './watched-logs.ts';

/** A steady flow of lines has not stopped before a silence of this length, ms. */
const MIN_SILENCE_MS = 20_000;

/** Whether an error has occurred several times lately. Then its past is worth reading. */
export const mayRepeat = (log: WatchedLog, nowMs: number): boolean =>
  [log.firstErrors, ...errorSeriesOf(log).map(({ bins }) => bins)].some(
    (bins) => countOf(bins.filter(({ toMs }) => nowMs - toMs < SILENCE.maxMs)) > 2,
  );

type ErrorEpisode = Episode & { readonly line: LogLine };

const firstMsOf = (bins: readonly Bin[]): number => bins[0]?.fromMs ?? 0;

/** A stream of errors of which no two are alike. Its quote changes rarely, so that the screen does not flicker. */
const dissimilarErrors = (log: WatchedLog, nowMs: number): readonly ErrorEpisode[] => {
  const episode = log.past && unusualEpisode(log.firstErrors, log.past, nowMs, true);
  if (episode === undefined) return [];
  const quotedFromMs = episode.toMs - ((episode.toMs - episode.fromMs) % SILENCE.minMs);
  const quoted = errorSeriesOf(log)
    .toSorted((one, other) => firstMsOf(one.bins) - firstMsOf(other.bins))
    .find(({ bins }) => firstMsOf(bins) >= quotedFromMs);
  return quoted ? [{ ...episode, line: quoted.line }] : [];
};

/** The unusual errors that repeat at `nowMs`, in the order in which they began. Empty until the past has been read. */
export const repeatingErrors = (log: WatchedLog, nowMs: number): readonly RepeatingError[] => {
  const { past } = log;
  if (past === undefined) return [];
  const episodes = [
    ...dissimilarErrors(log, nowMs),
    ...errorSeriesOf(log).flatMap(({ bins, line }) => {
      const episode = unusualEpisode(bins, past, nowMs);
      return episode ? { ...episode, line } : [];
    }),
  ];
  // An overdue error has ended if another one has begun since its last line. Otherwise it would hide that one.
  const newestStartMs = Math.max(...episodes.map(({ fromMs }) => fromMs));
  return episodes
    .filter(({ toMs, silenceMs }) => toMs >= newestStartMs || nowMs - toMs <= silenceMs / 2)
    .toSorted((one, other) => one.fromMs - other.fromMs)
    .map(({ line, isNew, fromMs, perMinute }) => {
      const { unit, text, priority, invocation } = redactLogLine(line);
      // Rounding to one significant digit keeps the displayed rate stable.
      const rate = Math.max(1, Number(perMinute.toPrecision(1)));
      return { unit, text, priority, invocation, isNew, sinceMs: fromMs, perMinute: rate };
    });
};

/**
 * The last line of a log whose steady flow of ordinary lines has stopped, with nothing in its place, and when that flow
 * began; usually undefined.
 */
export const lineBeforeSilence = (
  { series, lastLine }: WatchedLog,
  nowMs: number,
): (LogLine & { readonly flowBeganMs: number }) | undefined => {
  // Requests are counted elsewhere, and are never quoted.
  if (lastLine === undefined || ACCESS_STATUS.test(lastLine.text) || nowMs - lastLine.atMs < MIN_SILENCE_MS)
    return undefined;
  const beginnings = series
    .filter((one) => !one.isError && lastLine.atMs - lastMsOf(one) < MIN_SILENCE_MS)
    .filter(({ bins }) => hasFlowStopped(bins, nowMs))
    .map(({ bins }) => firstMsOf(bins));
  return beginnings.length > 0
    ? { ...redactLogLine(lastLine), flowBeganMs: Math.min(...beginnings) }
    : undefined;
};
