/** Says on the screen, at once and until the console closes, which stored data cannot be read. */

import type { AppStore } from '../../state/store.ts';
import type { UnreadableData } from '../unreadable-data.ts';

/** Sets `unreadableData` in the state. Returns the function that stops this. */
export const showUnreadableData = (store: AppStore, unreadable: UnreadableData): (() => void) => {
  const show = (): void => {
    const unreadableData = unreadable.sentences();
    const text = unreadableData.find((sentence) => !store.getState().unreadableData?.includes(sentence));
    if (text === undefined) return;
    store.dispatch({ kind: 'loaded', data: { unreadableData } });
    store.dispatch({ kind: 'notice', text, tone: 'bad' });
  };
  show();
  return unreadable.subscribe(show);
};
