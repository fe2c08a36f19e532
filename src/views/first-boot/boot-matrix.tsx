/** All nodes of a boot at once: a row for each, and a mark for each of its steps. */
import { Box } from 'ink';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { isUnfolded, type MatrixRow, matrixRows } from '../../state/boot.ts';
import { Row } from '../parts/boxes.tsx';
import { List } from '../parts/list.tsx';
import { Cell, Label } from '../parts/text.tsx';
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
  return (
    <>
      {hasHeadings && (
        <Row paddingLeft={3 + nameWidth}>
          {columns.map((column) => (
            <Cell key={column.names[0]} width={headedWidth(column) + gap} tone="column">
              {column.heading}
            </Cell>
          ))}
        </Row>
      )}
      <List
        items={rows}
        idOf={({ id }) => id}
        isSnug
        minRows={minRows}
        isKept={(row) => row.kind === 'node' && isUnfolded(state, row)}
      >
        {(row) => (
          <>
            <Cell width={2} tone="faint">
              {isUnfolded(state, row) ? symbols.unfolded : symbols.folded}
            </Cell>
            <Cell width={nameWidth} paddingRight={1} tone="strong">
              {rowName(row)}
            </Cell>
            {hasHeadings ? (
              columns.map((column) => (
                <Row
                  key={column.names[0]}
                  width={headedWidth(column) + gap}
                  paddingRight={gap}
                  justifyContent="center"
                >
                  <Marks row={row} names={column.names} />
                </Row>
              ))
            ) : (
              <Marks row={row} names={columns.flatMap(({ names }) => names)} />
            )}
            <Box flexGrow={1} flexBasis={0} paddingLeft={1}>
              <Label tone="faint">{rowNote(state, row)}</Label>
            </Box>
          </>
        )}
      </List>
    </>
  );
};
