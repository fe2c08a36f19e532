/** Masks the value that follows a name such as `password`, in the syntax of shells, configuration files and dumps. */
import { SYSTEM_FOLDER } from './random-tokens.ts';

export const KEY_KINDS =
  'api|access|secret|private|encryption|signing|master|account|preshared|licen[cs]e|auth';
const SECRET_KEYWORDS = [
  'pass(?:word|wd|phrase)|(?:[_.&?-]|store|key|require)pass|pwd|secret|token',
  String.raw`\bpw(?==)|\b(?:pass|credentials?)(?=["']: ?["'])`,
  `(?:${KEY_KINDS})[_.-]?key`,
  '(?:sst_|master)auth|-encrypt(?==)|[?&]sig|(?:amz-|goog-|[?&])signature',
].join('|');
/** Only these endings leave the name that of a secret. `password_file` and `token_ttl` name something else. */
const ENDINGS = String.raw`key|base|base64|hash|value|string|old|new|confirm(?:ation)?|\d{1,2}`;
const SECRET_NAME = `(?:${SECRET_KEYWORDS})(?:[_.-]?(?:${ENDINGS})){0,2}`;
const HINT = /pass|pw|secret|token|key|auth|-encrypt|sig(?:nature)?=|credential|_(?:cookie|salt|psk)/iu;

const QUOTE = String.raw`\\?["']`;
/** `=`, `:` or `=>`, and what Go, PHP, Rust, Erlang and Python print before a string. */
const ASSIGNMENT = String.raw`(?:${QUOTE})?(?:\](?= ?=))? {0,20}(?:=>\s{0,20}|[=:] {0,20}|%3D)(?:\[|string\(\d{1,5}\) |Some\(|<<|[bu](?=["']))?`;
/** The gap after an option: a space, a continued line, or the comma in a list of arguments. */
const AFTER_OPTION = String.raw`(?<=(?:^|[\s"'])-[\w.-]{1,60})(?: {1,8}\\\n\s{0,40}| {1,8}|${QUOTE}, ?(?=${QUOTE}))`;
/** The name is itself a value: `('password', '…')`, `name="password" value="…"`, `{password,<<"…">>}`. */
const IN_PAIR = String.raw`(?<=\(["'][\w.-]{1,60})["'], ?(?=["'])|${QUOTE},? ?(?:${QUOTE})?value(?:${QUOTE})?[=:] ?|,<<`;
/** A value is quoted (also as JSON inside JSON), or ends at a space or the next pair. The closing quote is optional. */
const VALUE = String.raw`(\\"|["'])((?:(?!\3)(?:\\.|.))*)|((?:(?![&;,]\w{1,40}=)[^\s"'])+)`;

/** Each pattern captures the name, the separator, the opening quote, a quoted value and a bare value. */
const NAMED_VALUE_PATTERNS = [
  new RegExp(`(${SECRET_NAME})(${IN_PAIR}|${ASSIGNMENT}|${AFTER_OPTION})(?:${VALUE})`, 'giu'),
  // An environment variable may have any ending, unless the ending names a setting.
  new RegExp(
    String.raw`((?<![A-Za-z])(?:(?:PASSWORD|SECRET|TOKEN)_[A-Z\d_]{1,30}|(?<=_)(?:KEY|AUTH|COOKIE|CREDENTIALS?|SALT|PSK)))(?<!(?:PUBLIC|PUB|CACHE|PRIMARY|ROUTING|SORT)_KEY|_(?:FILE|PATH|DIR|URL|URI|ENDPOINT|NAME|TYPE|MODE|METHOD|HEADER|TTL|TIMEOUT|LIFETIME|EXPIRY|LENGTH|LIMIT|COUNT|SIZE|SECONDS|DAYS|BACKEND))(=)(?:${VALUE})`,
    'gu',
  ),
  // A directive of Redis, keepalived, HAProxy or OpenLDAP, at the start of a line.
  new RegExp(
    String.raw`^([ \t]{0,20}(?:requirepass|masterauth|auth_pass|stats auth|rootpw|bindpw))([ \t]{1,20})(?:${VALUE})`,
    'gmu',
  ),
  // An XML element. The closing tag distinguishes it from a placeholder in a usage text.
  new RegExp(
    String.raw`(${SECRET_NAME})((?<=<[\w:.-]{1,60})(?: [^<>]{1,200})?>)()()([^<\n]{1,512})(?=</)`,
    'giu',
  ),
];

/** A state, an empty value, or a word of a sentence about an option: "the --password argument is required". */
const NO_SECRET =
  /^(?:true|false|null|none|yes|no|on|off|ok|up|down|is|was|must|cannot|requires|needs|flag|option|argument|parameter|instead|to|or|and|\**)[.,;)}\]]*$/iu;
/** A variable that systemd or a shell expands, the next option, or the end of a continued line. */
const NO_VALUE = /^(?:\$[A-Z_]{1,60}|\$\{\w{1,60}\}|--[a-z][a-z.-]{1,60}(?:=.*)?|\\)$/u;
/** Matches prose after a colon, which is not a secret: "invalid token: expired", "secret: permission denied". */
const PROSE =
  /(?<=[a-z] |[/(][\w.-]{0,40})(?:[\w-]+: |passwd:)(?:[a-z]{1,15}|\d{1,3}|x509)[.,:;)]*(?![^\s"'])|[\w-]+: ?(?:[a-z']{1,15}:? [a-z]+(?![\w=:])|\/[a-z]{1,9}\/)|PWD=\//iuy;
/** Matches at a name that is followed by an error: `Post "https://host/token": EOF`, "token: ExpiredError". */
const ERROR =
  /(?<=:\/\/[^\s"]{1,200})[\w-]{1,40}\\?": (?!\\?["'])|[\w-]{1,40}: (?:[A-Z][A-Za-z]{1,60}(?:Error|Exception)\b|[A-Z]{2,10}-?\d{3,8}: )/uy;
/** Matches at the name in an option that takes no value, such as `--no-ask-password`. */
const SWITCH = /(?<=-(?:no|ask|skip)-?)[a-z-]{1,20} /uy;

const matchesAt = (pattern: RegExp, text: string, index: number): boolean => {
  pattern.lastIndex = index;
  return pattern.test(text);
};

const isSecret = (value: string): boolean =>
  !(NO_SECRET.test(value) || NO_VALUE.test(value) || SYSTEM_FOLDER.test(value));

const maskValues = (text: string, pattern: RegExp): string =>
  text.replace(pattern, (match, name, separator, quote = '', quoted, bare, offset) => {
    const isAssigned = ![PROSE, ERROR, SWITCH].some((exception) => matchesAt(exception, text, offset));
    return isAssigned && isSecret(bare ?? quoted) ? `${name}${separator}${quote}***` : match;
  });

export const redactNamed = (text: string): string =>
  HINT.test(text) ? NAMED_VALUE_PATTERNS.reduce(maskValues, text) : text;
