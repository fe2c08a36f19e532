/** Maintains the login to one node or jump host, and reconnects unless that could lock the account. */

import type { Clock } from '../../lib/clock.ts';
import type { LinkState, SshFailure } from '../../model/observation.ts';
import { type SshEndpoint, sshArgv } from './argv.ts';
import { CLOSING, type Connection, createConnection, NO_MASTER } from './connection.ts';
import { explainLogin } from './login-test.ts';
import { type Master, type MasterStart, startMaster } from './master.ts';
import { failedAgain, retryDelayMs, retryNow, type Tries } from './retry.ts';
import { type WaitResult, waitAtMost } from './wait.ts';

/**
 * ConnectTimeout covers only the connection and the key exchange; the login may take longer, for example with a
 * directory server.
 */
export const LOGIN_GRACE_MS = 10_000;
const RENEW_AGAIN_MS = 60_000;
/** The most that a caller waits beyond its own timeout for a slow first login, which may be queued behind others. */
const SLOW_LOGIN_SECONDS = 120;

/** The operator at the terminal, whom ssh may prompt. `onLine` prints the messages of ssh and the host meanwhile. */
export type Person = { readonly onLine: (line: string) => void; readonly signal?: AbortSignal | undefined };

export type Login = {
  readonly state: () => LinkState;
  readonly connection: () => Connection | undefined;
  /** Why there is no connection; undefined before the first attempt has ended. */
  readonly problem: () => SshFailure | undefined;
  /** The login was refused, and only the operator can start another attempt. */
  readonly hasGivenUp: () => boolean;
  /** Connects unless already connected, even after a refusal. ssh may prompt only if `person` is given. */
  readonly connect: (person?: Person) => Promise<LinkState>;
  /**
   * Resolves to undefined when there is a connection, otherwise to the reason why not. It waits for an attempt that is
   * under way, but starts only the very first one.
   */
  readonly ready: () => Promise<SshFailure | undefined>;
  /** Waits for `ready` for at most `ms`, but for longer while a login that `isSlow` is under way. */
  readonly readyWithin: (ms: number, signal?: AbortSignal) => Promise<WaitResult<SshFailure | undefined>>;
  /** True if the first attempt may take long: see `SshEndpoint.isSlow`, or logins are queued for the ssh agent. */
  readonly isSlow: () => boolean;
  /**
   * Opens a replacement connection. The old one stays in use meanwhile, and is kept if the login fails. With
   * `isUseless`, the old one keeps its open channels but gets no new ones, and a failed login is reported as the state.
   */
  readonly renew: (isUseless?: boolean) => void;
  readonly closeReplaced: () => Promise<unknown>;
  /** Cancels the current attempt to connect; an established connection stays. */
  readonly interrupt: () => void;
  /** Called when a silent host answers a check again. Retries at once, unless the failure needs a fix first. */
  readonly noteResponse: () => void;
  /** Called when the connection has worked. Resets the retry backoff. */
  readonly noteUse: () => void;
  readonly close: () => Promise<void>;
};

export type LoginDeps = {
  /** Called for each attempt. Returns the endpoint or a failure. `onWaiting` reports a pending approval. */
  readonly endpoint: (
    signal: AbortSignal,
    onWaiting?: (why: SshFailure) => void,
  ) => Promise<SshEndpoint | SshFailure>;
  /** Limits the number of simultaneous connects, to one with `isAlone`. Hosts that are known to be up go first. */
  readonly limit: (start: () => Promise<unknown>, isHostUp: boolean, isAlone: boolean) => void;
  readonly isOneAtATime?: () => boolean;
  readonly clock: Clock;
  readonly onState: (state: LinkState) => void;
};

export const createLogin = (deps: LoginDeps): Login => {
  const { clock } = deps;
  const closing = new AbortController();
  let state: LinkState = { state: 'none' };
  let connection: Connection | undefined;
  let connecting: Promise<LinkState> | undefined;
  let retryTimer: NodeJS.Timeout | undefined;
  let interrupting = new AbortController();
  let tries: Tries | undefined;
  let problem: SshFailure | undefined;
  /** The last attempt succeeded. */
  let wasUp = false;
  let attempts = 0;
  /** Starts as true, because the route may include a slow jump host. */
  let isRouteSlow = true;
  const isSlow = (): boolean => attempts <= 1 && (isRouteSlow || deps.isOneAtATime?.() === true);
  const replaced = new Set<Connection>();
  /** A replacement needs a socket path of its own, because the old master removes its path when it ends. */
  let suffix = '';
  let renewAtMs = 0;

  const enter = (next: LinkState): LinkState => {
    // The state stays `up` while a working connection is being replaced.
    if (connection !== undefined && state.state === 'up') return state;
    state = next;
    if (!closing.signal.aborted) deps.onState(next);
    return next;
  };

  const report = (failure: SshFailure): LinkState => {
    if (connection === undefined) problem = failure;
    return enter({ state: 'failed', sinceMs: clock.now(), failure });
  };

  const fail = (failure: SshFailure): LinkState => {
    const nowMs = clock.monotonic();
    tries = failedAgain(tries, failure, nowMs);
    const delayMs = retryDelayMs(tries, nowMs);
    renewAtMs = delayMs === undefined ? Number.POSITIVE_INFINITY : nowMs + RENEW_AGAIN_MS;
    clearTimeout(retryTimer);
    if (delayMs !== undefined && !closing.signal.aborted)
      retryTimer = setTimeout(() => void connect(), delayMs);
    return report(failure);
  };

  const adopt = (master: Master, endpoint: SshEndpoint): LinkState => {
    const current = createConnection({ master, endpoint, clock, closing: closing.signal });
    if (connection !== undefined) replaced.add(connection);
    connection = current;
    renewAtMs = 0;
    wasUp = true;
    problem = undefined;
    void master.ended.then((failure) => {
      if (connection !== current) return;
      connection = undefined;
      fail(failure);
    });
    return enter({ state: 'up', sinceMs: clock.now() });
  };

  /** Starts the master through the connect queue. A login that waits for its approval gives up its slot. */
  const startInTurn = (endpoint: SshEndpoint, signal: AbortSignal, person?: Person, isAlone = false) =>
    new Promise<MasterStart>((resolve) => {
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
        isAlone,
      );
    });

  const attempt = async (person?: Person): Promise<LinkState> => {
    clearTimeout(retryTimer);
    interrupting = new AbortController();
    const signal = AbortSignal.any([closing.signal, interrupting.signal]);
    const previousProblem = problem;
    attempts += 1;
    enter({ state: 'connecting', sinceMs: clock.now() });
    const found = await deps.endpoint(signal, report);
    if ('remedy' in found) return fail(found);
    isRouteSlow = found.isSlow === true;
    const endpoint = { ...found, controlPath: found.controlPath + suffix };
    if (state.state === 'failed') {
      // The jump host no longer waits for its approval.
      problem = previousProblem;
      enter({ state: 'connecting', sinceMs: clock.now() });
    }
    let started = await startInTurn(endpoint, signal, person);
    // The agent of a hardware token refuses to sign while it is busy with the login to another node.
    if (!started.ok && started.failure.kind === 'agent' && person === undefined)
      started = await startInTurn(endpoint, signal, person, true);
    if (!started.ok) {
      // A cancelled prompt restores the previous failure.
      if (person === undefined || started.failure.kind !== 'cancelled' || previousProblem === undefined)
        return fail(started.failure);
      fail(previousProblem);
      return { state: 'failed', sinceMs: clock.now(), failure: started.failure };
    }
    if (!closing.signal.aborted) return adopt(started.master, endpoint);
    // The connection came up while the console was closing.
    started.master.kill(CLOSING);
    await started.master.ended;
    return state;
  };

  const begin = (person?: Person): Promise<LinkState> =>
    (connecting ??= attempt(person).finally(() => {
      connecting = undefined;
    }));

  const connect: Login['connect'] = async (person) => {
    // The running attempt may be in BatchMode. Wait for it, and then start one that may prompt.
    const awaitedState = connecting && (await connecting);
    if (closing.signal.aborted || person?.signal?.aborted) return state;
    if (connection?.alive() || (awaitedState !== undefined && person === undefined)) return state;
    return begin(person);
  };

  const ready: Login['ready'] = async () => {
    if (connection?.alive()) return undefined;
    const now = connecting !== undefined || state.state === 'none' ? await connect() : state;
    if (now.state === 'up' && connection?.alive()) return undefined;
    return now.state === 'failed' ? now.failure : NO_MASTER;
  };

  const closeReplaced: Login['closeReplaced'] = () =>
    Promise.all([...replaced].map((old) => old.close(NO_MASTER).then(() => replaced.delete(old))));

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
    ready,
    readyWithin: async (ms, signal) => {
      let up = await waitAtMost(ready(), ms, signal);
      const goesOn = (): boolean => up.kind === 'late' && isSlow() && state.state === 'connecting';
      for (let left = SLOW_LOGIN_SECONDS; left > 0 && goesOn(); left -= 1)
        up = await waitAtMost(ready(), 1000, signal);
      return up;
    },
    isSlow,
    renew: (isUseless) => {
      if (!connection || connecting || closing.signal.aborted || clock.monotonic() < renewAtMs) return;
      if (isUseless) replaced.add(connection);
      if (isUseless) connection = undefined;
      suffix = `.${attempts}`;
      void begin();
    },
    closeReplaced,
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
      await Promise.all([connecting, last?.close(CLOSING), closeReplaced()]);
    },
  };
};
