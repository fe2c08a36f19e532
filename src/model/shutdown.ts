/** The work that a shutdown of a node would interrupt, apart from its services. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

export const shutdownSchema = z.object({
  /** The inhibitor locks that block a shutdown; see systemd-inhibit(1). Locks that only delay it are left out. */
  inhibitors: z.array(z.object({ who: z.string(), why: z.string() })).optional(),
  /** The package managers whose database is locked for writing, such as "dpkg". */
  packageManagers: z.array(z.string()).optional(),
  /** The running units that a boot does not resume: oneshots, the jobs of timers, and transient units. */
  jobs: z.array(z.string()).optional(),
  /** The folders that seem to hold somebody's files, and are in memory or are emptied at the boot. */
  memoryFolders: z.array(z.string()).optional(),
  /** The services that the topology lacks: those that run, and the enabled ones that somebody has stopped. */
  unwatched: z.object({ running: z.array(z.string()), stopped: z.array(z.string()) }).optional(),
  /** The console itself runs on the node. */
  isConsoleHost: z.boolean(),
});
/** An absent list could not be read. All texts are sanitised. */
export type ShutdownFacts = Shape<typeof shutdownSchema>;
