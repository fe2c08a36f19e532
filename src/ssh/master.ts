/** Runs one ControlMaster: an ssh process that connects and keeps the connection until it is killed. */
import { access, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SshFailure } from '../core/model/observation.ts';
import { sanitiseLine } from '../core/text/sanitise.ts';
import { afterServed } from '../lib/served.ts';
import { classifyConnection } from './classify.ts';
import { DETACHED, endWithUs } from './detached.ts';
import { SSH_ENVIRONMENT } from './run.ts';

const KILL_AFTER_MS = 500;
/** The last output of ssh may arrive a moment after its end. */
const LAST_WORDS_MS = 50;
const STDERR_KEPT_CHARS = 8192;
/** All that ssh logs about a connection that it could not open from the node; one of the lines has the reason. */
const OPEN_FAILURES = /^.{0,200}channel_input_open_failure\(\)(?:.{0,200}?open failed: (.*)|.*)\r?\n/gmu;
const FIRST_POLL_MS = 15;
const SLOWEST_POLL_MS = 100;

export type Master = {
  /** Resolves with the reason when the process has ended. */
  readonly ended: Promise<SshFailure>;
  readonly alive: () => boolean;
  /**
   * Why the last connection that could not be opened from the node failed, in the words of sshd; empty if none did.
   * After several failures at the same moment it may be the reason of another one.
   */
  readonly openFailure: () => string;
  /** Ends the process; `ended` then resolves with `failure`. */
  readonly kill: (failure: SshFailure) => void;
};

export type MasterStart =
  | { readonly ok: true; readonly master: Master }
  | { readonly ok: false; readonly failure: SshFailure };

export type MasterOptions = {
  readonly argv: readonly string[];
  readonly controlPath: string;
  /** Time limit for the login, ms; undefined waits until the operator has answered. */
  readonly timeoutMs: number | undefined;
  readonly signal: AbortSignal;
  /** ssh may ask questions, and therefore needs the terminal. */
  readonly asks: boolean;
  /** Receives the output of ssh line by line, sanitised. */
  readonly onLine?: (line: string) => void;
};

/** ssh shares the terminal here, so Ctrl-C at its question ends it directly. */
const INTERRUPTED: SshFailure = { kind: 'cancelled', detail: 'interrupted on the terminal', remedy: '' };

const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );

const noClient = (detail: string): SshFailure => ({
  kind: 'no-client',
  detail: sanitiseLine(detail, 200),
  remedy: 'install the OpenSSH client and have `ssh` on PATH',
});

const spawnMaster = async ({ argv, asks, onLine }: MasterOptions): Promise<Master> => {
  const { execa } = await import('execa');
  const child = execa('ssh', argv, {
    stdin: 'ignore',
    stdout: 'ignore',
    stderr: 'pipe',
    buffer: false,
    reject: false,
    env: SSH_ENVIRONMENT,
    ...(asks ? {} : DETACHED),
    forceKillAfterDelay: KILL_AFTER_MS,
  });
  endWithUs(child, child);
  let errorText = '';
  let openFailure = '';
  let alive = true;
  let reason: SshFailure | undefined;
  let endedBy: NodeJS.Signals | null = null;
  child.stderr.setEncoding('utf8');
  child.stderr.on('data', (output: string) => {
    const chunk = output.replace(OPEN_FAILURES, (_, reason?: string) => {
      openFailure = reason === undefined ? openFailure : sanitiseLine(reason, 200);
      return '';
    });
    errorText = (errorText + chunk).slice(-STDERR_KEPT_CHARS);
    for (const line of chunk.split(/\r?\n/u)) if (line.trim() !== '') onLine?.(sanitiseLine(line, 200));
  });
  // Waits for the end of the process, not of the pipe: a ProxyCommand that outlives ssh keeps the pipe open.
  const exited = new Promise<void>((resolve) => {
    child.nodeChildProcess.once('exit', (_code, signal) => {
      endedBy = signal;
      setTimeout(resolve, LAST_WORDS_MS);
    });
  });
  const ended = Promise.race([child, exited]).then((result) => {
    alive = false;
    child.stderr.destroy();
    if (result?.code === 'ENOENT' || result?.code === 'EACCES') return noClient(result.originalMessage ?? '');
    return reason ?? (endedBy === 'SIGINT' ? INTERRUPTED : classifyConnection(errorText));
  });
  return {
    ended,
    alive: () => alive,
    openFailure: () => openFailure,
    kill: (failure) => {
      reason ??= failure;
      child.kill();
    },
  };
};

/**
 * Connects; resolves when commands can run or the attempt has failed, and never rejects. ssh creates the control socket
 * only after the login, so the socket shows that the connection is ready.
 */
export const startMaster = async (options: MasterOptions): Promise<MasterStart> => {
  const { controlPath, timeoutMs, signal } = options;
  const cancelled: SshFailure = { kind: 'cancelled', detail: 'the console is closing', remedy: '' };
  if (signal.aborted) return { ok: false, failure: cancelled };
  // A master that was killed outright leaves its socket behind. It would be mistaken for the new one, and ssh would not
  // replace it.
  await rm(controlPath, { force: true }).catch(() => {});
  const master = await spawnMaster(options);
  const cancel = (): void => master.kill(cancelled);
  signal.addEventListener('abort', cancel, { once: true });
  const endDeadline =
    timeoutMs === undefined
      ? undefined
      : afterServed(timeoutMs, () =>
          master.kill({
            kind: 'timeout',
            detail: `no login within ${Math.round(timeoutMs / 1000)} s`,
            remedy: 'the node accepts connections but does not let anybody in: check its load and its sshd',
          }),
        );
  try {
    // The signal may have been aborted while execa was loading, before there was a process to kill.
    if (signal.aborted) cancel();
    for (let pauseMs = FIRST_POLL_MS; master.alive(); pauseMs = Math.min(SLOWEST_POLL_MS, pauseMs * 1.5)) {
      if (!signal.aborted && (await exists(controlPath)) && master.alive()) return { ok: true, master };
      await Promise.race([sleep(pauseMs), master.ended]);
    }
    return { ok: false, failure: await master.ended };
  } finally {
    endDeadline?.();
    signal.removeEventListener('abort', cancel);
  }
};
