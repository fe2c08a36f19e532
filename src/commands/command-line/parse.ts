/** Checks the command line strictly, and has meow read it. The errors name the nearest known word. */
import { parseArgs } from 'node:util';
import { nearestName } from '../../config/topology/names.ts';
import type { Command } from './command.ts';
import { type CommandName, commands } from './command-table.ts';
import { everywhere, type Flag } from './flags.ts';

/** A list for a flag that may be given several times. */
export type FlagValue = string | boolean | readonly string[];

export type Invocation = {
  readonly command: CommandName;
  readonly flags: Readonly<Record<string, FlagValue | undefined>>;
  readonly words: readonly string[];
};

/** What was typed wrong, and what was probably meant. */
export type UsageError = { readonly message: string; readonly remedy: string };

export type ParsedCommandLine =
  | { readonly ok: true; readonly invocation: Invocation }
  | { readonly ok: false; readonly error: UsageError };

const isCommand = (word: string): word is CommandName => Object.hasOwn(commands, word);

const unknown = (
  what: string,
  name: string,
  candidates: readonly string[],
  help: string,
): ParsedCommandLine => {
  const near = nearestName(name, candidates);
  return {
    ok: false,
    error: {
      message: `unknown ${what} "${name}"`,
      remedy: near ? `Did you mean ${near}?` : `Choose one of: ${candidates.join(', ')}. See: ${help}`,
    },
  };
};

const problem = (message: string, remedy: string): ParsedCommandLine => ({
  ok: false,
  error: { message, remedy },
});

/** The flags of all commands that this one takes too. */
export const everywhereFlags = (spec: Command): Readonly<Record<string, Flag>> =>
  Object.fromEntries(Object.entries(everywhere).filter(([name]) => !spec.without?.includes(name)));

/** Every flag that the command takes. */
export const flagsOf = (spec: Command): Readonly<Record<string, Flag>> => ({
  ...everywhereFlags(spec),
  ...spec.flags,
});

const parserOptions = (flags: Readonly<Record<string, Flag>>) =>
  Object.fromEntries(
    Object.entries(flags).map(([name, { type, short }]) => [name, short ? { type, short } : { type }]),
  );

/** Index of the command's name: the first word that is neither a flag nor a flag's value. -1 when there is none. */
const commandIndex = (argv: readonly string[]): number => {
  const all: Record<string, Flag> = { ...everywhere };
  for (const spec of Object.values<Command>(commands)) Object.assign(all, spec.flags);
  const { tokens } = parseArgs({
    args: [...argv],
    options: parserOptions(all),
    strict: false,
    tokens: true,
    allowPositionals: true,
  });
  return tokens.find(({ kind }) => kind === 'positional')?.index ?? -1;
};

/** meow names flags in camel case, and reads `--no-color` as `color: false`. */
const meowName = (name: string): string =>
  name.replace(/^no-/u, '').replace(/-(.)/gu, (_, letter: string) => letter.toUpperCase());

/** The values of the `given` flags, and the other words. */
const read = async (
  argv: readonly string[],
  given: ReadonlyMap<string, Flag>,
): Promise<Omit<Invocation, 'command'>> => {
  const { default: meow } = await import('meow');
  // meow sets the title, which would erase the arguments that `ps` shows. Without Node's own property it cannot.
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
      [...given].map(([name, { type, many }]) => [meowName(name), { type, isMultiple: many === true }]),
    ),
  });
  process.title = title;
  const values = [...given.keys()].map((name) => {
    const value = flags[meowName(name)] as FlagValue;
    return [name, name.startsWith('no-') ? !value : value];
  });
  return { flags: Object.fromEntries(values), words: input };
};

/**
 * Reads the words after the program's name. Never rejects. meow alone would read `--dry-run=yes` as off, and drop a flag
 * that lacks its value: it gets only words that have passed the check.
 */
export const parseCommandLine = async (argv: readonly string[]): Promise<ParsedCommandLine> => {
  const at = commandIndex(argv);
  const word = argv[at];
  if (word !== undefined && !isCommand(word)) {
    return unknown('command', word, Object.keys(commands), 'plasmatop --help');
  }
  const command: CommandName = word !== undefined && isCommand(word) ? word : 'watch';
  const spec: Command = commands[command];
  const flags = flagsOf(spec);
  const help = command === 'watch' ? 'plasmatop --help' : `plasmatop ${command} --help`;

  const { tokens } = parseArgs({
    args: argv.filter((_, index) => index !== at),
    options: parserOptions(flags),
    strict: false,
    tokens: true,
    allowPositionals: true,
  });

  const names = Object.keys(flags).map((name) => `--${name}`);
  const given = new Map<string, Flag>();
  const checked: string[] = [];
  const words: string[] = [];
  for (const token of tokens) {
    if (token.kind === 'positional') words.push(token.value);
    if (token.kind !== 'option') continue;
    const flag = Object.hasOwn(flags, token.name) ? flags[token.name] : undefined;
    if (!flag && Object.hasOwn(everywhere, token.name) && !nearestName(token.rawName, names)) {
      // The flag exists, but not for this command: "unknown" would make the reader look for a typing error.
      return problem(`${command} takes no ${token.rawName}`, `Remove it. See: ${help}`);
    }
    if (!flag) {
      return unknown('flag', token.rawName, names, help);
    }
    if (flag.type === 'boolean') {
      if (token.value !== undefined) return problem(`--${token.name} takes no value`, `See: ${help}`);
      checked.push(`--${token.name}`);
    } else {
      // `--config --ascii` is a forgotten value, not a file called --ascii.
      const isFlag =
        token.value !== '-' &&
        token.value?.startsWith('-') &&
        !(flag.negative && /^-\d+$/u.test(token.value));
      if (token.value === undefined || (!token.inlineValue && isFlag)) {
        return problem(
          `--${token.name} needs a value`,
          `--${token.name} ${flag.value ?? 'VALUE'}. See: ${help}`,
        );
      }
      if (given.has(token.name) && !flag.many) {
        return problem(`--${token.name} is given twice`, 'Remove one of them.');
      }
      // meow takes a separate value with a dash for a flag, and strips the quotes from a value behind `=`.
      if (token.value.startsWith('-')) checked.push(`--${token.name}=${token.value}`);
      else checked.push(`--${token.name}`, token.value);
    }
    given.set(token.name, flag);
  }
  const extra = words[spec.words];
  if (extra !== undefined && !given.has('help')) {
    return problem(`"${extra}" is one argument too many`, `Usage: ${spec.usage}. See: ${help}`);
  }
  // meow takes 20 ms to load.
  if (given.size + words.length === 0) return { ok: true, invocation: { command, flags: {}, words } };
  return { ok: true, invocation: { command, ...(await read([...checked, '--', ...words], given)) } };
};
