/**
 * Loads the `.awk` files of this folder, which run on the nodes. They must work with mawk, gawk and busybox. A program
 * is sent as one line, because not every login shell accepts a line break between quotes. Each statement must therefore
 * end with a semicolon or a brace, and a comment must have a line of its own.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Joins the lines of an awk or shell program, without their indentation and without comments. */
export const asOneLine = (code: string): string =>
  code
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .join(' ');

/** The build puts the programs here as JSON, because the bundle has no source files. */
declare const PLASMATOP_AWK: string | undefined;

/** Each program as one line, by the name of its file without `.awk`. */
export const awkPrograms = (): Readonly<Record<string, string>> => {
  if (typeof PLASMATOP_AWK === 'string') return JSON.parse(PLASMATOP_AWK) as Record<string, string>;
  const files = readdirSync(import.meta.dirname).filter((file) => file.endsWith('.awk'));
  const codeOf = (file: string): string => asOneLine(readFileSync(join(import.meta.dirname, file), 'utf8'));
  return Object.fromEntries(files.map((file) => [basename(file, '.awk'), codeOf(file)]));
};
