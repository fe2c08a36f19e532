/** Tests the warning and the hazard for restarting a service whose configuration file changed after it started. */

import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { warningEntries } from '../../../../src/views/confirm/confirm-entries.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import {
  evaluateWorld,
  makeUnit,
  nodeName,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../../diagnose/world.ts';

/** `needs` is the YAML list of web's dependencies. `checkedInvocation` is the run of lb whose files were checked. */
type Setup = {
  readonly nodes?: number;
  readonly needs?: string;
  readonly checkedInvocation?: string;
  readonly isReloaded?: boolean;
};

/** On node01, the configuration of lb has changed since its process started. */
const clusterOf = ({
  nodes = 2,
  needs = '[]',
  checkedInvocation = 'now',
  isReloaded,
}: Setup = {}): Cluster => {
  const topology = topologyFromYaml(`{ name: x, services: [
    { name: lb, unit: lb.service, impact: [{ severity: degraded, text: Slow pages }] },
    { name: web, unit: web.service, needs: ${needs} }] }`);
  const runningWorld = Array.from({ length: nodes }, (_, index) => nodeName(index + 1)).reduce(
    (world, node) =>
      withObservations(withSnapshot(world, node, [makeUnit('lb', { invocation: 'now' }), makeUnit('web')]), [
        { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
      ]),
    worldWithNodes(nodes, undefined, topology),
  );
  const parts = [
    {
      path: '/etc/lb.cfg',
      role: 'configuration',
      isNewer: true,
      ...(!isReloaded && { isUnloaded: true as const }),
    },
    { path: '/usr/bin/lb', role: 'program' },
  ] as const;
  const response = { atMs: START_MS, units: [{ unit: 'lb.service', invocation: checkedInvocation, parts }] };
  return evaluateWorld(withObservations(runningWorld, [{ kind: 'manifest', node: 'node01', response }]));
};

const restartPlan = (cluster: Cluster) => planRestart({ cluster, sudo: false, instance: 'lb@node01' });
const warningTexts = (cluster: Cluster) =>
  warningEntries([restartPlan(cluster)], cluster).map(({ text }) => text);
const HAZARD = 'lb on node01 would start with changed files, and no other instance takes over if that fails';

describe('a file that is newer than the process', () => {
  it('a file that a reload has read gives no warning', () => {
    expect(warningTexts(clusterOf({ isReloaded: true }))).toEqual([]);
  });

  it('restarting a redundant instance whose configuration file has changed gives a warning, but requires no typed name', () => {
    expect(warningTexts(clusterOf())).toEqual(['/etc/lb.cfg is newer than the running process on node01']);
    expect(restartPlan(clusterOf()).confirmationText).toBeUndefined();
  });

  it.each<[string, Setup]>([
    ['the only instance', { nodes: 1 }],
    ['an instance that a service on its node needs', { needs: '[{ service: lb, sameNode: true }]' }],
  ])('after a configuration file has changed, a typed name is required to restart %s', (_, setup) => {
    expect(restartPlan(clusterOf(setup))).toMatchObject({ confirmationText: 'lb', hazards: [HAZARD] });
  });

  it('a changed file causes no warning if the unit has restarted since its files were checked', () => {
    expect(warningTexts(clusterOf({ checkedInvocation: 'earlier' }))).toEqual([]);
  });

  it('a confirmed restart of a sole instance is refused if a changed file is detected after the confirmation', () => {
    const confirmedPlan = restartPlan(clusterOf({ nodes: 1, checkedInvocation: 'earlier' }));
    expect(
      objectionsSinceConfirmation(confirmedPlan, restartPlan(clusterOf({ nodes: 1 })), START_MS),
    ).toEqual([`${HAZARD}: check the plan again`]);
  });
});
