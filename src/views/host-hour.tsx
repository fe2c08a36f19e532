/** Shows how hosts did in the last hour: a curve, the present value and the highest one of each thing that is measured. */
import { Box } from 'ink';
import { useAppState } from '../hooks/use-store.ts';
import { useTheme } from '../hooks/use-theme.ts';
import { useViewport } from '../hooks/use-viewport.ts';
import type { NodeName } from '../model/inventory.ts';
import { shown } from '../state/state.ts';
import { useValueColumns } from './detail/fields.tsx';
import { drawHour, hostNow, MEASURES } from './host-measures.ts';
import { Row, Stack } from './parts/boxes.tsx';
import { Field, Section } from './parts/page.tsx';
import { Cell, Label } from './parts/text.tsx';
import { hourColumns } from './sparkline.ts';
import { width } from './text.ts';

const VALUE_COLUMNS = 6;
/** Fits ", highest 12.34". */
const HIGHEST_COLUMNS = 15;
const GAP = 2;
const NAME_MAX = 18;

/** Each measure of a node, with a curve of this width if anything is known of the hour. */
const useHour = (node: NodeName, columns: number) => {
  const state = useAppState();
  const theme = useTheme();
  const { facts, nowMs } = shown(state);
  const readings = facts.hosts.get(node);
  const now = hostNow(state, node);
  return MEASURES.map((measure) => ({
    title: measure.title,
    now: now[measure.key] ?? theme.symbols.none,
    ...(readings && drawHour(readings, measure, columns, nowMs, theme)),
  }));
};

/** A section of a node's page, with a line for each curve. */
export const HourSection = ({ node }: { readonly node: NodeName }) => {
  const columns = hourColumns(useValueColumns() - VALUE_COLUMNS - HIGHEST_COLUMNS);
  const known = useHour(node, Math.max(1, columns)).filter(({ curve }) => curve !== undefined);
  if (known.length === 0) return null;
  return (
    <Section title="Last hour">
      {known.map(({ title, curve, now, highest }) => (
        <Field key={title} label={title}>
          <Row>
            {columns > 0 && (
              <Cell tone="faint" width={columns}>
                {curve}
              </Cell>
            )}
            <Cell width={VALUE_COLUMNS} align="right">
              {now}
            </Cell>
            <Label tone="faint">, highest {highest}</Label>
          </Row>
        </Field>
      ))}
    </Section>
  );
};

type RowProps = { readonly node: NodeName; readonly nameColumns: number; readonly curveColumns: number };

const HourRow = ({ node, nameColumns, curveColumns }: RowProps) => {
  const { none } = useTheme().symbols;
  return (
    <Row gap={GAP}>
      <Cell width={nameColumns}>{node}</Cell>
      {useHour(node, curveColumns).map(({ title, curve, now, highest = none }) => (
        <Box key={title}>
          <Cell tone="faint" width={curveColumns}>
            {curve}
          </Cell>
          <Cell width={VALUE_COLUMNS} align="right">
            {now}
          </Cell>
          <Cell tone="faint" width={VALUE_COLUMNS} align="right">
            {highest}
          </Cell>
        </Box>
      ))}
    </Row>
  );
};

/** A heading, and a row for each node. Nothing if the viewport is too narrow for curves. */
export const HourTable = ({ nodes }: { readonly nodes: readonly NodeName[] }) => {
  const { columns } = useViewport();
  const nameColumns = Math.min(NAME_MAX, Math.max('LAST HOUR'.length, ...nodes.map(width)));
  const each = Math.floor((columns - 1 - nameColumns) / MEASURES.length) - GAP;
  const curveColumns = hourColumns(each - 2 * VALUE_COLUMNS);
  if (curveColumns === 0) return null;
  return (
    <Stack paddingLeft={1}>
      <Row gap={GAP}>
        <Cell tone="column" width={nameColumns}>
          LAST HOUR
        </Cell>
        {MEASURES.map(({ title, short }) => (
          <Box key={title}>
            <Cell tone="column" width={curveColumns}>
              {(title.length <= curveColumns ? title : short).toUpperCase()}
            </Cell>
            <Cell tone="column" width={VALUE_COLUMNS} align="right">
              NOW
            </Cell>
            <Cell tone="column" width={VALUE_COLUMNS} align="right">
              MAX
            </Cell>
          </Box>
        ))}
      </Row>
      {nodes.map((node) => (
        <HourRow key={node} node={node} nameColumns={nameColumns} curveColumns={curveColumns} />
      ))}
    </Stack>
  );
};
