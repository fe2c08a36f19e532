/** Tests that an Esc is undone when it was only the first byte of another key. */
import { describe, expect, it } from 'vitest';
import { press } from '../../../src/state/keys/resolve.ts';
import { withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { sayYes } from '../../helpers/say-yes.ts';

/** Returns the store after these keys, and the effects that it emits from then on. */
const at = (...keys: readonly string[]) => {
  const store = sampleStore('degraded-dns');
  const effects = withPlanner(store);
  for (const key of keys) press(store, [key]);
  const before = store.getState();
  const asked = effects.length;
  const undo = (): void => {
    press(store, ['esc']);
    expect(store.getState().ui).not.toEqual(before.ui);
    store.dispatch({ kind: 'tick', nowMs: before.nowMs + 400 });
    store.dispatch({ kind: 'esc-undone', before });
  };
  return { store, before, undo, since: () => effects.slice(asked) };
};

describe('an undone Esc', () => {
  it.each([
    ['a page', ['enter', 'j', 'j']],
    ['the help, with what is looked for', ['?', '/', 'q', 'enter', 'j']],
    ['another view', ['2', 'j']],
    ['a filter that is typed', ['/', 'f', 'i']],
    ['the palette', [':', 'f', 'i', 'down']],
    ['marks', ['l', 'l', ' ']],
  ])('leaves %s as it was', (_, keys) => {
    const { store, before, undo, since } = at(...keys);
    undo();
    expect(store.getState().ui).toEqual(before.ui);
    expect(since()).toEqual([]);
  });

  it('reopens a log that it had closed', () => {
    const { store, before, undo, since } = at('l', 'l', 'L');
    undo();
    expect(store.getState().ui.stack).toEqual(before.ui.stack);
    expect(store.getState().logs?.subject).toEqual(before.logs?.subject);
    expect(since().map(({ kind }) => kind)).toEqual(['close-logs', 'open-logs']);
  });

  it('reopens a dialog that it had closed', () => {
    const { store, before, undo, since } = at('l', 'l', 'r');
    store.dispatch({ kind: 'quiet' });
    undo();
    expect(store.getState().ui.dialog).toMatchObject({ kind: 'confirm', plan: { verb: 'restart' } });
    expect(before.ui.dialog).toBeDefined();
    press(store, ['ctrl-y']);
    expect(since()).toEqual([]);
    sayYes(store);
    expect(since().map(({ kind }) => kind)).toEqual(['run-plan']);
  });
});
