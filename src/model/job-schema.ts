/**
 * The schemas of scheduled jobs, which a timer or cron starts, and of their runs. They are unrelated to the jobs in
 * systemd's queue. Times are by our clock, ms since the epoch.
 */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const runSchema = z.object({
  /** When the run began (cron) or ended (a timer). */
  atMs: z.number(),
  /** `ran`: the run has ended, and its exit status was not logged, or is belied by its `error`. */
  outcome: z.enum(['ok', 'ran', 'running', 'failed', 'skipped']),
  /** How a failed run has ended, in the terms of `UnitEnd`. */
  end: z
    .object({ result: z.string(), exitCode: z.number().optional(), execMainCode: z.number().optional() })
    .optional(),
  /** For a run of a timer: its InvocationID, and the error that it has logged. */
  invocation: z.string().optional(),
  error: z.string().optional(),
  /** What has skipped the run, such as `ConditionPathExists=/mnt/usb`. */
  condition: z.string().optional(),
  /** For a timer: the boot id without dashes, and the time on the node's monotonic clock, ms. */
  boot: z.string().optional(),
  monotonicMs: z.number().optional(),
});
export type JobRun = Shape<typeof runSchema>;

const outputSchema = z.object({
  path: z.string(),
  /** The error that the last run has written to the file. */
  error: z.string().optional(),
  isUnreadable: z.literal(true).optional(),
});
/** The file to which a command of cron redirects its output. */
export type JobOutput = Shape<typeof outputSchema>;

const jobSchema = z.object({
  name: z.string(),
  /** The timer, or the path of the crontab. Absent for a job that is known only from cron's log. */
  source: z.string().optional(),
  schedule: z.string().optional(),
  /** The job has come with a package. */
  isPackaged: z.literal(true).optional(),
  /** The latest runs, the newest first. An older success is kept, too. */
  runs: z.array(runSchema),
  /** Set for the job of a timer. `isStopped`: the timer is enabled, but not active. */
  timer: z.object({ unit: z.string(), isStopped: z.literal(true).optional() }).optional(),
  /** Set for a job of cron. */
  cron: z
    .object({
      user: z.string(),
      /** The command, in which only harmless arguments are left. */
      command: z.string(),
      /** The command begins with a test, so that exit status 1 may only mean that there was nothing to do. */
      isGuarded: z.literal(true).optional(),
      /** One of the node's `refusals` concerns the job. */
      isRefused: z.literal(true).optional(),
      /** The last time of the schedule, if cron's log covers it and has no start of the job. */
      missedMs: z.number().optional(),
      output: outputSchema.optional(),
    })
    .optional(),
});
export type JobFacts = Shape<typeof jobSchema>;

const rejectionSchema = z.object({ source: z.string(), why: z.string(), atMs: z.number() });
/** A crontab that cron ignores, wholly or in part. `atMs` is the time of the file's last change. */
export type CrontabRejection = Shape<typeof rejectionSchema>;

const refusalSchema = z.object({
  /** Absent if the log does not name it. */
  account: z.string().optional(),
  /** The password or the account has expired, pam_access denies it, or the account is unknown. */
  cause: z.enum(['password', 'account', 'access', 'unknown', 'other']),
  /** The words of the log. */
  text: z.string(),
  atMs: z.number(),
});
/** cron's last refusal to start a job of an account, none of whose jobs has started since. */
export type CronRefusal = Shape<typeof refusalSchema>;

export const jobsSchema = z.object({
  jobs: z.array(jobSchema),
  rejections: z.array(rejectionSchema),
  /** Absent if there are none. */
  refusals: z.array(refusalSchema).optional(),
  /** Absent if the node has neither a unit nor a process of cron. */
  daemon: z.object({ unit: z.string(), isRunning: z.boolean() }).optional(),
});
export type NodeJobs = Shape<typeof jobsSchema>;
