/** Runs the real screen in a terminal emulator: it writes into xterm, and tests read the cells. */
import { EventEmitter } from 'node:events';
import xterm from '@xterm/headless';
import { openScreen as open } from '../../src/app/terminal/render.tsx';
import type { ThemeOptions } from '../../src/hooks/screen/theme.ts';
import { pendingQuietWait } from '../../src/state/dialog.ts';
import type { AppStore } from '../../src/state/store.ts';
import { waitFor } from './wait-for.ts';

export type Cell = {
  readonly text: string;
  readonly bold: boolean;
  readonly dim: boolean;
  readonly inverse: boolean;
  /** The colour's number as xterm keeps it; undefined for the default colour. */
  readonly color: number | undefined;
  /** The same for the background. */
  readonly background: number | undefined;
};

export type Screen = {
  /** The rows as text, without trailing blanks. */
  readonly lines: () => readonly string[];
  readonly text: () => string;
  readonly cell: (row: number, column: number) => Cell;
  /** The first cell of the first occurrence of the text on screen. */
  readonly find: (text: string) => Cell;
  /** Types the bytes in one chunk, simulates the pause that a confirmation requires, and waits for the frame. */
  readonly press: (bytes: string) => Promise<void>;
  readonly resize: (columns: number, rows: number) => Promise<void>;
  /** Waits until everything that happened is on the screen. */
  readonly settle: () => Promise<void>;
  /** True when a line was wider than the terminal or there were more lines than rows. */
  readonly overflowed: () => boolean;
  /** How often something was written to the terminal so far. */
  readonly frames: () => number;
  /** Waits until the text is on the screen. A lone Escape, for example, takes effect only after a delay. */
  readonly until: (text: string) => Promise<void>;
  readonly close: () => void;
};

const WRAP_OFF = '\u001b[?7l';

class FakeOutput extends EventEmitter {
  readonly isTTY = true;
  columns: number;
  rows: number;
  writes = 0;
  readonly #terminal: xterm.Terminal;
  readonly #wraps: boolean;

  constructor(terminal: xterm.Terminal, wraps: boolean) {
    super();
    this.#wraps = wraps;
    this.#terminal = terminal;
    this.columns = terminal.cols;
    this.rows = terminal.rows;
  }

  write(data: string, callback?: () => void): boolean {
    if (data !== '') this.writes += 1;
    this.#terminal.write(this.#wraps ? data.replaceAll(WRAP_OFF, '') : data, callback);
    return true;
  }

  getColorDepth(): number {
    return 24;
  }
}

class FakeInput extends EventEmitter {
  readonly isTTY = true;
  setRawMode(): void {}
  setEncoding(): void {}
  resume(): void {}
  pause(): void {}

  type(bytes: string): void {
    this.emit('data', bytes);
  }
}

const PLAIN: ThemeOptions = { ascii: false, color: 'truecolor' };

/**
 * Mounts the console with the store in a terminal of this size. Lines that are too long wrap, so that tests find them,
 * unless `hasScreen` switches that off as the console itself does.
 */
export const openScreen = async (
  store: AppStore,
  columns: number,
  rows: number,
  theme: ThemeOptions = PLAIN,
  hasScreen = false,
): Promise<Screen> => {
  // A terminal line discipline turns LF into CR LF, also in the raw mode that node sets.
  const terminal = new xterm.Terminal({ cols: columns, rows, convertEol: true, allowProposedApi: true });
  const stdout = new FakeOutput(terminal, !hasScreen);
  const stdin = new FakeInput();
  const screen = open({
    store,
    theme,
    stdout: stdout as unknown as NodeJS.WriteStream,
    stdin: stdin as unknown as NodeJS.ReadStream,
  });
  const untilParsed = (): Promise<void> => new Promise((resolve) => terminal.write('', resolve));
  const settle = async (): Promise<void> => {
    await screen.drawn();
    await untilParsed();
  };
  const line = (row: number) => terminal.buffer.active.getLine(row);
  const lines = (): string[] =>
    Array.from({ length: terminal.rows }, (_, row) =>
      (line(row)?.translateToString(true, 0, terminal.cols) ?? '').trimEnd(),
    );
  const cell = (row: number, column: number): Cell => {
    const bufferCell = line(row)?.getCell(column);
    if (bufferCell === undefined) throw new Error(`no cell at ${row},${column}`);
    return {
      text: bufferCell.getChars(),
      bold: bufferCell.isBold() !== 0,
      dim: bufferCell.isDim() !== 0,
      inverse: bufferCell.isInverse() !== 0,
      color: bufferCell.isFgDefault() ? undefined : bufferCell.getFgColor(),
      background: bufferCell.isBgDefault() ? undefined : bufferCell.getBgColor(),
    };
  };
  /** True if the screen has a rule from edge to edge and a footer, or the message that the terminal is too small. */
  const isDrawnFor = (width: number, height: number): boolean => {
    const currentLines = lines();
    const hasRule = currentLines.some((text) => text.length === width && /^[─-].*[─-]{2}$/u.test(text));
    return (
      (hasRule && currentLines[height - 1] !== '') ||
      currentLines.some((text) => text.includes(`${width}x${height}`))
    );
  };
  await settle();
  return {
    lines,
    text: () => lines().join('\n'),
    cell,
    until: (text) =>
      waitFor(async () => {
        await settle();
        if (!lines().join('\n').includes(text))
          throw new Error(`not on screen: ${text}\n${lines().join('\n')}`);
      }),
    find: (text) => {
      for (const [row, lineText] of lines().entries()) {
        const index = lineText.indexOf(text);
        if (index < 0) continue;
        // Counts columns, not characters: a wide character takes two cells, the second without width, and a blank has none.
        let column = 0;
        for (let charCount = 0; charCount < index; column += 1) {
          const bufferCell = line(row)?.getCell(column);
          charCount += bufferCell?.getWidth() === 0 ? 0 : bufferCell?.getChars().length || 1;
        }
        return cell(row, column);
      }
      throw new Error(`not on screen: ${text}\n${lines().join('\n')}`);
    },
    press: async (bytes) => {
      stdin.type(bytes);
      if (pendingQuietWait(store.getState()) !== undefined) store.dispatch({ kind: 'quiet' });
      await settle();
    },
    resize: async (nextColumns, nextRows) => {
      terminal.resize(nextColumns, nextRows);
      stdout.columns = nextColumns;
      stdout.rows = nextRows;
      stdout.emit('resize');
      await waitFor(async () => {
        await settle();
        if (!isDrawnFor(nextColumns, nextRows)) throw new Error(`not drawn anew:\n${lines().join('\n')}`);
      });
    },
    settle,
    overflowed: () => {
      const { active } = terminal.buffer;
      return active.baseY > 0 || lines().some((_, row) => active.getLine(row)?.isWrapped);
    },
    frames: () => stdout.writes,
    close: () => {
      screen.close();
      terminal.dispose();
    },
  };
};
