/**
 * Parses a small part of POSIX shell: quotes, `;`, `&&`, `||`, the two usual redirections, and `$$`. Anything else is
 * refused with a message that names it.
 */

type Operator = ';' | '&&' | '||';

export type ShellCommand = {
  /** The operator that joins this command to the one before it. */
  readonly operator: Operator;
  readonly argv: readonly string[];
  readonly stdout: 'out' | 'null';
  readonly stderr: 'err' | 'out' | 'null';
};

export type Script =
  | { readonly ok: true; readonly commands: readonly ShellCommand[] }
  | { readonly ok: false; readonly message: string };

/** Blanks, line continuations and comments match without a group. `other` matches any unsupported character. */
const TOKEN =
  /(?<redirect>2>&1|[12]?>\s*\/dev\/null)(?![^\s;&|])|(?<separator>&&|\|\||[;\n])|\\\n|\s|#[^\n]*|(?<word>(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|\\$|[^\s;&|<>()'"\\])+)|(?<other>.)/gsu;
/** The quotes, escapes and expansions in a word, and those within double quotes. */
const SPECIAL = /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)|\$\$|[$`]/gsu;
const SPECIAL_IN_QUOTES = /\\(["\\$`])|\$\$|[$`]/gu;

class ShellSyntaxError extends Error {}

/** The value of `$$`: any process ID will do. */
const SHELL_PID = '4711';

const unsupportedSyntax = (syntax: string): ShellSyntaxError =>
  new ShellSyntaxError(`sh: 1: the demo's shell does not understand ${syntax}`);

const expand = (sign: string): string => {
  if (sign !== '$$') throw unsupportedSyntax(`"${sign}"`);
  return SHELL_PID;
};

const unquote = (word: string): string =>
  word.replace(SPECIAL, (part, single?: string, double?: string, escaped?: string) => {
    if (double !== undefined)
      return double.replace(SPECIAL_IN_QUOTES, (sign, escapedCharacter) => escapedCharacter ?? expand(sign));
    // Before a line feed a backslash joins the lines; at the end of the text it is an ordinary character.
    return single ?? escaped?.replace('\n', '') ?? expand(part);
  });

const emptyCommand = (operator: Operator): ShellCommand => ({
  operator,
  argv: [],
  stdout: 'out',
  stderr: 'err',
});

const unexpectedCharacter = (character: string): ShellSyntaxError =>
  character === '"' || character === "'"
    ? new ShellSyntaxError('sh: 1: Syntax error: Unterminated quoted string')
    : unsupportedSyntax(`"${character}"`);

const withRedirect = (command: ShellCommand, redirect: string): ShellCommand => {
  if (!redirect.startsWith('2')) return { ...command, stdout: 'null' };
  return { ...command, stderr: redirect === '2>&1' ? 'out' : 'null' };
};

/** A line feed has the same meaning as a semicolon. */
const operatorOf = (separator: string): Operator =>
  separator === '&&' || separator === '||' ? separator : ';';

const parseCommands = (text: string): readonly ShellCommand[] => {
  const commands: ShellCommand[] = [];
  let command = emptyCommand(';');
  for (const { groups: { redirect, separator, word, other } = {} } of text.matchAll(TOKEN)) {
    if (other !== undefined) throw unexpectedCharacter(other);
    if (word !== undefined) command = { ...command, argv: [...command.argv, unquote(word)] };
    if (redirect !== undefined) command = withRedirect(command, redirect);
    if (separator === undefined) continue;
    const operator = operatorOf(separator);
    if (command.argv.length > 0) commands.push(command);
    else if (operator !== ';') throw new ShellSyntaxError(`sh: 1: Syntax error: "${operator}" unexpected`);
    command = emptyCommand(command.argv.length > 0 ? operator : command.operator);
  }
  return command.argv.length > 0 ? [...commands, command] : commands;
};

/** The commands of a script, or the shell's error message. */
export const parseScript = (text: string): Script => {
  try {
    return { ok: true, commands: parseCommands(text) };
  } catch (error) {
    if (error instanceof ShellSyntaxError) return { ok: false, message: error.message };
    throw error;
  }
};

const FOR_UNITS = /^for unit; do (?<commands>[^|]*) \| while /u;

/**
 * Unrolls the console's `for unit` loop into plain commands. The filter after the pipe is dropped, because the demo has
 * nothing to hide, and `true` stands in for its exit code. Other scripts are returned unchanged.
 */
export const unrollUnitLoop = (script: string, units: readonly string[]): string => {
  const commands = FOR_UNITS.exec(script)?.groups?.commands;
  return commands === undefined
    ? script
    : [...units.map((unit) => commands.replaceAll('$unit', () => unit)), 'true'].join('; ');
};
