/** Lists with a cursor. */

import { memo, type PropsWithChildren, type ReactNode } from 'react';
import type { TargetAt } from '../../hooks/use-click.ts';
import { useKeyLabel } from '../../hooks/use-key-label.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { selectedRow } from '../../state/rows.ts';
import { scrollToShow } from '../../state/selection.ts';
import { type ResourceId, topFrame } from '../../state/state.ts';
import { Area, Bar, Region, Stack } from './boxes.tsx';
import { Clickable } from './clickable.tsx';
import { Cell, Label, Span } from './text.tsx';

type ListRowProps = PropsWithChildren<{ readonly isSelected: boolean; readonly gutter?: ReactNode }>;

/** A row whose first column is for the cursor, or else for `gutter`. The selected row is marked from edge to edge. */
export const ListRow = ({ isSelected, gutter, children }: ListRowProps) => {
  const { cursor } = useTheme().symbols;
  const firstCell = isSelected ? <Cell tone="key">{cursor}</Cell> : gutter;
  return (
    <Bar tone={isSelected ? 'cursor' : undefined} paddingLeft={firstCell ? 0 : 1}>
      {firstCell}
      {children}
    </Bar>
  );
};

export type ListProps<Item> = {
  readonly items: readonly Item[];
  /** The id by which the store knows the row. */
  readonly idOf: (item: Item) => ResourceId;
  /** A heading right above the first visible row stays visible. */
  readonly isHeading?: (item: Item) => boolean;
  /** The height of the list. Passing it saves a measurement. */
  readonly rows?: number;
  /** The list takes no more rows than it has items, and leaves the rest to what follows. */
  readonly shrinksToFit?: boolean;
  /** The list keeps this many rows when space is short. */
  readonly minRows?: number;
  /** This item stays visible while the cursor is in another list. */
  readonly isKept?: (item: Item) => boolean;
  /** A cell of one column, which stands in the cursor's place while the row is not selected. */
  readonly gutterOf?: (item: Item) => ReactNode;
  /** The cells of one row. */
  readonly children: (item: Item, isSelected: boolean) => ReactNode;
};

type ItemProps = {
  readonly item: unknown;
  readonly isSelected: boolean;
  readonly cells: ListProps<never>['children'];
  readonly gutterOf: ListProps<never>['gutterOf'];
};

/** One row. It is memoised, so that a move of the cursor renders only the two rows that change. */
const ItemRow = memo(({ item, isSelected, cells, gutterOf }: ItemProps) => (
  <ListRow isSelected={isSelected} gutter={gutterOf?.(item as never)}>
    {cells(item as never, isSelected)}
  </ListRow>
));

const VisibleRows = <Item,>({ items, idOf, isHeading, isKept, gutterOf, children }: ListProps<Item>) => {
  const { rows } = useViewport();
  const selectedId = useSelector(selectedRow, 'cursor');
  const scroll = useSelector(({ ui }) => topFrame(ui).scroll, 'cursor');
  const index = items.findIndex((item) => idOf(item) === selectedId);
  const focusIndex = index < 0 && isKept ? items.findIndex(isKept) : index;
  const firstIndex = scrollToShow(scroll, focusIndex, rows, items.length);
  const itemAbove = items[firstIndex - 1];
  const canScrollUp = index < firstIndex + rows - 1;
  const top = itemAbove !== undefined && isHeading?.(itemAbove) && canScrollUp ? firstIndex - 1 : firstIndex;
  const visibleItems = items.slice(top, top + rows);
  const targetAt: TargetAt = (_, row) => {
    const item = visibleItems[row];
    return item === undefined ? undefined : { kind: 'row', id: idOf(item), scroll: firstIndex };
  };
  return (
    <Clickable flexDirection="column" flexShrink={0} targetAt={targetAt}>
      {visibleItems.map((item, offset) => (
        <ItemRow
          key={idOf(item)}
          item={item}
          isSelected={top + offset === index}
          cells={children}
          gutterOf={gutterOf}
        />
      ))}
    </Clickable>
  );
};

/** The rows of the current view, scrolled so that the cursor is visible. Only visible rows are rendered. */
export const List = <Item,>(props: ListProps<Item>) =>
  props.rows !== undefined ? (
    <Area rows={props.rows}>
      <VisibleRows {...props} />
    </Area>
  ) : (
    <Region
      minHeight={props.minRows}
      {...(props.shrinksToFit && { flexGrow: 0, flexBasis: props.items.length })}
    >
      <VisibleRows {...props} />
    </Region>
  );

/** Stands for a list without rows. If a filter hides them, it says that instead, and which key brings them back. */
export const EmptyList = ({ children }: { readonly children: string }) => {
  const filter = useSelector(({ ui }) => ui.filter.text);
  const filterKey = useKeyLabel('filter');
  const dropKey = useKeyLabel('text-drop');
  return (
    <Stack paddingTop={1} paddingLeft={3}>
      {filter !== '' ? <Label>No row matches "{filter}".</Label> : <Label>{children}</Label>}
      {filter !== '' && filterKey !== undefined && dropKey !== undefined && (
        <Label>
          To clear the filter, press <Span tone="key" text={filterKey} /> and then{' '}
          <Span tone="key" text={dropKey} />.
        </Label>
      )}
    </Stack>
  );
};

/** Shows details below a list that needs `listRows`. The details get the remaining rows, or half of the viewport. */
export const RowDetails = ({ listRows, children }: PropsWithChildren<{ readonly listRows: number }>) => {
  const { rows } = useViewport();
  const maxHeight = rows === Infinity ? undefined : Math.max(rows - listRows, Math.floor(rows / 2));
  return (
    <Stack maxHeight={maxHeight} overflowY="hidden" paddingX={1}>
      {children}
    </Stack>
  );
};
