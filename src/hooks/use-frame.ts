/** Gives the app the terminal's size and the layout for that size. */

import { useWindowSize } from 'ink';
import { useLayoutEffect, useMemo } from 'react';
import { hasQuietHeader } from '../state/progress-banner.ts';
import { isOneHost } from '../state/state.ts';
import { type Frame, frameFor } from './screen/layout.ts';
import { useSelector, useStore } from './use-store.ts';

/** The layout for the terminal's size. The store gets the size, too: paging depends on it. */
export const useFrame = (): Frame => {
  const { dispatch } = useStore();
  const { columns, rows } = useWindowSize();
  const hasOneHost = useSelector(isOneHost);
  const isQuiet = useSelector(hasQuietHeader);
  const frame = useMemo(
    () => frameFor({ columns, rows }, hasOneHost, isQuiet),
    [columns, rows, hasOneHost, isQuiet],
  );
  const isStoreCurrent = useSelector(({ ui }) => ui.bodyRows === frame.listRows);
  useLayoutEffect(() => {
    if (!isStoreCurrent) dispatch({ kind: 'resized', bodyRows: frame.listRows });
  }, [dispatch, frame, isStoreCurrent]);
  return frame;
};
