/** Lists the errors of a log with their counts and times, and selects those that are new since a moment. Pure. */

import { isError } from '../../logs/error-line.ts';
import { redactLogLine } from '../../logs/file-lines.ts';
import { templateOf } from '../../logs/line-kind.ts';
import { messageOf } from '../../logs/message.ts';
import type { ErrorLog, ErrorPattern } from '../../model/log.ts';
import type { LogLine } from '../../model/observation.ts';
import { type Bin, countOf } from '../episodes.ts';
import { historyOfLines } from './history.ts';
import { episodesIn, isRoutine } from './kinds.ts';
import { type Series, seriesOf } from './watched-logs.ts';

/** An error that has not been logged for this long has ended, ms. */
export const ENDED_MS = 30_000;

/** When an error returned after it had last ended, and its count since then; undefined if it has never ended. */
const resumptionIn = (bins: readonly Bin[]): ErrorPattern['resumed'] => {
  const index = bins.findLastIndex(({ fromMs }, at) => fromMs - (bins[at - 1]?.toMs ?? fromMs) > ENDED_MS);
  const first = bins[index];
  return first && { atMs: first.fromMs, count: countOf(bins.slice(index)) };
};

/** A routine error is as old as its first episode, even if only its latest lines were read one by one. */
export const errorPatternOf = ({ kinds, bins, line }: Series): ErrorPattern => {
  const { unit, text } = redactLogLine(line);
  const episodes = episodesIn(kinds);
  const resumed = resumptionIn(bins);
  return {
    unit,
    text: messageOf(text),
    count: countOf(bins),
    ...(isError(line) && { isDefinite: true }),
    firstMs: (isRoutine(episodes) ? episodes : bins)[0]?.fromMs ?? 0,
    lastMs: bins.at(-1)?.toMs ?? 0,
    ...(resumed && { resumed }),
  };
};

/** The kinds of errors in these lines, which come oldest first, and the time of the last line. */
export const errorLogOf = (lines: readonly LogLine[]): ErrorLog => ({
  errors: [...historyOfLines(lines).kinds.values()]
    .filter((kind) => kind.isError)
    .map((kind) => errorPatternOf(seriesOf([kind]))),
  lastLineMs: lines.at(-1)?.atMs ?? 0,
});

/**
 * The kinds of errors that are new since `sinceMs`, each with its count since then. An error that had ended and has
 * returned is new, too, and has the field `resumed`. Only the end of a long log is read, so the kinds that an earlier
 * reading has shown are passed as `known`.
 */
export const errorsSince = (
  errors: readonly ErrorPattern[],
  sinceMs: number,
  known: readonly ErrorPattern[] = [],
): readonly ErrorPattern[] => {
  const knownTemplates = new Set(known.map(({ text }) => templateOf(text)));
  return errors.flatMap(({ resumed, ...error }): ErrorPattern | [] => {
    if (error.firstMs >= sinceMs && !knownTemplates.has(templateOf(error.text))) return error;
    return resumed && resumed.atMs >= sinceMs ? { ...error, resumed, count: resumed.count } : [];
  });
};

/** The errors that are in the log `after`, and were never logged `before`. */
export const firstErrorsBetween = (before: ErrorLog, after: ErrorLog): readonly ErrorPattern[] =>
  errorsSince(after.errors, before.lastLineMs + 1, before.errors).filter(({ resumed }) => !resumed);
