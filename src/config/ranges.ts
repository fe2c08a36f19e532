/**
 * Expands the ranges in names of nodes: `node[01-03,07]` as Slurm and pdsh write them, `web[01:09:2]` as Ansible does.
 */

/** The limit is higher than the number of nodes that one console can watch over ssh. */
export const MAX_NODES = 1000;
const MAX_CHARS = 1000;

/** An error in the list of nodes, with its remedy. */
export class NodeListError extends Error {
  readonly remedy: string;
  file?: string;
  line?: number;

  constructor(message: string, remedy: string) {
    super(message);
    this.remedy = remedy;
  }
}

export const tooManyNodesError = (subject: string): NodeListError =>
  new NodeListError(
    `${subject} names more than ${MAX_NODES} nodes`,
    'name fewer, or read them from a Prometheus',
  );

/** Matches `7`, `01-09` or `a:f`, with an optional `:STEP`. */
const RANGE = /^(?:(\d{1,9})(?:[-:](\d{1,9}))?|([a-z])[-:]([a-z]))(?::([1-9]\d{0,8}))?$/u;

const valuesOf = (range: string, pattern: string): readonly string[] => {
  const [, first = '', last = first, firstLetter, lastLetter = '', step = '1'] = RANGE.exec(range) ?? [];
  const [from, to] =
    firstLetter === undefined
      ? [Number.parseInt(first, 10), Number(last)]
      : [firstLetter.charCodeAt(0), lastLetter.charCodeAt(0)];
  // The negation also catches NaN, which means that the text did not match.
  if (!(from <= to))
    throw new NodeListError(
      `"${range}" in ${pattern} is not a range`,
      'write it like node[01-50] or node[01,03]',
    );
  const length = Math.floor((to - from) / Number(step)) + 1;
  if (length > MAX_NODES) throw tooManyNodesError(pattern);
  return Array.from({ length }, (_, index) => from + index * Number(step)).map((value) =>
    firstLetter === undefined ? String(value).padStart(first.length, '0') : String.fromCharCode(value),
  );
};

/** The names that one pattern stands for. Throws a `NodeListError`. */
export const expandRanges = (pattern: string): readonly string[] => {
  if (pattern.length > MAX_CHARS)
    throw new NodeListError(`a name is longer than ${MAX_CHARS} characters`, 'shorten it');
  // The parts at odd indexes are the contents of the brackets.
  return pattern.split(/\[([^[\]]*)\]/u).reduce<readonly string[]>(
    (names, part, index) => {
      const suffixes =
        index % 2 === 0 ? [part] : part.split(',').flatMap((range) => valuesOf(range, pattern));
      if (names.length * suffixes.length > MAX_NODES) throw tooManyNodesError(pattern);
      return names.flatMap((name) => suffixes.map((suffix) => name + suffix));
    },
    [''],
  );
};

/** The names in `a,node[01,03]`. Throws a `NodeListError`. */
export const expandList = (list: string): readonly string[] => {
  const names: string[] = [];
  let pattern = '';
  for (const part of list.split(',')) {
    pattern += part;
    const isInBrackets = pattern.lastIndexOf('[') > pattern.lastIndexOf(']');
    if (pattern.length <= MAX_CHARS && isInBrackets) pattern += ',';
    else {
      names.push(...expandRanges(pattern.trim()));
      if (names.length > MAX_NODES) throw tooManyNodesError('the list');
      pattern = '';
    }
  }
  if (pattern !== '')
    throw new NodeListError(
      `"${pattern.slice(0, -1)}" is neither a name nor a range: it lacks a "]"`,
      'write it like node[01-50]',
    );
  return names;
};
