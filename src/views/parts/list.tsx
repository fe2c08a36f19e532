/** Lists with a cursor. */

import { memo, type PropsWithChildren, type ReactNode } from 'react';
import type { TargetAt } from '../../hooks/use-click.ts';
import { useKeyLabel } from '../../hooks/use-key-label.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { selectedRow } from '../../state/rows.ts';
import { type ResourceId, topFrame } from '../../state/state.ts';
import { Area, Bar, Region, Row, Stack } from './boxes.tsx';
import { Clickable } from './clickable.tsx';
import { listWindow, type Slot } from './list-window.ts';
import { Cell, Label, Span } from './text.tsx';

/** A row whose first column is for the cursor. The selected row is marked from edge to edge. */
export const ListRow = ({ isSelected, children }: PropsWithChildren<{ readonly isSelected: boolean }>) => {
  const { cursor } = useTheme().symbols;
  return (
    <Bar tone={isSelected ? 'cursor' : undefined} paddingLeft={isSelected ? 0 : 1}>
      {isSelected && <Cell tone="key">{cursor}</Cell>}
      {children}
    </Bar>
  );
};

export type ListProps<Item> = {
  readonly items: readonly Item[];
  /** The id by which the store knows the row. */
  readonly idOf: (item: Item) => ResourceId;
  /** A heading right above the selected row stays visible. */
  readonly isHeading?: (item: Item) => boolean;
  /** The height of the list. Passing it saves a measurement. */
  readonly rows?: number;
  /** The list takes no more rows than it has items, and leaves the rest to what follows. */
  readonly shrinksToFit?: boolean;
  /** The list keeps this many rows when space is short. */
  readonly minRows?: number;
  /** This item stays visible while the cursor is in another list. */
  readonly isKept?: (item: Item) => boolean;
  /** This item stays at the edge of the list when it is scrolled out. */
  readonly isPinned?: (item: Item) => boolean;
  /** The cells of one row. */
  readonly children: (item: Item, isSelected: boolean) => ReactNode;
};

type ItemProps = {
  readonly item: unknown;
  readonly isSelected: boolean;
  readonly cells: ListProps<never>['children'];
};

/** One row. It is memoised, so that a move of the cursor renders only the two rows that change. */
const ItemRow = memo(({ item, isSelected, cells }: ItemProps) => (
  <ListRow isSelected={isSelected}>{cells(item as never, isSelected)}</ListRow>
));

const HiddenRows = ({ kind, count }: Exclude<Slot, { readonly kind: 'item' }>) => (
  <Row paddingLeft={1}>
    <Label tone="faint">{`${useTheme().symbols[kind]} ${count} more`}</Label>
  </Row>
);

const VisibleRows = <Item,>({ items, idOf, isHeading, isKept, isPinned, children }: ListProps<Item>) => {
  const { rows } = useViewport();
  const selectedId = useSelector(selectedRow, 'cursor');
  const scroll = useSelector(({ ui }) => topFrame(ui).scroll, 'cursor');
  const index = items.findIndex((item) => idOf(item) === selectedId);
  const { top, slots } = listWindow({
    count: items.length,
    rows,
    scroll,
    focus: index < 0 && isKept ? items.findIndex(isKept) : index,
    pinned: isPinned ? items.findIndex(isPinned) : -1,
    isHeading: (at) => items[at] !== undefined && isHeading?.(items[at]) === true,
  });
  const itemOf = (slot: Slot | undefined): Item | undefined =>
    slot?.kind === 'item' ? items[slot.index] : undefined;
  const targetAt: TargetAt = (_, row) => {
    const item = itemOf(slots[row]);
    return item === undefined ? undefined : { kind: 'row', id: idOf(item), scroll: top };
  };
  return (
    <Clickable flexDirection="column" flexShrink={0} targetAt={targetAt}>
      {slots.map((slot) => {
        if (slot.kind !== 'item') return <HiddenRows key={slot.kind} {...slot} />;
        const item = itemOf(slot);
        return (
          item !== undefined && (
            <ItemRow key={idOf(item)} item={item} isSelected={slot.index === index} cells={children} />
          )
        );
      })}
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
