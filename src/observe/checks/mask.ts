/** Masks a check's credentials in its answers, because some endpoints echo the request headers. */

/** Shorter values are not masked, because an answer may contain them by chance. */
const LEAST_CHARS = 8;

export type Mask = {
  readonly text: (text: string) => string;
  readonly bytes: (bytes: Buffer) => Buffer;
};

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/** Matches one character escaped as in a URL, JSON, source code or HTML, even if it was escaped repeatedly. */
const ESCAPE =
  /(?:%(?:25){0,3}|\\{1,8}(?:u00|x))([0-7][0-9a-f])|\\{1,8}([^a-z0-9])|&(?:amp;){0,3}(?:#x0{0,4}([0-7][0-9a-f])|#0{0,4}(\d{2,3})|(amp|lt|gt|quot|apos));|\+/giu;

const characterOf = (match: readonly (string | undefined)[]): string => {
  const [, hex, quoted, htmlHex, decimal, entity = ''] = match;
  const code = decimal === undefined ? Number.parseInt(hex ?? htmlHex ?? '', 16) : Number(decimal);
  const character = quoted ?? ENTITIES[entity.toLowerCase()] ?? (code >= 0 ? String.fromCharCode(code) : '+');
  // In form encoding, a plus stands for a space.
  return character === '+' ? ' ' : character;
};

const unescaped = (text: string): string => text.replace(ESCAPE, (...match) => characterOf(match));

/** Maps each index of `unescaped(text)`, including its length, to the corresponding index in `text`. */
const placesIn = (text: string): readonly number[] => {
  const places: number[] = [];
  let next = 0;
  for (const match of text.matchAll(ESCAPE)) {
    while (next <= match.index) places.push(next++);
    next = match.index + match[0].length + 1 - characterOf(match).length;
  }
  while (next <= text.length) places.push(next++);
  return places;
};

const withoutEscaped = (text: string, secrets: readonly string[]): string => {
  const plain = unescaped(text);
  const spans: (readonly [number, number])[] = [];
  for (const secret of secrets)
    for (let at = plain.indexOf(secret); at !== -1; at = plain.indexOf(secret, at + secret.length))
      spans.push([at, at + secret.length]);
  if (spans.length === 0) return text;
  const places = placesIn(text);
  let output = '';
  let done = 0;
  for (const [from, to] of spans.toSorted(([a], [b]) => a - b)) {
    if (from >= done) output += `${text.slice(places[done], places[from])}***`;
    done = Math.max(done, to);
  }
  return `${output}${text.slice(places[done])}`;
};

/** `user:password` and the password of a value such as `Basic dXNlcjpwYXNzd29yZA==`. */
const loginIn = (value: string): readonly string[] => {
  const login = Buffer.from(/^Basic +(\S+)$/iu.exec(value)?.[1] ?? '', 'base64').toString('latin1');
  return [login, login.slice(login.indexOf(':') + 1)];
};

export const createMask = (headers: Readonly<Record<string, string>>): Mask => {
  // Of `Bearer TOKEN` or `session="TOKEN"; theme=dark`, an endpoint may repeat the token alone, and without its padding.
  const secrets = Object.values(headers)
    .flatMap((value) => [value, ...value.split(/[\s,;"]+/u), ...loginIn(value)])
    .flatMap((part) => [part, part.slice(part.indexOf('=') + 1), part.replace(/={1,2}$/u, '')])
    .filter(({ length }) => length >= LEAST_CHARS);
  if (secrets.length === 0) return { text: (output) => output, bytes: (bytes) => bytes };
  // A secret may contain something that looks like an escape, and be echoed with that decoded or escaped again.
  const plain = [...new Set(secrets.flatMap((secret) => [secret.replaceAll('+', ' '), unescaped(secret)]))];
  const text: Mask['text'] = (output) =>
    secrets.reduce((left, secret) => left.replaceAll(secret, '***'), withoutEscaped(output, plain));
  return { text, bytes: (bytes) => Buffer.from(text(bytes.toString('latin1')), 'latin1') };
};
