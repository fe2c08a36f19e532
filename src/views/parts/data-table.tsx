/** Tables whose columns are data, so that a heading and its cells cannot drift apart. */
import type { ReactNode } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { width } from '../text.ts';
import { Row } from './boxes.tsx';
import { List, type ListProps } from './list.tsx';
import { Span, Spans } from './text.tsx';

export type Column<Item> = {
  readonly title?: ReactNode;
  /** `fit`: as wide as its widest text, within both limits. Without a width, it takes what is left, and at least `minWidth`. */
  readonly width?: number | 'fit';
  readonly minWidth?: number;
  readonly maxWidth?: number;
  /** Blanks after it: by default one, and none after the last column. */
  readonly gap?: number;
  readonly align?: 'right';
  readonly tone?: Tone | ((item: Item) => Tone | undefined);
  /** Text is cut to the width, and gets `tone` and `align`. Elements stand side by side, and style themselves. */
  readonly cell: (item: Item) => ReactNode;
};

/** `false` stands for a column that is left out, as in `isWide && { … }`. */
export type Columns<Item> = readonly (Column<Item> | false)[];

type SizedColumn<Item> = Column<Item> & { readonly width?: number; readonly gap: number };

const textWidth = (content: ReactNode): number => (typeof content === 'string' ? width(content) : 0);

const sizeColumns = <Item,>(columns: Columns<Item>, items: readonly Item[]): readonly SizedColumn<Item>[] =>
  columns
    .filter((column) => column !== false)
    .map((column, index, visibleColumns) => {
      const {
        title,
        cell,
        minWidth = 0,
        maxWidth = Infinity,
        gap = index < visibleColumns.length - 1 ? 1 : 0,
      } = column;
      if (column.width !== 'fit') return { ...column, gap, width: column.width };
      const initialWidth = Math.max(minWidth, textWidth(title));
      const widest = items.reduce((max, item) => Math.max(max, textWidth(cell(item))), initialWidth);
      return { ...column, gap, width: Math.min(maxWidth, widest) };
    });

/** Merges adjacent text cells into one Ink node, up to a column of flexible width. */
const drawCells = <Item,>(columns: readonly SizedColumn<Item>[], item: Item): readonly ReactNode[] => {
  const contents = columns.map(({ cell }) => cell(item));
  let pendingSpans: ReactNode[] = [];
  return [...columns.entries()].map(([key, { width, minWidth, gap, align, tone }]) => {
    const content = contents[key];
    const isText = typeof content === 'string';
    const joinsNext = isText && width !== undefined && typeof contents[key + 1] === 'string';
    const props = {
      width,
      align,
      gap: joinsNext ? gap : 0,
      tone: typeof tone === 'function' ? tone(item) : tone,
    };
    if (isText) pendingSpans.push(<Span key={key} {...props} text={content} />);
    if (joinsNext) return false;
    // Spans pad their text, so only a box of elements needs a fixed width.
    const size = width === undefined ? { flexGrow: 1, flexBasis: 0, minWidth } : !isText && { width };
    const children = isText ? <Spans>{pendingSpans}</Spans> : content;
    pendingSpans = [];
    return (
      <Row key={key} {...size} marginRight={gap}>
        {children}
      </Row>
    );
  });
};

type HeadingsProps<Item> = { readonly columns: Columns<Item>; readonly indent?: number };

/** The row of titles. The default `indent` is that of a list's cursor. */
export const Headings = <Item,>({ columns, indent = 1 }: HeadingsProps<Item>) => (
  <Row paddingLeft={indent}>
    {drawCells(
      sizeColumns(columns, []).map((column) => ({ ...column, tone: 'column', cell: () => column.title })),
      null,
    )}
  </Row>
);

/** The cells of one item, for a view that arranges its rows itself. A `fit` column fits only this item. */
export const Cells = <Item,>({ columns, item }: { readonly columns: Columns<Item>; readonly item: Item }) =>
  drawCells(sizeColumns(columns, [item]), item);

type TableProps<Item> = { readonly columns: Columns<Item>; readonly items: readonly Item[] };

const hasTitles = <Item,>(columns: Columns<Item>): boolean =>
  columns.some((column) => column !== false && column.title);

/** A table with the view's cursor, which scrolls. `children` stand in place of the rows while there are none. */
export const DataTable = <Item,>({
  columns,
  children,
  ...list
}: TableProps<Item> & Omit<ListProps<Item>, 'children'> & { readonly children?: ReactNode }) => {
  const sizedColumns = sizeColumns(columns, list.items);
  return (
    <>
      {hasTitles(columns) && <Headings columns={sizedColumns} />}
      {list.items.length === 0 ? children : <List {...list}>{(item) => drawCells(sizedColumns, item)}</List>}
    </>
  );
};

/** A table without a cursor: it shows all its rows. By default it has headings if a column has a title. */
export const StaticTable = <Item,>({
  columns,
  items,
  hasHeadings = hasTitles(columns),
  indent = 1,
}: TableProps<Item> & HeadingsProps<Item> & { readonly hasHeadings?: boolean }) => {
  const sizedColumns = sizeColumns(columns, items);
  return (
    <>
      {hasHeadings && <Headings columns={sizedColumns} indent={indent} />}
      {[...items.entries()].map(([index, item]) => (
        <Row key={index} paddingLeft={indent}>
          {drawCells(sizedColumns, item)}
        </Row>
      ))}
    </>
  );
};
