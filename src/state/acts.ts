/** Lists what operators did, for the events view. */
import { type ActEvent, actEvent } from '../history/incident/act-events.ts';
import { type Act, actsOf } from '../history/incident/acts.ts';
import { type AppState, shown } from './state.ts';

/** Each act once, newest first: those of this and other consoles, and those by hand. A rollout tells for its steps. */
export const actEventsOf = (state: AppState): readonly ActEvent[] => {
  const { jobs, operations, later, laterActs, mode } = state;
  const self = mode.source === 'past' ? 'the recording console' : 'this console';
  const known = new Map<string, ActEvent>();
  const add = (acts: readonly Act[], isRunning: boolean): void => {
    for (const act of acts) known.set(act.id, actEvent(act, isRunning));
  };
  const own = (act: Act): Act => (act.who === '' ? { ...act, who: self } : act);
  add([...state.earlierActs, ...state.actsByHand], false);
  add(laterActs.map(own), true);
  // These are known best, because they are watched.
  add(actsOf([], jobs, operations).map(own), true);
  const lastMs = Math.max(shown(state).nowMs, later[0]?.atMs ?? 0, laterActs.at(-1)?.atMs ?? 0);
  return [...known.values()]
    .filter(({ atMs, act }) => atMs <= lastMs && !known.has(act.partOf ?? ''))
    .toSorted((one, other) => other.atMs - one.atMs);
};
