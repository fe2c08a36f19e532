// Wraps string-width with a fast path for plain text.
import stringWidth from 'string-width';
import { isNarrow } from '../../src/views/narrow.ts';
import { STYLE } from './plain.mjs';

export default (text, options) => {
  const bare = String(text).replace(STYLE, '');
  return isNarrow(bare) ? bare.length : stringWidth(text, options);
};
