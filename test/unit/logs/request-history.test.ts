/** Tests which failures in an access log count as new, and when they are over. */

import { describe, expect, it } from 'vitest';
import { addRequests, INTERVAL_MS, newRequestHistory, trafficOf } from '../../../src/logs/request-history.ts';

/** So many intervals, each with these counts by "PATH OUTCOME" or "PATH OUTCOME MS". */
type Phase = readonly [intervals: number, counts: Readonly<Record<string, number>>];

const START = 1_765_400_000_000;
const USUAL = { '/ ok': 10, '/checkout ok': 4, '/wp-admin 404': 2 };
const HEALTHY: Phase = [12, USUAL];
const BROKEN = { '/ ok': 10, '/checkout 502': 4, '/wp-admin 404': 2 };

const trafficAfter = (...phases: readonly Phase[]) => trafficIn(newRequestHistory(), ...phases);

const trafficIn = (history: ReturnType<typeof newRequestHistory>, ...phases: readonly Phase[]) => {
  let nowMs = START;
  for (const [intervals, counts] of phases)
    for (let turn = 0; turn < intervals; turn += 1) {
      nowMs += INTERVAL_MS;
      const requests = Object.entries(counts).map(([key, count]) => {
        const [path = '', outcome = '', ms] = key.split(' ');
        return { path, outcome, count, meanMs: ms ? Number(ms) : undefined };
      });
      addRequests(history, nowMs, requests);
    }
  return trafficOf(history, nowMs);
};

/** The failures as "PATH OUTCOME STANDING", without those of all paths together. */
const failuresAfter = (...phases: readonly Phase[]): readonly string[] =>
  trafficAfter(...phases).failures.flatMap(({ path, outcome, novelty }) =>
    path ? `${path} ${outcome} ${novelty}` : [],
  );
const isNewAfter = (...phases: readonly Phase[]): boolean =>
  trafficAfter(...phases).failures.some(({ novelty }) => novelty === 'new');

describe('server errors', () => {
  it('count in the share of errors, which slow requests do not', () => {
    const traffic = trafficAfter(HEALTHY, [12, { '/ ok': 10, '/checkout slow': 8, '/checkout 502': 2 }]);
    expect(traffic).toMatchObject({ failedShare: 0.5, errorShare: 0.1 });
    expect(traffic.paths?.find(({ path }) => path === '/checkout')?.errorShare).toBe(0.2);
  });

  it('are new if the path has worked, with their share and their beginning', () => {
    const traffic = trafficAfter(HEALTHY, [3, BROKEN]);
    expect(traffic).toMatchObject({ perSecond: 3.2, failedShare: 0.25, workingPaths: ['/'] });
    const sinceMs = START + 13 * INTERVAL_MS;
    expect(traffic.failures).toContainEqual(
      expect.objectContaining({ path: '/checkout', outcome: '502', novelty: 'new', sinceMs }),
    );
  });

  it('stay new for hours', () => {
    expect(failuresAfter(HEALTHY, [3000, BROKEN])).toEqual(['/checkout 502 new']);
  });

  it('are over once requests succeed again, and are new again when they return', () => {
    expect(trafficAfter(HEALTHY, [100, BROKEN], [2, USUAL]).failures.filter(({ path }) => path)).toEqual([]);
    expect(isNewAfter(HEALTHY, [100, BROKEN], [4, USUAL])).toBe(false);
    expect(isNewAfter(HEALTHY, [100, BROKEN], [4, USUAL], [3, BROKEN])).toBe(true);
  });

  it('are over if the path is no longer asked for', () => {
    expect(failuresAfter(HEALTHY, [6, BROKEN], [5, { '/ ok': 10 }])).toEqual([]);
  });

  it('are over although too few requests follow to prove it', () => {
    expect(isNewAfter(HEALTHY, [6, BROKEN], [5, { '/ ok': 1 }])).toBe(false);
  });

  it('are found on a quiet site, with one request in 45 s', () => {
    const rare = (outcome: string, count: number): Phase[] =>
      Array.from({ length: count }).flatMap((): Phase[] => [
        [8, {}],
        [1, { [`/ ${outcome}`]: 1 }],
      ]);
    expect(isNewAfter(...rare('ok', 40), ...rare('502', 6))).toBe(true);
  });

  it.each([200, 100, 50, 20])('are never new within a steady background of one in %d', (period) => {
    const history = newRequestHistory();
    let seed = 1;
    const fails = (): boolean => {
      seed = (seed * 48_271) % 2_147_483_647;
      return seed % period === 0;
    };
    const alarms = Array.from({ length: 1440 }, (_, turn) => {
      const requests = Array.from({ length: 50 }, (_, at) => ({
        path: `/${at % 10}`,
        outcome: fails() ? 'abandoned' : 'ok',
        count: 1,
      }));
      addRequests(history, START + turn * INTERVAL_MS, requests);
      return trafficOf(history, START + turn * INTERVAL_MS).failures.filter(
        ({ novelty }) => novelty === 'new',
      );
    });
    expect(alarms.flat()).toEqual([]);
  });

  it('are found at one request in 25 on a busy site', () => {
    expect(isNewAfter([12, { '/ ok': 1000 }], [4, { '/ ok': 960, '/ 500': 40 }])).toBe(true);
  });

  it('are surprising at once only if the usual errors cannot explain them', () => {
    const isSurprising = (...phases: readonly Phase[]) =>
      trafficAfter(...phases).failures.some((one) => one.isSurprising);
    expect(isSurprising(HEALTHY, [1, { '/ 502': 10 }])).toBe(true);
    expect(isSurprising([200, { '/ ok': 19, '/ abandoned': 1 }], [1, { '/ ok': 8, '/ abandoned': 5 }])).toBe(
      false,
    );
  });

  it('are found at one request in ten', () => {
    expect(isNewAfter([12, { '/ ok': 20 }], [4, { '/ ok': 18, '/ 500': 2 }])).toBe(true);
  });

  it.each<[string, readonly Phase[]]>([
    ['three requests', [HEALTHY, [3, { '/ ok': 10, '/checkout 502': 1 }]]],
    ['the burst during a restart', [HEALTHY, [2, { '/ 502': 10, '/checkout 502': 4 }]]],
    ['two such bursts', [HEALTHY, [2, { '/ 502': 10 }], [3, USUAL], [2, { '/ 502': 10 }]]],
    ['a path that has always failed', [[40, { ...USUAL, '/export 500': 2 }]]],
    ['a path that always fails now and then', [[200, { '/ ok': 9, '/ 500': 1 }]]],
    ['a scanner that finds a broken page', [HEALTHY, [12, { ...USUAL, '/test.php 500': 30 }]]],
    ['a scanner that breaks a working page for itself', [HEALTHY, [12, { ...USUAL, '/ 500': 30 }]]],
  ])('are not new for %s', (_, phases) => {
    expect(isNewAfter(...phases)).toBe(false);
  });

  it('are new if a path that fails now and then fails completely', () => {
    expect(isNewAfter([200, { '/ ok': 9, '/ 500': 1 }], [3, { '/ 500': 10 }])).toBe(true);
  });

  it('distinguish a path without a past from a log without a healthy past', () => {
    expect(failuresAfter(HEALTHY, [4, { ...USUAL, '/new 500': 3 }])).toEqual(['/new 500 untried']);
    expect(failuresAfter([4, BROKEN])).toEqual(['/checkout 502 always']);
    const visit: Phase = [6, { ...USUAL, '/cgi-bin 500': 9 }];
    expect(failuresAfter(HEALTHY, visit, HEALTHY, visit)).toEqual(['/cgi-bin 500 untried']);
  });
});

describe('rejections', () => {
  it.each(['403', '404', '429', 'slow'])('are new if %s takes the place of the successes', (outcome) => {
    const rejected = { '/ ok': 10, [`/checkout ${outcome}`]: 4 };
    expect(failuresAfter(HEALTHY, [3, rejected])).toEqual([`/checkout ${outcome} new`]);
  });

  it('are no fault for a few declined payments, but are for very many', () => {
    const declined = { '/ ok': 10, '/checkout 402': 4 };
    expect(isNewAfter(HEALTHY, [6, declined])).toBe(false);
    expect(isNewAfter(HEALTHY, [30, declined])).toBe(true);
  });

  it('are harmless for a path that has only been redirected before', () => {
    expect(isNewAfter([12, { ...USUAL, '/go 301': 15 }], [12, { ...USUAL, '/go 404': 15 }])).toBe(false);
  });

  it('are harmless if no successes were due, as when a scanner comes at night', () => {
    expect(isNewAfter(HEALTHY, [100, {}], [4, { '/checkout 404': 3 }])).toBe(false);
  });

  it('include a redirect of all pages, but not of one', () => {
    expect(isNewAfter(HEALTHY, [3, { '/ 301': 50, '/checkout 301': 20 }])).toBe(true);
    expect(isNewAfter(HEALTHY, [9, { '/ ok': 10, '/checkout 301': 4 }])).toBe(false);
  });

  it.each([
    ['dead links', { '/old 404': 80 }],
    ['guessed passwords', { '/checkout 401': 80 }],
  ])('are harmless beside the usual successes: %s', (_, more) => {
    expect(trafficAfter(HEALTHY, [12, { ...USUAL, ...more }])).toMatchObject({
      failures: [],
      failedShare: 0,
    });
  });
});

it.each([
  [{ '/ ok': 10, '/ 502': 10 }, true],
  [{ '/ 403': 30 }, true],
  [{ '/ ok': 2, '/ 401': 30 }, false],
])('compares %j with an undated sample, if the dated lines show no healthy time', (counts, isNew) => {
  const history = newRequestHistory();
  addRequests(history, 0, [{ path: '/', outcome: 'ok', count: 500 }]);
  expect(trafficIn(history, [12, counts]).failures.some(({ novelty }) => novelty === 'new')).toBe(isNew);
});

it('judges a very busy log by the moment that was read, and does not know when its failures began', () => {
  const history = newRequestHistory();
  addRequests(history, 0, [{ path: '/', outcome: 'ok', count: 500 }]);
  expect(trafficIn(history, [1, { '/ 502': 3000 }]).failures[0]).toMatchObject({
    novelty: 'new',
    mayBeOlder: true,
  });
});

describe('silence', () => {
  it('is noted when failing requests give way to none at all', () => {
    expect(trafficAfter([12, { '/ ok': 4 }], [6, { '/ 502': 4 }], [5, {}]).silence).toBeDefined();
    expect(trafficAfter([18, { '/ ok': 4 }], [5, {}]).silence).toBeUndefined();
  });

  it('is noted after steady traffic', () => {
    expect(trafficAfter(HEALTHY, [5, {}]).silence).toEqual({
      sinceMs: START + 12 * INTERVAL_MS,
      perSecond: 3.2,
    });
  });

  it('is not noted after a short pause, or after rare requests', () => {
    expect(trafficAfter(HEALTHY, [2, {}]).silence).toBeUndefined();
    expect(trafficAfter([1, USUAL], [60, {}]).silence).toBeUndefined();
  });
});

it.each([
  ['from 50 ms to 3 s', { '/a ok 50': 10 }, { '/a ok 3000': 10 }, true],
  ['from 1 s to 4.5 s', { '/a ok 1000': 10 }, { '/a ok 4500': 10 }, true],
  ['to 3 s on one server of three', { '/a ok 50': 12 }, { '/a ok 50': 8, '/a ok 3000': 4 }, true],
  ['from 1 s to 2 s', { '/a ok 1000': 10 }, { '/a ok 2000': 10 }, false],
  ['from 5 ms to 200 ms', { '/a ok 5': 10 }, { '/a ok 200': 10 }, false],
  ['on beside a new long poll', { '/a ok 50': 10 }, { '/a ok 50': 7, '/poll slow 30000': 20 }, false],
  ['on beside additional slow downloads', { '/a ok 50': 10 }, { '/a ok 50': 10, '/a ok 4000': 10 }, false],
])('requests that go %s are compared with their past', (_, before, after, isSlow) => {
  expect(isNewAfter([12, before], [4, after])).toBe(isSlow);
});

it('accepts a longer duration as the usual one after six hours', () => {
  const isSlowAfter = (hours: number) =>
    isNewAfter([12, { '/a ok 150': 10 }], [hours * 720, { '/a ok 800': 10 }]);
  expect([1, 7].map(isSlowAfter)).toEqual([true, false]);
});
