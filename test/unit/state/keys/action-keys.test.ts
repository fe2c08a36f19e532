/** Tests how reload, kill and the context-sensitive `r` key are requested in the mounted app. */

import { expect, test } from 'vitest';
import { withUnits } from '../../../../src/act/plan/attempts.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { createStoreFrom } from '../../../../src/state/store.ts';
import { paletteKeys } from '../../../helpers/keys.ts';
import { mount } from '../../../helpers/mount.tsx';
import { planInDialog, withPlanner } from '../../../helpers/planner.ts';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

const SELECT_FIRST_INSTANCE = ['l', 'j'];

/** Mounts a healthy cluster whose units have these facts on each node. The cursor is on the row of chainfire. */
const mountWithUnits = (unitFacts: (node: string) => Partial<UnitFacts>) => {
  const state = sampleStore('healthy').getState();
  const cluster = state.inventory.nodes.reduce(
    (before, { name }) => withUnits(before, name, () => unitFacts(name)),
    state.cluster,
  );
  const store = createStoreFrom({ ...state, cluster, facts: cluster.facts });
  withPlanner(store);
  return { store, ...mount(store) };
};

const CTRL_E = '\u0005';

test.each([[[...paletteKeys('reload')]], [['r', CTRL_E]]])(
  'the keys %j open the confirmation of a rolling reload',
  (keys) => {
    const { press } = mountWithUnits(() => ({ canReload: true }));
    const frame = press(...keys);
    expect(frame).toMatch(/Reload chainfire on 3 nodes, one at a time.*systemctl reload/su);
  },
);

test('the palette offers a reload on all nodes for a service that is not selected', () => {
  const { press } = mountWithUnits(() => ({ canReload: true }));
  expect(press(':', ...'reload flaredb', '\r')).toContain('Reload flaredb on 3 nodes');
});

test('the restart confirmation offers a reload only if all units support reloading', () => {
  expect(mountWithUnits(() => ({ canReload: true })).press('r')).toContain('Ctrl-E reload instead');
  const { press } = mountWithUnits((node) => ({ canReload: node !== 'node02' }));
  expect(press('r', CTRL_E)).toMatch(/Restart chainfire(?!.*reload instead)/su);
});

test('killing a quorum member is forecast to lose a vote, and requires a typed name', () => {
  const { store, press } = mountWithUnits(() => ({}));
  press(...SELECT_FIRST_INSTANCE, ...paletteKeys('kill'));
  expect(planInDialog(store)).toMatchObject({
    confirmationText: 'chainfire',
    quorum: [{ now: 3, during: 2 }, { during: 2 }],
  });
});

test.each<[string, Partial<UnitFacts>]>([
  ['restart', {}],
  ['restart', { active: 'failed', sub: 'failed' }],
  ['start', { active: 'inactive', sub: 'dead' }],
  ['thaw', { isFrozen: true }],
])('the r key plans the verb shown in the footer: %s for a unit with %j', (verb, unitFacts) => {
  const { store, press } = mountWithUnits(() => unitFacts);
  expect(press(...SELECT_FIRST_INSTANCE)).toContain(` r ${verb} `);
  press('r');
  expect(planInDialog(store).verb).toBe(verb);
});
