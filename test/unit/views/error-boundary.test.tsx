/** Tests that an error while rendering one part of the screen leaves the rest of the app usable. */

import { expect, it } from 'vitest';
import type { AppState } from '../../../src/state/state.ts';
import { createStoreFrom } from '../../../src/state/store.ts';
import { describeView } from '../../../src/views/screen-reader/describe-view.tsx';
import { takeDrawErrors } from '../../helpers/draw-errors.ts';
import { mount } from '../../helpers/mount.tsx';
import { withPlanner } from '../../helpers/planner.ts';
import { NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';

const CTRL_Y = '\u0019';

/** A copy of `value` that throws when `key` is read, as long as `isBroken` says so. */
const withThrowingField = <Value extends object>(
  value: Value,
  key: keyof Value,
  isBroken = () => true,
): Value =>
  Object.defineProperty({ ...value }, key, {
    get: () => {
      if (isBroken()) throw new Error('boom\u001b[2J');
      return value[key];
    },
  });

const healthyState = (): AppState => sampleStore('healthy').getState();

it('replaces a view that throws with its error, and still allows switching views', () => {
  const state = healthyState();
  const store = createStoreFrom({ ...state, facts: withThrowingField(state.facts, 'changes') });
  // The home view lists the changes, too.
  store.dispatch({ kind: 'command', command: 'view-nodes' });
  const { press } = mount(store, 100);
  const text = press('4');
  expect(text).toContain('The view "Events, newest first" could not be drawn: Error: boom');
  expect(text).not.toContain('\u001b[2J');
  expect(text).toMatch(/goes on watching.*bug.*\n.*: finds another view/u);
  expect(text).toContain(state.cluster.headline.sentence);
  expect(text).toContain('2 nodes');
  const stack = expect.stringContaining('boom');
  expect(takeDrawErrors()).toContainEqual({ what: 'error caught', where: 'events', stack });
  press('j');
  expect(store.getState().ui.notice?.text).toContain('this key failed');
  expect(press('2')).toMatch(/NODE +STATE/u);
  expect(press('4', '2')).not.toContain('could not be drawn');
  takeDrawErrors();
});

it('renders the header again once it stops throwing', () => {
  let isBroken = true;
  const state = healthyState();
  const store = createStoreFrom({
    ...state,
    inventory: withThrowingField(state.inventory, 'cluster', () => isBroken),
  });
  const { text } = mount(store);
  expect(text()).toContain('The header could not be drawn: Error: boom');
  expect(text()).toContain('chainfire');
  expect(takeDrawErrors()).toMatchObject([{ where: 'header' }]);
  isBroken = false;
  store.dispatch({ kind: 'tick', nowMs: NOW_MS + 10_000 });
  expect(text()).not.toContain('could not be drawn');
});

it('never runs an action whose confirmation failed to render', () => {
  const store = sampleStore('healthy');
  const effects = withPlanner(store);
  const { press, text } = mount(store, 120);
  press('l', 'j', 'j', 'r');
  const { dialog } = store.getState().ui;
  if (dialog?.kind !== 'confirm') throw new Error('no confirmation');
  press('n');
  // The second time, nothing else has changed since the error.
  for (const _ of [1, 2]) {
    store.dispatch({
      kind: 'planned',
      plan: {
        ...dialog.plan,
        steps: dialog.plan.steps.map((step) => ({ ...step, plan: withThrowingField(step.plan, 'commands') })),
      },
      recent: [],
    });
    expect(text()).toContain('nothing was done: the confirmation could not be drawn');
    store.dispatch({ kind: 'quiet' });
    press(CTRL_Y);
  }
  expect(effects.map(({ kind }) => kind)).not.toContain('run-plan');
  expect(takeDrawErrors()).toMatchObject([{ where: 'confirmation' }, { where: 'confirmation' }]);
  for (const key of ['r', CTRL_Y]) press(key);
  expect(effects.map(({ kind }) => kind)).toContain('run-plan');
});

it('reports the render error of a view to the screen reader', () => {
  const store = sampleStore('healthy');
  store.dispatch({ kind: 'command', command: 'impact' });
  const state = store.getState();
  const lines = describeView({ ...state, cluster: withThrowingField(state.cluster, 'capabilities') });
  expect(lines[0]).toContain('The view "Impact" could not be drawn');
});
