/** Virtual time for one test. Timers fire only when the test lets time pass, and real I/O takes no virtual time. */
import { setImmediate as turn } from 'node:timers/promises';
import { Gunzip } from 'node:zlib';
// Ink compiles WebAssembly when it is loaded. Node does not list that work, so virtual time would pass meanwhile.
import 'ink';
import { vi } from 'vitest';
import { type Clock, systemClock } from '../../../src/lib/clock.ts';

export type VirtualClock = Clock & {
  /** Lets `ms` pass. After each timer, all that it began runs to its end. */
  readonly advance: (ms: number) => Promise<void>;
  /** Lets time pass until `assertion` does not throw, and returns its result. After `limitMs` it fails with the last error. */
  readonly until: <Result>(assertion: () => Result, limitMs?: number) => Promise<Result>;
  /** Lets time pass until the promise settles. */
  readonly resolve: <Result>(promise: Promise<Result>, limitMs?: number) => Promise<Result>;
  /** Waits for real I/O, and lets no time pass. */
  readonly settle: () => Promise<void>;
  /** Freezes the program for `ms`, as a busy host does: its timers fire late, and `activeMs` stands still. */
  readonly freezeProcess: (ms: number) => Promise<void>;
};

const START = new Date('2026-03-02T03:00:00Z');
const LIMIT_MS = 180_000;
/** How often `until` retries. */
const STEP_MS = 100;

/** Node's names of work that ends by itself in real time: file access, child processes, and the next turn. */
const REAL_WORK = /Req|^Immediate$|^ProcessWrap$/u;

/** Node does not list zlib's work among its active resources, so the streams with a chunk in progress are noted here. */
const unpacking = new Set<Gunzip>();
const { _transform: unpack } = Gunzip.prototype;
Gunzip.prototype._transform = function (this: Gunzip, chunk, encoding, done) {
  unpacking.add(this);
  unpack.call(this, chunk, encoding, (error) => {
    unpacking.delete(this);
    done(error);
  });
};

/**
 * `gunzip()` skips `_transform` in recent releases of Node 26. It stores its callback as `cb` before it listens for
 * errors, and closes the stream when it is done.
 */
const { on: listen } = Gunzip.prototype;
Gunzip.prototype.on = function (this: Gunzip, ...args: Parameters<Gunzip['on']>) {
  if ('cb' in this) unpacking.add(this);
  return listen.apply(this, args);
};

/** A stream that has failed never finishes its chunk. */
const isUnpacking = (): boolean => {
  for (const stream of unpacking) if (stream.closed) unpacking.delete(stream);
  return unpacking.size > 0;
};

const settle = async (): Promise<void> => {
  for (;;) {
    await turn();
    if (!isUnpacking() && !process.getActiveResourcesInfo().some((name) => REAL_WORK.test(name))) return;
  }
};

/** Replaces the timers and clocks of this process, until `vi.useRealTimers` is called. */
export const startVirtualTime = (): VirtualClock => {
  const timers = ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] as const;
  vi.useFakeTimers({ now: START, toFake: [...timers, 'Date', 'performance'] });
  let lostMs = 0;
  const activeMs = (): number => performance.now() - lostMs;
  const afterActiveMs: Clock['afterActiveMs'] = (ms, callback) => {
    const lostBeforeMs = lostMs;
    let cancel = systemClock.after(ms, () => {
      if (lostMs === lostBeforeMs) callback();
      else cancel = afterActiveMs(lostMs - lostBeforeMs, callback);
    });
    return () => cancel();
  };

  const advance = async (ms: number): Promise<void> => {
    let hasPassed = false;
    setTimeout(() => {
      hasPassed = true;
    }, ms);
    await settle();
    while (!hasPassed) {
      const beforeMs = performance.now();
      vi.advanceTimersToNextTimer();
      if (performance.now() < beforeMs) throw new Error('virtual time has run backwards');
      await settle();
    }
  };

  const until: VirtualClock['until'] = async (assertion, limitMs = LIMIT_MS) => {
    await settle();
    const { stackTraceLimit } = Error;
    for (let passedMs = 0; passedMs < limitMs; passedMs += STEP_MS) {
      try {
        // Thousands of attempts may fail, and nobody reads their stack traces.
        Error.stackTraceLimit = 0;
        return assertion();
      } catch {
        // The last attempt, below, reports the error.
      } finally {
        Error.stackTraceLimit = stackTraceLimit;
      }
      await advance(STEP_MS);
    }
    return assertion();
  };

  return {
    ...systemClock,
    monotonic: () => performance.now(),
    activeMs,
    afterActiveMs,
    timeout: (ms) => {
      const controller = new AbortController();
      setTimeout(() => controller.abort(), ms);
      return controller.signal;
    },
    advance,
    until,
    settle,
    resolve: async (promise, limitMs = LIMIT_MS) => {
      let hasSettled = false;
      void Promise.allSettled([promise]).then(() => {
        hasSettled = true;
      });
      await until(() => {
        if (!hasSettled) throw new Error(`no end within ${limitMs} ms of virtual time`);
      }, limitMs);
      return promise;
    },
    freezeProcess: async (ms) => {
      lostMs += ms;
      // Vitest does not offer the `jump` of its fake timers: what is due meanwhile fires once, at the end.
      const fakeTimers: { jump: (ms: number) => void } = Reflect.get(setTimeout, 'clock');
      fakeTimers.jump(ms);
      await settle();
    },
  };
};
