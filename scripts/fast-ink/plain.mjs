// Detects text that can be measured without Unicode segmentation.
import { isNarrow } from '../../src/views/narrow.ts';

/** Matches an SGR escape sequence, which sets a colour or style. The capture group makes `split` keep the sequences. */
export const STYLE = /(\u001b\[[\d;]*m)/gu;

/** Whether every character, apart from the SGR sequences, is one grapheme that is one column wide. */
export const isPlain = (text) => isNarrow(text.replace(STYLE, ''));
