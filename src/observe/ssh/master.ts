/** Runs one ControlMaster: an ssh process that connects and keeps the connection until it is killed. */
import { existsSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterActiveMs } from '../../lib/active-time.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { SshFailure } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { APPROVAL_MS, type SshEndpoint, unattendedEnvironment } from './argv.ts';
import { awaitedApproval, missedSignOn, splitBanner, withBanner } from './banner.ts';
import {
  classifyConnection,
  isTinyssh,
  loginTimeoutFailure,
  noClientFailure,
  TINYSSH,
  tunnelTimeoutFailure,
  withJumpReason,
} from './classify-failure.ts';
import { DETACHED, endSsh, execaInTurn, killOnExit, SSH_ENVIRONMENT, STDERR_KEPT_CHARS } from './process.ts';

const KILL_AFTER_MS = 500;
/** The last output of ssh may arrive a moment after its end. */
const LAST_OUTPUT_MS = 50;
/** The lines that ssh logs when the host could not open a forwarded connection. */
const OPEN_FAILURES = /^channel \d+: open failed: (.*)\r?\n/gmu;
const SERVER_VERSION = /^debug1: .{0,40}compat_banner.*\r?\n/mu;
/** A login that is still pending this long after a banner with a URL is assumed to wait for an approval. */
const APPROVAL_AFTER_MS = 1500;
const FIRST_POLL_MS = 10;
const SLOWEST_POLL_MS = 100;

export type Master = {
  /** Resolves with the reason when the process has ended. */
  readonly ended: Promise<SshFailure>;
  readonly alive: () => boolean;
  /**
   * Returns sshd's error text for the last forward that failed; empty if none did. If several forwards fail at the same
   * moment, the text may belong to another one.
   */
  readonly openFailure: () => string;
  /** Ends the process; `ended` then resolves with `failure`. With `isForced`, it handles no further input. */
  readonly kill: (failure: SshFailure, options?: { readonly isForced?: boolean }) => void;
};

export type MasterStart =
  { readonly ok: true; readonly master: Master } | { readonly ok: false; readonly failure: SshFailure };

export type MasterOptions = {
  readonly argv: readonly string[];
  readonly endpoint: SshEndpoint;
  /** Time limit for the login, ms; undefined waits until the operator has answered. */
  readonly timeoutMs: number | undefined;
  readonly signal: AbortSignal;
  /** If this is set, ssh may prompt on the terminal. It receives ssh's sanitised output lines until the login ends. */
  readonly onLine?: ((line: string) => void) | undefined;
  /** Called when a login without prompts turns out to wait for an approval in the browser. Its deadline is extended. */
  readonly onApproval: (failure: SshFailure) => void;
};

/** ssh shares the terminal here, so Ctrl-C at its prompt ends it directly. */
const INTERRUPTED: SshFailure = { kind: 'cancelled', detail: 'interrupted on the terminal', remedy: '' };

/**
 * Returns the start of the command that runs ssh. A logout sends SIGHUP and SIGTERM to every process of the session, but
 * a running action needs the connection to put its server back, and nobody could log in again. ssh keeps ignoring the
 * signals that are ignored at its start. A tunnel would inherit that, and could no longer be ended, so it gets only the
 * protection that an ssh on the terminal needs.
 */
const launcherOf = ({ endpoint, onLine }: MasterOptions): readonly string[] => {
  const signals = endpoint.hasTunnel ? onLine && 'HUP' : 'HUP TERM';
  return signals === undefined ? [] : ['sh', '-c', `trap "" ${signals}; exec "$@"`, 'sh'];
};
/** ssh disconnects cleanly on this signal too. */
const END_SIGNAL = 'SIGINT';
/** The exit codes of the shell for a program that cannot be executed, or is missing. */
const NOT_RUN_EXIT_CODES = [126, 127];

/** Starts ssh and collects its messages. Does not wait for the login. */
const spawnMaster = async (options: MasterOptions) => {
  const { argv, endpoint, onLine } = options;
  const execa = await execaInTurn();
  const [file = 'ssh', ...args] = [...launcherOf(options), 'ssh', ...argv];
  const child = execa(file, args, {
    stdin: 'ignore',
    stdout: 'ignore',
    stderr: 'pipe',
    buffer: false,
    reject: false,
    env: { ...SSH_ENVIRONMENT, ...(onLine ? {} : unattendedEnvironment(endpoint)) },
    ...(onLine ? {} : DETACHED),
    killSignal: END_SIGNAL,
    forceKillAfterDelay: KILL_AFTER_MS,
  });
  killOnExit(child, child);
  let errorText = '';
  let openFailure = '';
  let alive = true;
  let isLoggedIn = false;
  let hasServerResponded = false;
  let reason: SshFailure | undefined;
  let exitCode: number | null = null;
  let exitSignal: NodeJS.Signals | null = null;
  const kill: Master['kill'] = (failure, { isForced } = {}) => {
    reason ??= failure;
    // After the login, the ProxyCommand must stay alive to pass on ssh's disconnect message.
    if (isLoggedIn) child.kill(isForced ? 'SIGKILL' : END_SIGNAL);
    else endSsh(child);
  };
  child.stderr.setEncoding('utf8');
  child.stderr.on('data', (output: string) => {
    hasServerResponded ||= SERVER_VERSION.test(output);
    if (isTinyssh(output)) kill(TINYSSH);
    const chunk = output.replace(SERVER_VERSION, '').replace(OPEN_FAILURES, (match, reason: string) => {
      // Before the login, such a line comes from a jump host and explains why the login fails.
      if (!isLoggedIn) return match;
      openFailure = sanitiseLine(reason, 200);
      return '';
    });
    errorText = (errorText + chunk).slice(-STDERR_KEPT_CHARS);
    if (isLoggedIn) return;
    for (const line of chunk.split(/\r?\n/u)) if (line.trim() !== '') onLine?.(sanitiseLine(line, 200));
  });
  // Waits for the end of the process, not of the pipe: a ProxyCommand that outlives ssh keeps the pipe open.
  const exited = new Promise<void>((resolve) => {
    child.nodeChildProcess.once('exit', (code, signal) => {
      exitCode = code;
      exitSignal = signal;
      setTimeout(resolve, LAST_OUTPUT_MS);
    });
  });
  const ended = Promise.race([child, exited]).then((result) => {
    alive = false;
    child.stderr.destroy();
    if (result?.code === 'ENOENT' || result?.code === 'EACCES')
      return noClientFailure(result.originalMessage ?? '');
    if (!isLoggedIn && NOT_RUN_EXIT_CODES.includes(exitCode ?? 0)) return noClientFailure(errorText.trim());
    if (exitSignal === 'SIGINT') return reason ?? INTERRUPTED;
    const { sshOutput, banner } = splitBanner(errorText, reason === undefined);
    const failure = reason ?? classifyConnection(withJumpReason(sshOutput, endpoint));
    return isLoggedIn ? failure : withBanner(failure, banner);
  });
  return {
    ended,
    alive: () => alive,
    openFailure: () => openFailure,
    /** Returns the host's banner, as far as it has arrived. */
    banner: () => splitBanner(errorText, false).banner,
    /** The ssh server has sent its version. Always false with a client older than 8.7, which does not log it. */
    hasServerResponded: () => hasServerResponded,
    /** Must be called after the login. Discards the output so far, which cannot explain a later disconnect. */
    loggedIn: () => {
      isLoggedIn = true;
      errorText = '';
    },
    kill,
  };
};

/**
 * Connects; resolves when commands can run or the attempt has failed, and never rejects. ssh creates the control socket
 * only after the login, so the socket shows that the connection is ready.
 */
export const startMaster = async (options: MasterOptions): Promise<MasterStart> => {
  const { timeoutMs, signal } = options;
  const { controlPath } = options.endpoint;
  const cancelled: SshFailure = { kind: 'cancelled', detail: 'the console is closing', remedy: '' };
  if (signal.aborted) return { ok: false, failure: cancelled };
  // A master that was killed outright leaves its socket behind. It would be mistaken for the new one, and ssh would not
  // replace it.
  tryRead(() => rmSync(controlPath, { force: true }));
  const master = await spawnMaster(options);
  const cancel = (): void => master.kill(cancelled);
  signal.addEventListener('abort', cancel, { once: true });
  /** Whether the ProxyCommand has not yet reached the ssh server. */
  const isInTunnel = (): boolean => options.endpoint.hasTunnel === true && !master.hasServerResponded();
  const giveUpAfter = (ms: number) =>
    afterActiveMs(ms, () => {
      const mayAwaitSignOn = isInTunnel() && !options.endpoint.isPlainRelay;
      master.kill(mayAwaitSignOn ? tunnelTimeoutFailure(ms) : loginTimeoutFailure(options.endpoint, ms));
    });
  let endDeadline = timeoutMs === undefined ? undefined : giveUpAfter(timeoutMs);
  let cancelApprovalCheck: (() => void) | undefined;
  let approvalBanner = '';
  const awaitApproval = (): void => {
    approvalBanner = master.banner();
    const failure = awaitedApproval(approvalBanner);
    if (failure === undefined) return;
    endDeadline?.();
    endDeadline = giveUpAfter(APPROVAL_MS);
    options.onApproval(failure);
  };
  try {
    // The signal may have been aborted while execa was loading, before there was a process to kill.
    if (signal.aborted) cancel();
    for (let pauseMs = FIRST_POLL_MS; master.alive(); pauseMs = Math.min(SLOWEST_POLL_MS, pauseMs * 1.03)) {
      if (!signal.aborted && existsSync(controlPath)) {
        master.loggedIn();
        return { ok: true, master };
      }
      if (timeoutMs !== undefined && cancelApprovalCheck === undefined && awaitedApproval(master.banner()))
        cancelApprovalCheck = afterActiveMs(APPROVAL_AFTER_MS, awaitApproval);
      await Promise.race([sleep(pauseMs), master.ended]);
    }
    const failure = await master.ended;
    return { ok: false, failure: isInTunnel() ? missedSignOn(failure, approvalBanner) : failure };
  } finally {
    endDeadline?.();
    cancelApprovalCheck?.();
    signal.removeEventListener('abort', cancel);
  }
};
