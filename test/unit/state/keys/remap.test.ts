/** Tests key bindings from the configuration: how they take effect, how hints show them, and which are rejected. */

import { describe, expect, it } from 'vitest';
import {
  availability,
  BINDINGS,
  bindingsOf,
  keyLabel,
  withKeyLabels,
} from '../../../../src/state/keys/bindings.ts';
import { FORBIDDEN_CHORDS, readChord } from '../../../../src/state/keys/chords.ts';
import { isFixed, keyFaults, remappable, withKeys } from '../../../../src/state/keys/remap.ts';
import { press, resolve } from '../../../../src/state/keys/resolve.ts';
import { planInDialog, withPlanner } from '../../../helpers/planner.ts';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

const keyMap = (entries: Readonly<Record<string, readonly string[]>>) => new Map(Object.entries(entries));
const validationErrors = (entries: Readonly<Record<string, readonly string[]>>): readonly string[] =>
  keyFaults(BINDINGS, keyMap(entries)).map(({ command, message }) => `${command}: ${message}`);

const DOES_NOTHING = { kind: 'refused', reason: expect.stringContaining('does nothing') };

describe('a command with a configured key', () => {
  it('a remapped command responds to the configured key instead of its default key in every view', () => {
    const store = sampleStore('healthy', { keys: keyMap({ act: ['Z', 'ctrl-r'] }) });
    withPlanner(store);
    press(store, ['l', 'l', 'r']);
    expect(store.getState().ui.dialog).toBeUndefined();
    press(store, ['ctrl-r']);
    expect(planInDialog(store).verb).toBe('restart');
    press(store, ['esc']);
    press(store, ['2']);
    expect(resolve(store.getState(), 'Z')).not.toMatchObject(DOES_NOTHING);
    expect(resolve(store.getState(), 'r')).toMatchObject(DOES_NOTHING);
  });

  it('a placeholder such as {restart} in a text is replaced with the configured key of that command', () => {
    const { mode } = sampleStore('healthy', {
      keys: keyMap({ restart: ['Z'], start: [], unfold: ['right'] }),
    }).getState();
    expect(keyLabel({ mode }, 'restart')).toBe('Z');
    expect(keyLabel({ mode }, 'start')).toBe(':start');
    expect(withKeyLabels({ mode }, '{restart}, {start} and {stop} of {node01}; {unfold}')).toBe(
      'Z, :start and :stop of {node01}; →',
    );
  });

  it('a refusal that mentions a remapped command shows the configured key', () => {
    const state = sampleStore('healthy', { keys: keyMap({ unfold: ['tab'] }) }).getState();
    const [binding] = bindingsOf(state);
    if (binding === undefined) throw new Error('an empty table');
    const disabledBinding = { ...binding, enabled: () => 'this has 3 nodes: {unfold} shows them' };
    expect(availability(state, disabledBinding)).toBe('this has 3 nodes: tab shows them');
  });

  it('a command without a key is hinted by its palette name, such as ":logs", unless the palette has no key either', () => {
    const state = sampleStore('healthy', { keys: keyMap({ logs: [] }) }).getState();
    expect(resolve(state, 'L')).toMatchObject(DOES_NOTHING);
    expect(keyLabel(state, 'logs')).toBe(':logs');
    expect(keyLabel({ mode: { ...state.mode, keys: keyMap({ palette: [] }) } }, 'stop')).toBeUndefined();
  });

  it('a command without a default key can be given a key in the configuration', () => {
    const chordsOf = (entries: Readonly<Record<string, readonly string[]>>) =>
      withKeys(BINDINGS, keyMap(entries)).find(({ command }) => command === 'next-steps')?.chords;
    expect(chordsOf({ shell: ['Z'] })).toEqual([]);
    expect(chordsOf({ 'next-steps': ['Z'] })).toEqual(['Z']);
    expect(chordsOf({ 'next-steps': [] })).toEqual([]);
  });

  it('remapping every command does not change the fixed keys for confirming, cancelling, editing text and Ctrl-C', () => {
    const fixed = BINDINGS.filter(isFixed);
    const everyCommandRemapped = keyMap(
      Object.fromEntries(BINDINGS.map(({ command }) => [command, ['ctrl-x']])),
    );
    expect(withKeys(BINDINGS, everyCommandRemapped).filter(isFixed)).toEqual(fixed);
    expect(remappable(BINDINGS)).not.toContain('confirm');
    expect(remappable(BINDINGS)).not.toContain('cancel');
    expect(fixed.flatMap(({ chords }) => chords)).toContain('ctrl-c');
  });
});

describe('the check of configured keys', () => {
  it('key validation accepts the default keys', () => {
    const defaultKeys = Object.fromEntries(
      BINDINGS.filter((one) => !isFixed(one)).map((one) => [one.command, one.chords]),
    );
    expect(validationErrors(defaultKeys)).toEqual([]);
    expect(validationErrors({})).toEqual([]);
  });

  it('key validation refuses a key that another command already uses in the same view', () => {
    expect(validationErrors({ 'next-problem': ['k'] })).toEqual([
      'next-problem: k is the key of move-up, too, in logs, tree, nodes, units, first-boot',
    ]);
    expect(validationErrors({ pause: ['j'] })).toEqual([
      'pause: j is the key of move-down, too, in every view',
    ]);
  });

  it('key validation refuses a conflict between a global key and the key of a single view', () => {
    expect(validationErrors({ pause: ['v'] })).toEqual(['pause: v is the key of logs-level, too, in logs']);
    expect(validationErrors({ 'tree-mode': ['p'] })).toEqual([
      'tree-mode: p is the key of pause, too, in tree',
    ]);
  });

  it('key validation accepts a key that belongs to a different view, or whose default command was remapped or unbound', () => {
    expect(validationErrors({ differences: ['w'] })).toEqual([]);
    expect(validationErrors({ 'move-up': ['up'], 'next-problem': ['k'] })).toEqual([]);
    expect(validationErrors({ stop: [], 'next-problem': ['x'] })).toEqual([]);
  });

  it('key validation accepts an unused key for one command, but refuses the same key for two commands', () => {
    expect(validationErrors({ 'next-problem': ['f2'], pause: ['ctrl-u', 'f1'] })).toEqual([]);
    expect(validationErrors({ copy: ['f2'], pause: ['f2'] })).toHaveLength(1);
  });

  it('key validation refuses Ctrl-Y, the confirmation key, for a command that opens a confirmation', () => {
    for (const command of ['restart', 'stop', 'open', 'shell']) {
      expect(validationErrors({ [command]: ['ctrl-y'] }), command).toEqual([
        `${command}: Ctrl-Y answers the confirmation that ${command} asks: pressed twice, it would run`,
      ]);
    }
  });
});

describe('a key in the configuration', () => {
  it.each([
    ['j', 'j'],
    ['G', 'G'],
    ['!', '!'],
    ['é', 'é'],
    ['space', ' '],
    ['PgUp', 'pageup'],
    ['Enter', 'enter'],
    ['escape', 'esc'],
    ['Ctrl-X', 'ctrl-x'],
    ['alt-G', 'alt-G'],
  ])('a valid key name in the configuration is read as its chord: %s', (text, chord) => {
    expect(readChord(text)).toEqual({ ok: true, chord });
  });

  it.each([
    ...FORBIDDEN_CHORDS,
    'ctrl-c',
    'ctrl-z',
    'ctrl-m',
    'ctrl-i',
    'ctrl-h',
    'ctrl-j',
    'F5',
    'jj',
    '',
    'ctrl-',
    'ctrl-1',
    '\u0007',
    'none',
  ])('a reserved or malformed key name in the configuration is refused with a remedy: %j', (text) => {
    const result = readChord(text);
    expect(result.ok).toBe(false);
    expect('remedy' in result && result.remedy).toBeTruthy();
  });
});
