/** Tells the store how long the open page is, so that its keys scroll no further. */
import { useLayoutEffect } from 'react';
import { useSelector, useStore } from './use-store.ts';

/** `lines`: undefined while the length is not known. */
export const usePageLength = (lines: number | undefined): void => {
  const { dispatch } = useStore();
  const known = useSelector(({ ui }) => ui.pageLines);
  useLayoutEffect(() => {
    if (lines !== undefined && lines !== known) dispatch({ kind: 'measured', lines });
  }, [dispatch, lines, known]);
};
