/**
 * Converts the times of the requests in one read of an access log to our clock. The logged times cannot be used as
 * they are: a server may hold lines in a buffer, date them by the start of the request, or write them in another time
 * zone. Pure.
 */

import { countOf } from './request-counts.ts';
import { INTERVAL_MS } from './request-series.ts';

/** All times are ms. Those of the log are on the node's wall clock, and 0 where a line has none. */
export type Reading = {
  /**
   * `new`: written since the last reading. `latest`: the end of a log at its first reading. `past`: an older sample.
   */
  readonly age: 'new' | 'latest' | 'past';
  readonly requests: readonly { readonly loggedMs: number; readonly count: number }[];
  /** The time of the last line if that is a request. */
  readonly lastLineMs: number;
  /** When the file was last written; absent for the journal, whose times are those of the writing. */
  readonly writtenMs?: number | undefined;
  /** The time of this reading on the node's wall clock and on ours, and of the reading before on ours. */
  readonly nodeNowMs: number;
  readonly nowMs: number;
  readonly previousMs: number;
};

/** New lines that are no older than this are simply dated by their arrival. */
const FRESH_MS = 3 * INTERVAL_MS;
/** A reading is late if at least this number and this share of its lines are older. */
const LATE = { lines: 2, share: 0.2 };
/** A longer delay would keep a failure on the screen long after its end. */
export const DELAY_MAX_MS = 300_000;

/**
 * Returns the function that converts the time of a line to our clock, where 0 means "at an unknown time in the past",
 * and how long after its request the oldest line has appeared in the log.
 */
export const arrivalOf = (
  reading: Reading,
): { readonly atMsOf: (loggedMs: number) => number; readonly delayMs: number } => {
  const { age, requests, lastLineMs, writtenMs, nodeNowMs, nowMs, previousMs } = reading;
  // The last line was written with the file, whatever time it shows.
  const shiftMs = writtenMs && lastLineMs ? writtenMs - lastLineMs : 0;
  const toOurClock = (loggedMs: number): number =>
    Math.min(nowMs, Math.round(loggedMs + shiftMs + nowMs - nodeNowMs));
  const oldRequests = requests.filter(({ loggedMs }) => loggedMs && nowMs - toOurClock(loggedMs) > FRESH_MS);
  // One slow request that is dated by its start does not make the whole log late.
  const isFresh = countOf(oldRequests) < Math.max(LATE.lines, LATE.share * countOf(requests));
  if (age === 'new' && isFresh) return { atMsOf: () => nowMs, delayMs: 0 };
  const oldestMs = oldRequests.reduce(
    (oldest, { loggedMs }) => Math.min(oldest, toOurClock(loggedMs)),
    nowMs,
  );
  const undatedMs = age === 'new' ? nowMs : 0;
  const isLate = age === 'new' && previousMs - oldestMs > INTERVAL_MS;
  return {
    atMsOf: (loggedMs) => (loggedMs && age !== 'past' ? toOurClock(loggedMs) : undatedMs),
    delayMs: isLate ? Math.min(DELAY_MAX_MS, previousMs - oldestMs + 2 * INTERVAL_MS) : 0,
  };
};
