/** Defines what is known about a Docker container beyond the state that it shares with a unit of systemd. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

export const containerSchema = z.object({
  /** The scope in which systemd counts its processes: `docker-ID.scope`. */
  scope: z.string(),
  /** Its Compose project. */
  project: z.string().optional(),
  /** Docker starts it again after a crash. */
  hasRestartPolicy: z.boolean(),
  /** Its policy is `always` or `unless-stopped`, so Docker starts it at a boot, too. */
  startsAtBoot: z.boolean(),
  /** Nothing shows that it is meant to keep running: it has no restart policy, no health check and no published port. */
  mayBeOneOff: z.boolean(),
  /** Set if it has exited with 0 right after its start, although it runs a `server`, or a `shell` without a command. */
  endsByItself: z.enum(['shell', 'server']).optional(),
  hasHealthCheck: z.literal(true).optional(),
  /** Its loopback address leads to itself alone, and not to its node. */
  hasOwnNetwork: z.literal(true).optional(),
  /** A deployment replaces it, or has done so seconds ago, so its ports may be closed. */
  isBeingReplaced: z.literal(true).optional(),
  /** The TCP and UDP ports of the node that it publishes. */
  ports: z.array(z.number()),
  /** Set while Docker calls it unhealthy: the message of its last health check, which may be empty. */
  unhealthy: z.string().optional(),
  /** Why Docker could not start it. */
  error: z.string().optional(),
  /**
   * Set if the container does not serve any of the TCP ports to which Docker forwards. `port` is the first of those,
   * and `other` is the port on which it listens instead. The two are equal if it listens on loopback only.
   */
  unserved: z.object({ port: z.number(), other: z.number().optional() }).optional(),
  /** The node's boot, and the container's last start and end, on the node's wall clock, ms. */
  bootMs: z.number(),
  startedMs: z.number().optional(),
  finishedMs: z.number().optional(),
});
/** All texts are sanitised. */
export type ContainerFacts = Shape<typeof containerSchema>;
