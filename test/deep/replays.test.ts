/**
 * Records each demo scenario, and checks that its replay shows the same verdicts and events as the live console did,
 * both in sequence and after a seek.
 */
import { describe, expect, test } from 'vitest';
import { type ScenarioName, scenarios } from '../../src/demo/sim/scenarios.ts';
import { beginFile } from '../../src/history/recording/encode.ts';
import { momentsOf } from '../../src/history/recording/play.ts';
import type { AppState } from '../../src/state/state.ts';
import { watchBoot } from '../helpers/boot-cluster.ts';
import { comparableEvaluation, linesOf } from '../unit/history/recording/record-batches.ts';

const RECORDED_SECONDS = 60;
/** The second file begins in the middle of the incident. */
const SECOND_FILE_START_INDEX = 25;

/** Watches a scenario, and returns every live state and the lines of the two recording files. */
const recordScenario = (scenario: ScenarioName) => {
  const liveStates: AppState[] = [];
  const files: string[] = [];
  let encoder: ReturnType<typeof beginFile>['encoder'] | undefined;
  const { world, advanceTo } = watchBoot({
    ...{ scenario, nodes: 3 },
    onMoment: (observations, before, after) => {
      if (encoder === undefined || liveStates.length === SECOND_FILE_START_INDEX) {
        const file = beginFile(before);
        files.push(file.lines);
        encoder = file.encoder;
      }
      files[files.length - 1] += encoder.moment(observations, before, after);
      liveStates.push(after);
    },
  });
  advanceTo(world.nowMs + RECORDED_SECONDS * 1000);
  return { live: liveStates, files: files.map(linesOf) };
};

const comparableState = ({ cluster, events }: Pick<AppState, 'cluster' | 'events'>) => ({
  ...comparableEvaluation(cluster),
  // A new file carries over only the last hundred events.
  events: events.slice(0, 100),
});

describe('the replay of a recording', () => {
  test.each(scenarios.map(({ name }) => name))(
    'the replay of a recording shows the same verdicts and events as the live console in the scenario %s',
    (scenario) => {
      const { live: liveStates, files } = recordScenario(scenario);
      expect(liveStates.length).toBeGreaterThan(RECORDED_SECONDS / 2);
      expect(files).toHaveLength(2);
      const moments = files.flatMap((file) => [...momentsOf(file)]);
      expect(moments).toHaveLength(liveStates.length);
      for (const [index, moment] of moments.entries())
        expect(comparableState(moment)).toEqual(comparableState(liveStates[index] as AppState));
      for (let seekIndex = 5; seekIndex < liveStates.length; seekIndex += 17) {
        const state = liveStates[seekIndex] as AppState;
        const file = files[seekIndex < SECOND_FILE_START_INDEX ? 0 : 1] ?? [];
        const [moment] = momentsOf(file, state.nowMs);
        expect(moment && comparableState(moment)).toEqual(comparableState(state));
        // A seek also restores the facts, from which the detail pages show their history.
        expect(moment?.facts).toEqual(moments[seekIndex]?.facts);
      }
    },
  );
});
