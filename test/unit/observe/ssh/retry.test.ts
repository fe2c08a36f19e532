/** When ssh is retried: rarely for a silent host, often for a host that boots, not after a refused login. */
import { describe, expect, test } from 'vitest';
import type { SshFailureKind } from '../../../../src/model/observation.ts';
import {
  type RetryState,
  recordFailedLogin,
  resetBackoff,
  retryDelayMs,
} from '../../../../src/observe/ssh/retry.ts';

/** The waits after these failures, if the attempts themselves take no time. */
const waitsOf = (
  kinds: readonly SshFailureKind[],
  first?: RetryState,
  nowMs = 0,
): readonly (number | undefined)[] => {
  let tries = first;
  let atMs = nowMs;
  return kinds.map((kind) => {
    tries = recordFailedLogin(tries, { kind }, atMs);
    const waitMs = retryDelayMs(tries, atMs);
    atMs += waitMs ?? 0;
    return waitMs;
  });
};
const times = (count: number, kind: SshFailureKind): readonly SshFailureKind[] =>
  Array.from({ length: count }, () => kind);

describe('the next attempt', () => {
  test('at a silent host comes later each time', () => {
    expect(waitsOf(times(6, 'timeout'))).toEqual([1000, 2000, 4000, 8000, 15_000, 15_000]);
  });

  test('at a host that refuses connections comes each second for a minute, because it may be booting', () => {
    const waits = waitsOf([...times(5, 'timeout'), ...times(62, 'refused')]).slice(5);
    expect(waits.slice(0, 60)).toEqual(Array.from({ length: 60 }, () => 1000));
    expect(waits.at(-1)).toBe(15_000);
  });

  test('comes soon while a booting host still closes connections', () => {
    expect(waitsOf([...times(4, 'refused'), ...times(4, 'closed')]).slice(4)).toEqual([
      1000, 2000, 3000, 3000,
    ]);
  });

  test('after a refused login does not come', () => {
    for (const kind of ['auth', 'asks', 'agent', 'expired'] as const)
      expect(waitsOf([kind])).toEqual([undefined]);
    expect(waitsOf(['refused', 'asks'])).toEqual([1000, undefined]);
  });

  test.each(['timeout', 'unreachable', 'refused', 'closed'] as const)(
    'after a refused key comes three times if the host was away, however long: %s',
    (kind) => {
      const waits = waitsOf([...times(70, kind), ...times(4, 'auth')]);
      expect(waits.slice(70)).toEqual([15_000, 60_000, 300_000, undefined]);
    },
  );

  test('after a refused key does not come more often if the host is away in between', () => {
    const waits = waitsOf(times(4, 'auth').flatMap((kind) => ['refused', kind] as const));
    expect(waits.at(-1)).toBeUndefined();
  });

  test('comes soon if the host answers in another way, unless somebody must fix the failure', () => {
    const silent = { kind: 'timeout', count: 9 } as const;
    const heard = resetBackoff(silent, 50_000);
    expect(waitsOf(times(3, 'timeout'), heard, 50_000)).toEqual([1000, 2000, 3000]);
    for (const kind of ['auth', 'host-key-changed', 'host-key-unknown', 'config', 'no-client'] as const) {
      expect(resetBackoff({ kind, count: 1 }, 0), kind).toBeUndefined();
    }
  });
});

describe('a ProxyCommand that may wait for a sign-on', () => {
  const minutesAfter = (first: RetryState | undefined): readonly number[] => {
    let tries = first;
    return Array.from({ length: 7 }, () => {
      tries = recordFailedLogin(tries, { kind: 'timeout', mayAwaitSignOn: true }, 0);
      return (retryDelayMs(tries, 0) ?? Number.NaN) / 60_000;
    });
  };

  test('is started again after growing pauses, and is never given up', () => {
    expect(minutesAfter(undefined)).toEqual([5, 10, 20, 40, 60, 60, 60]);
  });

  test('is started sooner after a connection has ended, because the host may reboot', () => {
    expect(minutesAfter(recordFailedLogin(undefined, { kind: 'closed' }, 0))).toEqual([
      1, 2, 4, 8, 16, 32, 60,
    ]);
  });
});
