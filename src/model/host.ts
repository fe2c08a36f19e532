/** What a node's own system reports, beside systemd: its disks, its memory and its load. */
import type { ServiceName, UnitName } from './topology.ts';

/** A node's list of failed units is cut after so many. */
export const FAILED_UNITS_KEPT = 200;

export type FileSystem = {
  /** Where it is mounted, the first place first; a bind mount is another place of the same file system. */
  readonly mounts: readonly string[];
  readonly sizeKib: number;
  /** What is left for ordinary processes. */
  readonly freeKib: number;
  /** Absent where the file system has no fixed number of inodes. */
  readonly freeInodes?: number;
  readonly isReadOnly?: true;
  /** It was mounted read-only, so that this alone is no fault. */
  readonly isChosen?: true;
};

/** Absent fields are not known: old kernels, containers and small systems report less. */
export type HostFacts = {
  readonly atMs: number;
  readonly fileSystems: readonly FileSystem[];
  /** Where file systems of other hosts are mounted, of which nothing else is known. */
  readonly remoteMounts?: readonly string[];
  /** Data folders that symbolic links lead to another mount than their path says. */
  readonly linkedFolders?: readonly { readonly folder: string; readonly mount: string }[];
  /** Present if `df` hangs: the mounts and data folders that do not answer, as far as they were found. */
  readonly hangingPaths?: readonly string[];
  readonly memoryKib?: { readonly total: number; readonly available: number };
  readonly swapKib?: { readonly total: number; readonly free: number };
  /** Processes that ran or waited to run, averaged over the last minute. */
  readonly load?: number;
  /** The share of the last ten seconds in which some process had to wait, in percent. */
  readonly pressure?: Readonly<Partial<Record<'cpu' | 'memory' | 'io', number>>>;
  /** Processes killed for lack of memory since the boot; a container counts those of its whole host. */
  readonly oomKills?: number;
  /**
   * How far the node's clock is at least ahead of this host's, ms; negative if it is behind, 0 if both may agree: the
   * answer takes time.
   */
  readonly clockMs?: number;
  /** Restarts of all that runs without a restart of the kernel (`systemctl soft-reboot`), since the boot. */
  readonly softReboots?: number;
  /** Failed units, also those that the topology does not know. */
  readonly failedUnits?: readonly UnitName[];
};

/** The highest values of one minute. Absent fields were not known. */
export type HostSample = {
  /** Minutes since the epoch. */
  readonly minute: number;
  readonly load?: number;
  /** The used share of the memory, in percent. */
  readonly memory?: number;
  /** The used share of the fullest disk, in percent. */
  readonly disk?: number;
};

/** What everything on a host waits for. */
export type Lack = 'memory' | 'cpu';

export type HostReadings = {
  readonly now: HostFacts;
  /** It takes more to begin than to go on, so that the readings before count, too. */
  readonly lacks?: readonly Lack[];
  /** Older facts, which show how the disks fill up. */
  readonly before?: HostFacts | undefined;
  /** From some time after `before`, to take its place later. */
  readonly between?: HostFacts | undefined;
  /** The samples of the last hour, oldest first. A minute without an answer has none. */
  readonly hour: readonly HostSample[];
};

/** What the services of a node lack. `filling`: it will be full after `ms`, if it goes on like this. */
export type DiskFault = {
  readonly kind: 'full' | 'no-inodes' | 'read-only' | 'filling';
  readonly mount: string;
  /** The services that keep their data there. */
  readonly services: readonly ServiceName[];
  readonly ms?: number;
  /** It is as somebody wants it: a fault only for a service that fails. */
  readonly isChosen?: true;
};

/** The node's clock is `ms` ahead of what the others show, or behind it if negative. */
export type ClockFault = { readonly kind: 'clock'; readonly ms: number };

/** So little memory is left that everything on the node waits for it. */
export type MemoryFault = { readonly kind: 'memory' };

/** `df` hangs: at this mount or folder or, without one, only when it is asked about all at once. */
export type HangFault = { readonly kind: 'hanging'; readonly path?: string };

export type HostFault = DiskFault | ClockFault | MemoryFault | HangFault;
