/** Provides a theme for screen readers, without marks, rules and colours, and turns rendered lines into sentences. */
import type { Line } from '../paint.ts';
import { paintLines } from '../paint.ts';
import { createTheme, type Theme } from '../theme.ts';

/** Every glyph has its verdict's word beside it, so the word alone is read out. */
export const SCREEN_READER: Theme = {
  // Keys are written as words, too.
  ...createTheme({ ascii: true, color: 'none' }),
  symbols: {
    folded: '',
    unfolded: '',
    cursor: '',
    mark: '',
    rule: ' ',
    bar: '',
    dot: '',
    none: 'none',
    cut: '',
    caret: '',
    spark: ['', '', '', '', '', '', '', ''],
    sparkFailure: '',
    corners: ['', '', '', ''],
    branch: { tee: '', end: '', down: '', hard: '', soft: '' },
    arrow: 'to',
    because: 'because of',
    into: 'then',
    passed: '',
    rest: '',
  },
  glyph: () => '',
  border: {
    top: ' ',
    topLeft: ' ',
    topRight: ' ',
    left: ' ',
    right: ' ',
    bottom: ' ',
    bottomLeft: ' ',
    bottomRight: ' ',
  },
  onBar: () => SCREEN_READER,
};

/** Wider than any line, so that nothing is wrapped or cut. */
export const SCREEN_READER_COLUMNS = 400;

const WORDS: readonly (readonly [RegExp, string])[] = [
  [/(?:(?<! ) +)?→ */gu, ' to '],
  [/ ± /gu, ' plus or minus '],
  [/(?<=\d)–(?=\d)/gu, ' to '],
  [/(?:(?<! ) +)?· */gu, ', '],
  [/…/gu, '...'],
  [/(?<=[a-z0-9-])@(?=[a-z0-9])/giu, ' on '],
];

const inWords = (text: string): string => WORDS.reduce((now, [mark, word]) => now.replace(mark, word), text);

/** One line as a sentence: gaps between columns become commas. */
export const screenReaderLine = (text: string): string =>
  inWords(text.trim())
    .replace(/(?<=[?!]) {2,}/gu, ' ')
    .replace(/[:,.]? {2,}/gu, ', ')
    .replace(/^[, ]+/u, '');

/** Replaces marks by words before `paintLines` turns the remaining marks into ASCII. */
const painted = (lines: readonly Line[]): readonly string[] =>
  paintLines(
    lines.map((line) => line.map(({ text, tone }) => ({ text: inWords(text), tone }))),
    SCREEN_READER_COLUMNS,
    SCREEN_READER,
  );

export const screenReaderLines = (lines: readonly Line[]): readonly string[] =>
  painted(lines)
    .map(screenReaderLine)
    .filter((line) => line !== '');

/** As `screenReaderLines`, for lines with a column of labels: wrapped text of a label becomes one sentence again. */
export const screenReaderEntries = (lines: readonly Line[], labelColumns: number): readonly string[] => {
  const entries: string[] = [];
  for (const line of painted(lines)) {
    const isBelow = line.trim() !== '' && line.search(/\S/u) >= labelColumns;
    if (isBelow && entries.length > 0) entries.push(`${entries.pop() ?? ''} ${line.trim()}`);
    else entries.push(line);
  }
  return entries.map(screenReaderLine).filter((entry) => entry !== '');
};
