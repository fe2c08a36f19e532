/**
 * Describes how one JSON value differs from another, so that only what has changed is written. Pure. Names and values
 * are pairs, because a name such as `__proto__` would be lost as a property.
 */
import { reuseIfEqual } from '../../model/structural-sharing.ts';

type Fields = Readonly<Record<string, unknown>>;

/** `v`: a new value. Otherwise the fields that were set (`s`), deleted (`d`), or changed inside (`c`). */
export type Delta =
  | { readonly v: unknown }
  | {
      readonly s?: readonly (readonly [name: string, value: unknown])[];
      readonly d?: readonly string[];
      readonly c?: readonly (readonly [name: string, delta: Delta])[];
    };

/** Maps are compared as a whole, because they are written as lists. */
const hasFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !(value instanceof Map);

/**
 * Returns the delta that turns `before` into `after`; undefined if they are equal. An undefined field counts as absent.
 */
export const deltaOf = (before: unknown, after: unknown): Delta | undefined => {
  if (Object.is(before, after)) return undefined;
  // An empty list and an object without fields would count as equal.
  if (Array.isArray(before) !== Array.isArray(after)) return { v: after };
  const hasOtherLength = Array.isArray(before) && Array.isArray(after) && before.length !== after.length;
  if (hasOtherLength || !hasFields(before) || !hasFields(after)) {
    return before !== undefined && reuseIfEqual(before, after) === before ? undefined : { v: after };
  }
  return fieldsDelta(before, after);
};

/** Compares two objects, or two lists of the same length, field by field. */
const fieldsDelta = (before: Fields, after: Fields): Delta | undefined => {
  const setFields: [string, unknown][] = [];
  const changedFields: [string, Delta][] = [];
  for (const [name, value] of Object.entries(after)) {
    const oldValue = Object.hasOwn(before, name) ? before[name] : undefined;
    if (value === undefined || Object.is(oldValue, value)) continue;
    const delta = deltaOf(oldValue, value);
    if (delta === undefined) continue;
    if ('v' in delta) setFields.push([name, delta.v]);
    else changedFields.push([name, delta]);
  }
  const deletedNames = Object.keys(before).filter(
    (name) => before[name] !== undefined && (!Object.hasOwn(after, name) || after[name] === undefined),
  );
  if (setFields.length + changedFields.length + deletedNames.length === 0) return undefined;
  return {
    ...(setFields.length > 0 && { s: setFields }),
    ...(deletedNames.length > 0 && { d: deletedNames }),
    ...(changedFields.length > 0 && { c: changedFields }),
  };
};

const pairsIn = (value: unknown): readonly (readonly [string, unknown])[] => {
  if (value === undefined) return [];
  if (!Array.isArray(value)) throw new TypeError('a list is expected');
  return value.map((pair: unknown) => {
    if (!Array.isArray(pair) || typeof pair[0] !== 'string') throw new TypeError('a pair is expected');
    return [pair[0], pair[1]];
  });
};

const INDEX = /^\d+$/u;

/** Sets a field of any name. A plain assignment to `__proto__` would change the object's prototype. */
const setField = (fields: Record<string, unknown>, name: string, value: unknown): void => {
  if (name !== '__proto__') fields[name] = value;
  else Object.defineProperty(fields, name, { value, enumerable: true, configurable: true, writable: true });
};

/** Applies a result of `deltaOf`. `delta` is untrusted: a `TypeError` is thrown if it is malformed. */
export const applyDelta = (before: unknown, delta: unknown): unknown => {
  if (!hasFields(delta)) throw new TypeError('a change is expected');
  if (Object.hasOwn(delta, 'v')) return delta.v;
  if (!hasFields(before)) throw new TypeError('a change of something unknown');
  const isList = Array.isArray(before);
  const fields = (isList ? [...before] : { ...before }) as Record<string, unknown>;
  const set = (name: string, value: unknown): void => {
    if (isList && !(INDEX.test(name) && Object.hasOwn(before, name)))
      throw new TypeError('a change outside of a list');
    setField(fields, name, value);
  };
  for (const [name, value] of pairsIn(delta.s)) set(name, value);
  for (const name of !isList && Array.isArray(delta.d) ? delta.d : []) delete fields[String(name)];
  for (const [name, innerDelta] of pairsIn(delta.c)) {
    set(name, applyDelta(Object.hasOwn(before, name) ? before[name] : undefined, innerDelta));
  }
  return fields;
};
