/** Recognises text whose width is its length. Nearly all text is like that. */

/** Characters that take one column each: ASCII, all lines and blocks, and the console's own marks. */
const NARROW = /^[\x20-\x7e\u00a0\u2500-\u259f⣀⣤⣶⣿■●◐◌◔✖⊘◆★·▸▾❯›–…±←→✓]*$/u;

/** Every terminal shows this text in as many columns as it has characters. */
export const isNarrow = (text: string): boolean => NARROW.test(text);
