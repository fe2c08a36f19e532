/** Defines the state of the logs view: what it reads, what it shows, and its scroll position. */
import { compareLogRows, withOlderMatches } from '../../logs/buffer.ts';
import { filterRows } from '../../logs/filter-rows.ts';
import type { LogBuffer, LogMode, LogPart, LogRow, LogSource } from '../../logs/log-types.ts';
import { linesOfRecord } from '../../logs/records.ts';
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
  /** Words of the line to select at `aroundMs`, because several lines may have that time. */
  readonly phrase?: string | undefined;
  /** The paths of the HTTP checks, whose requests are hidden. Absent for a search, which hides nothing. */
  readonly checkPaths?: readonly string[];
  /** The text that the nodes search their journals for. */
  readonly text?: string;
};

/** What the nodes have found of `text` in the open log. It goes further back than the lines that were read. */
type OlderMatches = {
  readonly text: string;
  readonly buffer: LogBuffer;
  readonly sources: ReadonlyMap<NodeName, LogSource>;
  /** None of the lines that were read has matched. */
  readonly awaitsMatch: boolean;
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
  /** The `seq` of the selected row, such as the current match. Without it, the last visible row is selected. */
  readonly selectedSeq: number | undefined;
  /** The least severe priority that is shown. */
  readonly priority: number;
  readonly search: { readonly text: string; readonly typing: boolean };
  /** Show only lines that match the search. */
  readonly onlyMatches: boolean;
  readonly olderMatches?: OlderMatches;
  /** Show all lines as they were logged, and wrap them. */
  readonly isRaw: boolean;
};

/** The nodes' search of this log, unless the operator has changed the text since. */
export const olderMatchesOf = ({ olderMatches, search }: LogsState): OlderMatches | undefined =>
  olderMatches?.text === search.text ? olderMatches : undefined;

export const isSearchingOlder = (logs: LogsState): boolean =>
  [...(olderMatchesOf(logs)?.sources.values() ?? [])].some(({ state }) => state === 'opening');

export const unfilteredRows = (logs: LogsState): readonly LogRow[] => {
  const buffer = logs.pausedBuffer ?? logs.buffer;
  const older = olderMatchesOf(logs);
  return older ? withOlderMatches(buffer, older.buffer) : buffer.rows;
};

/** The rows that pass the level and the search. */
export const logRows = (logs: LogsState): readonly LogRow[] =>
  filterRows(unfilteredRows(logs), {
    priority: logs.priority,
    search: logs.search.text,
    isOnly: logs.onlyMatches,
    checkPaths: logs.isRaw ? undefined : logs.subject.checkPaths,
  });

/** The number of plasmatop's own requests that are hidden, although they pass the level and the search. */
export const hiddenCheckCount = (logs: LogsState): number =>
  logRows({ ...logs, isRaw: true }).length - logRows(logs).length;

/** Returns the index in `logRows` just after the last visible row, like the end of a `slice`. */
export const bottomRowIndex = (logs: LogsState): number => {
  const rows = logRows(logs);
  if (logs.bottomSeq === undefined) return rows.length;
  const bottomRow = unfilteredRows(logs).find(({ seq }) => seq === logs.bottomSeq);
  return bottomRow === undefined
    ? rows.length
    : rows.findLastIndex((row) => compareLogRows(row, bottomRow) <= 0) + 1;
};

/** The index in `logRows` of the selected row; -1 in an empty log. */
export const selectedRowIndex = (logs: LogsState): number => {
  const index =
    logs.selectedSeq === undefined ? -1 : logRows(logs).findIndex(({ seq }) => seq === logs.selectedSeq);
  return index < 0 ? bottomRowIndex(logs) - 1 : index;
};

/** How many lines before and after the selected one may belong to its record. */
const RECORD_REACH = 300;

/** The selected line with the rest of its record, such as a stack trace, even if a filter hides that rest. */
export const selectedRecord = (logs: LogsState): readonly LogRow[] => {
  const selected = logRows(logs)[selectedRowIndex(logs)];
  if (selected?.kind !== 'line') return [];
  const ofNode = unfilteredRows(logs).flatMap((row) =>
    row.kind === 'line' && row.node === selected.node ? row : [],
  );
  const index = ofNode.indexOf(selected);
  const near = ofNode.slice(Math.max(0, index - RECORD_REACH), index + RECORD_REACH);
  const lines = linesOfRecord(
    near.map(({ line }) => line),
    selected.line,
  );
  return near.filter(({ line }) => lines.includes(line));
};

/** Number of lines received since the view was paused. */
export const linesSincePause = ({ pausedBuffer, buffer }: LogsState): number => {
  if (pausedBuffer === undefined) return 0;
  const receivedCount = ({ tallies }: LogBuffer): number =>
    [...tallies.values()].reduce((sum, tally) => sum + tally.accepted, 0);
  return receivedCount(buffer) - receivedCount(pausedBuffer);
};
