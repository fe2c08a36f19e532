/** Defines a drain in a plan, and a server that an action has left drained. drain.ts names and describes them. */
import * as z from 'zod';
import { type Shape, targetSchema } from './schema.ts';

const argv = z.array(z.string());

const commonKeys = {
  /** Identifies the server in the audit log, and names it: "web/node02 in haproxy on node01". */
  name: z.string(),
  /** The node on which the commands run. */
  node: z.string(),
  /** An earlier action has left the server drained. This one puts it back, or keeps it out if it is a drain itself. */
  isLeftOver: z.literal(true).optional(),
  /** The audit log has the server as drained, which cannot be checked. The command may report it as out already. */
  isRepeated: z.literal(true).optional(),
};

export const drainSchema = z.discriminatedUnion('kind', [
  z.object({
    ...commonKeys,
    kind: z.literal('haproxy'),
    /** The command that passes its standard input to the runtime API. */
    client: argv,
    backend: z.string(),
    server: z.string(),
    /** A worker from before a reload still runs, and may have requests on the server that nothing counts. */
    hasOldWorker: z.literal(true).optional(),
    /** The server has connections that outlast a drain. The operator accepts with the name that they are cut. */
    hasLastingWork: z.literal(true).optional(),
    /** Clients with a sticky session keep coming to the drained server. */
    hasStickyClients: z.literal(true).optional(),
    /** Only in an undrain: the settings that somebody has made at run time, and that it ends too. */
    ends: z.array(z.enum(['maintenance', 'weight'])).optional(),
  }),
  z.object({ ...commonKeys, kind: z.literal('commands'), run: argv, undo: argv }),
]);
export type Drain = Shape<typeof drainSchema>;
export type HaproxyDrain = Extract<Drain, { readonly kind: 'haproxy' }>;

/** A server that an action has drained and not put back, according to the audit log. */
export const leftDrainedSchema = z.object({
  name: z.string(),
  target: targetSchema,
  /** When the action ended, or else when it began, ms since the epoch. */
  sinceMs: z.number(),
  /** An operator has asked for the drain itself, so only an undrain ends it. */
  isDeliberate: z.literal(true).optional(),
  /** The person who ran the action; absent if that is the operator of this console. */
  by: z.string().optional(),
});
export type LeftDrained = Shape<typeof leftDrainedSchema>;
