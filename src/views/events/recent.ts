/** Chooses the events that are worth a row beside another view. */
import type { ClusterEvent } from '../../model/cluster.ts';
import { type AppState, shown } from '../../state/state.ts';

/** A first result is no news, and neither is a change from unknown to healthy. */
const isNews = ({ from, to }: ClusterEvent): boolean =>
  from !== undefined && !(from === 'unknown' && (to === 'ok' || to === 'unknown'));

/** Newest first. */
export const recentEvents = (state: AppState): readonly ClusterEvent[] => shown(state).events.filter(isNews);
