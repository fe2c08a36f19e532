/** All nodes of a boot at once: a row for each, and a mark for each of its steps. */

import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { isUnfolded, type MatrixRow, matrixRows } from '../../state/boot.ts';
import { Row } from '../parts/boxes.tsx';
import { type Column, type Columns, DataTable } from '../parts/data-table.tsx';
import { Label } from '../parts/text.tsx';
import { width } from '../text.ts';
import { BootMark } from './boot-chart.tsx';
import { type MatrixColumn, matrixColumns, NAME_COLUMNS, rowName, rowNote, stateIn } from './matrix.ts';

/** Left beside the marks for the cursor, the fold mark and the beginning of the note. */
const SPARE_COLUMNS = 14;

/** With so many columns more, a usual note is whole. */
const NOTE_COLUMNS = 6;
/** The chart does not take these from the matrix. */
const KEPT_ROWS = 5;
/** For the progress, the headings and a line of the log. */
const OTHER_ROWS = 5;

const headedWidth = ({ heading, names }: MatrixColumn): number => Math.max(width(heading), names.length);

const Marks = ({ row, names }: { readonly row: MatrixRow; readonly names: readonly string[] }) => (
  <Label>
    {names.map((name) => {
      const state = stateIn(row, name);
      return state === undefined ? ' ' : <BootMark key={name} state={state} />;
    })}
  </Label>
);

/** Where the headings do not fit, the marks stand close together without them. */
export const BootMatrix = () => {
  const state = useAppState();
  const viewport = useViewport();
  const { symbols } = useTheme();
  const rows = matrixRows(state);
  const columns = matrixColumns(state);
  const nameWidth = Math.min(NAME_COLUMNS, Math.max(0, ...rows.map((row) => width(rowName(row))))) + 1;
  const neededColumns = columns.reduce(
    (sum, column) => sum + headedWidth(column) + 1,
    nameWidth + SPARE_COLUMNS,
  );
  const hasHeadings = neededColumns <= viewport.columns;
  const gap = neededColumns + columns.length + NOTE_COLUMNS <= viewport.columns ? 2 : 1;
  const minRows = Math.min(rows.length, KEPT_ROWS, Math.max(1, viewport.rows - OTHER_ROWS));
  const headed = columns.map(
    (column): Column<MatrixRow> => ({
      title: column.heading,
      width: headedWidth(column),
      gap,
      cell: (row) => (
        <Row flexGrow={1} justifyContent="center">
          <Marks row={row} names={column.names} />
        </Row>
      ),
    }),
  );
  const names = columns.flatMap((column) => column.names);
  const table: Columns<MatrixRow> = [
    { width: 1, tone: 'faint', cell: (row) => (isUnfolded(state, row) ? symbols.unfolded : symbols.folded) },
    { width: nameWidth - 1, tone: 'strong', cell: rowName },
    ...(hasHeadings ? headed : []),
    !hasHeadings && { width: names.length, gap: 0, cell: (row) => <Marks row={row} names={names} /> },
    { tone: 'faint', cell: (row) => ` ${rowNote(state, row)}` },
  ];
  return (
    <DataTable
      columns={table}
      items={rows}
      idOf={({ id }) => id}
      isSnug
      minRows={minRows}
      isKept={(row) => row.kind === 'node' && isUnfolded(state, row)}
    />
  );
};
