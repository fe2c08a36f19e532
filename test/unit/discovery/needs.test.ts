/**
 * Tests how discovery infers dependencies between services, on edited output of the recorded web shop. `needs` lists
 * observed dependencies, `mayNeed` guessed ones, and `sameNode` those that apply within one node.
 */
import { expect, it } from 'vitest';
import { draftOf } from '../../../src/discovery/draft.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { recordedShopNodes } from './shop.ts';

const dependenciesOf = (name: string, editOutput: Parameters<typeof recordedShopNodes>[0]) => {
  const nodes = recordedShopNodes(editOutput);
  const { topology } = toDiscoveredTopology({ draft: draftOf(nodes), checks: new Map(), nodes, silent: [] });
  const { needs, mayNeed, sameNode } = topology.services.find((one) => one.name === name) ?? {};
  return { needs, mayNeed, sameNode };
};

/** Replaces all recorded connections with these lines of `ss`. */
const withConnections = (text: string, open = '', closed = ''): string =>
  text.replace(
    /plasmatop:connections[\s\S]*(?=plasmatop:end)/u,
    `plasmatop:connections\n${open}\nplasmatop:closed\n${closed}\n`,
  );

const withAfterProperty = (text: string, unit: string, others: string): string =>
  text.replace(`Id=${unit}\n`, `Id=${unit}\nAfter=${others}\n`);

it('guesses a dependency from the software definition if no connection is observed', () => {
  expect(dependenciesOf('patroni', (text) => withConnections(text))).toEqual({
    needs: [],
    mayNeed: ['etcd'],
  });
});

it('guesses a dependency from After=, for services on the same node', () => {
  const editOutput = (text: string) =>
    withAfterProperty(text, 'nginx.service', 'basic.target etcd.service redis-server@cart.service');
  expect(dependenciesOf('nginx', editOutput)).toEqual({ needs: [], mayNeed: ['etcd'], sameNode: ['etcd'] });
});

it('does not guess a dependency in the opposite direction of an observed connection', () => {
  const editOutput = (text: string) => withAfterProperty(text, 'etcd.service', 'patroni@15-shop.service');
  expect(dependenciesOf('etcd', editOutput)).toEqual({ needs: [] });
});

it('marks a dependency as node-local if the connection uses loopback', () => {
  const open = '0 0 127.0.0.1:50000 127.0.0.1:2379 cgroup:/system.slice/nginx.service';
  expect(dependenciesOf('nginx', (text) => withConnections(text, open))).toEqual({
    needs: ['etcd'],
    sameNode: ['etcd'],
  });
});

it('guesses that the only unrecognised service on a node depends on nginx if that node has closed connections to the nginx port', () => {
  const closed = [1, 2, 3].map((one) => `0 0 10.77.0.13:5000${one} 10.77.0.12:8081`).join('\n');
  const editOutput = (text: string, node: string) =>
    node === 'node03'
      ? withConnections(text, '', closed)
          .replaceAll('redis-server', 'carts')
          .replaceAll('prometheus-node-exporter.service', 'exporter.scope')
      : withConnections(text);
  expect(dependenciesOf('carts', editOutput)).toEqual({ needs: [], mayNeed: ['nginx'] });
});

it('guesses the dependencies of an exporter only from its software definition', () => {
  const editOutput = (text: string) =>
    text
      .replaceAll('prometheus-node-exporter', 'prometheus-ha_cluster_exporter')
      .replaceAll('dnsmasq', 'corosync');
  const guessed = { needs: [], mayNeed: ['corosync'], sameNode: ['corosync'] };
  expect(dependenciesOf('prometheus-ha_cluster_exporter', editOutput)).toEqual(guessed);
});
