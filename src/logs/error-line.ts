/** Classifies single log lines by their text: whether they report an error, and which part is the message. Pure. */

import type { LogLine } from '../model/observation.ts';
import { ERROR, INFO, WARNING } from './model.ts';

/** The journal gives stderr the priority of ordinary output, so errors must be recognised by their text. */
const ERROR_TEXT =
  /\b(?:errors?|exceptions?|fatal|emerg|panic(?:ked)?|fail(?:ed|ures?|s)?|cannot|can't|could not|unable|refused|denied|invalid|corrupt(?:ed)?|missing|mismatch|not found|not permitted|no such|in use|no space|too many|out of memory|timed out|bad|unknown|unrecogni[sz]ed|unexpected|unsupported|illegal|undefined|line:? \d+)\b/iu;
/** `ENOENT`, `EADDRINUSE`, `KeyError`, `NullPointerException`. */
const ERROR_NAME = /\bE[A-Z]{4,}\b|[a-z](?:Error|Exception)\b/u;
/** Time, level and process, which many programs write before the message, in any order. */
const LEAD =
  /^(?:\[?\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| UTC| ?[+-]\d\d:?\d\d)?\]?|\d\d:\d\d:\d\d(?:[.,]\d+)?|[[(<]?(?:error|err|fatal|emerg|alert|critical|crit|panic|warning|warn|info|E|F)[\])>]?(?=[\s:])|\[\d+\]|\(\d+\)|\d+#\d+|\*\d+ |\[\w*:[a-z]+\]|\[pid [\w: ]+\]|[^\s@]{1,64}@\S{1,64}(?= [A-Z]+: {2})|FastCGI sent in stderr: "|PHP message:)[\s:|-]*/iu;

/** systemd's prefix of a message about a program that it could not run. */
const BEFORE_PROGRAM = /^\S+\.service: (?:Failed at step EXEC spawning )?/u;

/** A log in JSON, or in pairs such as `level=error msg="cannot start" err="port in use"`. */
const IN_FIELDS = /^(?:\{"|[a-z]+=\S)/u;
const FIELDS = ['msg|message', 'err|error'].map(
  (names) => new RegExp(`\\b(?:${names})"?[=:] ?"((?:[^"\\\\]|\\\\.)+)(?:"|$)`, 'u'),
);

/** The message and the error of a structured line, as in "cannot start: port in use"; empty for other lines. */
const fieldsIn = (text: string): string =>
  IN_FIELDS.test(text)
    ? FIELDS.flatMap((field) => field.exec(text)?.[1]?.replaceAll(/\\(["\\])/gu, '$1') ?? []).join(': ')
    : '';

/** The message without the time and the level before it. Of a log in fields, only the message and the error. */
export const withoutLead = (text: string): string => {
  const fields = fieldsIn(text);
  if (fields !== '') return fields;
  let rest = text.replace(BEFORE_PROGRAM, '');
  for (let lead = LEAD.exec(rest); lead !== null; lead = LEAD.exec(rest)) rest = rest.slice(lead[0].length);
  return rest === '' ? text : rest;
};

/**
 * PostgreSQL's details, a frame of a stack trace, or a property that Node.js prints below an error: `code: 'ENOSPC',`.
 */
const BELOW_ERROR =
  /\b(?:STATEMENT|DETAIL|HINT|CONTEXT): {2}|^\s*(?:#\d+ |Stack trace:|LINE \d+: |thrown in |at |File "|raise |throw |Emitted '|(?!error)[a-z]\w*: (?:'[^']*'|-?\d+),?$)/u;

/** Whether the line only continues the error above it. */
export const isBelowError = (text: string): boolean => BELOW_ERROR.test(text);

export const isErrorText = (text: string): boolean =>
  !isBelowError(text) && (ERROR_TEXT.test(text) || ERROR_NAME.test(text));

/** Whether the line is an error, by its priority or its text. */
export const isError = ({ priority, text }: LogLine): boolean =>
  priority <= ERROR || isErrorText(text) || levelOf(text) === ERROR;

/** The phrases with which a running program reports that it has rejected a request, or is blocked. */
const REFUSAL =
  /\b(?:crit(?:ical)?|reject(?:ed|ing)?|refusing|defer(?:red|ring)|exceed(?:ed|s)|exhausted|expired|unavailable|unreachable|incorrect|timeout|deadlock|still waiting|stalled|stuck|read-?only|not (?:allowed|responding|available)|is (?:full|locked)|couldn't|dropp(?:ed|ing))\b(?![=_])/iu;
/** A count of zero errors: "0 errors", "failed=0". */
const NO_ERRORS =
  /\b(?:0|no|without) (?:errors?|fail(?:ed|ures?))\b|\b(?:err(?:ors?)?|fail(?:ed|ures?))"?[=:] ?(?:0\b|false|none|null|<nil>|"")/giu;
/** A placeholder for a missing value: `client_name=unknown`, `unknown[10.0.0.1]`, `[unknown]`. */
const PLACEHOLDER = /[=[<("](?:unknown|undefined)\b(?! \w{1,20}(?:[ ":]|$))|\bunknown\[/giu;
/** A client disconnected early, as health checks (ours too) do. The last phrase starts such a Python traceback. */
const HANG_UP = /reset by peer|broken pipe|unexpected eof|during processing of request/iu;
/** nginx logs an error for each request that it answers with 404. */
const MISSING_PAGE = /\*\d+ (?:open\(\) )?"[^"]*" (?:failed|is not found) \(2: /u;
/** Captures the first digit of the status in an access log line: common log format, HAProxy's, a table or JSON. */
export const ACCESS_STATUS =
  / HTTP\/[\d.]{1,3}" (\d)\d\d |\d\/\+?\d{1,9} (\d)\d\d \+?\d|\| (\d)\d\d \||"status": ?([1-5])\d\d\b/u;
/** A request, a login or a query. A client has chosen parts of such a line, often without quotes around them. */
const REQUEST =
  /\b(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)[ "|]{1,9}\/|\bHTTP\/\d|, client: |#\d+: \*\d+ |\b(?:[Cc]lient|rhost|helo|uri)(?:=|":)|[Uu]ser.?[Aa]gent"?[:=]|\[client |\b(?:for|[Ii]nvalid|[Uu]nknown|authenticating) user |\buser=<|\b(?:[Ll]ogin|[Aa]uthentication) (?:failed|failure)|\b[Ff]ailed (?:login|password)|\b(?:STATEMENT|QUERY|NOQUEUE):/u;

/** Whether a client may have chosen parts of the text. */
export const isAboutRequest = (text: string): boolean => REQUEST.test(text);

/** A field, a tag such as `[error]`, `[core:crit]` or `[E]`, the prefix of glog, `error:`, or a word in capitals. */
const LEVEL_PLACES =
  /\b(?:level(?:_?name)?|lvl|severity)"?[=:] ?"?(\w+)|[[<](?:\w*:)?([A-Za-z]+)[\]>]|^([EFWI])\d{4} |^([A-Za-z]{4,8}): |(?<![\p{L}\d_/=-])(\p{Lu}{3,11})(?![\p{L}\d_=])/gu;
/** The numbers are those of pino and bunyan. The translations are those of PostgreSQL and Java. */
const LEVELS = [
  [/^(?:[ef]|[56]0|err(?:or)?|fatal|ftl|crit(?:ical)?|alert|emerg(?:ency)?|panic|severe)$/iu, ERROR],
  [/^(?:fehler|schwerwiegend|erreur|errore|erro|grave|ошибка)$/iu, ERROR],
  [/^(?:w|40|wrn|warn(?:ing|ung)?)$/iu, WARNING],
  [/^(?:[id]|[123]0|inf|info|dbg|debug|trace)$/iu, INFO],
] as const;

/** The syslog priority of the level that a program has written into its line; undefined if there is none. */
export const levelOf = (text: string): number | undefined =>
  [...text.slice(0, IN_FIELDS.test(text) ? 2000 : 80).matchAll(LEVEL_PLACES)]
    .map(([, ...names]) => LEVELS.find(([pattern]) => pattern.test(names.join('')))?.[1])
    .find(Boolean);

/** Whether the unit's own line reports that some of its work has failed. */
export const reportsFailure = (line: LogLine): boolean => {
  if (line.from !== 'unit' || isBelowError(line.text) || MISSING_PAGE.test(line.text)) return false;
  const level = levelOf(line.text);
  const status = ACCESS_STATUS.exec(line.text)?.slice(1).join('');
  if (status !== undefined && !(level === ERROR && IN_FIELDS.test(line.text))) return status === '5';
  // The text is searched for error words only in a warning, and in a line without a level.
  if (level === ERROR || level === INFO) return level === ERROR;
  const text = line.text.replaceAll(NO_ERRORS, '').replaceAll(PLACEHOLDER, '');
  return !HANG_UP.test(text) && (isError({ ...line, text }) || REFUSAL.test(text));
};

/** The message, also without the tags of a process or a session before it: "lmtp(alice)<98>: ". A path stays. */
export const messageOf = (text: string): string => {
  const rest = withoutLead(text);
  const [tag] = /^[^\s/]\S*: (?=\S+ \S+ \S)/u.exec(rest) ?? [];
  return tag === undefined || isErrorText(tag) ? rest : messageOf(rest.slice(tag.length));
};

/** Whether the line only says that another service did not answer. */
export const blamesPeer = ({ text }: Pick<LogLine, 'text'>): boolean =>
  /refused|timed? ?out|unreachable|no route|unavailable/iu.test(text) || ACCESS_STATUS.test(text);

/** The line's syslog priority, or a worse level that its text states. Most programs log all lines at one priority. */
export const severityOf = ({ text, priority }: Pick<LogLine, 'text' | 'priority'>): number =>
  Math.min(priority, levelOf(text) ?? (ERROR_NAME.test(text) ? ERROR : priority));

export const mayExplain = (line: LogLine): boolean => line.priority <= WARNING || isError(line);
