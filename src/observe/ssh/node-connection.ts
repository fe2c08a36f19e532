/**
 * Runs commands on one node over ssh, a limited number at a time. `login.ts` keeps the node connected, and this file
 * adds the queue, the timeouts and the classification of each command's result.
 */
import PQueue from 'p-queue';
import { afterActiveMs } from '../../lib/active-time.ts';
import { debugNote } from '../../lib/debug-channel.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { SshFailure, SshState } from '../../model/observation.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { createNoiseFilter } from './banner.ts';
import { expiredPassword } from './classify-failure.ts';
import { createLogin, type Login, type LoginDeps } from './login.ts';
import {
  CANCELLED,
  CLOSING,
  CONNECTION_LOST,
  type MasterConnection,
  NO_MASTER,
  NO_SESSION,
} from './master-connection.ts';
import { type ProcessOptions, type ProcessResult, runToEnd } from './process.ts';
import type { RunOptions, RunResult, ShellRoute, SshConnection } from './types.ts';
import { waitAtMost } from './wait.ts';

/** After this many commands in a row without an answer, the connection is closed. */
const MAX_SILENT_TIMEOUTS = 2;
/** A command that was refused a session is not retried if less than this is left of its timeout. */
const MIN_RETRY_MS = 500;
const PROBE_MS = 5000;
/** The marker at the end of a multi-part answer. */
const END_MARKER = 'plasmatop:end';
export const DEFAULT_MAX_BYTES = 1024 * 1024;
/** The debug log clips command lines to this length: the snapshot command is long and never changes. */
const DEBUG_LINE_CHARS = 500;

export type ManagedSshConnection = SshConnection & {
  /** The command for a login over the current connection. It uses one of the sessions that the node's sshd allows. */
  readonly shell: () => ShellRoute;
  readonly login: Login;
  readonly close: () => Promise<void>;
};

export type SshConnectionDeps = LoginDeps & {
  readonly node: NodeName;
  readonly maxChannels: number;
  readonly isIndirect: (signal: AbortSignal) => Promise<boolean>;
};

/** Describes the result of a command for the debug log, without its output. */
const debugFields = (result: RunResult): Readonly<Record<string, string | number | undefined>> => ({
  ms: Math.round(result.durationMs),
  ...(result.ok
    ? { exit: result.exitCode }
    : { failure: result.failure.kind, detail: result.failure.detail }),
});

/** Returns the marker that the shell line prints last, if it has one. */
export const endMarkerOf = (line: string): string | undefined =>
  line.endsWith(`echo ${END_MARKER}`) ? END_MARKER : undefined;

export const formatTimeoutSeconds = (ms: number): string => `${Number((ms / 1000).toFixed(1))} s`;

/** One attempt to run a shell line in a session of `connection`. */
type Attempt = {
  readonly connection: MasterConnection;
  readonly line: string;
  readonly options: RunOptions;
  /** Monotonic, ms. */
  readonly startedAt: number;
};

/** Runs the line in a session of its own, instead of the shell that short commands share. */
const runInNewSession = async (
  { connection, line, options, startedAt }: Attempt,
  limits: ProcessOptions,
): Promise<ProcessResult> => {
  const { timeoutMs, clock, signal } = limits;
  // Half of the timeout is reserved for the command, whose result shows the output of a hanging login script.
  const adaptation = await waitAtMost(connection.adaptToLoginShell(line), timeoutMs / 2, signal);
  const adapted = adaptation.kind === 'value' ? adaptation.value : { line, input: '' };
  return runToEnd(connection.start(adapted.line), {
    ...limits,
    timeoutMs: Math.max(1, timeoutMs - (clock.monotonic() - startedAt)),
    endsWhenFull: options.endsWhenFull,
    lastLine: endMarkerOf(line),
    input: `${adapted.input}${options.input ?? ''}`,
  });
};

/** The failure of a command that waited for the login in vain. A login that awaits approval has reported its own. */
const lateLoginFailure = (state: SshState, timeoutMs: number): SshFailure => {
  if (state.state === 'failed') return state.failure;
  return {
    kind: 'timeout',
    detail: `not connected within ${formatTimeoutSeconds(timeoutMs)}`,
    remedy: 'plasmatop is still trying; check the network between here and the node',
  };
};

const queueTimeoutFailure = (maxChannels: number, timeoutMs: number): SshFailure => ({
  kind: 'busy',
  detail: `${maxChannels} commands are running already, none ended within ${formatTimeoutSeconds(timeoutMs)}`,
  remedy: 'wait until one of these commands has ended',
});

export const createSshConnection = (deps: SshConnectionDeps): ManagedSshConnection => {
  const { node, clock } = deps;
  const commandQueue = new PQueue({ concurrency: deps.maxChannels });
  const closing = new AbortController();
  const withoutNoise = createNoiseFilter();
  let lastResponseMs = 0;
  let silentTimeouts = 0;
  let openActions = 0;
  let sharedCommands = 0;
  let cachedIsIndirect: Promise<boolean> | undefined;
  const login = createLogin({
    ...deps,
    onState: (state) => {
      const { kind, detail }: Partial<SshFailure> = state.state === 'failed' ? state.failure : {};
      debugNote(() => ({ what: 'ssh', node, state: state.state, kind, detail }));
      if (state.state === 'up') {
        // The ssh configuration may have changed since the last connection.
        cachedIsIndirect = undefined;
        silentTimeouts = 0;
      }
      deps.onState(state);
    },
  });

  /** True when no other command is running; called by a command as it ends. */
  const isOnlyCommand = (): boolean => commandQueue.pending + sharedCommands <= 1 && openActions === 0;

  /**
   * Confirms an expired password with a trivial command, because the first message may have come from another sshd that
   * the command connected to.
   */
  const isPasswordExpired = async ({ start }: MasterConnection): Promise<boolean> => {
    const limits = { timeoutMs: PROBE_MS, maxBytes: DEFAULT_MAX_BYTES, clock, signal: closing.signal };
    return expiredPassword((await runToEnd(start('true'), limits)).stderr) !== undefined;
  };

  /** `sent` is true if the command may have reached the node. */
  const failedResult = (failure: SshFailure, startedAt: number, { sent }: { readonly sent: boolean }) =>
    ({ ok: false, failure, sent, durationMs: clock.monotonic() - startedAt }) as const;

  /** Returns the failure for a closing console or an aborted `signal`; undefined if the command may go on. */
  const cancellation = (signal: AbortSignal | undefined): SshFailure | undefined => {
    if (closing.signal.aborted) return CLOSING;
    return signal?.aborted ? CANCELLED : undefined;
  };

  const handleTimeout = (
    { connection, options, startedAt }: Attempt,
    { stdout }: ProcessResult,
  ): RunResult => {
    const failure: SshFailure = {
      kind: 'timeout',
      detail: `no answer in ${formatTimeoutSeconds(options.timeoutMs)}`,
      remedy: 'the node or its network hangs: check its load and its network',
    };
    // Repeated timeouts without any output suggest a dead connection. One timeout is no proof, and closing the
    // connection could interrupt a restart. So while other commands are running, ServerAliveInterval decides.
    if (stdout === '' && lastResponseMs < startedAt && isOnlyCommand()) {
      silentTimeouts += 1;
      if (silentTimeouts >= MAX_SILENT_TIMEOUTS) connection.kill(failure);
    }
    return { ...failedResult(failure, startedAt, { sent: true }), partialStdout: stdout };
  };

  const handleExit = async (
    { connection, line, startedAt }: Attempt,
    { exitCode, stdout, stderr, truncated, durationMs }: ProcessResult,
  ): Promise<RunResult> => {
    if (exitCode === undefined) {
      // Wait for the master, so that the connection reports its failure before this command does.
      await connection.masterFailure();
      return failedResult(closing.signal.aborted ? CLOSING : CONNECTION_LOST, startedAt, { sent: true });
    }
    const passwordFailure = exitCode === 1 ? expiredPassword(stderr) : undefined;
    if (passwordFailure !== undefined && (await isPasswordExpired(connection))) {
      // sshd notices a new password only at the next login.
      connection.kill(passwordFailure);
      return failedResult(passwordFailure, startedAt, { sent: false });
    }
    lastResponseMs = clock.monotonic();
    silentTimeouts = 0;
    login.noteUse();
    return { ok: true, exitCode, stdout: withoutNoise(line, stdout), stderr, truncated, durationMs };
  };

  const limitsOf = ({ maxBytes = DEFAULT_MAX_BYTES, signal }: RunOptions, timeoutMs: number) => ({
    timeoutMs,
    maxBytes,
    clock,
    signal: signal ? AbortSignal.any([signal, closing.signal]) : closing.signal,
  });

  const classify = async (attempt: Attempt, result: ProcessResult): Promise<RunResult> => {
    const { startedAt } = attempt;
    if (isOnlyCommand()) void login.closeReplaced();
    if (login.connection()?.needsReplacement()) login.renew();
    switch (result.end) {
      case 'cancelled':
        return failedResult(closing.signal.aborted ? CLOSING : CANCELLED, startedAt, { sent: true });
      case 'not-started':
        return failedResult(NO_SESSION, startedAt, { sent: false });
      case 'timeout':
        return handleTimeout(attempt, result);
      case 'exited':
        return handleExit(attempt, result);
      default:
        return result.end satisfies never;
    }
  };

  const logged = (line: string, result: RunResult): RunResult => {
    debugNote(() => ({
      what: 'command',
      node,
      line: line.slice(0, DEBUG_LINE_CHARS),
      ...debugFields(result),
    }));
    return result;
  };

  /** Resolves with undefined if the line needs a session of its own. It does not count towards `maxChannels`. */
  const runInSharedShell = async (line: string, timeoutMs: number, options: RunOptions) => {
    const connection = login.connection();
    if (!connection || deps.maxChannels === 1 || connection.sessionLimit.isDisabledFor('shared'))
      return undefined;
    const attempt = { connection, line, options, startedAt: clock.monotonic() };
    sharedCommands += 1;
    try {
      const result = await connection.runShared(line, limitsOf(options, timeoutMs));
      return result && logged(options.loggedLine ?? line, await classify(attempt, result));
    } finally {
      sharedCommands -= 1;
    }
  };

  const runOnce = async (line: string, timeoutMs: number, options: RunOptions): Promise<RunResult> => {
    const startedAt = clock.monotonic();
    const connection = login.connection();
    if (connection === undefined) return failedResult(NO_MASTER, startedAt, { sent: false });
    const attempt = { connection, line, options, startedAt };
    return classify(attempt, await runInNewSession(attempt, limitsOf(options, timeoutMs)));
  };

  /** Retries the command until sshd grants a session. This is safe, because a refused command never ran. */
  const runWhenSessionIsFree = async (
    line: string,
    remainingMs: () => number,
    options: RunOptions,
  ): Promise<RunResult> => {
    for (;;) {
      const sessionLimit = login.connection()?.sessionLimit;
      const result = logged(options.loggedLine ?? line, await runOnce(line, remainingMs(), options));
      const isRefused = !result.ok && result.failure.kind === 'busy';
      const isCancelled = closing.signal.aborted || options.signal?.aborted === true;
      if (!isRefused || isCancelled) return result;
      sessionLimit?.noteRefusal();
      await sessionLimit?.waitForFreeSession();
      if (remainingMs() < MIN_RETRY_MS) return result;
    }
  };

  const runLine: SshConnection['runLine'] = async (line, options) => {
    const { timeoutMs, signal } = options;
    const startedAt = clock.monotonic();
    let startedActiveMs = clock.activeMs();
    const remainingMs = (): number => Math.max(0, timeoutMs - (clock.activeMs() - startedActiveMs));
    const unsent = (failure: SshFailure): RunResult => failedResult(failure, startedAt, { sent: false });
    const earlyCancellation = cancellation(signal);
    if (earlyCancellation !== undefined) return unsent(earlyCancellation);

    const wasUp = login.connection() !== undefined;
    const loginWait = await login.readyWithin(timeoutMs, signal);
    if (!wasUp && login.isSlow()) startedActiveMs = clock.activeMs();
    if (loginWait.kind === 'aborted') return unsent(CANCELLED);
    if (loginWait.kind === 'late') return unsent(lateLoginFailure(login.state(), timeoutMs));
    if (loginWait.value !== undefined) return unsent(loginWait.value);
    const sharedResult = options.isShared && (await runInSharedShell(line, remainingMs(), options));
    if (sharedResult) return sharedResult;
    const lateCancellation = cancellation(signal);
    if (lateCancellation !== undefined) return unsent(lateCancellation);

    const queueWait = new AbortController();
    const leaveQueue = (): void => queueWait.abort();
    const endDeadline = afterActiveMs(remainingMs(), leaveQueue);
    signal?.addEventListener('abort', leaveQueue, { once: true });
    closing.signal.addEventListener('abort', leaveQueue, { once: true });
    const stopWaiting = (): void => {
      endDeadline();
      signal?.removeEventListener('abort', leaveQueue);
      closing.signal.removeEventListener('abort', leaveQueue);
    };
    try {
      return await commandQueue.add(
        () => {
          stopWaiting();
          return runWhenSessionIsFree(line, remainingMs, options);
        },
        { signal: queueWait.signal },
      );
    } catch {
      return unsent(cancellation(signal) ?? queueTimeoutFailure(deps.maxChannels, timeoutMs));
    } finally {
      stopWaiting();
    }
  };

  const open: SshConnection['open'] = async (command, use) => {
    if (closing.signal.aborted) return { ok: false, failure: CLOSING };
    const opened = await login.connection()?.open(command, use);
    if (opened?.ok && use === 'action') {
      openActions += 1;
      void opened.command.ended.then(() => {
        openActions -= 1;
      });
    }
    return opened ?? { ok: false, failure: NO_MASTER };
  };

  const forward: SshConnection['forward'] = async (destination, signal) => {
    // Report the last failure at once: another login attempt may take longer than the caller can wait.
    const failure = login.connection() ? undefined : (login.problem() ?? (await login.ready()));
    if (failure !== undefined) return { ok: false, failure };
    if (closing.signal.aborted || signal.aborted) return { ok: false, failure: CANCELLED };
    return login.connection()?.forward(destination, signal) ?? { ok: false, failure: NO_MASTER };
  };

  const shell = (): ShellRoute => {
    const connection = login.connection();
    if (connection !== undefined) return connection.shell();
    const state = login.state();
    const { detail, remedy } = state.state === 'failed' ? state.failure : NO_MASTER;
    return {
      ok: false,
      reason: state.state === 'connecting' ? 'ssh is still connecting' : `${detail} – ${remedy}`,
    };
  };

  return {
    node,
    login,
    state: login.state,
    isIndirect: () => {
      cachedIsIndirect ??= deps.isIndirect(closing.signal);
      return cachedIsIndirect;
    },
    shell,
    open,
    forward,
    run: (command, options) => runLine(remoteCommand(command), options),
    runLine,
    spareChannels: () => (login.connection()?.hasFewSessions() ? 1 : Math.max(1, deps.maxChannels - 1)),
    close: async () => {
      closing.abort();
      await Promise.all([login.close(), commandQueue.onIdle()]);
    },
  };
};
