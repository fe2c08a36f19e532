/** Tests how the start and end of an incident are found in a recorded series of cluster verdicts. */
import { describe, expect, it } from 'vitest';
import { splitIntoIncidents } from '../../../../src/history/incident/incident-times.ts';
import { findIncidentAt, findRecentIncidents } from '../../../../src/history/recording/find-incidents.ts';
import type { Moment } from '../../../../src/history/recording/moment.ts';
import type { Verdict } from '../../../../src/model/cluster.ts';
import { createIdentifier } from '../../../helpers/identified.ts';
import { afterPolls, evaluateWorld, refuseConnections, worldWithNodes } from '../../diagnose/world.ts';

type VerdictChanges = readonly (readonly [minute: number, to: Verdict, cause?: string])[];

/** A fake recording in which the verdict and the cause change at these minutes. */
const recordingOf = (changes: VerdictChanges): Parameters<typeof findRecentIncidents>[0] => ({
  changesNewestFirst: async function* (untilMs) {
    const identify = createIdentifier();
    yield* changes
      .map(([minute, to, reason = ''], index) => {
        const atMs = minute * 60_000;
        const { id } = identify(atMs, to, reason, reason.endsWith('is back') ? 'recovering' : 'open') ?? {};
        const from = changes[index - 1]?.[1];
        return { seq: 0, subject: { kind: 'cluster' } as const, from, to, reason, atMs, incidentId: id };
      })
      .filter(({ atMs }) => atMs <= untilMs)
      .toReversed();
  },
  at: async () =>
    ({ cluster: evaluateWorld(afterPolls(worldWithNodes(), 4, refuseConnections('iam@node01'))) }) as Moment,
});

/** The minute at which the last incident began. */
const startMinuteOf = async (...changes: VerdictChanges): Promise<number | undefined> => {
  const { fromMs } = await findIncidentAt(recordingOf(changes), Infinity);
  return fromMs === undefined ? undefined : fromMs / 60_000;
};

describe('the start of the last incident', () => {
  it('an incident starts at the first unhealthy verdict, even if the cluster later recovers briefly', async () => {
    expect(await startMinuteOf([0, 'ok'], [10, 'degraded'], [15, 'down'])).toBe(10);
    expect(await startMinuteOf([0, 'ok'], [10, 'degraded'], [15, 'ok'], [16, 'down'])).toBe(10);
    expect(await startMinuteOf([3, 'down'], [4, 'ok'], [10, 'degraded'], [15, 'ok'])).toBe(10);
  });

  it('if the cluster was degraded for a day before an outage, the incident starts at the outage', async () => {
    expect(await startMinuteOf([0, 'degraded'], [1500, 'down'], [1503, 'degraded'], [1504, 'down'])).toBe(
      1500,
    );
  });

  it('two outages with different causes are separate incidents, unless the outages are seconds apart', async () => {
    expect(await startMinuteOf([1, 'down', 'db'], [2, 'ok'], [3, 'down', 'web'])).toBe(3);
    expect(await startMinuteOf([1, 'down', 'db'], [2, 'ok'], [3, 'down', 'db'])).toBe(1);
    expect(await startMinuteOf([1, 'down', 'db'], [2, 'ok'], [2.05, 'down', 'web'])).toBe(1);
  });

  it('two outages form one incident if the cluster was recovering between them, but not if just an older degradation remained', async () => {
    const first: VerdictChanges = [
      [1, 'degraded', 'disk'],
      [2, 'down', 'db'],
    ];
    expect(await startMinuteOf(...first, [3, 'degraded', 'disk'], [4, 'down', 'web'])).toBe(4);
    expect(await startMinuteOf(...first, [3, 'degraded', 'db is back'], [4, 'down', 'web'])).toBe(1);
  });

  it('another fault is a new incident after a time in which nothing was known', () => {
    const identify = createIdentifier();
    identify(0, 'degraded', 'disk');
    identify(1000, 'unknown');
    expect(identify(3_600_000, 'degraded', 'web')?.id).toBe(3_600_000);
  });

  it('an incident goes on when another console takes over the recording', () => {
    const change = { subject: { kind: 'cluster' }, to: 'down' } as const;
    const changes = [
      { ...change, from: 'ok', atMs: 1000, incidentId: 1000 } as const,
      { ...change, atMs: 90_000, incidentId: 90_000 },
    ];
    expect(splitIntoIncidents(changes)).toEqual([{ fromMs: 1000, toMs: undefined }]);
  });

  it('a cluster that was always healthy has no incident start time', async () => {
    expect(await startMinuteOf([0, 'ok'])).toBeUndefined();
  });
});

describe('the last finished incident', () => {
  const startAndEndMinutesOf = async (...changes: VerdictChanges) => {
    const [incident] = await Array.fromAsync(findRecentIncidents(recordingOf(changes), 3_600_000));
    return incident && [incident.fromMs / 60_000, incident.toMs / 60_000];
  };

  it('an incident ends at the first healthy verdict after the outage', async () => {
    expect(
      await startAndEndMinutesOf(
        [0, 'ok'],
        [10, 'degraded'],
        [11, 'down'],
        [14, 'degraded'],
        [15, 'ok'],
        [60, 'ok'],
      ),
    ).toEqual([10, 15]);
  });

  it('a brief degradation or an ongoing outage is not reported as a finished incident', async () => {
    expect(await startAndEndMinutesOf([0, 'ok'], [10, 'degraded'], [10.5, 'ok'])).toBeUndefined();
    expect(await startAndEndMinutesOf([0, 'ok'], [10, 'down'])).toBeUndefined();
    expect(await startAndEndMinutesOf([10, 'down'], [10.5, 'ok'])).toEqual([10, 10.5]);
  });

  it('a long incident is summarised from 12 samples of the recording, including a sample of the short outage at the end', async () => {
    const degraded = Array.from({ length: 30 }, (_, index) => [10 + index, 'degraded'] as const);
    const recording = recordingOf([...degraded, [40, 'down'], [40.1, 'ok']]);
    const sampledTimes: number[] = [];
    const at = (atMs: number) => {
      sampledTimes.push(atMs);
      return recording.at(atMs);
    };
    await findRecentIncidents({ ...recording, at }, 3_600_000).next();
    expect(sampledTimes).toHaveLength(12);
    expect(sampledTimes.filter((atMs) => atMs > 40 * 60_000)).toHaveLength(1);
  });
});
