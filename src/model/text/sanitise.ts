/**
 * Makes text from nodes safe to store and to draw. Nothing else does, so call it once wherever text enters: health
 * bodies, headers, certificates, ssh stderr, journal lines, DNS answers.
 */
import { redact, redactForStorage } from './redact.ts';

/**
 * Sequences with a payload (OSC, DCS, SOS, PM, APC), up to BEL or ST. An unclosed one hides the text up to the next
 * escape. The terminator is optional so that every start matches. Otherwise the search would begin again at each later
 * start, and many starts would take quadratic time.
 */
const STRING_SEQUENCE = /(?:\x1b[\]PX^_]|[\x90\x98\x9d-\x9f])[^\x07\x1b\x9c]*(?:\x07|\x1b\\|\x9c)?/gu;
const CSI_SEQUENCE = /(?:\x1b\[|\x9b)[0-?]*[ -/]*[@-~]?/gu;
const OTHER_ESCAPE = /\x1b[ -/]*[0-~]?/gu;
/**
 * Variation selectors and skin tones, which modify the preceding character. Terminals disagree on the width of such a
 * pair, so a line could overflow.
 */
const MODIFIERS = /[\ufe00-\ufe0f\u{1f3fb}-\u{1f3ff}\u{e0100}-\u{e01ef}]/gu;
/** Bidi overrides, zero-width characters, fillers, line and paragraph separators, tag characters, soft hyphen. */
const INVISIBLE = /[\p{Default_Ignorable_Code_Point}\u2028\u2029\ufff9-\ufffb]/gu;
const LONE_SURROGATE = /\p{Surrogate}/gu;
const CONTROL_BUT_LINES = /[\x00-\x08\x0b-\x1f\x7f-\x9f]/gu;

/** The replacement for removed sequences: visible, one column wide, harmless. */
const PLACEHOLDER = '\u00b7';
const ELLIPSIS = '…';

const stripEscapes = (text: string, maxChars: number): string =>
  text
    // Cut first (with room for what is stripped), so that a huge text costs no more than a small one.
    .slice(0, maxChars * 4)
    .replace(STRING_SEQUENCE, PLACEHOLDER)
    .replace(CSI_SEQUENCE, PLACEHOLDER)
    .replace(OTHER_ESCAPE, PLACEHOLDER)
    .replace(MODIFIERS, '')
    .replace(INVISIBLE, PLACEHOLDER)
    .replace(LONE_SURROGATE, '\ufffd');

const truncate = (text: string, maxChars: number): string =>
  text.length <= maxChars
    ? text
    : `${text.slice(0, Math.max(0, maxChars - 1)).replace(LONE_SURROGATE, '')}${ELLIPSIS}`;

/** One line: every control character, line break and tab becomes visible or a space; at most `maxChars` characters. */
export const sanitiseLine = (text: string, maxChars = 400): string => {
  const line = stripEscapes(text, maxChars).replace(/[\t\r\n\v\f\u0085]+/gu, ' ');
  return truncate(line.replace(CONTROL_BUT_LINES, PLACEHOLDER).trim(), maxChars);
};

/** Several lines: line feeds stay, CRLF becomes LF, tabs become two spaces; at most `maxChars` characters. */
export const sanitiseBlock = (text: string, maxChars = 4096): string => {
  const lines = stripEscapes(text, maxChars).replace(/\r\n?/gu, '\n').replace(/\t/gu, '  ');
  return truncate(lines.replace(CONTROL_BUT_LINES, PLACEHOLDER), maxChars);
};

/** Like `sanitiseLine`, and makes the text fit for storage. Use it for the output of a program, such as a log line. */
export const sanitiseMessage = (text: string, max: number): string =>
  sanitiseLine(redactForStorage(text, max), max);

/** Like `sanitiseBlock`, and makes the text fit for storage. Use it for the answer to a check. */
export const sanitiseOutput = (text: string, max: number): string =>
  sanitiseBlock(redactForStorage(text, max), max);

/** Like `sanitiseMessage`, but masks only recognised credentials. The line must never reach a fact or an action. */
export const sanitiseForViewing = (text: string, max: number): string => sanitiseLine(redact(text, max), max);
