/**
 * Defines the lines of a log that `known/` gives a meaning: a fault, its end, or a step in the life of a replica. They
 * count at any level, and however long the log has had them.
 */
import * as z from 'zod';
import type { Shape } from './schema.ts';
import type { TextSchema, ValueSchemas } from './topology-blocks.ts';
import { faultKeys, faultSchema } from './unit-internals.ts';

/** Builds the schema of the rules. `pattern` is the schema of a regular expression, and `duration` that of a time. */
export const lineRulesBlock = <Duration extends z.ZodType>(
  { text, block }: ValueSchemas,
  pattern: TextSchema,
  duration: Duration,
) =>
  block({
    /** Matches the lines that only quote a client, and therefore mean nothing. */
    excludes: pattern.exactOptional(),
    /** Each rule is a fault from a line that matches `has`, until the unit restarts or another key ends it. */
    faults: z
      .array(
        block({
          has: pattern,
          /** A later line that matches this ends the fault. */
          until: pattern.exactOptional(),
          /** The fault is over while the title of a process matches this. It needs the key `titles`. */
          untilTitle: pattern.exactOptional(),
          /** The fault ends this long after its last line. Without `until`, the default is 10 minutes. */
          lasts: duration.exactOptional(),
          ...faultKeys(text),
        }),
      )
      .exactOptional(),
    /** The lines with which a replica of PostgreSQL reports its life. */
    replica: block({
      /** The server starts as a replica. */
      begins: pattern,
      /** The server restores a backup, so it becomes a primary without replacing one. */
      restores: pattern,
      /** The server has, or has had, a connection to a primary. */
      follows: pattern,
      /** A stream begins at the start of a WAL segment. The first group is that position. */
      streams: pattern,
      /** The primary cannot be reached. The first group is its host. */
      upstream: pattern,
      promoted: pattern,
      paused: pattern,
      /** The delay of the replay has changed. The first group matches only if there is a delay now. */
      delay: pattern,
    }).exactOptional(),
  });
export type LineRules = Shape<ReturnType<typeof lineRulesBlock<z.ZodNumber>>>;

const replicaLogSchema = z.object({
  /** The server was promoted while it followed a primary. `upstream` is that primary's host, if the log names it. */
  promotion: z.object({ atMs: z.number(), upstream: z.string().optional() }).optional(),
  /** When the server last started as a replica, or restored a backup. */
  recoveredAtMs: z.number().optional(),
  /** The position at which the last stream began: "0/3000000". */
  streamStart: z.string().optional(),
  /** The log reaches back to the start of the present run. */
  isComplete: z.boolean().optional(),
  /** The replay was paused in the present run. No line says when it resumes. */
  wasPaused: z.boolean().optional(),
  isDelayed: z.boolean().optional(),
});
export type ReplicaLog = Shape<typeof replicaLogSchema>;

export const knownLinesSchema = z.object({
  unit: z.string(),
  invocation: z.string().optional(),
  faults: z.array(faultSchema),
  replica: replicaLogSchema.optional(),
});
/** What the known lines in the log of one running unit say. Its times are by our clock. */
export type KnownLines = Shape<typeof knownLinesSchema>;

/** Every pattern that gives a line a meaning. */
export const patternsOf = ({ faults = [], replica }: LineRules): readonly string[] => [
  ...faults.flatMap(({ has, until }) => (until === undefined ? [has] : [has, until])),
  ...Object.values(replica ?? {}),
];
