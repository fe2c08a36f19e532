/** What a node's kernel knows of the processes of its units, and of its connections to other hosts. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const processFaultSchema = z.object({
  unit: z.string(),
  /** The run of the unit that it is about. */
  invocation: z.string().optional(),
  /** `suspended`: stopped by a signal, such as SIGSTOP. `no-files`: it has as many open files as its `limit` allows. */
  fault: z.enum(['suspended', 'no-files']),
  limit: z.number().optional(),
});
/** Why the main process of a unit cannot work, although systemd calls the unit active. */
export type ProcessFault = Shape<typeof processFaultSchema>;

const endpointSchema = z.object({
  host: z.string(),
  port: z.number(),
  /** Its ssh port gave no answer either, so it is not one port that is closed. */
  isHostSilent: z.literal(true).optional(),
});
export type Endpoint = Shape<typeof endpointSchema>;

export const processStatsSchema = z.object({
  processes: z.array(processFaultSchema),
  /** Its own IP addresses. */
  addresses: z.array(z.string()),
  /** Where its programs want to connect, and get neither an answer nor a refusal. */
  unanswered: z.array(endpointSchema),
  /** The TCP round trip of the node's ssh connections, in whole half seconds; absent below half a second. */
  roundTripMs: z.number().optional(),
});
export type ProcessStats = Shape<typeof processStatsSchema>;
