/** Defines what a node reports about its boot beyond the watched units. All texts are sanitised. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const names = z.array(z.string());

const jobSchema = z.object({
  unit: z.string(),
  /** The units after which this one is ordered, and which have a job themselves. */
  after: names,
  /** Set for a job that runs. */
  running: z
    .object({
      /** When it began, on the node's monotonic clock, ms. */
      sinceMs: z.number().optional(),
      description: z.string().optional(),
      /** The command line of its youngest process, without secrets. */
      command: z.string().optional(),
      /** The units whose start one of its processes awaits with systemctl. */
      starts: names,
    })
    .optional(),
});
/** A start job of systemd, with what it waits for. */
export type OrderedJob = Shape<typeof jobSchema>;

export const jobQueueSchema = z.object({
  /** Empty unless some job has been waiting for a while. */
  jobs: z.array(jobSchema),
  /** The network interfaces that are switched on, but have no carrier. */
  unpluggedLinks: names,
});
export type JobQueue = Shape<typeof jobQueueSchema>;

export const cloudInitSchema = z.object({
  /** The first line of the warning with which cloud-init has skipped the user data; absent if it has read them. */
  ignoredUserData: z.string().optional(),
  /** The user data are in the format of another program, such as JSON. */
  mayBeIntended: z.literal(true).optional(),
  /** When cloud-init first ran on this instance, by the node's clock, ms. It repeats its warning at every boot. */
  setUpMs: z.number().optional(),
});
export type CloudInitResult = Shape<typeof cloudInitSchema>;
