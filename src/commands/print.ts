/** Formats what commands print for people and for programs. */
import { sanitiseLine } from '../model/text/sanitise.ts';

const LINE_CHARS = 1000;

/** Replaces each character beyond ASCII with `?`. */
export const asciiOnly = (text: string): string => text.replace(/[^\x20-\x7e]/gu, '?');

/** One line without control characters, with its line break. */
export const printedLine = (text: string, ascii: boolean): string => {
  const clean = sanitiseLine(text, LINE_CHARS).trimEnd();
  return `${ascii ? asciiOnly(clean) : clean}\n`;
};

/** Returns a function that writes to `stdout`, and does nothing once the pipe is closed. */
export const lineWriter =
  (stdout: NodeJS.WriteStream) =>
  (line: string): void => {
    if (stdout.writable) stdout.write(line);
  };

/**
 * Returns a function that writes a text of `count` lines to `stdout`. While the reader does not keep up, lines are
 * dropped so that they do not pile up in memory. Their number is written to `notices` later.
 */
export const droppingWriter = (stdout: NodeJS.WriteStream, notices: NodeJS.WriteStream) => {
  let dropped = 0;
  return (text: string, count = 1): void => {
    if (stdout.writableNeedDrain) {
      dropped += count;
      return;
    }
    if (dropped > 0)
      notices.write(`plasmatop: ${dropped} lines were dropped, because the output was read too slowly\n`);
    dropped = 0;
    if (count > 0) stdout.write(text);
  };
};

/** A line of a stream of JSON objects. The field `v` counts breaking changes. */
export const jsonLine = (atMs: number, fields: object): string =>
  `${JSON.stringify({ v: 1, ts: new Date(atMs).toISOString(), ...fields })}\n`;
