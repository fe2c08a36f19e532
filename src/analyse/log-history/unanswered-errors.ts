/**
 * Finds the new errors after which a log shows no more work. A quiet program may report a lasting fault only once, or
 * once a minute, which is too rare for `repeating-errors.ts`. Times are on the node's wall clock, ms. Pure.
 */

import { blamesPeer, isAboutRequest, reportsFailure } from '../../logs/error-line.ts';
import { outcomeOf } from '../../logs/line-outcome.ts';
import { RELAPSE_WINDOW_MS } from '../../model/incident.ts';
import type { Bin } from '../episodes.ts';
import type { Kind } from './kinds.ts';

/** A kind of line with its episodes, oldest first. */
export type DatedKind = { readonly kind: Kind; readonly episodes: readonly Bin[] };

/** The log must have had other lines this long before the error, or the error may be part of a start, ms. */
const MIN_PAST_MS = 45_000;
/** The program has this long to go on with its work, ms. */
const ANSWER_MS = 15_000;
/** The lines within this time after an error belong to it, ms. */
const SAME_EVENT_MS = 2000;
/**
 * An error that has not come back for this long is only in the list of what is new, ms. An incident is remembered as
 * long, and accounts for the errors of its time.
 */
const LASTS_MS = RELAPSE_WINDOW_MS;

/** An error with more lines has been judged by its rate, and has ended if it no longer repeats. */
const MAX_LINES = 5;

/** Names one connection by its address and port, a client as mail servers do, or a process that may have ended since. */
const PASSING_SUBJECT =
  /(?:\d\.\d{1,3}|\]):\d{5}\b|\w\[(?:\d{1,3}\.\d|[\da-f]{0,4}:[\da-f]{0,4}:)|\/proc\/\d{1,9}\//u;

/** An error about a peer ends with that peer's repair, and one about a request concerns only its client. */
const isOwnError = ({ quote, isError }: Kind): boolean =>
  reportsFailure(quote) &&
  outcomeOf(quote, isError) === 'error' &&
  !blamesPeer(quote) &&
  !isAboutRequest(quote.text) &&
  !PASSING_SUBJECT.test(quote.text);

/** When the error was last logged; undefined unless it is the first of its kind, and no work has followed it. */
export const unansweredMsOf = (
  { kind, episodes }: DatedKind,
  siblings: readonly DatedKind[],
  nowMs: number,
): number | undefined => {
  const [episode] = episodes;
  if (episode === undefined || episodes.length > 1 || episode.count > MAX_LINES) return undefined;
  const { fromMs, toMs } = episode;
  if (nowMs - fromMs < ANSWER_MS || nowMs - toMs > LASTS_MS || !isOwnError(kind)) return undefined;
  const beganMs = (other: DatedKind): number => other.episodes[0]?.fromMs ?? Infinity;
  const endedMs = (other: DatedKind): number => other.episodes.at(-1)?.toMs ?? 0;
  const isAnswer = (other: DatedKind): boolean =>
    !other.kind.isError &&
    ((beganMs(other) < fromMs && endedMs(other) > toMs + SAME_EVENT_MS) ||
      (endedMs(other) > toMs && outcomeOf(other.kind.quote, false) === 'success'));
  // A failed connection may log several errors, of which only one names the client.
  const isOfSameClient = (other: DatedKind): boolean =>
    other.kind.isError &&
    Math.abs(endedMs(other) - toMs) <= SAME_EVENT_MS &&
    PASSING_SUBJECT.test(other.kind.quote.text);
  const hasPast = siblings.some((other) => fromMs - beganMs(other) >= MIN_PAST_MS);
  return hasPast && !siblings.some(isAnswer) && !siblings.some(isOfSameClient) ? toMs : undefined;
};
