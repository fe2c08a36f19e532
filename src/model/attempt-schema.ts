/** A failed attempt is a start, restart, rerun or bring-up that an operator ran, and that did not work. */
import * as z from 'zod';
import { mapOf, type Shape, targetSchema } from './schema.ts';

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
