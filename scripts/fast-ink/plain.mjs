// Says which text needs no knowledge of Unicode.
import { isNarrow } from '../../src/views/narrow.ts';

/** A change of colour or style. Splitting a text at it keeps it. */
export const STYLE = /(\u001b\[[\d;]*m)/gu;

/** Apart from its styles, each character is one grapheme of one column. */
export const isPlain = (text) => isNarrow(text.replace(STYLE, ''));
