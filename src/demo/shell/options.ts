/** Reads the options of systemctl and journalctl, and rejects wrong ones with the messages of getopt. */
import { parseArgs } from 'node:util';
import { UsageError } from './reply.ts';

/** Each option is its canonical name without dashes, and perhaps a single letter: `unit|u`. `values` take a value. */
export type OptionSpec = { readonly flags: readonly string[]; readonly values: readonly string[] };

/** All values of each option that was given, by its canonical name. */
export type Options = ReadonlyMap<string, readonly string[]>;

const declare = (names: string, type: 'boolean' | 'string') => {
  const [name = '', short] = names.split('|');
  return [name, { type, ...(short && { short }) }] as const;
};

/** Returns the options, and the other arguments as `rest`. Throws a `UsageError`. */
export const readOptions = (program: string, args: readonly string[], { flags, values }: OptionSpec) => {
  const knownOptions = new Map([
    ...flags.map((names) => declare(names, 'boolean')),
    ...values.map((names) => declare(names, 'string')),
  ]);
  // The strict mode would refuse a value that begins with a dash, as in `--since -2h`.
  const parsed = parseArgs({
    args: [...args],
    options: Object.fromEntries(knownOptions),
    strict: false,
    tokens: true,
  });
  const options = new Map<string, readonly string[]>();
  for (const { name, rawName, value } of parsed.tokens.filter((token) => token.kind === 'option')) {
    if (!knownOptions.has(name)) throw new UsageError(`${program}: unrecognized option '${rawName}'`);
    if (knownOptions.get(name)?.type === 'string' && value === undefined)
      throw new UsageError(`${program}: option '${rawName}' requires an argument`);
    options.set(name, [...(options.get(name) ?? []), value ?? '']);
  }
  return { options, rest: parsed.positionals };
};
