/** Keeps one login to a node or a jump host: connects, and connects again where that does no harm. */

import type { Clock } from '../../lib/clock.ts';
import type { LinkState, SshFailure } from '../../model/observation.ts';
import { type SshEndpoint, sshArgv } from './argv.ts';
import { CLOSING, type Connection, createConnection, NO_MASTER } from './connection.ts';
import { explainLogin } from './login-test.ts';
import { type Master, type MasterStart, startMaster } from './master.ts';
import { failedAgain, retryDelayMs, retryNow, type Tries } from './retry.ts';

/**
 * ConnectTimeout covers only the connection and the key exchange; the login may take longer, for example with a
 * directory server.
 */
export const LOGIN_GRACE_MS = 10_000;

/** The operator at the terminal, whom ssh may ask. `onLine` shows what ssh and the host say meanwhile. */
export type Person = { readonly onLine: (line: string) => void; readonly signal?: AbortSignal | undefined };

export type Login = {
  readonly state: () => LinkState;
  /** Undefined while there is none. */
  readonly connection: () => Connection | undefined;
  /** Why there is no connection; undefined before the first attempt has ended. */
  readonly problem: () => SshFailure | undefined;
  /** The login was refused, and only a person can start another attempt. */
  readonly hasGivenUp: () => boolean;
  /** Connects unless already connected, also after a refusal. ssh prompts only if there is a person. */
  readonly connect: (person?: Person) => Promise<LinkState>;
  /**
   * Resolves to undefined when there is a connection, otherwise to the reason why not. It waits for an attempt that is
   * under way, but starts only the very first one.
   */
  readonly ready: () => Promise<SshFailure | undefined>;
  /** Cancels the current attempt to connect; an established connection stays. */
  readonly interrupt: () => void;
  /**
   * Called when the host answers in another way after a silence: retries at once and more often, unless the failure
   * needs a fix first.
   */
  readonly noteResponse: () => void;
  /** Called when the connection has been of use: earlier failures then no longer delay the next attempt. */
  readonly noteUse: () => void;
  readonly close: () => Promise<void>;
};

export type LoginDeps = {
  /** Called for each attempt to connect: how to get there now, or why there is no way. `onWaiting` shows what the way waits for meanwhile. */
  readonly endpoint: (
    signal: AbortSignal,
    onWaiting?: (why: SshFailure) => void,
  ) => Promise<SshEndpoint | SshFailure>;
  /** Limits how many connects run at once; hosts that are known to be up go first. */
  readonly limit: (start: () => Promise<unknown>, isThere: boolean) => void;
  readonly clock: Clock;
  readonly onState: (state: LinkState) => void;
  /** Called when the journal or the signals are given up because sshd allows too few sessions. */
  readonly onSessionLimit: () => void;
};

export const createLogin = (deps: LoginDeps): Login => {
  const { clock, onSessionLimit } = deps;
  const closing = new AbortController();
  let state: LinkState = { state: 'none' };
  let connection: Connection | undefined;
  let connecting: Promise<LinkState> | undefined;
  let retryTimer: NodeJS.Timeout | undefined;
  let interrupting = new AbortController();
  let tries: Tries | undefined;
  let problem: SshFailure | undefined;
  /** The last attempt has led to a connection. */
  let wasUp = false;

  const enter = (next: LinkState): LinkState => {
    state = next;
    if (!closing.signal.aborted) deps.onState(next);
    return next;
  };

  const report = (failure: SshFailure): LinkState => {
    problem = failure;
    return enter({ state: 'failed', sinceMs: clock.now(), failure });
  };

  const fail = (failure: SshFailure): LinkState => {
    const nowMs = clock.monotonic();
    tries = failedAgain(tries, failure.kind, nowMs);
    const delayMs = retryDelayMs(tries, nowMs);
    if (delayMs !== undefined && !closing.signal.aborted)
      retryTimer = setTimeout(() => void connect(), delayMs);
    return report(failure);
  };

  const adopt = (master: Master, endpoint: SshEndpoint): LinkState => {
    const current = createConnection({ master, endpoint, clock, onSessionLimit, closing: closing.signal });
    connection = current;
    wasUp = true;
    problem = undefined;
    void master.ended.then((failure) => {
      if (connection !== current) return;
      connection = undefined;
      fail(failure);
    });
    return enter({ state: 'up', sinceMs: clock.now() });
  };

  /** A login that waits for its approval makes room for the next one. */
  const startInTurn = (endpoint: SshEndpoint, signal: AbortSignal, person?: Person): Promise<MasterStart> =>
    new Promise((resolve) => {
      const start = async (onWaiting: () => void): Promise<MasterStart> => {
        const started = await startMaster({
          argv: sshArgv(endpoint, {
            kind: 'master',
            batch: person === undefined,
            isPatient: tries?.kind === 'approval',
          }),
          endpoint,
          timeoutMs: person === undefined ? endpoint.connectTimeoutMs + LOGIN_GRACE_MS : undefined,
          signal,
          onLine: person?.onLine,
          onApproval: (failure) => {
            report(failure);
            onWaiting();
          },
        });
        const mayGoDown = wasUp;
        wasUp = false;
        if (started.ok || person !== undefined) return started;
        return {
          ok: false,
          failure: await explainLogin(started.failure, endpoint, clock, signal, mayGoDown),
        };
      };
      deps.limit(
        () => new Promise<void>((makeRoom) => resolve(start(makeRoom).finally(makeRoom))),
        tries !== undefined && (tries.count === 0 || tries.kind === 'refused'),
      );
    });

  const attempt = async (person?: Person): Promise<LinkState> => {
    clearTimeout(retryTimer);
    interrupting = new AbortController();
    const signal = AbortSignal.any([closing.signal, interrupting.signal]);
    const before = problem;
    enter({ state: 'connecting', sinceMs: clock.now() });
    const endpoint = await deps.endpoint(signal, report);
    if ('remedy' in endpoint) return fail(endpoint);
    if (state.state === 'failed') {
      // What the way has waited for is over.
      problem = before;
      enter({ state: 'connecting', sinceMs: clock.now() });
    }
    const started = await startInTurn(endpoint, signal, person);
    if (!started.ok) {
      // A prompt that was not answered has changed nothing.
      if (person === undefined || started.failure.kind !== 'cancelled' || before === undefined)
        return fail(started.failure);
      fail(before);
      return { state: 'failed', sinceMs: clock.now(), failure: started.failure };
    }
    if (!closing.signal.aborted) return adopt(started.master, endpoint);
    // The connection came up while the console was closing.
    started.master.kill(CLOSING);
    await started.master.ended;
    return state;
  };

  const connect: Login['connect'] = async (person) => {
    // The current attempt may not be allowed to prompt: wait for its end, then start one that is.
    const under = connecting && (await connecting);
    if (closing.signal.aborted || person?.signal?.aborted) return state;
    if (connection?.alive() || (under !== undefined && person === undefined)) return state;
    connecting ??= attempt(person).finally(() => {
      connecting = undefined;
    });
    return connecting;
  };

  return {
    state: () => state,
    connection: () => (connection?.alive() ? connection : undefined),
    problem: () => problem,
    hasGivenUp: () =>
      state.state === 'failed' &&
      connecting === undefined &&
      tries !== undefined &&
      retryDelayMs(tries, clock.monotonic()) === undefined,
    connect,
    ready: async () => {
      if (connection?.alive()) return undefined;
      const now = connecting !== undefined || state.state === 'none' ? await connect() : state;
      if (now.state === 'up' && connection?.alive()) return undefined;
      return now.state === 'failed' ? now.failure : NO_MASTER;
    },
    interrupt: () => interrupting.abort(),
    noteResponse: () => {
      const retried = tries && retryNow(tries, clock.monotonic());
      if (retried === undefined || connection?.alive() === true) return;
      // The current attempt may have begun before the host was up: with the reset count the next one follows soon.
      tries = retried;
      if (connecting === undefined && !closing.signal.aborted) void connect();
    },
    noteUse: () => {
      tries = undefined;
    },
    close: async () => {
      closing.abort();
      clearTimeout(retryTimer);
      const last = connection;
      connection = undefined;
      await Promise.all([connecting, last?.close(CLOSING)]);
    },
  };
};
