import { describe, expect, it } from 'vitest';
import { findIncidentAt, findLastIncident } from '../../../../src/history/recording/find-incidents.ts';
import type { Moment } from '../../../../src/history/recording/moment.ts';
import type { Verdict } from '../../../../src/model/cluster.ts';
import { judged, rounds, silentOn, worldOf } from '../../diagnose/world.ts';

type Changes = readonly (readonly [minute: number, to: Verdict, sentence?: string])[];

const recordingOf = (changes: Changes): Parameters<typeof findLastIncident>[0] => ({
  changesNewestFirst: async function* () {
    for (const [minute, to, reason = ''] of changes.toReversed())
      yield { seq: 0, subject: { kind: 'cluster' }, from: undefined, to, reason, atMs: minute * 60_000 };
  },
  at: async () => ({ cluster: judged(rounds(worldOf(), 4, silentOn('iam@node01'))) }) as Moment,
});

/** When the trouble began, in minutes, for what the cluster became at these minutes. */
const beganAt = async (...changes: Changes): Promise<number | undefined> => {
  const { fromMs } = await findIncidentAt(recordingOf(changes), Infinity);
  return fromMs === undefined ? undefined : fromMs / 60_000;
};

describe('the beginning of the last trouble', () => {
  it('is the first sign of it, also where the cluster was well for a moment', async () => {
    expect(await beganAt([0, 'ok'], [10, 'degraded'], [15, 'down'])).toBe(10);
    expect(await beganAt([0, 'ok'], [10, 'degraded'], [15, 'ok'], [16, 'down'])).toBe(10);
    expect(await beganAt([5, 'down'], [6, 'ok'], [10, 'degraded'], [15, 'ok'])).toBe(10);
  });

  it('is not what was a little broken since yesterday', async () => {
    expect(await beganAt([0, 'degraded'], [1500, 'down'], [1503, 'degraded'], [1504, 'down'])).toBe(1500);
  });

  it('is not another trouble shortly before, unless the pause was only a poll or two', async () => {
    expect(await beganAt([1, 'down', 'db'], [2, 'ok'], [3, 'down', 'web'])).toBe(3);
    expect(await beganAt([1, 'down', 'db'], [2, 'ok'], [3, 'down', 'db'])).toBe(1);
    expect(await beganAt([1, 'down', 'db'], [2, 'ok'], [2.05, 'down', 'web'])).toBe(1);
  });

  it('is not another outage on top of the same lesser fault, but is one whose repair goes on', async () => {
    const first: Changes = [
      [1, 'degraded', 'disk'],
      [2, 'down', 'db'],
    ];
    expect(await beganAt(...first, [3, 'degraded', 'disk'], [4, 'down', 'web'])).toBe(4);
    expect(await beganAt(...first, [3, 'degraded', 'db is back'], [4, 'down', 'web'])).toBe(1);
  });

  it('is unknown if all was well', async () => {
    expect(await beganAt([0, 'ok'])).toBeUndefined();
  });
});

describe('the last trouble that is over', () => {
  const overAt = async (...changes: Changes) => {
    const trouble = await findLastIncident(recordingOf(changes), 3_600_000);
    return trouble && [trouble.fromMs / 60_000, trouble.toMs / 60_000];
  };

  it('ends when the cluster was well, not when a console was opened', async () => {
    expect(
      await overAt([0, 'ok'], [10, 'degraded'], [11, 'down'], [14, 'degraded'], [15, 'ok'], [60, 'ok']),
    ).toEqual([10, 15]);
  });

  it('is not told if it was a restart, or if it goes on', async () => {
    expect(await overAt([0, 'ok'], [10, 'degraded'], [10.5, 'ok'])).toBeUndefined();
    expect(await overAt([0, 'ok'], [10, 'down'])).toBeUndefined();
    expect(await overAt([10, 'down'], [10.5, 'ok'])).toEqual([10, 10.5]);
  });

  it('judges a limited number of states, among them the short outage', async () => {
    const degraded = Array.from({ length: 30 }, (_, index) => [10 + index, 'degraded'] as const);
    const recording = recordingOf([...degraded, [40, 'down'], [40.1, 'ok']]);
    const sampled: number[] = [];
    const at = (atMs: number) => {
      sampled.push(atMs);
      return recording.at(atMs);
    };
    await findLastIncident({ ...recording, at }, 3_600_000);
    expect(sampled).toHaveLength(12);
    expect(sampled.filter((atMs) => atMs > 40 * 60_000)).toHaveLength(1);
  });
});
