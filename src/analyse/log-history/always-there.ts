/**
 * Recognises the kinds of lines that only read like errors: they are as old as their log, and the unit does its work
 * beside them. An old error without that work may be a program that has never worked. Pure.
 */

import { blamesPeer, severityOf } from '../../logs/error-line.ts';
import { WARNING } from '../../logs/log-types.ts';
import { UNUSUAL_FACTOR } from '../baseline.ts';
import { type Coverage, countOf, SILENCE } from '../episodes.ts';
import { binsOf, familyOf, type LoggedKind } from '../line-flows.ts';
import { countWithin, firstMsOf, lastMsOf } from '../line-rates.ts';

/** Fewer lines show no habit. */
const MIN_LINES = 5;
/** The first clients of a program come this soon after its first line, ms. */
const BEGINNING_MS = 15_000;
/** The most lines of the kind for each line of work. A program may log that a job is done although it has failed. */
const MAX_SHARE = 0.75;
/** Beside these words, only a line that says so shows a success. */
const FAILED_WORK = /\b(?:error|fail|fatal|cannot|can't|could ?n[o']t|unable|denied)/iu;

/** Whether a kind that reads like an error is none. `all` are the kinds of its log, which is known for `past`. */
export const hasAlwaysBeenThere = (kind: LoggedKind, all: readonly LoggedKind[], past: Coverage): boolean => {
  const { bins, line, isError } = kind;
  const count = isError ? countOf(bins) : 0;
  if (count < MIN_LINES) return false;
  const [firstMs, lastMs] = [firstMsOf(bins), lastMsOf(bins)];
  const meanPauseMs = (lastMs - firstMs) / count;
  const isAsOldAsLog = firstMs - past.fromMs <= Math.max(BEGINNING_MS, UNUSUAL_FACTOR * meanPauseMs);
  // A stated level is the program's own verdict, and a peer that never answers may cost work that the log does not show.
  if (!isAsOldAsLog || severityOf(line) <= WARNING || blamesPeer(line)) return false;
  const outcomes = FAILED_WORK.test(line.text) ? ['success'] : ['success', 'neutral'];
  const work = binsOf(all.filter((other) => outcomes.includes(familyOf(other).outcome)));
  const recentMs = lastMs - Math.max(SILENCE.maxMs, MIN_LINES * meanPauseMs);
  return countWithin(bins, recentMs, Infinity) <= MAX_SHARE * countWithin(work, recentMs, Infinity);
};
