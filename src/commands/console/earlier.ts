/** Looks up the last incident and the actions of the hours before a console was started. */
import { isOfCluster } from '../../act/audit/model.ts';
import { readRecentAudit } from '../../act/audit-file/read.ts';
import { type Act, actsOf } from '../../history/incident/acts.ts';
import type { OverTrouble } from '../../history/incident/troubled-times.ts';
import { openRecording } from '../../history/recording/reader.ts';
import type { Endings } from '../../history/recording/spans.ts';
import { lastTroubleIn, RECENT_MS } from '../../history/recording/troubles.ts';
import type { Inventory } from '../../model/inventory.ts';

/** The actions on this cluster before `untilMs`, newest first; empty without an audit. */
export const earlierActs = async (
  file: string,
  inventory: Inventory,
  untilMs: number,
): Promise<readonly Act[]> => {
  const { entries } = await readRecentAudit(file).catch(() => ({ entries: [] }));
  const recentEntries = entries.filter(
    (entry) => isOfCluster(entry, inventory) && entry.atMs < untilMs && entry.atMs >= untilMs - RECENT_MS,
  );
  // The steps of a rollout are omitted, because the rollout itself is listed.
  return actsOf(recentEntries, [], [])
    .filter(({ partOf }) => partOf === undefined)
    .toReversed();
};

/** The last incident that has ended; undefined if there is none, or no recording. */
export const earlierTrouble = async (
  directory: string,
  known: Endings,
  nowMs: number,
): Promise<OverTrouble | undefined> => {
  const recording = await openRecording([directory], { known, nowMs }).catch(() => undefined);
  return recording && lastTroubleIn(recording, nowMs);
};
