/** Prints a table for a command without a screen. It imports Ink, which is slow to load. */
import { Box, renderToString } from 'ink';
import { sanitiseLine } from '../model/text/sanitise.ts';
import { GAP, Table } from '../views/parts/table.tsx';
import { width } from '../views/text.ts';

/** The minimum width to which the last column is wrapped. */
const MIN_LAST_WIDTH = 20;

type Options = {
  /** The last column wraps so that the lines fit. By default nothing wraps. */
  readonly columns?: number;
  readonly indent?: number;
};

/** The lines of a table without headings. They have no escape codes, and nothing is cut. */
export const tableLines = (
  cells: readonly (readonly string[])[],
  { columns = Infinity, indent = 0 }: Options = {},
): readonly string[] => {
  const rows = cells.map((row) => row.map((cell) => sanitiseLine(cell, Infinity)));
  const widths = rows[0]?.map((_, column) =>
    rows.reduce((widest, row) => Math.max(widest, width(row[column] ?? '')), 0),
  );
  if (widths === undefined) return [];
  const leadingWidth = widths.slice(0, -1).reduce((sum, columnWidth) => sum + columnWidth + GAP, indent);
  const lastWidth = Math.min(widths.at(-1) ?? 0, Math.max(MIN_LAST_WIDTH, columns - leadingWidth));
  return renderToString(
    <Box flexDirection="column" paddingLeft={indent}>
      <Table rows={rows.map((row) => Object.fromEntries(row.entries()))} hasHeadings={false} />
    </Box>,
    { columns: leadingWidth + lastWidth },
  ).split('\n');
};
