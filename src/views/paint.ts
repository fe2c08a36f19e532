/** Defines lines as data, and turns them into coloured text. No other module does that. */
import { asciiOnly, clip, padTo, spaces, width } from './text.ts';
import type { Theme, Tone } from './theme.ts';

export type Segment = { readonly text: string; readonly tone: Tone };
/** One row of the screen. */
export type Line = readonly Segment[];

export const span = (text: string, tone: Tone = 'plain'): Segment => ({ text, tone });
export const spacer = (columns: number): Segment => span(spaces(columns));

/** A segment of exactly `columns` columns. */
export const field = (
  text: string,
  columns: number,
  tone: Tone = 'plain',
  align: 'left' | 'right' = 'left',
): Segment => span(padTo(text, columns, align), tone);

export const lineWidth = (line: Line): number => line.reduce((sum, { text }) => sum + width(text), 0);

/** At most `columns` columns of the line. */
export const clipLine = (line: Line, columns: number): Line => {
  const kept: Segment[] = [];
  let space = columns;
  for (const { text, tone } of line) {
    if (space <= 0) break;
    const cut = clip(text, space);
    kept.push({ text: cut, tone });
    if (cut !== text) break;
    space -= width(text);
  }
  return kept;
};

/** The line in exactly `columns` columns, so that something can follow on its right. */
export const fitLine = (line: Line, columns: number): Line => {
  const kept = clipLine(line, columns);
  const missing = columns - lineWidth(kept);
  return missing > 0 ? [...kept, spacer(missing)] : kept;
};

/** The left and right parts on one line; the left part is cut if space is short. */
export const spread = (left: Line, right: Line, columns: number): Line => {
  const taken = lineWidth(right);
  return taken >= columns ? clipLine(right, columns) : [...fitLine(left, columns - taken), ...right];
};

/** Tones with a background, in which blanks are visible. */
export const isSolid = (tone: Tone): boolean =>
  tone.startsWith('cursor') || tone === 'alarm' || tone === 'past' || tone.startsWith('banner-');

/** Removes blanks at the end, which nobody sees. */
const trimLine = (line: Line): Line => {
  const end = line.findLastIndex(({ text, tone }) => isSolid(tone) || text.trimEnd() !== '');
  return line
    .slice(0, end + 1)
    .map((part, index) =>
      index === end && !isSolid(part.tone) ? { ...part, text: part.text.trimEnd() } : part,
    );
};

/** What is to be seen of the line in `columns` columns. In ASCII mode, the console's own marks become ASCII, too. */
export const shownLine = (line: Line, columns: number, theme: Theme): Line => {
  const kept = trimLine(clipLine(line, columns));
  return theme.ascii ? kept.map(({ text, tone }) => ({ text: asciiOnly(text, theme.isUtf8), tone })) : kept;
};

export const paintSegments = (segments: Line): string => segments.map(({ text }) => text).join('');

/** The line as coloured text, at most `columns` wide. */
export const paintLine = (line: Line, columns: number, theme: Theme): string =>
  paintSegments(shownLine(line, columns, theme));

export const paintLines = (lines: readonly Line[], columns: number, theme: Theme): readonly string[] =>
  lines.map((line) => paintLine(line, columns, theme));
