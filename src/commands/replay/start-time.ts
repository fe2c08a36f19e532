/** Reads `--from`, and finds this time in a recording. */

import type { Recording } from '../../history/recording/reader.ts';
import { lastTimeOfDay, parseClock } from '../../model/text/clock-time.ts';
import { formatDateTime } from '../../model/text/durations.ts';

export type Wrong = { readonly problem: string; readonly remedy: string };

/** A time of day, as it was written and as ms since midnight. */
export type TimeOfDay = { readonly text: string; readonly ofDayMs: number };

export const readFrom = (text: string | undefined): TimeOfDay | Wrong | undefined => {
  if (text === undefined) return undefined;
  const ofDayMs = parseClock(text);
  return ofDayMs === undefined
    ? {
        problem: `--from ${text} is not a time of day`,
        remedy: 'Write hours and minutes, as in --from 03:00',
      }
    : { text, ofDayMs };
};

/** The last time in the recording at which it was `from`; without that, the beginning. */
export const startOf = (
  from: TimeOfDay | undefined,
  recording: Recording,
  utcOffsetMinutes: number,
): number | Wrong => {
  if (from === undefined) return recording.fromMs;
  const span = [recording.fromMs, recording.toMs].map((atMs) => formatDateTime(atMs, utcOffsetMinutes));
  return (
    lastTimeOfDay(from.ofDayMs, recording, utcOffsetMinutes) ?? {
      problem: `--from ${from.text}: nothing was recorded at that time`,
      remedy: `The recording holds ${span.join(' to ')}`,
    }
  );
};
