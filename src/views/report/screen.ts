/** Draws in a report what the console showed. Pure. */
import { PALETTES } from '../../hooks/screen/palettes.ts';
import { BACKGROUND, escapeMarkup, FOREGROUND, type Run, toSvg } from '../svg.ts';

type Lines = readonly (readonly Run[])[];

export type Screen = {
  readonly lines: Lines;
  /** The same for a phone. */
  readonly narrow: Lines;
  /** The same in sentences, for who cannot see it. */
  readonly spoken: readonly string[];
};

const { dark, light } = PALETTES;

const drawing = (lines: Lines): string =>
  toSvg({
    columns: Math.max(...lines.map((line) => line.reduce((sum, run) => sum + run.columns, 0))),
    lines,
  });

/** With a pause after each line. */
const sentences = (lines: readonly string[]): string =>
  lines.map((line) => (/[.?!]$/u.test(line) ? line : `${line}.`)).join(' ');

/** A page shows one of the two drawings. */
export const screenHtml = ({ lines, narrow, spoken }: Screen): string =>
  `<div role="img" aria-label="${escapeMarkup(sentences(spoken))}"><div class="broad">${drawing(lines)}</div><div class="narrow">${drawing(narrow)}</div></div>`;

/** Dark colours on white: a dark background takes a lot of ink. */
const PAPER: readonly (readonly [string | undefined, string | undefined])[] = [
  [BACKGROUND, '#fff'],
  [FOREGROUND, '#000'],
  [dark.muted?.[0], light.muted?.[0]],
  ...(['ok', 'degraded', 'starting', 'late', 'down'] as const).map(
    (hue) => [dark.hues[hue][0], light.hues[hue][0]] as const,
  ),
];

/** The rules for screens on paper. */
export const PAPER_STYLE = `svg{border:1px solid #999}${PAPER.map(([screen, paper]) => `svg [fill="${screen}"]{fill:${paper}}`).join('')}`;
