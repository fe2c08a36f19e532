/** Chooses the lines of a list that is longer than its space: its items, and the counts of those that are hidden. Pure. */

import { scrollToShow } from '../../state/selection.ts';

export type Slot =
  | { readonly kind: 'item'; readonly index: number }
  | { readonly kind: 'above' | 'below'; readonly count: number };

export type ListPosition = {
  readonly count: number;
  readonly rows: number;
  readonly scroll: number;
  /** The index of the item that must be visible; -1 for none. */
  readonly focus: number;
  /** The index of an item that stays at the edge when it is scrolled out; -1 for none. */
  readonly pinned: number;
  readonly isHeading: (index: number) => boolean;
};

/** Lower lists need all their rows for items. */
const MIN_ROWS = { counts: 4, pinned: 7 };

const items = (from: number, to: number): readonly Slot[] =>
  Array.from({ length: to - from }, (_, offset) => ({ kind: 'item', index: from + offset }));

/** The slots of a list that begins at `top`. The count and a pinned item take the places of the items at the edges. */
const slotsFrom = (top: number, { count, rows, pinned }: ListPosition): readonly Slot[] => {
  const pin = rows >= MIN_ROWS.pinned && pinned >= 0 ? items(pinned, pinned + 1) : [];
  const head = top > 0 && pinned <= top ? pin : [];
  const foot = top + rows < count && pinned >= top + rows - 1 ? pin : [];
  const from = top > 0 ? top + 1 + head.length : 0;
  const to = top + rows < count ? top + rows - 1 - foot.length : count;
  return [
    ...head,
    ...(from > 0 ? [{ kind: 'above', count: from - head.length } as const] : []),
    ...items(from, to),
    ...(to < count ? [{ kind: 'below', count: count - to - foot.length } as const] : []),
    ...foot,
  ];
};

/** Returns at most `rows` slots, and the scroll position that they have. */
export const listWindow = (
  position: ListPosition,
): { readonly top: number; readonly slots: readonly Slot[] } => {
  const { count, rows, scroll, focus, isHeading } = position;
  const firstTop = scrollToShow(scroll, focus, rows, count);
  if (count <= rows || rows < MIN_ROWS.counts)
    return { top: firstTop, slots: items(firstTop, Math.min(count, firstTop + rows)) };
  const shows = (top: number, index: number): boolean =>
    slotsFrom(top, position).some((slot) => slot.kind === 'item' && slot.index === index);
  const candidates = [0, -1, 1, -2, 2, -3]
    .map((shift) => firstTop + shift)
    .filter((top) => top >= 0 && top + rows <= count && (focus < 0 || shows(top, focus)));
  // A heading stays above the selected row, if that is the first of its group.
  const top =
    candidates.find((one) => focus < 1 || !isHeading(focus - 1) || shows(one, focus - 1)) ??
    candidates[0] ??
    firstTop;
  return { top, slots: slotsFrom(top, position) };
};
