/** Recognises logged errors that a restart does not fix, such as a full disk, and names the remedy for each. Pure. */

import type { Guess } from '../model/finding.ts';
import type { LogLine } from '../model/observation.ts';
import { isAboutRequest, isErrorText, statesReason } from './error-line.ts';
import { LOOKUP_ERROR } from './lookup-errors.ts';
import { messageOf } from './message.ts';
import type { LogRecord } from './records.ts';

/** The reason why a start would fail again. */
export type Obstacle = {
  /** The reason, such as "another process holds its port". */
  readonly why: string;
  /** The operator's first step, such as "free its port". */
  readonly remedy: string;
  /** `why` explains the last start, but need not hold for the next one. `remedy` is then not needed. */
  readonly allowsStart?: true;
};

/** The kind of thing that an error names, and that a follow-up can look at. */
export type ErrorTopic = 'port' | 'address' | 'denied' | 'missing' | 'read-only' | 'environment' | 'mount';

/** A remedy that never stops or deletes anything, because a client can forge the log line on which it rests. */
type HarmlessRemedy = `${'check' | 'find' | 'correct' | 'raise' | 'renew' | 'restore'} ${string}`;

type ErrorPattern = Pick<Obstacle, 'why'> & {
  readonly remedy: HarmlessRemedy;
  /** A match must begin in the program's own text, outside of `CLIENT_TEXT`. */
  readonly pattern: RegExp;
  /** Restricts the writer of the line. Absent for messages of the operating system, which any program may pass on. */
  readonly isFrom?: (line: LogLine) => boolean;
  /** A second pattern that the line must match. */
  readonly contextPattern?: RegExp;
  /** Takes the place of `remedy` if the line names a file. */
  readonly remedyForFile?: (path: string, line?: string) => HarmlessRemedy;
  /** Restricts the files to which `remedyForFile` applies. */
  readonly file?: RegExp;
  readonly topic?: ErrorTopic;
  /** The error is a shortage on the node, and not a fault in the unit's files. */
  readonly isNodeShortage?: true;
  /** The program ends after this line, whatever it logs then, and whatever its exit code is. */
  readonly isFinal?: true;
  /** The facts of the node that may confirm the error: a full disk, or a wrong clock that rejects certificates. */
  readonly confirmWith?: 'disks' | 'clock';
};

const CONFIGURATION = /\/etc\/|\b(?:conf|cfg|cn?f|ya?ml|toml|ini|directive|configuration file)\b/iu;

/** Matches any of the alternatives, ignoring case. */
const anyOf = (...alternatives: readonly RegExp[]): RegExp =>
  new RegExp(alternatives.map(({ source }) => source).join('|'), 'iu');

/** The first pattern that matches a line wins. */
export const ERROR_PATTERNS: readonly ErrorPattern[] = [
  {
    pattern: /^(?:server error: |etcdserver: )?the member has been permanently removed from the cluster$/u,
    isFrom: ({ unit }) => /\betcd/u.test(unit),
    why: 'its log says that it was removed from its cluster',
    remedy: 'check its membership (etcdctl member list)',
    isFinal: true,
  },
  {
    pattern: /\bmember [\da-f]{1,16} has already been bootstrapped$/u,
    isFrom: ({ unit }) => /\betcd/u.test(unit),
    why: 'it has no data, but its cluster knows it as a member',
    remedy: 'check its membership (etcdctl member list), as it must join anew',
    isFinal: true,
  },
  {
    pattern: /^Failed to load environment files/u,
    isFrom: ({ from }) => from === 'systemd',
    why: 'its environment file cannot be read',
    remedy: 'restore its EnvironmentFile=',
    topic: 'environment',
  },
  {
    pattern: /^mounting /u,
    isFrom: ({ from }) => from === 'systemd',
    why: 'one of its volumes cannot be mounted',
    remedy: 'correct its volumes',
    topic: 'mount',
  },
  {
    pattern: /address (?:is )?already in use|address in use|EADDRINUSE|port is already allocated/iu,
    why: 'another process uses its port',
    remedy: 'find the process on its port (ss -ltnp)',
    topic: 'port',
    isNodeShortage: true,
  },
  {
    pattern: /can(?:no|')t assign requested address|EADDRNOTAVAIL/iu,
    contextPattern: /\b(?:bind|listen)/iu,
    why: 'its node lacks the address that it listens on',
    remedy: 'correct its address (ip addr)',
    topic: 'address',
  },
  {
    // An exhausted inotify watch limit gives ENOSPC like a full disk, and an exhausted instance limit gives EMFILE.
    // The second pattern excludes a watcher that fails to write to a full disk, and paths that contain "watch".
    pattern: /no space left on device|ENOSPC|too many open files|EMFILE/iu,
    contextPattern: /^(?!.*\bwrit(?:e|ing)\b).*(inotify|(?<![/.-])\bwatch(?:e[rs]s?|ing)?\b)/iu,
    why: 'it has reached the inotify limit',
    remedy: 'raise the limits fs.inotify.* (sysctl)',
  },
  {
    pattern: /no space left on device|ENOSPC|disk quota exceeded/iu,
    why: 'its disk is full',
    remedy: 'check the space on its disk (df -h, df -i)',
    confirmWith: 'disks',
    isNodeShortage: true,
  },
  {
    // A unit's sandbox (`ProtectSystem=`) also makes folders read-only. A faulty disk is detected from the host facts.
    pattern: /read-only file ?system|EROFS/iu,
    why: 'a folder that it writes to is read-only',
    remedy: 'check why its folder is read-only (findmnt, unit file)',
    topic: 'read-only',
  },
  {
    pattern: /certificate (?:has )?expired|certificate is not yet valid/iu,
    why: 'a certificate that it needs is refused',
    remedy: 'renew the certificate that it needs',
    confirmWith: 'clock',
  },
  {
    // Many programs make a self-signed certificate at their start, which is no error.
    pattern: anyOf(
      /certificate verify failed|certificate is not valid/u,
      /(?:error|failed|problem|reason): self.signed certificate/u,
      /^self.signed certificate$|self.signed certificate in certificate chain/u,
      /unable to (?:verify the first|get (?:local )?issuer) certificate/u,
      /x509:/u,
      /unable to load (?:the )?(?:certificate|private key)/u,
    ),
    why: 'a certificate that it needs is refused',
    remedy: 'check that certificate and its issuer',
  },
  {
    pattern: LOOKUP_ERROR,
    why: 'a name that it needs does not resolve there',
    remedy: 'check DNS on its node, and the name in its settings',
  },
  {
    pattern: /too many open files|EMFILE|ENFILE/iu,
    why: 'it has reached its limit of open files',
    remedy: 'raise LimitNOFILE=',
  },
  {
    pattern:
      /can't start new thread|cannot fork|unable to create (?:new )?native thread|resource temporarily unavailable|EAGAIN/iu,
    contextPattern: /fork|clone|thread|spawn/iu,
    why: 'it has reached its limit of processes',
    remedy: 'raise TasksMax= or LimitNPROC=',
  },
  {
    pattern: /cannot allocate memory|ENOMEM|bad_alloc|MemoryError|OutOfMemoryError|out of memory/iu,
    why: 'it ran out of memory',
    remedy: 'check the memory of its node, and its limit',
    isNodeShortage: true,
  },
  {
    // Unix sockets are excluded, because their errors are about file permissions.
    pattern: /permission denied|EACCES/iu,
    contextPattern: /^(?!.*(?:unix|\.sock\b)).*(\bbind|\blisten|make_sock)/iu,
    why: 'it has no permission to bind its port',
    remedy: 'check that it may bind its port (CAP_NET_BIND_SERVICE)',
  },
  {
    pattern: /permission denied|EACCES|AccessDeniedException/iu,
    why: 'it has no permission for a file that it needs',
    remedy: 'correct owner and mode of its files',
    remedyForFile: (path) => `check its access to ${path}`,
    topic: 'denied',
  },
  {
    pattern: /no such file or directory|ENOENT/iu,
    why: 'a file that it needs is missing',
    remedy: 'restore the missing file',
    remedyForFile: (path) =>
      path.endsWith('.sock') ? `check the server that creates ${path}` : `restore ${path}`,
    topic: 'missing',
  },
  {
    // The pattern matches a line number, or else the usual phrases.
    pattern: anyOf(
      /\bline(?=:? \d)/u,
      // The colon in "nginx.conf:12". The path is left out of the match, because it is `CLIENT_TEXT`.
      /(?<=\.(?:conf|cfg|cn?f|ya?ml|toml|ini)|\/etc\/[\w./@+-]{1,100}):(?=\d)/u,
      /(?:unknown|unrecogni[sz]ed|bad|invalid) (?:configuration )?(?:directive|keyword|option|parameter)/u,
      /(?:syntax|pars(?:e|ing)) error/u,
      /(?:error|failed|cannot|unable)(?: \w+)? pars/u,
    ),
    // Errors about requests mention parameters too, so the line must be about a configuration file.
    contextPattern: CONFIGURATION,
    file: CONFIGURATION,
    why: 'its configuration has an error',
    remedy: 'correct its configuration',
    remedyForFile: (path, line) => `correct ${line === undefined ? '' : `line ${line} of `}${path}`,
  },
];

/** A path, and the number of a line if it follows. */
const FILE = /(?<![\w/:.])(\/[\w@+-][\w.@+/-]{0,200})(?::(\d{1,6}))?/gu;
const LINE = /\bline:? (\d{1,6})/iu;
/** Programs name themselves at the beginning of their lines. */
const PROGRAM = /\/s?bin\//u;

/** The file that a line names, and the number of a line in it. */
const fileIn = ({ file }: ErrorPattern, text: string) => {
  const files = [...text.matchAll(FILE)].filter(([match]) => file?.test(match) ?? true);
  const [, path, line = LINE.exec(text)?.[1]] =
    files.find(([match]) => !PROGRAM.test(match)) ?? files.at(-1) ?? [];
  return { path: path?.replace(/\.$/u, ''), line };
};

/** The remedy for a known error, with the file that its line names. */
const remedyFor = (match: ErrorPattern, text: string): string => {
  const { path, line } = fileIn(match, text);
  return path === undefined ? match.remedy : (match.remedyForFile?.(path, line) ?? match.remedy);
};

/** Matches errors that the program tolerates: "no such file or directory, using defaults". */
const TOLERATED =
  /\b(?:ignor(?:ed|ing)|skipp(?:ed|ing)|continuing|falling back|reverting|using (?:the )?defaults?)\b/iu;

export const isTolerated = (text: string): boolean => TOLERATED.test(text);

/** A quote that is not an apostrophe within a word, and does not open the program's own `message: "…"`. */
const OPENING_QUOTE = String.raw`(?<!message: |\w)(["'])`;
/** A quotation may contain quotes, so it ends only at the last one, or at the end of a clipped or unbalanced line. */
const REST_OF_QUOTATION = '(?:.{0,2000}…$|.{0,2000}\\1|.*)';
const ABSOLUTE_PATH = String.raw`(?<!\w)\/[^\s:]*`;
/** Quotations and paths, which a client may choose. */
const CLIENT_TEXT = new RegExp(`${OPENING_QUOTE}${REST_OF_QUOTATION}|${ABSOLUTE_PATH}`, 'gu');

/** The known error that a record reports. */
const patternIn = (record: LogRecord): ErrorPattern | undefined => {
  const { text, source } = record;
  if (isTolerated(text) || isAboutRequest(text)) return undefined;
  const message = messageOf(text);
  // NUL marks the text that a client may have chosen, and keeps the positions of the rest.
  const masked = message.replace(CLIENT_TEXT, (part) => '\0'.repeat(part.length));
  const context = source === undefined ? text : `${source} ${text}`;
  // The first test spares most patterns the copy with the flag `g`.
  const matchesOutsideClientText = (pattern: RegExp): boolean =>
    pattern.test(message) &&
    [...message.matchAll(new RegExp(pattern, `g${pattern.flags}`))].some(
      ({ index }) => masked[index] !== '\0',
    );
  return ERROR_PATTERNS.find(
    ({ pattern, contextPattern, isFrom }) =>
      (isFrom?.(record) ?? true) &&
      matchesOutsideClientText(pattern) &&
      (contextPattern?.test(context) ?? true),
  );
};

/** Messages that only follow from an earlier error: "could not create any sockets", "aborting". */
const CONSEQUENCE =
  /\b(?:abort|bind|clos|exit|initiali[sz]|listen|load|open|quit|set-?up|shut|socket|start|stop|terminat|(?:test|check) failed|found in config|config(?:uration)? file)|^(?:npm|make)\b/iu;

/** Whether the text is an error with a reason of its own. `path` is the file that the earlier error has named. */
const isIndependentError = (text: string, path: string | undefined): boolean => {
  const isAboutSameFile = path !== undefined && text.includes(path) && !statesReason(text);
  return isErrorText(text) && !CONSEQUENCE.test(text) && !isTolerated(text) && !isAboutSameFile;
};

/**
 * The newest known error, and the first record that reports it, if possible with a file. Undefined if the program went
 * on and failed for another reason.
 */
const newestKnownError = (
  records: readonly LogRecord[],
): { readonly match: ErrorPattern; readonly record: LogRecord } | undefined => {
  const matches = records.map(patternIn);
  const lastIndex = matches.findLastIndex((match) => match !== undefined);
  const match = matches[lastIndex];
  if (match === undefined) return undefined;
  const { path } = fileIn(match, records[lastIndex]?.text ?? '');
  if (!match.isFinal && records.slice(lastIndex + 1).some(({ text }) => isIndependentError(text, path)))
    return undefined;
  const matchingRecords = records.filter((_, index) => matches[index] === match);
  const record =
    matchingRecords.find(({ text }) => remedyFor(match, text) !== match.remedy) ?? matchingRecords[0];
  return record && { match, record };
};

/** The record that reports the newest known error. `records` are oldest first, here and below. */
export const knownRecord = (records: readonly LogRecord[]): LogRecord | undefined =>
  newestKnownError(records)?.record;

/** The topic of the newest known error, with its message and the file that it names; undefined if it has no topic. */
export const errorTopicOf = (records: readonly LogRecord[]) => {
  const { match, record } = newestKnownError(records) ?? {};
  if (match?.topic === undefined || record === undefined) return undefined;
  const text = messageOf(record.text);
  return { topic: match.topic, text, path: fileIn(match, text).path };
};

/** The error after which a program has ended, though it may have exited with success. */
export const finalError = (records: readonly LogRecord[]): Obstacle | undefined => {
  const { match } = newestKnownError(records) ?? {};
  return match?.isFinal && match;
};

/** Whether the newest known error is a shortage on the node, and not a fault of the unit's files. */
export const blamesNode = (records: readonly LogRecord[]): boolean =>
  newestKnownError(records)?.match.isNodeShortage === true;

/**
 * Returns the newest known error with its remedy; undefined if there is none. The result is only a `Guess`, unless the
 * error is final, comes from systemd, or names a file during a failed start. `hadClients` means that the run had
 * started, so a client may have written the line. `confirmWith` names the node facts that could confirm the error.
 */
export const knownError = (
  records: readonly LogRecord[],
  hadClients = false,
): ((Obstacle | Guess) & Pick<ErrorPattern, 'confirmWith'>) | undefined => {
  const { match, record } = newestKnownError(records) ?? {};
  if (match === undefined || record === undefined) return undefined;
  const { why, confirmWith } = match;
  const remedy = remedyFor(match, record.text);
  const namesFile = remedy !== match.remedy;
  const isCertain = match.isFinal || record.from !== 'unit' || (namesFile && !hadClients);
  return isCertain ? { why, remedy, confirmWith } : { maybe: `${why}: ${remedy}`, confirmWith };
};

/** systemd's own exit codes: it could not run the program at all (systemd.exec(5)). */
const SETUP_EXITS = { min: 200, max: 243 };

const SETUP_OBSTACLES: Readonly<Record<number, Obstacle>> = {
  200: { why: 'its working directory cannot be entered', remedy: 'create its WorkingDirectory=' },
  209: { why: 'its log file cannot be opened', remedy: 'correct its StandardOutput=' },
  216: { why: 'its group does not exist there', remedy: 'create its group, or correct Group=' },
  217: { why: 'its user does not exist there', remedy: 'create its user, or correct User=' },
  226: {
    why: 'a folder that its unit file names is missing',
    remedy: 'create the folders of its ReadWritePaths= and BindPaths=',
  },
  243: { why: 'a credential that it needs cannot be read', remedy: 'restore its LoadCredential=' },
};

const EXIT_EXEC = 203;
const SPAWNING = /^(?:\S+: )?Failed at step (\w+) spawning (\/\S+): /u;

/** The program that systemd could not execute, which may be that of `ExecStartPre=`. */
export const unexecutedProgram = (lines: readonly LogLine[]): string | undefined =>
  lines
    .flatMap(({ text }) => SPAWNING.exec(text)?.slice(1) ?? [])
    .find((_, index, all) => all[index - 1] === 'EXEC');

/** Why systemd could not run the program; undefined if the exit code is the program's own. `lines` are that run's. */
export const setupError = (exitCode: number, lines: readonly LogLine[]): Obstacle | undefined => {
  // systemd keeps no exit code for the first process of a service that forks.
  const isExec = exitCode === EXIT_EXEC || SPAWNING.exec(lines.at(-1)?.text ?? '')?.[1] === 'EXEC';
  if (!isExec && (exitCode < SETUP_EXITS.min || exitCode > SETUP_EXITS.max)) return undefined;
  const [program] = lines.flatMap(({ text }) => SPAWNING.exec(text)?.[2] ?? []);
  // If a sandbox setting names the missing program, systemd fails before the EXEC step.
  const isProgramMissing = lines.some(
    ({ text }) => !SPAWNING.test(text) && text.includes(`${program}: No such file`),
  );
  if (isExec || isProgramMissing) {
    const why = 'its program is missing, or cannot be executed';
    return { why, remedy: `restore its program ${program ?? '(ExecStart=)'}` };
  }
  return (
    SETUP_OBSTACLES[exitCode] ?? {
      why: `systemd cannot run it, exit ${exitCode}`,
      remedy: 'correct its unit file (systemctl status)',
    }
  );
};

/** How Docker reports that the kernel would not execute a container's program. */
const CONTAINER_EXEC =
  /^(?:\S+ exec user process caused|exec:? "?([^":]{1,200}|(?<=")[^"]{1,200}(?="))"?): (.{1,300})$/u;

/** The kernel's errors for execve(2), each with what it means for the program. */
const EXEC_ERRORS: readonly (readonly [RegExp, why: string, remedy: string])[] = [
  [/not found in \$PATH|^stat /u, 'is not in its image', 'correct its command, or its image'],
  [/permission denied/u, 'is not executable', 'make its program executable (chmod +x)'],
  [
    /no such file/u,
    'exists, but its interpreter does not, as with Windows line endings',
    'correct the first line and the line endings of its program',
  ],
  [
    /exec format error/u,
    'has no #! line, or was built for another CPU',
    'add a #! line to its program, or use the image for this CPU',
  ],
];

/** Why a container's program could not be executed; undefined if the last record is about something else. */
export const execError = (records: readonly LogRecord[]): Obstacle | undefined => {
  const [, program = 'its program', error = ''] = CONTAINER_EXEC.exec(records.at(-1)?.text ?? '') ?? [];
  if (/^\S+ \S/u.test(program) && error.includes('not found'))
    return {
      why: `"${program}" is taken as the name of one program`,
      remedy: 'write each word of its command as an element of its own',
    };
  const [, why, remedy] = EXEC_ERRORS.find(([pattern]) => pattern.test(error)) ?? [];
  return remedy === undefined ? undefined : { why: `${program} ${why}`, remedy };
};

const NO_SERVER = /connection refused|ECONNREFUSED|connect\(\) to unix:\S{1,200} failed \(2: /iu;
const LOCAL_SERVER = /(?:127\.0\.0\.1|localhost|\[::1\]):(\d{2,5})\b|\/([\w.-]{1,100}\.sock)\b/u;

/** The local port, or the name of the Unix socket, at which a program has found no server. */
export const unreachableServerIn = (text: string): string | undefined => {
  // From `client:` on, a visitor has chosen all that nginx logs, apart from the upstream.
  const [ownText = ''] = text.split(', client: ', 1);
  const upstream = /, upstream: "([^"]{0,200})/u.exec(text)?.[1] ?? '';
  const match = LOCAL_SERVER.exec(ownText) ?? LOCAL_SERVER.exec(upstream.split('/', 3).join('/'));
  return NO_SERVER.test(ownText) ? match?.slice(1).join('') : undefined;
};
