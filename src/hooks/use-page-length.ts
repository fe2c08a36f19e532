/** Tells the store how far the keys may scroll the open view. */
import { useLayoutEffect } from 'react';
import { useSelector, useStore } from './use-store.ts';

/** Sets `Ui.pageLines` to `lines`. Does nothing while `lines` is undefined. */
export const usePageLength = (lines: number | undefined): void => {
  const { dispatch } = useStore();
  const known = useSelector(({ ui }) => ui.pageLines);
  useLayoutEffect(() => {
    if (lines !== undefined && lines !== known) dispatch({ kind: 'measured', lines });
  }, [dispatch, lines, known]);
};
