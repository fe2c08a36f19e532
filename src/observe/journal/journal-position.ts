/** Continues the reading of a journal where the last query has ended, for collectors that poll it. */

import type { JournalRecord } from '../../logs/journal-record.ts';
import type { CollectorRun } from '../collect/collector.ts';

/** Each query overlaps the one before by this much, ms. */
const OVERLAP_MS = 5000;

/** `queriedMs` is when the last query began, monotonic ms. `cursor` identifies the newest entry that was taken. */
export type JournalPosition = { queriedMs?: number; cursor?: unknown };

/** How far back a query that begins at `nowMs` (monotonic) must go, ms; undefined for the first query. */
export const unreadSpanMs = ({ queriedMs }: JournalPosition, nowMs: number): number | undefined =>
  queriedMs === undefined ? undefined : nowMs - queriedMs + OVERLAP_MS;

/**
 * Advances `position` past the answer to the query that began at `queriedMs`, whose `records` are newest first. Returns
 * the new records, oldest first and dated by our clock.
 */
export const takeNewRecords = (
  { snapshot, clock }: CollectorRun,
  position: JournalPosition,
  records: readonly JournalRecord[],
  queriedMs: number,
) => {
  const cursorIndex = records.findIndex(({ fields }) => fields.__CURSOR === position.cursor);
  const newRecords = records.slice(0, cursorIndex < 0 ? undefined : cursorIndex);
  position.queriedMs = queriedMs;
  position.cursor = records[0]?.fields.__CURSOR ?? position.cursor;
  // The node's wall clock may be wrong, so it is used only where the node has not reported its uptime.
  const bootMs = snapshot?.monotonicMs && snapshot.atMs - snapshot.monotonicMs;
  return newRecords.toReversed().map(({ fields, atMs, monotonicUs }) => {
    const consoleTimeMs = bootMs && monotonicUs ? Math.round(bootMs + monotonicUs / 1000) : atMs;
    return { fields, atMs: Math.min(consoleTimeMs, clock.now()) };
  });
};
