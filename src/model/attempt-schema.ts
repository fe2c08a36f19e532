/** What the diagnosis learns from the audit log about earlier actions. */
import * as z from 'zod';
import { mapOf, type Shape, targetSchema } from './schema.ts';

/** A start, restart, rerun or bring-up that an operator ran, and that did not work. */
export const failedAttemptSchema = z.object({
  target: targetSchema,
  /** When the action began and ended, ms since the epoch. */
  beganMs: z.number(),
  endedMs: z.number(),
  /** The recorded result: "failed, exit 3". */
  result: z.string(),
  /** The units that the action was to start, each with the InvocationID that it had before; empty if it had none. */
  before: mapOf(z.string(), z.string()),
});
export type FailedAttempt = Shape<typeof failedAttemptSchema>;

/** A reload that systemd took for a success, although the program rejected its configuration. */
export const failedReloadSchema = z.object({
  unit: z.string(),
  /** The InvocationID of the run that was reloaded. */
  invocation: z.string(),
  /** When the action ended, ms since the epoch. */
  endedMs: z.number(),
  /** The recorded result, which quotes the program's error. */
  result: z.string(),
});
export type FailedReload = Shape<typeof failedReloadSchema>;

/** The last reload or restart, through plasmatop, of a unit that worked until then. */
export const appliedChangeSchema = z.object({
  unit: z.string(),
  verb: z.enum(['reload', 'restart']),
  /** The operator's account. */
  by: z.string(),
  /** The files that the unit had not read before. Empty if none is known. */
  paths: z.array(z.string()),
  /** When the action began and ended, ms since the epoch. It has no end while it is being verified. */
  beganMs: z.number(),
  endedMs: z.number().optional(),
});
export type AppliedChange = Shape<typeof appliedChangeSchema>;

/** A reboot through plasmatop that has no result yet. */
export const ownRebootSchema = z.object({ by: z.string(), sinceMs: z.number() });
export type OwnReboot = Shape<typeof ownRebootSchema>;
