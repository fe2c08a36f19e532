/**
 * Tests that an open confirmation is replanned when the sample cluster changes, and that keys typed earlier do not
 * confirm a changed plan. In the tree, `l` unfolds or enters a service and `r` restarts the selection.
 */

import { expect, it, onTestFinished, vi } from 'vitest';
import { planRequest } from '../../../src/act/rollout/fix.ts';
import { replanWhileConfirming } from '../../../src/app/replan.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import type { SshState } from '../../../src/model/observation.ts';
import type { PlanRequest, RolloutPlan } from '../../../src/model/rollout.ts';
import { planOf } from '../../../src/state/dialog.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { dialogEntries } from '../../../src/views/confirm/confirmation.ts';
import { footerKeys } from '../../../src/views/frame/footer-keys.ts';
import { mount } from '../../helpers/mount.tsx';
import { planInDialog, withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { waitFor } from '../../helpers/wait-for.ts';

const REFUSED = { kind: 'refused', detail: 'Connection refused', remedy: 'check sshd' } as const;

/** Sets the ssh state of all nodes. */
const setSshState = (store: AppStore, next: SshState): void => {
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
])('lifts the refusal of a restart %s when ssh reconnects', async (_, selectionKeys) => {
  const store = sampleStore('healthy');
  const effects = withPlanner(store);
  const planInputs = () => {
    const { topology, inventory, cluster, facts, options } = store.getState();
    return { topology, inventory, cluster, facts, options, sudo: true };
  };
  onTestFinished(
    replanWhileConfirming(store, (request) => planRequest({ ...request, ...planInputs() }), systemClock),
  );
  setSshState(store, { state: 'failed', sinceMs: 0, failure: REFUSED });
  for (const key of [...selectionKeys, 'r']) press(store, [key]);
  expect(refusalsIn(store)?.join()).toContain('Connection refused');
  press(store, ['y']);

  // A new reason replaces the old one.
  setSshState(store, { state: 'connecting', sinceMs: 0 });
  setSshState(store, { state: 'failed', sinceMs: 0, failure: { ...REFUSED, detail: 'timed out' } });
  await waitFor(() => expect(refusalsIn(store)?.join()).toContain('timed out'));
  // The end of a refusal is announced only if there was time to read it.
  store.dispatch({ kind: 'quiet' });

  setSshState(store, { state: 'up', sinceMs: 0 });
  await waitFor(() => expect(refusalsIn(store)).toEqual([]));
  expect(store.getState().ui.dialog).toMatchObject({
    typed: '',
    update: 'allowed',
    pastRefusal: expect.stringContaining('timed out'),
  });
  expect(effects.filter(({ kind }) => kind.startsWith('run'))).toEqual([]);

  setSshState(store, { state: 'failed', sinceMs: 0, failure: REFUSED });
  await waitFor(() => expect(refusalsIn(store)?.join()).toContain('Connection refused'));
});

it.each([
  ['', false],
  [', and reports the change if the first plan was read', true],
])("requires the typed name once the unit's settings reveal a hazard%s", async (_, isRead) => {
  const store = sampleStore('healthy');
  withPlanner(store);
  const planInputs = () => ({ cluster: store.getState().cluster, sudo: true });
  onTestFinished(
    replanWhileConfirming(store, (request) => planRequest({ ...request, ...planInputs() }), systemClock),
  );
  for (const key of ['l', 'l', 'r']) press(store, [key]);
  const { target, unit, confirmationText } = planInDialog(store);
  expect(confirmationText).toBeUndefined();
  if (isRead) store.dispatch({ kind: 'quiet' });

  const response = [
    { unit, load: 'loaded', isActive: true, values: new Map([['FailureAction', ['reboot']]]) },
  ];
  const observations = [{ kind: 'unitSettings', node: target.node, response } as const];
  store.dispatch({ kind: 'observed', observations, nowMs: store.getState().nowMs });
  await waitFor(() => expect(planInDialog(store).risk).toEqual({ kind: 'hazard' }));
  const state = store.getState();
  const [first] = state.ui.dialog ? dialogEntries(state, state.ui.dialog, 'brief') : [];
  expect(first?.text.includes('The plan has changed')).toBe(isRead);
});

/** Opens the confirmation of a restart on three nodes. `replacePlan` puts a variant of the first plan into it. */
const openConfirmation = () => {
  const store = sampleStore('healthy');
  const effects = withPlanner(store);
  for (const key of ['l', 'r']) press(store, [key]);
  const displayedPlan = () => (store.getState().ui.dialog as { plan: RolloutPlan }).plan;
  const first = displayedPlan();
  return {
    store,
    first,
    /** After a pause in typing, the plan counts as read and can be confirmed. */
    pauseTyping: () => store.dispatch({ kind: 'quiet' }),
    replacePlan: (change: Partial<RolloutPlan>) =>
      store.dispatch({
        kind: 'replanned',
        of: displayedPlan(),
        plan: { ...first, confirmationText: undefined, ...change },
      }),
    /** Presses the keys and then the key for yes. Returns whether a plan has run. */
    confirmsWithKeys: (...keys: readonly string[]): boolean => {
      for (const key of [...keys, 'ctrl-y']) press(store, [key]);
      return effects.some(({ kind }) => kind === 'run-plan');
    },
  };
};

it('an open confirmation waits 1 s before replanning if the last plan took 100 ms to compute, but replans at once when the nodes have been verified', () => {
  const { store, first } = openConfirmation();
  let nowMs = 0;
  const after = vi.fn((_ms: number, _then: () => void) => () => {});
  const slowPlan = (): RolloutPlan => {
    nowMs += 100;
    return first;
  };
  onTestFinished(replanWhileConfirming(store, slowPlan, { after, activeMs: () => nowMs }));
  setSshState(store, { state: 'up', sinceMs: 1 });
  after.mock.lastCall?.[1]();
  for (const sinceMs of [2, 3, 4]) setSshState(store, { state: 'up', sinceMs });
  for (const awaitsNodes of [true, false]) store.dispatch({ kind: 'plan-verifying', awaitsNodes });
  expect(after.mock.calls.map(([ms]) => ms)).toEqual([0, 1000, 0]);
});

it('the operator need not acknowledge a plan that changed just after the dialog opened, while Ctrl-Y was still locked', () => {
  const { pauseTyping, replacePlan, confirmsWithKeys } = openConfirmation();
  replacePlan({ gated: false });
  pauseTyping();
  expect(confirmsWithKeys()).toBe(true);
});

it('keeps the partly typed name when only the expected duration changes', () => {
  const { pauseTyping, replacePlan, confirmsWithKeys } = openConfirmation();
  replacePlan({ confirmationText: 'db' });
  pauseTyping();
  expect(confirmsWithKeys('d')).toBe(false);
  replacePlan({ confirmationText: 'db', expectedMs: 1 });
  expect(confirmsWithKeys('b')).toBe(true);
});

it('requires Enter after a pause to acknowledge a changed plan, before the name can be typed', () => {
  const { pauseTyping, replacePlan, confirmsWithKeys } = openConfirmation();
  replacePlan({ confirmationText: 'db' });
  pauseTyping();
  replacePlan({ confirmationText: 'db', gated: false });
  expect(confirmsWithKeys('enter')).toBe(false);
  pauseTyping();
  expect([confirmsWithKeys('d', 'b'), confirmsWithKeys('enter'), confirmsWithKeys('d', 'b')]).toEqual([
    false,
    false,
    true,
  ]);
});

it('offers Enter for a changed plan only once the key works', () => {
  const { store, pauseTyping, replacePlan } = openConfirmation();
  const titleOfEnter = () =>
    footerKeys(store.getState(), 80, false).find(({ label }) => label === 'enter')?.title;
  pauseTyping();
  replacePlan({ gated: false });
  expect(titleOfEnter()).toBe('unlocks shortly');
  pauseTyping();
  expect(titleOfEnter()).toBe('use the new plan');
});

it.each([
  [false, { gated: false }],
  [true, {}],
])(
  'if the plan changes several times in an open dialog, confirming runs it only if it has changed back to the plan first shown (runs: %s)',
  (isExpectedToRun, finalChange) => {
    const { pauseTyping, replacePlan, confirmsWithKeys } = openConfirmation();
    for (const change of [
      {},
      { gated: false },
      { gated: false, refusals: ['no ssh'] },
      finalChange,
      finalChange,
    ]) {
      replacePlan(change);
      pauseTyping();
    }
    expect(confirmsWithKeys()).toBe(isExpectedToRun);
  },
);

/** Opens a restart whose nodes are still being checked, lets the operator read it, and says yes. */
const confirmDuringChecks = () => {
  const confirmation = openConfirmation();
  const { store, pauseTyping, confirmsWithKeys } = confirmation;
  store.dispatch({ kind: 'plan-verifying', awaitsNodes: true });
  expect(confirmsWithKeys()).toBe(false);
  expect(store.getState().ui.notice?.text).toContain('too early');
  pauseTyping();
  expect(confirmsWithKeys()).toBe(false);
  expect(mount(store).text()).toContain('Confirmed. It runs as soon as the nodes are checked.');
  const ranPlans: RolloutPlan[] = [];
  store.onEffect((effect) => effect.kind === 'run-plan' && ranPlans.push(effect.plan));
  store.dispatch({ kind: 'plan-verifying', awaitsNodes: false });
  // The plan may still change, so the key does not promise to run it.
  expect(footerKeys(store.getState(), 80, false).map(({ title }) => title)).not.toContain('yes, run it');
  return { ...confirmation, ranPlans };
};

it('a yes that comes while the nodes are checked runs the plan when they show nothing new', () => {
  const { first, pauseTyping, ranPlans } = confirmDuringChecks();
  pauseTyping();
  expect(ranPlans).toEqual([first]);
});

it('a yes that comes while the nodes are checked runs nothing if they show a hazard, which then comes first', () => {
  const { store, first, replacePlan, pauseTyping, ranPlans } = confirmDuringChecks();
  const steps = first.steps.map((step) => ({
    ...step,
    plan: { ...step.plan, hazards: ['it may not come back'] },
  }));
  replacePlan({ steps });
  pauseTyping();
  pauseTyping();
  expect(ranPlans).toEqual([]);
  expect(mount(store).text()).toMatch(
    /! New: it may not come back.*Nothing was run\. The plan has changed/su,
  );
});

it('a yes that comes while the nodes are checked runs nothing if they show that requests will fail', () => {
  const { store, first, replacePlan, pauseTyping, ranPlans } = confirmDuringChecks();
  const undrained = ['the balancer cannot be read'];
  replacePlan({ steps: first.steps.map((step) => ({ ...step, plan: { ...step.plan, undrained } })) });
  pauseTyping();
  pauseTyping();
  expect(ranPlans).toEqual([]);
  expect(mount(store).text()).toMatch(
    /requests will probably fail.*Nothing was run\. The checks have found/su,
  );
});

it('an open confirmation keeps its order, although a new plan would begin with another node', async () => {
  const { store, first, replacePlan } = openConfirmation();
  const [one, other, ...rest] = first.steps;
  if (one === undefined || other === undefined) throw new Error('the plan has too few steps');
  replacePlan({ steps: [other, one, ...rest], why: 'to be replaced' });
  const plan = (request: PlanRequest) =>
    planRequest({ ...request, cluster: store.getState().cluster, sudo: true });
  onTestFinished(replanWhileConfirming(store, plan, systemClock));
  setSshState(store, { state: 'up', sinceMs: 1 });
  const displayedPlan = () => (store.getState().ui.dialog as { plan: RolloutPlan }).plan;
  await waitFor(() => expect(displayedPlan().why).toBe(first.why));
  expect(displayedPlan().steps.map((step) => step.plan.target.node)).toEqual(['node03', 'node02', 'node01']);
});
