/** Runs the command that the arguments name and returns its exit code. Signals, streams and the exit are passed in. */

import { resolve } from 'node:path';
import { collectFailedWrites } from '../lib/full-disk.ts';
import { withClusterFlags } from '../model/text/shell-quote.ts';
import { type Command, type CommandContext, clusterFlagsOf, exitCode, Refusal } from './command.ts';
import { type Invocation, parseCommandLine } from './command-line/parse.ts';
import { watchUnreadableData } from './unreadable-data.ts';

/** The parts of the process that the command line may use. */
export type ProcessAccess = Pick<CommandContext, 'env' | 'cwd' | 'home' | 'stdout' | 'stderr'> & {
  readonly version: string;
  /** Called when a command starts, but not for help, the version or wrong usage. */
  readonly begin: (command: Command) => Omit<CommandContext, 'flags' | 'args' | 'unreadable'>;
};

/** Returns the exit code of `run`, or prints its `Refusal`. `flags` are added to the commands that it suggests. */
const catchRefusal = async (
  access: ProcessAccess,
  run: () => Promise<number>,
  flags = '',
): Promise<number> => {
  try {
    return await run();
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    if (error.message !== '') access.stderr.write(`${withClusterFlags(error.message, flags)}\n`);
    return error.exitCode;
  }
};

const runCommand = async (
  { name, command, flags, args }: Invocation,
  access: ProcessAccess,
): Promise<number> => {
  const { takesFleet } = command;
  using unreadable = watchUnreadableData(access.stderr);
  const context = { ...access.begin(command), flags, args, takesFleet, unreadable } as CommandContext;
  const file = context.flags['debug-log'];
  const run = async (): Promise<number> => {
    using failedWrites = collectFailedWrites();
    const code = await catchRefusal(access, () => command.run(context), clusterFlagsOf(context));
    const [failure] = failedWrites.failures.values();
    if (failure !== undefined)
      access.stderr.write(
        `plasmatop: this host's disk is full, so files in ${failure.folder} were not saved\n`,
      );
    unreadable.print();
    // Any other code, such as the verdict of `status`, says more.
    return code === exitCode.ok && unreadable.list().length > 0 ? exitCode.noInput : code;
  };
  if (file === undefined) return await run();
  const { withDebugLog } = await import('./debug-log.ts');
  const log = { file: resolve(context.cwd, file), now: () => context.clock.now() };
  return await withDebugLog(log, { command: name, version: access.version }, run);
};

const dispatch = async (args: readonly string[], access: ProcessAccess): Promise<number> => {
  const print = (text: string): number => {
    access.stdout.write(text);
    return exitCode.ok;
  };
  const printVersion = (): number => print(`plasmatop ${access.version}\n`);
  const loadHelp = () => import('./command-line/help.ts');

  const [first, ...rest] = args;
  if (first === '__complete') {
    return print(await (await import('./command-line/complete.ts')).completionLines(rest, access));
  }
  // These flags are handled before the parser, which would have to load the console's module.
  if (rest.length === 0 && (first === '--version' || first === '-V')) return printVersion();
  if (rest.length === 0 && (first === '--help' || first === '-h'))
    return print((await loadHelp()).programHelp());

  const invocation = await parseCommandLine(args);
  const { name, command, isNamed, flags } = invocation;
  if (flags.version) return printVersion();
  if (!flags.help) return runCommand(invocation, access);
  const { commandHelp, programHelp } = await loadHelp();
  return print(isNamed ? commandHelp(name, command) : programHelp());
};

/** Runs the command that `args` name, and resolves with its exit code. `args` excludes the program's name. */
export const runArgs = (args: readonly string[], access: ProcessAccess): Promise<number> =>
  catchRefusal(access, () => dispatch(args, access));
