/** Tells the store how far the keys may scroll the open view. */
import { useLayoutEffect } from 'react';
import { useSelector, useStore } from './use-store.ts';

/** `lines`: see `Ui.pageLines`; undefined while it is not known. */
export const usePageLength = (lines: number | undefined): void => {
  const { dispatch } = useStore();
  const known = useSelector(({ ui }) => ui.pageLines);
  useLayoutEffect(() => {
    if (lines !== undefined && lines !== known) dispatch({ kind: 'measured', lines });
  }, [dispatch, lines, known]);
};
