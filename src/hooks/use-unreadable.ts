/** Blocks the open confirmation while the screen does not show enough of it for the operator to decide. */
import { useLayoutEffect } from 'react';
import { useStore } from './use-store.ts';

/** The store refuses to confirm, with `reason`, while the component is mounted. Undefined refuses nothing. */
export const useUnreadable = (reason: string | undefined): void => {
  const { dispatch } = useStore();
  useLayoutEffect(() => {
    if (reason === undefined) return;
    dispatch({ kind: 'unreadable', reason });
    return () => dispatch({ kind: 'unreadable', reason: undefined });
  }, [dispatch, reason]);
};
