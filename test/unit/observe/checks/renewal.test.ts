import { expect, it } from 'vitest';
import { createPeriods, RENEW_MS } from '../../../../src/observe/checks/renewal.ts';
import { jsonSpec, target } from './target.ts';

const periodsOf = (checks: number): readonly number[] => {
  const periodOf = createPeriods();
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
