/** Draws a terminal emulator's screen as an SVG, in the colours of a terminal theme. */
import type { IBufferCell, Terminal } from '@xterm/headless';
import { BACKGROUND, FOREGROUND, type Run, toSvg } from '../src/views/svg.ts';

/** The 16 colours of the picture's own terminal theme. */
const ANSI = [
  ...['#1d2026', '#e5534b', '#3fb68b', '#e0a83c', '#5b9df5', '#b98be0', '#45b8c4', '#d6d8de'],
  ...['#7d838f', '#ff7b72', '#56d4a5', '#f2c55c', '#79b8ff', '#d2a8ff', '#66d9e8', '#ffffff'],
];

const hex = (value: number): string => `#${value.toString(16).padStart(6, '0')}`;

const indexed = (index: number): string => {
  if (index < 16) return ANSI[index] ?? FOREGROUND;
  if (index >= 232) return hex((8 + (index - 232) * 10) * 0x010101);
  const level = (part: number): number => (part === 0 ? 0 : 55 + part * 40);
  const cube = index - 16;
  return hex(level(Math.floor(cube / 36)) * 65536 + level(Math.floor(cube / 6) % 6) * 256 + level(cube % 6));
};

type Style = Omit<Run, 'text' | 'columns'>;

const styleOf = (cell: IBufferCell): Style => {
  const front = cell.isFgRGB()
    ? hex(cell.getFgColor())
    : cell.isFgPalette()
      ? indexed(cell.getFgColor())
      : FOREGROUND;
  const back = cell.isBgRGB()
    ? hex(cell.getBgColor())
    : cell.isBgPalette()
      ? indexed(cell.getBgColor())
      : undefined;
  const inverse = cell.isInverse() !== 0;
  const ground = inverse ? front : back;
  return {
    fill: inverse ? (back ?? BACKGROUND) : front,
    ...(ground === undefined ? {} : { back: ground }),
    isBold: cell.isBold() !== 0,
    isFaint: cell.isDim() !== 0,
  };
};

const isAlike = (one: Style, other: Style): boolean =>
  one.fill === other.fill &&
  one.back === other.back &&
  one.isBold === other.isBold &&
  one.isFaint === other.isFaint;

/** Adds a cell to the run before it if they have one style. */
const withCell = (runs: readonly Run[], cell: IBufferCell): readonly Run[] => {
  const style = styleOf(cell);
  const last = runs.at(-1);
  const [text, columns] = [cell.getChars() || ' ', cell.getWidth()];
  return last !== undefined && isAlike(last, style)
    ? [...runs.slice(0, -1), { ...last, text: last.text + text, columns: last.columns + columns }]
    : [...runs, { ...style, text, columns }];
};

/** The visible screen of `terminal` as one SVG document; `title` is for screen readers. */
export const screenToSvg = (terminal: Terminal, title: string): string => {
  const buffer = terminal.buffer.active;
  const lines = Array.from({ length: terminal.rows }, (_, row) => {
    const line = buffer.getLine(buffer.viewportY + row);
    const cells = Array.from({ length: terminal.cols }, (_one, column) => line?.getCell(column));
    return cells.reduce<readonly Run[]>(
      (runs, cell) => (cell === undefined || cell.getWidth() === 0 ? runs : withCell(runs, cell)),
      [],
    );
  });
  return toSvg({ columns: terminal.cols, lines, title });
};

/** A screen as `screenToSvg` draws it, and for how long it is shown. */
export type Still = { readonly svg: string; readonly ms: number };

/** Shows screens of one size in turn, for ever. A row that stays the same is in the file only once. */
export const animate = (stills: readonly Still[]): string => {
  const totalMs = stills.reduce((sum, { ms }) => sum + ms, 0);
  // Each row of the screen is a line of the document, between four that begin it and three that end it.
  const [head, tail] = [4, -3];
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
