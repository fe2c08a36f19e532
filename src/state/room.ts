/** Tells the state what the size of the terminal decides: paging, scrolling and unfolding depend on it. */
import { withUi } from './outcome.ts';
import type { AppState, Room } from './state.ts';

/** The same state if nothing has changed. */
export const withRoom = (state: AppState, { bodyRows, compact, roomy = false }: Room): AppState => {
  const { ui } = state;
  return ui.bodyRows === bodyRows && ui.compact === compact && ui.roomy === roomy
    ? state
    : withUi(state, { bodyRows, compact, roomy });
};
