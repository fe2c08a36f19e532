/** Tests how often the keep-alive connections of checks are reopened, depending on the number of checks. */
import { expect, it } from 'vitest';
import { createRenewalPeriods, RENEW_MS } from '../../../../src/observe/checks/renewal.ts';
import { jsonSpec, loopbackTarget } from './target.ts';

/**
 * The renewal period of each check in ms. A first pass registers all checks, because periods depend on their number.
 */
const periodsOf = (checkCount: number, isStable = false): readonly number[] => {
  const periodOf = createRenewalPeriods(() => isStable);
  const targets = Array.from({ length: checkCount }, (_, index) =>
    loopbackTarget(80, jsonSpec(), { id: `svc@node${index}#web` }),
  );
  targets.forEach(periodOf);
  return targets.map(periodOf);
};

it('renews check connections at the minimum interval with 100 checks, and limits renewals to about 20 per second with 10,000', () => {
  expect(new Set(periodsOf(100))).toEqual(new Set([RENEW_MS]));
  const periods = periodsOf(10_000);
  expect(periods.reduce((rate, ms) => rate + 1000 / ms, 0)).toBeCloseTo(22, 0);
  expect(new Set(periods.map((ms) => Math.round(ms / 1000))).size).toBeGreaterThan(400);
});

it('renews connections to stable nodes every 25 s with few checks, and up to every 150 s with many', () => {
  expect(new Set(periodsOf(149, true))).toEqual(new Set([25_000]));
  expect(Math.max(...periodsOf(1500, true))).toBeCloseTo(150_000, -3);
});
