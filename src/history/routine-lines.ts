/**
 * Leaves routine work out of the list of what is new. A program that saves its data every half hour does so too seldom
 * for the history of its log to know, so the words of the lines decide. Pure.
 */

import { type Outcome, outcomeByWords, outcomeOf } from '../logs/line-outcome.ts';
import { INFO } from '../logs/log-types.ts';
import { isRepeatingLine, type NewsEntry } from './news-entry.ts';
import { isNodeEvent } from './node-events.ts';

/** The lines of one piece of work are at most this far apart, ms. */
const SAME_WORK_MS = 5000;

/** The outcome of an ordinary line that does not repeat; undefined for any other entry. */
const ordinaryOutcome = ({ event, severity, text, atMs }: NewsEntry): Outcome | undefined => {
  if (!isNodeEvent(event) || event.report.line === undefined) return undefined;
  if (severity !== 'info' || isRepeatingLine(event)) return undefined;
  const line = { unit: event.report.unit ?? '', atMs, text, priority: INFO, from: 'unit' } as const;
  // A line about a heartbeat or a health check is chatter, but not if it says that one has failed.
  const withoutIdleTimeout = { ...line, text: text.replaceAll(/\bidle[ _-]time-?out\b/giu, '') };
  return outcomeByWords(withoutIdleTimeout) === 'setback' ? 'setback' : outcomeOf(line, false);
};

/** Drops the lines which say that work has begun or succeeded. Every line of the `suspects` stays. */
export const withoutRoutineLines = <Entry extends NewsEntry>(
  entries: readonly Entry[],
  suspects: ReadonlySet<string>,
): readonly Entry[] => {
  const outcomes = new Map(entries.map((entry) => [entry, ordinaryOutcome(entry)]));
  const successes = entries.filter((entry) => outcomes.get(entry) === 'success');
  const isRoutine = (entry: Entry): boolean => {
    const outcome = outcomes.get(entry);
    if (outcome !== 'neutral') return outcome === 'success' || outcome === 'chatter';
    return successes.some(
      ({ source, atMs }) => source === entry.source && Math.abs(atMs - entry.atMs) < SAME_WORK_MS,
    );
  };
  return entries.filter((entry) => suspects.has(entry.source) || !isRoutine(entry));
};
