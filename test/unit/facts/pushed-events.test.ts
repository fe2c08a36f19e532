/** Tests how events that a node streams (unit states, log lines, job results) are merged with polled snapshots. */
import { describe, expect, test } from 'vitest';
import { applyObservations } from '../../../src/facts/fold-facts.ts';
import { LOG_LINES_KEPT } from '../../../src/facts/pushed-events.ts';
import type { ClusterFacts } from '../../../src/model/cluster.ts';
import type { LogLine, NodeUnits, Observation, UnitFacts } from '../../../src/model/observation.ts';
import { START_MS, worldWithNodes } from '../diagnose/world.ts';

const NODE = 'node01';
const UNIT = 'chainfire.service';
const { facts: initialFacts } = worldWithNodes(2);

const unitState = (active: string, stateChangeMs: number): UnitFacts => ({
  unit: UNIT,
  load: 'loaded',
  active,
  sub: active,
  result: 'success',
  stateChangeMs,
});

const snapshotAt = (atMs: number, state: UnitFacts, bootId = 'a'): Observation => ({
  kind: 'units',
  node: NODE,
  snapshot: { atMs, bootId, monotonicMs: atMs - START_MS, units: [state] } satisfies NodeUnits,
});

const pushedStateAt = (atMs: number, state: UnitFacts): Observation => ({
  kind: 'unit',
  node: NODE,
  atMs,
  unit: state,
});

const activeStateIn = (facts: ClusterFacts): string | undefined => facts.units.get(NODE)?.units[0]?.active;

const line = (text: string): LogLine => ({ unit: UNIT, atMs: START_MS, priority: 6, text, from: 'unit' });

describe('a pushed unit state', () => {
  test('a pushed unit state replaces the state of the last snapshot', () => {
    const facts = applyObservations(initialFacts, [
      snapshotAt(START_MS, unitState('active', 10)),
      pushedStateAt(START_MS + 5, unitState('failed', 20)),
    ]);
    expect(activeStateIn(facts)).toBe('failed');
  });

  test('a pushed unit state wins over a snapshot that began earlier, and loses to a snapshot that began later', () => {
    const before = applyObservations(initialFacts, [
      snapshotAt(START_MS, unitState('active', 10)),
      pushedStateAt(START_MS + 50, unitState('failed', 20)),
      snapshotAt(START_MS + 40, unitState('active', 10)),
    ]);
    expect(activeStateIn(before)).toBe('failed');
    // An unloaded unit has no timestamps any more, but the later snapshot is still right.
    expect(
      activeStateIn(applyObservations(before, [snapshotAt(START_MS + 60, unitState('inactive', 0))])),
    ).toBe('inactive');
  });

  test('a pushed unit state does not replace a newer state from a snapshot', () => {
    const facts = applyObservations(initialFacts, [
      snapshotAt(START_MS, unitState('active', 30)),
      pushedStateAt(START_MS + 5, unitState('failed', 20)),
    ]);
    expect(activeStateIn(facts)).toBe('active');
  });

  test('a pushed unit state is dropped after a reboot', () => {
    const facts = applyObservations(initialFacts, [
      snapshotAt(START_MS, unitState('active', 10)),
      pushedStateAt(START_MS + 50, unitState('failed', 20)),
      snapshotAt(START_MS + 50, unitState('activating', 1), 'b'),
    ]);
    expect(activeStateIn(facts)).toBe('activating');
  });

  test('a pushed unit state is not dated in the future after the clock was set back', () => {
    const before = applyObservations(initialFacts, [
      snapshotAt(START_MS, unitState('active', 10)),
      pushedStateAt(START_MS + 3_600_000, unitState('failed', 20)),
    ]);
    const after = applyObservations(before, [snapshotAt(START_MS - 1000, unitState('failed', 20))]);
    const pushTimes = [...(after.units.get(NODE)?.pushedMs?.values() ?? [])];
    expect(pushTimes.every((atMs) => atMs <= START_MS - 1000)).toBe(true);
    expect(
      applyObservations(after, [snapshotAt(START_MS, unitState('failed', 20))]).units.get(NODE)?.pushedMs
        ?.size ?? 0,
    ).toBe(0);
  });

  test('a pushed unit state is ignored if the node has no snapshot yet or the unit is not watched', () => {
    expect(applyObservations(initialFacts, [pushedStateAt(START_MS, unitState('failed', 20))])).toBe(
      initialFacts,
    );
    const facts = applyObservations(initialFacts, [snapshotAt(START_MS, unitState('active', 10))]);
    expect(
      applyObservations(facts, [
        pushedStateAt(START_MS, { ...unitState('failed', 20), unit: 'cron.service' }),
      ]),
    ).toBe(facts);
  });
});

describe('the pushed events of a node', () => {
  test('when a unit streams more log lines than the limit, the newest lines are kept', () => {
    const lines = Array.from({ length: LOG_LINES_KEPT + 3 }, (_, index) => line(`line ${index}`));
    const facts = applyObservations(initialFacts, [
      { kind: 'log', node: NODE, lines: lines.slice(0, 10), dropped: 2 },
      { kind: 'log', node: NODE, lines: lines.slice(10), dropped: 1 },
    ]);
    const kept = facts.pushed.get(NODE)?.logs.get(UNIT) ?? [];
    expect(kept.map(({ text }) => text)).toEqual(lines.slice(3).map(({ text }) => text));
    expect(facts.pushed.get(NODE)?.logsDropped).toBe(3);
  });

  test('backlog lines from the journal are placed before streamed lines, without duplicates', () => {
    const log = (times: readonly number[], isBacklog?: true): Observation => {
      const lines = times.map((atMs) => ({ ...line('the same text'), atMs }));
      return { kind: 'log', node: NODE, lines, dropped: 0, isBacklog };
    };
    const timesAfter = (...observations: readonly Observation[]) =>
      applyObservations(initialFacts, observations)
        .pushed.get(NODE)
        ?.logs.get(UNIT)
        ?.map(({ atMs }) => atMs);
    expect(timesAfter(log([3, 4]), log([1, 2, 3], true))).toEqual([1, 2, 3, 4]);
    expect(timesAfter(log([1, 2, 3], true), log([3, 4]))).toEqual([1, 2, 3, 4]);
  });

  test('the facts of a node keep the last job result of each unit and the state of each feed', () => {
    const facts = applyObservations(initialFacts, [
      { kind: 'job-end', node: NODE, end: { atMs: START_MS, id: 1, unit: UNIT, result: 'dependency' } },
      { kind: 'job-end', node: NODE, end: { atMs: START_MS, id: 2, unit: UNIT, result: 'done' } },
      { kind: 'feed', node: NODE, feed: 'bus', state: { state: 'live', sinceMs: START_MS } },
    ]);
    expect(facts.pushed.get(NODE)).toMatchObject({
      feeds: { bus: { state: 'live' } },
      jobEnds: new Map([[UNIT, { id: 2, result: 'done' }]]),
    });
  });

  test('log lines pushed by a node outside the inventory are dropped', () => {
    expect(
      applyObservations(initialFacts, [{ kind: 'log', node: 'elsewhere', lines: [line('x')], dropped: 0 }]),
    ).toBe(initialFacts);
  });
});
