/** Tests the mapping from local time (`atMs`) to the monotonic clock of a node, and the stored readings behind it. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { applyObservations, emptyFacts, HISTORY_LENGTH } from '../../../src/facts/fold-facts.ts';
import { nodeTimeAt } from '../../../src/facts/node-clock.ts';
import type { ClockReading } from '../../../src/model/cluster.ts';
import type { NodeUnits } from '../../../src/model/observation.ts';
import { START_MS } from '../diagnose/world.ts';

const readings: readonly ClockReading[] = [
  { atMs: 1000, monotonicMs: 50_000 },
  { atMs: 3000, monotonicMs: 58_000 },
];

describe('the time on a node', () => {
  test("a node's time is interpolated between clock readings, and advances at the local rate before and after the readings", () => {
    expect([1000, 2000, 3000].map((atMs) => nodeTimeAt(readings, atMs))).toEqual([50_000, 54_000, 58_000]);
    expect(nodeTimeAt(readings, 3500)).toBe(58_500);
    expect(nodeTimeAt(readings, 400)).toBe(49_400);
    expect(nodeTimeAt([], 400)).toBeUndefined();
  });

  test('a later local time never maps to an earlier time on the node', async () => {
    const clocks = fc.array(fc.tuple(fc.nat(5000), fc.nat(20_000)), { maxLength: 8 }).map((steps) => {
      let atMs = START_MS;
      let monotonicMs = 1_000_000;
      return steps.map(([localStepMs, nodeStepMs]): ClockReading => {
        atMs += localStepMs;
        monotonicMs += nodeStepMs;
        return { atMs, monotonicMs };
      });
    });
    const moment = fc.integer({ min: START_MS - 9000, max: START_MS + 60_000 });
    await fc.assert(
      fc.property(clocks, moment, moment, (clock, a, b) => {
        const [early, late] = [Math.min(a, b), Math.max(a, b)].map((atMs) => nodeTimeAt(clock, atMs));
        if (clock.length === 0) return;
        expect(early).toBeLessThanOrEqual(late ?? -1);
        // Of two readings at the same local time the later one counts.
        const last = clock.at(-1);
        if (last !== undefined) expect(nodeTimeAt(clock, last.atMs)).toBe(last.monotonicMs);
      }),
    );
  });
});

describe('the clock history of a node', () => {
  const empty = emptyFacts([], [{ name: 'node01' }], START_MS);
  const snapshotAt = (atMs: number, monotonicMs?: number, bootId = 'a'): NodeUnits => ({
    atMs,
    bootId,
    units: [],
    monotonicMs,
  });
  const clockAfter = (...snapshots: readonly NodeUnits[]) =>
    applyObservations(
      empty,
      snapshots.map((one) => ({ kind: 'units', node: 'node01', snapshot: one }) as const),
    ).clocks.get('node01');

  test('the clock history of a node keeps a limited number of readings of the current boot, in order', () => {
    expect(clockAfter(snapshotAt(1, 10), snapshotAt(2, 11))).toEqual([
      { atMs: 1, monotonicMs: 10 },
      { atMs: 2, monotonicMs: 11 },
    ]);
    const many = Array.from({ length: HISTORY_LENGTH + 5 }, (_, index) => snapshotAt(index, index));
    expect(clockAfter(...many)).toHaveLength(HISTORY_LENGTH);
    expect(clockAfter(...many)?.at(-1)).toEqual({
      atMs: HISTORY_LENGTH + 4,
      monotonicMs: HISTORY_LENGTH + 4,
    });
  });

  test('the clock history of a node is reset when a new boot id or a lower monotonic time indicates a reboot', () => {
    expect(clockAfter(snapshotAt(1, 10), snapshotAt(2, 11, 'b'))).toEqual([{ atMs: 2, monotonicMs: 11 }]);
    expect(clockAfter(snapshotAt(1, 10), snapshotAt(2, 3))).toEqual([{ atMs: 2, monotonicMs: 3 }]);
    expect(clockAfter(snapshotAt(1, 10), snapshotAt(2))).toEqual([]);
  });
});
