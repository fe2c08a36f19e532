/**
 * Recognises the shell commands that only read, such as `sudo du -xh /var | sort -h`. It accepts a small part of the
 * shell's syntax and a fixed list of programs, and everything else counts as a change. This protects an operator from
 * a mistake. It is no security boundary, because whoever can type a command may also confirm it.
 */

/** What the arguments of a program must be. Without a rule, any arguments are harmless. */
type ArgumentRule = {
  /** Matches the first argument, or the empty text if there is none. */
  readonly first?: RegExp;
  /** Matches each argument that begins with a dash. */
  readonly option?: RegExp;
  /** Matches each argument. */
  readonly every?: RegExp;
};

/** These programs open the files that they are given. */
const FILE_READERS = 'cat cmp column cut diff grep head md5sum sha256sum sort tac tail wc zcat zgrep'.split(
  ' ',
);
const STATE_READERS = [
  'df du findmnt ls lsblk lsof readlink stat',
  'dpkg-query echo free getent id last lscpu nproc pgrep ps tr true uname uptime vmstat w who',
].flatMap((names) => names.split(' '));

const NO_ARGUMENTS: ArgumentRule = { first: /^$/u, every: /^$/u };

/** Except for those with a rule, these programs have no option that writes a file or starts another program. */
const RULES: ReadonlyMap<string, ArgumentRule> = new Map<string, ArgumentRule>([
  ...[...FILE_READERS, ...STATE_READERS].map((program) => [program, {}] as const),
  ['apt', { first: /^(?:list|policy|show)$/u, option: /^--(?:installed|upgradable)$/u }],
  ['crontab', { first: /^-l$/u, option: /^-[lu]$/u }],
  ['date', NO_ARGUMENTS],
  ['dmesg', { every: /^-T$/u }],
  ['docker', { first: /^(?:images|inspect|logs|ps|stats|top)$/u }],
  ['dpkg', { first: /^-[lLsS]$/u, option: /^-[lLsS]$/u }],
  ['find', { option: /^-(?!delete|exec|ok|fls|fprint)/u }],
  ['hostname', NO_ARGUMENTS],
  [
    'journalctl',
    {
      option:
        /^(?:-[^-].*|--(?:boot|disk-usage|follow|grep|lines|list-boots|no-pager|output|priority|since|unit|until)(?:=.*)?)$/u,
    },
  ],
  ['sort', { option: /^-[bfhnruV]*(?:k[\d,.bhnr]*|t.?)?$/u }],
  ['ss', { option: /^-[46aeHilmnoprstuwx]+$/u }],
  ['supervisorctl', { first: /^status$/u, option: /^$/u }],
  ['systemctl', { first: /^(?:cat|is-[a-z-]+|list-[a-z-]+|show|status)$/u }],
  ['timedatectl', NO_ARGUMENTS],
  ['top', { first: /^-b/u }],
  // A second file name would be the output.
  ['uniq', { every: /^-[cdiu]+$/u }],
]);

/** Without a verb, systemctl lists units. */
const SYSTEMCTL_LIST_OPTION = /^--(?:all|failed|no-legend|no-pager)$/u;

/** Whether a program with these arguments only reads. The program must be named without its folder. */
export const isReadingCommand = ([program = '', ...args]: readonly string[]): boolean => {
  if (program === 'systemctl' && args.every((arg) => SYSTEMCTL_LIST_OPTION.test(arg))) return true;
  const rule = RULES.get(program);
  if (rule === undefined) return false;
  const { first, option, every } = rule;
  return (
    (first?.test(args[0] ?? '') ?? true) &&
    args.every((arg) => (every?.test(arg) ?? true) && (!arg.startsWith('-') || (option?.test(arg) ?? true)))
  );
};

/** The root folder, the kernel's folders, or a path whose first part the shell may expand to one of them. */
const KERNEL_PATH = /^(?:-[^/]*)?\/[./]*(?:$|(?:dev|proc|sys)(?:\/|$)|[^/]{0,255}[*?])|(?:^|\/)\.\.(?:\/|$)/u;
const HARMLESS_KERNEL_FILE = /^\/proc\/(?:cmdline|cpuinfo|loadavg|mdstat|meminfo|mounts|uptime|version)$/u;
/** With these options, grep opens the devices that it finds, even through symbolic links. */
const OPENS_DEVICES = /^-(?:[^-]*[DR]|-de)/u;

/** Opening a device can do harm: a watchdog then reboots the node, and an endless file fills the memory. */
const mayOpenDevice = ([program = '', ...args]: readonly string[]): boolean =>
  FILE_READERS.includes(program) &&
  args.some(
    (arg) =>
      (KERNEL_PATH.test(arg) && !HARMLESS_KERNEL_FILE.test(arg)) ||
      (program.endsWith('grep') && OPENS_DEVICES.test(arg)),
  );

const withoutSudo = (words: readonly string[]): readonly string[] => {
  if (words[0] !== 'sudo') return words;
  const rest = words.slice(words[1] === '-n' ? 2 : 1);
  return rest[0] === '-u' && /^[\w-]+$/u.test(rest[1] ?? '') ? rest.slice(2) : rest;
};

/** Within double quotes, the shell keeps a backslash unless it stands before one of these special characters. */
const QUOTED = /'[^']*'|"(?:[^"$`\\]|\\[^"$`\\\n])*"/gu;
const TOKEN = new RegExp(
  [
    ' *(?:(?<separator>\\|\\|?|&&|;)',
    '(?<redirection>(?:2?> ?/dev/null|2>&1)(?![^ |;&]))',
    `(?<word>(?:[\\w@%+=:,./*?-]|${QUOTED.source})+))`,
  ].join('|'),
  'guy',
);

/** The shell may replace such a word with a file name that the program takes for an option. */
const mayExpandToOption = (word: string, unquoted: string): boolean =>
  /[*?]/u.test(word.replaceAll(QUOTED, '')) && /^[*?-]/u.test(unquoted);

/** Splits a line into the words of its commands; undefined if it uses any other syntax, such as `$x` or `> file`. */
const commandsOf = (line: string): readonly (readonly string[])[] | undefined => {
  const tokens = [...line.matchAll(TOKEN)];
  if (tokens.map(([text]) => text).join('') !== line) return undefined;
  const commands: string[][] = [[]];
  for (const { groups: { separator, word } = {} } of tokens) {
    if (separator !== undefined) commands.push([]);
    if (word === undefined) continue;
    const unquoted = word.replaceAll(QUOTED, (quoted) => quoted.slice(1, -1));
    if (mayExpandToOption(word, unquoted)) return undefined;
    commands.at(-1)?.push(unquoted);
  }
  return commands;
};

/** Whether every command of a line for `sh` is known to only read, with or without sudo. */
export const isReadingLine = (line: string): boolean =>
  commandsOf(line.trim())
    ?.map(withoutSudo)
    .every((words) => isReadingCommand(words) && !mayOpenDevice(words)) ?? false;
