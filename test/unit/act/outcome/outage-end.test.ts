/** Tests the result of a start while the requests of a web site fail, in virtual time. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { succeeded } from '../../../../src/act/outcome/goal.ts';
import { outageEndVerifier } from '../../../../src/act/outcome/requests.ts';
import { runVerifier } from '../../../../src/act/outcome/verifier.ts';
import { verificationOf } from '../../../helpers/verification.ts';
import { evaluateSiteWith, requestFailure, trafficOn } from '../../diagnose/web-site.ts';
import { START_MS } from '../../diagnose/world.ts';
import { planOn } from '../plan/small-cluster.ts';

const STARTED_MS = START_MS + 60_000;

/** The requests to web fail until `failingMs` after the start of the instance. */
const resultOfStart = async (instance: string, failingMs: number) => {
  vi.useFakeTimers({ now: STARTED_MS });
  onTestFinished(() => void vi.useRealTimers());
  const cluster = () => {
    const atMs = Date.now();
    const failures = [requestFailure({ lastMs: Math.min(atMs, STARTED_MS + failingMs) })];
    return { ...evaluateSiteWith([trafficOn('node02', { atMs, failedShare: 1, failures })]), atMs };
  };
  const plan = planOn(cluster(), 'restart', instance);
  const result = runVerifier(verificationOf({ cluster }, plan), succeeded('up'), outageEndVerifier);
  await vi.runAllTimersAsync();
  return result;
};

it('a start is not called a success while the requests that need the service still fail', async () => {
  expect(await resultOfStart('database@node01', Infinity)).toEqual({
    outcome: 'unverified',
    message: expect.stringMatching(/^it runs, but 30 s later, still .*checkout returns 502/u),
  });
});

it('a start succeeds if the requests recover a little later', async () => {
  expect(await resultOfStart('database@node01', 15_000)).toEqual(succeeded('up'));
});
