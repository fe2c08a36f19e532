/** Decodes what a terminal sends into keys, even if it arrives in parts with pauses between them. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createDecoder, type Keys } from '../../../../src/state/keys/decode.ts';
import { caseCount } from '../../../helpers/cases.ts';

const ESC_TIMEOUT_MS = 20;

const ESC = '\u001b';

/**
 * Decodes these reads, each `gapMs` after the one before. If the pause is long, an Esc at the end of a read becomes a
 * key.
 */
const decodeChunks = (chunks: readonly string[], gapMs = 400): Keys['keys'] => {
  const decoder = createDecoder();
  let nowMs = 0;
  const decodedKeys: Keys['keys'][number][] = [];
  for (const chunk of chunks) {
    nowMs += gapMs;
    const { keys, isEscUndone } = decoder.read(chunk, nowMs);
    if (isEscUndone) expect(decodedKeys.pop()).toBe('esc');
    decodedKeys.push(...keys);
    if (gapMs > ESC_TIMEOUT_MS && decoder.endsInEsc())
      decodedKeys.push(...decoder.takeEsc(nowMs + ESC_TIMEOUT_MS).keys);
  }
  return decodedKeys;
};

describe('one read from the terminal', () => {
  it.each([
    ['j', ['j']],
    ['jjj', ['j', 'j', 'j']],
    ['chainfire\r', [...'chainfire', 'enter']],
    ['jj\u0003', ['j', 'j', 'ctrl-c']],
    ['ab\u007f\u0015', ['a', 'b', 'backspace', 'ctrl-u']],
    ['a\u0000\u001c\u0085b', ['a', 'b']],
    ['障害', ['障', '害']],
    ['\u0019', ['ctrl-y']],
    ['', []],
    [ESC, ['esc']],
    [`${ESC}[A${ESC}OB${ESC}[1;5C`, ['up', 'down', 'right']],
    [`${ESC}[5~${ESC}[6~${ESC}[H${ESC}[4~`, ['pageup', 'pagedown', 'home', 'end']],
    [`${ESC}[[5~${ESC}[5$`, ['pageup', 'pageup']],
    // A character right after Esc means Alt with that character, or both keys. A key that types nothing stays a
    // separate key.
    [`${ESC}/recovery`, ['alt-/', ...'recovery']],
    [`${ESC}\r`, ['esc', 'enter']],
    [`${ESC}\u0003`, ['esc', 'ctrl-c']],
    [`${ESC}${ESC}[A`, ['esc', 'up']],
    // What kitty and xterm send if another program has left their extended key codes on.
    [`${ESC}[27u${ESC}[99;5u${ESC}[106u${ESC}[106;1:3u`, ['esc', 'ctrl-c', 'j']],
    [`${ESC}[27;5;121~`, ['ctrl-y']],
    [`${ESC}[<0;17;6M${ESC}[<0;17;6m`, ['press', 'release'].map((mouse) => ({ mouse, column: 16, row: 5 }))],
    [`${ESC}[Mary`, [{ mouse: 'wheel-down', column: 81, row: 88 }]],
    [`\t${ESC}[Z${ESC}[9;2u`, ['tab', 'shift-tab', 'shift-tab']],
    [`${ESC}OP${ESC}[P${ESC}[11~${ESC}[[A`, ['f1', 'f1', 'f1', 'f1']],
    [`${ESC}[200~qqryy\r!t${ESC}[201~j`, [{ pasted: 'qqryy\r!t' }, 'j']],
  ])('a single terminal read (%j) is decoded into its key presses (%j)', (chunk, keys) =>
    expect(decodeChunks([chunk])).toEqual(keys),
  );

  it.each([
    ['focus', `${ESC}[I${ESC}[O`],
    ['the right button of the mouse', `${ESC}[<2;17;6M${ESC}[<2;17;6m`],
    ['the right button in the legacy X10 format', `${ESC}[M"ry`],
    ['a function key', `${ESC}[15~${ESC}OQ${ESC}[[B`],
    ['the cursor position', `${ESC}[12;40R`],
    ['a colour', `${ESC}]11;rgb:1e1e/1e1e/1e1e${ESC}\\`],
    ['the terminal type', `${ESC}[?62;22c${ESC}P>|tmux 3.4${ESC}\\`],
  ])('an escape sequence for a terminal report or an unused key yields no key press: %s', (_, chunk) =>
    expect(decodeChunks([chunk])).toEqual([]),
  );
});

describe('a key that arrives in parts', () => {
  const sequences = [
    ...[`${ESC}[6~`, `${ESC}OA`, `${ESC}[1;5B`, `${ESC}[15~`, `${ESC}[I`, `${ESC}[<0;17;6M`, `${ESC}[M ry`],
    ...[`${ESC}[200~rm -rf ry\r${ESC}[201~`, `${ESC}]11;rgb:1e1e/1e1e/1e1e\u0007`, `${ESC}[27;5;121~`],
  ];

  it('an escape sequence that arrives in parts less than 2 s apart is decoded like the whole sequence', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(...sequences),
        fc.array(fc.nat(30), { maxLength: 6 }),
        fc.integer({ min: 1, max: 1900 }),
        (sequence, cuts, gapMs) => {
          const offsets = [0, ...new Set(cuts.map((cut) => cut % sequence.length)), sequence.length];
          const boundaries = [...new Set(offsets)].toSorted((one, other) => one - other);
          const parts = boundaries.slice(1).map((end, index) => sequence.slice(boundaries[index], end));
          expect(decodeChunks([...parts, 'k'], gapMs)).toEqual([...decodeChunks([sequence]), 'k']);
        },
      ),
      { numRuns: caseCount(2000) },
    );
  });

  it('a key that arrives 3 s after an unfinished escape sequence is decoded as a separate key', () => {
    expect(decodeChunks([`${ESC}[`, 'j'], 3000)).toEqual(['j']);
    expect(decodeChunks([ESC, '[', 'j'], 3000)).toEqual(['esc', '[', 'j']);
  });

  it('Esc and a character are decoded as an Alt chord within the Esc timeout, and as two keys after the timeout', () => {
    for (const gapMs of [1, 100, 1000]) {
      expect(decodeChunks([ESC, '/', 'ry'], gapMs)).toEqual(
        gapMs < ESC_TIMEOUT_MS ? ['alt-/', 'r', 'y'] : ['esc', '/', 'r', 'y'],
      );
    }
  });

  it('the key decoder discards an unfinished paste when a lone Esc or Ctrl-C arrives', () => {
    expect(decodeChunks([`${ESC}[200~lost`, 'more', '\u0003', 'j'])).toEqual(['ctrl-c', 'j']);
    expect(decodeChunks([`${ESC}[200~lost`, 'more', ESC, 'j'])).toEqual(['esc', 'j']);
  });
});
