/** Shortens a command from sudo's log to its harmless arguments, so that it may be shown and recorded. Pure. */
import { ANNOUNCES_SECRET, harmlessArguments } from '../../model/text/harmless-arguments.ts';

/**
 * Replaces each run of unsafe arguments with an ellipsis: "ip link set … down". `program` has no path. The arguments
 * whose position is true in `isKept` stay in any case.
 */
export const withoutSecrets = (
  program: string,
  args: readonly string[],
  isKept: readonly boolean[] = [],
): string => {
  const isHarmless = harmlessArguments(program, args, isKept);
  const shownArgs = args.flatMap((argument, index) => {
    if (isHarmless[index]) return argument;
    return isHarmless[index - 1] === false ? [] : '…';
  });
  return [program, ...shownArgs].join(' ');
};

/** A word in lower case, a small number, or an IPv4 address or network. */
const PLAIN_VALUE = String.raw`[a-z][a-z_-]{0,31}|\d{1,3}(?:\.\d{1,6})?|\d{1,3}(?:\.\d{1,3}){3}(?:/\d\d?)?`;
const LONG_OPTION = /^--[a-z][a-z_-]{0,31}(?:=|$)/u;
const PLAIN_ARGUMENT = new RegExp(`^(?:--)?(?:${PLAIN_VALUE})$`, 'u');
const SETTING = /^((?:--)?[A-Za-z][\w.-]{0,31})=(.*)$/u;
/** A host name such as `node03` looks like a weak password, so it is kept only in a setting that names a host. */
const HOST_SETTING = /^[\w.-]{0,32}(?:host|node|server)\w{0,32}=[a-z]{1,16}\d{1,3}$/iu;

const isPlain = (argument: string, previous: string): boolean => {
  if (ANNOUNCES_SECRET.test(previous)) return false;
  const [, name, value = ''] = SETTING.exec(argument) ?? [];
  if (name === undefined) return PLAIN_ARGUMENT.test(argument);
  return !ANNOUNCES_SECRET.test(name) && (PLAIN_ARGUMENT.test(value) || HOST_SETTING.test(argument));
};

/**
 * Like `withoutSecrets`, but also keeps the plain arguments that follow the program or a long option, as in "ceph osd
 * set pause". A password that is an ordinary word may be among them, so the result is only shown, and never recorded.
 */
export const withPlainArguments = (program: string, args: readonly string[]): string => {
  if (ANNOUNCES_SECRET.test(program)) return withoutSecrets(program, args);
  const isKept: boolean[] = [];
  for (const [index, argument] of args.entries()) {
    // The meaning of a word after a hidden argument is unknown, whereas a long option begins something new.
    const hasKnownContext = (isKept.at(-1) ?? true) || LONG_OPTION.test(argument);
    isKept.push(hasKnownContext && isPlain(argument, args[index - 1] ?? ''));
  }
  return withoutSecrets(program, args, isKept);
};
