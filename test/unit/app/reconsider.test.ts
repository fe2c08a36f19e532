/** Tests that a refused dialog updates when its action becomes possible. Earlier keys do not confirm it. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { planRequest } from '../../../src/act/rollout/fix.ts';
import { reconsider } from '../../../src/app/reconsider.ts';
import type { LinkState } from '../../../src/model/observation.ts';
import { planOf } from '../../../src/state/dialog.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { dialogEntries } from '../../../src/views/confirm/confirmation.ts';
import { askedPlan, withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { waitFor } from '../../helpers/wait-for.ts';

const REFUSED = { kind: 'refused', detail: 'Connection refused', remedy: 'check sshd' } as const;

const link = (store: AppStore, next: LinkState): void => {
  const { nowMs, inventory } = store.getState();
  const observations = inventory.nodes.map(({ name: node }) => ({ kind: 'link', node, link: next }) as const);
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
  onTestFinished(reconsider(store, (request) => planRequest({ ...request, ...planning() })));
  link(store, { state: 'failed', sinceMs: 0, failure: REFUSED });
  for (const key of [...way, 'r']) press(store, [key]);
  expect(refusalsIn(store)?.join()).toContain('Connection refused');
  press(store, ['y']);

  // A new reason replaces the old one.
  link(store, { state: 'connecting', sinceMs: 0 });
  link(store, { state: 'failed', sinceMs: 0, failure: { ...REFUSED, detail: 'timed out' } });
  await waitFor(() => expect(refusalsIn(store)?.join()).toContain('timed out'));

  link(store, { state: 'up', sinceMs: 0 });
  await waitFor(() => expect(refusalsIn(store)).toEqual([]));
  expect(store.getState().ui.dialog).toMatchObject({ typed: '', update: 'allowed' });
  expect(effects.filter(({ kind }) => kind.startsWith('run'))).toEqual([]);

  // A plan that may run stays as it was shown.
  const { dialog } = store.getState().ui;
  link(store, { state: 'failed', sinceMs: 0, failure: REFUSED });
  await new Promise(setImmediate);
  expect(store.getState().ui.dialog).toBe(dialog);
});

it.each([
  ['', false],
  [', and says so if the first plan was read', true],
])('asks for the name once the settings of the unit turn out to be a hazard%s', async (_, isRead) => {
  const store = sampleStore('healthy');
  withPlanner(store);
  const planning = () => ({ cluster: store.getState().cluster, sudo: true });
  onTestFinished(reconsider(store, (request) => planRequest({ ...request, ...planning() })));
  for (const key of ['l', 'l', 'r']) press(store, [key]);
  const { target, unit, typed } = askedPlan(store);
  expect(typed).toBeUndefined();
  if (isRead) store.dispatch({ kind: 'quiet' });

  const answer = [{ unit, load: 'loaded', isActive: true, values: new Map([['FailureAction', ['reboot']]]) }];
  const observations = [{ kind: 'unitSettings', node: target.node, answer } as const];
  store.dispatch({ kind: 'observed', observations, nowMs: store.getState().nowMs });
  await waitFor(() => expect(askedPlan(store).risk).toEqual({ kind: 'hazard' }));
  const state = store.getState();
  const [first] = state.ui.dialog ? dialogEntries(state, state.ui.dialog, 'brief') : [];
  expect(first?.text.includes('The plan has changed')).toBe(isRead);
});

it('plans again when a standby turns out to be the primary while the confirmation is open', async () => {
  const store = sampleStore('healthy');
  withPlanner(store);
  for (const key of ['l', 'l', 'r']) press(store, [key]);
  const state = store.getState();
  const withRole = (fixedRole: 'primary' | 'standby') => {
    const instances = new Map([...state.cluster.instances].map(([id, one]) => [id, { ...one, fixedRole }]));
    return { ...state, cluster: { ...state.cluster, instances } };
  };
  const plan = vi.fn((request) => planRequest({ ...request, cluster: state.cluster, sudo: true }));
  const subscribe = vi.spyOn(store, 'subscribe');
  onTestFinished(reconsider(store, plan));
  const [listener] = subscribe.mock.lastCall ?? [];
  const plansAfter = async (role: 'primary' | 'standby') => {
    listener?.(withRole(role), withRole('standby'));
    await new Promise(setImmediate);
    return plan.mock.calls.length;
  };
  expect([await plansAfter('standby'), await plansAfter('primary')]).toEqual([0, 1]);
});
