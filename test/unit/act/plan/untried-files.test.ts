import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { warningEntries } from '../../../../src/views/confirm/confirm-entries.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { topologyOf } from '../../diagnose/shop.ts';
import { judged, looked, nodeName, START, seen, unit, worldOf } from '../../diagnose/world.ts';

type Setting = { readonly nodes?: number; readonly needs?: string; readonly askedOf?: string };

/** On node01, the configuration of lb has changed since its process started. */
const clusterOf = ({ nodes = 2, needs = '[]', askedOf = 'now' }: Setting = {}): Cluster => {
  const topology = topologyOf(`{ name: x, services: [
    { name: lb, unit: lb.service, impact: [{ severity: degraded, text: Slow pages }] },
    { name: web, unit: web.service, needs: ${needs} }] }`);
  const running = Array.from({ length: nodes }, (_, at) => nodeName(at + 1)).reduce(
    (world, node) =>
      seen(looked(world, node, [unit('lb', { invocation: 'now' }), unit('web')]), [
        { kind: 'connection', node, connection: { state: 'up', sinceMs: START } },
      ]),
    worldOf(nodes, undefined, topology),
  );
  const parts = [
    { path: '/etc/lb.cfg', role: 'configuration', isNewer: true },
    { path: '/usr/bin/lb', role: 'program' },
  ] as const;
  const response = { atMs: START, units: [{ unit: 'lb.service', invocation: askedOf, parts }] };
  return judged(seen(running, [{ kind: 'manifest', node: 'node01', response }]));
};

const restart = (cluster: Cluster) => planRestart({ cluster, sudo: false, instance: 'lb@node01' });
const warnings = (cluster: Cluster) => warningEntries([restart(cluster)], cluster).map(({ text }) => text);
const HAZARD = 'lb on node01 would start with changed files, and no other instance takes over if that fails';

describe('a file that is newer than the process', () => {
  it('is named in the confirmation, and a yes is enough beside another instance', () => {
    expect(warnings(clusterOf())).toEqual(['/etc/lb.cfg is newer than the running process on node01']);
    expect(restart(clusterOf()).confirmationText).toBeUndefined();
  });

  it.each<[string, Setting]>([
    ['the only instance', { nodes: 1 }],
    ['an instance that a service on its node needs', { needs: '[{ service: lb, sameNode: true }]' }],
  ])('needs the name for %s', (_, setting) => {
    expect(restart(clusterOf(setting))).toMatchObject({ confirmationText: 'lb', hazards: [HAZARD] });
  });

  it('says nothing of a later run', () => {
    expect(warnings(clusterOf({ askedOf: 'earlier' }))).toEqual([]);
  });

  it('ends a plain yes that was given before the node had answered', () => {
    const shown = restart(clusterOf({ nodes: 1, askedOf: 'earlier' }));
    expect(objectionsSinceConfirmation(shown, restart(clusterOf({ nodes: 1 })), START)).toEqual([
      `${HAZARD}: check the plan again`,
    ]);
  });
});
