/** Tests when an action asks for the access logs, in virtual time. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { succeeded } from '../../../../src/act/outcome/goal.ts';
import { requestVerifier } from '../../../../src/act/outcome/requests.ts';
import { runVerifier } from '../../../../src/act/outcome/verifier.ts';
import { verificationOf } from '../../../helpers/verification.ts';
import { evaluateSiteWith, trafficOn } from '../../diagnose/web-site.ts';
import { START_MS } from '../../diagnose/world.ts';
import { planOn } from '../plan/small-cluster.ts';

it('an action asks for the access logs as soon as they can show its result', async () => {
  vi.useFakeTimers({ now: START_MS + 60_000 });
  onTestFinished(() => void vi.useRealTimers());
  const readAt = (atMs: number) => ({ ...evaluateSiteWith([trafficOn('node02', { atMs })]), atMs });
  let cluster = readAt(Date.now());
  const endedMs = Date.now();
  const readRequests = async () => {
    cluster = readAt(Date.now());
  };
  const verification = verificationOf(
    { cluster: () => cluster, readRequests },
    planOn(cluster, 'restart', 'web@node02'),
  );
  const waited = runVerifier(verification, succeeded('recovered'), requestVerifier);
  await vi.runAllTimersAsync();
  await waited;
  expect(cluster.atMs - endedMs).toBe(2500);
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
  const verification = verificationOf(
    { cluster: () => cluster, readRequests },
    planOn(cluster, 'restart', 'web@node02'),
  );
  const waited = runVerifier(verification, succeeded('recovered'), requestVerifier);
  await vi.runAllTimersAsync();
  await waited;
  expect(readingTimes).toEqual([2500, 5000]);
});
