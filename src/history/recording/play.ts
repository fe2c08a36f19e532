/** Replays a recording by evaluating its moments again. Pure. */

import { evaluateCluster } from '../../diagnose/evaluate.ts';
import { applyObservations } from '../../facts/fold-facts.ts';
import type { EvaluationOptions } from '../../model/cluster.ts';
import { createFileDecoder, type DecodedMoment, timeIn, timesIn } from './decode.ts';
import { applyStoredRollouts, type Moment, type RecordedConsoleState } from './moment.ts';

const EVENTS_KEPT = 1000;

/** Applies a moment's record of the console's lag: undefined keeps the previous lag, and null removes it. */
const withLag = (options: EvaluationOptions, lag: DecodedMoment['lag']): EvaluationOptions => {
  if (lag === undefined) return options;
  const { lag: _, ...otherOptions } = options;
  return lag === null ? otherOptions : { ...otherOptions, lag };
};

/** Adds the contents of these moments to the state, without evaluating it. */
const advance = (state: RecordedConsoleState, moments: readonly DecodedMoment[]): RecordedConsoleState => {
  const changes = moments.toReversed().flatMap((moment) => moment.changes);
  return {
    ...state,
    nowMs: moments.at(-1)?.atMs ?? state.nowMs,
    facts: applyObservations(
      state.facts,
      moments.flatMap((moment) => moment.observations),
    ),
    options: moments.reduce((options, { lag }) => withLag(options, lag), state.options),
    events: changes.length === 0 ? state.events : [...changes, ...state.events].slice(0, EVENTS_KEPT),
    rollouts: moments.reduce(
      (rollouts, moment) => applyStoredRollouts(rollouts, moment.rollouts, moment.actions),
      state.rollouts,
    ),
  };
};

/**
 * Yields the moments of one file from `fromMs` on, oldest first. Earlier moments are not evaluated, because the file
 * stores what each evaluation passes to the next. Throws `UnreadableRecording` at the first bad line; the moments
 * before it are valid.
 */
export function* momentsOf(
  lines: readonly string[],
  fromMs: number = Number.NEGATIVE_INFINITY,
): Generator<Moment> {
  const { start, read, previousEvaluation } = createFileDecoder(lines);
  // The first two lines are the header and the initial state.
  const momentLines = lines.slice(2);
  // A damaged line has the time NaN. The negated comparison stops at it, whereas `>=` would skip it.
  const firstIndex = momentLines.findIndex((line) => !(timeIn(line) < fromMs));
  if (firstIndex === -1) return;
  let state = start;
  if (firstIndex > 0) {
    state = advance(state, momentLines.slice(0, firstIndex).map(read));
    state = { ...state, cluster: previousEvaluation() };
  }
  for (const line of momentLines.slice(firstIndex)) {
    const moment = read(line);
    state = advance(state, [moment]);
    state = { ...state, cluster: evaluateCluster({ ...state, previous: state.cluster }) };
    if (moment.atMs < fromMs) continue;
    yield { ...state, observations: moment.observations, changes: moment.changes };
  }
}

/**
 * Yields the state of one file at its first moment, and then whenever `stepMs` have passed. Only these moments are
 * evaluated, and those after the last of them are not even decoded. Throws like `momentsOf`.
 */
export function* sampledStatesOf(lines: readonly string[], stepMs: number): Generator<RecordedConsoleState> {
  const { start, read, previousEvaluation } = createFileDecoder(lines);
  const lastMs = timesIn(lines).at(-1) ?? 0;
  let state = start;
  let skipped: DecodedMoment[] = [];
  let dueMs = Number.NEGATIVE_INFINITY;
  for (const line of lines.slice(2)) {
    if (timeIn(line) < dueMs) {
      skipped.push(read(line));
      continue;
    }
    const previous = previousEvaluation();
    state = advance(state, [...skipped, read(line)]);
    skipped = [];
    yield { ...state, cluster: evaluateCluster({ ...state, previous }) };
    dueMs = state.nowMs + stepMs;
    if (dueMs > lastMs) return;
  }
}
