/** The kernel's view of the processes of a node's units, and of the node's connections to other hosts. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const processFaultSchema = z.object({
  unit: z.string(),
  /** The InvocationID of the affected run. */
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
  /** The host's ssh port gave no answer either, so the problem is not limited to one port. */
  isHostSilent: z.literal(true).optional(),
});
export type Endpoint = Shape<typeof endpointSchema>;

export const processStatsSchema = z.object({
  processes: z.array(processFaultSchema),
  /** The node's own IP addresses. */
  addresses: z.array(z.string()),
  /** The IP address from which the node sees the console's ssh connection come. */
  sshClient: z.string().optional(),
  /** The endpoints to which the node's programs try to connect, and get neither an answer nor a refusal. */
  unanswered: z.array(endpointSchema),
  /** The TCP round trip of the node's ssh connections, in whole half seconds; absent below half a second. */
  roundTripMs: z.number().optional(),
});
export type ProcessStats = Shape<typeof processStatsSchema>;
