/** Defines a command, the context that it gets in place of `process`, and the error with which it fails. */

import type { Environment } from '../config/paths.ts';
import type { Clock } from '../lib/clock.ts';
import { formatProblems, type Problem } from '../model/config-problem.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';
import { remoteCommand } from '../model/text/shell-quote.ts';
import type { Network } from '../observe/network.ts';
import type { Flags, FlagValues, globalFlags, Row, SharedFlags, ValueType } from './command-line/flags.ts';
import type { UnreadableData } from './unreadable-data.ts';

/** `CommandFlags`: the flags of the command. `Argument`: the type of its arguments. */
export type CommandContext<
  CommandFlags extends Flags = Record<never, never>,
  Argument = string,
> = Environment & {
  readonly flags: FlagValues<Omit<SharedFlags, keyof CommandFlags>> & FlagValues<CommandFlags>;
  readonly args: readonly Argument[];
  /** Copied from the command's definition. */
  readonly takesFleet?: true;
  /** The stored data that this command has failed to read. They are printed when it ends, and make it fail. */
  readonly unreadable: UnreadableData;
  readonly stdin: NodeJS.ReadStream;
  readonly stdout: NodeJS.WriteStream;
  readonly stderr: NodeJS.WriteStream;
  readonly clock: Clock;
  readonly random: () => number;
  /** Replaces ssh and the checks. If absent, the real ones are used. */
  readonly network?: Network;
  /** Set by the demo. The console calls it with the scenario that the operator has chosen, and then closes. */
  readonly onScenario?: (name: string) => void;
  /** The clusters to which the console can switch. `choose` returns why it cannot; otherwise the console closes. */
  readonly otherClusters?: {
    readonly names: readonly string[];
    readonly choose: (name: string) => string | undefined;
  };
  /** Aborted by the first SIGINT, SIGTERM or SIGHUP. */
  readonly stopped: AbortSignal;
  /**
   * Waits for `work` although the terminal or the pipe is gone. Resolves at once after a SIGINT or a second SIGTERM,
   * because somebody then wants the command to end now.
   */
  readonly finishBeforeExit: (work: Promise<unknown>) => Promise<void>;
  /** Passes uncaught errors to `handler`. Undefined restores the default, which prints the error and exits. */
  readonly setCrashHandler: (handler: ((error: unknown) => void) | undefined) => void;
  /** Passes the signals of Ctrl-C and Ctrl-\\ to `handler`. Undefined restores the default, which ends the command. */
  readonly setInterruptHandler: (handler: (() => void) | undefined) => void;
};

/** The flags with which another command reaches the same cluster, quoted for a shell. Empty if it needs none. */
export const clusterFlagsOf = ({ flags, env }: Pick<CommandContext, 'flags' | 'env'>): string => {
  const { config = env.PLASMATOP_CONFIG, topology, inventory, nodes } = flags;
  const args = Object.entries({ config, topology, inventory, nodes }).flatMap(([name, value]) => {
    // The --nodes of the demo is a number, and chooses no cluster.
    if (typeof value !== 'string' || value === '') return [];
    return value.startsWith('-') ? [`--${name}=${value}`] : [`--${name}`, value];
  });
  return remoteCommand(flags.insecure ? [...args, '--insecure'] : args);
};

/** Exit codes of sysexits.h where one fits. */
export const exitCode = {
  ok: 0,
  degraded: 1,
  down: 2,
  unknown: 3,
  /** `timeout` and `failed` are the results of `wait`. */
  timeout: 1,
  failed: 2,
  /** The action ran, but failed or left its target unhealthy. */
  notDone: 1,
  /** The plan of the action was refused, and nothing ran. */
  refused: 2,
  usage: 64,
  /** A file cannot be read. A command that succeeds without some of its stored data ends with this code, too. */
  noInput: 66,
  /** `metrics` cannot listen on its address, or `discover` can read no node. */
  unavailable: 69,
  /** A file exists already, or cannot be written. */
  cannotCreate: 73,
  /** Read-only, or the action was not confirmed. */
  noPermission: 77,
  config: 78,
} as const;

export type HelpSection = {
  readonly title: string;
  readonly rows: readonly Row[];
  /** A paragraph after the rows. */
  readonly after?: string;
};

/** The definition of a command, from which the parser, help, man page, docs/commands.md and completion are derived. */
type CommandSpec<CommandFlags extends Flags, Argument> = {
  /** The command's arguments; absent if it takes none. `usage`: `TARGET…`, `[FILE]`. */
  readonly args?: {
    readonly usage: string;
    /** The type of the first argument, if that is a subcommand. */
    readonly first?: ValueType<Argument>;
    readonly type: ValueType<Argument>;
    readonly many?: true;
  };
  readonly flags: CommandFlags;
  /** The global flags that this command does not accept. */
  readonly without?: readonly (keyof typeof globalFlags)[];
  readonly sections?: readonly HelpSection[];
  /** Shell command lines, and what each is for. A test parses each, and runs it against the demo. */
  readonly examples: readonly Row[];
  /** The meanings of the command's own exit codes. The help adds those of wrong usage and a wrong configuration. */
  readonly exits?: readonly Row[];
  /** Scripts rely on the exit code, so a closed pipe must end the command with 141 instead of 0. */
  readonly reportsByExitCode?: true;
  /** The command accepts a configuration whose nodes only Prometheus knows. */
  readonly takesFleet?: true;
  /** Resolves with the exit code, or rejects with a `Refusal`. */
  run(context: CommandContext<CommandFlags, Argument>): Promise<number>;
};

export type Command = Omit<CommandSpec<Flags, unknown>, 'run'> & {
  readonly run: (context: CommandContext) => Promise<number>;
};

/** Gives `run` the types of the command's own flags and arguments. The parser has read them by these types. */
export const defineCommand = <const CommandFlags extends Flags, Argument = string>(
  spec: CommandSpec<CommandFlags, Argument>,
): Command => spec as unknown as Command;

/** An expected failure of a command. The message is printed on stderr unchanged; it is empty if already reported. */
export class Refusal extends Error {
  readonly exitCode: number;

  constructor(text: string, code: number) {
    super(text);
    this.exitCode = code;
  }
}

/** Builds the error for a problem and its remedy. Both are sanitised, because they may quote input or a node. */
export const refusal = (message: string, remedy: string, code: number = exitCode.usage): Refusal => {
  const [cleanMessage, cleanRemedy] = [message, remedy].map((text) =>
    sanitiseLine(text, Number.POSITIVE_INFINITY),
  );
  return new Refusal(
    cleanRemedy === '' ? `plasmatop: ${cleanMessage}` : `plasmatop: ${cleanMessage}\n  ${cleanRemedy}`,
    code,
  );
};

/** Builds the error for an invalid configuration or topology. */
export const wrongConfig = (problems: readonly Problem[]): Refusal =>
  new Refusal(formatProblems(problems), exitCode.config);
