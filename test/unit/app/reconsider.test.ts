/** Tests that an open confirmation follows the cluster, and that earlier keys do not confirm a changed plan. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { planRequest } from '../../../src/act/rollout/fix.ts';
import { replanWhileConfirming } from '../../../src/app/replan.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import type { SshState } from '../../../src/model/observation.ts';
import type { RolloutPlan } from '../../../src/model/rollout.ts';
import { planOf } from '../../../src/state/dialog.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { dialogEntries } from '../../../src/views/confirm/confirmation.ts';
import { askedPlan, withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { waitFor } from '../../helpers/wait-for.ts';

const REFUSED = { kind: 'refused', detail: 'Connection refused', remedy: 'check sshd' } as const;

const connection = (store: AppStore, next: SshState): void => {
  const { nowMs, inventory } = store.getState();
  const observations = inventory.nodes.map(
    ({ name: node }) => ({ kind: 'connection', node, connection: next }) as const,
  );
  store.dispatch({ kind: 'observed', observations, nowMs });
};
const refusalsIn = (store: AppStore): readonly string[] | undefined => {
  const { dialog } = store.getState().ui;
  return dialog && planOf(dialog)?.refusals;
};

it.each([
  ['of one service on its node', ['l', 'l']],
  ['of a service on all nodes', ['l']],
])('updates the refused restart %s when it becomes possible', async (_, way) => {
  const store = sampleStore('healthy');
  const effects = withPlanner(store);
  const planning = () => {
    const { topology, inventory, cluster, facts, options } = store.getState();
    return { topology, inventory, cluster, facts, options, sudo: true };
  };
  onTestFinished(
    replanWhileConfirming(store, (request) => planRequest({ ...request, ...planning() }), systemClock),
  );
  connection(store, { state: 'failed', sinceMs: 0, failure: REFUSED });
  for (const key of [...way, 'r']) press(store, [key]);
  expect(refusalsIn(store)?.join()).toContain('Connection refused');
  press(store, ['y']);

  // A new reason replaces the old one.
  connection(store, { state: 'connecting', sinceMs: 0 });
  connection(store, { state: 'failed', sinceMs: 0, failure: { ...REFUSED, detail: 'timed out' } });
  await waitFor(() => expect(refusalsIn(store)?.join()).toContain('timed out'));

  connection(store, { state: 'up', sinceMs: 0 });
  await waitFor(() => expect(refusalsIn(store)).toEqual([]));
  expect(store.getState().ui.dialog).toMatchObject({ typed: '', update: 'allowed' });
  expect(effects.filter(({ kind }) => kind.startsWith('run'))).toEqual([]);

  connection(store, { state: 'failed', sinceMs: 0, failure: REFUSED });
  await waitFor(() => expect(refusalsIn(store)?.join()).toContain('Connection refused'));
});

it.each([
  ['', false],
  [', and says so if the first plan was read', true],
])('asks for the name once the settings of the unit turn out to be a hazard%s', async (_, isRead) => {
  const store = sampleStore('healthy');
  withPlanner(store);
  const planning = () => ({ cluster: store.getState().cluster, sudo: true });
  onTestFinished(
    replanWhileConfirming(store, (request) => planRequest({ ...request, ...planning() }), systemClock),
  );
  for (const key of ['l', 'l', 'r']) press(store, [key]);
  const { target, unit, confirmationText } = askedPlan(store);
  expect(confirmationText).toBeUndefined();
  if (isRead) store.dispatch({ kind: 'quiet' });

  const response = [
    { unit, load: 'loaded', isActive: true, values: new Map([['FailureAction', ['reboot']]]) },
  ];
  const observations = [{ kind: 'unitSettings', node: target.node, response } as const];
  store.dispatch({ kind: 'observed', observations, nowMs: store.getState().nowMs });
  await waitFor(() => expect(askedPlan(store).risk).toEqual({ kind: 'hazard' }));
  const state = store.getState();
  const [first] = state.ui.dialog ? dialogEntries(state, state.ui.dialog, 'brief') : [];
  expect(first?.text.includes('The plan has changed')).toBe(isRead);
});

/** Opens the confirmation of a restart on three nodes. `replace` puts a variant of the first plan into it. */
const confirming = () => {
  const store = sampleStore('healthy');
  const effects = withPlanner(store);
  for (const key of ['l', 'r']) press(store, [key]);
  const shown = () => (store.getState().ui.dialog as { plan: RolloutPlan }).plan;
  const first = shown();
  return {
    store,
    first,
    quiet: () => store.dispatch({ kind: 'quiet' }),
    replace: (change: Partial<RolloutPlan>) =>
      store.dispatch({
        kind: 'replanned',
        of: shown(),
        plan: { ...first, confirmationText: undefined, ...change },
      }),
    /** Presses the keys and then the key for yes. Returns whether a plan has run. */
    runsAfter: (...keys: readonly string[]): boolean => {
      for (const key of [...keys, 'ctrl-y']) press(store, [key]);
      return effects.some(({ kind }) => kind === 'run-plan');
    },
  };
};

it('pauses after a slow plan, except for the first answers of the nodes', () => {
  const { store, first } = confirming();
  let nowMs = 0;
  const after = vi.fn((_ms: number, _then: () => void) => () => {});
  const slowPlan = (): RolloutPlan => {
    nowMs += 100;
    return first;
  };
  onTestFinished(replanWhileConfirming(store, slowPlan, { after, activeMs: () => nowMs }));
  connection(store, { state: 'up', sinceMs: 1 });
  after.mock.lastCall?.[1]();
  for (const sinceMs of [2, 3, 4]) connection(store, { state: 'up', sinceMs });
  for (const awaitsNodes of [true, false]) store.dispatch({ kind: 'plan-verifying', awaitsNodes });
  expect(after.mock.calls.map(([ms]) => ms)).toEqual([0, 1000, 0]);
});

it('needs no acknowledgement for a change before a yes was offered', () => {
  const { quiet, replace, runsAfter } = confirming();
  replace({ gated: false });
  quiet();
  expect(runsAfter()).toBe(true);
});

it('keeps the typed name and the yes when only a detail changes', () => {
  const { quiet, replace, runsAfter } = confirming();
  replace({ confirmationText: 'db' });
  quiet();
  expect(runsAfter('d')).toBe(false);
  replace({ confirmationText: 'db', expectedMs: 1 });
  expect(runsAfter('b')).toBe(true);
});

it('accepts neither the name nor an early enter for a changed plan', () => {
  const { quiet, replace, runsAfter } = confirming();
  replace({ confirmationText: 'db' });
  quiet();
  replace({ confirmationText: 'db', gated: false });
  expect(runsAfter('enter')).toBe(false);
  quiet();
  expect([runsAfter('d', 'b'), runsAfter('enter'), runsAfter('d', 'b')]).toEqual([false, false, true]);
});

it.each([
  [false, { gated: false }],
  [true, {}],
])('compares with the plan that was read, across changes and refusals (runs: %s)', (runs, last) => {
  const { quiet, replace, runsAfter } = confirming();
  for (const change of [{}, { gated: false }, { gated: false, refusals: ['no ssh'] }, last, last]) {
    replace(change);
    quiet();
  }
  expect(runsAfter()).toBe(runs);
});
