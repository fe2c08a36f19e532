/** All units of a node, watched or not. They are neither judged nor recorded. */

import type { NodeName } from './inventory.ts';
import type { LogLine } from './observation.ts';

/** Sanitised. What systemd does not know or count is undefined. Times are ms since the epoch, by the node's clock. */
export type ListedUnit = {
  readonly unit: string;
  readonly active: string;
  readonly sub: string;
  readonly description?: string;
  /** Its name may be used in a command, and its kind can be watched. */
  readonly isWatchable: boolean;
  /** When its state last changed; for a timer that has not failed, when it last ran. */
  readonly sinceMs?: number | undefined;
  /** The service that an active timer starts. */
  readonly job?: string | undefined;
  /** When a timer runs next. */
  readonly nextMs?: number | undefined;
  readonly bytes?: number | undefined;
  /** The CPU time of its run so far. */
  readonly cpuMs?: number | undefined;
  /** Percent of one core between each two of the last answers, oldest first. */
  readonly cpu?: readonly number[];
};

export type UnitList = {
  readonly units: readonly ListedUnit[];
  /** When the node was asked, monotonic. */
  readonly atMs: number;
  readonly tookMs?: number;
  /** The names of its unit files, and for how many more answers they are taken as they are. */
  readonly files?: { readonly names: readonly string[]; readonly reuses: number };
  /** systemd counts no memory there, so `bytes` is the sum of the processes' RSS. */
  readonly isRss?: boolean;
  /** The node has more units than these. */
  readonly isCut?: boolean;
  /** Why there are no units. */
  readonly lack?: 'no answer' | 'refused';
};

/** A node without an entry has not been asked yet. */
export type UnitLists = ReadonlyMap<NodeName, UnitList>;

/** The newest lines of the unit under the cursor, oldest first. */
export type UnitLog = Readonly<{ lines: readonly LogLine[]; source?: { state: string; detail?: string } }>;

/** In the order in which the key goes through them. */
export const UNIT_SORTS = ['state', 'memory', 'cpu', 'since', 'name'] as const;
export type UnitSort = (typeof UNIT_SORTS)[number];
