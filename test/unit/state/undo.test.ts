/** Tests that an Esc is undone when it was only the first byte of another key. */
import { describe, expect, it } from 'vitest';
import { press } from '../../../src/state/keys/resolve.ts';
import { confirmDialog } from '../../helpers/confirm-dialog.ts';
import { withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';

/** Returns the store after these keys, and the effects that it emits from then on. */
const consoleAfterKeys = (...keys: readonly string[]) => {
  const store = sampleStore('degraded-dns');
  const effects = withPlanner(store);
  for (const key of keys) press(store, [key]);
  const before = store.getState();
  const earlierEffectCount = effects.length;
  const pressEscAndUndo = (): void => {
    press(store, ['esc']);
    expect(store.getState().ui).not.toEqual(before.ui);
    store.dispatch({ kind: 'tick', nowMs: before.nowMs + 400 });
    store.dispatch({ kind: 'esc-undone', before });
  };
  return { store, before, pressEscAndUndo, newEffects: () => effects.slice(earlierEffectCount) };
};

describe('undoing an Esc that was only the first byte of another key', () => {
  it.each([
    ['a page', ['enter', 'j', 'j']],
    ['the help with a search', ['?', '/', 'q', 'enter', 'j']],
    ['another view', ['2', 'j']],
    ['a filter that is typed', ['/', 'f', 'i']],
    ['the palette', [':', 'f', 'i', 'down']],
    ['marks', ['l', 'l', ' ']],
  ])(
    'undoing an Esc that was really the start of another key restores the previous UI state: %s',
    (_, keys) => {
      const { store, before, pressEscAndUndo, newEffects } = consoleAfterKeys(...keys);
      pressEscAndUndo();
      expect(store.getState().ui).toEqual(before.ui);
      expect(newEffects()).toEqual([]);
    },
  );

  it('undoing an Esc that closed a log reopens the log', () => {
    const { store, before, pressEscAndUndo, newEffects } = consoleAfterKeys('l', 'l', 'L');
    pressEscAndUndo();
    expect(store.getState().ui.stack).toEqual(before.ui.stack);
    expect(store.getState().logs?.subject).toEqual(before.logs?.subject);
    expect(newEffects().map(({ kind }) => kind)).toEqual(['close-logs', 'open-logs']);
  });

  it('undoing an Esc that closed a dialog reopens the dialog', () => {
    const { store, before, pressEscAndUndo, newEffects } = consoleAfterKeys('l', 'l', 'r');
    store.dispatch({ kind: 'quiet' });
    pressEscAndUndo();
    expect(store.getState().ui.dialog).toMatchObject({ kind: 'confirm', plan: { verb: 'restart' } });
    expect(before.ui.dialog).toBeDefined();
    press(store, ['ctrl-y']);
    expect(newEffects()).toEqual([]);
    confirmDialog(store);
    expect(newEffects().map(({ kind }) => kind)).toEqual(['run-plan']);
  });
});
