/** What the journal of a node reports its units. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

export const logLineSchema = z.object({
  unit: z.string(),
  /** The node's wall clock, ms since the epoch. */
  atMs: z.number(),
  /** syslog: 0 emergency … 3 error, 4 warning, 6 info, 7 debug. */
  priority: z.number(),
  text: z.string(),
  /** `unit`: written by the unit's own processes. `systemd`: written by systemd about the unit. */
  from: z.enum(['unit', 'systemd']),
  invocation: z.string().optional(),
});

export const logSampleSchema = z.object({
  unit: z.string(),
  /** When the node was asked, by our clock. */
  atMs: z.number(),
  /** Hashes of what the unit logged while it was healthy; absent if the journal has no such time. */
  usual: z.array(z.string()).optional(),
  /** Its other warnings and errors since the fault began, and systemd's lines, oldest first. */
  lines: z.array(logLineSchema),
});
/** What the journal reports a unit that has a fault, or of a healthy peer. */
export type LogSample = Shape<typeof logSampleSchema>;
