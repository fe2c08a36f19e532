/** Finds the command, parses the arguments with meow, and converts the values to their types. */
import { nearestName } from '../../config/topology/names.ts';
import { commandFor, isVerb } from '../../model/actions/verbs.ts';
import { type Command, refusal } from '../command.ts';
import { checkArguments, seeHelp, tokenise, withNegativeValuesAttached } from './check-arguments.ts';
import { type Flag, type Flags, globalFlags, InvalidValue, nodeArguments, type ValueType } from './flags.ts';
import { COMMANDS, type CommandName, isCommand, loadCommand } from './list.ts';

export type Invocation = {
  readonly name: CommandName;
  readonly command: Command;
  /** False if the console opens because no command was named. */
  readonly isNamed: boolean;
  /** The typed values of the flags that were given. With --help or --version, only that one. */
  readonly flags: Readonly<Record<string, unknown>>;
  readonly args: readonly unknown[];
};

export const usageLine = (name: CommandName, { args }: Command): string =>
  `plasmatop ${name === 'watch' ? '[watch]' : name}${args ? ` ${args.usage}` : ''}`;

/** Returns the global flags, except those that the command excludes with `without`. */
export const commonFlags = ({ without = [] }: Command): Flags =>
  Object.fromEntries(Object.entries(globalFlags).filter(([name]) => !without.some((one) => one === name)));

export const allFlags = (command: Command): Flags => ({ ...commonFlags(command), ...command.flags });

type Located = {
  readonly name: CommandName;
  readonly command: Command;
  /** The index of the first argument, which should be the command's name; undefined if there is none. */
  readonly at: number | undefined;
};

/**
 * Finds and loads the command: the first argument that is neither a flag nor a flag's value. Flags may stand before it,
 * and only the command knows which of them take a value, so each argument that names a command is tried.
 */
export const locateCommand = async (argv: readonly string[]): Promise<Located> => {
  for (const [at, name] of argv.entries()) {
    if (!isCommand(name)) continue;
    const command = await loadCommand(name);
    const flags = { ...globalFlags, ...command.flags };
    const first = tokenise(argv, flags).find(
      (token) => token.kind !== 'option' || !Object.hasOwn(flags, token.name),
    );
    if (first?.index === at) return { name, command, at };
  }
  const watch = await loadCommand('watch');
  const firstPositional = (flags: Flags) =>
    tokenise(argv, flags).find(({ kind }) => kind === 'positional')?.index;
  if (firstPositional(allFlags(watch)) === undefined) return { name: 'watch', command: watch, at: undefined };
  // The first positional argument is a node or a mistake. The flags of all commands are needed to skip their values.
  const all = await Promise.all(COMMANDS.map(loadCommand));
  const at = firstPositional(Object.assign({}, ...all.map(({ flags }) => flags), allFlags(watch)));
  const name = at === undefined ? '' : (argv[at] ?? '');
  // A command may follow a flag that it does not accept.
  return isCommand(name)
    ? { name, command: await loadCommand(name), at }
    : { name: 'watch', command: watch, at };
};

/** Other tools run a command on a host with these words. */
const SHELL_WORDS = ['exec', 'ssh', 'shell'];

/** Throws a `Refusal` if the argument looks like a mistyped command. Names with digits or dots count as nodes. */
const refuseMistyped = (argument: string): void => {
  if (SHELL_WORDS.includes(argument))
    throw refusal(
      `there is no command ${argument}`,
      `To run a command on nodes, use plasmatop run. If it is a node: plasmatop watch ${argument}`,
    );
  if (isVerb(argument)) throw refusal(`there is no command ${argument}`, `Use ${commandFor(argument)}`);
  const near = /^[a-z-]*$/iu.test(argument) && nearestName(argument, COMMANDS);
  if (near)
    throw refusal(
      `unknown command "${argument}"`,
      `Did you mean ${near}? If it is a node: plasmatop watch ${argument}`,
    );
};

/** Converts a value or throws a `Refusal`. `flag` is the prefix for the error message: "--timeout ". */
const readValue = (type: ValueType<unknown>, typed: string, flag = ''): unknown => {
  const value = type.read(typed);
  if (value instanceof InvalidValue)
    throw refusal(`${flag}${typed || '""'} is not ${value.what}`, value.remedy);
  return value;
};

/** Returns meow's name for a flag: in camel case, and without `no-`, because `--no-color` becomes `color: false`. */
const meowName = (name: string): string =>
  name.replace(/^no-/u, '').replace(/-(.)/gu, (_, letter: string) => letter.toUpperCase());

/**
 * Every flag with a value is declared as a list. meow then returns a repeated flag instead of throwing, and, if unknown
 * flags are not allowed, accepts the dash of `--out -` as a value.
 */
const meowFlag = ({ type, short }: Flag) => ({
  ...(type ? ({ type: 'string', isMultiple: true } as const) : ({ type: 'boolean' } as const)),
  ...(short && { shortFlag: short }),
});

type ParsedArguments = {
  readonly flags: Readonly<Record<string, unknown>>;
  readonly input: readonly string[];
};

/** Parses arguments that have passed `checkArguments`. At an unknown flag, meow would exit the process. */
const parseWithMeow = async (argv: readonly string[], flags: Flags): Promise<ParsedArguments> => {
  const { default: meow } = await import('meow');
  // meow sets process.title, which would erase the arguments that `ps` shows. Deleting Node's property prevents that.
  const { title } = process;
  Reflect.deleteProperty(process, 'title');
  const parsed = meow({
    importMeta: import.meta,
    // The single executable has no package.json that meow could find.
    pkg: {},
    argv,
    autoHelp: false,
    autoVersion: false,
    allowUnknownFlags: false,
    booleanDefault: undefined,
    flags: Object.fromEntries(Object.entries(flags).map(([name, flag]) => [meowName(name), meowFlag(flag)])),
  });
  process.title = title;
  return parsed;
};

/** Converts meow's value of one flag. Returns undefined if the flag was not given. */
const convertFlag = (name: string, { type, many }: Flag, rawValue: unknown): unknown => {
  if (rawValue === undefined) return undefined;
  if (type === undefined) return name.startsWith('no-') ? !rawValue : rawValue;
  const texts = [rawValue].flat().map(String);
  if (texts.length === 0) return undefined;
  if (texts.length > 1 && !many) throw refusal(`--${name} is given twice`, 'Remove one of them.');
  const values = texts.map((text) => readValue(type, text, `--${name} `));
  return many ? values : values[0];
};

const convertFlags = (flags: Flags, parsed: ParsedArguments): Invocation['flags'] =>
  Object.fromEntries(
    Object.entries(flags)
      .map(([name, flag]) => [name, convertFlag(name, flag, parsed.flags[meowName(name)])])
      .filter(([, value]) => value !== undefined),
  );

const misplacedCommand = (name: CommandName) => refusal(`the command ${name} must come first`, seeHelp(name));

/** Returns the positional arguments after the command's name. Refuses a misplaced command and surplus arguments. */
const positionalsOf = (
  { name, command, isNamed }: Invocation,
  { input }: ParsedArguments,
): readonly string[] => {
  if (isNamed && input[0] !== name) throw misplacedCommand(name);
  const lateCommand = isNamed ? undefined : input.find(isCommand);
  if (lateCommand !== undefined) throw misplacedCommand(lateCommand);
  const positionals = isNamed ? input.slice(1) : input;
  const surplus = positionals[command.args ? 1 : 0];
  if (surplus !== undefined && !command.args?.many)
    throw refusal(
      `"${surplus}" is one argument too many`,
      `Usage: ${usageLine(name, command)}. ${seeHelp(name)}`,
    );
  return positionals;
};

/** Adds the converted flags and arguments. Arguments that name nodes are appended to `--nodes`. */
const withValues = (invocation: Invocation, parsed: ParsedArguments): Invocation => {
  const positionals = positionalsOf(invocation, parsed);
  const flags = convertFlags(allFlags(invocation.command), parsed);
  const expected = invocation.command.args;
  if (expected === undefined || positionals.length === 0) return { ...invocation, flags };
  // Commands that take nodes as arguments all use this one definition object.
  if (expected === nodeArguments) {
    const nodes = [flags.nodes ?? [], positionals].flat().join(',');
    return { ...invocation, flags: { ...flags, nodes } };
  }
  const { type, first: firstType = type } = expected;
  const args = positionals.map((text, index) => readValue(index === 0 ? firstType : type, text));
  return { ...invocation, flags, args };
};

/** Parses the arguments after the program's name. Rejects with a `Refusal`. */
export const parseCommandLine = async (argv: readonly string[]): Promise<Invocation> => {
  const { name, command, at } = await locateCommand(argv);
  const first = at === undefined ? undefined : argv[at];
  // `plasmatop help status` is an alias of `plasmatop --help status`.
  if (first === 'help' || first === 'version')
    return parseCommandLine([`--${first}`, ...argv.filter((_, index) => index !== at)]);
  const isNamed = first === name;
  if (first !== undefined && !isNamed) refuseMistyped(first);
  const invocation = { name, command, isNamed, flags: {}, args: [] };
  // meow takes 20 ms to load, which a command without arguments can save.
  if (argv.length === (isNamed ? 1 : 0)) return invocation;

  const flags = allFlags(command);
  checkArguments(argv, flags, name);
  const parsed = await parseWithMeow(withNegativeValuesAttached(argv, flags), flags);
  if (parsed.flags.version) return { ...invocation, flags: { version: true } };
  if (parsed.flags.help) return { ...invocation, flags: { help: true } };
  return withValues(invocation, parsed);
};
