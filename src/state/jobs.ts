/** Lists the actions and rollouts to report: those that run, and those whose end was not acknowledged yet. */
import type { AppState, Entry } from './state.ts';

const beganMs = (entry: Entry): number =>
  entry.kind === 'job' ? entry.job.startedAtMs : entry.operation.startedAtMs;

const idOf = (entry: Entry): string => (entry.kind === 'job' ? entry.job.id : entry.operation.id);

const isOpen = (entry: Entry): boolean =>
  entry.kind === 'job' ? entry.job.outcome === undefined : entry.operation.endedAtMs === undefined;

/** Newest first. */
export const jobEntries = ({ jobs, operations }: AppState): readonly Entry[] => {
  const own = jobs.filter(({ part }) => part === undefined).map((job): Entry => ({ kind: 'job', job }));
  if (operations.length === 0) return own;
  const all = [...operations.map((operation): Entry => ({ kind: 'operation', operation })), ...own];
  return all.toSorted((a, b) => beganMs(b) - beganMs(a));
};

/** Newest first. */
export const openEntries = (state: AppState): readonly Entry[] =>
  jobEntries(state).filter((entry) => isOpen(entry) || !state.ui.noted.has(idOf(entry)));

/** Running entries of this console. An action that another console watches does not keep this one from quitting. */
export const runningEntries = (state: AppState): readonly Entry[] =>
  jobEntries(state).filter(
    (entry) => isOpen(entry) && (entry.kind === 'operation' || entry.job.from === undefined),
  );

/** Those of these running entries that have ended by now. */
export const endedEntries = (state: AppState, running: readonly Entry[]): readonly Entry[] =>
  running.length === 0
    ? []
    : jobEntries(state).filter(
        (entry) => !isOpen(entry) && running.some((other) => idOf(other) === idOf(entry)),
      );

/** Acknowledges every end so far. Returns the same state if there is none to acknowledge. */
export const noteEnds = (state: AppState): AppState => {
  const ended = jobEntries(state).flatMap((entry) => (isOpen(entry) ? [] : [idOf(entry)]));
  if (state.cutOff !== undefined) ended.push(state.cutOff.id);
  if (ended.every((id) => state.ui.noted.has(id))) return state;
  return { ...state, ui: { ...state.ui, noted: new Set(ended) } };
};
