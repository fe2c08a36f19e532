/** Every incident of the demo, recorded and judged again, says what the console said: all along, and after a jump. */
import { describe, expect, test } from 'vitest';
import { type ScenarioName, scenarios } from '../../src/demo/sim/scenarios.ts';
import { beginFile } from '../../src/history/recording/encode.ts';
import { momentsOf } from '../../src/history/recording/play.ts';
import type { AppState } from '../../src/state/state.ts';
import { watchBoot } from '../helpers/boot-cluster.ts';
import { judgementOf, linesOf } from '../unit/history/recording/replayed.ts';

const SECONDS = 60;
/** The second file begins in the middle of the incident. */
const SECOND_FILE = 25;

const recorded = (scenario: ScenarioName) => {
  const live: AppState[] = [];
  const files: string[] = [];
  let encoder: ReturnType<typeof beginFile>['encoder'] | undefined;
  const { world, watch } = watchBoot({
    ...{ scenario, nodes: 3 },
    onMoment: (observations, before, after) => {
      if (encoder === undefined || live.length === SECOND_FILE) {
        const file = beginFile(before);
        files.push(file.lines);
        encoder = file.encoder;
      }
      files[files.length - 1] += encoder.moment(observations, before, after);
      live.push(after);
    },
  });
  watch(world.nowMs + SECONDS * 1000);
  return { live, files: files.map(linesOf) };
};

const said = ({ cluster, events }: Pick<AppState, 'cluster' | 'events'>) => ({
  ...judgementOf(cluster),
  // A file begins with the last hundred.
  events: events.slice(0, 100),
});

describe('a recording of', () => {
  test.each(scenarios.map(({ name }) => name))('%s says what was said live', (scenario) => {
    const { live, files } = recorded(scenario);
    expect(live.length).toBeGreaterThan(SECONDS / 2);
    expect(files).toHaveLength(2);
    const moments = files.flatMap((file) => [...momentsOf(file)]);
    expect(moments).toHaveLength(live.length);
    for (const [index, moment] of moments.entries())
      expect(said(moment)).toEqual(said(live[index] as AppState));
    for (let at = 5; at < live.length; at += 17) {
      const state = live[at] as AppState;
      const file = files[at < SECOND_FILE ? 0 : 1] ?? [];
      const [moment] = momentsOf(file, state.nowMs);
      expect(moment && said(moment)).toEqual(said(state));
      // Whoever opens a page there finds the same history.
      expect(moment?.facts).toEqual(moments[at]?.facts);
    }
  });
});
