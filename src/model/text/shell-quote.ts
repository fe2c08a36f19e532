/** Builds command lines for nodes and for the operator, quoted for a POSIX shell so that text never becomes code. */

/** The pseudo ssh target of the host that the console runs on. Commands for it run without ssh. */
export const THIS_HOST = 'this-host';

/** Words of only these characters need no quotes. `=` is safe only in an option: a leading `K=V` is an assignment. */
const SAFE_WORD = /^(?:[A-Za-z0-9_./:,@%+-]+|-[A-Za-z0-9_./:,@%+=-]+)$/u;

/**
 * Quotes one word so that a POSIX shell reads it back unchanged; safe words stay bare. NUL cannot be part of a word and
 * is dropped.
 */
export const shellQuote = (word: string): string =>
  SAFE_WORD.test(word) ? word : `'${word.replaceAll('\0', '').replaceAll("'", `'\\''`)}'`;

/** Builds a command line for the remote shell from unquoted words. */
export const remoteCommand = (argv: readonly string[]): string => argv.map(shellQuote).join(' ');

/** The start of a command of plasmatop that works on a cluster. A request for help needs no cluster. */
const CLUSTER_COMMAND =
  /\bplasmatop (?=(?:status|logs|restart|start|stop|systemctl|undrain|maintenance|discover|doctor|record|metrics)\b(?![\w -]{0,200}--help))/gu;

/** Adds the flags that chose the cluster to each command of plasmatop in our own text, so that it can be pasted. */
export const withClusterFlags = (text: string, clusterFlags?: string): string =>
  clusterFlags ? text.replace(CLUSTER_COMMAND, (program) => `${program}${clusterFlags} `) : text;

/** Joins several commands into one line; each runs even if the one before it fails. */
export const remoteSequence = (commands: readonly (readonly string[])[]): string =>
  commands.map(remoteCommand).join('; ');

/** ssh settings that the console uses and that an operator's command needs, too. */
export type SshLineSettings = {
  readonly configFile?: string;
  readonly user?: string;
  /** `Key=value`, for ssh's -o. */
  readonly options?: readonly string[];
  /** The command prompts on a terminal, so ssh needs `-t`. */
  readonly hasTerminal?: boolean;
};

export type SshRoute = {
  readonly name: string;
  readonly ssh?: string;
  readonly sshOptions?: readonly string[];
};

/**
 * The command that an operator types on the jump host to run `argv` on a node as the console does. It leaves out
 * settings that only the console needs (its sockets, its timeouts). The words are quoted for the node's shell and, if
 * needed, again for the local shell. An empty `argv` gives a prefix, to which the caller appends a quoted script.
 */
export const sshCommandLine = (
  { name, ssh: target = name, sshOptions = [] }: SshRoute,
  argv: readonly string[],
  { configFile, user, options = [], hasTerminal = false }: SshLineSettings = {},
): string => {
  const remoteLine = remoteCommand(argv);
  if (target === THIS_HOST) return argv.length === 0 ? 'sh -c ' : remoteLine;
  const localArgv = [
    'ssh',
    ...(configFile === undefined ? [] : ['-F', configFile]),
    ...(user === undefined ? [] : ['-l', user]),
    ...[...sshOptions, ...options].map((option) => `-o${option}`),
    ...(hasTerminal ? ['-t'] : []),
    target,
    '--',
  ];
  const needsNoQuotes = argv.every((word) => SAFE_WORD.test(word));
  return `${localArgv.map(shellQuote).join(' ')} ${needsNoQuotes ? remoteLine : shellQuote(remoteLine)}`;
};

/** Wraps the command in timeout(1), so that the node sends it SIGKILL after `seconds`. */
export const withKillTimeout = (seconds: number, ...command: readonly string[]): readonly string[] => [
  'timeout',
  '-s',
  'KILL',
  String(seconds),
  ...command,
];
