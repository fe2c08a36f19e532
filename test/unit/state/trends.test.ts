import { expect, it } from 'vitest';
import type { AppState } from '../../../src/state/state.ts';
import { drawnSamples, SAMPLE_MS, trendOf, withTrends } from '../../../src/state/trends.ts';
import { type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

const after = (slots: readonly number[], situation: Situation = 'healthy'): AppState => {
  const state = sampleStore(situation).getState();
  let trends: AppState['trends'];
  for (const slot of slots)
    ({ trends } = withTrends({ ...state, trends, nowMs: state.facts.startedAtMs + slot * SAMPLE_MS }));
  return { ...state, trends };
};
const known = (state: AppState): string =>
  trendOf(drawnSamples(state), ['service:k8shost'])
    .map(({ latency }) => (latency === undefined ? ' ' : 'x'))
    .join('');

it('has a gap where the console did not run, and keeps 15 minutes', () => {
  expect(known(after([0, 0, 1, 1, 6]))).toBe('xx    x');
  expect(known(after([0, 100_000]))).toBe('x'.padStart(90));
});

it('moves once a minute at rest, and with each sample in an outage', () => {
  expect(known(after([0, 6, 7, 11]))).toHaveLength(7);
  expect(known(after([0, 6, 7, 12]))).toHaveLength(13);
  expect(known(after([0, 6, 7], 'quorum-lost'))).toHaveLength(8);
});

it('forgets the future after the clock was set back, unless by a moment', () => {
  expect(known(after([0, 6, 12, 3]))).toBe('x');
  expect(known(after([0, 6, 5, 6]))).toBe('x     x');
});
