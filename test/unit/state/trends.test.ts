/** Tests the samples behind the trend charts. Time is divided into slots of `SAMPLE_MS`, six to a minute. */

import { expect, it } from 'vitest';
import type { AppState } from '../../../src/state/state.ts';
import {
  drawnSamples,
  drawnSpan,
  SAMPLE_MS,
  SPANS,
  trendOf,
  withPastSamples,
  withTrends,
} from '../../../src/state/trends.ts';
import { type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

/** Returns the state after taking a sample in each of these slots, in this order. */
const sampledInSlots = (slots: readonly number[], situation: Situation = 'healthy'): AppState => {
  const state = sampleStore(situation).getState();
  let trends: AppState['trends'];
  for (const slot of slots)
    ({ trends } = withTrends({ ...state, trends, nowMs: state.facts.startedAtMs + slot * SAMPLE_MS }));
  return { ...state, trends };
};
/** Returns one character for each drawn slot: "x" if it has a sample, and a space otherwise. */
const samplePattern = (state: AppState): string =>
  trendOf(drawnSamples(state), ['service:k8shost'])
    .map(({ latency }) => (latency === undefined ? ' ' : 'x'))
    .join('');

it('a trend has gaps for missed samples, and covers at most ten minutes', () => {
  expect(samplePattern(sampledInSlots([0, 0, 1, 1, 6]))).toBe('xx    x');
  expect(samplePattern(sampledInSlots([0, 7, 66]))).toBe(`x${'x'.padStart(59)}`);
});

it('a trend advances once a minute while healthy, and with each sample in an outage', () => {
  expect(samplePattern(sampledInSlots([0, 6, 7, 11]))).toHaveLength(7);
  expect(samplePattern(sampledInSlots([0, 6, 7, 12]))).toHaveLength(13);
  expect(samplePattern(sampledInSlots([0, 6, 7], 'quorum-lost'))).toHaveLength(8);
});

it('a trend drops samples that lie in the future after the clock is set back by more than one sampling interval', () => {
  expect(samplePattern(sampledInSlots([0, 6, 12, 3]))).toBe('  x  x');
  expect(samplePattern(sampledInSlots([0, 6, 5, 6]))).toBe('x     x');
});

it('each span begins with the past, keeps its peaks, and has gaps where nothing is known', () => {
  const state = sampledInSlots([0]);
  const minutesAgo = (from: number, to: number, p95: number) => ({
    fromMs: state.facts.startedAtMs - from * 60_000,
    toMs: state.facts.startedAtMs - to * 60_000,
    figures: new Map([['service:shop', { p95 }]]),
  });
  const withPast = withPastSamples(state, [
    minutesAgo(200, 190, 70),
    minutesAgo(5, 2, 20),
    minutesAgo(4, 3.5, 900),
  ]);
  const [minutes, hour, day] = SPANS.map((span) =>
    trendOf(drawnSpan(withPast, span)?.samples, ['service:shop']).map(({ p95 }) => p95),
  );
  expect(minutes?.slice(0, 10)).toEqual([20, 20, 20, 20, 20, 20, 900, 900, 900, 20]);
  expect(hour?.slice(-7)).toEqual([undefined, 20, 900, 20, undefined, undefined, undefined]);
  expect(hour).toHaveLength(60);
  expect(day?.flatMap((p95, index) => (p95 ? [[index - 143, p95]] : []))).toEqual([
    [-20, 70],
    [-1, 900],
  ]);
});
