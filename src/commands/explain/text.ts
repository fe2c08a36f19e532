/** Lays out the text of `explain`: paragraphs, tables, blocks with a heading, and unit files. */
import { wrapWords } from '../../model/text/columns.ts';
import { tableLines } from '../table-lines.tsx';

/** Longer lines are hard to read, also on a wide terminal. */
export const WIDTH = 80;

export type Row = readonly [name: string, text: string];

/** A paragraph, an indented line that stays as it is, or a table. */
export type Part = string | { readonly rows: readonly Row[]; readonly indent: number };

/** Names and their texts side by side; nothing at all without rows. */
export const table = (rows: readonly Row[], indent = 2): Part[] =>
  rows.length === 0 ? [] : [{ rows, indent }];

/** An empty line, a heading and its parts; nothing at all when there are none. */
export const block = (heading: string, parts: readonly Part[]): Part[] =>
  parts.length === 0 ? [] : ['', heading, ...parts];

/** Lines that stay as they are. */
export const indented = (lines: readonly string[]): Part[] => lines.map((line) => `  ${line}`);

/** The lines of the parts, wrapped to `columns`, which may be infinite. */
export const layOut = (parts: readonly Part[], columns: number): readonly string[] =>
  parts.flatMap((part) => {
    if (typeof part !== 'string') return tableLines(part.rows, { columns, indent: part.indent });
    return part.startsWith(' ') ? part : wrapWords(part, columns);
  });

/** A unit file, indented. Long lines are continued in the next one, as systemd allows. */
export const unitFile = (text: string): string[] =>
  text
    .trimEnd()
    .split('\n')
    .flatMap((line) => {
      const parts = wrapWords(line, WIDTH - 6);
      return parts.map(
        (part, at) => `${at === 0 ? '  ' : '    '}${part}${at < parts.length - 1 ? ' \\' : ''}`,
      );
    });

const ASCII: Readonly<Record<string, string>> = {
  '✗': 'x',
  '⚠': '!',
  '✓': '+',
  '·': '-',
  '–': '-',
};

/** The same text with plain characters for the signs that are used here; anything else beyond ASCII becomes `?`. */
export const toAscii = (text: string): string =>
  text.replace(/[^\n\x20-\x7e]/gu, (character) => ASCII[character] ?? '?');
