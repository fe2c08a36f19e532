/** Formats counts and lists as parts of English sentences. */

/** `1 node`, `3 nodes`. */
export const plural = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`;

/** `a`, `a and b`, `a, b and c`; `word` replaces "and". */
export const sentenceList = (items: readonly string[], word = 'and'): string =>
  items.length < 2 ? (items[0] ?? '') : `${items.slice(0, -1).join(', ')} ${word} ${items.at(-1)}`;

/** `a, b and 3 more`: names at most `most` items. */
export const shortList = (items: readonly string[], most: number): string =>
  sentenceList(items.length > most ? [...items.slice(0, most), `${items.length - most} more`] : items);
