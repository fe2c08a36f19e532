/** Tells the store how far the keys may scroll the open view. */
import { useLayoutEffect } from 'react';
import { useSelector, useStore } from './use-store.ts';

/**
 * Stores `lines` as `Ui.pageLines`, unless it is undefined. A `Page` passes its maximum scroll offset, which is the
 * length of its content minus its height. The log view passes the number of log entries that fit on its first page.
 */
export const usePageLength = (lines: number | undefined): void => {
  const { dispatch } = useStore();
  const storedLines = useSelector(({ ui }) => ui.pageLines);
  useLayoutEffect(() => {
    if (lines !== undefined && lines !== storedLines) dispatch({ kind: 'measured', lines });
  }, [dispatch, lines, storedLines]);
};
