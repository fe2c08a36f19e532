/** Gathers the list of what is new from all events that the console knows. Pure. */

import { isOperatorActionEvent } from '../history/incident/action-events.ts';
import { incidentEvent } from '../history/incident/incident-events.ts';
import type { EndedIncident } from '../history/incident/incident-times.ts';
import { isPartOf } from '../history/news-digest.ts';
import type { NewsEntry } from '../history/news-entry.ts';
import { newsWindowOf, rankedNews } from '../history/what-is-new.ts';
import { displayedCluster, memoizeByInputs } from './derived.ts';
import { hasQuietHeader } from './progress-banner.ts';
import { actionEventsOf, nodeEventsOf } from './rows.ts';
import { type AppState, displayedData } from './state.ts';

/** The rank of an entry depends on its age. */
const RANK_NEWS_EVERY_MS = 5000;

/** A fault that is acknowledged leaves the day quiet. */
const windowOf = (state: AppState): ReturnType<typeof newsWindowOf> =>
  hasQuietHeader(state) ? undefined : newsWindowOf(displayedCluster(state));

/** Whether the incident was only the expected interruption of an action, whose line in the list has it. */
export const wasPlanned = (state: AppState, incident: Pick<EndedIncident, 'fromMs' | 'toMs'>): boolean =>
  actionEventsOf(state).some((event) => isOperatorActionEvent(event) && isPartOf(incident, event));

/** The entries of the list of what is new, the most important first. */
export const newsOf = memoizeByInputs(
  (state) => {
    const { onsetMs, fromMs } = windowOf(state) ?? {};
    const period = Math.floor(displayedCluster(state).atMs / RANK_NEWS_EVERY_MS);
    const { rollouts, earlierActions, pastIncidents } = state;
    const sources = [
      displayedData(state).events,
      nodeEventsOf(state),
      rollouts,
      earlierActions,
      pastIncidents,
    ];
    return [...sources, onsetMs, fromMs, period];
  },
  (state): readonly NewsEntry[] => {
    const window = windowOf(state);
    const past = window ? [] : [...actionEventsOf(state), ...(state.pastIncidents ?? []).map(incidentEvent)];
    const events = [...displayedData(state).events, ...nodeEventsOf(state), ...past];
    return rankedNews(displayedCluster(state), events, { window });
  },
);
