/** Tests the start of a stopped service on node01 while plasmatop does not know what runs on node02. */

import { expect, it } from 'vitest';
import { planRequest } from '../../../../src/act/rollout/fix.ts';
import { selectInventoryNodes } from '../../../../src/config/inventory.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { ownStopOf, planOn, STOPPED, smallCluster } from './small-cluster.ts';

const AFTER_OWN_STOP = { snapshot: { monotonicMs: 900_000 }, observations: [ownStopOf('node01')] };

const stoppedOnNode01 = (unit: string): Cluster =>
  smallCluster({ nodes: 1, services: { app: { unit } }, units: { 'app@node01': STOPPED } });

const withNode02 = (cluster: Cluster, services: readonly string[] = []): Cluster => {
  const node = { name: 'node02', address: 'node02', services, ports: new Map(), tags: [] };
  return { ...cluster, inventory: { ...cluster.inventory, nodes: [...cluster.inventory.nodes, node] } };
};

const whileDiscovering = (cluster: Cluster): Cluster => ({
  ...withNode02(cluster),
  topology: { ...cluster.topology, unreadNodes: ['node02'] },
  facts: {
    ...cluster.facts,
    units: new Map(cluster.facts.units).set('node02', { atMs: cluster.atMs, units: [] }),
  },
});

const selectingNode01 = (cluster: Cluster): Cluster => {
  const selected = selectInventoryNodes({ ...cluster, selectors: ['node01'] });
  return selected.ok ? { ...cluster, inventory: selected.inventory } : cluster;
};

const DATABASE = 'postgresql@15-main.service';

it.each<[string, (cluster: Cluster) => Cluster]>([
  ['ssh to another node does not answer', (cluster) => withNode02(cluster)],
  ['discovery has not finished on another node', whileDiscovering],
  ['--nodes leaves out a configured member', (cluster) => selectingNode01(withNode02(cluster, ['app']))],
  [
    '--nodes names only one node',
    (cluster) => ({ ...cluster, topology: { ...cluster.topology, isDiscovered: true } }),
  ],
])('a database may become a second primary if %s, whereas a web server may start', (_, obscure) => {
  const cluster = obscure(stoppedOnNode01(DATABASE));
  expect(planOn(cluster, 'start').hazards).toEqual([
    expect.stringContaining('may start as a second primary'),
  ]);
  expect(planRequest({ verb: 'fix', cluster, sudo: false }).steps).toEqual([]);
  expect(planOn(obscure(stoppedOnNode01('nginx.service')), 'start').confirmationText).toBeUndefined();
});

it('a database starts on a plain yes if the configuration says that no other node runs it', () => {
  const cluster = selectingNode01(withNode02(stoppedOnNode01(DATABASE), ['web']));
  expect(planOn(cluster, 'start').confirmationText).toBeUndefined();
});

it('unknown software may have been moved to an unread node', () => {
  expect(planOn(withNode02(stoppedOnNode01('app.service')), 'start').hazards).toEqual([
    'node02 has not been read, and may have taken over from app on node01',
  ]);
});

it('unknown software may have been moved to a node on which it first started after the stop', () => {
  const nameIfPeerStartedAt = (activeEnterMs: number) => {
    const units = { 'app@node01': { ...STOPPED, activeExitMs: 500_000 }, 'app@node02': { activeEnterMs } };
    return planOn(smallCluster({ units, ...AFTER_OWN_STOP }), 'start').confirmationText;
  };
  expect([nameIfPeerStartedAt(600_000), nameIfPeerStartedAt(1000)]).toEqual(['app', undefined]);
});

it('unknown software that ran on two nodes at once may start while a third node is unread', () => {
  const units = {
    'app@node01': { ...STOPPED, activeExitMs: 500_000 },
    'app@node02': { activeEnterMs: 1000 },
  };
  const cluster = smallCluster({ units, ...AFTER_OWN_STOP });
  const unread = { name: 'node03', address: 'node03', services: [], ports: new Map(), tags: [] };
  const inventory = { ...cluster.inventory, nodes: [...cluster.inventory.nodes, unread] };
  expect(planOn({ ...cluster, inventory }, 'start').confirmationText).toBeUndefined();
});
