/** Tests how `applyObservations` accumulates check results and node data into the cluster facts of two nodes. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { applyObservations, emptyFacts, HISTORY_LENGTH } from '../../../src/facts/fold-facts.ts';
import type { ClusterFacts } from '../../../src/model/cluster.ts';
import type { CheckTarget } from '../../../src/model/inventory.ts';
import type { Observation, ProbeResult } from '../../../src/model/observation.ts';
import { failingProbe, passingProbe, START_MS, worldWithNodes } from '../diagnose/world.ts';

const world = worldWithNodes(2);
const [firstCheck, secondCheck] = world.targets as [CheckTarget, CheckTarget, ...CheckTarget[]];
const probeObservation = (target: CheckTarget, result: ProbeResult): Observation => ({
  kind: 'probe',
  check: target.id,
  result,
});
const checkFactsOf = (facts: ClusterFacts, target: CheckTarget = firstCheck) => facts.checks.get(target.id);

describe('the cluster facts', () => {
  test('a check that passes and then fails twice is recorded with two consecutive failures and no consecutive passes', () => {
    const facts = applyObservations(world.facts, [
      probeObservation(firstCheck, passingProbe(firstCheck, START_MS + 1)),
      probeObservation(firstCheck, failingProbe(START_MS + 2, 'refused')),
      probeObservation(firstCheck, failingProbe(START_MS + 3, 'timeout')),
    ]);
    expect(checkFactsOf(facts)).toMatchObject({
      failuresInRow: 2,
      passesInRow: 0,
      last: { atMs: START_MS + 3 },
      lastOk: { atMs: START_MS + 1 },
      firstFailure: { atMs: START_MS + 2 },
      lastFailure: { atMs: START_MS + 3 },
      history: [
        { atMs: START_MS + 1, ok: true },
        { atMs: START_MS + 2, ok: false, failure: 'refused' },
        { atMs: START_MS + 3, ok: false, failure: 'timeout' },
      ],
    });
  });

  test('the cluster facts keep the last unit relations of each node, and ignore unknown nodes', () => {
    const none = { requires: [], bindsTo: [], wants: [] };
    const relations = (node: string, unit: string): Observation => ({
      kind: 'relations',
      node,
      response: [{ ...none, unit }],
    });
    const facts = applyObservations(world.facts, [
      relations('node01', 'iam.service'),
      relations('node01', 'flaredb.service'),
      relations('node09', 'iam.service'),
    ]);
    expect([...facts.relations]).toEqual([['node01', [{ ...none, unit: 'flaredb.service' }]]]);
    expect(applyObservations(facts, [relations('node01', 'flaredb.service')])).toBe(facts);
  });

  test('the first and last failure of a check are kept after a recovery, until a new failure replaces both', () => {
    const recovered = applyObservations(world.facts, [
      probeObservation(firstCheck, failingProbe(START_MS + 1, 'refused')),
      probeObservation(firstCheck, failingProbe(START_MS + 2, 'refused')),
      probeObservation(firstCheck, passingProbe(firstCheck, START_MS + 3)),
    ]);
    expect(checkFactsOf(recovered)).toMatchObject({
      passesInRow: 1,
      failuresInRow: 0,
      firstFailure: { atMs: START_MS + 1 },
      lastFailure: { atMs: START_MS + 2 },
    });
    const again = applyObservations(recovered, [
      probeObservation(firstCheck, failingProbe(START_MS + 4, 'timeout')),
    ]);
    expect(checkFactsOf(again)).toMatchObject({
      firstFailure: { atMs: START_MS + 4 },
      lastFailure: { atMs: START_MS + 4 },
    });
  });

  test('observations about unknown checks or nodes leave the cluster facts unchanged', () => {
    const facts = applyObservations(world.facts, [
      probeObservation(firstCheck, passingProbe(firstCheck, START_MS + 10)),
    ]);
    expect(
      applyObservations(facts, [
        { kind: 'probe', check: 'nobody@node09#health', result: failingProbe(START_MS + 11, 'timeout') },
      ]),
    ).toBe(facts);
    expect(
      applyObservations(facts, [{ kind: 'units', node: 'node09', snapshot: { atMs: START_MS, units: [] } }]),
    ).toBe(facts);
    expect(
      applyObservations(facts, [
        { kind: 'connection', node: 'node09', connection: { state: 'up', sinceMs: START_MS } },
      ]),
    ).toBe(facts);
  });

  describe('a wall clock that was set back by an hour', () => {
    const HOUR = 3_600_000;
    const setBackMs = START_MS + 10 - HOUR;

    test('new check results and snapshots are accepted after the wall clock is set back by an hour', () => {
      const before = applyObservations(world.facts, [
        probeObservation(firstCheck, passingProbe(firstCheck, START_MS + 10)),
      ]);
      const facts = applyObservations(before, [
        probeObservation(firstCheck, failingProbe(setBackMs, 'timeout')),
        probeObservation(firstCheck, failingProbe(setBackMs + 1, 'refused')),
      ]);
      expect(checkFactsOf(facts)).toMatchObject({
        failuresInRow: 2,
        last: { atMs: setBackMs + 1, ok: false },
      });
      const snapshot = { atMs: START_MS + 5, units: [] };
      const withSnapshotFacts = applyObservations(before, [{ kind: 'units', node: 'node01', snapshot }]);
      const again = applyObservations(withSnapshotFacts, [
        { kind: 'units', node: 'node01', snapshot: { ...snapshot, atMs: setBackMs } },
      ]);
      expect(again.units.get('node01')?.atMs).toBe(setBackMs);
    });

    test('after the wall clock is set back, stored timestamps in the future are moved to the present', () => {
      const before = applyObservations(world.facts, [
        probeObservation(firstCheck, passingProbe(firstCheck, START_MS + 10)),
        probeObservation(secondCheck, passingProbe(secondCheck, START_MS + 10)),
        {
          kind: 'units',
          node: 'node01',
          snapshot: { atMs: START_MS + 5, bootId: 'a', monotonicMs: 500, units: [] },
        },
      ]);
      const facts = applyObservations(before, [
        probeObservation(firstCheck, passingProbe(firstCheck, setBackMs)),
      ]);
      expect(checkFactsOf(facts, secondCheck)).toMatchObject({
        last: { atMs: setBackMs },
        lastOk: { atMs: setBackMs },
        passesInRow: 1,
      });
      expect(facts.units.get('node01')?.atMs).toBe(setBackMs);
      expect(facts.clocks.size).toBe(0);
      expect(facts.startedAtMs).toBe(setBackMs);
    });
  });

  test('a connection change leaves the previous facts untouched and reuses the maps of checks and units', () => {
    const before = world.facts;
    const facts = applyObservations(before, [
      { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: START_MS } },
    ]);
    expect(facts.connections.get('node01')).toEqual({ state: 'up', sinceMs: START_MS });
    expect(before.connections.get('node01')).toEqual({ state: 'none' });
    expect(facts.checks).toBe(before.checks);
    expect(facts.units).toBe(before.units);
  });

  test('a check history that exceeds the length limit loses its oldest entries', () => {
    const facts = applyObservations(
      world.facts,
      Array.from({ length: HISTORY_LENGTH + 5 }, (_, index) =>
        probeObservation(firstCheck, passingProbe(firstCheck, START_MS + index)),
      ),
    );
    const history = checkFactsOf(facts)?.history ?? [];
    expect(history).toHaveLength(HISTORY_LENGTH);
    expect(history[0]?.atMs).toBe(START_MS + 5);
    expect(history.at(-1)?.atMs).toBe(START_MS + HISTORY_LENGTH + 4);
  });

  test('the cluster facts do not depend on how the results of different checks are interleaved', async () => {
    const polls = fc.array(fc.tuple(fc.boolean(), fc.boolean()), { maxLength: 12 });
    await fc.assert(
      fc.property(polls, (steps) => {
        const observations = steps.map(([isFirstCheck, isPass], index): Observation => {
          const target = isFirstCheck ? firstCheck : secondCheck;
          return probeObservation(
            target,
            isPass ? passingProbe(target, START_MS + index) : failingProbe(START_MS + index, 'refused'),
          );
        });
        const grouped = [
          ...observations.filter((one) => one.kind === 'probe' && one.check === secondCheck.id),
          ...observations.filter((one) => one.kind === 'probe' && one.check === firstCheck.id),
        ];
        expect(applyObservations(world.facts, grouped)).toEqual(applyObservations(world.facts, observations));
      }),
    );
  });

  test('the cluster facts are equal whether observations are applied in one batch or one at a time', async () => {
    await fc.assert(
      fc.property(fc.array(fc.boolean(), { maxLength: 8 }), (outcomes) => {
        const observations = outcomes.map((isPass, index) =>
          probeObservation(
            firstCheck,
            isPass ? passingProbe(firstCheck, START_MS + index) : failingProbe(START_MS + index, 'timeout'),
          ),
        );
        const one = applyObservations(world.facts, observations);
        const oneByOne = observations.reduce(
          (facts, single) => applyObservations(facts, [single]),
          world.facts,
        );
        expect(oneByOne).toEqual(one);
      }),
    );
  });

  test('the cluster facts initially have an entry for every check, and no ssh connection to any node', () => {
    const facts = emptyFacts(world.targets, world.inventory.nodes, START_MS);
    expect([...facts.checks.keys()]).toEqual(world.targets.map((target) => target.id));
    expect([...facts.connections.values()]).toEqual([{ state: 'none' }, { state: 'none' }]);
  });
});
