/** The facts of a node's operating system apart from systemd, such as disks, memory and load, and their faults. */
import * as z from 'zod';
import type { Shape } from './schema.ts';
import type { ServiceName } from './topology.ts';

const number = z.number();
const optionalNumber = number.optional();

const fileSystemSchema = z.object({
  /** The mount points, the original one first. The others are bind mounts. */
  mounts: z.array(z.string()),
  sizeKib: number,
  /** The space that is available to unprivileged processes. */
  freeKib: number,
  /** The rest of the size is reserved for root. The demo's recording lacks this field. */
  usedKib: optionalNumber,
  /** Absent where the file system has no fixed number of inodes. */
  freeInodes: optionalNumber,
  isReadOnly: z.literal(true).optional(),
  /** The file system was mounted read-only on purpose, so that this alone is no fault. */
  isDeliberate: z.literal(true).optional(),
});
export type FileSystem = Shape<typeof fileSystemSchema>;

const raidArraySchema = z.object({
  name: z.string(),
  /** Absent for an array of /proc/mdstat. */
  system: z.enum(['zfs', 'btrfs']).optional(),
  /** `degraded`: as ZFS says it. `inactive`: assembled, but not started. `broken`: too many members have failed. */
  state: z.enum(['active', 'degraded', 'inactive', 'broken']),
  /** Absent for a level without redundancy, and for an inactive array. */
  members: z.object({ expected: number, working: number }).optional(),
  failedMembers: z.array(z.string()).optional(),
  /** Present while a member is rebuilt. */
  rebuiltPercent: optionalNumber,
});
/** A software RAID array of the kernel, a ZFS pool or a btrfs file system. */
export type RaidArray = Shape<typeof raidArraySchema>;

export const hostSchema = z.object({
  atMs: number,
  fileSystems: z.array(fileSystemSchema),
  /** The mount points of network file systems. Nothing else is known about them. */
  remoteMounts: z.array(z.string()).optional(),
  /** Data folders that are on another mount than their path suggests, because of a symbolic link. */
  linkedFolders: z.array(z.object({ folder: z.string(), mount: z.string() })).optional(),
  /** Present if `df` hangs: the mounts and data folders that do not answer, as far as they were found. */
  hangingPaths: z.array(z.string()).optional(),
  /** The mounts that cannot be accessed, each with the C library's text for the error. */
  mountErrors: z.array(z.object({ mount: z.string(), error: z.string() })).optional(),
  /** The entries of /etc/fstab that are not mounted. `isOptional`: it has `nofail`, and was never seen mounted. */
  absentMounts: z.array(z.object({ mount: z.string(), isOptional: z.literal(true).optional() })).optional(),
  arrays: z.array(raidArraySchema).optional(),
  memoryKib: z.object({ total: number, available: number }).optional(),
  swapKib: z.object({ total: number, free: number }).optional(),
  /** Processes that ran or waited to run, averaged over the last minute. */
  load: optionalNumber,
  /** The CPU time of all cores since the boot, and the idle part of it. */
  cpuTicks: z.object({ total: number, idle: number }).optional(),
  /** Pressure stall information: the percentage of the last ten seconds in which some process had to wait. */
  pressure: z.object({ cpu: optionalNumber, memory: optionalNumber, io: optionalNumber }).optional(),
  /** Processes killed for lack of memory since the boot; a container counts those of its whole host. */
  oomKills: optionalNumber,
  /**
   * A lower bound of how far the node's clock is ahead of this host's, ms; negative if it is behind. The value is 0 if
   * the round trip of the query could explain the difference.
   */
  clockMs: optionalNumber,
  /** Failed units, also those that the topology does not know. */
  failedUnits: z.array(z.string()).optional(),
  /** Units and templates whose file or drop-in was written after systemd last loaded them. */
  changedUnits: z.array(z.string()).optional(),
  /** /etc/systemd/system is on a read-only mount, as on NixOS. */
  areUnitsReadOnly: z.literal(true).optional(),
  /** The shutdown that shutdown(8) has scheduled. `atMs` is by the node's clock. */
  shutdown: z.object({ isReboot: z.boolean(), atMs: number }).optional(),
});
/** Absent fields are not known: old kernels, containers and small systems report less. */
export type HostFacts = Shape<typeof hostSchema>;

const scarceResourceSchema = z.enum(['memory', 'cpu']);
/** A resource that a host is so short of that its processes stall. */
export type ScarceResource = Shape<typeof scarceResourceSchema>;

export const hostHistorySchema = z.object({
  now: hostSchema,
  /** CPU usage of all cores since the previous reading, in percent. */
  cpu: optionalNumber,
  /** The scarce resources. The thresholds have hysteresis, so earlier readings count too. */
  shortages: z.array(scarceResourceSchema).optional(),
  /** An older reading, from which the fill rate of the disks is computed. */
  before: hostSchema.optional(),
  /** A reading that is newer than `before`, and replaces it when that is too old. */
  between: hostSchema.optional(),
});
export type HostHistory = Shape<typeof hostHistorySchema>;

/** A fault of a file system that services use. `filling`: at the present rate, it will be full in `ms`. */
export type DiskFault = {
  readonly kind: 'full' | 'no-inodes' | 'read-only' | 'filling';
  readonly mount: string;
  /** The services that keep their data there. */
  readonly services: readonly ServiceName[];
  readonly ms?: number;
  /** The file system is read-only on purpose: a fault only for a service that fails. */
  readonly isDeliberate?: true;
};

/** The node's clock is `ms` ahead of the other clocks, or behind them if negative. */
export type ClockFault = { readonly kind: 'clock'; readonly ms: number };

/** So little memory is left that the node's processes stall. */
export type MemoryFault = { readonly kind: 'memory' };

/** `df` hangs at this mount or folder. Without `path`, it hangs only when it lists all file systems at once. */
export type HangFault = { readonly kind: 'hanging'; readonly path?: string };

/** Each access to the mount at `path` fails with `error`. */
export type BrokenMountFault = {
  readonly kind: 'broken-mount';
  readonly path: string;
  readonly error: string;
};

/** /etc/fstab asks for a mount at `path`, and there is none. `isOptional`: the node is meant to work without it. */
export type UnmountedFault = {
  readonly kind: 'unmounted';
  readonly path: string;
  readonly isOptional?: true;
};

export type MountFault = HangFault | BrokenMountFault | UnmountedFault;

/** An array does not run, lacks a member, or has a failed one. */
export type ArrayFault = { readonly kind: 'array' } & RaidArray;

export type ShutdownFault = { readonly kind: 'shutdown' } & NonNullable<HostFacts['shutdown']>;

/** A round trip to the node takes `ms`, and much less to the others. */
export type SlowNetworkFault = { readonly kind: 'slow-link'; readonly ms: number };

export type HostFault =
  SlowNetworkFault | DiskFault | ClockFault | MemoryFault | MountFault | ArrayFault | ShutdownFault;
