/** Refuses the arguments that meow would ignore or misread. For example, meow reads `--dry-run=yes` as false. */
import { parseArgs } from 'node:util';
import { nearestName } from '../../config/topology/names.ts';
import { shellQuote } from '../../model/text/shell-quote.ts';
import { type Refusal, refusal } from '../command.ts';
import { type Flags, globalFlags, type ValueType } from './flags.ts';
import type { CommandName } from './list.ts';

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

type FlagToken = Extract<ReturnType<typeof tokenise>[number], { kind: 'option' }>;

const INTEGER = /^-?\d+$/u;

export const seeHelp = (command: CommandName): string => `See: plasmatop ${command} --help`;

const unknownFlag = ({ name, rawName }: FlagToken, flags: Flags, command: CommandName): Refusal => {
  const candidates = Object.keys(flags).map((candidate) => `--${candidate}`);
  const suggestion = nearestName(rawName, candidates);
  if (suggestion) return refusal(`unknown flag "${rawName}"`, `Did you mean ${suggestion}?`);
  // The flag exists, but not for this command: "unknown" would make the reader look for a typing error.
  if (Object.hasOwn(globalFlags, name))
    return refusal(`${command} takes no ${rawName}`, `Remove it. ${seeHelp(command)}`);
  return refusal(`unknown flag "${rawName}"`, `Choose one of: ${candidates.join(', ')}. ${seeHelp(command)}`);
};

/**
 * Refuses a value for a flag that takes none. meow reads a following `true` or `false` as such a value, so `--dry-run
 * false` would run the action.
 */
const checkSwitch = (
  { name, value }: FlagToken,
  nextArgument: string | undefined,
  command: CommandName,
): void => {
  if (value !== undefined)
    throw refusal(`--${name} takes no value`, `Write only --${name}, or leave it out. ${seeHelp(command)}`);
  if (nextArgument === 'true' || nextArgument === 'false')
    throw refusal(
      `--${name} takes no value`,
      `Remove "${nextArgument}". If it is a name, put it before the flag.`,
    );
};

/** Whether the flag lacks its value. `--config --ascii` does, because it does not name a file called --ascii. */
const isValueMissing = ({ value, inlineValue }: FlagToken, type: ValueType<unknown>): boolean => {
  if (value === undefined) return true;
  if (inlineValue) return value === '';
  if (type.negative && /^-\d/u.test(value)) return false;
  return value.startsWith('-') && value !== '-';
};

/**
 * Refuses the attached values that meow misreads: it strips the quotes from a value after `=`, and reads `-perr` as
 * four flags. It understands `-n50`.
 */
const checkAttachedValue = ({ name, rawName, value = '' }: FlagToken): void => {
  const isShort = !rawName.startsWith('--');
  if (isShort && !INTEGER.test(value))
    throw refusal(
      `${rawName} needs a space before its value`,
      `Write ${rawName} ${shellQuote(value.replace(/^=/u, ''))}`,
    );
  if (/^["']/u.test(value) && value.at(-1) === value[0])
    throw refusal(
      `the value after --${name}= would lose its quotes`,
      `Remove them, or write --${name} ${shellQuote(value)}`,
    );
};

const checkValue = (token: FlagToken, type: ValueType<unknown>, command: CommandName): void => {
  if (isValueMissing(token, type))
    throw refusal(
      `--${token.name} needs a value`,
      `--${token.name} ${type.placeholder}. ${seeHelp(command)}`,
    );
  if (token.inlineValue) checkAttachedValue(token);
};

/** Throws a `Refusal` at the first argument that the command does not accept, or that meow would misread. */
export const checkArguments = (argv: readonly string[], flags: Flags, command: CommandName): void => {
  for (const token of tokenise(argv, flags)) {
    const argument = argv[token.index] ?? '';
    if (argument === '--') return;
    if (token.kind === 'option') {
      const flag = Object.hasOwn(flags, token.name) ? flags[token.name] : undefined;
      if (flag === undefined) throw unknownFlag(token, flags, command);
      if (flag.type) checkValue(token, flag.type, command);
      else checkSwitch(token, argv[token.index + 1], command);
    } else if (argument.startsWith('-')) {
      throw refusal(`"${argument}" has a dash without a flag`, `Remove the dash. ${seeHelp(command)}`);
    }
  }
};

/** Joins `--since -1h` to one argument, because meow would read the value as flags. */
export const withNegativeValuesAttached = (argv: readonly string[], flags: Flags): readonly string[] => {
  const joined = [...argv];
  for (const token of tokenise(argv, flags).toReversed()) {
    if (token.kind === 'option' && !token.inlineValue && /^-\d/u.test(token.value ?? ''))
      joined.splice(token.index, 2, `--${token.name}=${token.value}`);
  }
  return joined;
};
