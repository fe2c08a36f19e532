/** Sits between Ink and the terminal: takes whole frames, and writes only the cells that have changed. */
import {
  type StyledChar,
  styledCharsFromTokens,
  styledCharsToString,
  tokenize,
} from '@alcalzone/ansi-tokenize';
import { isNarrow } from '../../views/narrow.ts';

const moveCursor = (row: number, column: number): string => `\u001b[${row + 1};${column + 1}H`;
const moveToColumn = (column: number): string => `\u001b[${column + 1}G`;
const ERASE_TO_LINE_END = '\u001b[K';
const ERASE_ALL = '\u001b[H\u001b[J';

/** Fewer unchanged cells than this between two changes are rewritten, because moving the cursor takes as many bytes. */
const MIN_SKIPPED_CELLS = 5;

/** The SGR codes that end underline, inverse and background colour, the only styles that are visible on a space. */
const VISIBLE_ON_BLANKS = new Set(['\u001b[24m', '\u001b[27m', '\u001b[49m']);

/** Returns a text that is equal for two cells that look the same. */
const appearanceOf = (cell: StyledChar | undefined): string => {
  if (cell === undefined) return ' ';
  const isBlank = cell.value === ' ' && !cell.styles.some(({ endCode }) => VISIBLE_ON_BLANKS.has(endCode));
  return isBlank ? ' ' : cell.styles.reduce((text, { code }) => text + code, cell.value);
};

type CellRange = { from: number; to: number };

/** Returns the ranges `[from, to)` of the cells that have changed. */
const changedRuns = (before: readonly StyledChar[], after: readonly StyledChar[]): readonly CellRange[] => {
  const runs: CellRange[] = [];
  for (let index = 0; index < Math.max(before.length, after.length); index += 1) {
    if (appearanceOf(before[index]) === appearanceOf(after[index])) continue;
    const last = runs.at(-1);
    if (last !== undefined && index - last.to < MIN_SKIPPED_CELLS) last.to = index + 1;
    else runs.push({ from: index, to: index + 1 });
  }
  return runs;
};

/** Returns the escape sequences that change one row of the screen from `before` to `after`. */
const rowUpdate = (row: number, before: string, after: string, rewritesWholeRow: boolean): string => {
  if (before === after) return '';
  if (before === '') return `${moveCursor(row, 0)}${after}`;
  const fullRewrite = `${moveCursor(row, 0)}${ERASE_TO_LINE_END}${after}`;
  if (rewritesWholeRow) return fullRewrite;
  const oldCells = styledCharsFromTokens(tokenize(before));
  const newCells = styledCharsFromTokens(tokenize(after));
  // Terminals disagree on the width of some characters: after one of them, no cell of the row is where it should be.
  if (![...oldCells, ...newCells].every(({ value }) => isNarrow(value))) return fullRewrite;
  return changedRuns(oldCells, newCells)
    .map(({ from, to }, index) => {
      const move = index === 0 ? moveCursor(row, from) : moveToColumn(from);
      return `${move}${styledCharsToString(newCells.slice(from, to))}${to > newCells.length ? ERASE_TO_LINE_END : ''}`;
    })
    .join('');
};

/** If more rows change, as in a scroll or a new view, they are rewritten whole: comparing cells would save little. */
const COMPARED_ROWS = 24;

/** More than this may reach the terminal in pieces. */
const ONE_PIECE_CHARS = 300;

/** Wraps long output in synchronised output mode (2026), so that a terminal that supports it draws it all at once. */
const synchronised = (text: string): string =>
  text.length > ONE_PIECE_CHARS ? `\u001b[?2026h${text}\u001b[?2026l` : text;

/**
 * Returns the escape sequences that change the screen from the rows `before` to the rows `after`; empty if both look
 * the same. Without `before`, the screen is cleared first. Each row must end the styles that it begins, as Ink's do.
 */
export const changedCells = (before: readonly string[] | undefined, after: readonly string[]): string => {
  const rewritesWholeRow = after.filter((row, index) => row !== before?.[index]).length > COMPARED_ROWS;
  const rows = Array.from({ length: Math.max(after.length, before?.length ?? 0) }, (_, row) =>
    rowUpdate(row, before?.[row] ?? '', after[row] ?? '', rewritesWholeRow),
  );
  return synchronised(`${before === undefined ? ERASE_ALL : ''}${rows.join('')}`);
};

/** Apart from frames, Ink writes only sequences that switch terminal modes. */
const MODE_SEQUENCES = /^(?:\u001b\[\?\d+[hl])*$/u;
const ENTER_ALT_SCREEN = '\u001b[?1049h';
const LEAVE_ALT_SCREEN = '\u001b[?1049l';
/**
 * Hides the cursor and disables wrapping. Terminals disagree on the width of some characters; without wrapping, a line
 * that is too long does not shift the other rows. Mode 1007 makes the mouse wheel send arrow keys on the alternate
 * screen. It applies while mouse reports are off. Its previous value is saved and restored; a
 * terminal that cannot do that keeps it on.
 */
const SCREEN_ON = '\u001b[?25l\u001b[?7l\u001b[?1007s\u001b[?1007h';
const SCREEN_OFF = '\u001b[?1007r\u001b[?7h\u001b[?25h';

/**
 * Wraps the terminal in a stream for Ink. A frame is the text of one whole screen, and passes through `transformFrame`
 * before it is drawn. Nothing is drawn outside the alternate screen.
 */
export const createFrameStream = (
  terminal: NodeJS.WriteStream,
  transformFrame: (frame: string) => string,
) => {
  let frame = '';
  let drawnRows: readonly string[] | undefined;
  let isOnScreen = false;
  let needsDraw = false;

  /** While the terminal has not taken the last frame, only the newest one is kept, unless it `isUrgent`. */
  const draw = (isUrgent = false): void => {
    const isWriting = terminal.writableLength > 0;
    if (!needsDraw || (isWriting && !isUrgent)) return;
    needsDraw = false;
    const rows = transformFrame(frame).split('\n');
    const changes = changedCells(drawnRows, rows);
    drawnRows = rows;
    if (changes !== '') terminal.write(changes, () => draw());
  };
  // Ink needs two frames for a box that is measured. Deferring the draw skips the first.
  const drawSoon = (): void => {
    needsDraw = isOnScreen;
    process.nextTick(draw);
  };
  /** Tracks whether the alternate screen is on, and adds our own modes to the sequences that enter and leave it. */
  const switchModes = (text: string): string => {
    if (text !== ENTER_ALT_SCREEN && text !== LEAVE_ALT_SCREEN) return text;
    needsDraw = false;
    drawnRows = undefined;
    isOnScreen = text === ENTER_ALT_SCREEN;
    return isOnScreen ? `${text}${SCREEN_ON}` : `${SCREEN_OFF}${text}`;
  };
  const write = (text: string, done?: () => void): boolean => {
    if (!MODE_SEQUENCES.test(text)) {
      frame = text;
      drawSoon();
      return true;
    }
    // Ink writes an empty string with a callback to wait until the terminal has received the frame.
    if (done !== undefined) draw(true);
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
