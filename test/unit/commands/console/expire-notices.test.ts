/** Tests that notices expire during a replay, in which the store's clock stands still. Uses fake timers. */

import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { expireNotices } from '../../../../src/commands/replay/player.ts';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

it("removes each notice after a few seconds of real time, although the store's clock stands still", () => {
  const store = sampleStore('healthy');
  const stopExpiring = expireNotices(store);
  const notice = (): string | undefined => store.getState().ui.notice?.text;
  store.dispatch({ kind: 'notice', text: 'first', tone: 'info' });
  vi.advanceTimersByTime(4000);
  store.dispatch({ kind: 'notice', text: 'second', tone: 'info' });
  vi.advanceTimersByTime(4000);
  expect(notice()).toBe('second');
  vi.advanceTimersByTime(4000);
  expect(notice()).toBeUndefined();
  stopExpiring();
  store.dispatch({ kind: 'notice', text: 'third', tone: 'info' });
  vi.advanceTimersByTime(9000);
  expect(notice()).toBe('third');
});
