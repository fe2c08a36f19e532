/** Replays a recording by judging its moments again. Pure. */

import { judge } from '../../diagnose/judge.ts';
import { observe } from '../../facts/fold-facts.ts';
import type { JudgeOptions } from '../../model/cluster.ts';
import { openFile, timeIn, type Written } from './decode.ts';
import { type Moment, type Recorded, withWritten } from './moment.ts';

const EVENTS_KEPT = 1000;

const withLag = (options: JudgeOptions, lag: Written['lag']): JudgeOptions => {
  if (lag === undefined) return options;
  const { lag: _, ...rest } = options;
  return lag === null ? rest : { ...rest, lag };
};

/** Adds the contents of these moments to the state, without judging it. */
const advance = (state: Recorded, moments: readonly Written[]): Recorded => {
  const changes = moments.toReversed().flatMap((one) => one.changes);
  return {
    ...state,
    nowMs: moments.at(-1)?.atMs ?? state.nowMs,
    facts: observe(
      state.facts,
      moments.flatMap((one) => one.observations),
    ),
    options: moments.reduce((options, { lag }) => withLag(options, lag), state.options),
    events: changes.length === 0 ? state.events : [...changes, ...state.events].slice(0, EVENTS_KEPT),
    rollouts: moments.reduce((known, one) => withWritten(known, one.rollouts, one.actions), state.rollouts),
  };
};

/**
 * Yields the moments of one file from `fromMs` on, oldest first. Earlier moments are not judged, because the file
 * stores what each judgement passes to the next. Throws `Unreadable` at the first bad line; the moments before it are
 * valid.
 */
export function* momentsOf(
  lines: readonly string[],
  fromMs: number = Number.NEGATIVE_INFINITY,
): Generator<Moment> {
  const { start, read, remembered } = openFile(lines);
  const moments = lines.slice(2);
  const first = moments.findIndex((line) => !(timeIn(line) < fromMs));
  if (first === -1) return;
  let state = start;
  if (first > 0) {
    state = advance(state, moments.slice(0, first).map(read));
    state = { ...state, cluster: remembered() };
  }
  for (const line of moments.slice(first)) {
    const written = read(line);
    state = advance(state, [written]);
    state = { ...state, cluster: judge({ ...state, previous: state.cluster }) };
    if (written.atMs < fromMs) continue;
    yield { ...state, observations: written.observations, changes: written.changes };
  }
}
