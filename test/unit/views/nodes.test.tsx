/** Tests the nodes view: the rows of healthy and failed nodes, and how a large cluster is folded into groups. */

import { describe, expect, it } from 'vitest';
import { press } from '../../../src/state/keys/resolve.ts';
import { goTo } from '../../../src/state/palette.ts';
import { markedTargets } from '../../../src/state/resolve-target.ts';
import { rowText } from '../../../src/state/row-text.ts';
import { nodeRowsOf, selectedSubject } from '../../../src/state/rows.ts';
import type { AppState } from '../../../src/state/state.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { NodesView } from '../../../src/views/nodes/nodes-view.tsx';
import { openScreen } from '../../helpers/frame.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { NOW_MS, type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

const GREEN = 0x009e73;

const openNodesView = (situation: Situation, ...keys: readonly string[]): AppStore => {
  const store = sampleStore(situation);
  press(store, ['2', ...keys]);
  return store;
};
const renderNodes = (store: AppStore): string =>
  textOf(<NodesView />, store.getState(), { columns: 120, rows: 30 });
const rowNames = (state: AppState): readonly string[] =>
  nodeRowsOf(state).map((row) => (row.kind === 'group' ? row.name : row.id.replace('node:', '')));

describe('the row of a node', () => {
  it('the row of a healthy node shows no latency', () => {
    const text = renderNodes(openNodesView('healthy'));
    expect(text).toMatch(/node02 ● ok +ssh up +chainfire +flaredb +iam /u);
    expect(text).not.toMatch(/\d ms/u);
  });

  it('the row of a dead node has the failure colour, and the row of a healthy node is green', async () => {
    const screen = await openScreen(openNodesView('node-lost'), 80, 24);
    expect(screen.text()).toMatch(/node02 ✖ no reply ssh fails ✖ chainfire +✖ flaredb .*\+\d\n/u);
    expect(screen.find('✖ chainfire').color).toBe(screen.find('✖ no reply').color);
    expect(screen.find('✖ chainfire').color).not.toBe(screen.find('NODE').color);
    const node03Line = screen.lines().findIndex((line) => line.startsWith(' node03'));
    expect(screen.cell(node03Line, 8)).toMatchObject({ text: '●', color: GREEN });
    screen.close();
  });

  it('the row of a dead node does not show the memory usage that it last reported', () => {
    const store = openNodesView('node-lost');
    const host = { atMs: NOW_MS - 30_000, fileSystems: [], memoryKib: { total: 1000, available: 630 } };
    const observations = ['node01', 'node02'].map((node) => ({ kind: 'host', node, host }) as const);
    store.dispatch({ kind: 'observed', observations, nowMs: NOW_MS });
    const rows = renderNodes(store).split('\n');
    const rowOf = (node: string) => rows.find((row) => row.slice(1).startsWith(node));
    expect(rowOf('node01')).toContain('37');
    expect(rowOf('node02')).not.toContain('37');
  });

  it('a node that has not answered yet is shown as unknown, not as failed', () => {
    expect(renderNodes(openNodesView('unseen'))).toMatch(/node02 \? unknown/u);
    expect(renderNodes(openNodesView('unseen'))).not.toContain('✖');
  });
});

describe('the nodes view of a large cluster', () => {
  it('the nodes view of a large cluster lists unhealthy nodes first as ranges, and all healthy nodes in one row', () => {
    const store = openNodesView('two-hundred-nodes');
    expect(rowNames(store.getState())).toEqual(['node[062-065]', '196 others']);
    expect(rowText(store.getState())).toMatch(/^node\[062-065\] degraded flashdns/u);
  });

  it('a group of nodes can be unfolded and folded, but an action on the group row is refused', () => {
    const store = openNodesView('two-hundred-nodes', 'r');
    expect(store.getState().ui.notice?.text).toContain('choose one node');
    press(store, ['enter']);
    expect(rowNames(store.getState())).toEqual([
      'node[062-065]',
      'node062',
      'node063',
      'node064',
      'node065',
      '196 others',
    ]);
    press(store, ['h', 'j', 'l']);
    expect(rowNames(store.getState())).toHaveLength(198);
  });

  it('a single node in a group can be marked, and the folded group shows the mark', () => {
    const store = openNodesView('forty-nodes', 'enter', 'j', 'j', ' ');
    expect(selectedSubject(store.getState())).toBe('node:node23');
    expect(new Set(markedTargets(store.getState()).map(({ node }) => node))).toEqual(new Set(['node23']));
    press(store, ['g', 'enter']);
    expect(renderNodes(store)).toMatch(/▸ ✖◆ node\[07,23\]/u);
  });

  it('a filter or a jump reveals and selects a node inside a folded group', () => {
    const store = openNodesView('two-hundred-nodes');
    const afterJump = goTo(store.getState(), 'node:node118');
    expect(rowNames(afterJump)).toEqual(['node[062-065]', '196 others', 'node118']);
    expect(selectedSubject(afterJump)).toBe('node:node118');
    press(store, ['/', ...'node118', 'enter']);
    expect(selectedSubject(store.getState())).toBe('node:node118');
  });

  it('when the selected node of a large cluster recovers, the node keeps its own row and the cursor', () => {
    const state = openNodesView('forty-nodes', 'enter', 'j').getState();
    const healthy = state.cluster.nodes.get('node08');
    if (healthy === undefined) throw new Error('no such node');
    const nodes = new Map(state.cluster.nodes).set('node07', { ...healthy, name: 'node07' });
    const instances = new Map([...state.cluster.instances].filter(([, { node }]) => node !== 'node07'));
    const recovered = { ...state, cluster: { ...state.cluster, nodes, instances } };
    expect(rowNames(recovered)).toEqual(['node23', '39 others', 'node07']);
    expect(selectedSubject(recovered)).toBe('node:node07');
  });
});
