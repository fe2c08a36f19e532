/** What the nodes' own journals tell of a time that nobody recorded. */

import type { ClusterEvent } from '../../model/cluster.ts';
import type { UnitName } from '../../model/topology.ts';
import type { EntryTime } from './align-clocks.ts';

/** One thing that systemd wrote about a unit, or that its host has booted. `cut`: what is older was not read. */
export type UnitRecord = EntryTime & {
  /** Absent for the host. */
  readonly unit?: UnitName;
  readonly change:
    | {
        readonly kind: 'booted' | 'started' | 'finished' | 'stopped' | 'ended' | 'oom' | 'dependency' | 'cut';
      }
    /** A process of the unit ended badly. `how` is 1 for an exit code, 2 for a signal and 3 for a core dump. */
    | { readonly kind: 'exited'; readonly how: number; readonly status: number }
    /** `result` is systemd's, such as `exit-code` or `timeout`. */
    | { readonly kind: 'failed'; readonly result: string };
};

/** A change that nobody judged: `to` only says whether it was for better or worse. */
export type JournalEvent = ClusterEvent & {
  readonly isFromJournal: true;
  readonly change: UnitRecord['change']['kind'];
  /** The reason without the mark. */
  readonly told: string;
  /** Absent for the host. */
  readonly unit?: UnitName;
};

export const isFromJournal = (event: ClusterEvent): event is JournalEvent => 'isFromJournal' in event;

/** Begins each reason, because a journal knows less than a recording. */
export const MARK = 'journal: ';
