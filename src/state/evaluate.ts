/** Computes the verdicts from the facts, and the events from the changes in them. */
import { diffEvents } from '../diagnose/events.ts';
import { withFleet } from '../diagnose/fleet/headline.ts';
import { judge } from '../diagnose/judge.ts';
import type { AppState } from './state.ts';

export const EVENTS_KEPT = 1000;

/** Judges the facts at the state's time and records an event for each change. */
export const evaluate = (state: AppState): AppState => {
  const { topology, inventory, options, facts, nowMs } = state;
  const judged = judge({ topology, inventory, facts, options, nowMs, previous: state.cluster });
  const cluster = state.fleet === undefined ? judged : withFleet(judged, state.fleet, nowMs);
  const fresh = diffEvents(state.cluster, cluster, (state.events[0]?.seq ?? 0) + 1);
  return {
    ...state,
    cluster,
    events:
      fresh.length === 0 ? state.events : [...fresh.toReversed(), ...state.events].slice(0, EVENTS_KEPT),
  };
};
