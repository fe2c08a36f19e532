/** Gives the app the size of the terminal, and what follows from it. */
import { useWindowSize } from 'ink';
import { useLayoutEffect, useMemo } from 'react';
import { withRoom } from '../store/room.ts';
import { type AppState, isPage, shown, topFrame } from '../store/state.ts';
import { type Frame, frameFor, roomOf } from '../views/layout.ts';
import { useSelector, useStore } from './use-store.ts';

/** A page or a question needs the rows more. */
const showsCauses = (state: AppState): boolean =>
  shown(state).cluster.headline.causes !== undefined &&
  state.ui.dialog === undefined &&
  !isPage(topFrame(state.ui).view);

/** Tells the store, too: paging and unfolding depend on the size. */
export const useFrame = (): Frame => {
  const { dispatch } = useStore();
  const { columns, rows } = useWindowSize();
  const isOutage = useSelector(showsCauses);
  const frame = useMemo(() => frameFor({ columns, rows }, isOutage), [columns, rows, isOutage]);
  const isKnown = useSelector((state) => withRoom(state, roomOf(frame)) === state);
  useLayoutEffect(() => {
    if (!isKnown) dispatch({ kind: 'resized', ...roomOf(frame) });
  }, [dispatch, frame, isKnown]);
  return frame;
};
