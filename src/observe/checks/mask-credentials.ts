/** Masks a check's credentials in its answers, because some endpoints echo the request headers. */

/** Shorter values are not masked, because an answer may contain them by chance. */
const MIN_SECRET_CHARS = 8;

export type Mask = {
  readonly text: (text: string) => string;
  readonly bytes: (bytes: Buffer) => Buffer;
};

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/** Matches one character escaped as in a URL, JSON, source code or HTML, even if it was escaped repeatedly. */
const ESCAPE =
  /(?:%(?:25){0,3}|\\{1,8}(?:u00|x))([0-7][0-9a-f])|\\{1,8}([^a-z0-9])|&(?:amp;){0,3}(?:#x0{0,4}([0-7][0-9a-f])|#0{0,4}(\d{2,3})|(amp|lt|gt|quot|apos));|\+/giu;

/** Decodes one match of `ESCAPE`. */
const characterOf = (match: readonly (string | undefined)[]): string => {
  const [, hex, quoted, htmlHex, decimal, entity = ''] = match;
  const code = decimal === undefined ? Number.parseInt(hex ?? htmlHex ?? '', 16) : Number(decimal);
  const character = quoted ?? ENTITIES[entity.toLowerCase()] ?? (code >= 0 ? String.fromCharCode(code) : '+');
  // In form encoding, a plus stands for a space.
  return character === '+' ? ' ' : character;
};

const unescaped = (text: string): string => text.replace(ESCAPE, (...match) => characterOf(match));

/** Maps each index of `unescaped(text)`, including its length, to the corresponding index in `text`. */
const originalIndexes = (text: string): readonly number[] => {
  const indexes: number[] = [];
  let next = 0;
  for (const match of text.matchAll(ESCAPE)) {
    for (; next <= match.index; next += 1) indexes.push(next);
    next = match.index + match[0].length + 1 - characterOf(match).length;
  }
  for (; next <= text.length; next += 1) indexes.push(next);
  return indexes;
};

/** Finds the secrets in the unescaped text, and masks the corresponding parts of the original. */
const maskEscapedSecrets = (text: string, secrets: readonly string[]): string => {
  const plain = unescaped(text);
  const spans: (readonly [number, number])[] = [];
  for (const secret of secrets)
    for (
      let index = plain.indexOf(secret);
      index !== -1;
      index = plain.indexOf(secret, index + secret.length)
    )
      spans.push([index, index + secret.length]);
  if (spans.length === 0) return text;
  const indexes = originalIndexes(text);
  let output = '';
  let copiedUpTo = 0;
  for (const [from, to] of spans.toSorted(([a], [b]) => a - b)) {
    if (from >= copiedUpTo) output += `${text.slice(indexes[copiedUpTo], indexes[from])}***`;
    copiedUpTo = Math.max(copiedUpTo, to);
  }
  return `${output}${text.slice(indexes[copiedUpTo])}`;
};

/** `user:password` and the password of a value such as `Basic dXNlcjpwYXNzd29yZA==`. */
const basicAuthSecrets = (value: string): readonly string[] => {
  const login = Buffer.from(/^Basic +(\S+)$/iu.exec(value)?.[1] ?? '', 'base64').toString('latin1');
  return [login, login.slice(login.indexOf(':') + 1)];
};

/** Creates functions that replace the values of these request headers with `***`, even if they are escaped. */
export const createMask = (headers: Readonly<Record<string, string>>): Mask => {
  // Of `Bearer TOKEN` or `session="TOKEN"; theme=dark`, an endpoint may repeat the token alone, and without its
  // padding.
  const secrets = Object.values(headers)
    .flatMap((value) => [value, ...value.split(/[\s,;"]+/u), ...basicAuthSecrets(value)])
    .flatMap((part) => [part, part.slice(part.indexOf('=') + 1), part.replace(/={1,2}$/u, '')])
    .filter(({ length }) => length >= MIN_SECRET_CHARS);
  if (secrets.length === 0) return { text: (output) => output, bytes: (bytes) => bytes };
  // A secret may contain something that looks like an escape, and be echoed with that decoded or escaped again.
  const unescapedSecrets = [
    ...new Set(secrets.flatMap((secret) => [secret.replaceAll('+', ' '), unescaped(secret)])),
  ];
  const text: Mask['text'] = (output) =>
    secrets.reduce(
      (masked, secret) => masked.replaceAll(secret, '***'),
      maskEscapedSecrets(output, unescapedSecrets),
    );
  return { text, bytes: (bytes) => Buffer.from(text(bytes.toString('latin1')), 'latin1') };
};
