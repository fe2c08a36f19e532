/** Tests when ssh is retried: rarely after timeouts, often while a host boots, and never after a refused login. */
import { describe, expect, test } from 'vitest';
import type { SshFailureKind } from '../../../../src/model/observation.ts';
import {
  type RetryState,
  recordFailedLogin,
  resetBackoff,
  retryDelayMs,
} from '../../../../src/observe/ssh/retry.ts';

/** The delay in ms after each failure, or undefined for no retry. The attempts themselves take no time. */
const retryDelaysAfter = (
  kinds: readonly SshFailureKind[],
  initialState?: RetryState,
  nowMs = 0,
): readonly (number | undefined)[] => {
  let retryState = initialState;
  let atMs = nowMs;
  return kinds.map((kind) => {
    retryState = recordFailedLogin(retryState, { kind }, atMs);
    const waitMs = retryDelayMs(retryState, atMs);
    atMs += waitMs ?? 0;
    return waitMs;
  });
};
const times = (count: number, kind: SshFailureKind): readonly SshFailureKind[] =>
  Array.from({ length: count }, () => kind);

describe('an ssh reconnect', () => {
  test('after repeated ssh timeouts, the reconnect delay doubles from 1 s up to 15 s', () => {
    expect(retryDelaysAfter(times(6, 'timeout'))).toEqual([1000, 2000, 4000, 8000, 15_000, 15_000]);
  });

  test('a host that refuses ssh connections may be booting, so ssh is retried every second for a minute', () => {
    const delays = retryDelaysAfter([...times(5, 'timeout'), ...times(62, 'refused')]).slice(5);
    expect(delays.slice(0, 60)).toEqual(Array.from({ length: 60 }, () => 1000));
    expect(delays.at(-1)).toBe(15_000);
  });

  test('when a booting host first refuses and then closes connections, ssh is retried within 3 s', () => {
    expect(retryDelaysAfter([...times(4, 'refused'), ...times(4, 'closed')]).slice(4)).toEqual([
      1000, 2000, 3000, 3000,
    ]);
  });

  test('ssh is not retried after a refused login', () => {
    for (const kind of ['auth', 'interactive-auth', 'agent', 'expired'] as const)
      expect(retryDelaysAfter([kind])).toEqual([undefined]);
    expect(retryDelaysAfter(['refused', 'interactive-auth'])).toEqual([1000, undefined]);
  });

  test.each(['timeout', 'unreachable', 'refused', 'closed'] as const)(
    'when a previously unavailable host (%s) refuses the key, ssh is retried three times',
    (kind) => {
      const delays = retryDelaysAfter([...times(70, kind), ...times(4, 'auth')]);
      expect(delays.slice(70)).toEqual([15_000, 60_000, 300_000, undefined]);
    },
  );

  test('ssh retries stop after the key is refused four times, even if the host is unavailable in between', () => {
    const delays = retryDelaysAfter(times(4, 'auth').flatMap((kind) => ['refused', kind] as const));
    expect(delays.at(-1)).toBeUndefined();
  });

  test('resetBackoff restores the 1 s retry delay after timeouts, but does not reset a login, host key or configuration failure', () => {
    const timedOutState = { kind: 'timeout', count: 9 } as const;
    const resetState = resetBackoff(timedOutState, 50_000);
    expect(retryDelaysAfter(times(3, 'timeout'), resetState, 50_000)).toEqual([1000, 2000, 3000]);
    for (const kind of ['auth', 'host-key-changed', 'host-key-unknown', 'config', 'no-client'] as const) {
      expect(resetBackoff({ kind, count: 1 }, 0), kind).toBeUndefined();
    }
  });
});

describe('a ProxyCommand that may wait for a sign-on', () => {
  const delayMinutesFrom = (initialState: RetryState | undefined): readonly number[] => {
    let retryState = initialState;
    return Array.from({ length: 7 }, () => {
      retryState = recordFailedLogin(retryState, { kind: 'timeout', mayAwaitSignOn: true }, 0);
      return (retryDelayMs(retryState, 0) ?? Number.NaN) / 60_000;
    });
  };

  test('a ProxyCommand that keeps timing out during a possible sign-on is retried after pauses that grow from 5 minutes to an hour', () => {
    expect(delayMinutesFrom(undefined)).toEqual([5, 10, 20, 40, 60, 60, 60]);
  });

  test('after a connection closes, a ProxyCommand that may await a sign-on is retried after pauses that double from 1 minute to an hour', () => {
    expect(delayMinutesFrom(recordFailedLogin(undefined, { kind: 'closed' }, 0))).toEqual([
      1, 2, 4, 8, 16, 32, 60,
    ]);
  });
});
