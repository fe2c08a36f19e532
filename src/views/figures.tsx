/** The columns with what services and nodes use. */

import { useTheme } from '../hooks/use-theme.ts';
import type { Figures } from '../state/figures.ts';
import type { Figure } from '../state/state.ts';
import { Row } from './parts/boxes.tsx';
import { Cell, Label } from './parts/text.tsx';
import { curve, serviceSeries } from './sparkline.ts';
import { CURVED, type TreeColumns, UNIT_COLUMNS } from './tree/columns.ts';

/** The heading of a column, with a mark if the rows are sorted by it. */
export const FigureTitle = ({ name, sort }: { readonly name: keyof Figures; readonly sort?: Figure }) => {
  const { unfolded } = useTheme().symbols;
  const title = name === 'uptime' ? 'UP' : name.toUpperCase();
  return (
    <Label tone={name === sort ? 'key' : 'column'}>{name === sort ? `${unfolded}${title}` : title}</Label>
  );
};

type Props = TreeColumns & { readonly now?: Figures; readonly trend?: readonly Figures[] };

/** At the right edge of a row of the tree. Without `now`: the headings. */
export const FigureCells = ({ figures, sort, curve: space, now, trend = [] }: Props) => {
  const theme = useTheme();
  const cells = figures.map((name) => {
    const { width, text } = UNIT_COLUMNS[name];
    const curved = CURVED.find((one) => one === name);
    return (
      <Row key={name} gap={1}>
        <Cell width={width} align="right" tone={now && name !== sort ? 'faint' : 'plain'}>
          {now ? now[name] !== undefined && text(now[name]) : <FigureTitle name={name} sort={sort} />}
        </Cell>
        {curved && space && (
          <Cell tone="ok">{curve(serviceSeries(trend, curved), { columns: space - 1, rows: 1 }, theme)}</Cell>
        )}
      </Row>
    );
  });
  return (
    cells.length > 0 && (
      <Row flexGrow={1} justifyContent="flex-end" marginLeft={-1} marginRight={1}>
        {cells}
      </Row>
    )
  );
};
