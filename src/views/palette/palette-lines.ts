/** Renders the palette: the typed text, and the matching entries, best first, with the key that does the same. */
import { chordLabel } from '../../keys/chords.ts';
import { type PaletteHit, paletteHits, paletteIndex } from '../../keys/palette.ts';
import type { AppState } from '../../store/state.ts';
import { clipLine, type Line, lineWidth, type Segment, spacer, span, spread } from '../paint.ts';
import type { Viewport } from '../renderer.ts';
import { clipStart } from '../text.ts';
import type { Theme, Tone } from '../theme.ts';

/** A longer list is not needed: another letter narrows it, and the view behind the palette stays visible. */
const LISTED_MAX = 12;
const SHARE = 0.6;

/** Rows of the palette. They do not depend on the number of matches, so that nothing moves while the user types. */
const rowsFor = ({ rows, compact }: Viewport): number =>
  compact ? rows : Math.min(rows, 1 + Math.min(LISTED_MAX, Math.floor(rows * SHARE)));

/** Splits the text into runs of matched and unmatched characters. */
const runs = (
  text: string,
  at: readonly number[],
): readonly (readonly [text: string, isFound: boolean])[] => {
  const found = new Set(at);
  const all: [string, boolean][] = [];
  for (let index = 0; index < text.length; index += 1) {
    const isFound = found.has(index);
    const last = all.at(-1);
    if (last?.[1] === isFound) last[0] += text[index];
    else all.push([text[index] ?? '', isFound]);
  }
  return all;
};

/** Highlights the matched characters: bold, or in brackets where the terminal has no bold. */
const wordSegments = (
  { item, at }: PaletteHit,
  plain: Tone,
  strong: Tone,
  theme: Theme,
): readonly Segment[] => {
  const hasBold = theme.styles.strong.bold === true;
  return runs(item.words, at).map(([text, isFound]) =>
    isFound ? span(hasBold ? text : `[${text}]`, strong) : span(text, plain),
  );
};

const entryLine = (hit: PaletteHit, isHere: boolean, columns: number, theme: Theme): Line => {
  const { item } = hit;
  const available = item.available();
  const isOn = available === true;
  const words = isHere
    ? wordSegments(hit, 'cursor', 'cursor-match', theme)
    : wordSegments(hit, isOn ? 'plain' : 'faint', isOn ? 'key' : 'strong', theme);
  const key = item.chord === undefined ? '' : chordLabel(item.chord, theme.ascii);
  const right: Line = [
    spacer(1),
    span(item.kind, 'faint'),
    ...(item.kind !== '' && key !== '' ? [spacer(1)] : []),
    span(key, isOn ? 'key' : 'faint'),
    spacer(1),
  ];
  const left: Line = [span(isHere ? theme.symbols.cursor : ' ', 'key'), ...words];
  if (isOn) return spread(left, right, columns);
  const free = columns - lineWidth(right);
  return spread(clipLine([...left, spacer(2), span(`off: ${available}`, 'faint')], free), right, columns);
};

/** At most `viewport.rows` lines: the typed text, then the entries around the cursor. */
export const paletteLines = (
  state: AppState,
  typed: string,
  viewport: Viewport,
  theme: Theme,
): readonly Line[] => {
  const hits = paletteHits(state);
  const index = paletteIndex(state);
  const { columns } = viewport;
  const rows = rowsFor(viewport);
  const shownRows = Math.max(0, rows - 1);
  const top = Math.max(0, Math.min(index - Math.floor(shownRows / 2), hits.length - shownRows));
  const count: Line = [
    spacer(1),
    span(hits.length === 0 ? 'none' : `${index + 1} of ${hits.length}`, 'faint'),
    spacer(1),
    span(theme.symbols.rule.repeat(2), 'faint'),
  ];
  const text = clipStart(typed, Math.max(8, columns - lineWidth(count) - 8));
  const input: Line = [
    span(theme.symbols.rule, 'faint'),
    spacer(1),
    span(':', 'key'),
    spacer(1),
    span(text),
    span(theme.symbols.caret, 'key'),
    spacer(1),
  ];
  const rest = Math.max(0, columns - lineWidth(input) - lineWidth(count));
  const head: Line = [...input, span(theme.symbols.rule.repeat(rest), 'faint'), ...count];
  const listed = hits
    .slice(top, top + shownRows)
    .map((hit, row) => entryLine(hit, top + row === index, columns, theme));
  const blank: Line = [];
  const body = hits.length === 0 && shownRows > 0 ? [[spacer(1), span('No match.', 'faint')]] : listed;
  return [head, ...Array.from({ length: shownRows }, (_, row) => body[row] ?? blank)];
};
