/**
 * Divides the history of a cluster into incidents, by their ids. Only the recorded changes of the cluster's verdict are needed for
 * that, which are much faster to read than its states. Pure.
 */

import type { ClusterEvent, Verdict } from '../../model/cluster.ts';
import { isProblemVerdict } from '../../model/lookup.ts';
import type { Period } from './tracker.ts';

export type VerdictChange = Pick<
  ClusterEvent,
  'subject' | 'from' | 'to' | 'atMs' | 'incidentId' | 'evidence'
>;

/** `toMs` is absent while the incident lasts. */
export type IncidentTimes = { readonly fromMs: number; readonly toMs?: number };

export type EndedIncident = Period & {
  /** The worst verdict, and the sentence of that time, which is also the title of the incident's report. */
  readonly verdict: Verdict;
  readonly sentence: string;
  /** "Cause: redis on node03, failed"; absent if the header had no such line. */
  readonly cause?: string | undefined;
  /** The worst state lasted until just before this time. */
  readonly worstUntilMs: number;
  /** No console saw the incident end, so it may have ended before `toMs`. */
  readonly isEndUnseen?: boolean;
};

/** An incident to which later changes may still be added. `outageEndMs`: when the cluster was last down. */
type Draft = { id: number | undefined; fromMs: number; toMs?: number; outageEndMs?: number };

export const isOfCluster = ({ subject, evidence }: VerdictChange): boolean =>
  subject.kind === 'cluster' && evidence === undefined;

const continues = ({ id, toMs }: Draft, { incidentId, from = 'unknown' }: VerdictChange): boolean => {
  if (id !== undefined && id === incidentId) return true;
  // A console that starts during an incident does not know its id, and a fault in maintenance has none.
  return toMs === undefined && (from === 'unknown' || id === undefined || incidentId === undefined);
};

/** Returns the times of the incidents. The changes and the result are oldest first. */
export const splitIntoIncidents = (changes: readonly VerdictChange[]): readonly IncidentTimes[] => {
  const incidents: Draft[] = [];
  for (const change of changes.filter(isOfCluster)) {
    const { from, to, atMs, incidentId } = change;
    const last = incidents.at(-1);
    if (last && from === 'down') last.outageEndMs = atMs;
    if (last && to === 'ok') last.toMs ??= atMs;
    if (!isProblemVerdict(to)) continue;
    if (last && continues(last, change)) {
      Object.assign(last, { id: incidentId ?? last.id, toMs: undefined });
      continue;
    }
    // A minor fault that lasts until the next incident does not prolong this one.
    if (last) last.toMs ??= last.outageEndMs ?? atMs;
    incidents.push({ id: incidentId, fromMs: atMs });
  }
  return incidents.map(({ fromMs, toMs }) => ({ fromMs, toMs }));
};
