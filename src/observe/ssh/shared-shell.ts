/** Runs a node's short commands in one persistent shell, because a new session costs more than most of them do. */

import { afterActiveMs } from '../../lib/active-time.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { OpenProcess } from './process.ts';
import { createOutputBuffer, type ProcessOptions, type ProcessResult, STDERR_KEPT_CHARS } from './process.ts';
import { waitAtMost } from './wait.ts';

/** Marks the end of each answer, on a line of its own with the exit code. */
export const COMMAND_END_MARKER = 'plasmatop:over';
const ENDS_WITH_MARKER = new RegExp(`\\n${COMMAND_END_MARKER} (\\d{1,3})\\n$`, 'u');
const TAIL_CHARS = COMMAND_END_MARKER.length + 6;

/** A command waits this long for the commands before it, and then gets its own session. */
const QUEUE_WAIT_MS = 300;

export const SHARED_SHELL = remoteCommand([
  'sh',
  '-c',
  `while read -r line; do eval "$line" </dev/null; code=$?; echo; echo ${COMMAND_END_MARKER} $code; done`,
]);

type RunLine = (line: string, options: ProcessOptions) => Promise<ProcessResult | undefined>;

/**
 * Wraps a running `SHARED_SHELL` in a function that runs one line at a time. The returned function resolves to
 * undefined when the session ended before a complete answer. The session is closed after any result other than an
 * answer.
 */
const createSession = ({ stdin, stdout, stderr, ended, close }: OpenProcess): RunLine => {
  /**
   * Ends the wait for the current answer. There is one listener on `ended` for all answers, because a session may last
   * for months.
   */
  let settle: ((end: ProcessResult['end'] | undefined) => void) | undefined;
  let hasEnded = false;
  void ended.then(() => {
    hasEnded = true;
    settle?.(undefined);
  });
  return (line, { timeoutMs, maxBytes, clock, signal }) =>
    new Promise((resolve) => {
      if (hasEnded) return resolve(undefined);
      const startedAt = clock.monotonic();
      const output = createOutputBuffer(maxBytes);
      const errorOutput = createOutputBuffer(STDERR_KEPT_CHARS);
      let tail = '';
      const onOutput = (chunk: Buffer): void => {
        output.take(chunk);
        tail = (tail + chunk.subarray(-TAIL_CHARS).toString('latin1')).slice(-TAIL_CHARS);
        const settleOfThisCommand = settle;
        // Text that was printed on stderr just before may be read in the same turn of the event loop.
        if (ENDS_WITH_MARKER.test(tail))
          setImmediate(() => {
            if (settle === settleOfThisCommand) settle?.('exited');
          });
      };
      const cancel = (): void => settle?.('cancelled');
      const endDeadline = afterActiveMs(timeoutMs, () => settle?.('timeout'));
      settle = (end) => {
        settle = undefined;
        endDeadline();
        signal?.removeEventListener('abort', cancel);
        stderr.off('data', errorOutput.take);
        // Pausing the stream stops the node from sending more between two requests.
        stdout.off('data', onOutput).pause();
        // The late remainder of this answer would be mistaken for the next answer.
        if (end !== 'exited') close();
        resolve(
          end && {
            exitCode: Number(ENDS_WITH_MARKER.exec(tail)?.[1] ?? 0),
            stdout: output.text().replace(ENDS_WITH_MARKER, ''),
            stderr: sanitiseBlock(errorOutput.text(), STDERR_KEPT_CHARS),
            truncated: output.full(),
            end,
            reason: '',
            durationMs: clock.monotonic() - startedAt,
          },
        );
      };
      if (signal?.aborted) return cancel();
      signal?.addEventListener('abort', cancel, { once: true });
      stderr.on('data', errorOutput.take);
      stdout.on('data', onOutput).resume();
      stdin.write(`${line}\n`);
    });
};

/**
 * `start` runs a shell line on the node and leaves it running. The returned function resolves to undefined if the line
 * cannot use the shared shell; the caller must then run it in a session of its own.
 */
export const createSharedShell = (start: (line: string) => OpenProcess): RunLine => {
  let session: RunLine | undefined;
  let runningCommand: Promise<void> | undefined;
  /** The node does not allow the shell, for example because of a forced command. */
  let isRefused = false;
  let hasResponded = false;
  return async (line, options) => {
    const untilMs = options.clock.activeMs() + QUEUE_WAIT_MS;
    while (runningCommand !== undefined) {
      const waited = await waitAtMost(runningCommand, untilMs - options.clock.activeMs(), options.signal);
      if (waited.kind !== 'value') return undefined;
    }
    if (isRefused || line.includes('\n')) return undefined;
    const completion = Promise.withResolvers<void>();
    runningCommand = completion.promise;
    try {
      session ??= createSession(start(SHARED_SHELL));
      const result = await session(line, options);
      if (result?.end !== 'exited') session = undefined;
      hasResponded ||= result?.end === 'exited';
      isRefused = result === undefined && !hasResponded;
      return result;
    } finally {
      runningCommand = undefined;
      completion.resolve();
    }
  };
};
