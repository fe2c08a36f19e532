/** Expands the ranges in names of nodes: `node[01-03,07]` as Slurm and pdsh write them, `web[01:09:2]` as Ansible does. */

/** The limit is higher than the number of nodes that one console can watch over ssh. */
export const MAX_NODES = 1000;
const MAX_CHARS = 1000;

/** An error in the list of nodes, with its remedy. */
export class NodesFault extends Error {
  readonly remedy: string;
  file?: string;
  line?: number;

  constructor(message: string, remedy: string) {
    super(message);
    this.remedy = remedy;
  }
}

export const tooMany = (what: string): NodesFault =>
  new NodesFault(`${what} names more than ${MAX_NODES} nodes`, 'name fewer, or read them from a Prometheus');

const RANGE = /^(?:(\d{1,9})(?:[-:](\d{1,9}))?|([a-z])[-:]([a-z]))(?::([1-9]\d{0,8}))?$/u;

const valuesOf = (range: string, word: string): readonly string[] => {
  const [, first = '', last = first, a, z = '', step = '1'] = RANGE.exec(range) ?? [];
  const [from, to] =
    a === undefined ? [Number.parseInt(first, 10), Number(last)] : [a.charCodeAt(0), z.charCodeAt(0)];
  if (!(from <= to))
    throw new NodesFault(`"${range}" in ${word} is not a range`, 'write it like node[01-50] or node[01,03]');
  const length = Math.floor((to - from) / Number(step)) + 1;
  if (length > MAX_NODES) throw tooMany(word);
  return Array.from({ length }, (_, index) => from + index * Number(step)).map((value) =>
    a === undefined ? String(value).padStart(first.length, '0') : String.fromCharCode(value),
  );
};

/** The names that one word stands for. Throws a `NodesFault`. */
export const expandRanges = (word: string): readonly string[] => {
  if (word.length > MAX_CHARS)
    throw new NodesFault(`a name is longer than ${MAX_CHARS} characters`, 'shorten it');
  // The parts at odd indexes are the contents of the brackets.
  return word.split(/\[([^[\]]*)\]/u).reduce<readonly string[]>(
    (names, part, index) => {
      const ends = index % 2 === 0 ? [part] : part.split(',').flatMap((range) => valuesOf(range, word));
      if (names.length * ends.length > MAX_NODES) throw tooMany(word);
      return names.flatMap((name) => ends.map((end) => name + end));
    },
    [''],
  );
};

/** The names in `a,node[01,03]`. Throws a `NodesFault`. */
export const expandList = (list: string): readonly string[] => {
  const names: string[] = [];
  let word = '';
  for (const part of list.split(',')) {
    word += part;
    if (word.length <= MAX_CHARS && word.lastIndexOf('[') > word.lastIndexOf(']')) word += ',';
    else {
      if (names.push(...expandRanges(word.trim())) > MAX_NODES) throw tooMany('the list');
      word = '';
    }
  }
  if (word !== '')
    throw new NodesFault(
      `"${word.slice(0, -1)}" is neither a name nor a range: it lacks a "]"`,
      'write it like node[01-50]',
    );
  return names;
};
