/** Reuses the old objects for equal values, so that drawing can compare by reference. */

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

/** This runs for every result: most fields are equal at first sight, and need no call of their own. */
const isSame = (a: unknown, b: unknown): boolean => {
  if (Object.is(a, b)) return true;
  if (!isObject(a) || !isObject(b)) return false;
  if (Array.isArray(a)) {
    if (!Array.isArray(b) || a.length !== b.length) return false;
    for (let index = 0; index < a.length; index += 1) {
      if (a[index] !== b[index] && !isSame(a[index], b[index])) return false;
    }
    return true;
  }
  if (a instanceof Map) {
    if (!(b instanceof Map) || a.size !== b.size) return false;
    for (const [key, value] of a) if (!b.has(key) || !isSame(value, b.get(key))) return false;
    return true;
  }
  let keys = 0;
  for (const key in a) {
    keys += 1;
    if (a[key] !== b[key] && !isSame(a[key], b[key])) return false;
  }
  for (const _ in b) keys -= 1;
  return keys === 0;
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
  const kept = new Map<K, V>();
  let isWhole = previous.size === next.size;
  for (const [key, value] of next) {
    const old = previous.get(key);
    const chosen = share(old, value);
    if (chosen !== old) isWhole = false;
    kept.set(key, chosen);
  }
  return isWhole ? previous : kept;
};
