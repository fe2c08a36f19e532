/** Looks up the last incident and the actions of the hours before a console was started. */
import { isOfCluster } from '../../act/audit/records.ts';
import { readRecentAudit } from '../../act/audit-file/read.ts';
import type { EndedIncident } from '../../history/incident/incident-times.ts';
import { type OperatorAction, operatorActionsOf } from '../../history/incident/operator-actions.ts';
import { findLastIncident, RECENT_MS } from '../../history/recording/find-incidents.ts';
import { openRecording } from '../../history/recording/reader.ts';
import type { FileSummaryCache } from '../../history/recording/spans.ts';
import type { Inventory } from '../../model/inventory.ts';

/** The actions on this cluster before `untilMs`, newest first; empty without an audit. */
export const readEarlierActions = async (
  file: string,
  inventory: Inventory,
  untilMs: number,
): Promise<readonly OperatorAction[]> => {
  const { entries } = await readRecentAudit(file).catch(() => ({ entries: [] }));
  const recentEntries = entries.filter(
    (entry) => isOfCluster(entry, inventory) && entry.atMs < untilMs && entry.atMs >= untilMs - RECENT_MS,
  );
  // The steps of a rollout are omitted, because the rollout itself is listed.
  return operatorActionsOf(recentEntries, [], [])
    .filter(({ partOf }) => partOf === undefined)
    .toReversed();
};

/** The last incident that has ended; undefined if there is none, or no recording. */
export const readLastIncident = async (
  directory: string,
  known: FileSummaryCache,
  nowMs: number,
): Promise<EndedIncident | undefined> => {
  const recording = await openRecording([directory], { cache: known, nowMs }).catch(() => undefined);
  return recording && findLastIncident(recording, nowMs);
};
