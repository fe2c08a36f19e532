/** Stands between Ink and the terminal: takes whole frames, and passes on the cells that have changed. */
import { changedCells } from './changed-cells.ts';

export type FrameStream = {
  /** For Ink, which writes each frame whole if its option `debug` is set. */
  readonly stdout: NodeJS.WriteStream;
  /** Draws the last frame anew, because something else may have changed the terminal. */
  readonly redraw: () => void;
};

/** Besides frames, nothing is written but switches of the terminal's modes. */
const MODES = /^(?:\u001b\[\?\d+[hl])*$/u;
const ENTER = '\u001b[?1049h';
const LEAVE = '\u001b[?1049l';
/**
 * No cursor, and no wrapping. Terminals disagree on the width of some characters; without wrapping, a line that is too
 * long for one of them stays in its row, and all others stay in theirs.
 */
const SCREEN_ON = '\u001b[?25l\u001b[?7l';
const SCREEN_OFF = '\u001b[?7h\u001b[?25h';

/** `finish` has the last word on each frame. Nothing is drawn outside the alternate screen. */
export const createFrameStream = (
  terminal: NodeJS.WriteStream,
  finish: (frame: string) => string,
): FrameStream => {
  let frame = '';
  let shown: readonly string[] | undefined;
  let isOnScreen = false;
  let due: NodeJS.Immediate | undefined;

  const draw = (): void => {
    clearImmediate(due);
    due = undefined;
    const rows = finish(frame).split('\n');
    const changes = changedCells(shown, rows);
    shown = rows;
    if (changes !== '') terminal.write(changes);
  };
  // A box that is measured takes Ink two frames. The operator sees only the second.
  const drawSoon = (): void => {
    if (isOnScreen) due ??= setImmediate(draw);
  };
  const switchModes = (text: string): string => {
    if (text !== ENTER && text !== LEAVE) return text;
    clearImmediate(due);
    [due, shown, isOnScreen] = [undefined, undefined, text === ENTER];
    return isOnScreen ? `${text}${SCREEN_ON}` : `${SCREEN_OFF}${text}`;
  };
  const write = (text: string, done?: () => void): boolean => {
    if (!MODES.test(text)) {
      frame = text;
      drawSoon();
      return true;
    }
    // Ink writes nothing, and waits, to learn that the terminal has got the frame.
    if (done !== undefined && due !== undefined) draw();
    return terminal.write(switchModes(text), done);
  };
  return {
    stdout: new Proxy(terminal, {
      get: (_, name) => (name === 'write' ? write : Reflect.get(terminal, name)),
    }),
    redraw: () => {
      shown = undefined;
      drawSoon();
    },
  };
};
