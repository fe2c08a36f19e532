/** What a node's own system reports, beside systemd: its disks, its memory and its load. */
import * as z from 'zod';
import type { Shape } from './schema.ts';
import type { ServiceName } from './topology.ts';

const number = z.number();
const maybe = number.optional();

const fileSystemSchema = z.object({
  /** Where it is mounted, the first place first; a bind mount is another place of the same file system. */
  mounts: z.array(z.string()),
  sizeKib: number,
  /** What is left for ordinary processes. */
  freeKib: number,
  /** Absent where the file system has no fixed number of inodes. */
  freeInodes: maybe,
  isReadOnly: z.literal(true).optional(),
  /** The file system was mounted read-only on purpose, so that this alone is no fault. */
  isChosen: z.literal(true).optional(),
});
export type FileSystem = Shape<typeof fileSystemSchema>;

export const hostSchema = z.object({
  atMs: number,
  fileSystems: z.array(fileSystemSchema),
  /** Where file systems of other hosts are mounted, of which nothing else is known. */
  remoteMounts: z.array(z.string()).optional(),
  /** Data folders that symbolic links lead to another mount than their path says. */
  linkedFolders: z.array(z.object({ folder: z.string(), mount: z.string() })).optional(),
  /** Present if `df` hangs: the mounts and data folders that do not answer, as far as they were found. */
  hangingPaths: z.array(z.string()).optional(),
  memoryKib: z.object({ total: number, available: number }).optional(),
  swapKib: z.object({ total: number, free: number }).optional(),
  /** Processes that ran or waited to run, averaged over the last minute. */
  load: maybe,
  /** The time of all cores since the boot, and how much of it they were idle. */
  cpuTicks: z.object({ total: number, idle: number }).optional(),
  /** The share of the last ten seconds in which some process had to wait, in percent. */
  pressure: z.object({ cpu: maybe, memory: maybe, io: maybe }).optional(),
  /** Processes killed for lack of memory since the boot; a container counts those of its whole host. */
  oomKills: maybe,
  /**
   * How far the node's clock is at least ahead of this host's, ms; negative if it is behind, 0 if both may agree: the
   * answer takes time.
   */
  clockMs: maybe,
  /** Failed units, also those that the topology does not know. */
  failedUnits: z.array(z.string()).optional(),
  /** Units and templates whose file or drop-in was written after systemd last loaded them. */
  changedUnits: z.array(z.string()).optional(),
  /** /etc/systemd/system is on a read-only mount, as on NixOS. */
  areUnitsReadOnly: z.literal(true).optional(),
  /** What `shutdown` has scheduled, and for when by the node's clock. */
  shutdown: z.object({ isReboot: z.boolean(), atMs: number }).optional(),
});
/** Absent fields are not known: old kernels, containers and small systems report less. */
export type HostFacts = Shape<typeof hostSchema>;

const lackSchema = z.enum(['memory', 'cpu']);
/** What everything on a host waits for. */
export type ScarceResource = Shape<typeof lackSchema>;

export const hostHistorySchema = z.object({
  now: hostSchema,
  /** The used share of all cores since the answer before, in percent. */
  cpu: maybe,
  /** What the host is short of. A shortage has a higher limit to begin than to go on, so earlier answers count, too. */
  lacks: z.array(lackSchema).optional(),
  /** Older facts, which show how the disks fill up. */
  before: hostSchema.optional(),
  /** From some time after `before`, to take its place later. */
  between: hostSchema.optional(),
});
export type HostHistory = Shape<typeof hostHistorySchema>;

/** What the services of a node lack. `filling`: it will be full after `ms`, if it goes on like this. */
export type DiskFault = {
  readonly kind: 'full' | 'no-inodes' | 'read-only' | 'filling';
  readonly mount: string;
  /** The services that keep their data there. */
  readonly services: readonly ServiceName[];
  readonly ms?: number;
  /** The file system is read-only on purpose: a fault only for a service that fails. */
  readonly isChosen?: true;
};

/** The node's clock is `ms` ahead of what the others show, or behind it if negative. */
export type ClockFault = { readonly kind: 'clock'; readonly ms: number };

/** So little memory is left that everything on the node waits for it. */
export type MemoryFault = { readonly kind: 'memory' };

/** `df` hangs: at this mount or folder or, without one, only when it is asked about all at once. */
export type HangFault = { readonly kind: 'hanging'; readonly path?: string };

export type ShutdownFault = { readonly kind: 'shutdown' } & NonNullable<HostFacts['shutdown']>;

/** A round trip to the node takes `ms`, and much less to the others. */
export type SlowLinkFault = { readonly kind: 'slow-link'; readonly ms: number };

export type HostFault = SlowLinkFault | DiskFault | ClockFault | MemoryFault | HangFault | ShutdownFault;
