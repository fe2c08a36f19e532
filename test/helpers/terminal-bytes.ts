/**
 * Splits the program's raw terminal output into tokens, and finds the "foreign" ones: control sequences that the
 * console never sends itself.
 */

/** Control characters, and characters that change the direction of text, are invisible, or end a line. */
const UNPRINTABLE =
  '\\u0000-\\u001f\\u007f-\\u009f\\u00ad\\u061c\\u180e\\u200b-\\u200f\\u2028-\\u202e\\u2060-\\u206f\\ufeff\\ufff9-\\ufffb\\u{e0000}-\\u{e007f}';
/** An escape sequence as a terminal would read it: CSI, a string up to its end, or another escape. */
const ESCAPE =
  '\\u001b(?:\\[[0-?]*[ -/]*[@-~]?|[\\]PX^_][^\\u0007\\u001b\\u009c]*(?:\\u0007|\\u001b\\\\|\\u009c)?|[ -/]*[0-~]?)';
const TOKENS = new RegExp(`[^${UNPRINTABLE}]+|[\\r\\n]+|(?<foreign>${ESCAPE}|.)`, 'gsu');

/** Cursor movements, erasing, and the modes of a full screen: wrapping, cursor, mouse, alternate screen, paste, synchronised output. */
const ALLOWED_CONTROLS =
  /^\u001b\[(?:\d*[ABCDEFGK]|J|\d*(?:;\d*)?H|\?(?:7|25|1000|1006|1007|1049|2004|2026)[hl]|\?1007[rs])$/u;
/** Colours, bold, dim, italic, underlined and reversed. The console never writes text that blinks or is concealed. */
const COLOURS =
  /^\u001b\[(?:(?:[012347]|2[2347]|[34][0-79]|(?:9|10)[0-7]|[34]8;(?:5;\d{1,3}|2;\d{1,3};\d{1,3};\d{1,3}))(?:;|(?=m)))*m$/u;
const CLIPBOARD = /^\u001b\]52;c;([A-Za-z0-9+/]+=*)\u0007$/u;

export type TerminalBytes = {
  /** Sequences that the console never sends; each once, in readable form. */
  readonly foreign: readonly string[];
  /** What was put into the clipboard, in order. */
  readonly copied: readonly string[];
};

const escapeUnprintable = (text: string): string =>
  JSON.stringify(text).replace(
    new RegExp(`[${UNPRINTABLE}]`, 'gu'),
    (char) => `\\u{${char.codePointAt(0)?.toString(16)}}`,
  );

/** Finds the foreign sequences and the clipboard texts in the output of a console. */
export const readTerminal = (output: string): TerminalBytes => {
  const foreign = new Set<string>();
  const copied: string[] = [];
  for (const { groups } of output.matchAll(TOKENS)) {
    const token = groups?.foreign;
    if (token === undefined || ALLOWED_CONTROLS.test(token) || COLOURS.test(token)) continue;
    const [, payload] = CLIPBOARD.exec(token) ?? [];
    if (payload === undefined) foreign.add(escapeUnprintable(token));
    else copied.push(Buffer.from(payload, 'base64').toString('utf8'));
  }
  return { foreign: [...foreign], copied };
};

/** Everything in a plain stream that is neither text nor the end of a line. */
export const unprintable = (output: string): readonly string[] => [
  ...new Set(
    [...output.matchAll(TOKENS)].flatMap(({ groups }) => groups?.foreign ?? []).map(escapeUnprintable),
  ),
];

/** How often the alternate screen was entered. Throws if it is left without having been entered, or is never left. */
export const countAlternateScreenEntries = (output: string): number => {
  let entries = 0;
  let isAlternate = false;
  for (const [, mode] of output.matchAll(/\u001b\[\?1049([hl])/gu)) {
    if (mode === 'l' && !isAlternate) throw new Error('the alternate screen is left twice');
    if (mode === 'h' && !isAlternate) entries += 1;
    isAlternate = mode === 'h';
  }
  if (isAlternate) throw new Error('the alternate screen is never left');
  return entries;
};

/** Clipboard, title, clear screen, blinking, a device control string, their C1 forms, and text that runs backwards. */
export const HOSTILE_ESCAPES =
  '\u202eLIVE\u2066\u200b\u009b31m\u001b[5;31mEVIL\u001b]52;c;RVZJTA==\u0007\u001b[2J\u009d0;EVIL\u009c' +
  '\u001b]0;EVIL\u0007\u001bP1;2|EVIL\u001b\\\u0085\u2028';
