/** Tests the command palette, which `:` opens: its entries, its fuzzy search, and what Enter runs. */

import { describe, expect, it } from 'vitest';
import { bindingLabel, liveBindings } from '../../../../src/state/keys/bindings.ts';
import { paletteHits, paletteIndex } from '../../../../src/state/keys/palette.ts';
import { paste, press } from '../../../../src/state/keys/resolve.ts';
import { rowVerb } from '../../../../src/state/resolve-target.ts';
import { selectedRow } from '../../../../src/state/rows.ts';
import { topFrame } from '../../../../src/state/state.ts';
import type { AppStore } from '../../../../src/state/store.ts';
import { watchBoot } from '../../../helpers/boot-cluster.ts';
import { planInDialog, withPlanner } from '../../../helpers/planner.ts';
import { type Situation, sampleStore } from '../../../helpers/sample-cluster.ts';

/** Presses these keys in a sample store, and then opens the palette. */
const openPalette = (situation: Situation, keys: readonly string[] = [], mode = {}) => {
  const store = sampleStore(situation, mode);
  const effects = withPlanner(store);
  for (const key of keys) press(store, [key]);
  press(store, [':']);
  return { store, effects };
};
const typeText = (store: AppStore, text: string): void => press(store, [...text]);
const entryTexts = ({ getState }: AppStore): readonly string[] =>
  paletteHits(getState()).map(({ item }) => item.text);
const findEntry = (store: AppStore, name: string) =>
  paletteHits(store.getState()).find(({ item }) => item.text === name)?.item;
const isOpen = (store: AppStore): boolean => store.getState().ui.palette !== undefined;

/** The keys that select chainfire on node02. */
const SELECT_NODE02 = ['l', 'j', 'j'];

describe('the command palette', () => {
  it.each(['updates', 'disk usage'])('runs ":%s" on real nodes, but not in the demo', (command) => {
    const opensPage = (source: 'live' | 'demo'): boolean => {
      const { store } = openPalette('healthy', [], { source });
      typeText(store, command);
      press(store, ['enter']);
      return store.getState().remotePage !== undefined;
    };
    expect([opensPage('live'), opensPage('demo')]).toEqual([true, false]);
  });

  it.each([
    ['top', 'units (top)'],
    ['ssh', 'shell on node02 (ssh)'],
    ['reboot', 'reboot node02'],
  ])(
    'a palette query ("%s") lists the intended command ("%s") first, and no stop command',
    (query, firstEntry) => {
      const { store } = openPalette('healthy', SELECT_NODE02);
      typeText(store, query);
      expect(entryTexts(store)[0]).toBe(firstEntry);
      expect(entryTexts(store).filter((text) => text.startsWith('stop'))).toEqual([]);
    },
  );

  it('the palette lists each command with its target and its key', () => {
    const { store } = openPalette('healthy', SELECT_NODE02);
    expect(findEntry(store, 'restart chainfire on node02')?.chord).toBe('r');
    expect(findEntry(store, 'logs of chainfire on node02')?.chord).toBe('L');
    expect(findEntry(store, 'shell on node02 (ssh)')).toMatchObject({ chord: undefined });
    expect(entryTexts(store)).toContain('flashdns');
    expect(entryTexts(store)).toContain('flaredb-cluster-join on node03');
  });

  it('the palette lists unavailable commands last', () => {
    const availability = paletteHits(openPalette('healthy').store.getState()).map(
      ({ item }) => item.available() === true,
    );
    expect(availability.indexOf(false)).toBe(availability.lastIndexOf(true) + 1);
  });

  it.each([[SELECT_NODE02], [['2']], [['L']]])(
    'typing the hinted name of a command without a key lists that command first in the palette (view opened with %j)',
    (keys) => {
      const { store } = openPalette('healthy', keys);
      press(store, ['esc']);
      const state = store.getState();
      const keyless = liveBindings(state).filter(({ chords }) => chords.length === 0);
      expect(keyless.length).toBeGreaterThan(5);
      for (const binding of keyless) {
        typeText(store, bindingLabel(state, binding) ?? '');
        expect(paletteHits(store.getState())[0]?.item.choice).toEqual({
          kind: 'command',
          // The entry of the key r stands for the verb that it would run.
          command: binding.command === rowVerb(state) ? 'act' : binding.command,
        });
        press(store, ['esc']);
      }
    },
  );

  it('the word "rerun" finds each boot step, whichever row is selected', () => {
    const { store } = openPalette('healthy', SELECT_NODE02);
    typeText(store, 'rerun flaredb-cluster-join node03');
    expect(paletteHits(store.getState())[0]?.item).toMatchObject({
      text: 'rerun flaredb-cluster-join on node03',
      choice: { command: 'act', on: 'step:flaredb-cluster-join@node03' },
    });
  });

  it('the palette leaves out cursor movement commands', () => {
    const commands = paletteHits(openPalette('healthy', ['4']).store.getState()).map(
      ({ item }) => item.choice,
    );
    expect(commands).toContainEqual({ kind: 'command', command: 'pause' });
    expect(commands).not.toContainEqual({ kind: 'command', command: 'page-down' });
  });

  it.each(['open', 'back', 'close', 'fold', 'unfold', 'next-problem', 'page-down', 'view-nodes'])(
    'the palette omits a navigation command unless the keys of that command are unbound: %s',
    (command) => {
      const choices = (mode = {}) =>
        paletteHits(openPalette('healthy', [], mode).store.getState()).map(({ item }) => item.choice);
      expect(choices()).not.toContainEqual({ kind: 'command', command });
      expect(choices({ keys: new Map([[command, []]]) })).toContainEqual({ kind: 'command', command });
    },
  );

  it('the palette names the number of nodes or marked rows that a command is for', () => {
    const { store } = openPalette('healthy', ['j']);
    expect(entryTexts(store)).toContain('restart flaredb on 3 nodes');
    press(store, ['esc']);
    press(store, [' ', ':']);
    expect(entryTexts(store)).toContain('restart 3 marked');
  });

  it('the palette refuses a command that does not apply, shows the reason and stays open', () => {
    const { store } = openPalette('healthy', SELECT_NODE02);
    typeText(store, 'start chain n2');
    const start = findEntry(store, 'start chainfire on node02');
    expect(start?.available()).toBe('it is not down');
    press(store, ['ctrl-u']);
    typeText(store, 'reset failed');
    press(store, ['enter']);
    expect(isOpen(store)).toBe(true);
    expect(store.getState().ui.notice).toMatchObject({ tone: 'refused', text: 'it has not failed' });
    // The notice disappears with the next letter.
    typeText(store, ' ');
    expect(store.getState().ui.notice).toBeUndefined();
  });

  it('a restart from the palette opens the same confirmation as the r key', () => {
    const keyDrivenStore = sampleStore('healthy');
    withPlanner(keyDrivenStore);
    for (const key of [...SELECT_NODE02, 'r']) press(keyDrivenStore, [key]);
    const { store } = openPalette('healthy', SELECT_NODE02);
    typeText(store, 'rest chain n2');
    expect(entryTexts(store)[0]).toBe('restart chainfire on node02');
    press(store, ['enter']);
    expect(isOpen(store)).toBe(false);
    expect(planInDialog(store)).toEqual(planInDialog(keyDrivenStore));
    expect(store.getState().ui.stack).toEqual(keyDrivenStore.getState().ui.stack);
  });

  it('the palette plans an action for a row that is not selected, and keeps the selection', () => {
    const { store, effects } = openPalette('quorum-lost', ['G']);
    const row = selectedRow(store.getState());
    typeText(store, 'rest chain n2');
    press(store, ['enter']);
    expect(planInDialog(store).target).toEqual({ kind: 'instance', service: 'chainfire', node: 'node02' });
    press(store, ['esc']);
    expect(selectedRow(store.getState())).toBe(row);
    expect(topFrame(store.getState().ui).view).toBe('tree');
    expect(effects.map(({ kind }) => kind)).toEqual(['plan']);
  });

  it('the palette opens the logs of a row that is not selected, and Esc goes back', () => {
    const { store } = openPalette('quorum-lost', ['2']);
    typeText(store, 'logs iam n3');
    press(store, ['enter']);
    expect(store.getState().logs?.subject.title).toBe('iam on node03');
    expect(store.getState().ui.stack.map(({ view }) => view)).toEqual(['tree', 'nodes', 'logs']);
    press(store, [':']);
    typeText(store, 'logs iam n1');
    press(store, ['enter']);
    expect(store.getState().logs?.subject.title).toBe('iam on node01');
    expect(store.getState().ui.stack.map(({ view }) => view)).toEqual(['tree', 'nodes', 'logs']);
    press(store, ['esc']);
    expect(store.getState().logs).toBeUndefined();
  });

  it('the palette refuses actions and shells in read-only mode, on any row', () => {
    const { store, effects } = openPalette('quorum-lost', [], { readOnly: true });
    for (const query of ['restart chain n2', 'restart iam n1', 'shell n1', 'bring up n1', 'stop iam n2']) {
      typeText(store, query);
      press(store, ['enter']);
      expect(store.getState().ui.notice?.text).toBe('read-only: nothing can be changed from here');
      expect(isOpen(store)).toBe(true);
      press(store, ['ctrl-u']);
    }
    expect(effects).toEqual([]);
    expect(store.getState().ui).toMatchObject({ dialog: undefined, isTerminalHandedOver: false });
  });

  it.each([
    ['fiberlb', 'tree', 'service:fiberlb'],
    ['fiberlb n3', 'tree', 'instance:fiberlb@node03'],
    ['node02', 'nodes', 'node:node02'],
    ['flaredb-cluster-join n2', 'first-boot', 'step:flaredb-cluster-join@node02'],
    ['impact', 'impact', undefined],
  ])(
    'Enter in the palette jumps to the matching row or view, even while a filter hides all rows: %s',
    (query, view, row) => {
      // A filter that hides the row must not prevent the jump.
      const { store } = openPalette('starting', ['/', 'zebra', 'enter']);
      typeText(store, query);
      press(store, ['enter']);
      expect(topFrame(store.getState().ui).view).toBe(view);
      expect(selectedRow(store.getState())).toBe(row);
      expect(isOpen(store)).toBe(false);
    },
  );

  it('the palette jumps to the row of a boot step even if the boot finished long ago', () => {
    const { store, advanceTo } = watchBoot({ scenario: 'steady' });
    advanceTo(2000);
    press(store, [':']);
    typeText(store, 'flaredb-cluster-join n2');
    press(store, ['enter']);
    expect(selectedRow(store.getState())).toBe('step:flaredb-cluster-join@node02');
  });

  it('the arrow keys move the palette selection, and typing a letter selects the first entry again', () => {
    const { store } = openPalette('healthy');
    press(store, ['down', 'ctrl-n', 'up', 'down']);
    expect(paletteIndex(store.getState())).toBe(2);
    typeText(store, 'i');
    expect(paletteIndex(store.getState())).toBe(0);
    for (let times = 0; times < paletteHits(store.getState()).length; times += 1) press(store, ['down']);
    expect(paletteIndex(store.getState())).toBe(paletteHits(store.getState()).length - 1);
    press(store, ['esc']);
    expect(isOpen(store)).toBe(false);
  });

  it('a query without a verb goes to the place, even if a command for the selected row names it', () => {
    const { store } = openPalette('healthy', SELECT_NODE02);
    typeText(store, 'chainfire node02');
    expect(entryTexts(store)[0]).toBe('chainfire on node02');
    expect(entryTexts(store)).toContain('restart chainfire on node02');
  });

  it('the palette keeps its entries in the same order while time passes', () => {
    const { store } = openPalette('quorum-lost', SELECT_NODE02);
    typeText(store, 'node');
    const before = entryTexts(store);
    store.dispatch({ kind: 'tick', nowMs: store.getState().nowMs + 1000 });
    expect(entryTexts(store)).toEqual(before);
  });

  it('the palette shows the configured key of a command, and finds commands without a key', () => {
    const keys = new Map([
      ['restart', ['F']],
      ['pause', []],
    ]);
    const { store } = openPalette('healthy', SELECT_NODE02, { keys });
    expect(findEntry(store, 'restart chainfire on node02')?.chord).toBe('F');
    expect(findEntry(store, 'pause')?.chord).toBeUndefined();
    typeText(store, 'rest iam n1');
    expect(findEntry(store, 'restart iam on node01')?.chord).toBe('F');
    press(store, ['ctrl-u']);
    typeText(store, 'pause');
    press(store, ['enter']);
    expect(store.getState().pausedData).toBeDefined();
  });

  it('the palette shows a notice and stays open when nothing matches', () => {
    const { store } = openPalette('healthy');
    typeText(store, 'zebra');
    press(store, ['enter']);
    expect(store.getState().ui.notice?.text).toMatch(/^Nothing matches/);
    expect(isOpen(store)).toBe(true);
  });
});

describe('fast or pasted input', () => {
  it('when a palette query, Enter and another key arrive in one read, both the command and that key take effect', () => {
    const store = sampleStore('healthy');
    press(store, [...':impact', 'enter', '?']);
    expect(store.getState().ui.stack.map(({ view }) => view)).toEqual(['tree', 'impact', 'help']);
  });

  it('when a palette command opens a confirmation, the remaining keys of the same read are discarded', () => {
    const store = sampleStore('healthy');
    const effects = withPlanner(store);
    press(store, [...':restart iam n2', 'enter', 'ctrl-y', 'q']);
    expect(effects.map(({ kind }) => kind)).toEqual(['plan']);
    expect(store.getState().ui.dialog).toMatchObject({ kind: 'confirm' });
  });

  it('text pasted into the palette is reduced to one line of at most 80 visible characters', () => {
    const { store } = openPalette('healthy');
    paste(store, 'quit\u202e\u200b\u001b]52;c;x\u0007\r\ny\n');
    expect(store.getState().ui.palette?.text).toBe('quit]52;c;x');
    expect(isOpen(store)).toBe(true);
    paste(store, 'x'.repeat(100_000));
    expect(store.getState().ui.palette?.text).toHaveLength(80);
  });
});
