/** The types of logs: the entries that nodes send, the rows of the log view, and the history of units in a journal. */

import type { ClusterEvent } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { LogLine } from '../model/observation.ts';
import type { UnitName } from '../model/topology.ts';

/** Priorities of syslog; a smaller number is worse. */
export const ERROR = 3;
export const WARNING = 4;
export const INFO = 6;
/** The mildest one, debug. As the level of a filter, it lets every line pass. */
export const EVERY_PRIORITY = 7;

/** The maximum length of a line's text in the facts. A time, a logger and request ids may take 250 characters. */
export const TEXT_CHARS = 500;

/** A journal entry with the times that place it among those of other nodes. */
export type LogEntry = {
  readonly line: LogLine;
  /** The node's wall clock, µs since the epoch. */
  readonly atUs: number;
  /** The node's monotonic clock since `boot` began, µs. */
  readonly monotonicUs?: number;
  /** 32 hex digits. */
  readonly boot?: string;
};

/** When an entry was written, by the clocks of its node. */
export type EntryTime = Pick<LogEntry, 'atUs' | 'monotonicUs' | 'boot'>;

/** The lines of a file that are older than `atUs` on the node's wall clock were not read. */
export type FileCut = { readonly path: string; readonly atUs: number };

/** A log file that was not read. `isDenied`: the account may not read it; otherwise the attempt has failed. */
export type UnreadFile = { readonly path: string; readonly isDenied: boolean };

/** The entries that one node has sent since the last batch, in its journal's order. */
export type LogBatch = {
  readonly node: NodeName;
  readonly entries: readonly LogEntry[];
  /** How many more lines were dropped because they came too fast. */
  readonly shed: number;
  /** The journal was reopened, and lines may be missing before these entries. */
  readonly gap?: boolean;
  readonly cuts?: readonly FileCut[];
  /** Replaces the node's earlier list. */
  readonly unreadable?: readonly UnreadFile[];
};

export type LogMark =
  | { readonly kind: 'rebooted' }
  | { readonly kind: 'gap' }
  | { readonly kind: 'cut'; readonly path: string }
  | { readonly kind: 'dropped'; readonly count: number };

type RowPosition = {
  /** Identifies the row for the lifetime of its buffer; later rows of one node have greater numbers. */
  readonly seq: number;
  /** The sort key among all rows, µs since the epoch. */
  readonly keyUs: number;
  readonly node: NodeName;
};

export type LogRow =
  | (RowPosition & { readonly kind: 'line'; readonly line: LogLine })
  | (RowPosition & { readonly kind: 'mark'; readonly mark: LogMark });

/** A node's clock from a systemd snapshot: its monotonic time at a moment of our clock, both in ms. */
export type NodeClock = {
  readonly atMs: number;
  readonly monotonicMs?: number | undefined;
  readonly bootId?: string | undefined;
};

/** Counts for one node. `shed` lines were dropped on arrival, and `evicted` rows later. */
export type LogTally = {
  /** Rows in the buffer, including marks. */
  readonly kept: number;
  /** The oldest rows, removed to make room. */
  readonly evicted: number;
  /** Lines that were dropped because they came too fast. */
  readonly shed: number;
  /** Lines that were accepted. */
  readonly accepted: number;
  readonly lastKeyUs: number;
  readonly boot?: string;
  /** How far the node's wall clock is ahead of ours, ms; 0 when they agree, or when it is not known. */
  readonly skewMs: number;
  readonly unreadable?: readonly UnreadFile[];
};

export type LogBuffer = {
  /** Merged by time; the rows of one node are in its journal's order. */
  readonly rows: readonly LogRow[];
  readonly tallies: ReadonlyMap<NodeName, LogTally>;
  readonly nextSeq: number;
};

/**
 * `latest`: the newest lines, followed live. `previous`: the boot before, read once. `run`: the current runs, followed
 * live. `earlier`: lines up to a time, read once. `search`: unit and kernel lines that contain a text, read once.
 */
export type LogMode = 'latest' | 'previous' | 'earlier' | 'run' | 'search';

/** How far back a search goes, unless the command line says otherwise. */
export const SEARCH_HOURS = 24;

/** How many old lines the log view reads from the journal of each node. */
export const VIEW_LINES = 500;

/** The part of a request that concerns one node. */
export type LogPart = {
  readonly node: NodeName;
  readonly units: readonly UnitName[];
  /** For the mode `run`: InvocationIDs, 32 hex digits each. */
  readonly runs?: readonly string[];
};

/** The journals that the log view wants to read. */
export type LogRequest = {
  /** Distinguishes the lines of this request from late ones of the request before. */
  readonly session: number;
  readonly mode: LogMode;
  readonly parts: readonly LogPart[];
  /** For the mode `earlier`, ms since the epoch. */
  readonly untilMs?: number;
  /** For the mode `search`. */
  readonly text?: string;
};

/** The state of the connection to one node's journal. */
export type LogSource =
  | { readonly state: 'opening' }
  | { readonly state: 'live' }
  /** Read to its end: nothing more comes. `isTruncated`: a search has left out older matches. */
  | { readonly state: 'read'; readonly isTruncated?: boolean }
  | {
      readonly state: 'failed';
      readonly detail: string;
      readonly remedy: string;
      readonly isTruncated?: boolean;
    };

export type LogBatches = {
  readonly session: number;
  readonly batches: readonly LogBatch[];
  /** Only the nodes whose source has changed. */
  readonly sources: ReadonlyMap<NodeName, LogSource>;
  /** Set if these are the results of a search of the open log, for this text. */
  readonly matchesOf?: string;
};

/** One journal message of systemd about a unit, or a boot of its host. `cut` marks that older records were not read. */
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

/**
 * An event that is read from the journal, and not derived from a change of verdict. `to` only says whether it was for
 * better or worse.
 */
export type JournalEvent = ClusterEvent & {
  readonly isFromJournal: true;
  readonly change: UnitRecord['change']['kind'];
  /** The event's reason without `JOURNAL_REASON_PREFIX`. */
  readonly description: string;
  /** Absent for the host. */
  readonly unit?: UnitName;
};

export const isFromJournal = (event: ClusterEvent): event is JournalEvent => 'isFromJournal' in event;

/** The prefix of a journal event's reason, which shows that the event is less complete than a recorded one. */
export const JOURNAL_REASON_PREFIX = 'journal: ';

/** Takes the place of the unit in the lines that sudo has logged. */
export const SUDO_SOURCE = '(sudo)';
