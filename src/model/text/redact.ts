/**
 * Replaces the credentials in a text from a node with `***`. A credential is recognised by its place, such as a URL or
 * the name before it. Each pattern consumes what it has scanned or has a bounded length, so the time is linear.
 */

/** Group 1 is the text before a credential; the rest is the credential. A URL's password may hold a raw `@` or `/`. */
const BY_POSITION = [
  /(:\/\/[^\s/:"[]{0,128}:)(?!\d{1,5}[\s/?#,;)'])[^\s"]{1,256}(?=@)/gu,
  /(:\/\/)[\w-]{20,256}(?=@)/gu,
  /(\w:)[^\s:"]{1,128}(?=@(?:tcp|unix)\()/gu,
  /(authorization\\?["']?[:=] ?\[?\\?["']?(?:basic|bearer|token|negotiate) )[^\s"'\\]+/giu,
  /(\b[Bb]earer )(?=[\w.~+/-]{0,40}\d)[\w.~+/=-]{8,}/gu,
  /(\bcookie\\?["']?: ?\[?\\?["']?)(?=[\w.-]{1,64}=)[^\n"]+/giu,
  /(\b(?:password|identified by) E?')(?:[^'\n]|'')+/giu,
  /(\b(?:mysql|mariadb|sshpass)[\w-]{0,9} (?:[^\s]{1,64} ){0,8}?-p ?)[^\s"'-][^\s"']*/gu,
  /(\bredis-cli (?:[^\s]{1,64} ){0,8}?-a |--requirepass |\bcurl (?:[^\s]{1,64} ){0,8}?-u ?[\w.@-]{1,64}:)[^\s"']+/gu,
  /()\beyJ[\w-]{10,}[\w.-]*/gu,
];

const NAME = 'pass(?:word|wd|phrase)|[_.-]pass|pwd|secret|token|(?:api|access|secret|private)[_-]?key';
/** A value is quoted (also as JSON inside JSON), or ends at a space or the next pair. The closing quote is optional. */
const VALUE = String.raw`(\\"|["'])((?:(?!\3)(?:\\.|.))*)|((?:(?![&;,]\w{1,40}=)[^\s"'])+)`;
const NAMED = new RegExp(
  String.raw`(--[\w-]{0,40}(?:${NAME})(?= )|${NAME})(\\?["']? ?(?:=>?|:) ?\[?|(?<=--[\w-]{1,60}) )(?:${VALUE})`,
  'giu',
);
const NO_SECRET = /^(?:true|false|null|none|yes|no|ok|up|down|is|must|flag|option|or|and|\**)[.,;)}\]]*$/iu;
/** Matches prose after a colon, which is not a secret: "invalid token: expired", "secret: permission denied". */
const PROSE =
  /(?<=[a-z] |[/(][\w.-]{0,40})(?:[\w-]+: |passwd:)(?:[a-z]{1,15}|\d{1,3}|x509)[.,:;)]*(?![^\s"'])|[\w-]+: ?(?:[a-z']{1,15}:? [a-z]+(?![\w=:])|\/[a-z]{1,9}\/)|PWD=\//iuy;

const redactNamed = (text: string): string =>
  text.replace(NAMED, (all, name, separator, quote = '', quoted, bare, at) => {
    PROSE.lastIndex = at;
    return PROSE.test(text) || NO_SECRET.test(quoted ?? bare) ? all : `${name}${separator}${quote}***`;
  });

/** Redacts and truncates to `keptChars` + 4096: the `@` that marks a URL's password may lie beyond the caller's cut. */
export const redact = (text: string, keptChars: number): string =>
  redactNamed(BY_POSITION.reduce((rest, one) => rest.replace(one, '$1***'), text.slice(0, keptChars + 4096)));
