/** Says on the screen, at once and for as long as the fault lasts, which stored data cannot be read. */

import { isDeepStrictEqual } from 'node:util';
import type { AppStore } from '../../state/store.ts';
import type { UnreadableData } from '../unreadable-data.ts';

/** Sets `unreadableData` in the state. Returns the function that stops this. */
export const showUnreadableData = (store: AppStore, unreadable: UnreadableData): (() => void) => {
  let hasShownUnused = false;
  const show = (): void => {
    const unusedText = hasShownUnused ? undefined : unreadable.unusedSentence();
    if (unusedText !== undefined) {
      hasShownUnused = true;
      store.dispatch({ kind: 'notice', text: unusedText, tone: 'info' });
    }
    const { unreadableData: shown = [] } = store.getState();
    const sentences = unreadable.sentences();
    if (isDeepStrictEqual(sentences, shown)) return;
    store.dispatch({
      kind: 'loaded',
      data: { unreadableData: sentences.length > 0 ? sentences : undefined },
    });
    const text = sentences.find((sentence) => !shown.includes(sentence));
    if (text !== undefined) store.dispatch({ kind: 'notice', text, tone: 'bad' });
  };
  show();
  return unreadable.subscribe(show);
};
