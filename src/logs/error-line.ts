/** Classifies log records by their text: whether they report an error, and how severe it is. Pure. */

import type { LogLine } from '../model/observation.ts';
import { namesErrno } from './errno-names.ts';
import { ERROR, INFO, WARNING } from './log-types.ts';
import { hasFields } from './message.ts';

/** The journal gives stderr the priority of ordinary output, so errors must be recognised by their text. */
const ERROR_TEXT =
  /\b(?:errors?|exceptions?|fatal|emerg|panic(?:ked)?|fail(?:ed|ures?|s)?|cannot|can't|could not|unable|refused|denied|invalid|corrupt(?:ed)?|missing|mismatch|not found|not permitted|no such|in use|no space|too many|out of memory|timed out|bad|unknown|unrecogni[sz]ed|unexpected|unsupported|illegal|undefined|line:? \d+)\b/iu;
/** `ERROR`, `KeyError`, `NullPointerException`. */
const ERROR_NAME = /\b(?:ERROR|EXCEPTION)\b|[a-z](?:Error|Exception)\b/u;
/** Words that say why something has failed, and not only that it has. A timeout gives no reason. */
const REASON =
  /\b(?:refused|denied|rejected|forbidden|unauthori[sz]ed|invalid|incorrect|wrong|illegal|bad|corrupt(?:ed)?|missing|mismatch|conflict(?:s|ing)|expired|unreachable|unknown|unrecogni[sz]ed|unsupported|undefined|in use|too (?:many|few|large|long)|out of memory|no (?:such|space|route)|(?:not|\w+n't) (?:found|permitted|allowed|exist|match|known|running|resolve)|already (?:exists|been)|authentication (?:failed|required))\b/iu;

/**
 * A session id in base64, as Dovecot writes it after a process id, an address or `session=`. Its `+` and `/` can set
 * off letters that look like an error's name.
 */
const SESSION_ID = /(?<=\d>|,|session=)<[A-Za-z0-9+/]{16,64}>/gu;

const withoutSessionIds = (text: string): string => text.replaceAll(SESSION_ID, '<>');

export const statesReason = (text: string): boolean => REASON.test(text);

const namesError = (text: string): boolean => {
  const ownText = withoutSessionIds(text);
  return ERROR_NAME.test(ownText) || namesErrno(ownText);
};

export const isErrorText = (text: string): boolean =>
  ERROR_TEXT.test(withoutSessionIds(text)) || namesError(text);

/** Whether the line is an error, by its priority or its text. */
export const isError = ({ priority, text }: LogLine): boolean =>
  priority <= ERROR || isErrorText(text) || levelOf(text) === ERROR;

/** The phrases with which a running program reports that it has rejected a request, or is blocked. */
const REFUSAL =
  /\b(?:crit(?:ical)?|reject(?:ed|ing)?|refusing|defer(?:red|ring)|exceed(?:ed|s)|exhausted|expired|unavailable|unreachable|incorrect|timeout|deadlock|still waiting|stalled|stuck|(?<!accept )read-?only|not (?:allowed|responding|available)|is (?:full|locked)|couldn't|dropp(?:ed|ing))\b(?![=_])/iu;
/** A count of zero errors: "0 errors", "failed=0", "keys expired: 0". */
const NO_ERRORS =
  /\b(?:0|no|without) (?:errors?|fail(?:ed|ures?))\b|\b(?:err(?:ors?)?|fail(?:ed|ures?))"?[=:] ?(?:0\b|false|none|null|<nil>|"")|\b[a-z]{2,12}ed: 0\b(?![.:x]\w)/giu;
/** A placeholder for a missing value: `client_name=unknown`, `unknown[10.0.0.1]`, `[unknown]`. */
const PLACEHOLDER = /[=[<("](?:unknown|undefined)\b(?! \w{1,20}(?:[ ":]|$))|\bunknown\[/giu;
/** A client disconnected early, as health checks (ours too) do. The last phrase starts such a Python traceback. */
const HANG_UP = /reset by peer|broken pipe|unexpected eof|during processing of request/iu;
/** nginx logs an error when it refuses a request that any visitor can send: for a missing page, or beyond a limit. */
const VISITOR_REFUSED =
  /\*\d+ (?:(?:open\(\) )?"[^"]*" (?:failed|is not found) \(2: |limiting (?:requests|connections)|client (?:sent|intended) )/u;
/** Docker and containerd warn whenever somebody stops or replaces a container. Its own state says more. */
const ABOUT_ONE_CONTAINER =
  /\blevel=warning .{0,300}(?:(?:container[= ]|\bid=|docker-)[0-9a-f]{64}| namespace=moby$)/u;
/**
 * Captures the first digit of the status in an access log line: common log format, HAProxy's, a table or JSON.
 * Caddy logs 0 if it has sent no response.
 */
export const ACCESS_STATUS =
  / HTTP\/[\d.]{1,3}" (\d)\d\d |\d\/\+?\d{1,9} (\d)\d\d \+?\d|\| (\d)\d\d \||"status": ?([1-5])\d\d\b|"size": ?\d+, ?"status": ?(0)\b/u;
/** A request, a login or a query. A client has chosen parts of such a line, often without quotes around them. */
const REQUEST =
  /\b(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)[ "|]{1,9}\/|\bHTTP\/\d| - - \[\d\d\/[A-Z][a-z]{2}\/\d{4}|, client: |#\d+: \*\d+ |\b(?:[Cc]lient|rhost|helo|uri)(?:=|":)|[Uu]ser.?[Aa]gent"?[:=]|\[client |\b(?:for|[Ii]nvalid|[Uu]nknown|authenticating) user |\buser=<|\b(?:[Ll]ogin|[Aa]uthentication) (?:failed|failure)|\b[Ff]ailed (?:login|password)|\b(?:STATEMENT|QUERY|NOQUEUE):/u;

/** Whether a client may have chosen parts of the text. */
export const isAboutRequest = (text: string): boolean => REQUEST.test(text);

/**
 * A field, a tag such as `[error]`, `[core:crit]` or `[E]`, the prefix of glog, CUPS or etcd 3.4, `error:`, or a word in
 * capitals.
 */
const LEVEL_NOTATIONS =
  /\b(?:level(?:_?name)?|lvl|severity)"?[=:] ?"?(\w+)|[[<](?:\w*:)?([A-Za-z]+)[\]>]|^([EFWI])\d{4} |^([EWID]) \[\d\d\/|\d ([EW]) \| |^([A-Za-z]{4,8}): |(?<![\p{L}\d_/=-])(\p{Lu}{3,11})(?![\p{L}\d_=])/gu;
/** The numbers are those of pino and bunyan. The translations are those of PostgreSQL and Java. */
const LEVELS = [
  [/^(?:[ef]|[56]0|err(?:or)?|fatal|ftl|crit(?:ical)?|alert|emerg(?:ency)?|panic|severe)$/iu, ERROR],
  [/^(?:fehler|schwerwiegend|erreur|errore|erro|grave|ошибка)$/iu, ERROR],
  [/^(?:w|40|wrn|n?warn(?:ing|ung)?)$/iu, WARNING],
  [/^(?:[id]|[123]0|inf|info|dbg|debug|trace)$/iu, INFO],
] as const;

/** The syslog priority of the level that a program has written into its line; undefined if there is none. */
export const levelOf = (text: string): number | undefined =>
  [
    ...withoutSessionIds(text)
      .slice(0, hasFields(text) ? 2000 : 80)
      .matchAll(LEVEL_NOTATIONS),
  ]
    .map(([, ...names]) => LEVELS.find(([pattern]) => pattern.test(names.join('')))?.[1])
    .find(Boolean);

/** Whether a program rates its own line as worse than an error. FATAL does not count: for PostgreSQL, it is routine. */
export const isCritical = (text: string): boolean =>
  /\b(?:CRITICAL|EMERG(?:ENCY)?|PANIC)\b/u.test(text.slice(0, 80)) && !isAboutRequest(text);

/** Whether the unit's own record reports that some of its work has failed. */
export const reportsFailure = (line: LogLine): boolean => {
  if (line.from !== 'unit' || VISITOR_REFUSED.test(line.text) || ABOUT_ONE_CONTAINER.test(line.text))
    return false;
  const level = levelOf(line.text);
  // Only one group of the pattern matches, so joining them gives the first digit of the status.
  const status = ACCESS_STATUS.exec(line.text)?.slice(1).join('');
  if (status !== undefined && !(level === ERROR && hasFields(line.text))) return status === '5';
  // The text is searched for error words only in a warning, and in a line without a level.
  if (level === ERROR || level === INFO) return level === ERROR;
  const text = line.text.replaceAll(NO_ERRORS, '').replaceAll(PLACEHOLDER, '');
  return !HANG_UP.test(text) && (isError({ ...line, text }) || REFUSAL.test(text));
};

/** Whether the line only says that another service did not answer. */
export const blamesPeer = ({ text }: Pick<LogLine, 'text'>): boolean =>
  /refused|timed? ?out|unreachable|no route|unavailable/iu.test(text) || ACCESS_STATUS.test(text);

/** The line's syslog priority, or a worse level that its text states. Most programs log all lines at one priority. */
export const severityOf = ({ text, priority }: Pick<LogLine, 'text' | 'priority'>): number =>
  Math.min(priority, levelOf(text) ?? (namesError(text) ? ERROR : priority));

/** systemd begins a remark on a unit file with the file and the line. */
const UNIT_FILE_REMARK = /^\/\S{1,400}:\d{1,6}: /u;
const UNIT_NAME_FIRST = /^\S{1,255}\.service: /u;

/**
 * Whether systemd only remarks on a unit's settings, and goes on. Its process that prepares a command logs as the unit,
 * begins with the unit's name, and gives a line the priority of an error if the command cannot run.
 */
export const isRemarkOfSystemd = ({ from, priority, text }: LogLine): boolean => {
  if (priority <= ERROR) return false;
  // What a program writes to its output has the priority INFO, whatever it begins with.
  return from === 'systemd' ? UNIT_FILE_REMARK.test(text) : priority < INFO && UNIT_NAME_FIRST.test(text);
};

export const mayExplain = (line: LogLine): boolean => line.priority <= WARNING || isError(line);
