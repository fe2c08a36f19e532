/** Tests that replaying a recording of random observations gives the same results as the live console. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { momentsOf } from '../../../src/history/recording/play.ts';
import { caseCount } from '../../helpers/cases.ts';
import { arbitraryHistories, type History } from '../../unit/diagnose/arbitrary.ts';
import { passingProbe, worldWithNodes } from '../../unit/diagnose/world.ts';
import {
  type Batch,
  comparableEvaluation,
  linesOf,
  recordBatches,
} from '../../unit/history/recording/record-batches.ts';

/** Adds empty batches between the observations, in which only time passes and data becomes stale. */
const withTicks = ({ world, batches }: History): readonly Batch[] =>
  batches.flatMap((observations, index) => {
    const nowMs = world.nowMs + 2000 * (index + 1);
    const isLast = index === batches.length - 1;
    const ticks = isLast ? [4, 9, 13, 16, 20, 60] : [1];
    return [
      { nowMs, observations },
      ...ticks.map((seconds) => ({ nowMs: nowMs + seconds * 1000, observations: [] })),
    ];
  });

describe('a replayed recording', () => {
  test('a replayed recording gives the same states, headline and events as the live console, however it is split into files', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, fc.subarray([1, 2, 3, 8]), (history, fileStartIndexes) => {
        const { live, files } = recordBatches(history.world, withTicks(history), fileStartIndexes);
        expect(files).toHaveLength(fileStartIndexes.length + 1);
        const moments = files.flatMap((file) => [...momentsOf(linesOf(file))]);
        expect(moments.map(({ nowMs }) => nowMs)).toEqual(live.map(({ nowMs }) => nowMs));
        for (const [index, moment] of moments.entries()) {
          const liveState = live[index];
          if (liveState === undefined) throw new Error('no such moment');
          expect(comparableEvaluation(moment.cluster)).toEqual(comparableEvaluation(liveState.cluster));
          expect(moment.events.slice(0, 100)).toEqual(liveState.events.slice(0, 100));
        }
      }),
      { numRuns: caseCount(60, 6) },
    );
  });

  test('a replayed recording gives the same state after a seek as the live console had at that time', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, fc.nat({ max: 12 }), (history, seekIndex) => {
        const { live, files } = recordBatches(history.world, withTicks(history));
        const liveState = live[seekIndex];
        const [moment] = momentsOf(linesOf(files[0] ?? ''), liveState?.nowMs);
        expect(moment && comparableEvaluation(moment.cluster)).toEqual(
          liveState && comparableEvaluation(liveState.cluster),
        );
        expect(moment?.events).toEqual(liveState?.events);
      }),
      { numRuns: caseCount(60, 6) },
    );
  });
});

test('varying timer delays on a busy host do not increase the size of a recording', () => {
  const world = worldWithNodes();
  const recordingSize = (lateMs: (poll: number) => number | undefined): number => {
    const batches = Array.from({ length: 20 }, (_, poll): Batch => {
      const nowMs = world.nowMs + 2000 * (poll + 1);
      const observations = world.targets.map((target) => {
        const result = passingProbe(target, nowMs);
        const phases = { ...result.phases, lateMs: lateMs(poll) };
        return { kind: 'probe', check: target.id, result: { ...result, phases } } as const;
      });
      return { nowMs, observations };
    });
    // The first results are written in full.
    return linesOf(recordBatches(world, batches).files[0] ?? '')
      .slice(3)
      .join('').length;
  };
  expect(recordingSize((poll) => 1 + (poll % 7))).toBe(recordingSize(() => undefined));
});

test('a recording without the results of some collectors, like that of the demo, can be read', () => {
  const world = worldWithNodes();
  const { files } = recordBatches(world, [{ nowMs: world.nowMs + 2000, observations: [] }]);
  const [header = '', start = '', ...rest] = linesOf(files[0] ?? '');
  const old = JSON.parse(start);
  for (const name of ['maintenance', 'manifest', 'changes', 'diagnostics', 'logSamples'])
    delete old.facts[name];
  const [moment] = momentsOf([header, JSON.stringify(old), ...rest]);
  expect(moment?.cluster.facts.maintenance).toEqual(new Map());
});
