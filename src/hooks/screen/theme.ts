/** Defines glyphs and tones (text styles). A verdict always has a glyph and a word; colour only repeats them. */
import type { BoxProps, TextProps } from 'ink';
import type { ThemeName } from '../../model/appearance.ts';
import type { Verdict } from '../../model/cluster.ts';
import {
  BANNERS,
  type BannerColors,
  type Color,
  type Hue,
  PALETTES,
  PAST,
  type Palette,
  SELECTED,
} from './palettes.ts';

/**
 * `mono`: bold, dim and inverse but no colour (NO_COLOR). `none`: no attribute at all (a terminal not known to have
 * any).
 */
export type ColorMode = 'truecolor' | '256' | '16' | 'mono' | 'none';

export type ThemeOptions = {
  readonly ascii: boolean;
  /** False if the terminal can show only ASCII, also in names and log lines. */
  readonly isUtf8?: boolean;
  readonly color: ColorMode;
  readonly name?: ThemeName;
};

type BannerTone = `banner-${keyof typeof BANNERS}`;

/** The tones that can fill a whole row: the cursor, or a colour that is seen from across the room. */
export type BarTone = 'cursor' | BannerTone;

export type TextStyle = Pick<
  TextProps,
  'color' | 'backgroundColor' | 'bold' | 'dimColor' | 'inverse' | 'underline'
>;

export type Tone =
  | Verdict
  | BannerTone
  | 'plain'
  | 'strong'
  | 'faint'
  | 'key'
  | 'graph'
  | 'flag'
  | 'alarm'
  | 'past'
  | 'environment'
  | 'cursor'
  | 'cursor-match'
  | 'column';

type Symbols = Readonly<typeof UNICODE>;

export type Theme = {
  readonly ascii: boolean;
  readonly isUtf8: boolean;
  /** The terminal can draw a coloured or inverse background. */
  readonly hasBackgrounds: boolean;
  readonly symbols: Symbols;
  readonly glyph: (verdict: Verdict) => string;
  readonly border: NonNullable<BoxProps['borderStyle']>;
  /** The props of Ink's `<Text>` for each tone. */
  readonly styles: Styles;
  /** The same theme for text that stands on a bar. Its plain style is that of the bar itself. */
  readonly onBar: (tone: BarTone) => Theme;
};

type Styles = Readonly<Record<Tone, TextStyle>>;

const GLYPHS: Readonly<Record<Verdict, readonly [unicode: string, ascii: string]>> = {
  ok: ['●', '+'],
  degraded: ['◐', '~'],
  starting: ['◌', 'o'],
  late: ['◔', '!'],
  down: ['✖', 'X'],
  blocked: ['⊘', '#'],
  unknown: ['?', '?'],
};

const UNICODE = {
  folded: '▸',
  unfolded: '▾',
  cursor: '❯',
  /** Marks the targets of the next action. */
  mark: '◆',
  /** Replaces the verdict's glyph in a row whose fault is acknowledged. */
  acknowledged: '○',
  /** Point to the rows of a list that are hidden. */
  above: '↑',
  below: '↓',
  match: '◆',
  rule: '─',
  dot: '·',
  caret: '▏',
  spark: ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'],
  sparkFailure: '✖',
  /** The area below a curve. Dots are quieter than blocks. */
  area: ['⣀', '⣤', '⣶', '⣿'],
  /** The used and the free part of a bar. They do not touch the rows above and below. */
  meter: ['■', '·'],
  corners: ['┌', '┐', '└', '┘'] as readonly [string, string, string, string],
  branch: { tee: '├', end: '└', down: '│', hard: '━', soft: '┄' },
  arrow: '→',
  /** Points from a symptom back to its cause. */
  because: '←',
  into: '›',
  /** Bars of a timeline: the elapsed and the expected time. */
  passed: '█',
  rest: '░',
};

const ASCII: Symbols = {
  folded: '>',
  unfolded: 'v',
  cursor: '*',
  mark: '=',
  acknowledged: '-',
  above: '^',
  below: 'v',
  match: '*',
  rule: '-',
  dot: '.',
  caret: '_',
  spark: ['_', '_', '.', '.', '-', '-', '=', '#'],
  sparkFailure: 'X',
  area: ['.', ':'],
  meter: ['#', '.'],
  corners: ['+', '+', '+', '+'],
  branch: { tee: '|', end: '`', down: '|', hard: '=', soft: '-' },
  arrow: '->',
  because: '<-',
  into: '>',
  passed: '#',
  rest: '=',
};

/** How a tone looks, whatever colours the terminal has. */
type ToneSpec = {
  readonly hue?: Hue;
  /** Less important than other text. */
  readonly muted?: true;
  /** A background and text colour, which are the same in every theme. */
  readonly bannerColors?: BannerColors;
  readonly bold?: true;
  readonly inverse?: true;
  readonly underline?: true;
};

const TONE_SPECS: Readonly<Record<Tone, ToneSpec>> = {
  plain: {},
  strong: { bold: true },
  faint: { muted: true },
  key: { hue: 'starting', bold: true },
  // Green is kept for health.
  graph: { hue: 'starting' },
  flag: { bold: true },
  alarm: { hue: 'down', bold: true, inverse: true },
  past: { bannerColors: PAST },
  // Red is kept for faults.
  environment: { inverse: true, bold: true },
  cursor: { inverse: true },
  'cursor-match': { inverse: true, bold: true, underline: true },
  column: { muted: true },
  ok: { hue: 'ok' },
  degraded: { hue: 'degraded' },
  starting: { hue: 'starting' },
  late: { hue: 'late', bold: true },
  down: { hue: 'down', bold: true },
  // A blocked service is out, too. Only the cause is bold.
  blocked: { hue: 'down' },
  unknown: { muted: true },
  'banner-red': { bannerColors: BANNERS.red },
  'banner-orange': { bannerColors: BANNERS.orange },
  'banner-yellow': { bannerColors: BANNERS.yellow },
};

const hasExactColors = (mode: ColorMode): boolean => mode === 'truecolor' || mode === '256';

/** A colour as Ink takes it. `basic` is its name on a terminal with 16 colours. */
const colorIn = (mode: ColorMode, [hex, index]: Color, basic?: string): string | undefined =>
  ({ truecolor: hex, '256': `ansi256(${index})`, '16': basic, mono: undefined, none: undefined })[mode];

/** Returns the style of a banner. With 16 colours it is inverse text, as only the terminal knows what contrasts. */
const backgroundStyle = (mode: ColorMode, { background, text, basic }: BannerColors): TextStyle =>
  hasExactColors(mode)
    ? { backgroundColor: colorIn(mode, background), color: colorIn(mode, text), bold: true }
    : { color: colorIn(mode, background, basic), inverse: true, bold: true };

const styleOf = (
  mode: ColorMode,
  palette: Palette,
  { hue, muted, bannerColors, ...attributes }: ToneSpec,
): TextStyle => {
  if (mode === 'none') return {};
  if (bannerColors !== undefined) return backgroundStyle(mode, bannerColors);
  if (muted !== true)
    return { ...attributes, color: hue && colorIn(mode, palette.hues[hue], palette.basic[hue]) };
  return palette.muted !== undefined && hasExactColors(mode)
    ? { color: colorIn(mode, palette.muted) }
    : { dimColor: true };
};

const stylesBy = (style: (spec: ToneSpec) => TextStyle): Styles =>
  Object.fromEntries(Object.entries(TONE_SPECS).map(([tone, spec]) => [tone, style(spec)])) as Styles;

/** Returns the styles of text on a bar. Tones keep their colours only on the cursor, with 256 colours or more. */
const barStyles = (mode: ColorMode, palette: Palette, tone: BarTone): Styles => {
  if (tone !== 'cursor' || !hasExactColors(mode)) {
    const bar = styleOf(mode, palette, TONE_SPECS[tone]);
    // The bar itself is inverse here, so an inverse tone stands out by inverting it again.
    return stylesBy((spec) => (spec.inverse && mode !== 'none' ? { ...bar, inverse: !bar.inverse } : bar));
  }
  const { background, text, hues = palette.hues, muted } = palette.selected ?? SELECTED;
  const plain = { backgroundColor: colorIn(mode, background), color: colorIn(mode, text) };
  return stylesBy((spec) => {
    const toneStyle = styleOf(mode, { ...palette, hues, muted }, spec);
    return { ...plain, ...toneStyle, color: toneStyle.color ?? plain.color };
  });
};

export const createTheme = ({ ascii, isUtf8 = true, color, name = 'default' }: ThemeOptions): Theme => {
  const palette = PALETTES[name];
  // Components are drawn again when they get another theme, so each is made once.
  const barThemes = new Map<BarTone, Theme>();
  const theme: Theme = {
    ascii,
    isUtf8,
    hasBackgrounds: color !== 'none',
    symbols: ascii ? ASCII : UNICODE,
    glyph: (verdict) => GLYPHS[verdict][ascii ? 1 : 0],
    border: ascii ? 'classic' : 'round',
    styles: stylesBy((spec) => styleOf(color, palette, spec)),
    onBar: (tone) =>
      barThemes.getOrInsertComputed(tone, () => ({ ...theme, styles: barStyles(color, palette, tone) })),
  };
  return theme;
};

/**
 * The colour mode for a terminal. `wanted` is false with `--no-color`; `depth` is what the terminal supports, in bits
 * (`tty.WriteStream.getColorDepth()`); `noColor` is true when NO_COLOR is set to anything.
 */
export const colorModeFor = (options: {
  readonly wanted: boolean;
  readonly noColor: boolean;
  readonly depth: number;
}): ColorMode => {
  if (options.depth <= 1) return options.noColor ? 'mono' : 'none';
  if (!options.wanted || options.noColor) return 'mono';
  if (options.depth >= 24) return 'truecolor';
  return options.depth >= 8 ? '256' : '16';
};
