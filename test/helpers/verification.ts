/** Builds the context in which a test runs a verifier. */

import { comparedUnits } from '../../src/act/outcome/regression.ts';
import type { Verification } from '../../src/act/outcome/verifier.ts';
import type { RunnerOptions } from '../../src/act/run/runner-options.ts';
import { systemClock } from '../../src/lib/clock.ts';
import type { Plan } from '../../src/model/action.ts';

/** A clock for `vi.useFakeTimers`. */
export const fakeTimersClock = { ...systemClock, monotonic: () => Date.now(), activeMs: () => Date.now() };

/** The present cluster counts as the one before the action. The facts change only when the test changes them. */
export const verificationOf = (
  options: Pick<RunnerOptions, 'cluster'> & Partial<RunnerOptions>,
  plan: Plan,
  fields: Partial<Verification> = {},
): Verification => ({
  options: {
    clock: fakeTimersClock,
    subscribe: () => () => {},
    pollNow: () => {},
    ...options,
  } as RunnerOptions,
  plan,
  before: options.cluster(),
  baseline: { beganMs: 0, inspected: comparedUnits(options.cluster(), plan), cluster: options.cluster() },
  signal: new AbortController().signal,
  onProgress: () => {},
  ...fields,
});
