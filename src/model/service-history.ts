/** Defines the observations about a service that outlast a process. `config/service-history.ts` stores them. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

export const lastRunSchema = z.object({ node: z.string(), boot: z.string() });
/** The boot of a node in which a service last ran there, without being stopped on purpose afterwards. */
export type LastRun = Shape<typeof lastRunSchema>;

export const serviceHistorySchema = z.object({
  name: z.string(),
  group: z.array(z.string()).optional(),
  lastRuns: z.array(lastRunSchema).optional(),
});
/** The parts of a service's state that are saved for later processes. `group` is that of `Primaries`. */
export type ServiceHistory = Shape<typeof serviceHistorySchema>;
