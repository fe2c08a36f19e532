/** Tests how often the keep-alive connections of checks are reopened, depending on the number of checks. */
import { expect, it } from 'vitest';
import {
  createEarlyRenewals,
  createRenewalPeriods,
  RENEW_MS,
} from '../../../../src/observe/checks/renewal.ts';
import { jsonSpec, loopbackTarget } from './target.ts';

/**
 * The renewal period of each check in ms. A first pass registers all checks, because periods depend on their number.
 */
const periodsOf = (checkCount: number, isStable = false): readonly number[] => {
  const periodOf = createRenewalPeriods(() => isStable);
  const targets = Array.from({ length: checkCount }, (_, index) =>
    loopbackTarget(80, jsonSpec(), { id: `svc@node${index}#web` }),
  );
  for (const target of targets) periodOf(target, 0);
  return targets.map((target) => periodOf(target, 0));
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

it('three stable nodes that connected together take turns to reconnect, each every 25 s and less than 10 s apart', () => {
  const periodOf = createRenewalPeriods(() => true);
  const renewalTimes = ['node01', 'node02', 'node03'].flatMap((node) => {
    const target = loopbackTarget(80, jsonSpec(), { id: `svc@${node}#web`, node });
    const firstMs = 1000 + periodOf(target, 1000);
    const secondMs = firstMs + periodOf(target, firstMs);
    expect(periodOf(target, secondMs)).toBe(25_000);
    return [secondMs, secondMs + 25_000];
  });
  const gaps = renewalTimes.toSorted((a, b) => a - b).map((ms, index, all) => ms - (all[index - 1] ?? ms));
  expect(Math.max(...gaps)).toBeLessThan(10_000);
});

it('a renewal that is due on a stable node stays due when its failure makes the node unstable', () => {
  const target = loopbackTarget(80, jsonSpec());
  const justBeforeTurnMs = 24_000;
  expect(createRenewalPeriods(() => true)(target, justBeforeTurnMs)).toBeGreaterThanOrEqual(
    createRenewalPeriods(() => false)(target, justBeforeTurnMs),
  );
});

const checkOnNode = (index: number) => loopbackTarget(80, jsonSpec(), { id: `svc@node${index}#web` });

it('a healthy instance reconnects early once for each peer to which new connections begin to fail', () => {
  const { recordFailure, isDue } = createEarlyRenewals();
  const reconnectedAtMs = 2000;
  recordFailure(checkOnNode(1), 0, 1000);
  expect(isDue(checkOnNode(3), 0)).toBe(true);
  recordFailure(checkOnNode(1), 0, 3000);
  expect(isDue(checkOnNode(3), reconnectedAtMs)).toBe(false);
  recordFailure(checkOnNode(2), 0, 4000);
  expect(isDue(checkOnNode(3), reconnectedAtMs)).toBe(true);
});

it('the 200 instances of a service do not all reconnect when a new connection to one of them fails', () => {
  const { recordFailure, isDue } = createEarlyRenewals();
  const checks = Array.from({ length: 200 }, (_, index) => checkOnNode(index));
  for (const check of checks) isDue(check, 0);
  recordFailure(checkOnNode(0), 0, 1000);
  expect(checks.filter((check) => isDue(check, 0))).toEqual([]);
});
