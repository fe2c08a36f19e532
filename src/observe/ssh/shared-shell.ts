/**
 * Runs a node's short commands in one persistent shell, because a new session costs more than most of them do. A command
 * is sent without waiting for the answers to earlier ones, so all that are due together take one round trip.
 */

import { randomUUID } from 'node:crypto';
import type { CancelTimer } from '../../lib/clock.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { OpenProcess } from './process.ts';
import { createOutputBuffer, type ProcessOptions, type ProcessResult, STDERR_KEPT_CHARS } from './process.ts';

/**
 * The first line of the input has two random separators, which no log line can imitate. One encloses the exit code that
 * ends the stdout of each command, and the other ends its stderr.
 */
export const SHARED_SHELL = remoteCommand([
  'sh',
  '-c',
  'read -r out err; while read -r line; do eval "$line" </dev/null; code=$?; printf %s "$err" >&2; printf %s "$out$code$out"; done',
]);

/**
 * How long a command may hold up the later ones before they get sessions of their own, ms. The limit is twice as long as
 * the slowest recent command took, because on a busy node more sessions would only add to the load.
 */
const PATIENCE_MS = { min: 300, max: 1500 };
/** A command waits for all those before it at most for this share of its timeout. */
const WAIT_SHARE = 1 / 3;
/** The end of stderr may arrive this much later than the end of stdout, ms. */
const STDERR_DELAY_MS = 1500;
const EXIT_CODE = /^\d{1,3}$/u;
const EXIT_CODE_BYTES = 4;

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
  const timers: CancelTimer[] = [];
  const cancel = (): void => settle('cancelled');
  const settle = (end: ProcessResult['end'] | undefined): void => {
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
  return {
    result,
    output,
    code,
    errors,
    clock,
    /** The timers outlast a cancellation, because a command that hangs would otherwise block the shell for good. */
    after: (ms: number, onTime: () => void): void => void timers.push(clock.afterActiveMs(ms, onTime)),
    /** Settles the request, and ends its timers. */
    finish: (end: ProcessResult['end'] | undefined): void => {
      for (const cancelTimer of timers.splice(0)) cancelTimer();
      settle(end);
    },
  };
};

type Request = ReturnType<typeof createRequest>;

/**
 * Wraps a running `SHARED_SHELL`. `onLost` is called if it ends by itself, and `onUnfit` if its answers do not have the
 * expected form, as when a login script redirects stderr.
 */
const createSession = (shell: OpenProcess, onLost: () => void, onUnfit: () => void) => {
  const separators = { output: `~${randomUUID()}`, errors: `~${randomUUID()}` };
  /** The requests whose stdout, or whose stderr, has not ended yet. The node runs the first of `unanswered`. */
  let unanswered: Request[] = [];
  let awaitingErrors: Request[] = [];
  /** What stdout has next. */
  let part: 'output' | 'code' = 'output';
  /** A `stalled` shell takes no line until it answers. A `retiring` one has lines that it should no longer run. */
  let status: 'ready' | 'stalled' | 'retiring' | 'closed' = 'ready';
  /** When the running command began, monotonic ms, and the longest duration among the recent ones. */
  let beganMs = 0;
  let slowestMs = PATIENCE_MS.max;

  const close = (): void => {
    status = 'closed';
    shell.close();
    for (const request of [...unanswered.splice(0), ...awaitingErrors.splice(0)]) request.finish(undefined);
  };
  const giveUp = (): void => {
    onUnfit();
    close();
  };
  /** Sends the lines behind the running one to sessions of their own. */
  const releaseWaiting = (): void => {
    const waiting = unanswered.slice(1);
    unanswered = unanswered.slice(0, 1);
    awaitingErrors = awaitingErrors.filter((request) => !waiting.includes(request));
    for (const request of waiting) request.finish(undefined);
    if (waiting.length > 0) status = 'retiring';
    else if (status === 'ready') status = 'stalled';
  };
  const watchRunningCommand = (request: Request): void => {
    beganMs = request.clock.monotonic();
    const patienceMs = Math.min(PATIENCE_MS.max, Math.max(PATIENCE_MS.min, 2 * slowestMs));
    request.after(patienceMs, () => request === unanswered[0] && releaseWaiting());
  };
  const finishIfComplete = (request: Request | undefined): void => {
    if (request === undefined || unanswered.includes(request) || awaitingErrors.includes(request)) return;
    request.finish('exited');
    if (status === 'retiring' && unanswered.length + awaitingErrors.length === 0) close();
  };
  const endOutput = (request: Request): void => {
    unanswered.shift();
    if (status === 'stalled') status = 'ready';
    slowestMs = Math.max(request.clock.monotonic() - beganMs, 0.75 * slowestMs);
    // Pausing the stream stops the node from flooding it between two requests.
    if (unanswered[0]) watchRunningCommand(unanswered[0]);
    else shell.stdout.pause();
    request.after(STDERR_DELAY_MS, giveUp);
    finishIfComplete(request);
  };
  const onOutputSeparator = (): void => {
    const [request] = unanswered;
    part = part === 'output' ? 'code' : 'output';
    if (part === 'code' || request === undefined) return;
    if (EXIT_CODE.test(request.code.text())) endOutput(request);
    else giveUp();
  };

  const onOutput = (data: Buffer) => unanswered[0]?.[part].take(data);
  const onErrors = (data: Buffer) => awaitingErrors[0]?.errors.take(data);
  shell.stdout.on('data', splitAt(separators.output, onOutput, onOutputSeparator));
  shell.stderr.on(
    'data',
    splitAt(separators.errors, onErrors, () => finishIfComplete(awaitingErrors.shift())),
  );
  void shell.ended.then(() => {
    if (status !== 'closed') onLost();
    close();
  });
  shell.stdin.write(`${separators.output} ${separators.errors}\n`);

  const run: RunLine = async (line, options) => {
    if (status !== 'ready') return undefined;
    const request = createRequest(options);
    request.after(options.timeoutMs, () => {
      request.finish('timeout');
      close();
    });
    awaitingErrors.push(request);
    if (unanswered.push(request) === 1) watchRunningCommand(request);
    else
      request.after(
        options.timeoutMs * WAIT_SHARE,
        () => unanswered.indexOf(request) > 0 && releaseWaiting(),
      );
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
