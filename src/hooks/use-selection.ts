/** Gives components the place of the cursor. */
import { selectedRow } from '../state/rows.ts';
import { type ResourceId, topFrame } from '../state/state.ts';
import { useSelector } from './use-store.ts';

type Selection = {
  /** The row under the cursor of the current view; undefined if it has no rows. */
  readonly selected: ResourceId | undefined;
  /** The first row that the operator has scrolled to. It may lie beyond the end. */
  readonly scroll: number;
};

export const useSelection = (): Selection => ({
  selected: useSelector(selectedRow),
  scroll: useSelector(({ ui }) => topFrame(ui).scroll),
});
