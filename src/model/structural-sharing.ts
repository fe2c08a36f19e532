/** Reuses the old objects for equal values, so that drawing can compare by reference. */

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

const isDeepEqual = (a: unknown, b: unknown): boolean => {
  if (Object.is(a, b)) return true;
  if (!isObject(a) || !isObject(b)) return false;
  if (Array.isArray(a))
    return (
      Array.isArray(b) && a.length === b.length && a.every((value, index) => isDeepEqual(value, b[index]))
    );
  if (a instanceof Map)
    return (
      b instanceof Map &&
      a.size === b.size &&
      [...a].every(([key, value]) => b.has(key) && isDeepEqual(value, b.get(key)))
    );
  if (a instanceof Set) return b instanceof Set && a.size === b.size && a.isSubsetOf(b);
  return hasSameFields(a, b);
};

/**
 * Compares two objects deeply, field by field. This runs for every instance at every poll, so it builds no lists of
 * keys.
 */
const hasSameFields = (
  a: Readonly<Record<string, unknown>>,
  b: Readonly<Record<string, unknown>>,
): boolean => {
  let keyCountDifference = 0;
  for (const key in a) {
    if (!isDeepEqual(a[key], b[key])) return false;
    if (a[key] === undefined && !(key in b)) return false;
    keyCountDifference += 1;
  }
  for (const _ in b) keyCountDifference -= 1;
  return keyCountDifference === 0;
};

/** The previous value when the next one is deeply equal to it (objects, arrays, maps and sets), else the next one. */
export const reuseIfEqual = <T>(previous: T | undefined, next: T): T =>
  previous !== undefined && isDeepEqual(previous, next) ? previous : next;

/** The same for a map: equal values keep their identity, and so does the map when all of its values are equal. */
export const reuseEqualEntries = <K, V>(
  previous: ReadonlyMap<K, V> | undefined,
  next: ReadonlyMap<K, V>,
): ReadonlyMap<K, V> => {
  if (previous === undefined) return next;
  const merged = new Map([...next].map(([key, value]) => [key, reuseIfEqual(previous.get(key), value)]));
  const isUnchanged =
    previous.size === merged.size && [...merged].every(([key, value]) => value === previous.get(key));
  return isUnchanged ? previous : merged;
};
