/**
 * Runs the same few lines on a node repeatedly within one session, because a new ssh process each time costs more than
 * the command itself.
 */

import { afterServed } from '../../lib/served.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { OpenProcess } from './run.ts';
import { createCollector, type ProcessOptions, type ProcessResult, STDERR_KEPT_CHARS } from './run.ts';

/** Marks the end of each answer, on a line of its own. */
const OVER = 'plasmatop:over';
const ENDS_WITH_OVER = new RegExp(`\\n${OVER}\\n$`, 'u');
const TAIL_CHARS = OVER.length + 2;

/** How many lines a session knows: more come up when what they ask about has changed. */
const LINES_KEPT = 6;

/** A shell loop that runs the line whose number it reads. */
const repeatedLines = (lines: readonly string[]): string => {
  const cases = lines.map((line, index) => `${index}) ${line};; `).join('');
  return remoteCommand([
    'sh',
    '-c',
    `while read -r line; do case $line in ${cases}esac </dev/null; echo; echo ${OVER}; done`,
  ]);
};

type Session = {
  readonly lines: readonly string[];
  /**
   * Resolves to undefined when the session ended before a complete answer. The session is closed after any result other
   * than an answer.
   */
  readonly ask: (line: string, options: ProcessOptions) => Promise<ProcessResult | undefined>;
  readonly close: () => void;
};

const createSession = (
  lines: readonly string[],
  { stdin, stdout, stderr, ended, close }: OpenProcess,
): Session => {
  /**
   * Ends the wait for the current answer. There is one listener on `ended` for all answers, because a session may last
   * for months.
   */
  let settle: ((end: ProcessResult['end'] | undefined) => void) | undefined;
  let isOver = false;
  void ended.then(() => {
    isOver = true;
    settle?.(undefined);
  });
  const ask: Session['ask'] = (line, { timeoutMs, maxBytes, clock, signal }) =>
    new Promise((resolve) => {
      if (isOver) {
        resolve(undefined);
        return;
      }
      const startedAt = clock.monotonic();
      const out = createCollector(maxBytes);
      const err = createCollector(STDERR_KEPT_CHARS);
      let tail = '';
      const take = (chunk: Buffer): void => {
        out.take(chunk);
        tail = (tail + chunk.subarray(-TAIL_CHARS).toString('latin1')).slice(-TAIL_CHARS);
        if (ENDS_WITH_OVER.test(tail)) settle?.('exited');
      };
      const cancel = (): void => settle?.('cancelled');
      const endDeadline = afterServed(timeoutMs, () => settle?.('timeout'));
      settle = (end) => {
        settle = undefined;
        endDeadline();
        signal?.removeEventListener('abort', cancel);
        stderr.off('data', err.take);
        // Pausing the stream stops the node from sending more between two requests.
        stdout.off('data', take).pause();
        // A late rest of this answer would be mistaken for the next one.
        if (end !== 'exited') close();
        resolve(
          end && {
            exitCode: 0,
            stdout: out.text().replace(ENDS_WITH_OVER, ''),
            stderr: sanitiseBlock(err.text(), STDERR_KEPT_CHARS),
            truncated: out.full(),
            end,
            reason: '',
            durationMs: clock.monotonic() - startedAt,
          },
        );
      };
      // The signal may have been aborted while the session was being opened.
      if (signal?.aborted) {
        cancel();
        return;
      }
      signal?.addEventListener('abort', cancel, { once: true });
      stderr.on('data', err.take);
      stdout.on('data', take).resume();
      stdin.write(`${lines.indexOf(line)}\n`);
    });
  return { lines, ask, close };
};

export type Repeater = {
  /** Resolves to undefined when the line cannot be run in this way. A new line takes a new session for all of them. */
  readonly run: (line: string, options: ProcessOptions) => Promise<ProcessResult | undefined>;
};

/** `start` runs a shell line on the node and leaves it running. */
export const createRepeater = (start: (line: string) => Promise<OpenProcess>): Repeater => {
  let session: Session | undefined;
  /** The newest first. */
  let lines: readonly string[] = [];
  let isBusy = false;
  /** The node does not allow the loop, for example because of a forced command. */
  let isRefused = false;
  return {
    run: async (line, options) => {
      if (isBusy || isRefused) return undefined;
      isBusy = true;
      try {
        const isFirst = !session?.lines.includes(line);
        if (isFirst) session?.close();
        if (session === undefined || isFirst) {
          lines = [line, ...lines.filter((other) => other !== line)].slice(0, LINES_KEPT);
          session = createSession(lines, await start(repeatedLines(lines)));
        }
        const ran = await session.ask(line, options);
        if (ran?.end !== 'exited') session = undefined;
        isRefused = ran === undefined && isFirst;
        return ran;
      } finally {
        isBusy = false;
      }
    },
  };
};
