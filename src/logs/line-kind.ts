/** Defines which log lines are of one kind. Pure. */

import type { LogLine } from '../model/observation.ts';
import { ACCESS_STATUS, reportsFailure } from './error-line.ts';
import { messageOf } from './message.ts';

/** Matches the words that vary between lines: numbers, ids, addresses and the parts of dates. */
const VARIES =
  /\d|^[a-f]{4,}$|^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Ma[ry]|Apr|Ju[nl]|Aug|Sep|Oct|Nov|Dec)$/u;

const wordsOf = (text: string): readonly string[] =>
  text.split(/[^\p{L}\p{N}]+/u).filter((word) => word !== '' && !VARIES.test(word));

/** The words of a text that are the same each time it is logged. */
export const templateOf = (text: string): string => wordsOf(text).join(' ');

const KIND_WORDS = 24;
const STEM_WORDS = 8;
/** An id in base64, as in `session=<dkQx+Vn/eKTQAB>`. Its parts often have no digit, and would be taken for words. */
const BASE64_VALUE =
  /(?<==["<]?)(?!\/[a-z]{3,5}\/)(?=[a-z\d+/]{0,64}[A-Z])[A-Za-z\d+/]{14,64}(?=[">,\s]|$)/gu;

/** A message has the same words before and after its addresses are redacted. */
const messageWordsOf = (text: string): readonly string[] =>
  wordsOf(messageOf(text.replaceAll('<address>', '')).replace(BASE64_VALUE, '')).slice(0, KIND_WORDS);

/** The first words of a message, which kinds share if only the name of a user or a file at their ends differs. */
export const stemOf = (text: string): string => messageWordsOf(text).slice(0, STEM_WORDS).join(' ');

export type LineKind = {
  /** Equal for the lines of one kind. */
  readonly id: string;
  /** The id of a kind that has only the first words of this one. */
  readonly stemId: string;
  readonly words: readonly string[];
  /** The lines report a failure, by their level or their words. */
  readonly isError: boolean;
};

/** All requests that have not failed are of one kind, because a client chooses their words. */
const REQUESTS: LineKind = { id: '/', stemId: '/', words: [], isError: false };

/** Lines are of one kind if their messages are equal apart from numbers and ids, and all or none report a failure. */
export const kindOf = (line: LogLine): LineKind => {
  const isError = reportsFailure(line);
  if (!isError && ACCESS_STATUS.test(line.text)) return REQUESTS;
  const words = messageWordsOf(line.text);
  const idOf = (count: number): string => `${isError ? '!' : ''}${words.slice(0, count).join(' ')}`;
  return { id: idOf(KIND_WORDS), stemId: idOf(STEM_WORDS), words, isError };
};

/** The FNV-1a hash of a kind's id. Usual lines may hold private data, so the facts have only their hashes. */
export const hashOf = (id: string): string => {
  const hash = [...id].reduce((sum, char) => Math.imul(sum ^ char.charCodeAt(0), 0x1000193), 0x811c9dc5);
  return (hash >>> 0).toString(16);
};

/** Identifies the kind of a line in the audit log, which must not hold the line itself. */
export const lineKindOf = (text: string): string => hashOf(templateOf(messageOf(text)));
