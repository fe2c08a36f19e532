/** Copies some fields of an object, and compares and groups the items of a list. */

/** Copies the named fields. Public JSON is built with this, so that new internal fields do not leak into it. */
export const pick = <Source extends object, Name extends keyof Source>(
  source: Source,
  ...names: Name[]
): Pick<Source, Name> => Object.fromEntries(names.map((name) => [name, source[name]])) as Pick<Source, Name>;

/** The value that all items have; undefined if they differ. */
export const unanimous = <T>([first, ...others]: readonly T[]): T | undefined =>
  others.every((item) => item === first) ? first : undefined;

export type Group<T> = readonly [T, ...T[]];

/** The items that have the same key, in the order in which the keys first appear. */
export const groupsOf = <T>(items: Iterable<T>, keyOf: (item: T, index: number) => unknown): Group<T>[] =>
  [...Map.groupBy(items, keyOf).values()] as [T, ...T[]][];
