/** Finds the incidents in a recording: all of them for the report, and the recent ones for the console. */

import { asSentence } from '../../diagnose/impact/user-impact.ts';
import type { Cluster } from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import { isProblemVerdict } from '../../model/lookup.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import {
  type EndedIncident,
  type IncidentTimes,
  isOfCluster,
  splitIntoIncidents,
  type VerdictChange,
} from '../incident/incident-times.ts';
import { type ClusterStatus, statusOf, worstStatus } from '../incident/status.ts';
import type { Period } from '../incident/tracker.ts';
import type { Recording } from './reader.ts';

/** Returns the times of all incidents, oldest first. */
export const findIncidents = async (recording: Recording): Promise<readonly IncidentTimes[]> => {
  const changes: VerdictChange[] = [];
  // A problem that is older than the recording appears in its first state, and not as a change.
  for await (const { nowMs, cluster } of recording.moments()) {
    const { verdict: to, incident } = cluster;
    changes.push({ atMs: nowMs, subject: { kind: 'cluster' }, to, incidentId: incident?.id });
    break;
  }
  for await (const change of recording.changes()) changes.push(change);
  return splitIntoIncidents(changes);
};

/**
 * Returns the times of the incident at `atMs` or of the last one before it, and the changes that were read to find it,
 * oldest first. The times are absent if there was no incident since `sinceMs`.
 */
export const findIncidentAt = async (
  recording: Pick<Recording, 'changesNewestFirst'>,
  atMs: number,
  sinceMs = 0,
) => {
  const changes: VerdictChange[] = [];
  let earliestProblem: VerdictChange | undefined;
  for await (const change of recording.changesNewestFirst(atMs)) {
    const to = isOfCluster(change) ? change.to : 'unknown';
    const isBeforeRelapse =
      change.incidentId !== undefined && change.incidentId === earliestProblem?.incidentId;
    if (change.atMs < sinceMs || (to === 'ok' && earliestProblem && !isBeforeRelapse)) break;
    if (isProblemVerdict(to)) earliestProblem = change;
    changes.push(change);
  }
  changes.reverse();
  return { ...splitIntoIncidents(changes).at(-1), changes };
};

/** A console mentions the incidents and actions of this time before its start. */
export const RECENT_MS = 24 * 3_600_000;

/** A shorter incident is mentioned only if the cluster was down, because every restart degrades it for a moment. */
const NOTEWORTHY_MS = 60_000;

/** Evaluating every state of a long incident takes minutes, so only this many are: of the last, and of earlier ones. */
const SAMPLES_MAX = { last: 12, earlier: 4 };
const INCIDENTS_MAX = 30;

const causeLineOf = ({ headline: { cause, causeLabel } }: Cluster): string | undefined =>
  cause && causeLabel && `${asSentence(causeLabel)}: ${cause}`;

/** Describes an incident by its worst state; undefined if it was too short to mention. `changes` are oldest first. */
const describeIncident = async (
  recording: Pick<Recording, 'at'>,
  { fromMs, toMs }: Period,
  changes: readonly VerdictChange[],
  maxSamples: number,
): Promise<EndedIncident | undefined> => {
  // The state is constant between two changes, so one sample stands for each such period.
  const periods: (Period & { readonly isDown: boolean })[] = [];
  let isDown = false;
  for (const change of changes) {
    const { to, atMs } = change;
    const sinceMs = periods.at(-1)?.toMs ?? fromMs;
    if (atMs > sinceMs && atMs <= toMs) periods.push({ fromMs: sinceMs, toMs: atMs, isDown });
    if (isOfCluster(change)) isDown = to === 'down';
  }
  if (toMs - fromMs < NOTEWORTHY_MS && !periods.some((period) => period.isDown)) return undefined;
  const statuses: (ClusterStatus & Period & Pick<EndedIncident, 'cause'>)[] = [];
  const rankedPeriods = sortByScores(periods, (period) => [period.isDown, period.toMs - period.fromMs]);
  for (const period of rankedPeriods.slice(0, maxSamples)) {
    const moment = await recording.at(period.toMs - 1);
    if (moment !== undefined)
      statuses.push({ ...statusOf(moment.cluster), ...period, cause: causeLineOf(moment.cluster) });
  }
  const worst = worstStatus(statuses);
  // A console that starts after the end finds a healthy cluster, without having seen it recover.
  const isEndUnseen = changes.some(
    (change) => isOfCluster(change) && change.atMs === toMs && (change.from ?? 'unknown') === 'unknown',
  );
  return (
    worst && {
      fromMs,
      toMs,
      isEndUnseen,
      ...pick(worst, 'verdict', 'sentence', 'cause'),
      worstUntilMs: worst.toMs,
    }
  );
};

/** Yields the incidents that have ended between `sinceMs` and `nowMs`, newest first, without those too short to mention. */
export async function* findRecentIncidents(
  recording: Pick<Recording, 'changesNewestFirst' | 'at'>,
  nowMs: number,
  sinceMs = nowMs - RECENT_MS,
): AsyncGenerator<EndedIncident> {
  let untilMs = nowMs;
  let count = 0;
  while (count < INCIDENTS_MAX) {
    const { fromMs, toMs, changes } = await findIncidentAt(recording, untilMs, sinceMs);
    if (fromMs === undefined) return;
    // An incident that the next one follows without a pause ends where that one begins.
    const endMs = toMs ?? (untilMs < nowMs ? untilMs : undefined);
    const maxSamples = count === 0 ? SAMPLES_MAX.last : SAMPLES_MAX.earlier;
    const incident =
      endMs && (await describeIncident(recording, { fromMs, toMs: endMs }, changes, maxSamples));
    untilMs = fromMs - 1;
    if (!incident) continue;
    count += 1;
    yield incident;
  }
}
