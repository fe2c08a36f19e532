/** Sits between Ink and the terminal: takes whole frames, and writes only the cells that have changed. */
import {
  type StyledChar,
  styledCharsFromTokens,
  styledCharsToString,
  tokenize,
} from '@alcalzone/ansi-tokenize';
import { isNarrow } from '../../views/narrow.ts';

const place = (row: number, column: number): string => `\u001b[${row + 1};${column + 1}H`;
const placeInRow = (column: number): string => `\u001b[${column + 1}G`;
const ERASE_REST = '\u001b[K';
const ERASE_ALL = '\u001b[H\u001b[J';

/** Fewer unchanged cells than this between two changes are rewritten, because moving the cursor takes as many bytes. */
const GAP = 5;

/** The SGR codes that end underline, inverse and background colour, the only styles that are visible on a space. */
const SEEN_ON_BLANKS = new Set(['\u001b[24m', '\u001b[27m', '\u001b[49m']);

const lookOf = (cell: StyledChar | undefined): string =>
  cell === undefined ||
  (cell.value === ' ' && !cell.styles.some(({ endCode }) => SEEN_ON_BLANKS.has(endCode)))
    ? ' '
    : cell.styles.reduce((look, { code }) => look + code, cell.value);

/** Returns the ranges `[from, to)` of the cells that have changed. */
const changedRuns = (
  before: readonly StyledChar[],
  after: readonly StyledChar[],
): readonly (readonly [number, number])[] => {
  const runs: [number, number][] = [];
  for (let at = 0; at < Math.max(before.length, after.length); at += 1) {
    if (lookOf(before[at]) === lookOf(after[at])) continue;
    const last = runs.at(-1);
    if (last !== undefined && at - last[1] < GAP) last[1] = at + 1;
    else runs.push([at, at + 1]);
  }
  return runs;
};

const changedRow = (row: number, before: string, after: string, isWhole: boolean): string => {
  if (before === after) return '';
  if (before === '') return `${place(row, 0)}${after}`;
  const whole = `${place(row, 0)}${ERASE_REST}${after}`;
  if (isWhole) return whole;
  const [old, now] = [styledCharsFromTokens(tokenize(before)), styledCharsFromTokens(tokenize(after))];
  // Terminals disagree on the width of some characters: after one of them, no cell of the row is where it should be.
  if (![...old, ...now].every(({ value }) => isNarrow(value))) return whole;
  return changedRuns(old, now)
    .map(([from, to], index) => {
      const move = index === 0 ? place(row, from) : placeInRow(from);
      return `${move}${styledCharsToString(now.slice(from, to))}${to > now.length ? ERASE_REST : ''}`;
    })
    .join('');
};

/** If more rows change, as in a scroll or a new view, they are rewritten whole: comparing cells would save little. */
const COMPARED_ROWS = 24;

/** More than this may reach the terminal in pieces. */
const ONE_PIECE_CHARS = 300;

/** Wraps long output in synchronised output mode (2026), so that a terminal that supports it draws it all at once. */
const atOnce = (text: string): string =>
  text.length > ONE_PIECE_CHARS ? `\u001b[?2026h${text}\u001b[?2026l` : text;

/**
 * Returns the escape sequences that change the screen from the rows `before` to the rows `after`; empty if both look
 * the same. Without `before`, the screen is cleared first. Each row must end the styles that it begins, as Ink's do.
 */
export const changedCells = (before: readonly string[] | undefined, after: readonly string[]): string => {
  const isWhole = after.filter((row, at) => row !== before?.[at]).length > COMPARED_ROWS;
  const rows = Array.from({ length: Math.max(after.length, before?.length ?? 0) }, (_, row) =>
    changedRow(row, before?.[row] ?? '', after[row] ?? '', isWhole),
  );
  return atOnce(`${before === undefined ? ERASE_ALL : ''}${rows.join('')}`);
};

/** Apart from frames, Ink writes only sequences that switch terminal modes. */
const MODES = /^(?:\u001b\[\?\d+[hl])*$/u;
const ENTER = '\u001b[?1049h';
const LEAVE = '\u001b[?1049l';
/**
 * Hides the cursor and disables wrapping. Terminals disagree on the width of some characters; without wrapping, a line
 * that is too long does not shift the other rows. Mode 1007 makes the mouse wheel send arrow keys on the alternate
 * screen. Unlike mouse reporting, it leaves text selection to the terminal. Its previous value is saved and restored; a
 * terminal that cannot do that keeps it on.
 */
const SCREEN_ON = '\u001b[?25l\u001b[?7l\u001b[?1007s\u001b[?1007h';
const SCREEN_OFF = '\u001b[?1007r\u001b[?7h\u001b[?25h';

/** `finish` transforms each frame before it is drawn. Nothing is drawn outside the alternate screen. */
export const createFrameStream = (terminal: NodeJS.WriteStream, finish: (frame: string) => string) => {
  let frame = '';
  let drawnRows: readonly string[] | undefined;
  let isOnScreen = false;
  let isDue = false;

  const draw = (): void => {
    if (!isDue) return;
    isDue = false;
    const rows = finish(frame).split('\n');
    const changes = changedCells(drawnRows, rows);
    drawnRows = rows;
    if (changes !== '') terminal.write(changes);
  };
  // Ink needs two frames for a box that is measured. Deferring the draw skips the first.
  const drawSoon = (): void => {
    isDue = isOnScreen;
    process.nextTick(draw);
  };
  const switchModes = (text: string): string => {
    if (text !== ENTER && text !== LEAVE) return text;
    [isDue, drawnRows, isOnScreen] = [false, undefined, text === ENTER];
    return isOnScreen ? `${text}${SCREEN_ON}` : `${SCREEN_OFF}${text}`;
  };
  const write = (text: string, done?: () => void): boolean => {
    if (!MODES.test(text)) {
      frame = text;
      drawSoon();
      return true;
    }
    // Ink writes an empty string with a callback to wait until the terminal has received the frame.
    if (done !== undefined) draw();
    return terminal.write(switchModes(text), done);
  };
  return {
    /** For Ink, which writes each frame whole if its option `debug` is set. */
    stdout: new Proxy(terminal, {
      get: (_, name) => (name === 'write' ? write : Reflect.get(terminal, name)),
    }),
    /** Draws the last frame anew, because something else may have changed the terminal. */
    redraw: () => {
      drawnRows = undefined;
      drawSoon();
    },
  };
};
