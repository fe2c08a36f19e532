/** Shortens the names of services to the width of their columns. Pure. */

const commonPrefixLength = (one: string, other: string): number => {
  const index = [...one].findIndex((letter, position) => letter !== other[position]);
  return index < 0 ? one.length : index;
};

/**
 * Returns at most `letters` letters of `name`, usually its first ones. If another of `names` begins with the same, the
 * result shows where they differ: "mon" for ceph-mon beside ceph-osd, and "flr" for flaredb beside flashdns.
 */
export const abbreviate = (name: string, names: readonly string[], letters: number): string => {
  const sharedLength = Math.max(
    0,
    ...names.flatMap((other) => (other === name ? [] : commonPrefixLength(name, other))),
  );
  if (name.length <= letters || sharedLength < letters || sharedLength === name.length)
    return name.slice(0, letters);
  const wordStart = name.lastIndexOf('-', sharedLength) + 1;
  return wordStart > 0 && sharedLength - wordStart < letters
    ? name.slice(wordStart, wordStart + letters)
    : `${name.slice(0, letters - 1)}${name[sharedLength]}`;
};
