/**
 * Selects the items that `wait` prints: those that have changed since they were last printed, and at first only notable
 * ones.
 */
import { NOT_SEEN, type WaitItem, type WaitState } from './model.ts';

/** State and count as last printed, by item. */
export type Reported = ReadonlyMap<string, { readonly state: WaitState; readonly count: number }>;

export type WaitChange = WaitItem & { readonly from?: WaitState };

/** States that are not printed when they are the first of an item. */
const PLAIN: ReadonlySet<WaitState> = new Set(['waiting', 'done', 'ok', 'held', 'reachable', 'absent']);

const keyOf = ({ what, node, name }: WaitItem): string => `${what} ${node ?? ''} ${name}`;

/**
 * Neither printed nor remembered: unknown items, those that are healthy but not yet confirmed, and nodes without a
 * first snapshot. For an unreachable node the reason is printed later.
 */
const isUntold = ({ state, words }: WaitItem): boolean =>
  state === 'unknown' || state === 'settling' || (state === 'unseen' && words === NOT_SEEN);

/** The changes from `reported` to `items`, in the order of the items, and what counts as printed from now on. */
export const changesSince = (
  reported: Reported,
  items: readonly WaitItem[],
): { readonly changes: readonly WaitChange[]; readonly reported: Reported } => {
  const next = new Map(reported);
  const changes: WaitChange[] = [];
  for (const item of items) {
    const key = keyOf(item);
    if (isUntold(item)) continue;
    const { state, count = 0 } = item;
    const known = reported.get(key);
    next.set(key, { state, count });
    const isSame = known?.state === state && known.count === count;
    const isWorthALine = known === undefined ? !PLAIN.has(state) : !isSame && state !== 'waiting';
    if (isWorthALine) changes.push({ ...item, ...(known === undefined ? {} : { from: known.state }) });
  }
  return { changes, reported: next };
};
