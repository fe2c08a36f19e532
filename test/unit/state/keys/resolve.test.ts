/**
 * Tests how key presses resolve to commands in views, filters and confirmations. The keys `l l r` select the first
 * instance and request its restart. The `quiet` event signals a pause in typing.
 */

import { describe, expect, it } from 'vitest';
import { rolloutOfOne } from '../../../../src/model/actions/rollouts.ts';
import type { Effect } from '../../../../src/state/effects.ts';
import { paste, press, resolve } from '../../../../src/state/keys/resolve.ts';
import { selectedRow } from '../../../../src/state/rows.ts';
import { confirmDialog } from '../../../helpers/confirm-dialog.ts';
import { runPaletteCommand } from '../../../helpers/keys.ts';
import { planInDialog, withPlanner } from '../../../helpers/planner.ts';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

const hasRunPlan = (effects: readonly Effect[]): boolean =>
  effects.some((effect) => effect.kind === 'run-plan');

describe('resolve', () => {
  it('the l key unfolds a row in the tree and nodes views, and is refused in the events view', () => {
    const store = sampleStore('healthy');
    expect(resolve(store.getState(), 'l')).toEqual({ kind: 'command', command: 'unfold' });
    press(store, ['2']);
    expect(resolve(store.getState(), 'l')).toEqual({ kind: 'command', command: 'unfold' });
    press(store, ['4']);
    expect(resolve(store.getState(), 'l')).toMatchObject({ reason: 'The key l does not work in this view.' });
  });

  it.each([
    ['x', 'x'],
    ['f1', 'F1'],
  ])('the unknown key %s gets an answer that names the help and the palette', (chord, label) => {
    expect(resolve(sampleStore('healthy').getState(), chord)).toMatchObject({
      kind: 'refused',
      reason: `The key ${label} does nothing. ? lists the keys, and : finds a command.`,
    });
  });

  it('a command that does not apply to the selected row is refused with a reason', () => {
    const store = sampleStore('healthy');
    runPaletteCommand(store, 'reset failed');
    expect(store.getState().ui.notice).toMatchObject({ tone: 'refused', text: 'nothing here has failed' });
  });

  it.each(['r', 'F', '!'])('the action key %s says that it does not work in the log view', (chord) => {
    const store = sampleStore('healthy');
    press(store, ['L']);
    press(store, [chord]);
    expect(store.getState().ui.notice?.text).toBe(`The key ${chord} does not work in this view.`);
    expect(store.getState().ui.ignored).toBe(chord === '!' ? 'text' : undefined);
  });

  it('a command line that is typed after a refused ! does not act as keys, such as q', () => {
    const store = sampleStore('healthy');
    press(store, ['/', ...'nothing', 'enter', '!']);
    expect(store.getState().ui.notice).toMatchObject({ text: 'select a node or a service first' });
    expect(resolve(store.getState(), 'q')).toEqual({ kind: 'none' });
    store.dispatch({ kind: 'quiet' });
    expect(resolve(store.getState(), 'q')).toEqual({ kind: 'command', command: 'close' });
  });

  it('while an action runs, q is refused but Ctrl-C quits', () => {
    const store = sampleStore('healthy');
    withPlanner(store);
    press(store, ['l', 'l', 'r']);
    const plan = planInDialog(store);
    press(store, ['esc']);
    const action = { id: '1', plan, phase: 'running', startedAtMs: 0, message: 'runs' } as const;
    store.dispatch({ kind: 'action', action });
    expect(resolve(store.getState(), 'q')).toMatchObject({
      kind: 'refused',
      reason: 'restart chainfire@node01 is still running; Ctrl-C quits anyway',
    });
    expect(resolve(store.getState(), 'ctrl-c')).toEqual({ kind: 'command', command: 'quit' });
    store.dispatch({ kind: 'action', action: { ...action, phase: 'done', outcome: 'succeeded' } });
    expect(resolve(store.getState(), 'q')).toEqual({ kind: 'command', command: 'close' });
  });

  it('pressing q on a page returns to the previous view', () => {
    const store = sampleStore('healthy');
    press(store, ['enter', '?', 'q']);
    expect(store.getState().ui.stack.map((frame) => frame.view)).toEqual(['tree', 'detail']);
    press(store, ['q']);
    expect(store.getState().ui.stack).toHaveLength(1);
  });

  it('read-only mode refuses the restart key, but lets Enter open a detail page', () => {
    const store = sampleStore('healthy', { readOnly: true });
    const effects = withPlanner(store);
    press(store, ['l', 'l', 'r']);
    expect(effects).toEqual([]);
    expect(store.getState().ui.notice?.text).toContain('read-only');
    press(store, ['enter']);
    expect(store.getState().ui.stack.at(-1)?.view).toBe('detail');
  });

  it('keys pressed while the filter is being edited are typed as text instead of running commands', () => {
    const store = sampleStore('healthy');
    press(store, ['/', 'q', 'r', '!']);
    expect(store.getState().ui.filter).toEqual({ text: 'qr!', editing: true });
    press(store, ['backspace', 'enter']);
    expect(store.getState().ui.filter).toEqual({ text: 'qr', editing: false });
    expect(resolve(store.getState(), 'q')).toEqual({ kind: 'command', command: 'close' });
  });
});

describe('the confirmation', () => {
  /** Opens the confirmation for a restart of chainfire on node01. */
  const openConfirmation = (situation: 'healthy' | 'node-lost') => {
    const store = sampleStore(situation);
    const effects = withPlanner(store);
    press(store, ['g', 'l', 'l']);
    press(store, ['r']);
    expect(planInDialog(store).target).toEqual({
      kind: 'instance',
      service: 'chainfire',
      node: 'node01',
    });
    return { store, effects };
  };

  it.each(['enter', 'esc', 'n', 'q'])(
    'a cancel key (%s) closes a confirmation without running the action',
    (chord) => {
      const { store, effects } = openConfirmation('healthy');
      press(store, [chord]);
      expect(store.getState().ui.dialog).toBeUndefined();
      expect(hasRunPlan(effects)).toBe(false);
    },
  );

  it('Ctrl-Y is refused as too early right after a confirmation opens, and runs the action after a pause in typing', () => {
    const { store, effects } = openConfirmation('healthy');
    press(store, ['ctrl-y']);
    expect(store.getState().ui.notice?.text).toContain('too early');
    expect(hasRunPlan(effects)).toBe(false);
    store.dispatch({ kind: 'quiet' });
    press(store, ['ctrl-y']);
    expect(store.getState().ui.dialog).toBeUndefined();
    expect(hasRunPlan(effects)).toBe(true);
  });

  it('a confirmation ignores a Ctrl-Y that arrives together with other keys', () => {
    const { store, effects } = openConfirmation('healthy');
    store.dispatch({ kind: 'quiet' });
    press(store, ['down', 'ctrl-y']);
    expect(hasRunPlan(effects)).toBe(false);
    expect(store.getState().ui.notice?.text).toContain('other keys arrived with Ctrl-Y');
  });

  it('a confirmation stays open after y, with the notice "Press Ctrl-Y to confirm"', () => {
    const { store, effects } = openConfirmation('healthy');
    store.dispatch({ kind: 'quiet' });
    press(store, ['y']);
    expect(store.getState().ui.notice?.text).toContain('Press Ctrl-Y to confirm');
    expect(store.getState().ui.dialog).toBeDefined();
    expect(hasRunPlan(effects)).toBe(false);
  });

  it.each(['j', 'r', '?', '1', ' ', 'left', 'ctrl-l'])(
    'a confirmation is cancelled with a notice by the unrelated key %j',
    (chord) => {
      const { store, effects } = openConfirmation('healthy');
      press(store, [chord]);
      expect(store.getState().ui).toMatchObject({
        dialog: undefined,
        notice: { text: expect.stringContaining('Nothing was run') },
      });
      expect(hasRunPlan(effects)).toBe(false);
    },
  );

  it('the scroll keys leave a confirmation open', () => {
    const { store } = openConfirmation('healthy');
    for (const chord of ['down', 'pagedown', 'up', 'pageup']) press(store, [chord]);
    expect(store.getState().ui.dialog).toMatchObject({ page: 0 });
  });

  it('a reopened confirmation does not accept Ctrl-Y without a new pause in typing', () => {
    const { store, effects } = openConfirmation('healthy');
    store.dispatch({ kind: 'quiet' });
    const { dialog } = store.getState().ui;
    if (dialog?.kind !== 'confirm') throw new Error('no dialog');
    press(store, ['esc']);
    press(store, ['r']);
    press(store, ['ctrl-y']);
    expect(hasRunPlan(effects)).toBe(false);
  });

  it('a Ctrl-Y in the same read as the key that opens a confirmation does not run the action', () => {
    const store = sampleStore('healthy');
    const effects = withPlanner(store);
    press(store, ['l', 'l', 'r', 'ctrl-y', 'ctrl-y']);
    expect(store.getState().ui.dialog).toBeDefined();
    expect(hasRunPlan(effects)).toBe(false);
  });

  it('a confirmation requires the name of the service if the action would break the quorum', () => {
    const { store, effects } = openConfirmation('node-lost');
    confirmDialog(store);
    press(store, ['y']);
    press(store, ['enter']);
    expect(hasRunPlan(effects)).toBe(false);
    expect(store.getState().ui.notice?.text).toContain('type "chainfire"');
    press(store, ['ctrl-u']);
    press(store, [...'chainfire', 'enter']);
    expect(hasRunPlan(effects)).toBe(false);
    confirmDialog(store);
    expect(hasRunPlan(effects)).toBe(true);
  });

  it.each([['alt-j'], ['esc', 'enter'], ['esc', ' ']])(
    'a confirmation is closed by Esc even if another key follows at once: %j %j',
    (...chords) => {
      const { store, effects } = openConfirmation('node-lost');
      press(store, [...'chainfire']);
      press(store, chords);
      expect(store.getState().ui.dialog).toBeUndefined();
      expect(hasRunPlan(effects)).toBe(false);
    },
  );

  it('pressing y in the dialog of a refused plan shows the refusal and runs nothing', () => {
    const store = sampleStore('healthy');
    const effects = withPlanner(store);
    press(store, ['l', 'l']);
    press(store, ['r']);
    const plan = planInDialog(store);
    press(store, ['esc']);
    store.dispatch({
      kind: 'planned',
      plan: rolloutOfOne({ ...plan, refusals: ['node01 does not answer'] }),
    });
    press(store, ['y']);
    expect(hasRunPlan(effects)).toBe(false);
    expect(store.getState().ui.notice?.text).toContain('node01 does not answer');
  });

  it('an open confirmation keeps the same plan after ten minutes', () => {
    const { store } = openConfirmation('healthy');
    const plan = planInDialog(store);
    store.dispatch({ kind: 'tick', nowMs: store.getState().nowMs + 600_000 });
    expect(planInDialog(store)).toBe(plan);
  });
});

describe('a repeated cancel key after a confirmation has closed', () => {
  const cancelConfirmationWith = (chord: string) => {
    const store = sampleStore('degraded-dns');
    withPlanner(store);
    press(store, ['g', 'l', 'l']);
    press(store, ['r']);
    const row = selectedRow(store.getState());
    press(store, [chord]);
    return { store, row };
  };

  it.each(['n', 'enter', 'q'])(
    'after a key (%s) cancels a confirmation, further cancel keys are ignored until a pause in typing',
    (chord) => {
      const { store, row } = cancelConfirmationWith(chord);
      for (const repeatedChord of [chord, 'n', 'n']) press(store, [repeatedChord]);
      expect(selectedRow(store.getState())).toBe(row);
      expect(store.getState().ui.stack).toHaveLength(1);
      expect(store.getState().ui.notice?.text).toContain('The confirmation is closed');
      press(store, ['r']);
      expect(planInDialog(store).target).toMatchObject({ service: 'chainfire' });
      press(store, ['n']);
      store.dispatch({ kind: 'quiet' });
      press(store, ['n']);
      expect(selectedRow(store.getState())).not.toBe(row);
    },
  );

  it('after n cancels a confirmation and the cursor is moved, the next n jumps to a problem', () => {
    const { store, row } = cancelConfirmationWith('n');
    press(store, ['j']);
    press(store, ['k']);
    expect(selectedRow(store.getState())).toBe(row);
    press(store, ['n']);
    expect(selectedRow(store.getState())).not.toBe(row);
  });
});

describe('Esc and a key right after it', () => {
  it('when Esc and / arrive together, Esc closes the dialog and / opens the filter', () => {
    const store = sampleStore('healthy');
    const effects = withPlanner(store);
    press(store, ['l', 'l']);
    press(store, ['r']);
    press(store, ['alt-/', ...'recovery', 'enter']);
    expect(store.getState().ui).toMatchObject({
      dialog: undefined,
      filter: { text: 'recovery', editing: false },
    });
    expect(effects.map(({ kind }) => kind)).toEqual(['plan']);
  });

  it('Esc and a key that arrive together are handled as one Alt chord if a command is bound to that chord', () => {
    const keys = new Map([['view-nodes', ['alt-/']]]);
    const store = sampleStore('healthy', { keys });
    press(store, ['alt-/']);
    expect(store.getState().ui.stack.at(-1)?.view).toBe('nodes');
  });
});

describe('keys typed just after a foreground program has ended unexpectedly', () => {
  it('after a foreground program ends unexpectedly, keys are ignored until a pause in typing', () => {
    const store = sampleStore('healthy');
    store.dispatch({ kind: 'returned', isSudden: true });
    const before = store.getState();
    for (const chord of [...'systemctl', 'enter', 'ctrl-c', 'down']) press(store, [chord]);
    expect(store.getState()).toBe(before);
    store.dispatch({ kind: 'quiet' });
    press(store, ['?']);
    expect(store.getState().ui.stack.at(-1)?.view).toBe('help');
  });
});

describe('a paste', () => {
  it('pasted text is ignored while no text input is open', () => {
    const store = sampleStore('healthy');
    const before = store.getState();
    paste(store, 'rm -rf /\ny\n');
    expect(store.getState()).toBe(before);
  });

  it('pasting into the filter inserts the first line, without control characters', () => {
    const store = sampleStore('healthy');
    press(store, ['/']);
    paste(store, 'chain\u001b[31mfire\u0007\nsecond line');
    expect(store.getState().ui.filter.text).toBe('chain[31mfire');
  });
});
