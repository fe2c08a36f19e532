/** Runs a node's short commands in one persistent shell, because a new session costs more than most of them do. */

import { afterServed } from '../../lib/served.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { OpenProcess } from './run.ts';
import { createCollector, type ProcessOptions, type ProcessResult, STDERR_KEPT_CHARS } from './run.ts';
import { waitAtMost } from './wait.ts';

/** Marks the end of each answer, on a line of its own with the exit code. */
export const OVER = 'plasmatop:over';
const ENDS_WITH_OVER = new RegExp(`\\n${OVER} (\\d{1,3})\\n$`, 'u');
const TAIL_CHARS = OVER.length + 6;

/** A command waits this long for the commands before it, and then gets its own session. */
const TURN_MS = 300;

export const SHARED_SHELL = remoteCommand([
  ...['sh', '-c'],
  `while read -r line; do eval "$line" </dev/null; code=$?; echo; echo ${OVER} $code; done`,
]);

type RunLine = (line: string, options: ProcessOptions) => Promise<ProcessResult | undefined>;

/**
 * The returned function resolves to undefined when the session ended before a complete answer. The session is closed after
 * any result other than an answer.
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
      const output = createCollector(maxBytes);
      const errorOutput = createCollector(STDERR_KEPT_CHARS);
      let tail = '';
      const take = (chunk: Buffer): void => {
        output.take(chunk);
        tail = (tail + chunk.subarray(-TAIL_CHARS).toString('latin1')).slice(-TAIL_CHARS);
        const answered = settle;
        // Text that was printed on stderr just before may be read in the same turn of the event loop.
        if (ENDS_WITH_OVER.test(tail)) setImmediate(() => settle === answered && settle?.('exited'));
      };
      const cancel = (): void => settle?.('cancelled');
      const endDeadline = afterServed(timeoutMs, () => settle?.('timeout'));
      settle = (end) => {
        settle = undefined;
        endDeadline();
        signal?.removeEventListener('abort', cancel);
        stderr.off('data', errorOutput.take);
        // Pausing the stream stops the node from sending more between two requests.
        stdout.off('data', take).pause();
        // The late remainder of this answer would be mistaken for the next answer.
        if (end !== 'exited') close();
        resolve(
          end && {
            exitCode: Number(ENDS_WITH_OVER.exec(tail)?.[1] ?? 0),
            stdout: output.text().replace(ENDS_WITH_OVER, ''),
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
      stdout.on('data', take).resume();
      stdin.write(`${line}\n`);
    });
};

/**
 * `start` runs a shell line on the node and leaves it running. The returned function resolves to undefined if the line
 * cannot use the shared shell; the caller must then run it in a session of its own.
 */
export const createSharedShell = (start: (line: string) => OpenProcess): RunLine => {
  let session: RunLine | undefined;
  let busy: Promise<void> | undefined;
  /** The node does not allow the shell, for example because of a forced command. */
  let isRefused = false;
  let hasAnswered = false;
  return async (line, options) => {
    const untilMs = options.clock.served() + TURN_MS;
    while (busy !== undefined) {
      const waited = await waitAtMost(busy, untilMs - options.clock.served(), options.signal);
      if (waited.kind !== 'value') return undefined;
    }
    if (isRefused || line.includes('\n')) return undefined;
    const turn = Promise.withResolvers<void>();
    busy = turn.promise;
    try {
      session ??= createSession(start(SHARED_SHELL));
      const ran = await session(line, options);
      if (ran?.end !== 'exited') session = undefined;
      hasAnswered ||= ran?.end === 'exited';
      isRefused = ran === undefined && !hasAnswered;
      return ran;
    } finally {
      busy = undefined;
      turn.resolve();
    }
  };
};
