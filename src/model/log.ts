/** The schemas of the log lines of units, and of the samples and repeating errors that are derived from them. */
import * as z from 'zod';
import { lostSuccessSchema } from './lost-success.ts';
import type { Shape } from './schema.ts';

export const logLineSchema = z.object({
  unit: z.string(),
  /** The node's wall clock, ms since the epoch. */
  atMs: z.number(),
  /** syslog: 0 emergency … 3 error, 4 warning, 6 info, 7 debug. */
  priority: z.number(),
  text: z.string(),
  /** `unit`: written by the unit's own processes. `systemd`: written by systemd about the unit. */
  from: z.enum(['unit', 'systemd']),
  invocation: z.string().optional(),
  /** Only for systemd's lines: the node's monotonic clock, ms. The wall clock is often set during a first boot. */
  monotonicMs: z.number().optional(),
  /** The path of the log file, unless the line is from the journal. */
  file: z.string().optional(),
});

export const logSampleSchema = z.object({
  unit: z.string(),
  /** When the node was asked, by our clock. */
  atMs: z.number(),
  /** Hashes of the lines that the unit logged while healthy; absent if the journal covers no healthy period. */
  usual: z.array(z.string()).optional(),
  /** Hashes of the errors among them that the unit's good starts have had. */
  ofGoodStarts: z.array(z.string()).optional(),
  /** The time of the first journal line of the unit's oldest run that worked, by our clock. */
  workedAtMs: z.number().optional(),
  /** The unit's unusual warnings and errors since the fault began, and systemd's lines, oldest first. */
  lines: z.array(logLineSchema),
});
/** An excerpt of the journal of a faulty unit, or of a healthy peer for comparison. */
export type LogSample = Shape<typeof logSampleSchema>;

const repeatingErrorSchema = logLineSchema
  .pick({ unit: true, text: true, priority: true, invocation: true })
  .extend({
    /** When the error's current episode began, by our clock. */
    sinceMs: z.number(),
    perMinute: z.number(),
    /** False if the unit's log does not go back far enough to prove that the error is new. */
    isNew: z.boolean(),
    /** Only in older recordings: a line that the unit used to log steadily stopped when this error began. */
    hasReplacedUsual: z.boolean().optional(),
  });
/** An error that a unit logs repeatedly, with one example line. */
export type RepeatingError = Shape<typeof repeatingErrorSchema>;

const errorPatternSchema = logLineSchema.pick({ unit: true, text: true }).extend({
  count: z.number(),
  /** The record is an error by its level or its text, and does not merely have a word such as "timeout". */
  isDefinite: z.boolean().optional(),
  /** The first and the last record that was read, by our clock. */
  firstMs: z.number(),
  lastMs: z.number(),
  /** Set if the error has ended and returned: when it last did so, by our clock, and its count since then. */
  resumed: z.object({ atMs: z.number(), count: z.number() }).optional(),
});
/** The error records of one log that differ only in their numbers and names. `text` is the message of one of them. */
export type ErrorPattern = Shape<typeof errorPatternSchema>;

export const errorLogSchema = z.object({ errors: z.array(errorPatternSchema), lastLineMs: z.number() });
/** The kinds of errors in one reading of a log, and the time of its last line. All times are by the node's clock. */
export type ErrorLog = Shape<typeof errorLogSchema>;

const newLineSchema = logLineSchema.pick({ unit: true, priority: true, file: true }).extend({
  /** When the first line of the kind was logged, by our clock. */
  atMs: z.number(),
  /** The message of that line, without what identifies a client. */
  text: z.string(),
  /** A large count is rounded down, so that a steady line does not change the facts all the time. */
  count: z.number(),
  /** The line is still logged again and again. */
  isRepeating: z.boolean().optional(),
  /** Set for an error after which the log shows no more work: when it was last logged, by our clock. */
  unansweredMs: z.number().optional(),
});
/** A kind of line that a unit has not logged before. */
export type NewLine = Shape<typeof newLineSchema>;

export const logErrorsSchema = z.object({
  errors: z.array(repeatingErrorSchema),
  /** Oldest first. Absent if there are none. */
  newLines: z.array(newLineSchema).optional(),
  /**
   * When the journal last showed a call of sudo, or a start or stop of a service, by our clock; 0 if it has none. Absent
   * unless the whole journal is read.
   */
  lastCommandMs: z.number().optional(),
  /** All recent errors, also the usual ones. Absent if there are none. */
  patterns: z.array(errorPatternSchema).optional(),
  /** The logs whose usual lines of success have stopped or become rare. Absent if there are none. */
  lostSuccesses: z.array(lostSuccessSchema).optional(),
  /** The units whose steady flow of lines has stopped at `sinceMs`. Recordings omit `text`, which is the last line. */
  silences: z
    .array(
      logLineSchema
        .pick({ unit: true, invocation: true })
        .extend({ sinceMs: z.number(), flowBeganMs: z.number().optional(), text: z.string().optional() }),
    )
    .optional(),
});
