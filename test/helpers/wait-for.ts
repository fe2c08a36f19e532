/** Waits for a state, up to the time that the slowest machine may need, and no longer than necessary. */
import { vi } from 'vitest';
import { WAIT_TIMEOUT_MS } from './timeouts.ts';

/** The limit for an exit that must not wait for anything. An exit that hangs on ssh takes three times as long. */
export const QUICK_EXIT_MS = 10_000;

/** Calls `check` until it does not throw. Fails with its last error. */
export const waitFor = <Result>(
  check: () => Result | Promise<Result>,
  timeoutMs = WAIT_TIMEOUT_MS,
): Promise<Result> => vi.waitFor(check, { timeout: timeoutMs, interval: 50 });
