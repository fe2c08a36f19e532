/** Sums and shares of requests. */

import type { RequestCount } from '../model/measurement-schema.ts';

export type Counts = { good: number; bad: number };

export const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

export const total = ({ good, bad }: Counts): number => good + bad;

export const badShare = (counts: Counts): number => counts.bad / (total(counts) || 1);

export const countOf = (requests: readonly Pick<RequestCount, 'count'>[]): number =>
  sum(requests.map(({ count }) => count));

export const sumCounts = (list: readonly Counts[]): Counts => ({
  good: sum(list.map(({ good }) => good)),
  bad: sum(list.map(({ bad }) => bad)),
});

export const shareOf = (
  requests: readonly RequestCount[],
  test: (request: RequestCount) => boolean,
): number => Number((countOf(requests.filter(test)) / (countOf(requests) || 1)).toPrecision(2));
