/**
 * Tests the escape sequences that update only the changed cells of the screen, by writing them to a terminal emulator.
 */

import xterm from '@xterm/headless';
import { Chalk } from 'chalk';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { changedCells } from '../../../../src/app/terminal/frame-stream.ts';
import { clip } from '../../../../src/views/text.ts';

const WRAP_OFF = '\u001b[?7l';

const COLUMNS = 30;
const chalk = new Chalk({ level: 2 });

const style = fc.constantFrom(
  String,
  chalk.green,
  chalk.red.bold,
  chalk.dim,
  chalk.inverse,
  chalk.bgAnsi256(124).white,
);
/** Few letters, so that many cells stay as they were, and characters on whose width terminals disagree. */
const text = fc.string({ unit: fc.constantFrom(...'ab  ●', '⚠️', '日', '👍🏽'), maxLength: 20 });
const line = fc
  .array(fc.record({ text, style }), { maxLength: 4 })
  .map((parts) => parts.map((part) => part.style(clip(part.text, 7))).join(''));
const screen = fc.array(line, { maxLength: 3 });

/** Each cell with its colours, as a terminal shows them after these writes. */
const cellsAfter = async (...writes: readonly string[]): Promise<readonly string[]> => {
  const terminal = new xterm.Terminal({ cols: COLUMNS, rows: 3, allowProposedApi: true });
  for (const chunk of [WRAP_OFF, ...writes])
    await new Promise<void>((resolve) => terminal.write(chunk, resolve));
  const { active } = terminal.buffer;
  return Array.from({ length: 3 * COLUMNS }, (_, index) => {
    const cell = active.getLine(Math.floor(index / COLUMNS))?.getCell(index % COLUMNS);
    if (cell === undefined) throw new Error('the screen is smaller than expected');
    const isSolid = cell.isInverse() !== 0 || !cell.isBgDefault();
    const attributes = `${cell.getFgColor()} ${cell.getBgColor()} ${cell.isBold()} ${cell.isDim()} ${cell.isInverse()}`;
    return cell.getChars().trim() === '' && !isSolid ? ' ' : `${cell.getChars()} ${attributes}`;
  });
};

describe('changedCells', () => {
  it('produces the same screen as a full redraw, for any sequence of screens', async () => {
    await fc.assert(
      fc.property(fc.array(screen, { minLength: 2, maxLength: 5 }), async (screens) => {
        const writes = screens.map((lines, index) => changedCells(screens[index - 1], lines));
        const last = screens.at(-1) ?? [];
        expect(await cellsAfter(...writes)).toEqual(await cellsAfter(last.join('\r\n')));
      }),
    );
  });

  it('writes only the cells that differ', () => {
    const row = (latency: string): string => `▸ iam  ${chalk.green('●')} ${latency} ms    ok`;
    expect(changedCells([row('12'), ''], [row('17'), ''])).toBe('\u001b[1;11H7');
    expect(changedCells([row('12')], [row('12')])).toBe('');
  });

  it('wraps a large update in synchronized output, so that no partial frame is displayed', async () => {
    const output = changedCells(
      [],
      Array(3).fill(
        chalk
          .green('a')
          .concat('b')
          .repeat(COLUMNS / 2),
      ),
    );
    const terminal = new xterm.Terminal({ cols: COLUMNS, rows: 3, allowProposedApi: true });
    const isSynchronizedAfter = (piece: string): Promise<boolean> =>
      new Promise((resolve) => terminal.write(piece, () => resolve(terminal.modes.synchronizedOutputMode)));
    expect(await isSynchronizedAfter(output.slice(0, 200))).toBe(true);
    expect(await isSynchronizedAfter(output.slice(200))).toBe(false);
  });

  it('a changed line that contains a character of ambiguous width is rewritten in full', () => {
    expect(changedCells(['a ⚠️ b'], ['a ⚠️ c'])).toBe('\u001b[1;1H\u001b[Ka ⚠️ c');
  });
});
