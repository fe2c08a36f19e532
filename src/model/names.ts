/** What a node's own resolver does with the names that matter there, and which of its name servers answer. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const flag = z.literal(true).optional();

const lookupSchema = z.object({
  name: z.string(),
  /** `slow`: the lookup had not ended at its time limit. */
  outcome: z.enum(['found', 'missing', 'slow']),
  /** The node that has this name. */
  node: z.string().optional(),
  /** A unit whose configuration has this name. */
  unit: z.string().optional(),
  isInHostsFile: flag,
  /** The lookup fails, but an earlier one has succeeded: the console's, or the one without which `unit` cannot start. */
  wasFound: flag,
});
export type Lookup = Shape<typeof lookupSchema>;

const nameServerSchema = z.object({
  address: z.string(),
  /** Whether it gives any answer, even a refusal. Absent if it could not be asked. */
  answers: z.boolean().optional(),
  /** Programs do not ask it themselves: systemd-resolved passes their queries on to it. */
  isUpstream: flag,
});
export type NameServer = Shape<typeof nameServerSchema>;

export const namesSchema = z.object({
  /** When the node was last read in full, by our clock. */
  atMs: z.number(),
  /** When a name or a server last began to fail, by our clock; the console's start if the first reading showed it. */
  sinceMs: z.number(),
  lookups: z.array(lookupSchema),
  /** Empty if the node does not use DNS. */
  servers: z.array(nameServerSchema),
  /** Some name server of the node has answered the console, now or earlier. */
  hasAnswered: flag,
  /** /etc/resolv.conf was changed after the boot had ended. */
  isReconfigured: flag,
});
export type NodeNames = Shape<typeof namesSchema>;
