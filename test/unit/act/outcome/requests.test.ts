/** Tests when an action asks for the access logs, in virtual time. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { awaitAccessLogs } from '../../../../src/act/outcome/requests.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { evaluateSiteWith, trafficOn } from '../../diagnose/web-site.ts';
import { START_MS } from '../../diagnose/world.ts';

it('an action asks for the access logs as soon as they can show its result', async () => {
  vi.useFakeTimers({ now: START_MS + 60_000 });
  onTestFinished(() => void vi.useRealTimers());
  const readAt = (atMs: number) => ({ ...evaluateSiteWith([trafficOn('node02', { atMs })]), atMs });
  let cluster = readAt(Date.now());
  const endedMs = Date.now();
  const readRequests = async () => {
    cluster = readAt(Date.now());
  };
  const options = { cluster: () => cluster, clock: systemClock, readRequests };
  const waited = awaitAccessLogs(options, endedMs, new AbortController().signal, () => {});
  await vi.runAllTimersAsync();
  await waited;
  expect(Date.now() - endedMs).toBe(2500);
});

it('an action asks for the access logs again if one reading does not show its result', async () => {
  vi.useFakeTimers({ now: START_MS + 60_000 });
  onTestFinished(() => void vi.useRealTimers());
  const readAt = (atMs: number) => ({ ...evaluateSiteWith([trafficOn('node02', { atMs })]), atMs });
  let cluster = readAt(Date.now());
  const endedMs = Date.now();
  const readingTimes: number[] = [];
  const readRequests = async () => {
    if (readingTimes.push(Date.now() - endedMs) === 2) cluster = readAt(Date.now());
  };
  const options = { cluster: () => cluster, clock: systemClock, readRequests };
  const waited = awaitAccessLogs(options, endedMs, new AbortController().signal, () => {});
  await vi.runAllTimersAsync();
  await waited;
  expect(readingTimes).toEqual([2500, 5000]);
});
