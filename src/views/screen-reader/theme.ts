/** Provides a theme for screen readers, without marks, rules and colours, and turns rendered lines into sentences. */
import { createTheme, type Theme } from '../../hooks/screen/theme.ts';

/** Every glyph has its verdict's word beside it, so the word alone is read out. */
export const SCREEN_READER: Theme = {
  // Keys are written as words, too.
  ...createTheme({ ascii: true, color: 'none' }),
  symbols: {
    folded: '',
    unfolded: '',
    cursor: '',
    mark: '',
    acknowledged: 'acknowledged',
    above: '',
    below: '',
    rule: ' ',
    dot: '',
    match: '',
    caret: '',
    spark: ['', '', '', '', '', '', '', ''],
    sparkFailure: '',
    area: [''],
    meter: ['', ''],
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

const SYMBOL_REPLACEMENTS: readonly (readonly [RegExp, string])[] = [
  [/(?:(?<! ) +)?→ */gu, ' to '],
  [/ ± /gu, ' plus or minus '],
  [/(?<=\d)–(?=\d)/gu, ' to '],
  [/(?:(?<! ) +)?· */gu, ', '],
  [/…/gu, '...'],
  [/(?<=[a-z0-9-])@(?=[a-z0-9])/giu, ' on '],
];

const spellOutSymbols = (text: string): string =>
  SYMBOL_REPLACEMENTS.reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), text);

/** One line as a sentence: gaps between columns become commas. */
export const screenReaderLine = (text: string): string =>
  spellOutSymbols(text.trim())
    .replace(/(?<=[?!]) {2,}/gu, ' ')
    .replace(/[:,.]? {2,}/gu, ', ')
    .replace(/^[, ]+/u, '');
