/** Runs commands that read from a node, so that their callers need not pass on the connection, deadline and signal. */
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { RunOptions, RunResult, SshConnection } from '../ssh/types.ts';
import { type BlindSpotReason, blindSpotsInResult } from './blind-spots.ts';
import { type Command, type Lines, linesOf, type Parts, parseParts, partsLine } from './parts.ts';

const TIMEOUT_MS = 8000;

export type ShellOptions = Partial<RunOptions>;
export type NodeShell = ReturnType<typeof shellOn>;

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
    const limits = { timeoutMs: TIMEOUT_MS, ...defaults, ...options };
    const isLine = typeof command === 'string';
    const result = await (isLine ? connection.runLine(command, limits) : connection.run(command, limits));
    onBlindSpots?.(blindSpotsInResult(isLine ? command : remoteCommand(command), result));
    return result;
  };
  return {
    run,
    state: () => connection.state(),
    signal: defaults.signal ?? new AbortController().signal,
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
