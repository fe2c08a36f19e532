/** Runs processes detached from the operator's terminal: to their end, or with their pipes open. */

import type { Readable, Writable } from 'node:stream';
import type { Clock } from '../../lib/clock.ts';
import { afterServed } from '../../lib/served.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';

type Killable = { readonly kill: () => boolean };

const children = new Set<Killable>();
process.on('exit', () => {
  for (const one of children) one.kill();
});

/**
 * Options for execa that start a separate session. Otherwise a Ctrl-C or Ctrl-\ meant for a program in the foreground
 * would end every connection. An ssh that prompts on the terminal must not use them.
 */
export const DETACHED = { detached: true } as const;

/** Kills a detached child, which survives the terminal, when this process exits by other means than SIGKILL. */
export const endWithUs = (child: Killable, ended: Promise<unknown>): void => {
  children.add(child);
  const forget = (): void => {
    children.delete(child);
  };
  ended.then(forget, forget);
};

const KILL_AFTER_MS = 2000;
const LINGER_MS = 1000;
export const STDERR_KEPT_CHARS = 8192;

export type ProcessOptions = {
  /** Counts only the time in which this process could run, see lib/served.ts. */
  readonly timeoutMs: number;
  /**
   * Limit per pipe; output beyond it is read and dropped, so that the process can finish and its exit code is right.
   */
  readonly maxBytes: number;
  /** The answer is complete at that limit. */
  readonly endsWhenFull?: boolean | undefined;
  /** Limit for stderr in characters; default 8192. */
  readonly maxStderrChars?: number;
  readonly clock: Clock;
  readonly signal?: AbortSignal;
  readonly input?: string;
  /** The answer is complete with this last line, even if a process that hangs on the node keeps its pipe open. */
  readonly lastLine?: string | undefined;
  /** Added to the environment. */
  readonly env?: Readonly<Record<string, string>>;
};

export type ProcessResult = {
  /** Undefined when the process was killed here, or did not start. */
  readonly exitCode: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
  readonly truncated: boolean;
  readonly end: 'exited' | 'timeout' | 'cancelled' | 'not-started';
  /** Why the process did not start: `spawn ssh ENOENT`. */
  readonly reason: string;
  readonly durationMs: number;
};

/** English messages, because the program parses them: here, and on the node when its sshd accepts LC_*. */
export const SSH_ENVIRONMENT = { LC_ALL: 'C' } as const;

/** Keeps the first `maxBytes` of a pipe and drops the rest. */
export const createCollector = (maxBytes: number) => {
  const chunks: Uint8Array[] = [];
  let kept = 0;
  let full = false;
  return {
    take: (chunk: Uint8Array) => {
      const free = maxBytes - kept;
      if (chunk.length > free) full = true;
      if (free <= 0) return;
      const part = chunk.length > free ? chunk.subarray(0, free) : chunk;
      chunks.push(part);
      kept += part.length;
    },
    // The limit may cut a character in half: streaming mode omits it instead of garbling it.
    text: () => new TextDecoder('utf-8', { ignoreBOM: true }).decode(Buffer.concat(chunks), { stream: full }),
    full: () => full,
  };
};

/** Starts `file` with pipes. It is killed with TERM, then KILL, and at the latest when this process exits. */
const start = async (
  file: string,
  argv: readonly string[],
  { env, signal }: Pick<ProcessOptions, 'env' | 'signal'> = {},
) => {
  const { execa } = await import('execa');
  const subprocess = execa(file, argv, {
    buffer: false,
    encoding: 'buffer',
    reject: false,
    env: { ...SSH_ENVIRONMENT, ...env },
    ...DETACHED,
    forceKillAfterDelay: KILL_AFTER_MS,
    cancelSignal: signal,
  });
  endWithUs(subprocess, subprocess);
  const child = subprocess.nodeChildProcess;
  // The children of a killed shell keep its pipes open. They lose them, as on a node when ssh ends.
  child.once('exit', (_code, endedBy) => {
    if (file === 'sh' && endedBy !== null) for (const pipe of child.stdio) pipe?.destroy();
  });
  // The process may end before it has read its input: its result says what happened.
  for (const pipe of [subprocess.stdin, subprocess.stdout, subprocess.stderr]) pipe.on('error', () => {});
  return { subprocess };
};

/** Runs `file` to its end: reads and limits both pipes, and at the deadline sends TERM, then KILL. Never rejects. */
export const runProcess = async (
  file: string,
  argv: readonly string[],
  {
    timeoutMs,
    maxBytes,
    maxStderrChars = STDERR_KEPT_CHARS,
    clock,
    signal,
    input,
    env,
    lastLine,
    endsWhenFull,
  }: ProcessOptions,
): Promise<ProcessResult> => {
  const { subprocess } = await start(file, argv, { env, signal });
  const startedAt = clock.monotonic();
  subprocess.stdin.end(input);
  const out = createCollector(maxBytes);
  const err = createCollector(maxBytes);
  let tail = '';
  let isComplete = false;
  let endLingering: (() => void) | undefined;
  subprocess.stdout.on('data', (chunk: Buffer) => {
    out.take(chunk);
    if (lastLine === undefined) return;
    tail = (tail + chunk.toString('latin1')).slice(-lastLine.length - 2);
    endLingering?.();
    if (tail !== `\n${lastLine}\n`) return;
    endLingering = afterServed(LINGER_MS, () => {
      isComplete = true;
      subprocess.kill();
    });
  });
  subprocess.stderr.on('data', err.take);
  const endIfFull = (): void => {
    if (isComplete || !(out.full() || err.full())) return;
    isComplete = true;
    subprocess.kill();
  };
  if (endsWhenFull) for (const pipe of [subprocess.stdout, subprocess.stderr]) pipe.on('data', endIfFull);
  let hasTimedOut = false;
  const endDeadline = afterServed(timeoutMs, () => {
    hasTimedOut = true;
    subprocess.kill();
  });
  const result = await subprocess;
  endDeadline();
  endLingering?.();
  const ended = result.exitCode !== undefined || result.signal !== undefined;
  return {
    exitCode: isComplete ? 0 : result.exitCode,
    stdout: out.text(),
    stderr: sanitiseBlock(err.text(), maxStderrChars),
    truncated: out.full() || err.full(),
    end:
      hasTimedOut && !isComplete
        ? 'timeout'
        : result.isCanceled
          ? 'cancelled'
          : ended
            ? 'exited'
            : 'not-started',
    reason: ended ? '' : sanitiseBlock(result.originalMessage ?? '', 200),
    durationMs: clock.monotonic() - startedAt,
  };
};

export type OpenProcess = {
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Never rejects. */
  readonly ended: Promise<Pick<ProcessResult, 'exitCode' | 'stderr' | 'reason'>>;
  /** Sends TERM, and KILL a little later. */
  readonly close: () => void;
};

/** Starts a process whose pipes stay open, so that its output can be read as it arrives. */
export const openProcess = async (file: string, argv: readonly string[]): Promise<OpenProcess> => {
  const { subprocess } = await start(file, argv);
  const err = createCollector(STDERR_KEPT_CHARS);
  subprocess.stderr.on('data', err.take);
  return {
    stdin: subprocess.stdin,
    stdout: subprocess.stdout,
    stderr: subprocess.stderr,
    ended: subprocess.then((result) => {
      const isStarted = result.exitCode !== undefined || result.signal !== undefined;
      return {
        exitCode: result.exitCode,
        stderr: sanitiseBlock(err.text(), STDERR_KEPT_CHARS),
        reason: isStarted ? '' : sanitiseBlock(result.originalMessage ?? '', 200),
      };
    }),
    close: () => subprocess.kill(),
  };
};
