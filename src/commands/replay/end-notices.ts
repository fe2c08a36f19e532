/** Removes notices from a moment of the past that stands still: they cover the line that lists the keys. */
import { NOTICE_MS } from '../../state/reduce.ts';
import type { AppStore } from '../../state/store.ts';

/** Returns the function that ends it. */
export const endNotices = (store: AppStore): (() => void) => {
  let timer: NodeJS.Timeout | undefined;
  const unsubscribe = store.subscribe(({ ui: { notice } }, before) => {
    if (notice === before.ui.notice) return;
    clearTimeout(timer);
    if (notice === undefined) return;
    timer = setTimeout(() => store.dispatch({ kind: 'notice-over', notice }), NOTICE_MS);
    // It must not keep a closed console alive.
    timer.unref();
  });
  return () => {
    unsubscribe();
    clearTimeout(timer);
  };
};
