/**
 * Parses a small part of POSIX shell: quotes, `;`, `&&`, `||`, the two usual redirections, and `$$`. Anything else is
 * refused with a message that names it.
 */

type Link = ';' | '&&' | '||';

export type ShellCommand = {
  /** The operator that joins this command to the one before it. */
  readonly link: Link;
  readonly words: readonly string[];
  readonly stdout: 'out' | 'null';
  readonly stderr: 'err' | 'out' | 'null';
};

export type Script =
  | { readonly ok: true; readonly commands: readonly ShellCommand[] }
  | { readonly ok: false; readonly message: string };

/** Blanks, line continuations and comments match without a group. `other` matches any unsupported character. */
const TOKEN =
  /(?<redirect>2>&1|[12]?>\s*\/dev\/null)(?![^\s;&|])|(?<next>&&|\|\||[;\n])|\\\n|\s|#[^\n]*|(?<word>(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|\\$|[^\s;&|<>()'"\\])+)|(?<other>.)/gsu;
/** The quotes, escapes and expansions in a word, and those within double quotes. */
const SPECIAL = /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)|\$\$|[$`]/gsu;
const SPECIAL_IN_QUOTES = /\\(["\\$`])|\$\$|[$`]/gu;

class Refusal extends Error {}

/** The value of `$$`: any process ID will do. */
const OWN_PID = '4711';

const refuse = (what: string): Refusal => new Refusal(`sh: 1: the demo's shell does not understand ${what}`);

const expand = (sign: string): string => {
  if (sign !== '$$') throw refuse(`"${sign}"`);
  return OWN_PID;
};

const unquoted = (word: string): string =>
  word.replace(SPECIAL, (part, single?: string, double?: string, escaped?: string) => {
    if (double !== undefined) return double.replace(SPECIAL_IN_QUOTES, (sign, kept) => kept ?? expand(sign));
    // Before a line feed a backslash joins the lines; at the end of the text it is an ordinary character.
    return single ?? escaped?.replace('\n', '') ?? expand(part);
  });

const emptyCommand = (link: Link): ShellCommand => ({ link, words: [], stdout: 'out', stderr: 'err' });

const commandsOf = (text: string): readonly ShellCommand[] => {
  const commands: ShellCommand[] = [];
  let command = emptyCommand(';');
  for (const { groups: { redirect, next, word, other } = {} } of text.matchAll(TOKEN)) {
    if (other === '"' || other === "'") throw new Refusal('sh: 1: Syntax error: Unterminated quoted string');
    if (other !== undefined) throw refuse(`"${other}"`);
    if (word !== undefined) command = { ...command, words: [...command.words, unquoted(word)] };
    if (redirect?.startsWith('2')) command = { ...command, stderr: redirect === '2>&1' ? 'out' : 'null' };
    else if (redirect !== undefined) command = { ...command, stdout: 'null' };
    if (next === undefined) continue;
    const link = next === '&&' || next === '||' ? next : ';';
    if (command.words.length > 0) commands.push(command);
    else if (link !== ';') throw new Refusal(`sh: 1: Syntax error: "${link}" unexpected`);
    command = emptyCommand(command.words.length > 0 ? link : command.link);
  }
  return command.words.length > 0 ? [...commands, command] : commands;
};

/** The commands of a script, or the shell's error message. */
export const parseScript = (text: string): Script => {
  try {
    return { ok: true, commands: commandsOf(text) };
  } catch (error) {
    if (error instanceof Refusal) return { ok: false, message: error.message };
    throw error;
  }
};

const FOR_UNITS = /^for unit; do (?<commands>[^|]*) \| while /u;

/**
 * Unrolls the console's `for unit` loop into plain commands. The filter after the pipe is dropped, because the demo has
 * nothing to hide, and `true` stands in for its exit code. Other scripts are returned unchanged.
 */
export const writtenOut = (script: string, units: readonly string[]): string => {
  const commands = FOR_UNITS.exec(script)?.groups?.commands;
  return commands === undefined
    ? script
    : [...units.map((unit) => commands.replaceAll('$unit', () => unit)), 'true'].join('; ');
};
