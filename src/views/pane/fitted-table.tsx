/** The parts that the tables of the pane share. A page shows the same tables, and has room for more of their rows. */

import { type PropsWithChildren, useMemo } from 'react';
import { useViewport, ViewportContext } from '../../hooks/use-viewport.ts';
import type { NodeName } from '../../model/inventory.ts';
import { nodeRanges } from '../../model/text/name-lists.ts';
import type { PaneScope } from '../../state/pane/scope.ts';
import { Stack } from '../parts/boxes.tsx';
import type { Column, Columns } from '../parts/data-table.tsx';
import { StaticTable } from '../parts/data-table.tsx';
import { Section } from '../parts/page.tsx';
import { Label } from '../parts/text.tsx';

export type ScopeProps = { readonly scope: PaneScope };

/** A page renders all its lines, also those that are scrolled out of view, so its tables are limited too. */
const PAGE_TABLE_ROWS = 40;

/** Shows a table of the pane as a section of a page. */
export const TableSection = ({
  title,
  rows = PAGE_TABLE_ROWS,
  children,
}: PropsWithChildren<{ readonly title: string; readonly rows?: number }>) => {
  const { columns } = useViewport();
  const viewport = useMemo(() => ({ columns: columns - 2, rows }), [columns, rows]);
  return (
    <Section title={title}>
      <ViewportContext value={viewport}>{children}</ViewportContext>
    </Section>
  );
};

type Props<Item> = {
  readonly columns: Columns<Item>;
  readonly items: readonly Item[];
  /** The greatest height, with the headings; by default that of the viewport. */
  readonly rows?: number;
  /** Says what the table covers, if a row is left for that. */
  readonly caption?: string;
};

/** Shows the first items that fit, and counts the others. Renders nothing without items. */
export const FittedTable = <Item,>({ columns, items, rows, caption }: Props<Item>) => {
  const viewport = useViewport();
  const space = (rows ?? viewport.rows) - 1;
  const visibleItems = items.length <= space ? items : items.slice(0, Math.max(1, space - 1));
  const note =
    visibleItems.length < items.length ? `and ${items.length - visibleItems.length} more` : caption;
  if (items.length === 0) return null;
  return (
    <Stack paddingRight={1}>
      <StaticTable
        columns={columns.map((column) => column && { gap: column.width ? 2 : 0, ...column })}
        items={visibleItems}
      />
      {note && visibleItems.length < space && <Label tone="faint"> {note}</Label>}
    </Stack>
  );
};

/** A column for the service, which is left out if the scope has only one. */
export const serviceColumn = ({ instances }: PaneScope): Column<{ readonly service: string }> | false =>
  instances.some(({ service }) => service !== instances[0]?.service) && {
    title: 'SERVICE',
    width: 'fit',
    maxWidth: 16,
    cell: ({ service }) => service,
  };

export const NODE_COLUMN: Column<{ readonly node: NodeName }> = {
  title: 'NODE',
  width: 'fit',
  maxWidth: 16,
  cell: ({ node }) => node,
};

export const NODES_COLUMN: Column<{ readonly nodes: readonly NodeName[] }> = {
  title: 'NODES',
  width: 'fit',
  maxWidth: 16,
  cell: ({ nodes }) => nodeRanges(nodes),
};
