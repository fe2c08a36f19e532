/** Checks the columns of a table at every terminal width from 80 to 200. */

import { expect } from 'vitest';

export const WIDTHS = Array.from({ length: 121 }, (_, index) => 80 + index);

/** A figure, a mark or a curve that directly follows another cell, or that another cell directly follows. */
const TOUCHING_CELLS = /(?:%|[KMG]iB)[\w■⣀-⣿●✖◐⊘]|[\w…][●✖◐⊘■⣀-⣿]|[●✖◐⊘■⣀-⣿][\w<]|…\w|[a-z][\d.]+ (?:%|MiB)/u;

/** The first half of a unit's name that is clipped in the middle. */
const CLIPPED_UNIT = /^[ ❯]\S [\w-]+…/u;

/** The nodes view replaces the heading SERVICES by the names of the services. A graph's time axis grows. */
const HEADING = /\b(?!SERVICES\b)[A-Z][A-Z/\d]+\b/gu;

/** Returns the headings in the first line of a table. Fails if any of its cells touch. */
export const headingsOf = (table: readonly string[], width: number): readonly string[] => {
  expect(table.length, `rows at ${width} columns`).toBeGreaterThan(1);
  expect(
    table.filter((line) => TOUCHING_CELLS.test(line.replace(CLIPPED_UNIT, ''))),
    `at ${width} columns`,
  ).toEqual([]);
  // The headings of the boot are the names of its steps.
  return table[0]?.match(HEADING) ?? table[0]?.match(/\w+/gu) ?? [];
};

/** Fails if a heading disappears from one width to the next. */
export const expectNoLostColumn = (byWidth: readonly (readonly string[])[]): void => {
  for (const [index, headings] of byWidth.entries())
    expect(headings, `at ${WIDTHS[index]} columns`).toEqual(
      expect.arrayContaining([...(byWidth[index - 1] ?? [])]),
    );
};

/** The headings at each width of the table that begins at `headingRow` in the text that `draw` returns. */
export const drawnHeadings = (
  draw: (width: number) => string,
  headingRow: RegExp,
): readonly (readonly string[])[] =>
  WIDTHS.map((width) => {
    const lines = draw(width).split('\n');
    return headingsOf(lines.slice(lines.findIndex((line) => headingRow.test(line))), width);
  });
