/** Checks that each theme is readable on the backgrounds that it is made for, and that its verdict colours differ. */
import { describe, expect, it } from 'vitest';
import { BANNERS, type Hue, PALETTES } from '../../../../src/hooks/screen/palettes.ts';
import { type ColorMode, createTheme } from '../../../../src/hooks/screen/theme.ts';
import { THEMES, type ThemeName } from '../../../../src/model/appearance.ts';
import { type ColourVision, colourDistance, contrast, xtermColor } from '../../../helpers/colour.ts';
import { renderWithTone } from '../../../helpers/render-with-tone.tsx';

/** Black and white, and the backgrounds of Nord and Solarized, which leave the least contrast. */
const DARK = ['#000000', '#2e3440'] as const;
const LIGHT = ['#ffffff', '#fdf6e3'] as const;

const BACKGROUNDS: Readonly<Record<ThemeName, readonly string[]>> = {
  default: ['#000000', '#ffffff'],
  light: LIGHT,
  'colour-blind': DARK,
};

/**
 * Minimum contrast: WCAG AA for text, and AA for large or bold text in the default theme, which
 * must work on dark and light backgrounds.
 */
const MIN_CONTRAST: Readonly<Record<ThemeName, number>> = {
  default: 3,
  light: 4.5,
  'colour-blind': 4.5,
};

/** Returns the colours of a theme by name. A colour is its hex value followed by its xterm-256 index. */
const colorsOf = (name: ThemeName) => {
  const { hues, muted } = PALETTES[name];
  return Object.entries({ ...hues, ...(muted === undefined ? {} : { muted }) });
};

const VERDICT_PAIRS: readonly (readonly [Hue, Hue])[] = [
  ['ok', 'degraded'],
  ['ok', 'down'],
  ['degraded', 'down'],
];

const minVerdictDistance = (name: ThemeName, vision: ColourVision): number =>
  Math.min(
    ...VERDICT_PAIRS.map(([one, other]) =>
      colourDistance(PALETTES[name].hues[one][0], PALETTES[name].hues[other][0], vision),
    ),
  );

describe('the contrast and colour distance functions', () => {
  it('the contrast and colour distance functions return known reference values', () => {
    expect(contrast('#000000', '#ffffff')).toBeCloseTo(21, 5);
    expect(contrast('#777777', '#ffffff')).toBeCloseTo(4.48, 2);
    expect(colourDistance('#000000', '#ffffff', 'full')).toBeCloseTo(100, 3);
    // Red and green differ strongly with full colour vision, but little with red-green blindness.
    expect(colourDistance('#b00000', '#5f7000', 'full')).toBeGreaterThan(70);
    expect(colourDistance('#b00000', '#5f7000', 'deuteranopia')).toBeLessThan(25);
    expect(xtermColor(196)).toBe('#ff0000');
    expect(xtermColor(244)).toBe('#808080');
  });
});

describe.each(THEMES)('the theme %s', (name) => {
  it.each(colorsOf(name))(
    'each theme colour has enough contrast with the background, in true colour and in 256 colours: %s',
    (_, color) => {
      for (const background of BACKGROUNDS[name]) {
        expect(contrast(color[0], background)).toBeGreaterThanOrEqual(MIN_CONTRAST[name]);
        expect(contrast(xtermColor(color[1]), background)).toBeGreaterThanOrEqual(MIN_CONTRAST[name]);
      }
    },
  );

  it('the theme has clearly different colours for ok, degraded and down', () => {
    expect(minVerdictDistance(name, 'full')).toBeGreaterThanOrEqual(30);
  });

  it('the theme writes the escape codes that match each colour mode', () => {
    const paint = (color: ColorMode): string =>
      renderWithTone(createTheme({ ascii: false, color, name }), 'ok', 'x');
    const [hex, index] = PALETTES[name].hues.ok;
    const rgb = [1, 3, 5].map((offset) => Number.parseInt(hex.slice(offset, offset + 2), 16)).join(';');
    expect(paint('truecolor')).toBe(`\u001b[38;2;${rgb}mx\u001b[39m`);
    expect(paint('256')).toBe(`\u001b[38;5;${index}mx\u001b[39m`);
    expect(paint('16')).toMatch(/^\u001b\[(?:3[1-6]|9[1-7])mx\u001b\[39m$/u);
    expect(paint('mono')).toBe('x');
    expect(paint('none')).toBe('x');
  });
});

describe('a banner', () => {
  it.each(['red', 'orange', 'yellow'] as const)(
    'banner text has enough contrast in true colour and in 256 colours: the %s banner',
    (name) => {
      const { background, text } = BANNERS[name];
      expect(contrast(text[0], background[0])).toBeGreaterThanOrEqual(4.5);
      expect(contrast(xtermColor(text[1]), xtermColor(background[1]))).toBeGreaterThanOrEqual(4.5);
      const paint = (color: ColorMode): string =>
        renderWithTone(createTheme({ ascii: false, color }), `banner-${name}`, 'X');
      expect(paint('256')).toContain(`48;5;${background[1]}m`);
      expect(paint('16')).toContain('\u001b[7m');
      expect(paint('mono')).toMatch(/^(?:\u001b\[[17]m){2}X/u);
      expect(paint('none')).toBe('X');
    },
  );
});

describe('the colour-blind theme', () => {
  it.each(['protanopia', 'deuteranopia', 'tritanopia'] as const)(
    'the verdict colours of the colour-blind theme are clearly different with each type of colour blindness: %s',
    (vision) => {
      expect(minVerdictDistance('colour-blind', vision)).toBeGreaterThanOrEqual(40);
    },
  );

  it('some verdict colours of the default and light themes look alike with red-green blindness', () => {
    expect(minVerdictDistance('default', 'deuteranopia')).toBeLessThan(10);
    expect(minVerdictDistance('light', 'protanopia')).toBeLessThan(10);
  });
});
