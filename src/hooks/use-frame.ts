/** Gives the app the size of the terminal, and what follows from it. */

import { useWindowSize } from 'ink';
import { useLayoutEffect, useMemo } from 'react';
import { withBodySize } from '../state/outcome.ts';
import { isOneHost } from '../state/state.ts';
import { bodySizeOf, type Frame, frameFor } from './screen/layout.ts';
import { useSelector, useStore } from './use-store.ts';

/** The layout for the terminal's size. The store gets the size, too: paging and unfolding depend on the size. */
export const useFrame = (): Frame => {
  const { dispatch } = useStore();
  const { columns, rows } = useWindowSize();
  const isOne = useSelector(isOneHost);
  const frame = useMemo(() => frameFor({ columns, rows }, isOne), [columns, rows, isOne]);
  const isKnown = useSelector((state) => withBodySize(state, bodySizeOf(frame)) === state);
  useLayoutEffect(() => {
    if (!isKnown) dispatch({ kind: 'resized', ...bodySizeOf(frame) });
  }, [dispatch, frame, isKnown]);
  return frame;
};
