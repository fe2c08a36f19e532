/**
 * Tests software definitions (known/*.yaml) that were never verified against the real program, such as that of
 * libvirtd.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { planAction } from '../../../src/act/plan/plan.ts';
import { loadCustomSoftware } from '../../../src/config/topology/known-software.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { parseUnits } from '../../../src/discovery/node-queries.ts';
import { toDiscoveredTopology as describeCluster } from '../../../src/discovery/to-topology.ts';
import { afterPolls, evaluateWorld, makeUnit, withSnapshot, worldWithNodes } from '../diagnose/world.ts';

/** The topology that `discover` writes for a node with this daemon. */
const topologyWith = (name: string) => {
  const showOutput = `Id=${name}.service\nLoadState=loaded\nUnitFileState=enabled\nActiveState=active`;
  const units = parseUnits(`plasmatop:units\n${showOutput}\nplasmatop:end\n`) ?? [];
  const nodes = [{ node: 'node01', address: 'node01', units }];
  return describeCluster({ draft: draftOf(nodes), nodes, checks: new Map([[name, []]]), silent: [] })
    .topology;
};

/** The user impact and the blind spots that the discovered service declares. */
const claimsOf = (name: string) => {
  const [service] = topologyWith(name).services;
  return { impact: service?.impact.map(({ text }) => text), blindSpots: service?.limitations };
};

const loadCustomDefinition = (text: string): void => {
  const folder = mkdtempSync(join(tmpdir(), 'known-'));
  onTestFinished(() => {
    loadCustomSoftware([]);
    rmSync(folder, { recursive: true });
  });
  writeFileSync(join(folder, 'mine.yaml'), text, { mode: 0o600 });
  expect(loadCustomSoftware([folder])).toEqual([]);
};

const NEVER_TESTED = [expect.stringContaining('never tested against this program')];
const IMPACT = 'impact: [{ severity: lost, text: Desktops are down }]';

it('marks an untested software definition as untested and claims no user impact for it', () => {
  expect(claimsOf('libvirtd')).toEqual({ impact: [], blindSpots: NEVER_TESTED });
  expect(claimsOf('nginx')).toEqual({ impact: ['Nobody reaches the websites'] });
});

it('lists as a blind spot of sssd that its checks cannot detect whether it reaches its directory', () => {
  expect(claimsOf('sssd').blindSpots).toEqual(['whether it reaches its directory']);
});

it('flags the restart of the last instance of untested software as a risk', () => {
  const world = afterPolls(worldWithNodes(1, undefined, topologyWith('libvirtd')), 3);
  const plan = planAction({
    cluster: evaluateWorld(afterPolls(withSnapshot(world, 'node01', [makeUnit('libvirtd')]), 1)),
    sudo: false,
    verb: 'restart',
    target: { kind: 'instance', service: 'libvirtd', node: 'node01' },
  });
  expect(plan.risk).toEqual({ kind: 'last-instance', titles: ['libvirtd'] });
});

it.each([
  ['mine', '', undefined],
  ['libvirtd', '', NEVER_TESTED],
  ['libvirtd', 'tested: [11.3.0]', undefined],
])(
  'uses the user impact that a custom definition of %s declares, whether or not it lists tested versions (%j)',
  (name, tested, blindSpots) => {
    loadCustomDefinition(`units: [${name}]\n${IMPACT}\n${tested}`);
    expect(claimsOf(name)).toEqual({ impact: ['Desktops are down'], blindSpots });
  },
);
