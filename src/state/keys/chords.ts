/** Names keys as text: `j`, `G`, `enter`, `ctrl-c`. */

/** A printable character or a named key, optionally with the prefix `ctrl-` or `alt-`. */
export type Chord = string;

const NAMED_KEYS: readonly Chord[] = [
  'up',
  'down',
  'left',
  'right',
  'pageup',
  'pagedown',
  'home',
  'end',
  'enter',
  'esc',
  'tab',
  'shift-tab',
  'backspace',
  'delete',
  'f1',
];

/** Keys that terminals, tmux or the line discipline use themselves; no binding may use them. */
export const FORBIDDEN_CHORDS: readonly Chord[] = ['ctrl-a', 'ctrl-b', 'ctrl-k', 'ctrl-s', 'ctrl-q'];

/** Keys that the console reserves everywhere; no other command may use them. */
const RESERVED: Readonly<Record<Chord, string>> = {
  'ctrl-c': 'leaves the console, from everywhere',
  'ctrl-z': 'stops the console for a while, from everywhere',
};

/** Chords that a terminal sends as the same byte as another key. */
const SAME_AS: Readonly<Record<Chord, Chord>> = {
  'ctrl-h': 'backspace',
  'ctrl-i': 'tab',
  'ctrl-j': 'enter',
  'ctrl-m': 'enter',
};

/** Key names as a configuration may write them. */
const CONFIG_NAMES: readonly (readonly [string, Chord])[] = [
  ['space', ' '],
  ...NAMED_KEYS.map((chord) => [chord, chord] as const),
  ['escape', 'esc'],
  ['return', 'enter'],
  ['pgup', 'pageup'],
  ['pgdn', 'pagedown'],
];

const namedChord = (text: string): Chord | undefined =>
  CONFIG_NAMES.find(([name]) => name === text.toLowerCase())?.[1];

/** True for one letter, digit, punctuation mark or symbol. */
export const isPrintableCharacter = (text: string): boolean => /^[\p{L}\p{N}\p{P}\p{S}]$/u.test(text);

type ParsedChord =
  | { readonly ok: true; readonly chord: Chord }
  | { readonly ok: false; readonly message: string; readonly remedy: string };

const invalid = (message: string, remedy: string): ParsedChord => ({ ok: false, message, remedy });

const EXAMPLES =
  'write one character, ctrl-x, alt-x, or one of enter, esc, tab, shift-tab, space, up, down, left, right, pageup, pagedown, home, end, backspace, delete, f1';

/** Parses a chord from the configuration (`j`, `G`, `PgUp`, `ctrl-x`, `alt-x`), or says why it cannot be a key. */
export const readChord = (text: string): ParsedChord => {
  if (text === ' ' || isPrintableCharacter(text)) return { ok: true, chord: text };
  const namedKey = namedChord(text);
  if (namedKey !== undefined) return { ok: true, chord: namedKey };
  const [, modifier = '', key = ''] = /^(ctrl|alt)-(.)$/iu.exec(text) ?? [];
  if (modifier.toLowerCase() === 'alt' && isPrintableCharacter(key)) return { ok: true, chord: `alt-${key}` };
  const chord = `ctrl-${key.toLowerCase()}`;
  if (modifier === '' || !/^ctrl-[a-z]$/u.test(chord)) return invalid('is not a key', EXAMPLES);
  const reserved = RESERVED[chord];
  if (reserved !== undefined) return invalid(reserved, 'choose another key');
  if (FORBIDDEN_CHORDS.includes(chord)) {
    return invalid('is taken by terminals, shells or tmux', 'choose another key');
  }
  const equivalentKey = SAME_AS[chord];
  return equivalentKey === undefined
    ? { ok: true, chord }
    : invalid(
        `cannot be told from ${equivalentKey}: a terminal sends the same for both`,
        'choose another key',
      );
};

/** True for a character with Alt. A character soon after Esc arrives the same way. */
export const isAlt = (chord: Chord): boolean => chord.startsWith('alt-');

/** Label of a chord on screen and in the docs. */
export const chordLabel = (chord: Chord, ascii = false): string => {
  const arrows: Readonly<Record<string, string>> = { up: '↑', down: '↓', left: '←', right: '→' };
  const labels: Readonly<Record<string, string>> = {
    ' ': 'space',
    pageup: 'PgUp',
    pagedown: 'PgDn',
    home: 'Home',
    end: 'End',
    'shift-tab': 'Shift-Tab',
    f1: 'F1',
  };
  if (chord.startsWith('ctrl-')) return `Ctrl-${chord.slice('ctrl-'.length).toUpperCase()}`;
  if (isAlt(chord)) return `Alt-${chord.slice('alt-'.length)}`;
  return (ascii ? undefined : arrows[chord]) ?? labels[chord] ?? chord;
};

/** The character that a chord types; undefined for other keys. */
export const textOf = (chord: Chord): string | undefined => ([...chord].length === 1 ? chord : undefined);
