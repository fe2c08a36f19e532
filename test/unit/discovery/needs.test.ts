/** Who needs whom, where no open connection tells it. */
import { expect, it } from 'vitest';
import { draftOf } from '../../../src/discovery/draft.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { shop } from './shop.ts';

const serviceOf = (name: string, change: Parameters<typeof shop>[0]) => {
  const nodes = shop(change);
  const { topology } = toDiscoveredTopology({ draft: draftOf(nodes), checks: new Map(), nodes, silent: [] });
  const { needs, mayNeed, sameNode } = topology.services.find((one) => one.name === name) ?? {};
  return { needs, mayNeed, sameNode };
};

const withConnections = (text: string, open = '', closed = ''): string =>
  text.replace(
    /plasmatop:connections[\s\S]*(?=plasmatop:end)/u,
    `plasmatop:connections\n${open}\nplasmatop:closed\n${closed}\n`,
  );

const after = (text: string, unit: string, others: string): string =>
  text.replace(`Id=${unit}\n`, `Id=${unit}\nAfter=${others}\n`);

it('is guessed from what is known of the software', () => {
  expect(serviceOf('patroni', (text) => withConnections(text))).toEqual({ needs: [], mayNeed: ['etcd'] });
});

it('is guessed from After=, for services on the same node', () => {
  const change = (text: string) =>
    after(text, 'nginx.service', 'basic.target etcd.service redis-server@cart.service');
  expect(serviceOf('nginx', change)).toEqual({ needs: [], mayNeed: ['etcd'], sameNode: ['etcd'] });
});

it('is not guessed against a connection', () => {
  const change = (text: string) => after(text, 'etcd.service', 'patroni@15-shop.service');
  expect(serviceOf('etcd', change)).toEqual({ needs: [] });
});

it('is on the same node if it is reached over loopback', () => {
  const open = '0 0 127.0.0.1:50000 127.0.0.1:2379 cgroup:/system.slice/nginx.service';
  expect(serviceOf('nginx', (text) => withConnections(text, open))).toEqual({
    needs: ['etcd'],
    sameNode: ['etcd'],
  });
});

it('is guessed from closed connections, if one server of unknown software on their node can have made them', () => {
  const closed = [1, 2, 3].map((one) => `0 0 10.77.0.13:5000${one} 10.77.0.12:8081`).join('\n');
  const change = (text: string, node: string) =>
    node === 'node03'
      ? withConnections(text, '', closed)
          .replaceAll('redis-server', 'carts')
          .replaceAll('prometheus-node-exporter.service', 'exporter.scope')
      : withConnections(text);
  expect(serviceOf('carts', change)).toEqual({ needs: [], mayNeed: ['nginx'] });
});

it('is guessed for an exporter only from what is known of it', () => {
  const change = (text: string) =>
    text
      .replaceAll('prometheus-node-exporter', 'prometheus-ha_cluster_exporter')
      .replaceAll('dnsmasq', 'corosync');
  const guessed = { needs: [], mayNeed: ['corosync'], sameNode: ['corosync'] };
  expect(serviceOf('prometheus-ha_cluster_exporter', change)).toEqual(guessed);
});
