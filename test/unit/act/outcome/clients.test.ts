/** Tests which failures of other services count against a restart of db, on which app depends and web does not. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { clientVerifier } from '../../../../src/act/outcome/clients.ts';
import { succeeded } from '../../../../src/act/outcome/goal.ts';
import { runVerifier } from '../../../../src/act/outcome/verifier.ts';
import { ENDED_MS } from '../../../../src/analyse/log-history/error-patterns.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { serviceByName } from '../../../../src/model/topology/graph.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { verificationOf } from '../../../helpers/verification.ts';
import { makeUnit } from '../../diagnose/world.ts';
import { FAILED, type Faults, STOPPED, threeServices } from '../rollout/three-services.ts';

type Scenario = {
  /** The time after which the faults `after` begin, ms. */
  readonly delayMs?: number;
  /** Replaces the health check of db. */
  readonly weakChecks?: 'port' | 'none' | undefined;
  /** Whether app writes a new error to its log file right after the restart. */
  readonly logsError?: boolean;
};

const withWeakChecks = (cluster: Cluster, kind: 'port' | 'none'): Cluster => {
  const { topology } = cluster;
  const checks = kind === 'port' ? (serviceByName(topology, 'app')?.checks ?? []) : [];
  const services = topology.services.map((one) => (one.name === 'db' ? { ...one, checks } : one));
  return { ...cluster, topology: { ...topology, services } };
};

const resultOfRestart = async (
  before: Faults,
  after: Faults,
  { delayMs, weakChecks, logsError }: Scenario = {},
) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { cluster, poll, now, observe } = threeServices(before, 1);
  const verification = verificationOf(
    {
      cluster: () => (weakChecks ? withWeakChecks(cluster(), weakChecks) : cluster()),
      clock: { ...systemClock, now, monotonic: now, activeMs: () => Date.now() },
    },
    // A dependant that restarts with db would not count as a client.
    { ...planRestart({ cluster: cluster(), instance: 'db@node01', sudo: false }), propagatesTo: [] },
  );
  poll(delayMs === undefined ? after : before);
  if (logsError) {
    const error = { unit: 'app.service', text: 'no database', count: 1, firstMs: now(), lastMs: now() };
    observe([{ kind: 'logErrors', node: 'node01', response: { errors: [], patterns: [error] } }]);
  }
  const result = runVerifier(verification, succeeded('recovered'), clientVerifier);
  if (delayMs !== undefined) {
    poll(before);
    await vi.advanceTimersByTimeAsync(delayMs);
    poll(after);
  }
  vi.advanceTimersByTime(60_000);
  return result;
};

it('a restart is not healthy if a dependant fails and stays down', async () => {
  expect(await resultOfRestart({}, { 'app@node01': FAILED })).toEqual({
    outcome: 'not-healthy',
    message: 'restarted, but app on node01, which depends on it, is now down, failed, exit 1',
  });
});

it.each([
  ['only a check of its port', 'port', 'not-healthy'],
  ['no check', 'none', 'not-healthy'],
  ['a health check', undefined, 'succeeded'],
] as const)('a dependant fails 8 s after the restart of a server with %s', async (_, weakChecks, outcome) => {
  const result = await resultOfRestart({}, { 'app@node01': FAILED }, { delayMs: 8000, weakChecks });
  expect(result).toMatchObject({ outcome });
});

it('a restart waits for a dependant that has just written a new error to a log file', async () => {
  const result = await resultOfRestart({}, { 'app@node01': FAILED }, { delayMs: 8000, logsError: true });
  expect(result).toMatchObject({ outcome: 'not-healthy' });
});

/**
 * Restarts db, which is back at once. `logUntil` reports that app has logged an error up to that many ms later.
 * With `earlierAgoMs`, it has also logged that error so long before the restart.
 */
const restartWithLoggingClient = (earlierAgoMs?: number) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { cluster, poll, now, observe } = threeServices({}, 1);
  const backMs = now();
  const firstMs = backMs - (earlierAgoMs ?? 0);
  const report = (count: number, lastMs: number): void => {
    const hasResumed = lastMs > backMs && backMs - firstMs > ENDED_MS;
    const resumed = hasResumed ? { atMs: backMs, count: count - 1 } : undefined;
    const error = { unit: 'app.service', text: 'no session', count, firstMs, lastMs, resumed };
    observe([{ kind: 'logErrors', node: 'node01', response: { errors: [], patterns: [error] } }]);
  };
  if (earlierAgoMs !== undefined) report(1, firstMs);
  const plan = {
    ...planRestart({ cluster: cluster(), instance: 'db@node01', sudo: false }),
    propagatesTo: [],
  };
  const clock = { ...systemClock, now, monotonic: now, activeMs: () => Date.now() };
  const verification = verificationOf({ cluster, clock }, plan);
  return {
    pollUntil: (afterMs: number): void => {
      while (now() - backMs < afterMs) poll({});
    },
    failTarget: (): void => {
      const units = [makeUnit('db', { active: 'failed', sub: 'failed', result: 'signal' }), makeUnit('app')];
      observe([{ kind: 'units', node: 'node01', snapshot: { atMs: now(), units } }]);
    },
    logUntil: (afterMs: number): void => report(4, backMs + afterMs),
    verify: () =>
      runVerifier(verification, { ...succeeded('recovered'), servesSinceMs: backMs }, clientVerifier),
  };
};

it('a restart is not healthy if a running client goes on logging a new kind of error', async () => {
  const { pollUntil, logUntil, verify } = restartWithLoggingClient();
  pollUntil(7000);
  logUntil(7000);
  const result = verify();
  await vi.advanceTimersByTimeAsync(61_000);
  expect(await result).toEqual({
    outcome: 'not-healthy',
    message: 'restarted, but app on node01 keeps logging a new error: no session',
  });
});

it('does not wait for a failing client to reconnect once the restarted unit has failed', async () => {
  const { pollUntil, logUntil, failTarget, verify } = restartWithLoggingClient();
  pollUntil(7000);
  logUntil(7000);
  failTarget();
  const result = verify();
  await vi.advanceTimersByTimeAsync(1000);
  expect(await Promise.race([result, 'still waiting'])).toMatchObject({ outcome: 'not-healthy' });
});

it.each([
  ['had ended before', 45_000, 'not-healthy'],
  ['was already going on', 5000, 'succeeded'],
])('a client logs an error after a restart that %s', async (_, earlierAgoMs, outcome) => {
  const { pollUntil, logUntil, verify } = restartWithLoggingClient(earlierAgoMs);
  pollUntil(7000);
  logUntil(7000);
  const result = verify();
  await vi.advanceTimersByTimeAsync(61_000);
  expect(await result).toMatchObject({ outcome });
});

it('a restart does not take an outdated count of a new error for its end', async () => {
  const { pollUntil, logUntil, verify } = restartWithLoggingClient();
  pollUntil(14_000);
  logUntil(3000);
  const result = verify();
  await vi.advanceTimersByTimeAsync(1000);
  logUntil(13_000);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(await result).toMatchObject({ outcome: 'not-healthy' });
});

it.each<[string, Faults, Faults]>([
  ['a dependant had already failed', { 'app@node01': FAILED }, { 'app@node01': FAILED }],
  ['somebody stops a dependant', {}, { 'app@node01': STOPPED }],
  ['an unrelated service fails', {}, { 'web@node01': FAILED }],
])('a restart succeeds although %s', async (_, before, after) => {
  expect(await resultOfRestart(before, after)).toMatchObject({ outcome: 'succeeded' });
});
