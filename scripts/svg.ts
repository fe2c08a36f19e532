/**
 * Draws a terminal emulator's screen as an SVG. Text stays text. Box lines, blocks and Braille dots become shapes, as
 * in a terminal: the glyphs of a font would leave gaps between the cells.
 */
import type { IBufferCell, Terminal } from '@xterm/headless';
import { BACKGROUND, escapeMarkup, FOREGROUND } from '../src/views/svg.ts';
import { xtermColor } from '../test/helpers/colour.ts';

/**
 * The cell width, cell height, font size and margin, in pixels. A monospace glyph is 0.6 times as wide as the font
 * size.
 */
const WIDTH = 9;
const HEIGHT = 20;
const FONT = 15;
const MARGIN = 14;

/** The colours of a terminal. `basic` has the eight ANSI colours, which also stand for their bright forms. */
type Scheme = { readonly back: string; readonly front: string; readonly basic: readonly string[] };

export const SCHEMES = {
  dark: {
    back: BACKGROUND,
    front: FOREGROUND,
    basic: ['#7d838f', '#e5534b', '#3fb68b', '#e0a83c', '#5b9df5', '#b98be0', '#45b8c4', '#d6d8de'],
  },
  light: {
    back: '#ffffff',
    front: '#1f2328',
    basic: ['#24292f', '#cf222e', '#116329', '#9a6700', '#0969da', '#8250df', '#1b7c83', '#6e7781'],
  },
} satisfies Record<string, Scheme>;

type Cell = {
  readonly text: string;
  readonly x: number;
  readonly width: number;
  readonly colour: string;
  readonly back: string | undefined;
  readonly isBold: boolean;
};

const hex = (value: number): string => `#${value.toString(16).padStart(6, '0')}`;

/** Mixes two colours. `share` (0 to 1) is the opacity of `front`. */
const blend = (front: string, back: string, share: number): string => {
  if (share === 1) return front;
  const channel = (colour: string, at: number): number => Number.parseInt(colour.slice(at, at + 2), 16);
  const mixed = (at: number): number =>
    Math.round(channel(front, at) * share + channel(back, at) * (1 - share));
  return hex(mixed(1) * 65536 + mixed(3) * 256 + mixed(5));
};

const SHADES: Readonly<Record<string, number>> = { '░': 0.25, '▒': 0.5, '▓': 0.75 };

const cellOf = (cell: IBufferCell, column: number, scheme: Scheme): Cell => {
  const colourOf = (isRgb: boolean, value: number): string | undefined => {
    if (value < 0) return undefined;
    if (isRgb) return hex(value);
    return value < 16 ? scheme.basic[value % 8] : xtermColor(value);
  };
  const fg = colourOf(cell.isFgRGB(), cell.getFgColor()) ?? scheme.front;
  const bg = colourOf(cell.isBgRGB(), cell.getBgColor());
  const [front, back] = cell.isInverse() ? [bg ?? scheme.back, fg] : [fg, bg];
  const text = cell.getChars() || ' ';
  return {
    text: text in SHADES ? '█' : text,
    x: column * WIDTH,
    width: cell.getWidth() * WIDTH,
    colour: blend(front, back ?? scheme.back, (cell.isDim() ? 0.6 : 1) * (SHADES[text] ?? 1)),
    back,
    isBold: cell.isBold() !== 0,
  };
};

/** Merges each cell into the preceding run of cells if `belongs` is true. */
const runsOf = (cells: readonly Cell[], belongs: (run: Cell, cell: Cell) => boolean): readonly Cell[] => {
  const runs: Cell[] = [];
  for (const cell of cells) {
    const run = runs.at(-1);
    if (run === undefined || !belongs(run, cell)) runs.push(cell);
    else runs[runs.length - 1] = { ...run, text: run.text + cell.text, width: run.width + cell.width };
  }
  return runs;
};

const box = (x: number, y: number, width: number, height: number): string =>
  `M${x} ${y}h${width}v${height}h${-width}z`;

/** SVG path segments from the middle of a cell to its edges. */
const UP = 'v-10.5';
const DOWN = 'v9.5';
const LEFT = 'h-4.5';
const RIGHT = 'h4.5';
const LINES: Readonly<Record<string, readonly string[]>> = {
  '│': ['m0-10.5v20'],
  '┌': [DOWN, RIGHT],
  '┐': [DOWN, LEFT],
  '└': [UP, RIGHT],
  '┘': [UP, LEFT],
  '├': [UP, DOWN, RIGHT],
  '┤': [UP, DOWN, LEFT],
  '┬': [LEFT, RIGHT, DOWN],
  '┴': [LEFT, RIGHT, UP],
  '┼': [UP, DOWN, LEFT, RIGHT],
  '╭': ['m4.5 0q-4.5 0-4.5 4.5v5'],
  '╮': ['m-4.5 0q4.5 0 4.5 4.5v5'],
  '╰': ['m4.5 0q-4.5 0-4.5-4.5v-6'],
  '╯': ['m-4.5 0q4.5 0 4.5-4.5v-6'],
};

const lineOf = ({ text, x, width }: Cell): string | undefined =>
  text.startsWith('─')
    ? `M${x} 10.5h${width}`
    : LINES[text]?.map((path) => `M${x + WIDTH / 2} 10.5${path}`).join('');

/** The bits of a Braille character, row by row. */
const DOTS = [0x01, 0x08, 0x02, 0x10, 0x04, 0x20, 0x40, 0x80];

const areaOf = ({ text, x, width }: Cell): string | undefined => {
  const eighths = (blocks: string): number => (blocks.indexOf(text.charAt(0)) + 1) / 8;
  const high = eighths('▁▂▃▄▅▆▇█') * HEIGHT;
  const wide = eighths('▏▎▍▌▋▊▉') * WIDTH;
  if (high > 0) return box(x, HEIGHT - high, width, high);
  if (wide > 0) return box(x, 0, wide, HEIGHT);
  if (text.startsWith('━')) return box(x, 9, width, 3);
  if (!/\p{Script=Braille}/u.test(text)) return undefined;
  const dot = (index: number): string => box(x + 1 + (index % 2) * 4.5, 1 + (index >> 1) * 5, 2.5, 3);
  return DOTS.map((bit, index) => (text.charCodeAt(0) & bit ? dot(index) : '')).join('');
};

/**
 * The characters that every monospace font has. Any other may come from a fallback font of a different width, so it is
 * positioned individually.
 */
const PLAIN = /^[ -~·]+$/u;

const textOf = ({ text, x, width, colour, isBold }: Cell): string => {
  const style = `y="15" fill="${colour}"${isBold ? ' font-weight="700"' : ''}`;
  if (!PLAIN.test(text)) return `<text x="${x + width / 2}" text-anchor="middle" ${style}>${text}</text>`;
  const phrases = [...text.matchAll(/\S+(?: \S+)*/gu)].map(
    ({ 0: phrase, index }) =>
      `<text x="${x + index * WIDTH}" textLength="${phrase.length * WIDTH}" ${style}>${escapeMarkup(phrase)}</text>`,
  );
  return phrases.join('');
};

const continues = (run: Cell, { text, colour, isBold }: Cell): boolean =>
  run.colour === colour &&
  run.isBold === isBold &&
  (PLAIN.test(run.text + text) || (/[─━▁-█]/u.test(text) && run.text.endsWith(text)));

const rowOf = (cells: readonly Cell[]): string => {
  /** The SVG path data for each set of style attributes. */
  const paths = new Map<string, string>();
  const add = (style: string, path: string) => paths.set(style, (paths.get(style) ?? '') + path);
  const solid = (colour: string): string => `fill="${colour}" shape-rendering="crispEdges"`;
  for (const { back, x, width } of runsOf(cells, (run, cell) => run.back === cell.back))
    if (back !== undefined) add(solid(back), box(x, 0, width, HEIGHT));
  let texts = '';
  for (const run of runsOf(cells, continues)) {
    const line = lineOf(run);
    const area = areaOf(run);
    if (line !== undefined) add(`fill="none" stroke="${run.colour}"`, line);
    else if (area === undefined) texts += textOf(run);
    else add(/[▁-▏]/u.test(run.text) ? solid(run.colour) : `fill="${run.colour}"`, area);
  }
  return [...paths].map(([style, path]) => `<path ${style} d="${path}"/>`).join('') + texts;
};

/** The visible screen of `terminal` as one SVG document, with a line for each row. `title` is for screen readers. */
export const screenToSvg = (terminal: Terminal, title: string, scheme: Scheme = SCHEMES.dark): string => {
  const buffer = terminal.buffer.active;
  const rows = Array.from({ length: terminal.rows }, (_, row) => {
    const line = buffer.getLine(buffer.viewportY + row);
    const cells = Array.from({ length: terminal.cols }, (_cell, column) => line?.getCell(column));
    const svg = rowOf(
      cells.flatMap((cell, column) => (cell?.getWidth() ? cellOf(cell, column, scheme) : [])),
    );
    return svg && `<g transform="translate(${MARGIN} ${MARGIN + row * HEIGHT})">${svg}</g>`;
  });
  const width = terminal.cols * WIDTH + 2 * MARGIN;
  const height = terminal.rows * HEIGHT + 2 * MARGIN;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img">`,
    `<title>${escapeMarkup(title)}</title>`,
    `<rect width="100%" height="100%" rx="8" fill="${scheme.back}"/>`,
    `<g font-family="ui-monospace, 'DejaVu Sans Mono', Menlo, Consolas, monospace" font-size="${FONT}">`,
    ...rows.filter(Boolean),
    '</g>',
    '</svg>',
    '',
  ].join('\n');
};

/** A screen as `screenToSvg` draws it, and for how long it is shown. */
export type Still = { readonly svg: string; readonly ms: number };

/**
 * Combines screens of the same size into an SVG animation that loops. A row that several screens share is stored only
 * once.
 */
export const animate = (stills: readonly Still[]): string => {
  const totalMs = stills.reduce((sum, { ms }) => sum + ms, 0);
  // `screenToSvg` writes one line for each row, with four lines before the rows and three after them.
  const head = 4;
  const tail = -3;
  const rowsOf = ({ svg }: Still): readonly string[] => svg.split('\n').slice(head, tail);
  let atMs = 0;
  const times = stills.map(({ ms }) => {
    atMs += ms;
    return ((atMs - ms) / totalMs).toFixed(4);
  });
  const rows = [...new Set(stills.flatMap(rowsOf))].map((row) => {
    const states = stills.map((still) => (rowsOf(still).includes(row) ? 'visible' : 'hidden'));
    const changes = [...states.keys()].filter((index) => states[index] !== states[index - 1]);
    const at = (all: readonly string[]): string => changes.map((index) => all[index]).join(';');
    return `<g visibility="${states[0]}">${row}<animate attributeName="visibility" calcMode="discrete" values="${at(states)}" keyTimes="${at(times)}" dur="${totalMs}ms" repeatCount="indefinite"/></g>`;
  });
  const lines = stills[0]?.svg.split('\n') ?? [];
  return [...lines.slice(0, head), ...rows, ...lines.slice(tail)].join('\n');
};
