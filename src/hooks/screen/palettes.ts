/** Defines the colours of each theme. A test checks their contrast on the intended background, and colour blindness. */
import type { ForegroundColorName } from 'chalk';
import type { ThemeName } from '../../model/appearance.ts';

/** `#rrggbb`, and the same or the nearest of xterm's 256 colours. */
export type Color = readonly [hex: string, index: number];

export type Hue = 'ok' | 'degraded' | 'starting' | 'late' | 'down';

export type Palette = {
  readonly hues: Readonly<Record<Hue, Color>>;
  /** For unknown and less important text; without it, the terminal's own faint style is used. */
  readonly muted?: Color;
  /** For terminals with 16 colours, which define their exact values themselves. */
  readonly basic: Readonly<Record<Hue, ForegroundColorName>>;
  /** Defaults to `SELECTED`. */
  readonly selected?: SelectionColors;
};

/** The colours of the selected row. Without `hues`, those of the palette stay. */
type SelectionColors = {
  readonly background: Color;
  readonly text: Color;
  readonly muted: Color;
  readonly hues?: Palette['hues'];
};

const WHITE: Color = ['#ffffff', 231];
const BLACK: Color = ['#000000', 16];

const HUES_ON_DARK: Palette['hues'] = {
  ok: ['#5fffaf', 85],
  degraded: ['#ffd700', 220],
  starting: ['#5fafff', 75],
  late: ['#d7d75f', 185],
  down: ['#ff875f', 209],
};

export const SELECTED: SelectionColors = {
  background: ['#3a3a3a', 237],
  text: WHITE,
  muted: ['#c6c6c6', 251],
};
const SELECTED_LIGHT: SelectionColors = {
  background: ['#e4e4e4', 254],
  text: BLACK,
  muted: ['#585858', 240],
};

export const PALETTES: Readonly<Record<ThemeName, Palette>> = {
  /** Hues near Okabe and Ito's, of medium lightness: the contrast is at least 3:1 both on white and on black. */
  default: {
    hues: {
      ok: ['#009e73', 29],
      degraded: ['#c77d00', 136],
      starting: ['#2e8fcf', 32],
      late: ['#9a8a00', 100],
      down: ['#d9480f', 166],
    },
    basic: { ok: 'green', degraded: 'yellow', starting: 'cyan', late: 'yellow', down: 'red' },
    // The terminal may be dark or light; the row is dark on both.
    selected: { ...SELECTED, hues: HUES_ON_DARK },
  },
  light: {
    hues: {
      ok: ['#005f00', 22],
      degraded: ['#875f00', 94],
      starting: ['#005fd7', 26],
      late: ['#5f5f00', 58],
      down: ['#af0000', 124],
    },
    muted: ['#626262', 241],
    basic: { ok: 'green', degraded: 'magenta', starting: 'blue', late: 'magenta', down: 'red' },
    selected: SELECTED_LIGHT,
  },
  /** Blue, yellow and a light red also differ in lightness, for people with only two kinds of cones. */
  'colour-blind': {
    hues: {
      ok: ['#5fafff', 75],
      degraded: ['#ffff00', 226],
      starting: ['#d7d7ff', 189],
      late: ['#ffd787', 222],
      down: ['#ff8787', 210],
    },
    muted: ['#a8a8a8', 248],
    basic: {
      ok: 'blueBright',
      degraded: 'yellowBright',
      starting: 'whiteBright',
      late: 'yellow',
      down: 'redBright',
    },
  },
};

export type BannerColors = {
  readonly background: Color;
  readonly text: Color;
  readonly basic: ForegroundColorName;
};

/** Marks the time of a recording, so that nobody takes the past for the present. No banner has this colour. */
export const PAST: BannerColors = { background: ['#005f5f', 23], text: WHITE, basic: 'cyan' };

/** Text and background of a banner. They are the same in every theme, because a banner draws both. */
export const BANNERS: Readonly<Record<'red' | 'orange' | 'yellow', BannerColors>> = {
  red: { background: ['#af0000', 124], text: WHITE, basic: 'red' },
  orange: { background: ['#ff8700', 208], text: BLACK, basic: 'redBright' },
  yellow: { background: ['#ffd700', 220], text: BLACK, basic: 'yellow' },
};
