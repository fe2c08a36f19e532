/** Defines the state of the logs view: what it reads, what it shows, and its scroll position. */
import { compareLogRows } from '../../logs/buffer.ts';
import { filterRows } from '../../logs/filter-rows.ts';
import type { LogBuffer, LogMode, LogPart, LogRow, LogSource } from '../../logs/log-types.ts';
import type { NodeName } from '../../model/inventory.ts';

export type LogSubject = {
  /** `chainfire on node02`, `node02`, `chainfire`. */
  readonly title: string;
  /** The units to read on each node. */
  readonly parts: readonly LogPart[];
  /** Nodes that are not read; `why` gives the reason. */
  readonly skippedNodes: readonly NodeName[];
  readonly why: string;
  /** The log consists of an action's runs, which do not change with later facts. */
  readonly isOfRun: boolean;
  /** The time to go to, ms since the epoch. The journals are then read once, up to shortly after it. */
  readonly aroundMs?: number;
  /** The text that the nodes search their journals for. */
  readonly text?: string;
};

export type LogsState = {
  /** Numbers this reading of the journals, so that late lines of an earlier one can be dropped. */
  readonly session: number;
  readonly subject: LogSubject;
  readonly mode: LogMode;
  readonly sources: ReadonlyMap<NodeName, LogSource>;
  /** All received lines; it also grows while the view is paused. */
  readonly buffer: LogBuffer;
  /** Set while the view is paused: the lines that it shows. */
  readonly pausedBuffer: LogBuffer | undefined;
  /** While paused: the `seq` of the last visible row. */
  readonly bottomSeq: number | undefined;
  /** The `seq` of the row of the current match. */
  readonly matchSeq: number | undefined;
  /** The least severe priority that is shown. */
  readonly priority: number;
  readonly search: { readonly text: string; readonly typing: boolean };
  /** Show only lines that match the search. */
  readonly onlyMatches: boolean;
  readonly wrap: boolean;
};

const unfilteredRows = ({ pausedBuffer, buffer }: LogsState): readonly LogRow[] =>
  (pausedBuffer ?? buffer).rows;

/** The rows that pass the level and the search. */
export const logRows = (logs: LogsState): readonly LogRow[] =>
  filterRows(unfilteredRows(logs), {
    priority: logs.priority,
    search: logs.search.text,
    isOnly: logs.onlyMatches,
  });

/** Returns the index in `logRows` just after the last visible row, like the end of a `slice`. */
export const bottomRowIndex = (logs: LogsState): number => {
  const rows = logRows(logs);
  if (logs.bottomSeq === undefined) return rows.length;
  const bottomRow = unfilteredRows(logs).find(({ seq }) => seq === logs.bottomSeq);
  return bottomRow === undefined
    ? rows.length
    : rows.findLastIndex((row) => compareLogRows(row, bottomRow) <= 0) + 1;
};

/** Number of lines received since the view was paused. */
export const linesSincePause = ({ pausedBuffer, buffer }: LogsState): number => {
  if (pausedBuffer === undefined) return 0;
  const receivedCount = ({ tallies }: LogBuffer): number =>
    [...tallies.values()].reduce((sum, tally) => sum + tally.accepted, 0);
  return receivedCount(buffer) - receivedCount(pausedBuffer);
};
