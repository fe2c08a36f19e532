/** Runs a limited number of commands over the login to one node. */
import PQueue from 'p-queue';
import { debugNote } from '../../lib/debug-channel.ts';
import { afterServed } from '../../lib/served.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { SshFailure } from '../../model/observation.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { expiredPassword } from './classify.ts';
import { CANCELLED, CLOSING, type Connection, CUT_OFF, NO_MASTER, NO_SESSION } from './connection.ts';
import { createLogin, type Login, type LoginDeps } from './login.ts';
import { runToEnd } from './run.ts';
import { createNoiseFilter } from './said.ts';
import type { Link, RunOptions, RunResult, ShellRoute } from './types.ts';
import { waitAtMost } from './wait.ts';

/** After this many commands in a row without an answer, the connection is closed. */
const SILENCES_TO_END = 2;
/** A command that was refused a session is not retried if less than this is left of its timeout. */
const LEAST_MS = 500;
const PROBE_MS = 5000;
/** The marker at the end of a multi-part answer. */
const END = 'plasmatop:end';
export const DEFAULT_MAX_BYTES = 1024 * 1024;
/** The debug log clips command lines to this length: the snapshot command is long and never changes. */
const NOTED_CHARS = 500;

export type ManagedLink = Link & {
  /** The command for a login over the current connection. It uses one of the sessions that the node's sshd allows. */
  readonly shell: () => ShellRoute;
  readonly login: Login;
  readonly close: () => Promise<void>;
};

export type LinkDeps = LoginDeps & {
  readonly node: NodeName;
  readonly maxChannels: number;
  readonly isIndirect: (signal: AbortSignal) => Promise<boolean>;
};

/** Describes the result of a command for the debug log, without its output. */
const endOf = (ran: RunResult): Readonly<Record<string, string | number | undefined>> => ({
  ms: Math.round(ran.durationMs),
  ...(ran.ok ? { exit: ran.exitCode } : { failure: ran.failure.kind, detail: ran.failure.detail }),
});

export const lastLineOf = (line: string): string | undefined =>
  line.endsWith(`echo ${END}`) ? END : undefined;

export const seconds = (ms: number): string => `${Number((ms / 1000).toFixed(1))} s`;

export const createLink = (deps: LinkDeps): ManagedLink => {
  const { node, clock } = deps;
  const channels = new PQueue({ concurrency: deps.maxChannels });
  const closing = new AbortController();
  const withoutNoise = createNoiseFilter();
  let lastResponseMs = 0;
  let silences = 0;
  let indirect: Promise<boolean> | undefined;
  const login = createLogin({
    ...deps,
    onState: (state) => {
      const { kind, detail }: Partial<SshFailure> = state.state === 'failed' ? state.failure : {};
      debugNote(() => ({ what: 'ssh', node, state: state.state, kind, detail }));
      if (state.state === 'up') {
        // The ssh configuration may have changed since the last connection.
        indirect = undefined;
        silences = 0;
      }
      deps.onState(state);
    },
  });

  /** True when no other command is running; called by a command as it ends. */
  const isOnlyCommand = (): boolean => channels.pending <= 1;

  /** Confirms with a trivial command, because the message may come from another sshd that the command connected to. */
  const isPasswordExpired = async ({ start }: Connection): Promise<boolean> => {
    const limits = { timeoutMs: PROBE_MS, maxBytes: DEFAULT_MAX_BYTES, clock, signal: closing.signal };
    return expiredPassword((await runToEnd(start('true'), limits)).stderr) !== undefined;
  };

  const runOnce = async (line: string, timeoutMs: number, options: RunOptions): Promise<RunResult> => {
    const startedAt = clock.monotonic();
    const failed = (failure: SshFailure, sent: boolean): RunResult & { readonly ok: false } => ({
      ok: false,
      failure,
      sent,
      durationMs: clock.monotonic() - startedAt,
    });
    const connection = login.connection();
    if (connection === undefined) return failed(NO_MASTER, false);
    const { runShared, sessionLimit, carry } = connection;
    const processOptions = {
      maxBytes: options.maxBytes ?? DEFAULT_MAX_BYTES,
      clock,
      signal: options.signal ? AbortSignal.any([options.signal, closing.signal]) : closing.signal,
    };
    const canShare = options.isShared && deps.maxChannels > 1 && !sessionLimit.isClosedTo('shared');
    const runAlone = async () => {
      // Half of the timeout is reserved for the command, whose result shows the output of a hanging login script.
      const known = await waitAtMost(carry(line), timeoutMs / 2, processOptions.signal);
      const carried = known.kind === 'value' ? known.value : { line, input: '' };
      return runToEnd(connection.start(carried.line), {
        timeoutMs: Math.max(1, timeoutMs - (clock.monotonic() - startedAt)),
        endsWhenFull: options.endsWhenFull,
        lastLine: lastLineOf(line),
        ...processOptions,
        input: `${carried.input}${options.input ?? ''}`,
      });
    };
    const ran = (canShare && (await runShared(line, { timeoutMs, ...processOptions }))) || (await runAlone());
    if (isOnlyCommand()) void login.closeReplaced();
    if (login.connection()?.isWorn()) login.renew();
    switch (ran.end) {
      case 'cancelled':
        return failed(closing.signal.aborted ? CLOSING : CANCELLED, true);
      case 'not-started':
        return failed(NO_SESSION, false);
      case 'timeout': {
        const failure: SshFailure = {
          kind: 'timeout',
          detail: `no answer in ${seconds(options.timeoutMs)}`,
          remedy: 'the node or its network hangs: check its load and its network',
        };
        // Repeated timeouts without any output suggest a dead connection. One timeout is no proof, and closing the
        // connection could interrupt a restart. So while other commands are running, ServerAliveInterval decides.
        if (ran.stdout === '' && lastResponseMs < startedAt && isOnlyCommand()) {
          silences += 1;
          if (silences >= SILENCES_TO_END) connection.kill(failure);
        }
        return { ...failed(failure, true), printed: ran.stdout };
      }
      case 'exited': {
        if (ran.exitCode === undefined) {
          // Wait for the master, so that the link reports its failure before this command does.
          await connection.death();
          return failed(closing.signal.aborted ? CLOSING : CUT_OFF, true);
        }
        const expired = ran.exitCode === 1 ? expiredPassword(ran.stderr) : undefined;
        if (expired !== undefined && (await isPasswordExpired(connection))) {
          // sshd notices a new password only at the next login.
          connection.kill(expired);
          return failed(expired, false);
        }
        lastResponseMs = clock.monotonic();
        silences = 0;
        login.noteUse();
        return {
          ok: true,
          exitCode: ran.exitCode,
          stdout: withoutNoise(line, ran.stdout),
          stderr: ran.stderr,
          truncated: ran.truncated,
          durationMs: ran.durationMs,
        };
      }
      default:
        return ran.end satisfies never;
    }
  };

  /** Retries the command until sshd grants a session. This is safe, because a refused command never ran. */
  const runWhenSessionIsFree = async (
    line: string,
    remainingMs: () => number,
    options: RunOptions,
  ): Promise<RunResult> => {
    for (;;) {
      const sessionLimit = login.connection()?.sessionLimit;
      const ran = await runOnce(line, remainingMs(), options);
      debugNote(() => ({ what: 'command', node, line: line.slice(0, NOTED_CHARS), ...endOf(ran) }));
      const isRefused = !ran.ok && ran.failure.kind === 'busy';
      const isCancelled = closing.signal.aborted || options.signal?.aborted === true;
      if (!isRefused || isCancelled) return ran;
      sessionLimit?.refused();
      await sessionLimit?.free();
      if (remainingMs() < LEAST_MS) return ran;
    }
  };

  const runLine: Link['runLine'] = async (line, options) => {
    const { timeoutMs, signal } = options;
    const startedAt = clock.monotonic();
    let startedServedAt = clock.served();
    const remainingMs = (): number => Math.max(0, timeoutMs - (clock.served() - startedServedAt));
    const unsent = (failure: SshFailure): RunResult => ({
      ok: false,
      failure,
      sent: false,
      durationMs: clock.monotonic() - startedAt,
    });
    if (closing.signal.aborted) return unsent(CLOSING);
    if (signal?.aborted) return unsent(CANCELLED);

    const wasUp = login.connection() !== undefined;
    const up = await login.readyWithin(timeoutMs, signal);
    if (!wasUp && login.isSlow()) startedServedAt = clock.served();
    if (up.kind === 'aborted') return unsent(CANCELLED);
    if (up.kind === 'late') {
      const state = login.state();
      // The login waits for its approval.
      if (state.state === 'failed') return unsent(state.failure);
      return unsent({
        kind: 'timeout',
        detail: `not connected within ${seconds(timeoutMs)}`,
        remedy: 'plasmatop is still trying; check the network between here and the node',
      });
    }
    if (up.value !== undefined) return unsent(up.value);

    const waiting = new AbortController();
    const leave = (): void => waiting.abort();
    const endDeadline = afterServed(remainingMs(), leave);
    signal?.addEventListener('abort', leave, { once: true });
    closing.signal.addEventListener('abort', leave, { once: true });
    const stopWaiting = (): void => {
      endDeadline();
      signal?.removeEventListener('abort', leave);
      closing.signal.removeEventListener('abort', leave);
    };
    try {
      return await channels.add(
        () => {
          stopWaiting();
          return runWhenSessionIsFree(line, remainingMs, options);
        },
        { signal: waiting.signal },
      );
    } catch {
      if (closing.signal.aborted) return unsent(CLOSING);
      if (signal?.aborted) return unsent(CANCELLED);
      return unsent({
        kind: 'busy',
        detail: `${deps.maxChannels} commands are running already, none ended within ${seconds(timeoutMs)}`,
        remedy: 'wait until one of these commands has ended',
      });
    } finally {
      stopWaiting();
    }
  };

  const open: Link['open'] = async (command, use) => {
    if (closing.signal.aborted) return { ok: false, failure: CLOSING };
    return login.connection()?.open(command, use) ?? { ok: false, failure: NO_MASTER };
  };

  const forward: Link['forward'] = async (to, signal) => {
    // Report the last failure at once: another login attempt may take longer than the caller can wait.
    const failure = login.connection() ? undefined : (login.problem() ?? (await login.ready()));
    if (failure !== undefined) return { ok: false, failure };
    if (closing.signal.aborted || signal.aborted) return { ok: false, failure: CANCELLED };
    return login.connection()?.forward(to, signal) ?? { ok: false, failure: NO_MASTER };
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
      indirect ??= deps.isIndirect(closing.signal);
      return indirect;
    },
    shell,
    open,
    forward,
    run: (command, options) => runLine(remoteCommand(command), options),
    runLine,
    spareChannels: () => (login.connection()?.hasFewSessions() ? 1 : Math.max(1, deps.maxChannels - 1)),
    close: async () => {
      closing.abort();
      await Promise.all([login.close(), channels.onIdle()]);
    },
  };
};
