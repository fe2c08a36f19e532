/** Validates the command line, parses it with meow and converts the values. Errors suggest the nearest known name. */
import { parseArgs } from 'node:util';
import { nearestName } from '../../config/topology/names.ts';
import { commandFor, isVerb } from '../../model/actions/verbs.ts';
import { type Command, type Refusal, refusal } from '../command.ts';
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

/** Splits the arguments into flags and positional arguments, without validating them. */
export const tokenise = (argv: readonly string[], flags: Flags) => {
  const options = Object.entries(flags).map(([name, { type, short }]) => [
    name,
    { type: type ? 'string' : 'boolean', ...(short && { short }) },
  ]);
  return parseArgs({
    args: [...argv],
    options: Object.fromEntries(options),
    strict: false,
    tokens: true,
    allowPositionals: true,
  }).tokens;
};

type Located = {
  readonly name: CommandName;
  readonly command: Command;
  /** The index of the first argument, which should be the command's name; undefined if there is none. */
  readonly at: number | undefined;
};

/**
 * Finds and loads the command: the first word that is neither a flag nor a flag's value. Flags may stand before it, and
 * only the command knows which of them take a value, so each word that names a command is tried.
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
  const firstWord = (flags: Flags) => tokenise(argv, flags).find(({ kind }) => kind === 'positional')?.index;
  if (firstWord(allFlags(watch)) === undefined) return { name: 'watch', command: watch, at: undefined };
  // The first positional argument is a node or a mistake. The flags of all commands are needed to skip their values.
  const all = await Promise.all(COMMANDS.map(loadCommand));
  const at = firstWord(Object.assign({}, ...all.map(({ flags }) => flags), allFlags(watch)));
  const name = argv[at ?? -1] ?? '';
  // A command may follow a flag that it does not accept.
  return isCommand(name)
    ? { name, command: await loadCommand(name), at }
    : { name: 'watch', command: watch, at };
};

const unknownFlag = (name: string, candidates: readonly string[], help: string): Refusal => {
  const near = nearestName(name, candidates);
  const remedy = near ? `Did you mean ${near}?` : `Choose one of: ${candidates.join(', ')}. See: ${help}`;
  return refusal(`unknown flag "${name}"`, remedy);
};

/** Throws a `Refusal` if the argument looks like a mistyped command. Names with digits or dots count as nodes. */
const refuseMistyped = (word: string): void => {
  if (isVerb(word)) throw refusal(`there is no command ${word}`, `Use ${commandFor(word)}`);
  const near = /^[a-z-]*$/iu.test(word) && nearestName(word, COMMANDS);
  if (near)
    throw refusal(
      `unknown command "${word}"`,
      `Did you mean ${near}? If it is a node: plasmatop watch ${word}`,
    );
};

/** Converts a value or throws a `Refusal`. `flag` is the prefix for the error message: "--timeout ". */
const readValue = (type: ValueType<unknown>, typed: string, flag = ''): unknown => {
  const value = type.read(typed);
  if (value instanceof InvalidValue)
    throw refusal(`${flag}${typed || '""'} is not ${value.what}`, value.remedy);
  return value;
};

/** meow names flags in camel case, and reads `--no-color` as `color: false`. */
const meowName = (name: string): string =>
  name.replace(/^no-/u, '').replace(/-(.)/gu, (_, letter: string) => letter.toUpperCase());

/** Parses validated arguments with meow. Returns the values of the `given` flags, and the positional arguments. */
const read = async (
  argv: readonly string[],
  given: ReadonlyMap<string, Flag>,
): Promise<{ readonly flags: Readonly<Record<string, unknown>>; readonly args: readonly string[] }> => {
  const { default: meow } = await import('meow');
  // meow sets process.title, which would erase the arguments that `ps` shows. Deleting Node's property prevents that.
  const { title } = process;
  Reflect.deleteProperty(process, 'title');
  const { flags, input } = meow({
    importMeta: import.meta,
    // The single executable has no package.json that meow could find.
    pkg: {},
    argv,
    autoHelp: false,
    autoVersion: false,
    flags: Object.fromEntries(
      [...given].map(([name, { type, many }]) => [
        meowName(name),
        { type: type ? 'string' : 'boolean', isMultiple: many === true },
      ]),
    ),
  });
  process.title = title;
  const values = [...given].map(([name, { type, many }]) => {
    const value = flags[meowName(name)];
    if (type === undefined) return [name, name.startsWith('no-') ? !value : value];
    const typed = [value].flat().map((one) => readValue(type, String(one), `--${name} `));
    return [name, many ? typed : typed[0]];
  });
  return { flags: Object.fromEntries(values), args: input };
};

/**
 * Parses the arguments after the program's name; rejects with a `Refusal`. They are validated before meow gets them,
 * because meow would read `--dry-run=yes` as false and drop a flag that lacks its value.
 */
export const parseCommandLine = async (argv: readonly string[]): Promise<Invocation> => {
  const { name, command, at } = await locateCommand(argv);
  const first = argv[at ?? -1];
  if (first === 'help' || first === 'version')
    return parseCommandLine([`--${first}`, ...argv.filter((_, index) => index !== at)]);
  const isNamed = first === name;
  if (first !== undefined && !isNamed) refuseMistyped(first);
  const flags = allFlags(command);
  const help = `plasmatop ${name} --help`;

  const names = Object.keys(flags).map((one) => `--${one}`);
  const given = new Map<string, Flag>();
  const checked: string[] = [];
  const positionals: string[] = [];
  for (const token of tokenise(
    argv.filter((_, index) => !isNamed || index !== at),
    flags,
  )) {
    if (token.kind === 'positional') positionals.push(token.value);
    if (token.kind !== 'option') continue;
    const flag = Object.hasOwn(flags, token.name) ? flags[token.name] : undefined;
    if (!flag && Object.hasOwn(globalFlags, token.name) && !nearestName(token.rawName, names)) {
      // The flag exists, but not for this command: "unknown" would make the reader look for a typing error.
      throw refusal(`${name} takes no ${token.rawName}`, `Remove it. See: ${help}`);
    }
    if (!flag) throw unknownFlag(token.rawName, names, help);
    if (flag.type === undefined) {
      if (token.value !== undefined) throw refusal(`--${token.name} takes no value`, `See: ${help}`);
      checked.push(`--${token.name}`);
    } else {
      // `--config --ascii` is a forgotten value, not a file called --ascii.
      const isFlag =
        token.value !== '-' &&
        token.value?.startsWith('-') &&
        !(flag.type.negative && /^-\d+$/u.test(token.value));
      if (token.value === undefined || (!token.inlineValue && isFlag)) {
        throw refusal(
          `--${token.name} needs a value`,
          `--${token.name} ${flag.type.placeholder}. See: ${help}`,
        );
      }
      if (given.has(token.name) && !flag.many)
        throw refusal(`--${token.name} is given twice`, 'Remove one of them.');
      // meow mistakes a separate value with a leading dash for a flag, and strips quotes from a value after `=`.
      if (token.value.startsWith('-')) checked.push(`--${token.name}=${token.value}`);
      else checked.push(`--${token.name}`, token.value);
    }
    given.set(token.name, flag);
  }
  const bare = { name, command, isNamed, flags: {}, args: [] };
  const infoFlag = ['version', 'help'].find((one) => given.has(one));
  if (infoFlag !== undefined) return { ...bare, flags: { [infoFlag]: true } };
  const lateCommand = isNamed ? undefined : positionals.find(isCommand);
  if (lateCommand !== undefined)
    throw refusal(`the command ${lateCommand} must come first`, `See: plasmatop ${lateCommand} --help`);
  const extra = command.args?.many ? undefined : positionals[command.args ? 1 : 0];
  if (extra !== undefined) {
    throw refusal(`"${extra}" is one argument too many`, `Usage: ${usageLine(name, command)}. See: ${help}`);
  }
  // meow takes 20 ms to load.
  if (given.size + positionals.length === 0) return bare;
  const values = await read([...checked, '--', ...positionals], given);
  if (command.args === nodeArguments && positionals.length > 0) {
    const nodes = [values.flags.nodes ?? [], positionals].flat().join(',');
    return { ...bare, flags: { ...values.flags, nodes } };
  }
  const { args: expected } = command;
  return {
    ...bare,
    flags: values.flags,
    args: expected
      ? values.args.map((word, index) => readValue((index === 0 && expected.first) || expected.type, word))
      : [],
  };
};
