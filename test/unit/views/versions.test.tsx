/** Tests how pending restarts and reboots are shown, filtered and marked. */

import { expect, it, onTestFinished } from 'vitest';
import { instancesOf } from '../../../src/model/lookup.ts';
import { unitIn } from '../../../src/model/unit-state.ts';
import type { NodeVersions, UnitVersion } from '../../../src/model/versions.ts';
import { versionText } from '../../../src/state/versions.ts';
import { openScreen } from '../../helpers/frame.tsx';
import { mount } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

/** A healthy cluster in which FiberLB and the kernel were upgraded on node02. `outdated` describes an earlier run. */
const afterUpgrade = (outdated: { bootId?: string; invocation?: string } = {}) => {
  const store = sampleStore('healthy');
  const versions = [...store.getState().facts.units].map(([node, snapshot]): [string, NodeVersions] => {
    const isUpgraded = node === 'node02';
    const unit: UnitVersion = {
      unit: 'fiberlb.service',
      invocation: outdated.invocation ?? unitIn(snapshot, 'fiberlb.service')?.invocation,
      package: { name: 'fiberlb', version: isUpgraded ? '2:1.4.1-3' : '2:1.4.0-1' },
      changed: isUpgraded ? [{ path: '/usr/bin/fiberlb', role: 'program' }] : [],
      isPartial: false,
    };
    const rebootReason = isUpgraded ? '/run/reboot-required exists' : undefined;
    return [
      node,
      { bootId: outdated.bootId ?? snapshot.bootId, kernel: '6.1.0', rebootReason, units: [unit] },
    ];
  });
  store.dispatch({ kind: 'loaded', data: { versions: new Map(versions) } });
  return { store, screen: mount(store, 140, 40) };
};

it('after an upgrade, filtering by "restart" and pressing Space marks only the instance that needs a restart', () => {
  const { store, screen } = afterUpgrade();
  expect(screen.text()).toMatch(/fiberlb .*● ok, needs a restart .* mixed/u);
  expect(screen.press('/', ...'restart', '\r', ' ')).toMatch(/node02 +● ok +needs a restart .* 1\.4\.1/u);
  expect([...store.getState().ui.marks]).toEqual(['fiberlb@node02']);
});

it('a pending restart does not have the colour of health', async () => {
  const screen = await openScreen(afterUpgrade().store, 140, 40, { ascii: false, color: 'truecolor' });
  onTestFinished(screen.close);
  expect(screen.find('ok, needs a restart').color).toBeDefined();
  expect(screen.find('needs a restart').color).toBeUndefined();
});

it('names the node that needs a reboot, with the evidence', () => {
  const { screen } = afterUpgrade();
  expect(screen.text()).toContain('A reboot is needed on node02.');
  const text = screen.press('2', '/', ...'reboot', '\r');
  expect(text).toMatch(/❯node02 .* needs a reboot/u);
  expect(text).toContain('because /run/reboot-required exists');
  expect(text).not.toMatch(/^ node01/mu);
});

it('clears the restart and reboot notices once the unit has restarted and the node has rebooted', () => {
  expect(afterUpgrade({ bootId: 'earlier', invocation: 'earlier' }).screen.text()).not.toMatch(
    /needs a|reboot/u,
  );
});

it('warns that the restart filter is incomplete while the versions of some nodes have not been read', () => {
  expect(mount(sampleStore('healthy'), 120, 40).press('/', ...'restart')).toContain('3 nodes not read');
});

it('the launcher of a stopped instance does not make the versions mixed', () => {
  const state = sampleStore('quorum-lost').getState();
  const instances = instancesOf(state.cluster, 'chainfire');
  const versions = instances.map(({ node, unit }): [string, NodeVersions] => {
    const owner =
      node === 'node01'
        ? { name: 'chainfire-15', version: '15.18' }
        : { name: 'chainfire-common', version: '248' };
    const units = [
      {
        unit: 'chainfire.service',
        invocation: unit?.invocation,
        package: owner,
        changed: [],
        isPartial: false,
      },
    ];
    return [node, { bootId: undefined, kernel: undefined, rebootReason: undefined, units }];
  });
  expect(versionText({ ...state, versions: new Map(versions) }, instances)).toBe('15.18');
});
