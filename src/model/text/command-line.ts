/**
 * Masks the arguments in a line for a shell that are not known to be harmless. The programs, the names of their options
 * and the shell's operators stay. Syntax that is not understood, such as `$(…)`, counts as an argument.
 */
import { isReadingCommand } from '../actions/reading-commands.ts';
import { ANNOUNCES_SECRET, harmlessArguments } from './harmless-arguments.ts';

/** A quote that is not closed extends to the end, because the line may have been cut. */
const WORD = String.raw`(?:'[^']*'?|"(?:\\.?|[^"\\])*"?|\\.?|[^\s;|&<>'"\\])+`;
const TOKEN = new RegExp(String.raw`\d?>&\d|\d?>>?|<{1,3}|(?<separator>[;|&])|(?<word>${WORD})`, 'gsu');

/** These words are followed by another program. */
const WRAPPER =
  /^(?:sudo|doas|env|exec|nice|ionice|nohup|time|timeout|xargs|if|then|else|while|until|do|[!{])$/u;
/** An option of a wrapper that takes no value, or the time limit of timeout(1). */
const WRAPPER_ARGUMENT = /^(?:--|-[nEHSik]{1,3}|\d{1,5}[smh]?|-[ug])$/u;
const ASSIGNMENT = /^[A-Za-z_]\w{0,64}=/u;
const PROGRAM = /^(?:[\w./][\w./+-]{0,200}|[[}:])$/u;
const SHELL = /^(?:ba|da|z)?sh$/u;
const QUOTED_SCRIPT = /^'[^']{1,1000}'$|^"[^"\\]{1,1000}"$/u;

/** These programs take only files, accounts, modes and numbers. */
const TAKES_NO_SECRET =
  /^(?:\[|cd|chgrp|chmod|chown|cp|exit|gunzip|gzip|ln|mkdir|mv|rm|rmdir|seq|sleep|tar|tee|test|touch|truncate|umount)$/u;
/** These programs only read, but their arguments are any text, such as a secret that is searched for. */
const TAKES_TEXT = /^(?:echo|tr|[pz]?grep)$/u;
/** The output of another command, which has arguments of its own. */
const SUBSTITUTION = /\$\(|`/u;
const SEARCH_OPTION = /^(?:-[a-z]{0,8}g|--grep)/u;

const OPTION = /^(?:-[A-Za-z]{1,3}|--[a-z][a-z-]{0,40})$/u;
const OPTION_WITH_VALUE = /^(?:--[a-z][a-z.-]{0,40}=|-[A-Za-z](?=[^-]))/u;
/** A small number, a variable, or a URL that has only a host and plain words. */
const PLAIN_VALUE =
  /^(?:\*{3}|\d{1,3}|\$[A-Za-z_]{1,40}|localhost|https?:\/\/[\w.-]{1,100}(?::\d{1,5})?(?:\/(?:[a-z_.-]{1,20}|v\d)){0,8}\/?)$/u;

/** Removes the quotes of a word, and the comma that follows it in a list of Python. */
const unquoted = (word: string): string => word.replace(/^(["'])(.{0,1000})\1,?$/su, '$2');

const redactArguments = (program: string, words: readonly string[]): readonly string[] => {
  const args = words.map(unquoted);
  const onlyReads = isReadingCommand([program, ...args]) && !args.some((arg) => SEARCH_OPTION.test(arg));
  const takesNoSecret = TAKES_NO_SECRET.test(program) || (onlyReads && !TAKES_TEXT.test(program));
  if (takesNoSecret && !words.some((word) => SUBSTITUTION.test(word))) return words;
  const isHarmless = harmlessArguments(program, args);
  return words.map((word, index) => {
    const [argument = '', previous = program] = [args[index], args[index - 1]];
    if (SHELL.test(program) && previous === '-c' && QUOTED_SCRIPT.test(word))
      return `${word[0]}${redactCommandLine(argument)}${word[0]}`;
    const isPlain = PLAIN_VALUE.test(argument) && !ANNOUNCES_SECRET.test(previous);
    if (isHarmless[index] || isPlain || OPTION.test(argument)) return word;
    return `${OPTION_WITH_VALUE.exec(word)?.[0] ?? ''}***`;
  });
};

/** Redacts the words of one simple command, without its redirections. */
const redactWords = (words: readonly string[]): readonly string[] => {
  const programIndex = words.findIndex((word, index) => {
    const isAccount = index > 0 && /^-[ug]$/u.test(words[index - 1] ?? '');
    const isWrapping = WRAPPER.test(word) || (index > 0 && WRAPPER_ARGUMENT.test(word));
    return !(isAccount || isWrapping || ASSIGNMENT.test(word));
  });
  const prefix = words.slice(0, programIndex === -1 ? undefined : programIndex).map((word) => {
    const name = ASSIGNMENT.exec(word)?.[0];
    return name === undefined ? word : `${name}***`;
  });
  const [program, ...args] = words.slice(prefix.length);
  if (program === undefined) return prefix;
  const path = unquoted(program);
  return PROGRAM.test(path)
    ? [...prefix, program, ...redactArguments(path.slice(path.lastIndexOf('/') + 1), args)]
    : [...prefix, ...redactArguments('', [program, ...args])];
};

type Word = { readonly text: string; readonly index: number; readonly redirection: string | undefined };

const commandsOf = (line: string): readonly (readonly Word[])[] => {
  const commands: Word[][] = [[]];
  let redirection: string | undefined;
  for (const { 0: text, index, groups: { separator, word } = {} } of line.matchAll(TOKEN)) {
    if (separator !== undefined) commands.push([]);
    if (word !== undefined) commands.at(-1)?.push({ text, index, redirection });
    redirection = /[<>]$/u.test(text) && word === undefined ? text : undefined;
  }
  return commands;
};

export const redactCommandLine = (line: string): string => {
  let redacted = '';
  let copiedUpTo = 0;
  for (const words of commandsOf(line)) {
    const args = redactWords(words.flatMap(({ text, redirection }) => (redirection ? [] : text))).values();
    for (const { text, index, redirection } of words) {
      // A redirection names a file, except for a here-string.
      const target = redirection === '<<<' ? '***' : text;
      redacted += line.slice(copiedUpTo, index) + (redirection ? target : args.next().value);
      copiedUpTo = index + text.length;
    }
  }
  return redacted + line.slice(copiedUpTo);
};
