/**
 * Tests the text of the first-boot view: its summary after a boot, short terminals, and a node's clock skew.
 * `watch(ms)` polls the simulated demo cluster into the store until that simulated time.
 */
import { describe, expect, it } from 'vitest';
import type { ScenarioName } from '../../../src/demo/sim/scenarios.ts';
import { bootOf } from '../../../src/state/boot.ts';
import { FirstBootView } from '../../../src/views/first-boot/first-boot-view.tsx';
import { watchBoot } from '../../helpers/boot-cluster.ts';
import { textOf } from '../../helpers/mount.tsx';
import { NOW_MS } from '../../helpers/sample-cluster.ts';
import { runScriptOn } from '../../unit/demo/shells.ts';

const viewAfterRestart = (scenario: ScenarioName, node: string, afterMs: number): string => {
  const { world, store, advanceTo } = watchBoot({ scenario });
  advanceTo(5000);
  runScriptOn(world, node, 'systemctl restart --no-block chainfire');
  advanceTo(world.nowMs + afterMs);
  return textOf(<FirstBootView />, store.getState(), { rows: 20 });
};

describe('the summary after a boot', () => {
  it('the summary after a boot shows restarted units as starting again, not as failed', () => {
    expect(viewAfterRestart('steady', 'node02', 4000)).toMatch(
      /^ ◌ The boot has ended; 7 of 45 steps are starting again\.\n +chainfire on node02: starting 0:0\d/u,
    );
  });

  it('the summary after a boot shows a unit in a crash loop as not done', () => {
    expect(viewAfterRestart('stuck-restart', 'node03', 15_000)).toMatch(
      /^ ✖ 38 of 45 steps done\. chainfire on node03 has failed\./u,
    );
  });
});

it.each([10, 14])(
  'the first-boot view with a height of %i rows shows every node, and the step that fails',
  (rows) => {
    const { store, advanceTo } = watchBoot({ scenario: 'join-failure' });
    advanceTo(64_000);
    const text = textOf(<FirstBootView />, store.getState(), { columns: 80, rows });
    expect(text).toMatch(/▸ node01 .*\n.▸ node02 .*\n❯▾ node03 [\s\S]*✖ flaredb-cluster-join[\s\S]*\n log /u);
  },
);

const BOOT_ID = '0123abcd'.repeat(4);

/** The view while the clock of the node that holds up the boot is `offMs` ahead. */
const viewWithClockSkew = (offMs: number): string => {
  const { store, advanceTo } = watchBoot({ endMs: 20_000 });
  advanceTo(20_000);
  const node = bootOf(store.getState()).heldBy?.node ?? '';
  const snapshot = store.getState().facts.units.get(node);
  if (snapshot?.monotonicMs === undefined) throw new Error('no snapshot');
  const wall = {
    atUs: (snapshot.atMs + offMs) * 1000,
    monotonicUs: snapshot.monotonicMs * 1000,
    boot: BOOT_ID,
  };
  store.dispatch({
    kind: 'observed',
    observations: [
      { kind: 'units', node, snapshot: { ...snapshot, bootId: BOOT_ID } },
      { kind: 'log', node, lines: [], dropped: 0, wall },
    ],
    nowMs: NOW_MS,
  });
  return textOf(<FirstBootView />, store.getState(), { rows: 20 });
};

describe('the log of a boot', () => {
  it.each([
    [7_200_000, /^ log {2}\d\d:\d\d:\d\d {2}its clock is 2 h ahead {2}\S/mu],
    [-95_000, /^ log {2}\d\d:\d\d:\d\d {2}its clock is 2 min behind {2}\S/mu],
    [1_900, /^ log {2}\d\d:\d\d:\d\d {2}Starting/mu],
  ])(
    'the log line of the first-boot view mentions a large clock skew of the node, but not a small skew: %i ms',
    (offMs, expected) => {
      expect(viewWithClockSkew(offMs)).toMatch(expected);
    },
  );
});
