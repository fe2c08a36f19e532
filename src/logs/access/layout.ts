/**
 * Turns the format of an access log into a layout: the steps with which observe/files/count-requests.awk takes a line
 * apart. Fields are found by their position, because a client controls the path, the user name and the user agent. A
 * step is the letter of an operation, the letter of a role, and an encoded literal: `Ls_20` takes the text up to the
 * next space as the status. Pure.
 */

/** What a field holds, with its letter in a step. `word`, `number` and `text` are not used, but must fit. */
const ROLES = {
  status: 's',
  /** "GET /cart HTTP/1.1". */
  request: 'r',
  path: 'u',
  method: 'm',
  time: 't',
  duration: 'd',
  /** A duration that is used if the first one is missing in a line. */
  otherDuration: 'e',
  /** The server's own code for how the request ended. */
  flags: 'f',
  client: 'c',
  agent: 'a',
  /** Unknown text that may begin with the client and may contain a time. */
  prefix: 'p',
  word: 'w',
  number: 'n',
  text: 'x',
} as const;
export type Role = keyof typeof ROLES;

export type Field = {
  readonly role: Role;
  /** For a duration: its unit, in ms. */
  readonly unitMs?: number;
  /** For a duration: the lowest rank is used if a format has several. */
  readonly rank?: number;
  /** The value may be a list, such as "10.0.0.1:80, 10.0.0.2:80". */
  readonly isList?: true;
  /** The server may leave out the field, together with the space before it. */
  readonly isOptional?: true;
};
/** A format is a sequence of literal texts and fields. */
export type Token = string | Field;

/** Steps that are separated by colons. A layout consists only of characters that need no quotes in a shell. */
export type Layout = string;

/** The operations of a step, with their letters. */
const OPERATIONS = {
  /** Takes the text up to the literal as the value. */
  takeFirst: 'L',
  /** Takes the text after the last occurrence of the literal as the value. */
  takeLast: 'R',
  startsWith: 'P',
  endsWith: 'S',
  contains: 'C',
  excludes: 'N',
  /** The literal is the unit of the role's duration, in ms. */
  unit: 'U',
  /** Sets the flags of the request to the role's letter if the line contains the literal. */
  mark: 'F',
  /** Also passes the line on as text if it has the level of an error. */
  keepErrors: 'E',
  /** Gives up unless a status has been found. */
  needsStatus: 'Q',
  /** Removes the spaces from lists. */
  joinLists: 'Z',
  jsonKey: 'J',
  pairKey: 'K',
} as const;

/** Writes each byte that is not a letter or a digit as `_` and two hex digits. */
const encode = (text: string): string =>
  [...new TextEncoder().encode(text)]
    .map((byte) => {
      const character = String.fromCharCode(byte);
      return /[A-Za-z0-9]/u.test(character) ? character : `_${byte.toString(16).padStart(2, '0')}`;
    })
    .join('');

const encodeStep = (operation: keyof typeof OPERATIONS, literal = '', role: Role = 'text'): string =>
  `${OPERATIONS[operation]}${ROLES[role]}${encode(literal)}`;

const isField = (token: Token | undefined): token is Field => typeof token === 'object';
const isDuration = ({ role }: Field): boolean => role === 'duration' || role === 'otherDuration';

/** Fields without a literal between them cannot be separated. They still hold a path, as `$host$request_uri` does. */
const joinFields = (first: Field, second: Field): Field => {
  if (first.role === 'path' || second.role === 'path') return { role: 'path' };
  return { role: first.role === 'time' && second.role === 'time' ? 'time' : 'text' };
};

/** Joins neighbours of the same kind, so that literals and fields alternate. */
const mergeNeighbours = (tokens: readonly Token[]): readonly Token[] => {
  const result: Token[] = [];
  for (const token of tokens.filter((one) => one !== '')) {
    const last = result.at(-1);
    if (isField(last) && isField(token)) result[result.length - 1] = joinFields(last, token);
    else if (typeof last === 'string' && typeof token === 'string') result[result.length - 1] = last + token;
    else result.push(token);
  }
  // The node removes the spaces at the end of a line.
  const last = result.at(-1);
  return typeof last === 'string'
    ? [...result.slice(0, -1), last.replace(/ {1,9}$/u, '')].filter(Boolean)
    : result;
};

/** Splits a request line without quotes around it into its three words: method, path and protocol. */
const withSplitRequest = (tokens: readonly Token[]): readonly Token[] =>
  tokens.flatMap((token, at): readonly Token[] => {
    const isBare = isField(token) && token.role === 'request' && /^ /u.test(`${tokens[at + 1] ?? ''}`);
    return isBare ? [{ role: 'method' }, ' ', { role: 'path' }, ' ', { role: 'word' }] : [token];
  });

/** Keeps the two best durations of a format. */
const withRankedDurations = (tokens: readonly Token[]): readonly Token[] => {
  const durations = tokens.filter(isField).filter(isDuration);
  const [best, second] = durations.toSorted((one, other) => (one.rank ?? 0) - (other.rank ?? 0));
  return tokens.map((token): Token => {
    if (!isField(token) || !isDuration(token) || token === best) return token;
    return { ...token, role: token === second ? 'otherDuration' : 'word' };
  });
};

/**
 * Returns two variants of a format with optional fields: one without them, and one with each group of them as one text.
 */
const variantsOf = (tokens: readonly Token[]): readonly (readonly Token[])[] => {
  const isOptional = (token: Token | undefined): boolean => isField(token) && token.isOptional === true;
  if (!tokens.some(isOptional)) return [tokens];
  const withoutOptional = tokens.flatMap((token, at): Token | [] => {
    if (isOptional(token)) return [];
    return typeof token === 'string' && isOptional(tokens[at + 1]) ? token.replace(/ $/u, '') : token;
  });
  const isWithinGroup = (at: number): boolean => isOptional(tokens[at - 1]) && isOptional(tokens[at + 1]);
  return [withoutOptional, tokens.filter((token, at) => token !== ' ' || !isWithinGroup(at))].map(
    mergeNeighbours,
  );
};

/** Reads from the left up to the field at `pivot`, then from the right. That field gets what remains. */
const stepsAround = (tokens: readonly Token[], pivot: number): readonly string[] => {
  const literalAt = (at: number): string => (isField(tokens[at]) ? '' : `${tokens[at] ?? ''}`);
  const fields = [...tokens.entries()].flatMap(([at, token]) => (isField(token) ? { ...token, at } : []));
  const start = literalAt(0);
  const end = literalAt(tokens.length - 1);
  const fromLeft = fields.filter(({ at }) => at < pivot);
  const fromRight = fields.filter(({ at }) => at > pivot).toReversed();
  return [
    ...(start === '' ? [] : [encodeStep('startsWith', start)]),
    ...(end === '' ? [] : [encodeStep('endsWith', end)]),
    ...fromLeft.map(({ at, role }) => encodeStep('takeFirst', literalAt(at + 1), role)),
    ...fromRight.map(({ at, role }) => encodeStep('takeLast', literalAt(at - 1), role)),
    encodeStep('takeFirst', '', fields.find(({ at }) => at === pivot)?.role),
  ];
};

/** Each pivot makes one more layout, which the node must try on lines that do not fit. */
const PIVOTS_MAX = 3;

/**
 * The positions of the fields that may contain the literal after them, as a user agent without quotes does; the last
 * one first. A quote or a tab ends a field for certain, because servers escape both.
 */
const pivotsOf = (tokens: readonly Token[], joinsLists: boolean): readonly number[] => {
  const pivots = [...tokens.entries()].flatMap(([at, token]) => {
    const next = tokens[at + 1];
    if (!isField(token) || typeof next !== 'string' || /["\t[]/u.test(next)) return [];
    const isFreeText = ['text', 'agent'].includes(token.role) || (token.isList && !joinsLists);
    return isFreeText ? at : [];
  });
  return pivots.length === 0 ? [tokens.findLastIndex(isField)] : pivots.toReversed().slice(0, PIVOTS_MAX);
};

/** Texts by which the lines of a format are recognised or marked. */
export type LineMarkers = {
  /** Each line contains this text. */
  readonly contains?: string | undefined;
  /** No line contains this text. */
  readonly excludes?: string | undefined;
  /** By text: the letter that becomes the flags of the lines that contain it. The letter `i` means "do not count". */
  readonly flags?: Readonly<Record<string, string>> | undefined;
  /** Programs also use the format to log their errors, whose messages are needed as text. */
  readonly mayOmitSuccesses?: boolean | undefined;
};

const markerSteps = ({
  contains,
  excludes,
  flags = {},
  mayOmitSuccesses,
}: LineMarkers): readonly string[] => [
  ...(contains === undefined ? [] : [encodeStep('contains', contains)]),
  ...(excludes === undefined ? [] : [encodeStep('excludes', excludes)]),
  ...(mayOmitSuccesses ? [encodeStep('keepErrors')] : []),
  ...Object.entries(flags).map(([text, letter]) => `${OPERATIONS.mark}${letter}${encode(text)}`),
];

const unitSteps = (field: Field): readonly string[] =>
  isDuration(field) ? [encodeStep('unit', `${field.unitMs}`, field.role)] : [];

/** A field that is found by its key, in JSON or in pairs such as `status=200`. */
export type KeyedField = Field & { readonly key: string };

const keySteps = (fields: readonly KeyedField[], operation: 'jsonKey' | 'pairKey'): readonly string[] =>
  fields.flatMap((field) => [...unitSteps(field), encodeStep(operation, field.key, field.role)]);

/** The layout for lines of JSON or of pairs. Of several keys with the same role, the first that a line has counts. */
export const keyedLayout = (
  kind: 'json' | 'pairs',
  fields: readonly KeyedField[],
  markers: LineMarkers,
): Layout => {
  const operation = kind === 'json' ? 'jsonKey' : 'pairKey';
  const { status = [], other = [] } = Object.groupBy(fields, ({ role }) =>
    role === 'status' ? role : 'other',
  );
  return [
    ...markerSteps(markers),
    encodeStep('contains', kind === 'json' ? '{' : '='),
    ...keySteps(status, operation),
    encodeStep('needsStatus'),
    ...keySteps(other, operation),
  ].join(':');
};

/**
 * The layouts for a format, to be tried in order; none if it has no field. `pairs` are further fields that may stand
 * anywhere in a line.
 */
export const layoutsOf = (
  format: readonly Token[],
  markers: LineMarkers = {},
  pairs: readonly KeyedField[] = [],
): readonly Layout[] =>
  variantsOf(mergeNeighbours(format)).flatMap((variant) => {
    const tokens = withRankedDurations(withSplitRequest(variant));
    const fields = tokens.filter(isField);
    if (fields.length === 0) return [];
    const hasListSeparator = tokens.some((token) => typeof token === 'string' && /, | : /u.test(token));
    const joinsLists = fields.some(({ isList }) => isList) && !hasListSeparator;
    const commonSteps = [
      ...markerSteps(markers),
      ...keySteps(pairs, 'pairKey'),
      ...fields.flatMap(unitSteps),
      ...(joinsLists ? [encodeStep('joinLists')] : []),
    ];
    return pivotsOf(tokens, joinsLists).map((pivot) =>
      [...commonSteps, ...stepsAround(tokens, pivot)].join(':'),
    );
  });

/** Whether the format has a status that can be separated from its neighbours. */
export const hasStatus = (format: readonly Token[]): boolean =>
  mergeNeighbours(format).some((token) => isField(token) && token.role === 'status');
