import { describe, expect, it } from 'vitest';
import { NO_ALERTS, nextAlert } from '../../../../src/commands/console/alerts.ts';
import type { Cluster, Verdict } from '../../../../src/model/cluster.ts';

const state = (atMs: number, verdict: Verdict, cause?: string) =>
  ({
    atMs,
    verdict,
    nodes: new Map(),
    services: new Map(),
    instances: new Map(),
    headline: { verdict, sentence: `it is ${verdict}` },
    causes:
      cause === undefined ? [] : [{ id: cause, verdict, causesOutage: verdict === 'down', subjects: [] }],
    warnings: [],
  }) as unknown as Cluster;

/** What is told while the cluster goes through these states. */
const toldIn = (...states: readonly Cluster[]): readonly string[] => {
  let told = NO_ALERTS;
  return states.flatMap((one) => {
    const next = nextAlert(told, one);
    told = next.state;
    return next.alert === undefined ? [] : [`${one.atMs} ${next.alert.verdict}`];
  });
};

describe('an operator who does not look', () => {
  it('is told when something breaks, when it gets worse, and when it is over', () => {
    expect(
      toldIn(
        state(0, 'ok'),
        state(1000, 'degraded', 'a'),
        state(6000, 'degraded', 'a'),
        state(90_000, 'down', 'a'),
        state(150_000, 'ok'),
      ),
    ).toEqual(['6000 degraded', '90000 down', '150000 ok']);
  });

  it('is told what an outage has become, not its first seconds', () => {
    const at = (atMs: number, verdict: Verdict) =>
      ({
        ...state(atMs, verdict, 'a'),
        causes: [{ id: 'a', verdict, subjects: [], sinceMs: 1000 }],
      }) as unknown as Cluster;
    expect(toldIn(at(1000, 'degraded'), at(3000, 'down'))).toEqual(['3000 down']);
    expect(toldIn(at(1000, 'degraded'), at(5000, 'degraded'), at(6000, 'degraded'))).toEqual([
      '6000 degraded',
    ]);
    expect(toldIn(at(1000, 'degraded'), state(3000, 'ok'))).toEqual([]);
    const flapping = Array.from({ length: 12 }, (_, second) =>
      second % 4 < 3 ? at(second * 1000, 'degraded') : state(second * 1000, 'ok'),
    );
    expect(toldIn(...flapping)).toEqual(['9000 degraded']);
  });

  it('is told at once when what was just told gets worse', () => {
    const states = [state(0, 'degraded', 'a'), state(5000, 'degraded', 'a'), state(6000, 'down', 'a')];
    expect(toldIn(...states)).toEqual(['5000 degraded', '6000 down']);
  });

  it('is told at once that users fail, although the only cause would wait', () => {
    const causes = [{ id: 'a', kind: 'slow', verdict: 'degraded', subjects: [] }];
    const at = (atMs: number, verdict: Verdict) =>
      ({ ...state(atMs, verdict), causes }) as unknown as Cluster;
    expect(toldIn(at(0, 'degraded'), at(10_000, 'degraded'), at(11_000, 'down'))).toEqual(['11000 down']);
  });

  it('is not told while it is open how things end', () => {
    expect(toldIn(state(0, 'unknown'), state(1000, 'starting'), state(2000, 'ok'))).toEqual([]);
  });

  it('is told of a cause at most once a minute, whether it comes or goes', () => {
    const flapping = Array.from({ length: 180 }, (_, second) =>
      second % 2 === 0 ? state(second * 1000, 'down', 'a') : state(second * 1000, 'ok'),
    );
    expect(toldIn(...flapping)).toEqual(['0 down', '61000 ok', '122000 down']);
  });

  it('is not told "degraded" while the services recover from an outage, unless that lasts', () => {
    const recovering = (seconds: number) => [
      state(0, 'down', 'a'),
      state(100_000, 'down', 'a'),
      ...Array.from({ length: seconds }, (_, second) => state(101_000 + second * 1000, 'degraded', 'b')),
    ];
    expect(toldIn(...recovering(30), state(131_000, 'ok'))).toEqual(['0 down', '131000 ok']);
    expect(toldIn(...recovering(90))).toEqual(['0 down', '160000 degraded']);
  });

  it('is told of another cause at once', () => {
    const states = [state(0, 'down', 'a'), state(1000, 'ok'), state(2000, 'down', 'b')];
    expect(toldIn(...states)).toEqual(['0 down', '2000 down']);
  });

  it('is told of another outage while the first one lasts, but not of what follows at once', () => {
    const cause = (id: string, sinceMs: number, verdict: Verdict = 'down') => ({
      ...{ id, verdict, sinceMs, where: id, subjects: [] },
      causesOutage: verdict === 'down',
      summary: `${id} is down.`,
    });
    const at = (atMs: number, ...causes: readonly ReturnType<typeof cause>[]) =>
      ({ ...state(atMs, 'down'), causes }) as unknown as Cluster;
    const first = cause('a', 0);
    const soon = cause('b', 20_000);
    const later = cause('c', 300_000);
    const states = [
      at(0, first),
      at(20_000, first, soon),
      at(200_000, first, soon, cause('d', 200_000, 'degraded')),
      at(300_000, first, soon, later),
      at(301_000, soon, first, later),
      at(400_000, cause('c', 400_000), soon),
    ];
    expect(toldIn(...states)).toEqual(['0 down', '300000 down']);
    let told = NO_ALERTS;
    const sentences = states.map((one) => {
      const next = nextAlert(told, one);
      told = next.state;
      return next.alert?.sentence;
    });
    expect(sentences[3]).toBe('c is down.');
    // All is well for a moment, and then the second outage is back: a minute has to pass since it was told.
    const flapping = [302_000, 359_000, 360_000].map((atMs) => at(atMs, cause('c', 302_000)));
    expect(toldIn(at(0, first), at(300_000, first, later), state(301_000, 'ok'), ...flapping)).toEqual([
      ...['0 down', '300000 down', '301000 ok', '360000 down'],
    ]);
  });

  it('is told of a lost service while the requests that still work keep the cluster degraded', () => {
    const first = { id: 'a', verdict: 'degraded', subjects: [], sinceMs: 0 };
    const outage = { ...first, id: 'b', causesOutage: true, sinceMs: 300_000 };
    const at = (atMs: number, ...causes: readonly object[]) =>
      ({ ...state(atMs, 'degraded'), causes }) as unknown as Cluster;
    expect(toldIn(at(0, first), at(6000, first), at(300_000, first, outage))).toEqual([
      '6000 degraded',
      '300000 degraded',
    ]);
  });

  it('is told a minute later that all is well again, unless it is not by then', () => {
    const begun = [state(0, 'down', 'a'), state(1000, 'ok')];
    expect(toldIn(...begun, state(59_000, 'ok'), state(60_000, 'ok'))).toEqual(['0 down', '60000 ok']);
    expect(toldIn(...begun, state(2000, 'down', 'a'), state(70_000, 'down', 'a'))).toEqual(['0 down']);
  });
});
