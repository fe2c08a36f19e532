/**
 * Tests the rows, the folding and the cursor of the first-boot view (key 5). `watch(ms)` polls the simulated demo
 * cluster into the store until that simulated time.
 */

import { describe, expect, it } from 'vitest';
import { bootOf, unfoldedBoot } from '../../../src/state/boot.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import { resolveTarget } from '../../../src/state/resolve-target.ts';
import { rowText } from '../../../src/state/row-text.ts';
import { rowIds, selectedRow } from '../../../src/state/rows.ts';
import { topFrame } from '../../../src/state/state.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { watchBoot } from '../../helpers/boot-cluster.ts';
import { runScriptOn } from '../../unit/demo/shells.ts';

const openBootViewAt = (toMs: number, options: Parameters<typeof watchBoot>[0] = {}) => {
  const boot = watchBoot(options);
  boot.advanceTo(toMs);
  press(boot.store, ['5']);
  return boot;
};

const rows = (store: AppStore) => rowIds(store.getState(), topFrame(store.getState().ui));
const unfoldedNode = (store: AppStore) => unfoldedBoot(store.getState())?.node;

describe('the rows of the first-boot view', () => {
  it('the rows of the first-boot view list the nodes, and the steps of the node that delays the boot', () => {
    const { store } = openBootViewAt(26_000);
    expect(rows(store)).toEqual([
      'node:node01',
      'node:node02',
      'node:node03',
      'instance:chainfire@node03',
      'step:chainfire-cluster-join@node03',
      'instance:flaredb@node03',
      'step:flaredb-cluster-join@node03',
      'instance:iam@node03',
      'step:iam-initial-setup@node03',
      'step:cluster-health-check@node03',
    ]);
  });

  it('a node that the operator has unfolded in the first-boot view stays unfolded as the boot goes on', () => {
    const { store, advanceTo } = openBootViewAt(26_000);
    press(store, ['g', 'j', 'enter']);
    advanceTo(64_000);
    expect(unfoldedNode(store)).toBe('node02');
    press(store, ['enter']);
    expect(unfoldedNode(store)).toBeUndefined();
  });

  it('the cursor stays on the selected step when the boot finishes', () => {
    const { store, advanceTo } = openBootViewAt(26_000);
    press(store, ['G']);
    advanceTo(64_000);
    expect(bootOf(store.getState()).phase).toBe('ready');
    expect(selectedRow(store.getState())).toBe('step:cluster-health-check@node03');
  });

  it('with twelve nodes, the first-boot view folds eleven into one row, which Enter unfolds', () => {
    const { store } = openBootViewAt(6000, { nodes: 12 });
    const nodeRows = () => rows(store).filter((id) => id.startsWith('node:'));
    expect(rows(store).slice(0, 2)).toEqual([`node:${unfoldedNode(store)}`, 'boot-group:rest']);
    expect(nodeRows()).toHaveLength(1);
    press(store, ['j', 'enter']);
    expect(nodeRows()).toHaveLength(12);
  });

  it('the rows of the first-boot view do not change while the screen is paused', () => {
    const { store, advanceTo } = openBootViewAt(20_000);
    press(store, ['p']);
    const pausedProgress = bootOf(store.getState());
    advanceTo(30_000);
    expect(bootOf(store.getState())).toBe(pausedProgress);
    press(store, ['p']);
    expect(bootOf(store.getState()).done).toBeGreaterThan(pausedProgress.done);
  });

  it('a screen reader gets the boot progress of the selected node as one line of text', () => {
    const { store } = openBootViewAt(22_000);
    press(store, ['g', 'j', 'j']);
    expect(rowText(store.getState())).toMatch(
      /^node03 boot: 4 of 15 steps done, flaredb starting 0:0\d of about 0:15$/u,
    );
  });
});

describe('the cursor of the first-boot view', () => {
  const slowestNodeRow = (store: AppStore) => `node:${bootOf(store.getState()).heldBy?.node}`;

  it('the cursor of the first-boot view follows the node that delays the boot', () => {
    const { store, advanceTo } = openBootViewAt(6000, { nodes: 12 });
    const visitedRows = new Set<string>();
    for (let toMs = 8000; toMs <= 40_000 && visitedRows.size < 2; toMs += 2000) {
      advanceTo(toMs);
      expect(selectedRow(store.getState())).toBe(slowestNodeRow(store));
      visitedRows.add(slowestNodeRow(store));
    }
    expect(visitedRows.size).toBeGreaterThan(1);
  });

  it.each([':', 'enter'])(
    'after a key press, the cursor stays on its node even when another node begins to delay the boot (key: "%s")',
    (key) => {
      const { store, advanceTo } = openBootViewAt(6000, { nodes: 12 });
      const first = slowestNodeRow(store);
      press(store, [key]);
      for (let toMs = 8000; toMs <= 40_000 && slowestNodeRow(store) === first; toMs += 2000) advanceTo(toMs);
      expect(slowestNodeRow(store)).not.toBe(first);
      expect(selectedRow(store.getState())).toBe(first);
    },
  );
});

describe('the next-problem key in the first-boot view', () => {
  it('the next-problem key in the first-boot view selects the step that failed, even below a folded node', () => {
    const { store } = openBootViewAt(70_000, { scenario: 'join-failure' });
    press(store, ['n']);
    expect(selectedRow(store.getState())).toBe('step:flaredb-cluster-join@node03');
    press(store, ['n']);
    expect(selectedRow(store.getState())).toBe('step:flaredb-cluster-join@node03');
    expect(resolveTarget(store.getState(), 'rerun')).toEqual({
      targets: [expect.objectContaining({ kind: 'step' })],
    });
  });

  it('the next-problem key in the first-boot view selects a unit that fails to restart long after the boot', () => {
    const { world, store, advanceTo } = openBootViewAt(2000, { scenario: 'stuck-restart' });
    press(store, ['n']);
    expect(store.getState().ui.notice?.text).toBe('nothing is broken here');
    runScriptOn(world, 'node03', 'systemctl restart --no-block chainfire');
    advanceTo(world.nowMs + 15_000);
    press(store, ['G', 'n']);
    expect(selectedRow(store.getState())).toBe('instance:chainfire@node03');
  });

  it('the next-problem key in the first-boot view reports that nothing is broken during a boot without faults', () => {
    const { store } = openBootViewAt(20_000);
    press(store, ['n']);
    expect(store.getState().ui.notice?.text).toBe('nothing is broken here');
  });
});
