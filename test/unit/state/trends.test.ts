/** Tests the samples behind the trend charts. Time is divided into slots of `SAMPLE_MS`, six to a minute. */

import { expect, it } from 'vitest';
import type { AppState } from '../../../src/state/state.ts';
import { drawnSamples, SAMPLE_MS, trendOf, withTrends } from '../../../src/state/trends.ts';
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

it('a trend has gaps for missed samples, and covers at most 15 minutes', () => {
  expect(samplePattern(sampledInSlots([0, 0, 1, 1, 6]))).toBe('xx    x');
  expect(samplePattern(sampledInSlots([0, 100_000]))).toBe('x'.padStart(90));
});

it('a trend advances once a minute while healthy, and with each sample in an outage', () => {
  expect(samplePattern(sampledInSlots([0, 6, 7, 11]))).toHaveLength(7);
  expect(samplePattern(sampledInSlots([0, 6, 7, 12]))).toHaveLength(13);
  expect(samplePattern(sampledInSlots([0, 6, 7], 'quorum-lost'))).toHaveLength(8);
});

it('a trend drops samples that lie in the future after the clock is set back by more than one sampling interval', () => {
  expect(samplePattern(sampledInSlots([0, 6, 12, 3]))).toBe('x');
  expect(samplePattern(sampledInSlots([0, 6, 5, 6]))).toBe('x     x');
});
