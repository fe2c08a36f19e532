/** Measures text in terminal columns, and cuts, pads or wraps it. */
import cliTruncate from 'cli-truncate';
import stringWidth from 'string-width';
import { isNarrow } from './narrow.ts';

/** Columns that the text takes. It must not contain escape codes. */
export const width = (text: string): number => (isNarrow(text) ? text.length : stringWidth(text));

/** The text in at most `columns` columns; text that is too long ends in an ellipsis. Never splits a wide character. */
export const clip = (text: string, columns: number): string => {
  if (columns <= 0) return '';
  // Blanks at the end that do not fit are dropped without a mark.
  const trimmed = text.trimEnd();
  if (trimmed !== text && width(trimmed) <= columns)
    return `${trimmed}${' '.repeat(Math.min(columns, width(text)) - width(trimmed))}`;
  if (width(text) <= columns) return text;
  // cli-truncate looks for emoji with a pattern that takes as long to compile as the whole first frame takes to paint.
  if (isNarrow(text)) return `${text.slice(0, columns - 1)}…`;
  return cliTruncate(text, columns);
};

/** As `clip`, but the text ends with a whole clause if that keeps at least half of the columns: "degraded 2/3…". */
export const clipAtClause = (text: string, columns: number): string => {
  // The ellipsis takes one column, and the separator after the last clause need not fit.
  const start = clip(text, columns + 2);
  const end = Math.max(...[', ', ': '].map((separator) => start.lastIndexOf(separator)));
  return width(text) > columns && end >= columns / 2 ? `${start.slice(0, end)}…` : clip(text, columns);
};

const hardSplit = (word: string, columns: number): string[] => {
  const pieces: string[] = [];
  let piece = '';
  for (const char of word) {
    if (width(piece + char) > columns) {
      pieces.push(piece);
      piece = '';
    }
    piece += char;
  }
  return [...pieces, piece];
};

/** Blanks at which a line may break: not the one between a number and its unit. */
const BREAKS = / (?<!\d (?=(?:ms|s|min|h|d)(?![\p{L}\d])))/u;

/** Wraps the text to lines of at most `columns` columns, at spaces where possible. Returns at least one line. */
export const wrap = (text: string, columns: number): readonly string[] => {
  const space = Math.max(2, columns);
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(BREAKS)) {
    const joined = line === '' ? word : `${line} ${word}`;
    if (width(joined) <= space) {
      line = joined;
      continue;
    }
    if (line !== '') lines.push(line);
    const pieces = hardSplit(word, space);
    lines.push(...pieces.slice(0, -1));
    line = pieces.at(-1) ?? '';
  }
  return [...lines, line];
};

/** As `wrap`, in at most `rows` lines: the last one is cut. */
export const wrapTo = (text: string, columns: number, rows: number): readonly string[] => {
  const lines = wrap(text, columns);
  if (lines.length <= rows) return lines;
  return rows <= 0 ? [] : [...lines.slice(0, rows - 1), clip(lines.slice(rows - 1).join(' '), columns)];
};

const ASCII_REPLACEMENTS: Readonly<Record<string, string>> = {
  '…': '~',
  '·': '.',
  '–': '-',
  '→': '>',
  '▏': '_',
  '±': '~',
  '─': '-',
};

/** Replaces the console's own symbols with ASCII. Unless `isUtf8`, all other non-ASCII text is replaced, too. */
export const asciiOnly = (text: string, isUtf8: boolean): string => {
  const replaced = text.replace(/[…·–→▏─±]/gu, (mark) => ASCII_REPLACEMENTS[mark] ?? mark);
  if (isUtf8 || !/\P{ASCII}/u.test(replaced)) return replaced;
  segmenter ??= new Intl.Segmenter('en', { granularity: 'grapheme' });
  return [...segmenter.segment(replaced)].map(({ segment }) => toAsciiCharacter(segment)).join('');
};

let segmenter: Intl.Segmenter | undefined;

/** A letter without its accent, or question marks of the same width. */
const toAsciiCharacter = (character: string): string => {
  const letter = character.normalize('NFD').charAt(0);
  return letter <= '~' ? letter : '?'.repeat(width(character));
};
