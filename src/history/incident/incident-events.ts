/** Converts the incidents that have ended into rows for the events view. Pure. */

import type { ClusterEvent } from '../../model/cluster.ts';
import { formatAge } from '../../model/text/durations.ts';
import type { EndedIncident } from './incident-times.ts';

export type IncidentEvent = ClusterEvent & { readonly incident: EndedIncident };

export const isIncidentEvent = (event: ClusterEvent): event is IncidentEvent => 'incident' in event;

/** Builds a row at the incident's start, with a text such as "4 min: Requests are slow. Cause: redis on node03". */
export const incidentEvent = (incident: EndedIncident): IncidentEvent => {
  const { fromMs, toMs, isEndUnseen, verdict, sentence, cause } = incident;
  const length = `${isEndUnseen ? 'up to ' : ''}${formatAge(toMs - fromMs)}`;
  const reason = `${length}: ${[sentence, cause].filter(Boolean).join(' ')}`;
  return { seq: fromMs, atMs: fromMs, subject: { kind: 'cluster' }, to: verdict, reason, incident };
};
