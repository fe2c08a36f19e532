/** Reuses the old objects for equal values, so that drawing can compare by reference. */

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

const isSame = (a: unknown, b: unknown): boolean => {
  if (Object.is(a, b)) return true;
  if (!isObject(a) || !isObject(b)) return false;
  if (Array.isArray(a))
    return Array.isArray(b) && a.length === b.length && a.every((one, index) => isSame(one, b[index]));
  if (a instanceof Map)
    return (
      b instanceof Map &&
      a.size === b.size &&
      [...a].every(([key, one]) => b.has(key) && isSame(one, b.get(key)))
    );
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => isSame(a[key], b[key]));
};

/** The previous value when the next one is deeply equal to it (plain objects, arrays and maps), else the next one. */
export const share = <T>(previous: T | undefined, next: T): T =>
  previous !== undefined && isSame(previous, next) ? previous : next;

/** The same for a map: equal values keep their identity, and so does the map when all of its values are equal. */
export const shareMap = <K, V>(
  previous: ReadonlyMap<K, V> | undefined,
  next: ReadonlyMap<K, V>,
): ReadonlyMap<K, V> => {
  if (previous === undefined) return next;
  const kept = new Map([...next].map(([key, value]) => [key, share(previous.get(key), value)]));
  const isWhole = previous.size === kept.size && [...kept].every(([key, one]) => one === previous.get(key));
  return isWhole ? previous : kept;
};
