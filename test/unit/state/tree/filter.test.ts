/** Tests the text filter of the tree and of the nodes view, including `@tag` terms. */

import { describe, expect, it } from 'vitest';
import { nodeRowsOf, treeRowsOf } from '../../../../src/state/rows.ts';
import { createAppStore } from '../../../../src/state/store.ts';
import { filterOf } from '../../../../src/state/tree/filter.ts';
import { sampleInventory, sampleStore } from '../../../helpers/sample-cluster.ts';

describe('a filter', () => {
  it('a filter requires every word to match, ignores case, and matches a tag by prefix', () => {
    expect(filterOf('  ')).toBeUndefined();
    expect(filterOf('chain DOWN')?.('chainfire node01 down')).toBe(true);
    expect(filterOf('chain down')?.('chainfire node01 ok')).toBe(false);
    expect(filterOf('@rack-r0 down')?.('node01 down', ['Rack-R07'])).toBe(true);
    expect(filterOf('@r07')?.('node01 down', ['rack-r07'])).toBe(false);
    expect(filterOf('rack')?.('node01 down', ['rack-r07'])).toBe(false);
    // In events, an @ also precedes the node name.
    expect(filterOf('@node02')?.('chainfire@node02 down')).toBe(true);
  });

  it('filtering the nodes view by a service name shows the nodes that run that service', () => {
    const { topology, options, mode } = sampleStore('healthy').getState();
    const baseInventory = sampleInventory(3);
    const inventory = {
      ...baseInventory,
      nodes: baseInventory.nodes.map((node) =>
        node.name === 'node02' ? node : { ...node, services: ['iam'] },
      ),
    };
    const store = createAppStore({ topology, inventory, options, mode, nowMs: 0, timeZone: 0 });
    store.dispatch({ kind: 'command', command: 'filter' });
    store.dispatch({ kind: 'text', text: 'flashdns' });
    expect(nodeRowsOf(store.getState()).map(({ id }) => id)).toEqual(['node:node02']);
  });

  it('a filter finds an instance by its service@node name', () => {
    const store = sampleStore('quorum-lost');
    store.dispatch({ kind: 'command', command: 'filter' });
    store.dispatch({ kind: 'text', text: 'chainfire@node02' });
    expect(
      treeRowsOf(store.getState()).flatMap((row) => (row.kind === 'instance' ? [row.instance.id] : [])),
    ).toEqual(['chainfire@node02']);
  });

  it('an @tag filter shows the nodes with that tag and their instances', () => {
    const { topology, options, mode } = sampleStore('healthy').getState();
    const baseInventory = sampleInventory(3);
    const inventory = {
      ...baseInventory,
      nodes: baseInventory.nodes.map((node) =>
        node.name === 'node02' ? { ...node, tags: ['storage'] } : node,
      ),
    };
    const store = createAppStore({ topology, inventory, options, mode, nowMs: 0, timeZone: 0 });
    store.dispatch({ kind: 'command', command: 'filter' });
    store.dispatch({ kind: 'text', text: '@stor' });
    expect(nodeRowsOf(store.getState()).map(({ id }) => id)).toEqual(['node:node02']);
    const instances = treeRowsOf(store.getState()).flatMap((row) =>
      row.kind === 'instance' ? [row.instance.node] : [],
    );
    expect(new Set(instances)).toEqual(new Set(['node02']));
    expect(instances).toHaveLength(topology.services.length);
  });
});
