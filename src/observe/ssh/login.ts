/**
 * Maintains the login to one node or jump host, and reconnects unless that could lock the account (retry.ts).
 *
 * The state begins as `none`. Each attempt sets `connecting`, resolves the route, starts a ControlMaster, and ends as
 * `up` or `failed`. There are two exceptions: an attempt that waits for an approval shows as `failed` while it goes
 * on, and an attempt that replaces a working connection leaves the state `up`.
 */

import type { Clock } from '../../lib/clock.ts';
import type { SshFailure, SshState } from '../../model/observation.ts';
import { type SshEndpoint, sshArgv } from './argv.ts';
import { explainLogin } from './login-test.ts';
import { type Master, type MasterStart, startMaster } from './master.ts';
import { CLOSING, createMasterConnection, type MasterConnection, NO_MASTER } from './master-connection.ts';
import { type RetryState, recordFailedLogin, resetBackoff, retryDelayMs } from './retry.ts';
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
export type OperatorTerminal = {
  readonly onLine: (line: string) => void;
  readonly signal?: AbortSignal | undefined;
};

export type Login = {
  readonly state: () => SshState;
  readonly connection: () => MasterConnection | undefined;
  /** Why there is no connection; undefined before the first attempt has ended. */
  readonly problem: () => SshFailure | undefined;
  /** The login was refused, and only the operator can start another attempt. */
  readonly hasGivenUp: () => boolean;
  /** Connects unless already connected, even after a refusal. ssh may prompt only if `operator` is given. */
  readonly connect: (operator?: OperatorTerminal) => Promise<SshState>;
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
   * `retireNow`, the old one keeps its open channels but gets no new ones, and a failed login is reported as the state.
   */
  readonly renew: (options?: { readonly retireNow?: boolean }) => void;
  readonly closeReplaced: () => Promise<unknown>;
  /** Cancels the current attempt to connect; an established connection stays. */
  readonly interrupt: () => void;
  /** Called when a silent host answers a check again. Retries at once, unless the failure needs a fix first. */
  readonly noteResponse: () => void;
  /** Called when the connection has worked. Resets the retry backoff. */
  readonly noteUse: () => void;
  readonly close: () => Promise<void>;
};

/** The login to a node or a jump host, with the name by which the operator knows that host. */
export type NamedLogin = { readonly name: string; readonly login: Login };

export type LoginDeps = {
  /** Called for each attempt. Returns the endpoint or a failure. `onWaiting` reports a pending approval. */
  readonly endpoint: (
    signal: AbortSignal,
    onWaiting?: (failure: SshFailure) => void,
  ) => Promise<SshEndpoint | SshFailure>;
  /** Limits the number of simultaneous connects, to one with `isAlone`. Hosts that are known to be up go first. */
  readonly limit: (start: () => Promise<unknown>, isHostUp: boolean, isAlone: boolean) => void;
  readonly isOneAtATime?: () => boolean;
  readonly clock: Clock;
  readonly onState: (state: SshState) => void;
};

export const createLogin = (deps: LoginDeps): Login => {
  const { clock } = deps;
  const closing = new AbortController();
  let state: SshState = { state: 'none' };
  let connection: MasterConnection | undefined;
  let runningAttempt: Promise<SshState> | undefined;
  let retryTimer: NodeJS.Timeout | undefined;
  let interruption = new AbortController();
  let retryState: RetryState | undefined;
  let problem: SshFailure | undefined;
  /** The last attempt succeeded. */
  let wasUp = false;
  let attempts = 0;
  /** Starts as true, because the route may include a slow jump host. */
  let isRouteSlow = true;
  const isSlow = (): boolean => attempts <= 1 && (isRouteSlow || deps.isOneAtATime?.() === true);
  const replacedConnections = new Set<MasterConnection>();
  /** A replacement needs a socket path of its own, because the old master removes its path when it ends. */
  let socketSuffix = '';
  /** The earliest time at which `renew` may try again, monotonic ms. */
  let renewAtMs = 0;

  const setState = (next: SshState): SshState => {
    // The state stays `up` while a working connection is being replaced.
    if (connection !== undefined && state.state === 'up') return state;
    state = next;
    if (!closing.signal.aborted) deps.onState(next);
    return next;
  };

  const reportFailure = (failure: SshFailure): SshState => {
    if (connection === undefined) problem = failure;
    return setState({ state: 'failed', sinceMs: clock.now(), failure });
  };

  /** Reports a failure, and schedules the next attempt if one is allowed. */
  const failAndScheduleRetry = (failure: SshFailure): SshState => {
    const nowMs = clock.monotonic();
    retryState = recordFailedLogin(retryState, failure, nowMs);
    const delayMs = retryDelayMs(retryState, nowMs);
    renewAtMs = delayMs === undefined ? Number.POSITIVE_INFINITY : nowMs + RENEW_AGAIN_MS;
    clearTimeout(retryTimer);
    if (delayMs !== undefined && !closing.signal.aborted)
      retryTimer = setTimeout(() => void connect(), delayMs);
    return reportFailure(failure);
  };

  /** Makes a new master the current connection. Its end counts as a failure, unless it was replaced before. */
  const adoptMaster = (master: Master, endpoint: SshEndpoint): SshState => {
    const current = createMasterConnection({ master, endpoint, clock, closing: closing.signal });
    if (connection !== undefined) replacedConnections.add(connection);
    connection = current;
    renewAtMs = 0;
    wasUp = true;
    problem = undefined;
    void master.ended.then((failure) => {
      if (connection !== current) return;
      connection = undefined;
      failAndScheduleRetry(failure);
    });
    return setState({ state: 'up', sinceMs: clock.now() });
  };

  /** Starts the master through the connect queue. A login that waits for its approval gives up its slot. */
  const startQueued = (
    endpoint: SshEndpoint,
    signal: AbortSignal,
    operator?: OperatorTerminal,
    { isAlone = false } = {},
  ) =>
    new Promise<MasterStart>((resolve) => {
      const start = async (onWaiting: () => void): Promise<MasterStart> => {
        const result = await startMaster({
          argv: sshArgv(endpoint, {
            kind: 'master',
            batch: operator === undefined,
            waitsForApproval: retryState?.kind === 'approval',
          }),
          endpoint,
          timeoutMs: operator === undefined ? endpoint.connectTimeoutMs + LOGIN_GRACE_MS : undefined,
          signal,
          onLine: operator?.onLine,
          onApproval: (failure) => {
            reportFailure(failure);
            onWaiting();
          },
        });
        const mayBeShuttingDown = wasUp;
        wasUp = false;
        if (result.ok || operator !== undefined) return result;
        return {
          ok: false,
          failure: await explainLogin(result.failure, endpoint, clock, signal, mayBeShuttingDown),
        };
      };
      const holdSlot = () =>
        new Promise<void>((releaseSlot) => resolve(start(releaseSlot).finally(releaseSlot)));
      // The count is 0 after the host has responded to a check, and only a running host refuses a connection.
      const isHostUp = retryState !== undefined && (retryState.count === 0 || retryState.kind === 'refused');
      deps.limit(holdSlot, isHostUp, isAlone);
    });

  /** Makes one attempt to log in, and resolves with the resulting state. */
  const attempt = async (operator?: OperatorTerminal): Promise<SshState> => {
    clearTimeout(retryTimer);
    interruption = new AbortController();
    const signal = AbortSignal.any([closing.signal, interruption.signal]);
    const previousProblem = problem;
    attempts += 1;
    setState({ state: 'connecting', sinceMs: clock.now() });
    const resolved = await deps.endpoint(signal, reportFailure);
    if ('remedy' in resolved) return failAndScheduleRetry(resolved);
    isRouteSlow = resolved.isSlow === true;
    const endpoint = { ...resolved, controlPath: resolved.controlPath + socketSuffix };
    if (state.state === 'failed') {
      // The jump host no longer waits for its approval.
      problem = previousProblem;
      setState({ state: 'connecting', sinceMs: clock.now() });
    }
    let result = await startQueued(endpoint, signal, operator);
    // The agent of a hardware token refuses to sign while it is busy with the login to another node.
    if (!result.ok && result.failure.kind === 'agent' && operator === undefined)
      result = await startQueued(endpoint, signal, operator, { isAlone: true });
    if (!result.ok) {
      const isPromptCancelled = operator !== undefined && result.failure.kind === 'cancelled';
      if (!isPromptCancelled || previousProblem === undefined) return failAndScheduleRetry(result.failure);
      // Only the caller learns of the cancellation. The state returns to the failure that led to the prompt.
      failAndScheduleRetry(previousProblem);
      return { state: 'failed', sinceMs: clock.now(), failure: result.failure };
    }
    if (!closing.signal.aborted) return adoptMaster(result.master, endpoint);
    // The connection came up while the console was closing.
    result.master.kill(CLOSING);
    await result.master.ended;
    return state;
  };

  const startAttempt = (operator?: OperatorTerminal): Promise<SshState> => {
    runningAttempt ??= attempt(operator).finally(() => {
      runningAttempt = undefined;
    });
    return runningAttempt;
  };

  const connect: Login['connect'] = async (operator) => {
    // The running attempt may be in BatchMode. Wait for it, and then start one that may prompt.
    const awaitedState = runningAttempt && (await runningAttempt);
    if (closing.signal.aborted || operator?.signal?.aborted) return state;
    if (connection?.alive() || (awaitedState !== undefined && operator === undefined)) return state;
    return startAttempt(operator);
  };

  const ready: Login['ready'] = async () => {
    if (connection?.alive()) return undefined;
    const currentState = runningAttempt !== undefined || state.state === 'none' ? await connect() : state;
    if (currentState.state === 'up' && connection?.alive()) return undefined;
    return currentState.state === 'failed' ? currentState.failure : NO_MASTER;
  };

  const closeReplaced: Login['closeReplaced'] = () =>
    Promise.all(
      [...replacedConnections].map((old) => old.close(NO_MASTER).then(() => replacedConnections.delete(old))),
    );

  return {
    state: () => state,
    connection: () => (connection?.alive() ? connection : undefined),
    problem: () => problem,
    hasGivenUp: () =>
      state.state === 'failed' &&
      runningAttempt === undefined &&
      retryState !== undefined &&
      retryDelayMs(retryState, clock.monotonic()) === undefined,
    connect,
    ready,
    readyWithin: async (ms, signal) => {
      let result = await waitAtMost(ready(), ms, signal);
      const isSlowLoginPending = (): boolean =>
        result.kind === 'late' && isSlow() && state.state === 'connecting';
      for (let secondsLeft = SLOW_LOGIN_SECONDS; secondsLeft > 0 && isSlowLoginPending(); secondsLeft -= 1)
        result = await waitAtMost(ready(), 1000, signal);
      return result;
    },
    isSlow,
    renew: ({ retireNow } = {}) => {
      if (!connection || runningAttempt || closing.signal.aborted || clock.monotonic() < renewAtMs) return;
      if (retireNow) {
        replacedConnections.add(connection);
        connection = undefined;
      }
      socketSuffix = `.${attempts}`;
      void startAttempt();
    },
    closeReplaced,
    interrupt: () => interruption.abort(),
    noteResponse: () => {
      const resetState = retryState && resetBackoff(retryState, clock.monotonic());
      if (resetState === undefined || connection?.alive() === true) return;
      // The current attempt may have begun before the host was up: with the reset count the next one follows soon.
      retryState = resetState;
      if (runningAttempt === undefined && !closing.signal.aborted) void connect();
    },
    noteUse: () => {
      retryState = undefined;
    },
    close: async () => {
      closing.abort();
      clearTimeout(retryTimer);
      const lastConnection = connection;
      connection = undefined;
      await Promise.all([runningAttempt, lastConnection?.close(CLOSING), closeReplaced()]);
    },
  };
};
