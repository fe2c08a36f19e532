/** Reads the options of systemctl and journalctl as getopt does: clusters, `--name=value`, `--name value`, `--`. */

/** Each option is its canonical name without dashes, and perhaps a single letter: `unit|u`. */
export type OptionSpec = {
  readonly flags: readonly string[];
  /** Those that take a value. */
  readonly values: readonly string[];
  /**
   * Those that may take one, as journalctl's --boot[=ID]. After the single letter, a next word that is a number is the
   * value.
   */
  readonly optional?: readonly string[];
};

const NUMBER = /^[+-]?\d+$/u;

/** All values of each option that was given, by its canonical name. */
export type Options = ReadonlyMap<string, readonly string[]>;

export type ReadOptions =
  | { readonly ok: true; readonly options: Options; readonly rest: readonly string[] }
  /** The message names the option as systemd does: `unrecognized option '--x'`. */
  | { readonly ok: false; readonly message: string };

/** The canonical name of an option as a flag, with a value, and with an optional value. */
const namesOf = (name: string, { flags, values, optional = [] }: OptionSpec) =>
  [flags, values, optional].map((all) => all.find((one) => one.split('|').includes(name))?.split('|')[0]);

export const readOptions = (words: readonly string[], spec: OptionSpec): ReadOptions => {
  const options = new Map<string, string[]>();
  const rest: string[] = [];
  const add = (name: string, value: string): void =>
    void options.set(name, [...(options.get(name) ?? []), value]);
  const queue = [...words];
  for (let word = queue.shift(); word !== undefined; word = queue.shift()) {
    if (word === '--') {
      rest.push(...queue);
      break;
    }
    if (word.startsWith('--')) {
      const [name = '', given] = word.slice(2).split(/=(.*)/su);
      const [flag, valued, optional] = namesOf(name, spec);
      if (optional !== undefined) add(optional, given ?? '');
      else if (flag !== undefined && given === undefined) add(flag, '');
      else if (valued !== undefined) {
        const value = given ?? queue.shift();
        if (value === undefined) return { ok: false, message: `option '--${name}' requires an argument` };
        add(valued, value);
      } else return { ok: false, message: `unrecognized option '--${name}'` };
    } else if (word.startsWith('-') && word !== '-') {
      for (let at = 1; at < word.length; at += 1) {
        const letter = word.charAt(at);
        const [flag, valued, optional] = namesOf(letter, spec);
        if (optional !== undefined) {
          const attached = word.slice(at + 1);
          add(optional, attached === '' && NUMBER.test(queue[0] ?? '') ? (queue.shift() ?? '') : attached);
          break;
        }
        if (flag !== undefined) add(flag, '');
        else if (valued !== undefined) {
          const value = word.slice(at + 1) || queue.shift();
          if (value === undefined)
            return { ok: false, message: `option requires an argument -- '${letter}'` };
          add(valued, value);
          break;
        } else return { ok: false, message: `invalid option -- '${letter}'` };
      }
    } else rest.push(word);
  }
  return { ok: true, options, rest };
};
