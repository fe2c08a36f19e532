import { expect, test } from 'vitest';
import { withUnits } from '../../../../src/act/plan/steps.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { createStoreFrom } from '../../../../src/state/store.ts';
import { palette } from '../../../helpers/keys.ts';
import { mount } from '../../../helpers/mount.tsx';
import { askedPlan, withPlanner } from '../../../helpers/planner.ts';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

/** The cursor is on the row of chainfire. */
const consoleWith = (change: (node: string) => Partial<UnitFacts>) => {
  const state = sampleStore('healthy').getState();
  const cluster = state.inventory.nodes.reduce(
    (before, { name }) => withUnits(before, name, () => change(name)),
    state.cluster,
  );
  const store = createStoreFrom({ ...state, cluster, facts: cluster.facts });
  withPlanner(store);
  return { store, ...mount(store) };
};

const CTRL_E = '\u0005';

test.each([[[...palette('reload')]], [['r', CTRL_E]]])(
  '%j asks to reload one node after the other',
  (keys) => {
    const { press } = consoleWith(() => ({ canReload: true }));
    const frame = press(...keys);
    expect(frame).toMatch(/Reload chainfire on 3 nodes.*stops at the\W+first failure.*systemctl reload/su);
  },
);

test('the palette reloads a service that is not selected on all its nodes', () => {
  const { press } = consoleWith(() => ({ canReload: true }));
  expect(press(':', ...'reload flaredb', '\r')).toContain('Reload flaredb on 3 nodes');
});

test('a restart offers a reload only if all its units have one', () => {
  expect(consoleWith(() => ({ canReload: true })).press('r')).toContain('Ctrl-E reload instead');
  const { press } = consoleWith((node) => ({ canReload: node !== 'node02' }));
  expect(press('r', CTRL_E)).toMatch(/Restart chainfire(?!.*reload instead)/su);
});

test('a kill costs a vote', () => {
  const { store, press } = consoleWith(() => ({}));
  press('l', 'j', ...palette('kill'));
  expect(askedPlan(store)).toMatchObject({
    confirmationText: 'chainfire',
    quorum: [{ now: 3, during: 2 }, { during: 2 }],
  });
});

test.each<[string, Partial<UnitFacts>]>([
  ['restart', {}],
  ['restart', { active: 'failed', sub: 'failed' }],
  ['start', { active: 'inactive', sub: 'dead' }],
  ['thaw', { isFrozen: true }],
])('r does what the footer says: %s for %j', (verb, change) => {
  const { store, press } = consoleWith(() => change);
  expect(press('l', 'j')).toContain(` r ${verb} `);
  press('r');
  expect(askedPlan(store).verb).toBe(verb);
});
