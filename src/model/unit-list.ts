/** All units of a node, watched or not. They are neither evaluated nor recorded. */

import type { NodeName } from './inventory.ts';
import type { LogLine } from './observation.ts';

/** How the last run of a job has ended. An exit code is that of a failure which `reset-failed` has cleared. */
export type LastRun = 'ok' | 'failed' | 'running' | 'killed' | `exit ${number}`;

/** One sanitised unit. Values that systemd does not report are undefined. Times are epoch ms by the node's clock. */
export type ListedUnit = {
  readonly unit: string;
  readonly active: string;
  readonly sub: string;
  readonly description?: string;
  /** The unit's name is safe to use in a command, and its type can be watched. */
  readonly isWatchable: boolean;
  /** When the unit's state last changed; for a timer that has not failed, when it last ran. */
  readonly sinceMs?: number | undefined;
  /** The service that an active timer starts. */
  readonly job?: string | undefined;
  /** Absent if that service has not run since the boot. */
  readonly lastRun?: LastRun | undefined;
  /** When a timer runs next. */
  readonly nextMs?: number | undefined;
  readonly bytes?: number | undefined;
  /** The CPU time of the current run. */
  readonly cpuMs?: number | undefined;
  /** CPU usage between consecutive readings, in percent of one core, oldest first. */
  readonly cpu?: readonly number[];
};

export type UnitList = {
  readonly units: readonly ListedUnit[];
  /** When the node was asked, monotonic. */
  readonly atMs: number;
  readonly tookMs?: number;
  /** The cached names of the node's unit files, and for how many more readings they are reused. */
  readonly files?: { readonly names: readonly string[]; readonly reuses: number };
  /** systemd has no memory accounting on the node, so `bytes` is the sum of the processes' RSS. */
  readonly isRss?: boolean;
  /** The node has more units than these. */
  readonly isTruncated?: boolean;
  /** Why there are no units. */
  readonly failure?: 'no answer' | 'refused';
};

/** A node without an entry has not been asked yet. */
export type UnitLists = ReadonlyMap<NodeName, UnitList>;

/** The newest lines of the unit under the cursor, oldest first. */
export type UnitLog = Readonly<{ lines: readonly LogLine[]; source?: { state: string; detail?: string } }>;

/** The sort orders, in the order in which the sort key cycles through them. */
export const UNIT_SORTS = ['state', 'memory', 'cpu', 'since', 'name'] as const;
export type UnitSort = (typeof UNIT_SORTS)[number];
