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
