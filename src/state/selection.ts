/** Locates the cursor in a list whose rows appear and disappear. Pure arithmetic on ids. */
import { parseResourceRef } from '../model/resource-ref.ts';
import type { Anchor, ResourceId } from './state.ts';

const clamp = (value: number, low: number, high: number): number => Math.min(Math.max(value, low), high);

/** The parent row: an instance's service. Undefined for rows without a parent. */
export const parentOf = (id: ResourceId): ResourceId | undefined => {
  const ref = parseResourceRef(id);
  return ref?.kind === 'instance' ? `service:${ref.service}` : undefined;
};

/** The row that the cursor starts on: the first one that is not a heading. */
const initialIndex = (ids: readonly ResourceId[]): number =>
  Math.max(
    0,
    ids.findIndex((id) => parseResourceRef(id)?.kind !== 'level'),
  );

/**
 * Index of the row under the cursor: the anchored row, otherwise its parent, otherwise the row that took its place. -1
 * only if there are no rows.
 */
export const cursorIndex = (ids: readonly ResourceId[], anchor: Anchor | undefined): number => {
  if (ids.length === 0) return -1;
  if (anchor === undefined) return initialIndex(ids);
  const exactIndex = ids.indexOf(anchor.id);
  if (exactIndex >= 0) return exactIndex;
  const parent = parentOf(anchor.id);
  // The rows of one unit merge when its nodes get the same state.
  const [unitPrefix] = /^unit:\S+ /u.exec(anchor.id) ?? [];
  const fallback = ids.findIndex((id) =>
    unitPrefix === undefined ? id === parent : id.startsWith(unitPrefix),
  );
  return fallback >= 0 ? fallback : clamp(anchor.index, 0, ids.length - 1);
};

/** The first visible row, chosen so that row `index` is visible with as little scrolling as possible. */
export const scrollToShow = (scroll: number, index: number, height: number, count: number): number => {
  const maxScroll = Math.max(0, count - height);
  if (height <= 0) return 0;
  const top = clamp(scroll, 0, maxScroll);
  if (index < 0) return top;
  if (index < top) return index;
  return index >= top + height ? Math.min(maxScroll, index - height + 1) : top;
};
