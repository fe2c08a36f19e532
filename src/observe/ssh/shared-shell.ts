/**
 * Runs a node's short commands in one persistent shell, because a new session costs more than most of them do. A command
 * is sent without waiting for the answers to earlier ones, so all that are due together take one round trip.
 */

import { randomUUID } from 'node:crypto';
import { afterActiveMs } from '../../lib/active-time.ts';
import type { CancelTimer } from '../../lib/clock.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { OpenProcess } from './process.ts';
import { createOutputBuffer, type ProcessOptions, type ProcessResult, STDERR_KEPT_CHARS } from './process.ts';

/**
 * The first line of the input is a random separator, which no log line can imitate. It ends the stderr of each command,
 * and encloses the exit code that ends its stdout.
 */
export const SHARED_SHELL = remoteCommand([
  'sh',
  '-c',
  'read -r end; while read -r line; do eval "$line" </dev/null; code=$?; printf %s "$end" >&2; printf %s "$end$code$end"; done',
]);

/**
 * How long a command may hold up the later ones before they get sessions of their own, ms. On a busy node every command
 * is slow, and more sessions would only add to its load.
 */
const PATIENCE_MS = { min: 300, max: 1500 };
/** The end of stderr may arrive this much later than the end of stdout. A login script may also have discarded it. */
const STDERR_DELAY_MS = 1500;
const EXIT_CODE_BYTES = 3;

/** Resolves to undefined if the line must be run in a session of its own instead. */
type RunLine = (line: string, options: ProcessOptions) => Promise<ProcessResult | undefined>;

/** Returns a function that takes the chunks of a stream, and calls `onData` and `onSeparator` in their order. */
const splitAt = (separator: string, onData: (data: Buffer) => void, onSeparator: () => void) => {
  let rest: Buffer = Buffer.alloc(0);
  return (chunk: Buffer): void => {
    rest = Buffer.concat([rest, chunk]);
    for (let index = rest.indexOf(separator); index >= 0; index = rest.indexOf(separator)) {
      onData(rest.subarray(0, index));
      rest = rest.subarray(index + separator.length);
      onSeparator();
    }
    // The chunk may end within a separator, whose first character occurs only once in it.
    const start = rest.indexOf(separator.charAt(0), Math.max(0, rest.length - separator.length + 1));
    const completeBytes = start < 0 ? rest.length : start;
    onData(rest.subarray(0, completeBytes));
    rest = rest.subarray(completeBytes);
  };
};

/** Gathers the answer to one line. Only the first call of `settle` has an effect. */
const createRequest = ({ maxBytes, clock, signal }: ProcessOptions) => {
  const startedAt = clock.monotonic();
  const { promise: result, resolve } = Promise.withResolvers<ProcessResult | undefined>();
  const output = createOutputBuffer(maxBytes);
  const code = createOutputBuffer(EXIT_CODE_BYTES);
  const errors = createOutputBuffer(STDERR_KEPT_CHARS);
  let isSettled = false;
  const cancel = (): void => settle('cancelled');
  const settle = (end: ProcessResult['end'] | undefined): void => {
    if (isSettled) return;
    isSettled = true;
    signal?.removeEventListener('abort', cancel);
    resolve(
      end && {
        exitCode: Number(code.text()),
        stdout: output.text(),
        stderr: sanitiseBlock(errors.text(), STDERR_KEPT_CHARS),
        truncated: output.full(),
        end,
        reason: '',
        durationMs: clock.monotonic() - startedAt,
      },
    );
  };
  signal?.addEventListener('abort', cancel, { once: true });
  if (signal?.aborted) cancel();
  return { result, output, code, errors, settle, clock };
};

type Request = ReturnType<typeof createRequest> & { endDeadline: CancelTimer };

/** Wraps a running `SHARED_SHELL`. `onLost` is called if it ends by itself, and `onUnfit` if it has no stderr. */
const createSession = (shell: OpenProcess, onLost: () => void, onUnfit: () => void) => {
  const separator = `~${randomUUID()}`;
  /** The requests whose stdout, or whose stderr, has not ended yet. The node runs the first of `unanswered`. */
  const unanswered: Request[] = [];
  const awaitingErrors: Request[] = [];
  /** What stdout has next. */
  let part: 'output' | 'code' = 'output';
  let status: 'ready' | 'stalled' | 'closed' = 'ready';
  /** When the running command began, monotonic ms, and the longest duration among the recent ones. */
  let beganMs = 0;
  let slowestMs = PATIENCE_MS.max;
  let cancelPatience: CancelTimer | undefined;

  const close = (): void => {
    status = 'closed';
    cancelPatience?.();
    shell.close();
    for (const request of unanswered.splice(0)) {
      request.endDeadline();
      request.settle(undefined);
    }
  };
  const watchRunningCommand = ({ clock }: Request): void => {
    beganMs = clock.monotonic();
    const patienceMs = Math.min(PATIENCE_MS.max, Math.max(PATIENCE_MS.min, 2 * slowestMs));
    cancelPatience = afterActiveMs(patienceMs, () => {
      status = 'stalled';
      // The shell may still run these lines later, and their answers are then dropped.
      for (const request of unanswered.slice(1)) request.settle(undefined);
    });
  };
  /** Without the ends of stderr, no later error could be assigned to its command, so the shell is then given up. */
  const awaitErrors = (request: Request): void => {
    request.endDeadline = afterActiveMs(STDERR_DELAY_MS, () => {
      request.settle('exited');
      if (status !== 'closed') onUnfit();
      close();
    });
  };
  const endOutput = (): void => {
    const request = unanswered.shift();
    if (request === undefined) return;
    request.endDeadline();
    cancelPatience?.();
    status = 'ready';
    slowestMs = Math.max(request.clock.monotonic() - beganMs, 0.75 * slowestMs);
    // Pausing the stream stops the node from sending more between two requests.
    if (unanswered[0]) watchRunningCommand(unanswered[0]);
    else shell.stdout.pause();
    if (awaitingErrors.includes(request)) awaitErrors(request);
    else request.settle('exited');
  };
  const onOutputSeparator = (): void => {
    part = part === 'output' ? 'code' : 'output';
    if (part === 'output') endOutput();
  };
  const onErrorSeparator = (): void => {
    const request = awaitingErrors.shift();
    if (request === undefined || unanswered.includes(request)) return;
    request.endDeadline();
    request.settle('exited');
  };

  shell.stdout.on(
    'data',
    splitAt(separator, (data) => unanswered[0]?.[part].take(data), onOutputSeparator),
  );
  shell.stderr.on(
    'data',
    splitAt(separator, (data) => awaitingErrors[0]?.errors.take(data), onErrorSeparator),
  );
  void shell.ended.then(() => {
    if (status !== 'closed') onLost();
    close();
  });
  shell.stdin.write(`${separator}\n`);

  const run: RunLine = async (line, options) => {
    if (status === 'stalled') return undefined;
    // The deadline outlasts a cancellation, because a command that hangs would block the shell for good.
    const startDeadline = (): CancelTimer =>
      afterActiveMs(options.timeoutMs, () => {
        request.settle('timeout');
        if (request === unanswered[0]) close();
        else request.endDeadline = startDeadline();
      });
    const request: Request = { ...createRequest(options), endDeadline: startDeadline() };
    awaitingErrors.push(request);
    if (unanswered.push(request) === 1) watchRunningCommand(request);
    shell.stdout.resume();
    shell.stdin.write(`${line}\n`);
    return request.result;
  };
  return { run, isClosed: () => status === 'closed' };
};

/** `start` runs a shell line on the node and leaves it running. */
export const createSharedShell = (start: (line: string) => OpenProcess): RunLine => {
  let session: ReturnType<typeof createSession> | undefined;
  /** The node does not allow the shell, for example because of a forced command. */
  let isRefused = false;
  let hasWorked = false;
  const onLost = (): void => {
    isRefused ||= !hasWorked;
  };
  const onUnfit = (): void => {
    isRefused = true;
  };
  return async (line, options) => {
    if (isRefused || line.includes('\n')) return undefined;
    if (session === undefined || session.isClosed())
      session = createSession(start(SHARED_SHELL), onLost, onUnfit);
    const result = await session.run(line, options);
    hasWorked ||= result?.end === 'exited';
    return result;
  };
};
