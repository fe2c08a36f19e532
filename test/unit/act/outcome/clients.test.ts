/** Tests which failures of other services count against a restart of db, on which app depends and web does not. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { createClientVerifier } from '../../../../src/act/outcome/clients.ts';
import { succeeded } from '../../../../src/act/outcome/goal.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { FAILED, type Faults, STOPPED, threeServices } from '../rollout/three-services.ts';

const resultOfRestart = async (before: Faults, after: Faults) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { cluster, poll, now } = threeServices(before, 1);
  const verify = createClientVerifier(
    { cluster, clock: { ...systemClock, now, activeMs: () => Date.now() }, pollNow: () => {} },
    // A dependant that restarts with db would not count as a client.
    { ...planRestart({ cluster: cluster(), instance: 'db@node01', sudo: false }), propagatesTo: [] },
    new AbortController().signal,
  );
  poll(after);
  const result = verify(succeeded('recovered'), () => {});
  vi.advanceTimersByTime(60_000);
  return result;
};

it('a restart is not healthy if a dependant fails and stays down', async () => {
  expect(await resultOfRestart({}, { 'app@node01': FAILED })).toEqual({
    outcome: 'not-healthy',
    message: 'restarted, but app on node01, which depends on it, is now down, failed, exit 1',
  });
});

it.each<[string, Faults, Faults]>([
  ['a dependant had already failed', { 'app@node01': FAILED }, { 'app@node01': FAILED }],
  ['somebody stops a dependant', {}, { 'app@node01': STOPPED }],
  ['an unrelated service fails', {}, { 'web@node01': FAILED }],
])('a restart succeeds although %s', async (_, before, after) => {
  expect(await resultOfRestart(before, after)).toMatchObject({ outcome: 'succeeded' });
});
