/** A maintenance window silences the faults of a node or of a service on it, or one failure, for a limited time. */
import * as z from 'zod';
import { mapOf, type Shape, targetSchema } from './schema.ts';

export const maintenanceSchema = z.object({
  target: targetSchema,
  by: z.string(),
  reason: z.string().optional(),
  untilMs: z.number(),
  /** The InvocationIDs of stopped or failed units. The window covers only these, and only until they start again. */
  runs: mapOf(z.string(), z.string()).optional(),
  /** When the stop ended, or began if it is under way. Later starts and failures of its units are not covered. */
  stoppedMs: z.number().optional(),
  /** The kind of cause that the target had. Other kinds are not covered. */
  cause: z.string().optional(),
  /** If set, the window covers only the log lines of these kinds: see `lineKindOf`. */
  lineKinds: z.array(z.string()).optional(),
});
export type Maintenance = Shape<typeof maintenanceSchema>;

export type MaintenanceScope = Pick<Maintenance, 'target' | 'runs' | 'cause' | 'lineKinds'>;

/** A request to begin maintenance for `forMs`. Without `forMs`, the maintenance on these targets ends. */
export type MaintenanceRequest = {
  /** One window is opened for each scope. */
  readonly scopes: readonly MaintenanceScope[];
  readonly forMs?: number;
  readonly reason?: string;
};
