import { describe, expect, it } from 'vitest';
import {
  calmStretches,
  createBeginning,
  createLastTrouble,
} from '../../../../src/history/incident/troubled-times.ts';
import type { Verdict } from '../../../../src/model/cluster.ts';

/** When the trouble began, in minutes, for what the cluster became at these minutes. */
const beganAt = (...changes: readonly (readonly [minute: number, to: Verdict])[]): number | undefined => {
  const { add, beganMs } = createBeginning();
  changes
    .toReversed()
    .find(([minute, to]) => add({ subject: { kind: 'cluster' }, to, atMs: minute * 60_000 }));
  const ms = beganMs();
  return ms === undefined ? undefined : ms / 60_000;
};

describe('the beginning of the last trouble', () => {
  it('is the first sign of it, also where the cluster was well for a moment', () => {
    expect(beganAt([0, 'ok'], [10, 'degraded'], [15, 'down'])).toBe(10);
    expect(beganAt([0, 'ok'], [10, 'degraded'], [15, 'ok'], [16, 'down'])).toBe(10);
    expect(beganAt([5, 'down'], [6, 'ok'], [10, 'degraded'], [15, 'ok'])).toBe(10);
  });

  it('is not what was a little broken since yesterday', () => {
    expect(beganAt([0, 'degraded'], [1500, 'down'], [1503, 'degraded'], [1504, 'down'])).toBe(1500);
  });

  it('is unknown if all was well', () => {
    expect(beganAt([0, 'ok'])).toBeUndefined();
  });
});

describe('the last trouble that is over', () => {
  const overAt = (...changes: readonly (readonly [minute: number, to: Verdict])[]) => {
    const { add, found } = createLastTrouble();
    changes
      .toReversed()
      .find(([minute, to]) => add({ subject: { kind: 'cluster' }, to, atMs: minute * 60_000 }));
    const trouble = found();
    return trouble && [trouble.fromMs / 60_000, trouble.toMs / 60_000];
  };

  it('ends when the cluster was well, not when a console was opened', () => {
    expect(
      overAt([0, 'ok'], [10, 'degraded'], [11, 'down'], [14, 'degraded'], [15, 'ok'], [60, 'ok']),
    ).toEqual([10, 15]);
  });

  it('is not told if it was a restart, or if it goes on', () => {
    expect(overAt([0, 'ok'], [10, 'degraded'], [10.5, 'ok'])).toBeUndefined();
    expect(overAt([0, 'ok'], [10, 'down'])).toBeUndefined();
    expect(overAt([10, 'down'], [10.5, 'ok'])).toEqual([10, 10.5]);
  });

  it('is known by the longest times between its changes, those in which something was down first', () => {
    const cluster = { kind: 'cluster' } as const;
    const changes = [
      { subject: cluster, to: 'ok', atMs: 0 },
      { subject: cluster, to: 'degraded', atMs: 100 },
      { subject: cluster, to: 'down', atMs: 900 },
      { subject: { kind: 'node', name: 'node01' }, to: 'down', atMs: 905 },
      { subject: cluster, to: 'degraded', atMs: 925 },
      { subject: cluster, to: 'ok', atMs: 1000 },
    ] as const;
    const trouble = { fromMs: 100, toMs: 1000 };
    const known = (most: number) =>
      calmStretches(changes.toReversed(), trouble, most).map(({ fromMs, toMs }) => [fromMs, toMs]);
    expect(known(1)).toEqual([[905, 925]]);
    expect(known(3)).toEqual([
      [100, 900],
      [900, 905],
      [905, 925],
    ]);
    expect(known(9)).toHaveLength(4);
  });
});
