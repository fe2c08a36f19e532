/** Decodes what a terminal sends into keys, even if it arrives in parts with pauses between them. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createDecoder, type Keys } from '../../../../src/state/keys/decode.ts';
import { cases } from '../../../helpers/cases.ts';

const ESC = '\u001b';

/**
 * Decodes these reads, each `gapMs` after the one before. If the pause is long, an Esc at the end of a read becomes a
 * key.
 */
const read = (chunks: readonly string[], gapMs = 400): Keys['keys'] => {
  const decoder = createDecoder();
  let nowMs = 0;
  const all: Keys['keys'][number][] = [];
  for (const chunk of chunks) {
    nowMs += gapMs;
    const { keys, isEscUndone } = decoder.read(chunk, nowMs);
    if (isEscUndone) expect(all.pop()).toBe('esc');
    all.push(...keys);
    if (gapMs > 20 && decoder.endsInEsc()) all.push(...decoder.takeEsc(nowMs + 20).keys);
  }
  return all;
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
    [`\t${ESC}[Z${ESC}[9;2u`, ['tab', 'shift-tab', 'shift-tab']],
    [`${ESC}OP${ESC}[P${ESC}[11~${ESC}[[A`, ['f1', 'f1', 'f1', 'f1']],
    [`${ESC}[200~qqryy\r!t${ESC}[201~j`, [{ pasted: 'qqryy\r!t' }, 'j']],
  ])('turns %j into the keys %j', (chunk, keys) => expect(read([chunk])).toEqual(keys));

  it.each([
    ['focus', `${ESC}[I${ESC}[O`],
    ['the mouse', `${ESC}[<0;17;6M${ESC}[<0;17;6m`],
    ['the mouse of old', `${ESC}[M ry`],
    ['a function key', `${ESC}[15~${ESC}OQ${ESC}[[B`],
    ['the place of the cursor', `${ESC}[12;40R`],
    ['a colour', `${ESC}]11;rgb:1e1e/1e1e/1e1e${ESC}\\`],
    ['what the terminal is', `${ESC}[?62;22c${ESC}P>|tmux 3.4${ESC}\\`],
  ])('gives no key for a report of %s', (_, chunk) => expect(read([chunk])).toEqual([]));
});

describe('a key that arrives in parts', () => {
  const whole = [
    ...[`${ESC}[6~`, `${ESC}OA`, `${ESC}[1;5B`, `${ESC}[15~`, `${ESC}[I`, `${ESC}[<0;17;6M`, `${ESC}[M ry`],
    ...[`${ESC}[200~rm -rf ry\r${ESC}[201~`, `${ESC}]11;rgb:1e1e/1e1e/1e1e\u0007`, `${ESC}[27;5;121~`],
  ];

  it('is decoded as one key, wherever it is cut and whatever the pause', () => {
    fc.assert(
      fc.property(
        fc.constantFrom(...whole),
        fc.array(fc.nat(30), { maxLength: 6 }),
        fc.integer({ min: 1, max: 1900 }),
        (sequence, cuts, gapMs) => {
          const at = [0, ...new Set(cuts.map((cut) => cut % sequence.length)), sequence.length];
          const places = [...new Set(at)].toSorted((one, other) => one - other);
          const parts = places.slice(1).map((end, index) => sequence.slice(places[index], end));
          expect(read([...parts, 'k'], gapMs)).toEqual([...read([sequence]), 'k']);
        },
      ),
      { numRuns: cases(2000) },
    );
  });

  it('does not delay or change a key that comes much later', () => {
    expect(read([`${ESC}[`, 'j'], 3000)).toEqual(['j']);
    expect(read([ESC, '[', 'j'], 3000)).toEqual(['esc', '[', 'j']);
  });

  it('is not assumed for an Esc followed by text: those are two keys, or Alt with a character', () => {
    for (const gapMs of [1, 100, 1000]) {
      expect(read([ESC, '/', 'ry'], gapMs)).toEqual(
        gapMs < 20 ? ['alt-/', 'r', 'y'] : ['esc', '/', 'r', 'y'],
      );
    }
  });

  it('may be an unfinished paste, which Esc or Ctrl-C alone ends', () => {
    expect(read([`${ESC}[200~lost`, 'more', '\u0003', 'j'])).toEqual(['ctrl-c', 'j']);
    expect(read([`${ESC}[200~lost`, 'more', ESC, 'j'])).toEqual(['esc', 'j']);
  });
});
