/**
 * Replaces the credentials in a text from a node with `***`. A credential is recognised by its position, by the name
 * before it, or by its randomness. Each pattern consumes what it has scanned or has a bounded length, so the time is
 * linear.
 *
 * `redact` masks what is recognised as a credential, and is for text that is only viewed, such as a log. No list of
 * credentials is complete, so `redactForStorage` also masks what merely may be one. All text that can reach a finding,
 * an event or an action gets that, and thereby every recording, report, notification and audit record.
 */
import { redactCommandLine } from './command-line.ts';
import { redactAfterWords } from './credential-words.ts';
import { redactRandom, redactRandomRuns } from './random-tokens.ts';
import { redactNamed } from './secret-names.ts';

/**
 * In each of the `patterns`, group 1 is the text before a credential, and the rest is the credential. They run only on
 * a text that matches the `hint`, which saves most of the time on ordinary log lines.
 */
type Rules = { readonly hint: RegExp; readonly patterns: readonly RegExp[] };

const URLS: Rules = {
  hint: /@/u,
  patterns: [
    // A password may hold a raw `@` or `/`. PHP escapes the slashes in JSON. The URLs of nginx's sockets and of
    // container images only look alike.
    /(:\\?\/\\?\/[^\s/:"[]{0,128}:)(?!\d{1,5}[\s/\\?#,;)']|(?<=\/unix:)\/)[^\s"]{1,256}(?=@(?!sha256:))/gu,
    /(:\\?\/\\?\/)[\w-]{20,256}(?=@)/gu,
    /(\w:)[^\s:"]{1,128}(?=@(?:tcp|unix)\()/gu,
  ],
};

const HEADERS: Rules = {
  hint: /authorization|bearer|cookie/iu,
  patterns: [
    /(authorization\\?["']?(?:[:=]| ?=>) ?\[?\\?["']?(?:basic|bearer|token|negotiate|ntlm|api-?key|key|bot|oauth|splunk) )[^\s"'\\]+/giu,
    // With an unknown scheme or none, the value must differ from the word in "authorization: denied".
    /(authorization\\?["']?(?:[:=]| ?=>) ?\[?\\?["']?(?:[a-z-]{2,20} )?)(?=[a-z.~+/_-]{0,40}\d)[\w.~+/-]{8}[\w.~+/=:-]*/giu,
    /(\bAuthorization: )[\w.~+/=-]{8,512}$/gmu,
    /(\b[Bb]earer )(?=[\w.~+/-]{0,40}\d)[\w.~+/=-]{8,}/gu,
    /(\bcookie\\?["']?: ?\[?\\?["']?)(?=[\w.-]{1,64}=)[^\n"]+/giu,
  ],
};

const COMMANDS: Rules = {
  hint: / -[apuwPU]| --user|pass:/u,
  patterns: [
    /(\b(?:mysql|mariadb|sshpass|mongo|(?:docker|podman) login)[\w-]{0,9} (?:[^\s]{1,64} ){0,8}?-p ?["']?)[^\s"'-][^\s"']*/gu,
    /(\b(?:redis|valkey)-cli (?:[^\s]{1,64} ){0,8}?-a ["']?)[^\s"']+/gu,
    /(\bldap[a-z]{3,6} (?:[^\s]{1,64} ){0,8}?-w ["']?)[^\s"']+/gu,
    /(\b(?:curl|etcdctl) (?:[^\s]{1,64} ){0,8}?(?:-[uU] ?|--user[ =])["']?[\w.@-]{1,64}:)[^\s"']+/gu,
    /(\bipmitool (?:[^\s]{1,64} ){0,8}?-P ["']?)[^\s"']+/gu,
    /( -pass(?:in|out)? pass:)[^\s"']+/gu,
  ],
};

/** Without a terminal, a password is often piped into the program that would prompt for it. */
const PIPES: Rules = {
  hint: /\| ?sudo |passwd|-stdin/u,
  patterns: [
    /(\b(?:echo|printf) )(?:(?!\b(?:echo|printf) ).){1,128}?(?= ?\| ?(?:sudo (?:-\w{1,8} ){0,3}(?:-[a-z]{0,3}S|--stdin)|(?:sudo (?:-n )?)?(?:ch|smb)?passwd\b|[^\n|;&]{1,120}--password-stdin))/gu,
  ],
};

const SQL: Rules = {
  hint: /(?:password|by) E?'/iu,
  patterns: [/(\b(?:password|identified (?:with \w{1,40} )?by) E?')(?:[^'\n]|'')+/giu],
};

const FORMATS: Rules = {
  hint: /eyJ|PRIVATE KEY|SECRET-KEY|SetCredential|\$\w{1,8}\$|:AA/u,
  patterns: [
    // A JSON Web Token.
    /()\beyJ[\w-]{10,}[\w.-]*/gu,
    /(-BEGIN [A-Z\d ]{0,20}PRIVATE KEY(?: BLOCK)?-----(?:\s|\\n)?)(?:(?!-----).)+/gsu,
    /(AGE-SECRET-KEY-)\w+/gu,
    /(\bSetCredential=[\w.-]{1,64}:).+/gu,
    // A password hash of crypt(3).
    /((?<![\w$])\$(?:[156y]|2[aby]|apr1|argon2id?)\$)[\w./$=,+]{20,}/gu,
    // A Telegram bot token, which is a part of each URL of its API.
    /(\d{6}:)AA[\w-]{30,}/gu,
  ],
};

const BY_POSITION = [URLS, HEADERS, COMMANDS, PIPES, SQL, FORMATS];

/** The `@` that marks a URL's password may lie this far beyond the part that the caller keeps. */
const LOOKAHEAD_CHARS = 4096;

const applyRules = (text: string, { hint, patterns }: Rules): string =>
  hint.test(text) ? patterns.reduce((redacted, pattern) => redacted.replace(pattern, '$1***'), text) : text;

const redactByContext = (text: string, keptChars: number): string =>
  redactNamed(BY_POSITION.reduce(applyRules, text.slice(0, keptChars + LOOKAHEAD_CHARS)));

/** Redacts the text, and truncates it to `keptChars` plus `LOOKAHEAD_CHARS`. */
export const redact = (text: string, keptChars: number): string =>
  redactRandom(redactByContext(text, keptChars));

/** The query of a URL, with or without its host. It may also follow a `#`, as the tokens of OAuth do. */
const QUERY = /\?(?<=\/[^\s"?]{0,200}\?)[\w%][^\s"'<>]*|[?#](?<=\w.)[\w.%[\]-]{1,64}=[^\s"'<>]*/gu;
const QUERY_END = /[.,:;)\]\\]{0,4}$/u;
const PARAMETER_NAME = /^(?:amp;)?[\w.%[\]-]{1,64}=/u;

const redactQuery = (query: string): string => {
  const end = QUERY_END.exec(query.slice(-4))?.[0] ?? '';
  const parameters = query.slice(1, query.length - end.length).split('&');
  const masked = parameters.map((one) => one && `${PARAMETER_NAME.exec(one)?.[0] ?? ''}***`);
  return `${query[0]}${masked.join('&')}${end}`;
};

/** A command that sudo, cron, systemd-run, Node or Python quotes. */
const QUOTED_COMMAND =
  /(\bCOMMAND=|\bCommand failed: |\brun-\w{1,40}\.(?:service|scope) - (?=\/))(.+)|((?:\bCMD(?:END)?|\) END) \((?:\[\d{1,10}\] )?|\bCommand '\[?)((?:(?!\]?' (?:returned|timed out|died)|\)$).)+)/gmu;
/** A shell prints "Command 'foo' not found". */
const ONLY_PROGRAM = /^[\w./-]{1,100}' /u;

const redactQuotedCommands = (text: string): string =>
  text.replace(QUOTED_COMMAND, (match, ...groups: (string | undefined)[]) => {
    const [before = '', command = ''] = groups.slice(0, 4).filter((group) => group !== undefined);
    return ONLY_PROGRAM.test(command) ? match : before + redactCommandLine(command);
  });

/** Like `redactForStorage`, but keeps a random value that has no name. Use it for a value that is compared. */
export const redactComparedValue = (text: string, keptChars: number): string =>
  redactAfterWords(redactQuotedCommands(redactByContext(text, keptChars)).replace(QUERY, redactQuery));

/**
 * Like `redact`, and also masks the arguments of a quoted command, the values in query strings, what follows a word for
 * a credential, and random text of any case.
 */
export const redactForStorage = (text: string, keptChars: number): string =>
  redactRandomRuns(redactRandom(redactComparedValue(text, keptChars)));

/** Redacts a line for a shell. This must happen before the line is quoted, which would disguise its words. */
export const redactCommand = (line: string): string => redactForStorage(redactCommandLine(line), Infinity);
