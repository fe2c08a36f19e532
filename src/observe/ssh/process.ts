/** Runs processes detached from the operator's terminal: to their end, or with their pipes open. */

import { readFileSync } from 'node:fs';
import type { Readable, Writable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { afterActiveMs } from '../../lib/active-time.ts';
import type { Clock } from '../../lib/clock.ts';
import { tryRead } from '../../lib/try-read.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';

type Killable = { readonly kill: () => boolean };

const children = new Set<Killable>();
process.on('exit', () => {
  for (const child of children) child.kill();
});

/**
 * Options for execa that start a separate session. Otherwise a Ctrl-C or Ctrl-\ meant for a program in the foreground
 * would end every connection. An ssh that prompts on the terminal must not use them.
 */
export const DETACHED = { detached: true } as const;

/** Kills a detached child, which survives the terminal, when this process exits by other means than SIGKILL. */
export const killOnExit = (child: Killable, ended: Promise<unknown>): void => {
  children.add(child);
  const forget = () => children.delete(child);
  ended.then(forget, forget);
};

/**
 * Ends ssh and, on Linux, its ProxyCommand, which ssh leaves running when it is killed during a login. The process
 * group is not signalled, because it may contain a browser that the ProxyCommand has opened.
 */
export const endSsh = (ssh: Killable & { readonly pid?: number | undefined }): void => {
  const childPids = tryRead(() => readFileSync(`/proc/${ssh.pid}/task/${ssh.pid}/children`, 'utf8'));
  if (!ssh.kill() || !childPids.ok) return;
  for (const pid of childPids.value.match(/\d+/gu) ?? []) tryRead(() => process.kill(Number(pid)));
};

let lastTurn: Promise<unknown> = Promise.resolve();

/**
 * Resolves with execa when the caller may start one process. A start blocks this thread for milliseconds, so each gets
 * its own turn of the event loop, and keys are read in between.
 */
export const execaInTurn = async () => {
  const { execa } = await import('execa');
  lastTurn = lastTurn.then(() => setImmediate());
  await lastTurn;
  return execa;
};

const KILL_AFTER_MS = 2000;
const LINGER_MS = 1000;
export const STDERR_KEPT_CHARS = 8192;

export type ProcessOptions = {
  /** Counts only the time in which this process could run, see lib/active-time.ts. */
  readonly timeoutMs: number;
  /**
   * Limit per pipe; output beyond it is read and dropped, so that the process can finish and its exit code is right.
   */
  readonly maxBytes: number;
  /** Closes the process as soon as `maxBytes` is exceeded, and reports exit code 0. */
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
  /** Undefined if the process was killed by this module, lost its connection, or did not start. */
  readonly exitCode: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
  readonly truncated: boolean;
  readonly end: 'exited' | 'timeout' | 'cancelled' | 'not-started';
  /** Why the process did not start: `spawn ssh ENOENT`. */
  readonly reason: string;
  readonly durationMs: number;
};

/** Selects English messages, which the program parses. This applies on the node too, if its sshd accepts LC_*. */
export const SSH_ENVIRONMENT = { LC_ALL: 'C' } as const;

/** Keeps the first `maxBytes` of a pipe and drops the rest. */
export const createOutputBuffer = (maxBytes: number) => {
  const chunks: Uint8Array[] = [];
  let keptBytes = 0;
  let isFull = false;
  return {
    take: (chunk: Uint8Array) => {
      const freeBytes = maxBytes - keptBytes;
      if (chunk.length > freeBytes) isFull = true;
      if (freeBytes <= 0) return;
      const part = chunk.length > freeBytes ? chunk.subarray(0, freeBytes) : chunk;
      chunks.push(part);
      keptBytes += part.length;
    },
    // The limit may cut a character in half: streaming mode omits it instead of garbling it.
    text: () =>
      new TextDecoder('utf-8', { ignoreBOM: true }).decode(Buffer.concat(chunks), { stream: isFull }),
    full: () => isFull,
  };
};

export type OpenProcess = {
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Resolves when its output has been read to the end; never rejects. */
  readonly ended: Promise<Pick<ProcessResult, 'exitCode' | 'reason'>>;
  readonly close: () => void;
};

/** Starts `file` with pipes. It is ended with TERM, then KILL, and at the latest when this process exits. */
export const openProcess = async (
  file: string,
  argv: readonly string[],
  env?: ProcessOptions['env'],
): Promise<OpenProcess> => {
  const execa = await execaInTurn();
  const subprocess = execa(file, argv, {
    buffer: false,
    encoding: 'buffer',
    reject: false,
    env: { ...SSH_ENVIRONMENT, ...env },
    ...DETACHED,
    forceKillAfterDelay: KILL_AFTER_MS,
  });
  killOnExit(subprocess, subprocess);
  const { stdin, stdout, stderr, nodeChildProcess: child } = subprocess;
  // The children of a killed shell keep its pipes open. Close the pipes, as happens on a node when ssh ends.
  child.once('exit', (_code, exitSignal) => {
    const closePipes = (): void => {
      for (const pipe of child.stdio) pipe?.destroy();
    };
    if (file === 'sh' && exitSignal !== null) closePipes();
    // A ProxyCommand may outlive its ssh, and keep stderr open.
    if (file === 'ssh') void ended.then(afterActiveMs(LINGER_MS, closePipes));
  });
  // The process may end before it has read its input: its result says what happened.
  for (const pipe of [stdin, stdout, stderr]) pipe.on('error', () => {});
  const ended = subprocess.then(({ exitCode, signal, originalMessage = 'it did not start' }) => ({
    exitCode,
    reason: exitCode === undefined && signal === undefined ? sanitiseBlock(originalMessage, 200) : '',
  }));
  const close = () => (file === 'ssh' ? endSsh(subprocess) : subprocess.kill());
  return { stdin, stdout, stderr, ended, close };
};

/** Collects the stderr of a process. The returned function gives its beginning, sanitised. */
export const collectStderr = ({ stderr }: OpenProcess): (() => string) => {
  const buffer = createOutputBuffer(STDERR_KEPT_CHARS);
  stderr.on('data', buffer.take);
  return () => sanitiseBlock(buffer.text(), STDERR_KEPT_CHARS);
};

/** Gives a process its input, reads and limits both pipes, and closes it at the deadline. Never rejects. */
export const runToEnd = async (child: OpenProcess, options: ProcessOptions): Promise<ProcessResult> => {
  const { maxBytes, maxStderrChars = STDERR_KEPT_CHARS, clock, signal, lastLine } = options;
  const startedAt = clock.monotonic();
  const output = createOutputBuffer(maxBytes);
  const errorOutput = createOutputBuffer(maxBytes);
  /** Why this function closed the process. `exited` means that its answer was complete. */
  let closedAs: ProcessResult['end'] | undefined;
  const closeAs = (end: ProcessResult['end']) => (): void => {
    closedAs ??= end;
    child.close();
  };
  let tail = '';
  let endLingering: (() => void) | undefined;
  child.stdout.on('data', (chunk: Buffer) => {
    output.take(chunk);
    if (lastLine === undefined) return;
    tail = (tail + chunk.toString('latin1')).slice(-lastLine.length - 2);
    endLingering?.();
    if (tail === `\n${lastLine}\n`) endLingering = afterActiveMs(LINGER_MS, closeAs('exited'));
  });
  child.stderr.on('data', errorOutput.take);
  if (options.endsWhenFull) {
    const closeAsComplete = closeAs('exited');
    const closeIfFull = (): void => {
      if (output.full() || errorOutput.full()) closeAsComplete();
    };
    child.stdout.on('data', closeIfFull);
    child.stderr.on('data', closeIfFull);
  }
  child.stdin.end(options.input);
  const endDeadline = afterActiveMs(options.timeoutMs, closeAs('timeout'));
  const cancel = closeAs('cancelled');
  signal?.addEventListener('abort', cancel);
  if (signal?.aborted) cancel();
  const { exitCode, reason } = await child.ended;
  signal?.removeEventListener('abort', cancel);
  endDeadline();
  endLingering?.();
  return {
    exitCode: closedAs === 'exited' ? 0 : exitCode,
    stdout: output.text(),
    stderr: sanitiseBlock(errorOutput.text(), maxStderrChars),
    truncated: output.full() || errorOutput.full(),
    end: closedAs ?? (reason === '' ? 'exited' : 'not-started'),
    reason,
    durationMs: clock.monotonic() - startedAt,
  };
};

export const runProcess = async (
  file: string,
  argv: readonly string[],
  options: ProcessOptions,
): Promise<ProcessResult> => runToEnd(await openProcess(file, argv, options.env), options);
