/** Known software whose file was never run against the program. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { planAction } from '../../../src/act/plan/plan.ts';
import { loadCustomSoftware } from '../../../src/config/topology/known-software.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { parseUnits } from '../../../src/discovery/node-queries.ts';
import { toDiscoveredTopology as describeCluster } from '../../../src/discovery/to-topology.ts';
import { judged, looked, rounds, unit, worldOf } from '../diagnose/world.ts';

/** The topology that `discover` writes for a node with this daemon. */
const topologyWith = (name: string) => {
  const shown = `Id=${name}.service\nLoadState=loaded\nUnitFileState=enabled\nActiveState=active`;
  const units = parseUnits(`plasmatop:units\n${shown}\nplasmatop:end\n`) ?? [];
  const nodes = [{ node: 'node01', address: 'node01', units }];
  return describeCluster({ draft: draftOf(nodes), nodes, checks: new Map([[name, []]]), silent: [] })
    .topology;
};

const claimsOf = (name: string) => {
  const [service] = topologyWith(name).services;
  return { impact: service?.impact.map(({ text }) => text), notKnown: service?.unseen };
};

const teach = (text: string): void => {
  const folder = mkdtempSync(join(tmpdir(), 'known-'));
  onTestFinished(() => {
    loadCustomSoftware([]);
    rmSync(folder, { recursive: true });
  });
  writeFileSync(join(folder, 'mine.yaml'), text, { mode: 0o600 });
  expect(loadCustomSoftware([folder])).toEqual([]);
};

const NEVER_TESTED = [expect.stringContaining('never tested against this program')];
const IMPACT = 'impact: [{ severity: lost, text: No desk works }]';

it('says so and claims no impact, unlike a file with real answers', () => {
  expect(claimsOf('libvirtd')).toEqual({ impact: [], notKnown: NEVER_TESTED });
  expect(claimsOf('nginx')).toEqual({ impact: ['Nobody reaches the websites'] });
});

it('names the fault that the checks of a tested file miss', () => {
  expect(claimsOf('sssd').notKnown).toEqual(['whether it reaches its directory']);
});

it('still needs the name before its last instance is restarted', () => {
  const world = rounds(worldOf(1, undefined, topologyWith('libvirtd')), 3);
  const plan = planAction({
    cluster: judged(rounds(looked(world, 'node01', [unit('libvirtd')]), 1)),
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
])('has the impact that the operator gives to %s, with %j', (name, tested, notKnown) => {
  teach(`units: [${name}]\n${IMPACT}\n${tested}`);
  expect(claimsOf(name)).toEqual({ impact: ['No desk works'], notKnown });
});
