/**
 * Decodes terminal input into keys. An escape sequence may arrive in several parts, seconds apart on a slow link. It
 * still counts as one key, or as none if the console does not use it, but never as text.
 */
import { type Chord, isPrintableCharacter } from './chords.ts';

/** What the left button or the wheel has done, and in which cell, counted from 0. */
export type MouseReport = {
  readonly mouse: 'press' | 'release' | 'wheel-up' | 'wheel-down';
  readonly column: number;
  readonly row: number;
};

/** The name of a key, such as `j` or `ctrl-c`, the text of a bracketed paste, or a report of the mouse. */
type Key = Chord | { readonly pasted: string } | MouseReport;

/** The keys of one read, in order. */
export type Keys = {
  readonly keys: readonly Key[];
  /** The Esc that was returned earlier was in fact the first byte of the sequence that this read completes. */
  readonly isEscUndone: boolean;
};

type Decoder = {
  /** `nowMs` comes from any monotonic clock. */
  readonly read: (chunk: string, nowMs: number) => Keys;
  /** The input ends with an Esc: either the key itself, or the start of a sequence. */
  readonly endsInEsc: () => boolean;
  /** Returns the pending Esc as a key; later input may still show that it began a sequence. */
  readonly takeEsc: (nowMs: number) => Keys;
};

const ESC = '\u001b';
const PASTE_START = `${ESC}[200~`;
const PASTE_END = `${ESC}[201~`;
/** Longest wait for the next part of a sequence. */
const PART_TIMEOUT_MS = 2000;

/** Builds a pattern for input that begins with Esc and one of these forms. The first form that matches wins. */
const afterEsc = (forms: readonly RegExp[]): RegExp =>
  new RegExp(`^${ESC}(?:${forms.map(({ source }) => source).join('|')})`, 'u');

/** A complete escape sequence at the start of the input. */
const SEQUENCE = afterEsc([
  // An old-style mouse report: `[M` and three bytes.
  /\[M[\s\S]{3}/uy,
  // A key with Shift in rxvt: `[3$`.
  /\[[235678]\$/uy,
  // CSI: `[` (doubled by the Linux console and PuTTY), parameters, intermediate bytes, and a final byte but M or `[`.
  /\[\[?[0-?]*[ -/]*[@-LN-Z\\-~]/uy,
  // CSI with the final byte M. Its parameters distinguish it from the mouse report.
  /\[[0-?]+[ -/]*M/uy,
  // SS3: `O`, modifiers, and a final byte.
  /O[0-9;]*[@-~]/uy,
  // The response to a terminal query: OSC (`]`) or DCS (`P`), up to BEL or Esc and a backslash.
  /(?:\]\d|P[\d>!+])[^\u0007\u001b]*(?:\u0007|\u001b\\)/uy,
]);

/** Input that ends in the middle of a `SEQUENCE`. */
const INCOMPLETE = afterEsc([
  /\[M[\s\S]{0,2}$/uy, // Mouse report
  /\[\[?[0-?]*[ -/]*$/uy, // CSI
  /O[0-9;]*$/uy, // SS3
  /\]$/uy, // OSC before its number
  /(?:\]\d|P[\d>!+])[^\u0007\u001b]*\u001b?$/uy, // OSC or DCS before its terminator
]);

const BY_LETTER: Readonly<Record<string, Chord>> = {
  A: 'up',
  B: 'down',
  C: 'right',
  D: 'left',
  H: 'home',
  F: 'end',
  Z: 'shift-tab',
};
const BY_NUMBER: Readonly<Record<string, Chord>> = {
  1: 'home',
  3: 'delete',
  4: 'end',
  5: 'pageup',
  6: 'pagedown',
  7: 'home',
  8: 'end',
};

/** The sequences for F1 in xterm, kitty, rxvt and the Linux console. */
const F1 = [`${ESC}OP`, `${ESC}[P`, `${ESC}[11~`, `${ESC}[[A`];

/** The key that sends a control character; undefined if none does. */
const controlChord = (char: string): Chord | undefined => {
  if (char === '\r' || char === '\n') return 'enter';
  if (char === '\t') return 'tab';
  if (char === '\b' || char === '\u007f') return 'backspace';
  if (char === ESC) return 'esc';
  const code = char.charCodeAt(0);
  // The codes 1 to 26 are Ctrl-A to Ctrl-Z, and the letter a has the code 97.
  return code >= 1 && code <= 26 ? `ctrl-${String.fromCharCode(code + 96)}` : undefined;
};

const charChord = (char: string): Chord | undefined =>
  /^\p{Control}$/u.test(char) ? controlChord(char) : char;

/** The bits of the modifier keys. A terminal sends their sum plus 1. */
const CTRL = 4;
const ALT = 2;
const SHIFT = 1;

/** Decodes a key in the format of kitty or xterm's modifyOtherKeys. An earlier program may have left these modes on. */
const codedChord = (code: string, modifiers = '1', event = ''): Chord | undefined => {
  // A key release.
  if (event === ':3') return undefined;
  const number = Number(code);
  const char = number === 0 || number > 0x10_ff_ff ? '' : String.fromCodePoint(number);
  const modifierBits = Number(modifiers) - 1;
  if ((modifierBits & CTRL) !== 0) return /^[a-z]$/u.test(char) ? `ctrl-${char}` : undefined;
  if ((modifierBits & SHIFT) !== 0 && char === '\t') return 'shift-tab';
  return (modifierBits & ALT) !== 0 && isPrintableCharacter(char) ? `alt-${char}` : charChord(char);
};

/** `Esc [A`, `Esc [1;5A` or `Esc OA`. Captures the letter, which rxvt sends in lower case with a modifier. */
const LETTER_KEY = /^\u001b(?:\[(?:\d+(?:;\d+)*)?|O\d*)([A-DFHZ]|[a-d])$/u;
/** `Esc [5~` or `Esc [5;2~`. Captures the number. rxvt ends with `$`, `^` or `@` for modifiers. */
const NUMBERED_KEY = /^\u001b\[\[?(\d)(?:;\d+)*[~$^@]$/u;
/** `Esc [CODE:ALTERNATES;MODIFIERS:EVENT;TEXTu`. Captures the code, and the optional modifiers and `:EVENT`. */
const KITTY_KEY = /^\u001b\[(\d+)(?::\d*)*(?:;(\d*)(:\d)?(?:;[\d:]*)?)?u$/u;
/** `Esc [27;MODIFIERS;CODE~`. Captures the modifiers and the code. */
const XTERM_KEY = /^\u001b\[27;(\d+);(\d+)~$/u;

const sequenceChord = (sequence: string): Chord | undefined => {
  const [, letter = ''] = LETTER_KEY.exec(sequence) ?? [];
  if (letter !== '') return BY_LETTER[letter.toUpperCase()];
  if (sequence === `${ESC}OM`) return 'enter';
  if (F1.includes(sequence)) return 'f1';
  const [, number = ''] = NUMBERED_KEY.exec(sequence) ?? [];
  if (number !== '') return BY_NUMBER[number];
  const kitty = KITTY_KEY.exec(sequence);
  if (kitty !== null) return codedChord(kitty[1] ?? '', kitty[2] || undefined, kitty[3]);
  const xterm = XTERM_KEY.exec(sequence);
  return xterm === null ? undefined : codedChord(xterm[2] ?? '', xterm[1]);
};

/** `Esc [<BUTTON;COLUMN;ROW` and `M` for a press or `m` for a release. */
const SGR_MOUSE = /^\u001b\[<(\d{1,3});(\d{1,4});(\d{1,4})([Mm])$/u;
/** `Esc [M` and one byte each for the button, the column and the row. Bytes beyond ASCII are lost in UTF-8. */
const OLD_MOUSE = /^\u001b\[M[ -~]{3}$/u;
const OLD_MOUSE_OFFSET = 32;
/** By the number of the button. The old format has one number for the release of any button. */
const BUTTONS: Readonly<Record<number, MouseReport['mouse']>> = {
  0: 'press',
  3: 'release',
  64: 'wheel-up',
  65: 'wheel-down',
};

const mouseReport = (sequence: string): MouseReport | undefined => {
  const numbers = OLD_MOUSE.test(sequence)
    ? [...sequence.slice(-3)].map((char) => char.charCodeAt(0) - OLD_MOUSE_OFFSET)
    : SGR_MOUSE.exec(sequence)?.slice(1, 4).map(Number);
  const [button = -1, column = 0, row = 0] = numbers ?? [];
  const isRelease = SGR_MOUSE.exec(sequence)?.[4] === 'm';
  const mouse = isRelease ? button === 0 && 'release' : BUTTONS[button];
  return mouse ? { mouse, column: column - 1, row: row - 1 } : undefined;
};

/** A piece of input with its length. `key` is undefined for a sequence that the console does not use. */
type Token = { readonly key: Key | undefined; readonly length: number };

/** Decodes the start of the input; undefined if that is a sequence or a paste whose end has not arrived yet. */
const firstToken = (input: string): Token | undefined => {
  const char = String.fromCodePoint(input.codePointAt(0) ?? 0);
  if (char !== ESC) return { key: charChord(char), length: char.length };
  if (input.startsWith(PASTE_START)) {
    const end = input.indexOf(PASTE_END);
    if (end < 0) return undefined;
    return { key: { pasted: input.slice(PASTE_START.length, end) }, length: end + PASTE_END.length };
  }
  const [sequence] = SEQUENCE.exec(input) ?? [];
  if (sequence !== undefined)
    return { key: sequenceChord(sequence) ?? mouseReport(sequence), length: sequence.length };
  if (input === ESC || INCOMPLETE.test(input)) return undefined;
  const nextChar = String.fromCodePoint(input.codePointAt(1) ?? 0);
  // Either Esc and a key soon after it, or Alt and that key: the key table decides which (resolve.ts).
  return isPrintableCharacter(nextChar)
    ? { key: `alt-${nextChar}`, length: ESC.length + nextChar.length }
    : { key: 'esc', length: ESC.length };
};

export const createDecoder = (): Decoder => {
  /** The start of a sequence that is still incomplete. */
  let pending = '';
  /** True if the Esc at the start of `pending` was already returned as a key. */
  let isEscReturned = false;
  let lastMs = 0;

  const decode = (input: string): Keys['keys'] => {
    const keys: Key[] = [];
    let rest = input;
    while (rest !== '') {
      const token = firstToken(rest);
      if (token === undefined) break;
      if (token.key !== undefined) keys.push(token.key);
      rest = rest.slice(token.length);
    }
    pending = rest;
    return keys;
  };

  return {
    read: (chunk, nowMs) => {
      const isPasting = pending.startsWith(PASTE_START);
      // A paste may pause for any time. But if its end marker is lost, Esc or Ctrl-C must free the keyboard again.
      const isAbandoned = isPasting ? chunk === ESC || chunk === '\u0003' : nowMs - lastMs > PART_TIMEOUT_MS;
      if (isAbandoned) pending = '';
      const wasEscReturned = isEscReturned && pending !== '';
      lastMs = nowMs;
      const input = pending + chunk;
      const continuesReturnedEsc =
        wasEscReturned && (input.startsWith(PASTE_START) || SEQUENCE.test(input) || INCOMPLETE.test(input));
      // A returned Esc that begins no sequence was a real key, and must not be returned twice.
      const keys = decode(wasEscReturned && !continuesReturnedEsc ? input.slice(ESC.length) : input);
      // Whether the Esc was a key is undecided until the sequence is complete.
      isEscReturned = continuesReturnedEsc && pending === input;
      return { keys, isEscUndone: continuesReturnedEsc && !isEscReturned };
    },
    endsInEsc: () => pending === ESC && !isEscReturned,
    takeEsc: (nowMs) => {
      isEscReturned = true;
      lastMs = nowMs;
      return { keys: ['esc'], isEscUndone: false };
    },
  };
};
