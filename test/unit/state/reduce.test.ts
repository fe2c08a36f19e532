/** Tests the main reducer on sample stores: observations, the cursor, the view stack, local overload and actions. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/model/action.ts';
import type { Observation } from '../../../src/model/observation.ts';
import { expectedTargets } from '../../../src/model/topology/graph.ts';
import { openRollouts } from '../../../src/state/actions.ts';
import type { Effect } from '../../../src/state/effects.ts';
import type { Command } from '../../../src/state/keys/bindings.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import { EVENTS_KEPT, reduce } from '../../../src/state/reduce.ts';
import { rowIds, selectedRow } from '../../../src/state/rows.ts';
import { type AppState, displayedData, topFrame } from '../../../src/state/state.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { caseCount, deepTest } from '../../helpers/cases.ts';
import { confirmDialog } from '../../helpers/confirm-dialog.ts';
import { runPaletteCommand } from '../../helpers/keys.ts';
import { planRestart } from '../../helpers/plan-restart.ts';
import { failedProbeResult, healthyProbeResult, NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';

const runCommands = (store: AppStore, ...commands: readonly Command[]): AppState => {
  for (const command of commands) store.dispatch({ kind: 'command', command });
  return store.getState();
};

/** Dispatches one result for every check. Instances for which `isFailing` holds refuse the connection. */
const pollAllChecks = (
  store: AppStore,
  isFailing: (service: string, node: string) => boolean,
  atMs: number,
): void => {
  const { topology, inventory } = store.getState();
  const observations = expectedTargets(topology, inventory).map(
    (target): Observation => ({
      kind: 'probe',
      check: target.id,
      result: isFailing(target.service, target.node)
        ? failedProbeResult(atMs, 'refused', 'connect ECONNREFUSED')
        : healthyProbeResult(target, atMs, 0),
    }),
  );
  store.dispatch({ kind: 'observed', observations, nowMs: atMs });
};

const restartAction = (store: AppStore, change: Partial<Action>): Action => {
  const { cluster } = store.getState();
  const plan = planRestart({
    cluster,
    instance: 'iam@node02',
    sudo: true,
  });
  return { id: '7', plan, phase: 'running', startedAtMs: NOW_MS, message: 'running', ...change };
};

describe('new observations', () => {
  it('probe results that take an instance down add an event, and events are listed newest first', () => {
    const store = sampleStore('healthy');
    const before = store.getState().events.length;
    pollAllChecks(store, (service, node) => service === 'iam' && node === 'node02', NOW_MS + 1000);
    pollAllChecks(store, (service, node) => service === 'iam' && node === 'node02', NOW_MS + 3000);
    const { events } = store.getState();
    expect(events.length).toBeGreaterThan(before);
    expect(events.map((event) => event.seq)).toEqual(
      [...events.map((event) => event.seq)].sort((a, b) => b - a),
    );
    expect(events).toContainEqual(
      expect.objectContaining({ subject: { kind: 'instance', service: 'iam', node: 'node02' }, to: 'down' }),
    );
  });

  deepTest('the event list is capped at EVENTS_KEPT entries, however many changes are observed', () => {
    const store = sampleStore('healthy');
    for (let round = 1; round < 800; round += 1) {
      // Faults that are closer together are one series, which is reported once.
      const hours = Math.floor((round + 1) / 4);
      pollAllChecks(store, () => round % 4 < 2, NOW_MS + round * 2000 + hours * 3_600_000);
    }
    const { events } = store.getState();
    expect(events).toHaveLength(EVENTS_KEPT);
    expect(new Set(events.map((event) => event.seq)).size).toBe(EVENTS_KEPT);
  });

  it('while the display is paused, new observations are evaluated but not shown', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'pause');
    const pausedData = displayedData(store.getState());
    pollAllChecks(store, (service) => service === 'iam', NOW_MS + 1000);
    pollAllChecks(store, (service) => service === 'iam', NOW_MS + 3000);
    const state = store.getState();
    expect(displayedData(state)).toBe(pausedData);
    expect(displayedData(state).cluster.services.get('iam')?.verdict).toBe('ok');
    expect(state.cluster.services.get('iam')?.verdict).toBe('down');
    runCommands(store, 'pause');
    expect(displayedData(store.getState()).cluster.services.get('iam')?.verdict).toBe('down');
  });
});

describe('the cursor', () => {
  const COMMANDS: readonly Command[] = [
    'move-up',
    'move-down',
    'move-first',
    'move-last',
    'page-up',
    'page-down',
    'open',
    'back',
    'fold',
    'unfold',
    'fold',
    'unfold',
    'view-tree',
    'view-nodes',
    'view-events',
    'help',
    'next-problem',
    'tree-mode',
    'pause',
  ];

  it('the cursor is on a row of its view after any commands', async () => {
    const initialState = sampleStore('quorum-lost').getState();
    await fc.assert(
      fc.property(fc.array(fc.constantFrom(...COMMANDS), { maxLength: 40 }), (commands) => {
        let state = initialState;
        for (const command of commands) {
          state = reduce(state, { kind: 'command', command }).state;
          const ids = rowIds(state, topFrame(state.ui));
          const selected = selectedRow(state);
          expect(selected === undefined ? ids.length === 0 : ids.includes(selected)).toBe(true);
          expect(state.ui.stack[0].view).toBe('tree');
        }
      }),
      { numRuns: caseCount(60) },
    );
  });

  it('the cursor stays on its row when verdicts change', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'unfold', 'move-down', 'move-down');
    expect(selectedRow(store.getState())).toBe('instance:chainfire@node02');
    pollAllChecks(store, (service) => service !== 'iam', NOW_MS + 1000);
    pollAllChecks(store, (service) => service !== 'iam', NOW_MS + 3000);
    expect(selectedRow(store.getState())).toBe('instance:chainfire@node02');
  });

  it('clearing a filter that hid the selected row leaves the cursor on the row that the filter found', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'move-last');
    const selectedId = selectedRow(store.getState());
    press(store, ['/', ...'chain', 'enter']);
    expect(selectedRow(store.getState())).not.toBe(selectedId);
    expect(rowIds(store.getState(), topFrame(store.getState().ui))).toContain(selectedRow(store.getState()));
    press(store, ['esc']);
    expect(selectedRow(store.getState())).toBe('service:chainfire');
  });

  it('the selected event stays on the same screen line when newer events arrive', () => {
    const store = sampleStore('quorum-lost');
    store.dispatch({ kind: 'resized', bodyRows: 5 });
    runCommands(store, 'view-events', 'move-down', 'move-down');
    const before = store.getState();
    const selectedId = selectedRow(before);
    const lineOf = (state: AppState): number => {
      const frame = topFrame(state.ui);
      return rowIds(state, frame).indexOf(selectedId ?? '') - frame.scroll;
    };
    pollAllChecks(store, () => false, NOW_MS + 1000);
    const after = store.getState();
    expect(after.events.length).toBeGreaterThan(before.events.length);
    expect(selectedRow(after)).toBe(selectedId);
    expect(lineOf(after)).toBe(lineOf(before));
  });

  it('an unmoved cursor in the events view follows the newest event', () => {
    const store = sampleStore('quorum-lost');
    runCommands(store, 'view-events');
    pollAllChecks(store, () => false, NOW_MS + 1000);
    const newest = store.getState().events.find(({ evidence }) => evidence === undefined);
    expect(selectedRow(store.getState())).toBe(`event:${newest?.seq}`);
  });

  it('next-problem moves the cursor to the degraded row, and wraps around at the end of the list', () => {
    const store = sampleStore('degraded-dns');
    runCommands(store, 'next-problem');
    expect(selectedRow(store.getState())).toBe('service:flashdns');
    runCommands(store, 'move-last', 'next-problem');
    expect(selectedRow(store.getState())).toBe('service:flashdns');
    runCommands(store, 'view-nodes', 'next-problem');
    expect(selectedRow(store.getState())).toBe('node:node02');
  });

  it('next-problem in a healthy cluster shows the notice "nothing is broken"', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'next-problem');
    expect(store.getState().ui.notice?.text).toContain('nothing is broken');
  });
});

describe('view navigation', () => {
  it('the page of an instance opens from the nodes view, and going back selects the node', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'view-nodes', 'move-down', 'unfold', 'open');
    expect(topFrame(store.getState().ui)).toMatchObject({
      view: 'detail',
      subject: 'instance:chainfire@node02',
    });
    runCommands(store, 'back');
    expect(selectedRow(store.getState())).toBe('node:node02');
  });

  it('returning to a view restores the row that was selected there', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'move-down', 'view-nodes', 'move-down', 'open');
    expect(store.getState().ui.stack.map((frame) => frame.view)).toEqual(['tree', 'nodes', 'detail']);
    expect(topFrame(store.getState().ui).subject).toBe('node:node02');
    runCommands(store, 'back', 'back');
    expect(selectedRow(store.getState())).toBe('service:flaredb');
    runCommands(store, 'view-nodes');
    expect(selectedRow(store.getState())).toBe('node:node02');
  });

  it('fold moves the cursor to the parent row, and unfold moves the cursor to the first child', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'unfold', 'unfold');
    expect(selectedRow(store.getState())).toBe('instance:chainfire@node01');
    runCommands(store, 'fold');
    expect(selectedRow(store.getState())).toBe('service:chainfire');
    runCommands(store, 'fold');
    expect(rowIds(store.getState(), topFrame(store.getState().ui))).not.toContain(
      'instance:chainfire@node01',
    );
    runCommands(store, 'fold');
    expect(selectedRow(store.getState())).toBe('level:1');
  });

  it('a detail page cannot be scrolled past the end of its text', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'open');
    store.dispatch({ kind: 'measured', lines: 15 });
    expect(topFrame(runCommands(store, 'move-last').ui).scroll).toBe(15);
    expect(topFrame(runCommands(store, 'move-up').ui).scroll).toBe(14);
    store.dispatch({ kind: 'measured', lines: 2 });
    expect(topFrame(store.getState().ui).scroll).toBe(2);
  });
});

describe('a stall of the console process', () => {
  const overload = { lateShare: 0.9, lateMs: 27_000, behindMs: 0, cpuShare: 0.05 };

  it('a 19 s stall of the console process makes all instances unknown without reporting a fault', () => {
    const store = sampleStore('healthy');
    store.dispatch({
      kind: 'tick',
      nowMs: NOW_MS + 20_000,
      load: { ...overload, lateShare: 0.15, lateMs: 19_000 },
    });
    expect(store.getState().cluster).toMatchObject({ counts: { ok: 0, unknown: 27 }, causes: [] });
    // A single long sleep that is over needs no message.
    expect(store.getState().cluster.headline.localProblem).toBeUndefined();
  });

  it('while the local host is overloaded, the headline gains a notice and is otherwise unchanged', () => {
    const store = sampleStore('quorum-lost');
    const before = store.getState().cluster.headline;
    store.dispatch({ kind: 'tick', nowMs: NOW_MS, load: overload });
    expect(store.getState().cluster.headline).toEqual({
      ...before,
      localProblem: 'Local host is too busy: each node is checked every 6 s.',
    });
    store.dispatch({
      kind: 'tick',
      nowMs: NOW_MS,
      load: { lateShare: 0, lateMs: 0, behindMs: 0, cpuShare: 0 },
    });
    expect(store.getState().cluster.headline).toEqual(before);
  });
});

describe('actions', () => {
  it('the copy command copies the diagnosis, and in the events the selected one', () => {
    const store = sampleStore('quorum-lost');
    const effects: Effect[] = [];
    store.onEffect((effect) => effects.push(effect));
    runCommands(store, 'unfold', 'move-down', 'move-down', 'copy', 'view-events', 'copy');
    expect(effects).toMatchObject([
      { kind: 'copy-diagnosis', cluster: { verdict: 'down' } },
      { kind: 'read-journals' },
      { kind: 'copy', text: expect.stringMatching(/^\d\d:\d\d:\d\d /u) },
    ]);
  });

  it('an action stays on the screen until the operator has acknowledged its outcome', () => {
    const store = sampleStore('healthy');
    const openActionMessages = (): readonly string[] =>
      openRollouts(store.getState()).map(({ message }) => message);
    store.dispatch({ kind: 'action', action: restartAction(store, {}) });
    runCommands(store, 'back', 'view-events', 'view-tree');
    expect(openActionMessages()).toEqual(['running']);
    const ended = restartAction(store, { phase: 'done', outcome: 'succeeded', message: 'recovered in 6 s' });
    store.dispatch({ kind: 'action', action: ended });
    store.dispatch({ kind: 'tick', nowMs: NOW_MS + 3_600_000 });
    runCommands(store, 'open', 'back', 'move-down');
    expect(openActionMessages()).toEqual(['recovered in 6 s']);
    runCommands(store, 'mark', 'back');
    expect(openActionMessages()).toEqual([]);
    expect(store.getState().ui.marks.size).toBeGreaterThan(0);
    store.dispatch({ kind: 'action', action: { ...ended, id: '8' } });
    expect(openActionMessages()).toEqual(['recovered in 6 s']);
    runCommands(store, 'view-events', 'back');
    expect(openActionMessages()).toEqual([]);
  });

  it('the cancel command aborts a running action after a confirmation, and is refused for an ended action', () => {
    const store = sampleStore('healthy');
    const effects: Effect[] = [];
    store.onEffect((effect) => effect.kind !== 'read-journals' && effects.push(effect));
    store.dispatch({ kind: 'action', action: restartAction(store, {}) });
    press(store, ['4']);
    runPaletteCommand(store, 'cancel');
    expect(effects).toEqual([]);
    confirmDialog(store);
    expect(effects).toEqual([{ kind: 'control-rollout', id: '7', how: 'abort' }]);
    store.dispatch({ kind: 'action', action: restartAction(store, { outcome: 'cancelled', phase: 'done' }) });
    runPaletteCommand(store, 'cancel');
    expect(effects).toHaveLength(1);
    expect(store.getState().ui.notice?.text).toContain('has ended');
  });
});
