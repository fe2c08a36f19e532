import fc from 'fast-check';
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
import { cases, deepTest } from '../../helpers/cases.ts';
import { choose } from '../../helpers/keys.ts';
import { planRestart } from '../../helpers/plan-restart.ts';
import { answerOk, failed, NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';
import { sayYes } from '../../helpers/say-yes.ts';

const commands = (store: AppStore, ...list: readonly Command[]): AppState => {
  for (const command of list) store.dispatch({ kind: 'command', command });
  return store.getState();
};

const observing = (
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
        ? failed(atMs, 'refused', 'connect ECONNREFUSED')
        : answerOk(target, atMs, 0),
    }),
  );
  store.dispatch({ kind: 'observed', observations, nowMs: atMs });
};

const jobOf = (store: AppStore, change: Partial<Action>): Action => {
  const { cluster } = store.getState();
  const plan = planRestart({
    cluster,
    instance: 'iam@node02',
    sudo: true,
  });
  return { id: '7', plan, phase: 'running', startedAtMs: NOW_MS, message: 'running', ...change };
};

describe('new observations', () => {
  it('add an event for each change, newest first', () => {
    const store = sampleStore('healthy');
    const before = store.getState().events.length;
    observing(store, (service, node) => service === 'iam' && node === 'node02', NOW_MS + 1000);
    observing(store, (service, node) => service === 'iam' && node === 'node02', NOW_MS + 3000);
    const { events } = store.getState();
    expect(events.length).toBeGreaterThan(before);
    expect(events.map((event) => event.seq)).toEqual(
      [...events.map((event) => event.seq)].sort((a, b) => b - a),
    );
    expect(events).toContainEqual(
      expect.objectContaining({ subject: { kind: 'instance', service: 'iam', node: 'node02' }, to: 'down' }),
    );
  });

  deepTest('keep only a limited number of events', () => {
    const store = sampleStore('healthy');
    for (let round = 1; round < 800; round += 1) {
      // Faults that are closer together are one series, which is told once.
      const hours = Math.floor((round + 1) / 4);
      observing(store, () => round % 4 < 2, NOW_MS + round * 2000 + hours * 3_600_000);
    }
    const { events } = store.getState();
    expect(events).toHaveLength(EVENTS_KEPT);
    expect(new Set(events.map((event) => event.seq)).size).toBe(EVENTS_KEPT);
  });

  it('are still judged behind a paused screen', () => {
    const store = sampleStore('healthy');
    commands(store, 'pause');
    const held = displayedData(store.getState());
    observing(store, (service) => service === 'iam', NOW_MS + 1000);
    observing(store, (service) => service === 'iam', NOW_MS + 3000);
    const state = store.getState();
    expect(displayedData(state)).toBe(held);
    expect(displayedData(state).cluster.services.get('iam')?.verdict).toBe('ok');
    expect(state.cluster.services.get('iam')?.verdict).toBe('down');
    commands(store, 'pause');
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

  it('is on a row of its view after any commands', () => {
    const base = sampleStore('quorum-lost').getState();
    fc.assert(
      fc.property(fc.array(fc.constantFrom(...COMMANDS), { maxLength: 40 }), (list) => {
        let state = base;
        for (const command of list) {
          state = reduce(state, { kind: 'command', command }).state;
          const ids = rowIds(state, topFrame(state.ui));
          const selected = selectedRow(state);
          expect(selected === undefined ? ids.length === 0 : ids.includes(selected)).toBe(true);
          expect(state.ui.stack[0].view).toBe('tree');
        }
      }),
      { numRuns: cases(60) },
    );
  });

  it('stays on its row when verdicts change', () => {
    const store = sampleStore('healthy');
    commands(store, 'unfold', 'move-down', 'move-down');
    expect(selectedRow(store.getState())).toBe('instance:chainfire@node02');
    observing(store, (service) => service !== 'iam', NOW_MS + 1000);
    observing(store, (service) => service !== 'iam', NOW_MS + 3000);
    expect(selectedRow(store.getState())).toBe('instance:chainfire@node02');
  });

  it('returns to its row when the filter that hid it is removed', () => {
    const store = sampleStore('healthy');
    commands(store, 'move-last');
    const chosen = selectedRow(store.getState());
    press(store, ['/', ...'chain', 'enter']);
    expect(selectedRow(store.getState())).not.toBe(chosen);
    expect(rowIds(store.getState(), topFrame(store.getState().ui))).toContain(selectedRow(store.getState()));
    press(store, ['esc']);
    expect(selectedRow(store.getState())).toBe(chosen);
  });

  it('keeps its line on the screen when newer events arrive above it', () => {
    const store = sampleStore('quorum-lost');
    store.dispatch({ kind: 'resized', bodyRows: 5 });
    commands(store, 'view-events', 'move-down', 'move-down');
    const before = store.getState();
    const chosen = selectedRow(before);
    const lineOf = (state: AppState): number => {
      const frame = topFrame(state.ui);
      return rowIds(state, frame).indexOf(chosen ?? '') - frame.scroll;
    };
    observing(store, () => false, NOW_MS + 1000);
    const after = store.getState();
    expect(after.events.length).toBeGreaterThan(before.events.length);
    expect(selectedRow(after)).toBe(chosen);
    expect(lineOf(after)).toBe(lineOf(before));
  });

  it('follows the newest event until it is moved', () => {
    const store = sampleStore('quorum-lost');
    commands(store, 'view-events');
    observing(store, () => false, NOW_MS + 1000);
    expect(selectedRow(store.getState())).toBe(`event:${store.getState().events[0]?.seq}`);
  });

  it('moves to the next problem, and starts over at the end', () => {
    const store = sampleStore('degraded-dns');
    commands(store, 'next-problem');
    expect(selectedRow(store.getState())).toBe('service:flashdns');
    commands(store, 'move-last', 'next-problem');
    expect(selectedRow(store.getState())).toBe('service:flashdns');
    commands(store, 'view-nodes', 'next-problem');
    expect(selectedRow(store.getState())).toBe('node:node02');
  });

  it('shows a notice when there is no problem to go to', () => {
    const store = sampleStore('healthy');
    commands(store, 'next-problem');
    expect(store.getState().ui.notice?.text).toContain('nothing is broken');
  });
});

describe('views', () => {
  it('show what a stop would do, and return to the row', () => {
    const store = sampleStore('healthy');
    commands(store, 'view-nodes', 'move-down', 'unfold', 'what-if');
    expect(topFrame(store.getState().ui)).toMatchObject({
      view: 'what-if',
      subject: 'instance:chainfire@node02',
    });
    const copied: Effect[] = [];
    store.onEffect((effect) => copied.push(effect));
    commands(store, 'copy', 'back');
    expect(copied).toEqual([
      {
        kind: 'copy',
        text: 'if chainfire@node02 stops: Safe: quorum stays 2 of 3, no user impact.',
      },
    ]);
    expect(selectedRow(store.getState())).toBe('node:node02');
    commands(store, 'view-tree', 'move-first', 'move-up', 'what-if');
    expect(selectedRow(store.getState())).toBe('level:1');
    expect(topFrame(store.getState().ui).view).toBe('tree');
  });

  it('are stacked, and remember their selected rows', () => {
    const store = sampleStore('healthy');
    commands(store, 'move-down', 'view-nodes', 'move-down', 'open');
    expect(store.getState().ui.stack.map((frame) => frame.view)).toEqual(['tree', 'nodes', 'detail']);
    expect(topFrame(store.getState().ui).subject).toBe('node:node02');
    commands(store, 'back', 'back');
    expect(selectedRow(store.getState())).toBe('service:flaredb');
    commands(store, 'view-nodes');
    expect(selectedRow(store.getState())).toBe('node:node02');
  });

  it('move to the parent row by folding, and to the first child by unfolding', () => {
    const store = sampleStore('healthy');
    commands(store, 'unfold', 'unfold');
    expect(selectedRow(store.getState())).toBe('instance:chainfire@node01');
    commands(store, 'fold');
    expect(selectedRow(store.getState())).toBe('service:chainfire');
    commands(store, 'fold');
    expect(rowIds(store.getState(), topFrame(store.getState().ui))).not.toContain(
      'instance:chainfire@node01',
    );
    commands(store, 'fold');
    expect(selectedRow(store.getState())).toBe('level:1');
  });

  it('scroll a text no further than its end', () => {
    const store = sampleStore('healthy');
    commands(store, 'open');
    store.dispatch({ kind: 'measured', lines: 15 });
    expect(topFrame(commands(store, 'move-last').ui).scroll).toBe(15);
    expect(topFrame(commands(store, 'move-up').ui).scroll).toBe(14);
    store.dispatch({ kind: 'measured', lines: 2 });
    expect(topFrame(store.getState().ui).scroll).toBe(2);
  });
});

describe('time in which this process could not run', () => {
  const lost = { lateShare: 0.9, lateMs: 27_000, behindMs: 0, cpuShare: 0.05 };

  it('raises no alarm, and earns no green', () => {
    const store = sampleStore('healthy');
    store.dispatch({
      kind: 'tick',
      nowMs: NOW_MS + 20_000,
      load: { ...lost, lateShare: 0.15, lateMs: 19_000 },
    });
    expect(store.getState().cluster).toMatchObject({ counts: { ok: 0, unknown: 27 }, causes: [] });
    // A single long sleep that is over needs no message.
    expect(store.getState().cluster.headline.localProblem).toBeUndefined();
  });

  it('is added to the headline while there is much of it, and hides nothing', () => {
    const store = sampleStore('quorum-lost');
    const before = store.getState().cluster.headline;
    store.dispatch({ kind: 'tick', nowMs: NOW_MS, load: lost });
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
  it('copy the selected row as text', () => {
    const store = sampleStore('quorum-lost');
    const effects: Effect[] = [];
    store.onEffect((effect) => effects.push(effect));
    commands(store, 'unfold', 'move-down', 'move-down', 'copy');
    expect(effects).toEqual([{ kind: 'copy', text: expect.stringMatching(/^chainfire@node02 down /u) }]);
  });

  it('stay on the screen until the operator has acknowledged their outcome', () => {
    const store = sampleStore('healthy');
    const told = (): readonly string[] => openRollouts(store.getState()).map(({ message }) => message);
    store.dispatch({ kind: 'action', action: jobOf(store, {}) });
    commands(store, 'back', 'view-events', 'view-tree');
    expect(told()).toEqual(['running']);
    const ended = jobOf(store, { phase: 'done', outcome: 'succeeded', message: 'recovered in 6 s' });
    store.dispatch({ kind: 'action', action: ended });
    store.dispatch({ kind: 'tick', nowMs: NOW_MS + 3_600_000 });
    commands(store, 'open', 'back', 'move-down');
    expect(told()).toEqual(['recovered in 6 s']);
    commands(store, 'mark', 'back');
    expect(told()).toEqual([]);
    expect(store.getState().ui.marks.size).toBeGreaterThan(0);
    store.dispatch({ kind: 'action', action: { ...ended, id: '8' } });
    expect(told()).toEqual(['recovered in 6 s']);
    commands(store, 'view-events', 'back');
    expect(told()).toEqual([]);
  });

  it('can be cancelled while they run', () => {
    const store = sampleStore('healthy');
    const effects: Effect[] = [];
    store.onEffect((effect) => effect.kind !== 'read-journals' && effects.push(effect));
    store.dispatch({ kind: 'action', action: jobOf(store, {}) });
    press(store, ['4']);
    choose(store, 'cancel');
    expect(effects).toEqual([]);
    sayYes(store);
    expect(effects).toEqual([{ kind: 'control-rollout', id: '7', how: 'abort' }]);
    store.dispatch({ kind: 'action', action: jobOf(store, { outcome: 'cancelled', phase: 'done' }) });
    choose(store, 'cancel');
    expect(effects).toHaveLength(1);
    expect(store.getState().ui.notice?.text).toContain('has ended');
  });
});
