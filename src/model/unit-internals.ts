/**
 * Defines the state inside a running unit: the roles and faults that its process titles show, and the programs or
 * containers that it manages. systemd reports such a unit as active, whatever happens inside it.
 */
import * as z from 'zod';
import type { Shape } from './schema.ts';
import type { TextSchema, ValueSchemas } from './topology-blocks.ts';

const roleSchema = z.enum(['leader', 'follower', 'candidate']);

export const faultKeys = (text: TextSchema) => ({
  /** One word that names the fault in a table cell and in `status --json`: "lock-wait". */
  kind: text,
  /** The fault in plain words. In a rule, `{match}`, `{other}` and `{pid}` are replaced: see `titleRulesBlock`. */
  message: text,
  /** The effect on users, as a sentence. */
  impact: text.exactOptional(),
  remedy: text,
  /** If another member of the group fails, that member is the cause. */
  causedByPeer: z.boolean().exactOptional(),
  /** The program still serves its clients, so the fault is a warning, and explains no other failure. */
  warning: z.boolean().exactOptional(),
});

/**
 * Builds the schema of the rules for the process titles of a program. `pattern` is the schema of a regular expression.
 */
export const titleRulesBlock = ({ text, shortName, block }: ValueSchemas, pattern: TextSchema) =>
  block({
    /** The name of the processes, as `ps -C` takes it. */
    program: shortName,
    /**
     * The first rule that matches a title gives the role. `candidate` is a replica without a connection to a primary.
     */
    roles: z.array(block({ role: roleSchema, has: pattern })).exactOptional(),
    /** Matches a process that starts when the server becomes a primary, and whose age therefore dates a failover. */
    primary: pattern.exactOptional(),
    /**
     * For replicas that are fed from an archive. The first group of `written` is the last segment that a primary has
     * archived, and that of `awaited` is the one for which a replica waits, both as hexadecimal numbers.
     */
    archive: block({ written: pattern, awaited: pattern }).exactOptional(),
    /**
     * For streaming replicas. The first group of `received` is a position in the WAL, and that of `replaying` the name
     * of a segment. The groups of `sent` are the host of a replica, and the position that was sent to it.
     */
    positions: block({ received: pattern, replaying: pattern, sent: pattern }).exactOptional(),
    /**
     * The first rule that holds for several seconds gives the fault. One process must match `has` all that time,
     * another one must match `with`, and none may match `excludes`. In `message`, `{match}` stands for the first group
     * of `has`, and `{other}` and `{pid}` for the first group and the process of `with`. Nothing else of a title is
     * kept.
     */
    faults: z.array(
      block({
        has: pattern,
        with: pattern.exactOptional(),
        excludes: pattern.exactOptional(),
        /**
         * The rule holds only while it is seen to hold others up. `callers`: slow requests are traced to the service.
         * `anybody`: that, or a second process matches `has`.
         */
        blocks: z.enum(['callers', 'anybody']).exactOptional(),
        /** The rule must hold for this long, in place of the usual time. A console's first reading does not wait for it. */
        afterSeconds: z.number().positive().exactOptional(),
        ...faultKeys(text),
      }),
    ),
  });
export type TitleRules = Shape<ReturnType<typeof titleRulesBlock>>;

/** `sinceMs` is when the fault began, by our clock, ms. `log` is the line that shows it, if a line does. */
export const faultSchema = z.object({
  ...faultKeys(z.string()),
  sinceMs: z.number().optional(),
  log: z.string().optional(),
});
/** A fault inside a unit that runs. */
export type InternalFault = Shape<typeof faultSchema>;

const replaySchema = z.object({ received: z.number(), segment: z.string() });

const positionsSchema = z.object({
  /** When the titles were read, by our clock, ms. */
  atMs: z.number(),
  replay: replaySchema
    .extend({
      /** The size of a segment, once the readings have shown it. */
      segmentBytes: z.number().optional(),
      /** The oldest reading whose received WAL may not have been replayed yet. */
      backlog: replaySchema.extend({ atMs: z.number() }).optional(),
    })
    .optional(),
  /** Read during a backlog: the kernel's letter for the state of the replaying process, and whether a file delays it. */
  process: z.object({ state: z.string(), hasDelaySetting: z.boolean() }).optional(),
  sent: z.array(z.object({ host: z.string(), position: z.number() })).optional(),
});
/** The positions in the WAL that the rule `positions` has found, in bytes. */
export type TitlePositions = Shape<typeof positionsSchema>;

export const titleReadingSchema = z.object({
  unit: z.string(),
  /** The InvocationID of the run that was read. */
  invocation: z.string().optional(),
  role: roleSchema.optional(),
  fault: faultSchema.optional(),
  /** When the process that the rule `primary` matches started, by our clock, ms. It may be a little earlier. */
  primarySinceMs: z.number().optional(),
  /** The segments that the rule `archive` has found. */
  writtenSegment: z.string().optional(),
  awaitedSegment: z.string().optional(),
  positions: positionsSchema.optional(),
  /** The kinds of the logged faults whose `untilTitle` matches. */
  endedFaults: z.array(z.string()).optional(),
});
/** The role and the fault that the rules have found in the process titles of one unit. */
export type TitleReading = Shape<typeof titleReadingSchema>;

export const programSchema = z.object({
  /** The watched unit that runs the program; absent for a container that belongs to none. */
  unit: z.string().optional(),
  name: z.string(),
  /** The first 12 digits of a container's id; absent for other programs. */
  container: z.string().optional(),
  /**
   * - `stopped`: it has ended on request, or for a reason that is not known.
   * - `failed`: it has ended with an error, and its manager does not start it again.
   * - `crashing`: its manager keeps restarting it.
   * - `cycling`: it runs for a while, ends for an unknown reason and is started again, which may be its design.
   * - `unhealthy`: it runs, and fails its own health check.
   * - `none`: this entry stands for no program, but says that its manager has not started any.
   */
  state: z.enum(['none', 'running', 'stopped', 'failed', 'crashing', 'cycling', 'unhealthy']),
  /** How the program last ended: "exit status 3". */
  end: z.string().optional(),
  /** When the state began, by our clock, ms; absent while it runs well. */
  sinceMs: z.number().optional(),
  /** When it last exited with an error, by our clock, ms; absent after a requested stop, and without an exit code. */
  crashedMs: z.number().optional(),
});
/** A program of a process manager such as supervisord, or a container. */
export type Program = Shape<typeof programSchema>;

/** The container whose health podman checks with this transient unit, as 12 digits; undefined for any other unit. */
export const checkedContainer = (unit: string): string | undefined =>
  /^([0-9a-f]{12})[0-9a-f]{52}(?:-[0-9a-f]{1,16})?\.service$/u.exec(unit)?.[1];
