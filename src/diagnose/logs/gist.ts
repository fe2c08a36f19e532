/** Reduces a log line to what is judged by it, for readers who may not see the line. Pure. */

import { endOfRun, isErrorText } from './error-line.ts';
import { isOwnError, knownSign } from './known-errors.ts';

/** An error on exit may only follow from the one before. */
const kindOf = (text: string): string => {
  if (!isErrorText(text)) return '';
  return isOwnError(text) ? 'an error ' : 'an error on exit ';
};

/** Of the line itself, only words that stand in this program are left. */
export const gistOf = (text: string): string =>
  endOfRun(text) ?? knownSign(text) ?? `${kindOf(text)}(text left out)`;
