/** The facts that are read before and after an action, so that its result can be compared. Times are ms since the epoch. */

import * as z from 'zod';
import { socketSchema } from './diagnostics.ts';
import { errorLogSchema } from './log.ts';
import type { Shape } from './schema.ts';

export const unitInspectionSchema = z.object({
  /** The real names of the units, as in the journal. */
  units: z.array(z.string()),
  /** When the reading began. */
  atMs: z.number(),
  /** The listening sockets of the whole node. Absent if they could not be read, as is `log`. */
  sockets: z.array(socketSchema).optional(),
  log: errorLogSchema.optional(),
  /** The last record of the newest run, if it is an error. */
  lastError: z.object({ invocation: z.string().optional(), message: z.string() }).optional(),
  /** The children that run the main process's program, each with the pids in its arguments, as after HAProxy's `-sf`. */
  workers: z.array(z.object({ pid: z.number(), namedPids: z.array(z.number()) })),
  /** The processes that have no parent in their unit; absent unless they were requested and could be read. */
  topProcesses: z.array(z.object({ unit: z.string(), ageMs: z.number() })).optional(),
});
export type UnitInspection = Shape<typeof unitInspectionSchema>;

export const peerCountSchema = z.object({ service: z.string(), atMs: z.number(), count: z.number() });
/** To how many peers on other nodes the units of a service were connected. */
export type PeerCount = Shape<typeof peerCountSchema>;
