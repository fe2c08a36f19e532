// Wraps ansi-tokenize with a fast path for plain text.
import { tokenize as originalTokenize } from '@alcalzone/ansi-tokenize';
import { isPlain, STYLE } from './plain.mjs';

export * from '@alcalzone/ansi-tokenize';

/**
 * The tokens of each SGR sequence. The cache stays small, because the themes have few styles and text from the nodes
 * has none.
 */
const styles = new Map();

export const tokenize = (text, endChar) => {
  if (endChar !== undefined || !isPlain(text)) return originalTokenize(text, endChar);
  const tokens = [];
  for (const part of text.split(STYLE)) {
    if (part.startsWith('\u001b')) {
      if (!styles.has(part)) styles.set(part, originalTokenize(part));
      tokens.push(...styles.get(part));
    } else for (const value of part) tokens.push({ type: 'char', value, fullWidth: false });
  }
  return tokens;
};
