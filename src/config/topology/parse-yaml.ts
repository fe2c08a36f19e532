/** Parses YAML, checks it against a zod schema, and converts every error to a Problem with its line. */

import type { YAMLMap } from 'yaml';
import { isMap, isNode, isScalar, isSeq, LineCounter, type Node, parseDocument, stringify } from 'yaml';
import * as z from 'zod';
import { tryRead } from '../../lib/try-read.ts';
import type { Problem } from '../../model/config-problem.ts';
import { suggestName } from './names.ts';

// zod would compile a parser for each schema. Only one document is read per start, so that would take longer than it
// saves.
z.config({ jitless: true });

export type Path = readonly PropertyKey[];

/** Reports a problem at a path of the document, with its remedy. */
export type Report = (path: Path, message: string, remedy: string) => void;

type ProblemAt = (path: Path, message: string, remedy: string, at?: 'value' | 'key') => Problem;

export type LoadFailure = { readonly ok: false; readonly problems: readonly Problem[] };

/** `written` is the document's value before the schema has filled in defaults. */
export type Parsed<T> =
  | { readonly ok: true; readonly value: T; readonly written: unknown; readonly problemAt: ProblemAt }
  | LoadFailure;

/**
 * Combines an error message with its remedy. zod messages are a single string, so a line feed separates the two. The
 * message starts with "is", because the written value is put in front of it.
 */
export const withRemedy = (message: string, remedy: string): string => `${message}\n${remedy}`;

/** A text that must pass a test. `message` and `remedy` are as for `withRemedy`. */
export const checkedText = (isValid: (text: string) => boolean, message: string, remedy: string) =>
  z.string().refine(isValid, withRemedy(message, remedy));

const SECRET = /pass(?:wor[dt]|phrase|wd)?$|secret|token|credential|api_?key/iu;

const remedyFor = (key: string, knownKeys: readonly string[]): string =>
  SECRET.test(key)
    ? 'remove it: no secret belongs in this file; ssh asks its agent or you, and TLS keys are files of their own'
    : suggestName(key, knownKeys);

/** An object that allows only these keys. For an unknown key, the remedy names the nearest known one. */
export const strict = <S extends z.ZodRawShape>(shape: S) =>
  z.strictObject(shape, {
    error: (issue) =>
      issue.code === 'unrecognized_keys'
        ? // One remedy per line, in the order of the keys.
          issue.keys.map((key) => remedyFor(key, Object.keys(shape))).join('\n')
        : undefined,
  });

export const inlineYaml = (value: unknown): string =>
  stringify(value, { collectionStyle: 'flow', flowCollectionPadding: false, lineWidth: 0 }).trimEnd();

const lineOf = ({ line = Number.MAX_SAFE_INTEGER }: Problem): number => line;

/** Sorts by line; problems without a position come last. */
export const loadFailure = (problems: readonly Problem[]): LoadFailure => ({
  ok: false,
  problems: problems.toSorted((a, b) => lineOf(a) - lineOf(b) || (a.column ?? 0) - (b.column ?? 0)),
});

/** Parses and validates YAML 1.2. Returns the schema's value, or all problems sorted by line. */
export const parseYaml = <T>(source: {
  readonly file?: string | undefined;
  readonly text: string;
  readonly schema: z.ZodType<T>;
}): Parsed<T> => {
  const lines = new LineCounter();
  const document = parseDocument(source.text, { lineCounter: lines, prettyErrors: false });
  const positionAt = (offset: number): Pick<Problem, 'file' | 'line' | 'column'> => {
    const { line, col } = lines.linePos(offset);
    return { file: source.file, line: Math.max(1, line), column: Math.max(1, col) };
  };
  const problemAt: ProblemAt = (path, message, remedy, part = 'value') => ({
    ...positionAt(offsetOf(document.contents, path, part)),
    path: formatPath(path),
    message,
    remedy,
  });

  const yamlErrors = [...document.errors, ...document.warnings];
  const tooDeep = yamlErrors.find(({ message }) => /stack (?:size|overflow)/iu.test(message));
  if (tooDeep !== undefined) {
    // Further errors are only consequences of this one.
    const remedy = 'reduce the nesting: nothing in this file is nested more than a few levels';
    return loadFailure([
      { ...positionAt(tooDeep.pos[0]), path: '', message: 'is nested too deeply to be read', remedy },
    ]);
  }
  if (yamlErrors.length > 0) {
    const problems = yamlErrors.map((error) => ({
      ...positionAt(error.pos[0]),
      path: '',
      message: error.message,
      remedy: 'correct the YAML: indentation, quotes and colons are the usual causes',
    }));
    return loadFailure(problems);
  }

  // Limits aliases, so that a small file cannot expand to a huge one.
  const rawValue = tryRead((): unknown => document.toJS({ maxAliasCount: 100 }));
  if (!rawValue.ok)
    return loadFailure([problemAt([], rawValue.why, 'write the values out instead of using aliases')]);
  const result = source.schema.safeParse(rawValue.value, { reportInput: true });
  if (result.success) return { ok: true, value: result.data, written: rawValue.value, problemAt };
  return loadFailure(result.error.issues.flatMap((issue) => problemsOf(issue, problemAt)));
};

const findPair = (map: YAMLMap, key: PropertyKey) =>
  map.items.find((item) => isScalar(item.key) && String(item.key.value) === String(key));

const childOf = (node: Node | null, key: PropertyKey): unknown => {
  if (isMap(node)) return findPair(node, key)?.value;
  return isSeq(node) ? node.items[Number(key)] : undefined;
};

/** The position of a path in the text; for a missing value, that of its parent. */
const offsetOf = (root: Node | null, path: Path, part: 'value' | 'key'): number => {
  let node = root;
  let offset = node?.range?.[0] ?? 0;
  for (const [index, key] of path.entries()) {
    if (part === 'key' && index === path.length - 1 && isMap(node)) {
      const keyNode = findPair(node, key)?.key;
      return isScalar(keyNode) ? (keyNode.range?.[0] ?? offset) : offset;
    }
    const child = childOf(node, key);
    node = isNode(child) ? child : null;
    offset = node?.range?.[0] ?? offset;
  }
  return offset;
};

const formatPath = (path: Path): string =>
  path.reduce<string>((text, part) => {
    if (typeof part === 'number') return `${text}[${part}]`;
    return text === '' ? String(part) : `${text}.${String(part)}`;
  }, '');

/** Names a value by its key. The item of a list is named with the list: services[1]. */
const nameAt = (path: Path): string => {
  const key = path.at(-1);
  if (key === undefined) return 'the file';
  return typeof key === 'number' ? formatPath(path) : String(key);
};

const quote = (value: unknown, name: string): string => {
  if (value === null || typeof value === 'object') return `"${name}"`;
  const text = String(value);
  return `"${text.length > 60 ? `${text.slice(0, 60)}…` : text}"`;
};

const problemsOf = (issue: z.core.$ZodIssue, problemAt: ProblemAt): Problem[] => {
  const { path, input } = issue;
  if (issue.code === 'unrecognized_keys') {
    const remedies = issue.message.split('\n');
    return issue.keys.map((key, index) =>
      problemAt([...path, key], `unknown key "${key}"`, remedies[index] ?? 'remove it', 'key'),
    );
  }
  const name = nameAt(path);
  // For a union with a discriminator, the path names the discriminator key, but the input is the whole object.
  const isDiscriminatorIssue = issue.code === 'invalid_union' && 'discriminator' in issue;
  const value =
    isDiscriminatorIssue && typeof input === 'object' && input !== null ? Reflect.get(input, name) : input;
  if (value === undefined) return [problemAt(path, `"${name}" is missing`, `add "${name}:" here`)];
  const [message = '', remedy] = issue.message.split('\n');
  if (remedy !== undefined) return [problemAt(path, `${quote(value, name)} ${message}`, remedy)];
  const notOneOf = (values: readonly unknown[]): Problem[] => {
    const allowed = values.map(String);
    const text = `${quote(value, name)} is none of ${allowed.join(', ')}`;
    return [problemAt(path, text, suggestName(String(value), allowed))];
  };
  if (issue.code === 'invalid_value') return notOneOf(issue.values);
  // Every other union has a message of its own; these are distinguished by a key such as "kind".
  if (issue.code === 'invalid_union')
    return notOneOf('options' in issue && Array.isArray(issue.options) ? issue.options : []);
  if (issue.code !== 'invalid_type')
    return [problemAt(path, `${quote(value, name)}: ${message}`, `correct "${name}"`)];
  const type = TYPE_LABELS[issue.expected] ?? `a ${issue.expected}`;
  const needsQuotes =
    issue.expected === 'string' && (typeof value === 'number' || typeof value === 'boolean');
  return [problemAt(path, `"${name}" must be ${type}`, needsQuotes ? 'put it in quotes' : `write ${type}`)];
};

const TYPE_LABELS: Readonly<Record<string, string>> = {
  array: 'a list',
  object: 'a block of keys and values',
  record: 'a block of keys and values',
  boolean: 'true or false',
  int: 'a whole number',
  string: 'text',
};
