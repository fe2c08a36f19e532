/** Runs commands that read from a node, so that their callers need not pass on the connection, deadline and signal. */
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { Link, RunOptions, RunResult } from '../ssh/types.ts';
import { type Blindness, blindnessIn } from './blind-spots.ts';
import { type Command, type Lines, linesOf, type Parts, parseParts, partsLine } from './parts.ts';

const TIMEOUT_MS = 8000;

export type ShellOptions = Partial<RunOptions>;
export type NodeShell = ReturnType<typeof shellOn>;

/**
 * Binds `link` to the `defaults` of its commands; the timeout is 8 s unless they give another. `onBlindness` is called
 * after each command with its blind spots, usually an empty list. No method rejects.
 */
export const shellOn = (
  link: Pick<Link, 'run' | 'runLine' | 'state'>,
  defaults: ShellOptions = {},
  onBlindness?: (found: readonly Blindness[]) => void,
) => {
  /** Runs a command, whose arguments are quoted here, or a shell line that is already quoted. */
  const run = async (command: Command | string, options?: ShellOptions): Promise<RunResult> => {
    const limits = { timeoutMs: TIMEOUT_MS, ...defaults, ...options };
    const isLine = typeof command === 'string';
    const ran = await (isLine ? link.runLine(command, limits) : link.run(command, limits));
    onBlindness?.(blindnessIn(isLine ? command : remoteCommand(command), ran));
    return ran;
  };
  return {
    run,
    state: () => link.state(),
    signal: defaults.signal ?? new AbortController().signal,
    /** Resolves with the unsanitised output; with undefined unless the command succeeded and its output is whole. */
    lines: async (command: Command | string, options?: ShellOptions): Promise<Lines | undefined> => {
      const ran = await run(command, options);
      return ran.ok && ran.exitCode === 0 && !ran.truncated ? linesOf(ran.stdout) : undefined;
    },
    /** Runs all parts in one line: see parts.ts. If ssh fails, the status is `not-run` and `ran` has the reason. */
    parts: async <Asked extends Parts>(asked: Asked, options?: ShellOptions) => {
      const ran = await run(partsLine(asked), options);
      return { ...parseParts(ran.ok ? ran.stdout : '', asked), ran };
    },
    /** Reports a blind spot that only the parser can recognise, or with undefined that there is none. */
    cannotSee: (blindness: Blindness | undefined): void => onBlindness?.(blindness ? [blindness] : []),
  };
};
