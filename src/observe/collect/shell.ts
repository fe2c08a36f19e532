/**
 * Runs commands that read from a node, so that their callers need not pass on the connection, deadline and signal. A
 * table is the output of a command that several readers need, such as the list of sockets. The readers of one round
 * share one answer.
 */

import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { RunOptions, RunResult, SshConnection } from '../ssh/types.ts';
import { type BlindSpotReason, blindSpotsInResult } from './blind-spots.ts';
import { type Command, type Lines, linesOf, type Parts, parseParts, partsLine } from './parts.ts';

const TIMEOUT_MS = 8000;

/** The readers that ask for a table within this time, or before its answer has come, belong to one round, ms. */
const ROUND_MS = 250;

export type ShellOptions = Partial<RunOptions> & { readonly isTable?: boolean };
export type NodeShell = ReturnType<typeof shellOn>;

/** The options of a table's command. All its readers must use the same limits. */
export const TABLE = {
  isTable: true,
  isShared: true,
  timeoutMs: TIMEOUT_MS,
  maxBytes: 2 * 1024 ** 2,
} as const;

/** The options for a reading that must begin now, as the last one before an action must. */
export const FRESH_TABLE = { ...TABLE, isTable: false } as const;

/** The answers of the present round on each connection, by their shell lines. */
const tableAnswers = new WeakMap<object, Map<string, Promise<RunResult>>>();

const oncePerRound = async (key: object, line: string, send: () => Promise<RunResult>) => {
  const answers = tableAnswers.get(key) ?? new Map<string, Promise<RunResult>>();
  const earlierAnswer = answers.get(line);
  if (earlierAnswer !== undefined) {
    const result = await earlierAnswer;
    // Only the reader that has sent the command wanted to cancel it.
    return result.ok || result.failure.kind !== 'cancelled' ? result : send();
  }
  const answer = send();
  tableAnswers.set(key, answers.set(line, answer));
  setTimeout(() => void answer.then(() => answers.delete(line)), ROUND_MS).unref();
  return answer;
};

/**
 * Binds `connection` to the `defaults` of its commands; the timeout is 8 s unless they give another. `onBlindSpots` is
 * called after each command with its blind spots, usually an empty list. No method rejects.
 */
export const shellOn = (
  connection: Pick<SshConnection, 'run' | 'runLine' | 'state'>,
  defaults: ShellOptions = {},
  onBlindSpots?: (blindSpots: readonly BlindSpotReason[]) => void,
) => {
  /** Runs a command, whose arguments are quoted here, or a shell line that is already quoted. */
  const run = async (command: Command | string, options?: ShellOptions): Promise<RunResult> => {
    const { isTable, ...limits } = { timeoutMs: TIMEOUT_MS, ...defaults, ...options };
    const isLine = typeof command === 'string';
    const line = isLine ? command : remoteCommand(command);
    const send = () => (isLine ? connection.runLine(command, limits) : connection.run(command, limits));
    const result = await (isTable ? oncePerRound(connection.state, line, send) : send());
    onBlindSpots?.(blindSpotsInResult(line, result));
    return result;
  };
  return {
    run,
    /** The key for what is remembered of a connection. All its wrappers share this function. */
    key: connection.state as object,
    state: () => connection.state(),
    signal: defaults.signal ?? new AbortController().signal,
    /** Resolves with the unsanitised output, whatever the exit code is. The text is empty if ssh fails. */
    stdout: async (command: Command | string, options?: ShellOptions): Promise<string> => {
      const result = await run(command, options);
      return result.ok ? result.stdout : '';
    },
    /** Resolves with the unsanitised output; with undefined unless the command succeeded and its output is whole. */
    lines: async (command: Command | string, options?: ShellOptions): Promise<Lines | undefined> => {
      const result = await run(command, options);
      return result.ok && result.exitCode === 0 && !result.truncated ? linesOf(result.stdout) : undefined;
    },
    /**
     * Runs all parts in one line: see parts.ts. If ssh fails, the status is `not-run`, and the result has the reason.
     */
    parts: async <Commands extends Parts>(commands: Commands, options?: ShellOptions) => {
      const result = await run(partsLine(commands), options);
      return { ...parseParts(result.ok ? result.stdout : '', commands), result };
    },
    /** Reports a blind spot that only the parser can recognise, or with undefined that there is none. */
    reportBlindSpot: (blindSpot: BlindSpotReason | undefined): void =>
      onBlindSpots?.(blindSpot ? [blindSpot] : []),
  };
};
