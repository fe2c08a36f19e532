/** A console that records, without a screen. Its time goes on only when it polls. */

import { createRecorder, type RecorderOptions } from '../../../../src/history/recording/writer.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { reduce } from '../../../../src/state/reduce.ts';
import type { AppState } from '../../../../src/state/state.ts';
import { failingProbe, passingProbe, START_MS, type World, worldWithNodes } from '../../diagnose/world.ts';
import { initialAppState } from './record-batches.ts';

/** A console on a healthy cluster, whose time goes on by `poll`. `down`: these instances refuse connections. */
export const recordingConsole = (
  options: Partial<RecorderOptions> & Pick<RecorderOptions, 'directory'>,
  world: World = worldWithNodes(),
  startMs = START_MS,
) => {
  let nowMs = startMs;
  const stopped: string[] = [];
  const news: string[] = [];
  const recorder = createRecorder({
    ...{ pid: 1, limits: () => ({ hours: 24, megabytes: 200 }) },
    clock: { ...systemClock, now: () => nowMs, monotonic: () => nowMs, activeMs: () => nowMs },
    onStopped: (reason) => stopped.push(reason),
    onNotice: (text) => news.push(text),
    ...options,
  });
  let state: AppState = initialAppState({ ...world, nowMs });
  const states: AppState[] = [];
  const poll = (down: readonly string[] = [], afterMs = 2000): void => {
    nowMs += afterMs;
    const observations = world.targets.map(
      (target): Observation => ({
        kind: 'probe',
        check: target.id,
        result: down.includes(target.instance) ? failingProbe(nowMs, 'refused') : passingProbe(target, nowMs),
      }),
    );
    const before = state;
    state = reduce(state, { kind: 'observed', observations, nowMs }).state;
    recorder.record(observations, before, state);
    states.push(state);
  };
  return { poll, close: recorder.close, stopped, notices: news, states };
};
