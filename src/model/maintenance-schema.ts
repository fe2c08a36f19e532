/** Maintenance: somebody has said that a node, a service on it, or one failure needs nobody's attention for a time. */
import * as z from 'zod';
import { mapOf, type Shape, targetSchema } from './schema.ts';

export const maintenanceSchema = z.object({
  target: targetSchema,
  by: z.string(),
  reason: z.string().optional(),
  untilMs: z.number(),
  /** The InvocationIDs of a stop or an old failure. Only these units are meant, and only until they are started again. */
  runs: mapOf(z.string(), z.string()).optional(),
  /** When the stop ended, or began if it is under way. What its units do later is not part of it. */
  stoppedMs: z.number().optional(),
  /** The kind of the cause that the target had. No other is covered. */
  cause: z.string().optional(),
});
export type Maintenance = Shape<typeof maintenanceSchema>;

/** What the operator asks for. Without `forMs`, the maintenance on these targets ends. */
export type MaintenanceRequest = {
  /** What each window covers. */
  readonly scopes: readonly Pick<Maintenance, 'target' | 'runs' | 'cause'>[];
  readonly forMs?: number;
  readonly reason?: string;
};
