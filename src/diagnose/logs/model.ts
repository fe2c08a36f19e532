/** Types of the merged log: what each node sends, and the rows that are kept. */
import type { NodeName } from '../../model/inventory.ts';
import type { LogLine } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';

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

/** What one node sent since the last batch, in its journal's order. */
export type LogBatch = {
  readonly node: NodeName;
  readonly entries: readonly LogEntry[];
  /** How many more lines were dropped because they came too fast. */
  readonly shed: number;
  /** The journal was reopened, and lines may be missing before these entries. */
  readonly gap?: boolean;
};

/** A mark between two lines. */
export type LogMark =
  | { readonly kind: 'rebooted' }
  | { readonly kind: 'gap' }
  | { readonly kind: 'shed'; readonly count: number };

type Placed = {
  /** Identifies the row for the lifetime of its buffer; later rows of one node have greater numbers. */
  readonly seq: number;
  /** The sort key among all rows, µs since the epoch. */
  readonly keyUs: number;
  readonly node: NodeName;
};

export type LogRow =
  | (Placed & { readonly kind: 'line'; readonly line: LogLine })
  | (Placed & { readonly kind: 'mark'; readonly mark: LogMark });

/** A node's clock from a systemd snapshot: its monotonic time at a moment of our clock, both in ms. */
export type NodeClock = {
  readonly atMs: number;
  readonly monotonicMs?: number | undefined;
  readonly bootId?: string | undefined;
};

/** Counts for one node: every line that arrived was kept, evicted or shed. */
export type LogTally = {
  /** Rows in the buffer, including marks. */
  readonly kept: number;
  /** The oldest rows, removed to make room. */
  readonly evicted: number;
  /** Lines that were dropped because they came too fast. */
  readonly shed: number;
  /** Lines that were accepted. */
  readonly came: number;
  readonly lastKeyUs: number;
  readonly boot?: string;
  /** How far the node's wall clock is ahead of ours, ms; 0 when they agree, or when it is not known. */
  readonly skewMs: number;
};

export type LogBuffer = {
  /** Merged by time; the rows of one node are in its journal's order. */
  readonly rows: readonly LogRow[];
  readonly tallies: ReadonlyMap<NodeName, LogTally>;
  readonly nextSeq: number;
};

/**
 * `boot`: the current boot, followed live. `previous`: the boot before, read once. `run`: the current runs, followed
 * live.
 */
export type LogMode = 'boot' | 'previous' | 'run';

/** What to read from one node. */
export type LogPart = {
  readonly node: NodeName;
  readonly units: readonly UnitName[];
  /** For the mode `run`: InvocationIDs, 32 hex digits each. */
  readonly runs?: readonly string[];
};

export type LogRequest = {
  /** Tells the lines of this request from late ones of the request before. */
  readonly session: number;
  readonly mode: LogMode;
  readonly parts: readonly LogPart[];
};

/** The state of the connection to one node's journal. */
export type LogSource =
  | { readonly state: 'opening' }
  | { readonly state: 'live' }
  /** Read to its end: nothing more comes. */
  | { readonly state: 'read' }
  | { readonly state: 'failed'; readonly detail: string; readonly remedy: string };

export type LogBatches = {
  readonly session: number;
  readonly batches: readonly LogBatch[];
  /** Only the nodes whose source has changed. */
  readonly sources: ReadonlyMap<NodeName, LogSource>;
};
