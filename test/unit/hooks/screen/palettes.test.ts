/** Checks that each theme is readable on the backgrounds that it is made for, and that its verdict colours differ. */
import { describe, expect, it } from 'vitest';
import { BANNERS, type Hue, PALETTES } from '../../../../src/hooks/screen/palettes.ts';
import { type ColorMode, createTheme } from '../../../../src/hooks/screen/theme.ts';
import { THEMES, type ThemeName } from '../../../../src/model/appearance.ts';
import { type ColourVision, contrast, distance, xtermColor } from '../../../helpers/colour.ts';
import { painted } from '../../../helpers/painted.tsx';

/** Black and white, and the backgrounds of Nord and Solarized, which leave the least contrast. */
const DARK = ['#000000', '#2e3440'] as const;
const LIGHT = ['#ffffff', '#fdf6e3'] as const;

const GROUNDS: Readonly<Record<ThemeName, readonly string[]>> = {
  default: ['#000000', '#ffffff'],
  light: LIGHT,
  'colour-blind': DARK,
};

/**
 * Minimum contrast: WCAG AA for text, and AA for large or bold text in the default theme, which
 * must work on dark and light backgrounds.
 */
const CONTRAST: Readonly<Record<ThemeName, number>> = {
  default: 3,
  light: 4.5,
  'colour-blind': 4.5,
};

const colorsOf = (name: ThemeName) => {
  const { hues, muted } = PALETTES[name];
  return Object.entries({ ...hues, ...(muted === undefined ? {} : { muted }) });
};

const PAIRS: readonly (readonly [Hue, Hue])[] = [
  ['ok', 'degraded'],
  ['ok', 'down'],
  ['degraded', 'down'],
];

const nearest = (name: ThemeName, sight: ColourVision): number =>
  Math.min(
    ...PAIRS.map(([one, other]) =>
      distance(PALETTES[name].hues[one][0], PALETTES[name].hues[other][0], sight),
    ),
  );

describe('the colour measures', () => {
  it('give the known values', () => {
    expect(contrast('#000000', '#ffffff')).toBeCloseTo(21, 5);
    expect(contrast('#777777', '#ffffff')).toBeCloseTo(4.48, 2);
    expect(distance('#000000', '#ffffff', 'full')).toBeCloseTo(100, 3);
    // Red and green differ strongly with full colour vision, but little with red-green blindness.
    expect(distance('#b00000', '#5f7000', 'full')).toBeGreaterThan(70);
    expect(distance('#b00000', '#5f7000', 'deuteranopia')).toBeLessThan(25);
    expect(xtermColor(196)).toBe('#ff0000');
    expect(xtermColor(244)).toBe('#808080');
  });
});

describe.each(THEMES)('the theme %s', (name) => {
  it.each(colorsOf(name))('has enough contrast for %s, in true colour and in 256 colours', (_, color) => {
    for (const ground of GROUNDS[name]) {
      expect(contrast(color[0], ground)).toBeGreaterThanOrEqual(CONTRAST[name]);
      expect(contrast(xtermColor(color[1]), ground)).toBeGreaterThanOrEqual(CONTRAST[name]);
    }
  });

  it('has clearly different colours for ok, degraded and down', () => {
    expect(nearest(name, 'full')).toBeGreaterThanOrEqual(30);
  });

  it('uses its own colours as far as the terminal supports them', () => {
    const paint = (color: ColorMode): string =>
      painted(createTheme({ ascii: false, color, name }), 'ok', 'x');
    const [hex, index] = PALETTES[name].hues.ok;
    const rgb = [1, 3, 5].map((at) => Number.parseInt(hex.slice(at, at + 2), 16)).join(';');
    expect(paint('truecolor')).toBe(`\u001b[38;2;${rgb}mx\u001b[39m`);
    expect(paint('256')).toBe(`\u001b[38;5;${index}mx\u001b[39m`);
    expect(paint('16')).toMatch(/^\u001b\[(?:3[1-6]|9[1-7])mx\u001b\[39m$/u);
    expect(paint('mono')).toBe('x');
    expect(paint('none')).toBe('x');
  });
});

describe('a banner', () => {
  it.each(['red', 'orange', 'yellow'] as const)(
    'in %s is readable in true colour and in 256 colours',
    (name) => {
      const { background, text } = BANNERS[name];
      expect(contrast(text[0], background[0])).toBeGreaterThanOrEqual(4.5);
      expect(contrast(xtermColor(text[1]), xtermColor(background[1]))).toBeGreaterThanOrEqual(4.5);
      const paint = (color: ColorMode): string =>
        painted(createTheme({ ascii: false, color }), `banner-${name}`, 'X');
      expect(paint('256')).toContain(`48;5;${background[1]}m`);
      expect(paint('16')).toContain('\u001b[7m');
      expect(paint('mono')).toMatch(/^(?:\u001b\[[17]m){2}X/u);
      expect(paint('none')).toBe('X');
    },
  );
});

describe('the colour-blind theme', () => {
  it.each(['protanopia', 'deuteranopia', 'tritanopia'] as const)(
    'has clearly different verdict colours with %s',
    (sight) => {
      expect(nearest('colour-blind', sight)).toBeGreaterThanOrEqual(40);
    },
  );

  it('passes a test that other themes fail', () => {
    expect(nearest('default', 'deuteranopia')).toBeLessThan(10);
    expect(nearest('light', 'protanopia')).toBeLessThan(10);
  });
});
