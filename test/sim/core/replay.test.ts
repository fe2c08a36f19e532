/** A recording, judged again, says what the console said. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { momentsOf } from '../../../src/history/recording/play.ts';
import { cases } from '../../helpers/cases.ts';
import { type History, histories } from '../../unit/diagnose/arbitrary.ts';
import { pass, worldOf } from '../../unit/diagnose/world.ts';
import { type Batch, judgementOf, linesOf, recorded } from '../../unit/history/recording/replayed.ts';

/** Between the observations, time alone passes: data becomes too old, and the judgement's memory is written. */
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

describe('a recording that is judged again', () => {
  test('gives the same states, headline and events as live, in each of its files', () => {
    fc.assert(
      fc.property(histories, fc.subarray([1, 2, 3, 8]), (history, filesFrom) => {
        const { live, files } = recorded(history.world, withTicks(history), filesFrom);
        expect(files).toHaveLength(filesFrom.length + 1);
        const moments = files.flatMap((file) => [...momentsOf(linesOf(file))]);
        expect(moments.map(({ nowMs }) => nowMs)).toEqual(live.map(({ nowMs }) => nowMs));
        for (const [index, moment] of moments.entries()) {
          const said = live[index];
          if (said === undefined) throw new Error('no such moment');
          expect(judgementOf(moment.cluster)).toEqual(judgementOf(said.cluster));
          expect(moment.events.slice(0, 100)).toEqual(said.events.slice(0, 100));
        }
      }),
      { numRuns: cases(60, 6) },
    );
  });

  test('says the same after a jump as on the way through', () => {
    fc.assert(
      fc.property(histories, fc.nat({ max: 12 }), (history, place) => {
        const { live, files } = recorded(history.world, withTicks(history));
        const said = live[place];
        const [moment] = momentsOf(linesOf(files[0] ?? ''), said?.nowMs);
        expect(moment && judgementOf(moment.cluster)).toEqual(said && judgementOf(said.cluster));
        expect(moment?.events).toEqual(said?.events);
      }),
      { numRuns: cases(60, 6) },
    );
  });
});

test('a host that is always late otherwise writes no more than a quiet one', () => {
  const world = worldOf();
  const sizeOf = (lateMs: (poll: number) => number | undefined): number => {
    const batches = Array.from({ length: 20 }, (_, poll): Batch => {
      const nowMs = world.nowMs + 2000 * (poll + 1);
      const observations = world.targets.map((target) => {
        const result = pass(target, nowMs);
        const phases = { ...result.phases, lateMs: lateMs(poll) };
        return { kind: 'probe', check: target.id, result: { ...result, phases } } as const;
      });
      return { nowMs, observations };
    });
    // The first results are written in full.
    return linesOf(recorded(world, batches).files[0] ?? '')
      .slice(3)
      .join('').length;
  };
  expect(sizeOf((poll) => 1 + (poll % 7))).toBe(sizeOf(() => undefined));
});

test('a recording from before the newer questions is read', () => {
  const world = worldOf();
  const { files } = recorded(world, [{ nowMs: world.nowMs + 2000, observations: [] }]);
  const [header = '', start = '', ...rest] = linesOf(files[0] ?? '');
  const old = JSON.parse(start);
  for (const name of ['maintenance', 'manifest', 'changes', 'diagnostics', 'logSamples'])
    delete old.facts[name];
  const [moment] = momentsOf([header, JSON.stringify(old), ...rest]);
  expect(moment?.cluster.facts.maintenance).toEqual(new Map());
});
