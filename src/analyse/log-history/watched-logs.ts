/**
 * Presents the history by service and by file, for the queries about rates. The journals of one service, such as those
 * of its workers, count together, and so do kinds that begin alike, because the names of users and files make their
 * ends differ. Times are on the node's wall clock, ms.
 */

import type { Group } from '../../model/collections.ts';
import { groupsOf } from '../../model/collections.ts';
import type { LogLine } from '../../model/observation.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { type Bin, type Coverage, mergeBins, SILENCE } from '../episodes.ts';
import { hasAlwaysBeenThere } from './always-there.ts';
import type { Log, LogHistory } from './history.ts';
import { type Kind, lastMsOf } from './kinds.ts';

/** The kinds that begin with the same words, the times of their lines, and the line that represents them. */
export type Series = {
  readonly kinds: Group<Kind>;
  readonly bins: readonly Bin[];
  readonly line: LogLine;
  /** The lines read like errors, and their past does not speak against that. */
  readonly isError: boolean;
};

export type WatchedLog = {
  /** The path of the file, or the main unit of the service. */
  readonly name: string;
  readonly isFile: boolean;
  /** Absent until the past has been read. */
  readonly past: Coverage | undefined;
  /** The most recently logged last. */
  readonly series: readonly Series[];
  /** The times of the errors that were like no earlier one. */
  readonly firstErrors: readonly Bin[];
  readonly lastLine: LogLine | undefined;
};

/** Since when a kind has been logged without a silence. */
const steadySinceMs = ({ bins }: Kind): number =>
  bins.findLast(({ fromMs }, index) => fromMs - (bins[index - 1]?.toMs ?? -Infinity) > SILENCE.minMs)
    ?.fromMs ?? 0;

/** Of the kinds that the newest run still logs, the oldest is quoted, so that the screen does not flicker. */
const quoteOf = (kinds: Group<Kind>): LogLine => {
  const [newest = kinds[0]] = sortByScores(kinds, (kind) => [lastMsOf(kind)]);
  const current = kinds.filter(
    (kind) =>
      lastMsOf(newest) - lastMsOf(kind) <= SILENCE.minMs && kind.quote.invocation === newest.quote.invocation,
  );
  const [oldest = newest] = sortByScores(current, (kind) => [-steadySinceMs(kind)]);
  return oldest.quote;
};

export const seriesOf = (kinds: Group<Kind>): Series => {
  const [{ bins, quote, isError }] = kinds;
  if (kinds.length === 1) return { kinds, bins, line: quote, isError };
  return { kinds, bins: mergeBins(kinds.map((kind) => kind.bins)), line: quoteOf(kinds), isError };
};

const watchedLogOf = (logs: Group<Log>): WatchedLog => {
  const kinds = logs.flatMap((log) => [...log.kinds.values()]).filter(({ bins }) => bins.length > 0);
  const past = logs.find((log) => log.past)?.past;
  const series = groupsOf(kinds, ({ stemId }) => stemId)
    .map(seriesOf)
    .toSorted((one, other) => lastMsOf(one) - lastMsOf(other));
  return {
    name: logs[0].watchedAs ?? '',
    isFile: logs[0].isFile,
    past,
    series: series.map((one) =>
      past && hasAlwaysBeenThere(one, series, past) ? { ...one, isError: false } : one,
    ),
    firstErrors: mergeBins(logs.map(({ firstErrors }) => firstErrors)),
    lastLine: sortByScores(logs, ({ lastLine }) => [lastLine?.atMs ?? 0])[0]?.lastLine,
  };
};

/** The watched journals and then the watched files, each in the order of their names. */
export const watchedLogsOf = ({ logs }: LogHistory): readonly WatchedLog[] =>
  groupsOf(
    [...logs.values()].filter(({ watchedAs }) => watchedAs !== undefined),
    ({ watchedAs = '' }) => watchedAs,
  )
    .map(watchedLogOf)
    .toSorted((one, other) => Number(one.isFile) - Number(other.isFile) || (one.name < other.name ? -1 : 1));

export const errorSeriesOf = ({ series }: WatchedLog): readonly Series[] =>
  series.filter(({ isError }) => isError);

/** When the latest error was logged; -Infinity if there was none. */
export const lastErrorMs = (log: WatchedLog): number => Math.max(...errorSeriesOf(log).map(lastMsOf));
