/**
 * Tests on which node the shell command opens, and when it is refused. The keys `j`, `k`, `l` and `n` move the
 * cursor, and `2` opens the nodes view.
 */

import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/state/effects.ts';
import { press, resolve } from '../../../src/state/keys/resolve.ts';
import { resolveShellNode } from '../../../src/state/resolve-target.ts';
import { confirmDialog } from '../../helpers/confirm-dialog.ts';
import { runPaletteCommand } from '../../helpers/keys.ts';
import { type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

const shellNodeAfter = (situation: Situation, ...chords: readonly string[]) => {
  const store = sampleStore(situation);
  for (const chord of chords) press(store, [chord]);
  return resolveShellNode(store.getState());
};

describe('a shell', () => {
  it('a shell opens on the node of the selected row', () => {
    expect(shellNodeAfter('healthy', 'l', 'l')).toEqual({ node: 'node01' });
    expect(shellNodeAfter('healthy', '2', 'j')).toEqual({ node: 'node02' });
    expect(shellNodeAfter('healthy', '2', 'j', 'l', 'enter')).toEqual({ node: 'node02' });
  });

  it('for a service with one degraded instance, a shell opens on the node of that instance', () => {
    expect(shellNodeAfter('degraded-dns', 'n')).toEqual({ node: 'node02' });
  });

  it('a shell is refused on a row that covers several nodes', () => {
    expect(shellNodeAfter('healthy')).toBe('this row has 3 nodes; choose one');
    expect(shellNodeAfter('healthy', 'k')).toBe('choose a node, or what is on it');
  });

  it('while a shell is open, the console ignores all keys', () => {
    const store = sampleStore('healthy');
    const effects: Effect[] = [];
    store.onEffect((effect) => effects.push(effect));
    press(store, ['2']);
    const connected = {
      kind: 'connection',
      node: 'node01',
      connection: { state: 'up', sinceMs: 0 },
    } as const;
    store.dispatch({ kind: 'observed', observations: [connected], nowMs: store.getState().nowMs });
    runPaletteCommand(store, 'shell');
    expect(effects).toEqual([]);
    confirmDialog(store);
    press(store, ['j', 'q', 'ctrl-c']);
    expect(effects).toEqual([{ kind: 'shell', node: 'node01' }]);
    expect(resolve(store.getState(), 'j')).toEqual({ kind: 'none' });
    store.dispatch({ kind: 'returned' });
    expect(resolve(store.getState(), 'j')).toMatchObject({ kind: 'command' });
  });

  it('a shell on a node whose ssh connection has failed is refused with the connection error', () => {
    const store = sampleStore('healthy');
    press(store, ['2']);
    const failure = { kind: 'refused', detail: 'Connection refused', remedy: '' } as const;
    const connection = { state: 'failed', sinceMs: 0, failure } as const;
    const observations = [{ kind: 'connection', node: 'node01', connection }] as const;
    store.dispatch({ kind: 'observed', observations, nowMs: store.getState().nowMs });
    runPaletteCommand(store, 'shell');
    expect(store.getState().ui.notice).toMatchObject({
      tone: 'refused',
      text: 'no shell on node01: Connection refused',
    });
  });
});
