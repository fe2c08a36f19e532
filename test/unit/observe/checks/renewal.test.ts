import { expect, it } from 'vitest';
import { createRenewalPeriods, RENEW_MS } from '../../../../src/observe/checks/renewal.ts';
import { jsonSpec, target } from './target.ts';

const periodsOf = (checks: number, isStable = false): readonly number[] => {
  const periodOf = createRenewalPeriods(() => isStable);
  const all = Array.from({ length: checks }, (_, at) => target(80, jsonSpec(), { id: `svc@node${at}#web` }));
  all.forEach(periodOf);
  return all.map(periodOf);
};

it('gives a small cluster the shortest period, and a large one about 20 connections a second', () => {
  expect(new Set(periodsOf(100))).toEqual(new Set([RENEW_MS]));
  const periods = periodsOf(10_000);
  expect(periods.reduce((rate, ms) => rate + 1000 / ms, 0)).toBeCloseTo(22, 0);
  expect(new Set(periods.map((ms) => Math.round(ms / 1000))).size).toBeGreaterThan(400);
});

it('stretches the periods of calm nodes only if there are many checks, and to at most 150 s', () => {
  expect(new Set(periodsOf(149, true))).toEqual(new Set([25_000]));
  expect(Math.max(...periodsOf(1500, true))).toBeCloseTo(150_000, -3);
});
