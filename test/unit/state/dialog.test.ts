/** Tests the confirmation dialog through key presses on a sample store, mostly with a mandatory reason. */

import { describe, expect, it } from 'vitest';
import { rolloutOfOne } from '../../../src/model/actions/rollouts.ts';
import type { Effect } from '../../../src/state/effects.ts';
import { paste, press } from '../../../src/state/keys/resolve.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { confirmDialog } from '../../helpers/confirm-dialog.ts';
import { planInDialog, withPlanner } from '../../helpers/planner.ts';
import { type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

/** Unfolds the first service, selects its first instance and requests a restart. */
const RESTART_KEYS = ['l', 'l', 'r'];
/** In the sample `node-lost`, this restart of chainfire breaks the quorum, so it requires a typed name. */
const RESTART_NODE01_KEYS = ['g', 'l', 'j', 'r'];
/** In the sample `node-lost`, this restart is refused because node02 is unreachable. */
const RESTART_NODE02_KEYS = ['g', 'l', 'j', 'j', 'r'];
const MARK_TWO_AND_RESTART_KEYS = ['2', 'l', ' ', 'j', ' ', 'r'];

/** Opens a console that requires a reason, and presses these keys. `emittedEffects` omits planning effects. */
const consoleAfterKeys = (situation: Situation, ...keys: readonly string[]) => {
  const store = sampleStore(situation, { needsReason: true });
  const effects = withPlanner(store);
  for (const key of keys) press(store, [key]);
  const emittedEffects = (): readonly Effect[] => effects.filter(({ kind }) => !kind.startsWith('plan'));
  return { store, emittedEffects };
};

const noticeOf = (store: AppStore): string | undefined => store.getState().ui.notice?.text;
const reasonInputOf = (store: AppStore): unknown => store.getState().ui.dialog?.why;
const typeText = (store: AppStore, text: string): void => press(store, [...text]);

describe('a dialog that requires a reason', () => {
  it('a required reason is entered before the confirmation, and is passed on with the confirmed plan', () => {
    const { store, emittedEffects } = consoleAfterKeys('healthy', ...RESTART_KEYS);
    typeText(store, 'new yes man');
    press(store, ['enter']);
    expect(reasonInputOf(store)).toEqual({ text: 'new yes man', given: true });
    expect(emittedEffects()).toEqual([]);
    confirmDialog(store);
    expect(emittedEffects()).toMatchObject([{ kind: 'run-plan', reason: 'new yes man' }]);
    expect(store.getState().ui.dialog).toBeUndefined();
  });

  it('the reason prompt refuses Enter while the reason is blank, and treats y as text', () => {
    const { store, emittedEffects } = consoleAfterKeys('healthy', ...RESTART_KEYS, 'enter');
    expect(noticeOf(store)).toContain('a reason is required');
    typeText(store, '  ');
    press(store, ['enter']);
    expect(noticeOf(store)).toContain('a reason is required');
    press(store, ['y']);
    expect(reasonInputOf(store)).toEqual({ text: '  y', given: false });
    store.dispatch({ kind: 'command', command: 'confirm' });
    expect(emittedEffects()).toEqual([]);
  });

  it('a dialog is cancelled by Esc while the reason is typed, or by a second Enter after the reason is submitted', () => {
    const { store, emittedEffects } = consoleAfterKeys('healthy', ...RESTART_KEYS);
    typeText(store, 'because');
    press(store, ['enter']);
    press(store, ['enter']);
    expect(store.getState().ui.dialog).toBeUndefined();
    press(store, ['r']);
    typeText(store, 'because');
    press(store, ['esc']);
    expect(store.getState().ui.dialog).toBeUndefined();
    expect(emittedEffects()).toEqual([]);
  });

  it('when an action breaks a quorum, the dialog asks for the reason and then for the service name', () => {
    const { store, emittedEffects } = consoleAfterKeys('node-lost', ...RESTART_NODE01_KEYS);
    typeText(store, 'chainfire');
    press(store, ['enter']);
    press(store, ['enter']);
    expect(noticeOf(store)).toBe('type "chainfire" to continue');
    typeText(store, 'chainfire');
    press(store, ['enter']);
    expect(noticeOf(store)).toContain('Press Ctrl-Y to confirm');
    expect(emittedEffects()).toEqual([]);
    confirmDialog(store);
    expect(emittedEffects()).toMatchObject([{ kind: 'run-plan', reason: 'chainfire' }]);
  });

  it('a dialog is not confirmed by a Ctrl-Y that arrives in the same terminal read as the reason', () => {
    const { store, emittedEffects } = consoleAfterKeys('healthy', ...RESTART_KEYS);
    press(store, [...'why', 'enter', 'ctrl-y']);
    expect(reasonInputOf(store)).toEqual({ text: 'why', given: true });
    expect(emittedEffects()).toEqual([]);
  });

  it('the reason prompt accepts the first line of pasted text, without invisible characters, up to 200 characters', () => {
    const { store } = consoleAfterKeys('healthy', ...RESTART_KEYS);
    paste(store, 'new \u202e\u200bcert\u0007ificate\ny\n');
    expect(reasonInputOf(store)).toEqual({ text: 'new certificate', given: false });
    paste(store, 'x'.repeat(5000));
    expect(store.getState().ui.dialog?.why?.text).toHaveLength(200);
    press(store, ['ctrl-u']);
    press(store, ['a']);
    press(store, ['b']);
    press(store, ['backspace']);
    expect(reasonInputOf(store)).toEqual({ text: 'a', given: false });
  });

  it('an action on two marked targets asks for a single reason', () => {
    const { store, emittedEffects } = consoleAfterKeys('healthy', ...MARK_TWO_AND_RESTART_KEYS);
    typeText(store, 'both');
    press(store, ['enter']);
    confirmDialog(store);
    expect(emittedEffects()).toMatchObject([{ kind: 'run-plan', reason: 'both' }]);
  });

  it('the dialog of a refused action does not ask for a reason', () => {
    const { store } = consoleAfterKeys('node-lost', ...RESTART_NODE02_KEYS);
    expect(store.getState().ui.dialog).toBeDefined();
    expect(reasonInputOf(store)).toBeUndefined();
  });

  it('when reasons are required, a shell does not open until a reason is entered and confirmed', () => {
    const { store, emittedEffects } = consoleAfterKeys('healthy', '2', ...':shell', 'enter');
    store.dispatch({ kind: 'command', command: 'confirm' });
    expect(emittedEffects()).toEqual([]);
    press(store, ['enter']);
    expect(emittedEffects()).toEqual([]);
    expect(noticeOf(store)).toContain('a reason is required');
    typeText(store, ' look at the disk ');
    press(store, ['enter']);
    expect(emittedEffects()).toEqual([]);
    confirmDialog(store);
    expect(emittedEffects()).toEqual([{ kind: 'shell', node: 'node01', reason: 'look at the disk' }]);
    expect(store.getState().ui).toMatchObject({ dialog: undefined, isTerminalHandedOver: true });
  });
});

it('asks for no reason when none is required', () => {
  const store = sampleStore('healthy');
  const effects = withPlanner(store);
  for (const key of RESTART_KEYS) press(store, [key]);
  confirmDialog(store);
  expect(effects.at(-1)).not.toHaveProperty('reason');
  for (const key of ['2', ...':shell', 'enter']) press(store, [key]);
  confirmDialog(store);
  expect(effects.at(-1)).toEqual({ kind: 'shell', node: 'node01' });
});

describe('a refused dialog', () => {
  it('every cancel key closes the dialog of a refused plan, even if the plan would require a typed name', () => {
    for (const key of ['n', 'enter', 'q', 'esc']) {
      const store = sampleStore('node-lost');
      const effects = withPlanner(store);
      // A restart on all nodes breaks the quorum, and one node is unreachable.
      for (const chord of ['2', 'l', ' ', 'j', ' ', 'j', ' ', 'r']) press(store, [chord]);
      const { dialog } = store.getState().ui;
      if (dialog?.kind !== 'confirm') throw new Error('no dialog');
      expect(dialog.plan.confirmationText).toBeDefined();
      expect(dialog.plan.refusals.length).toBeGreaterThan(0);
      press(store, ['y']);
      expect(store.getState().ui.dialog).toBeDefined();
      press(store, [key]);
      expect(store.getState().ui.dialog, key).toBeUndefined();
      expect(effects.filter(({ kind }) => kind.startsWith('run'))).toEqual([]);
    }
  });
});

describe('the pages of a dialog', () => {
  it('turning the pages of a dialog keeps the partly typed reason or name', () => {
    const { store } = consoleAfterKeys('node-lost', ...RESTART_NODE01_KEYS);
    typeText(store, 'disk');
    press(store, ['down']);
    expect(store.getState().ui.dialog).toMatchObject({ page: 1, why: { text: 'disk' } });
    press(store, ['enter']);
    typeText(store, 'chain');
    press(store, ['down']);
    press(store, ['up']);
    press(store, ['up']);
    expect(store.getState().ui.dialog).toMatchObject({ page: 0, typed: 'chain' });
  });
});

describe('recent actions that arrive while a dialog is open', () => {
  it('recent actions that arrive while a dialog is open are added to the dialog without clearing the typed text', () => {
    const { store } = consoleAfterKeys('healthy', ...RESTART_KEYS, 'w', 'h', 'y');
    const { dialog } = store.getState().ui;
    if (dialog?.kind !== 'confirm') throw new Error('no dialog');
    store.dispatch({ kind: 'recent', plan: dialog.plan, recent: ['alice restarted it'] });
    expect(store.getState().ui.dialog).toEqual({ ...dialog, recent: ['alice restarted it'] });

    // A new version of the plan keeps its dialog.
    store.dispatch({ kind: 'recent', plan: { ...dialog.plan }, recent: ['bob restarted it'] });
    expect(store.getState().ui.dialog).toMatchObject({ recent: ['bob restarted it'] });
  });

  it('a list of recent actions is ignored if the dialog of its plan is not open', () => {
    const { store } = consoleAfterKeys('healthy', ...RESTART_KEYS);
    const before = store.getState().ui.dialog;
    if (before?.kind !== 'confirm') throw new Error('no dialog');
    const otherPlan = rolloutOfOne({ ...planInDialog(store), target: { kind: 'node', node: 'node01' } });
    store.dispatch({ kind: 'recent', plan: otherPlan, recent: ['alice restarted it'] });
    expect(store.getState().ui.dialog).toBe(before);
    press(store, ['esc']);
    store.dispatch({ kind: 'recent', plan: before.plan, recent: ['alice restarted it'] });
    expect(store.getState().ui.dialog).toBeUndefined();
  });
});
