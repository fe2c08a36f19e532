/**
 * Tests `resolveTarget`, which chooses the targets of a verb from the selected row. The keys move the cursor: `j`
 * and `k` down and up, `l` into a row, `n` to the next problem, and `2` to the nodes view.
 */

import { describe, expect, it } from 'vitest';
import { press } from '../../../src/state/keys/resolve.ts';
import { resolveTarget, rowVerb } from '../../../src/state/resolve-target.ts';
import { watchBoot } from '../../helpers/boot-cluster.ts';
import { instanceTarget } from '../../helpers/plan-restart.ts';
import { withPlanner } from '../../helpers/planner.ts';
import { type Situation, sampleStore } from '../../helpers/sample-cluster.ts';
import { splitBrain } from '../../helpers/split-brain.ts';
import { runScriptOn } from '../demo/shells.ts';

const restartTargetAfter = (situation: Situation, ...chords: readonly string[]) => {
  const store = sampleStore(situation);
  for (const chord of chords) press(store, [chord]);
  return resolveTarget(store.getState(), 'restart');
};

describe('the target of an action', () => {
  it('a restart on an instance row targets that instance', () => {
    expect(restartTargetAfter('quorum-lost', 'l', 'l')).toEqual({
      targets: [instanceTarget('chainfire@node01')],
    });
    expect(restartTargetAfter('quorum-lost', '2', 'j', 'l')).toEqual({
      targets: [instanceTarget('chainfire@node02')],
    });
  });

  it('a restart on a service with one degraded instance targets that instance', () => {
    expect(restartTargetAfter('degraded-dns', 'n')).toEqual({
      targets: [instanceTarget('flashdns@node02')],
      note: 'the only one of 3 that is degraded',
    });
  });

  it('a restart on a service with two leaders targets the isolated leader', () => {
    const store = sampleStore('healthy');
    const state = store.getState();
    expect(resolveTarget({ ...state, cluster: splitBrain(state.cluster) }, 'restart')).toEqual({
      targets: [instanceTarget('chainfire@node03')],
      note: 'this leader has the smallest group',
    });
  });

  it('a restart on a node where one instance is down targets that instance', () => {
    expect(restartTargetAfter('quorum-lost', '2', 'j')).toEqual({
      targets: [instanceTarget('chainfire@node02')],
      note: 'the only one of 9 that is down',
    });
  });

  it('when a filter leaves a single instance, a restart targets that instance', () => {
    expect(restartTargetAfter('healthy', '/', ...'iam node02', 'enter')).toMatchObject({
      targets: [instanceTarget('iam@node02')],
    });
  });

  it('a restart on a service with several down instances targets all those instances, with an explanatory note', () => {
    expect(restartTargetAfter('quorum-lost')).toEqual({
      targets: [instanceTarget('chainfire@node02'), instanceTarget('chainfire@node03')],
      note: '2 of 3 are down: node02 and node03',
    });
    expect(restartTargetAfter('healthy')).toMatchObject({
      targets: { length: 3 },
      note: 'this row has 3 nodes',
    });
    expect(restartTargetAfter('quorum-lost', 'k')).toEqual({ targets: [] });
  });

  it('when the target of a restart is inferred from a service row, the dialog explains the choice', () => {
    const store = sampleStore('degraded-dns');
    withPlanner(store);
    press(store, ['n']);
    press(store, ['r']);
    expect(store.getState().ui.dialog).toMatchObject({
      plan: { targets: [instanceTarget('flashdns@node02')] },
      targetNote: 'the only one of 3 that is degraded',
    });
    press(store, ['esc']);
    press(store, ['l', 'l', 'j', 'r']);
    expect(store.getState().ui.dialog).not.toHaveProperty('targetNote');
  });
});

describe('the target of a rerun', () => {
  it('on the row of a node, a rerun targets the step that is recommended next, and otherwise nothing', () => {
    const { store, advanceTo } = watchBoot({ scenario: 'join-failure' });
    advanceTo(200_000);
    press(store, ['2']);
    press(store, ['G']);
    expect(rowVerb(store.getState())).toBe('rerun');
    expect(resolveTarget(store.getState(), 'rerun')).toEqual({
      targets: [{ kind: 'step', step: 'flaredb-cluster-join', node: 'node03' }],
      note: 'the next step on node03',
    });
    press(store, ['g']);
    expect(resolveTarget(store.getState(), 'rerun')).toEqual({ targets: [] });
  });
});

describe('the target of a start', () => {
  it('a start does not target a unit that systemd keeps restarting, and suggests a restart instead', () => {
    const { world, store, advanceTo } = watchBoot({ scenario: 'stuck-restart' });
    advanceTo(5000);
    expect(resolveTarget(store.getState(), 'start')).toEqual({ targets: [], note: 'nothing here is down' });
    runScriptOn(world, 'node03', 'systemctl restart --no-block chainfire');
    advanceTo(world.nowMs + 15_000);
    const note = 'systemd keeps trying to start it: use restart';
    expect(resolveTarget(store.getState(), 'start')).toEqual({ targets: [], note });
    for (const chord of ['l', 'j', 'j', 'j']) press(store, [chord]);
    expect(resolveTarget(store.getState(), 'start')).toEqual({ targets: [], note });
    press(store, ['k']);
    expect(resolveTarget(store.getState(), 'start')).toEqual({ targets: [], note: 'it is not down' });
  });
});

describe('the target of a bring-up', () => {
  it('with no node selected, a bring-up targets a node in rescue mode, although its last snapshot was healthy', () => {
    const state = sampleStore('healthy').getState();
    const connections = new Map(state.facts.connections).set('node02', {
      state: 'failed',
      failure: { kind: 'no-systemd', detail: 'the node is in rescue mode', remedy: '' },
      sinceMs: state.nowMs,
    });
    expect(resolveTarget({ ...state, facts: { ...state.facts, connections } }, 'bring-up').targets).toEqual([
      { kind: 'node', node: 'node02' },
    ]);
  });

  it('a bring-up targets the selected node, or the node of the selected instance', () => {
    const store = sampleStore('healthy');
    const bringUpTarget = () => resolveTarget(store.getState(), 'bring-up');
    expect(bringUpTarget()).toEqual({ targets: [], note: 'no node has anything to bring up' });
    press(store, ['2']);
    expect(bringUpTarget()).toEqual({ targets: [{ kind: 'node', node: 'node01' }] });
    press(store, ['l']);
    expect(bringUpTarget()).toEqual({
      targets: [{ kind: 'node', node: 'node01' }],
      note: 'the node of chainfire',
    });
  });

  it('with no node selected, a bring-up targets the single node whose dependent units were left stopped', () => {
    const { world, store, advanceTo } = watchBoot({ scenario: 'steady' });
    const leaveDependantsStopped = (node: string): void => {
      runScriptOn(world, node, 'systemctl stop chainfire');
      runScriptOn(world, node, 'systemctl start chainfire');
      advanceTo(world.nowMs + 20_000);
    };
    advanceTo(5000);
    leaveDependantsStopped('node02');
    expect(resolveTarget(store.getState(), 'bring-up')).toEqual({
      targets: [{ kind: 'node', node: 'node02' }],
      note: 'the only node that needs it',
    });
    leaveDependantsStopped('node03');
    expect(resolveTarget(store.getState(), 'bring-up')).toEqual({
      targets: [],
      note: '2 nodes need it: node02 and node03; choose one',
    });
  });
});
