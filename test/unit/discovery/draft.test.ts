/**
 * Tests the draft topology that discovery derives from the output of systemctl and ss. Most tests edit the recorded
 * output of a three-node web shop, in which `plasmatop:NAME` lines separate the sections.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type DiscoveryResult, nodeEntries } from '../../../src/discovery/discovery-result.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { parseSockets, parseUnits, parseUserUnits } from '../../../src/discovery/node-queries.ts';
import { topologyText } from '../../../src/discovery/render-yaml.ts';
import { toDiscoveredTopology as describeCluster } from '../../../src/discovery/to-topology.ts';
import { caseCount } from '../../helpers/cases.ts';
import { recordedShopNodes } from './shop.ts';

const discover = (nodes = recordedShopNodes()) => ({
  draft: draftOf(nodes),
  checks: new Map(),
  nodes,
  silent: [],
});
const serviceOf = (name: string, nodes = recordedShopNodes()) =>
  draftOf(nodes).services.find((service) => service.name === name);

describe('discovered services', () => {
  it('discovered services include network servers and exclude units of the operating system', () => {
    expect(draftOf(recordedShopNodes()).services.map(({ name }) => name)).toEqual([
      ...['dnsmasq', 'etcd', 'haproxy', 'nginx', 'patroni', 'prometheus-node-exporter', 'redis-server'],
    ]);
  });

  it('a discovered service is assigned to the nodes that run the service, with the ports used on each node', () => {
    expect([...(serviceOf('nginx')?.ports ?? [])]).toEqual([
      ['node01', [8080]],
      ['node02', [8081]],
    ]);
    expect(nodeEntries(discover())[2]).toEqual({
      name: 'node03',
      address: '10.77.0.13',
      services: ['dnsmasq', 'etcd', 'patroni', 'prometheus-node-exporter', 'redis-server', 'ssh'],
    });
  });

  it('connections from Patroni to etcd become a dependency, while connections between etcd members mark a peer port', () => {
    expect([...(serviceOf('patroni')?.needs.keys() ?? [])]).toEqual(['etcd']);
    expect([...(serviceOf('etcd')?.needs.keys() ?? [])]).toEqual([]);
    expect(serviceOf('etcd')?.peerPorts).toEqual([2380]);
  });

  it('discovery rates the impact of a database outage as "lost", and of a cache outage as "degraded"', () => {
    const text = topologyText(discover(), 'shop');
    expect(text).toContain('- {severity: lost, text: PostgreSQL is read-only, guess: true}');
    expect(text).toMatch(/- \{severity: degraded, text: .?Programs lose their sessions, queues and caches/u);
  });

  it('discovery describes a database outage as failing writes, not with the generic impact text of HAProxy', () => {
    const text = topologyText(discover(), 'shop');
    expect(text).toContain('- {severity: lost, text: Programs cannot write to their database, guess: true}');
    expect(text).not.toContain('Requests through HAProxy fail');
  });

  it("a folder in /var/lib owned by a service's account becomes the data directory, unless the choice is ambiguous", () => {
    const folders = [
      'postgres postgresql',
      'postgres postgresql.old',
      'redis redis',
      'redis carts',
      'etcd etcd',
    ];
    const owners = folders.map((line) => line.replace(' ', ' /var/lib/')).join('\n');
    const users = { 'patroni@15-shop': 'postgres', 'redis-server@cart': 'redis', etcd: 'etcd' };
    const nodes = recordedShopNodes((text) =>
      Object.entries(users).reduce(
        (all, [unit, user]) => all.replace(`Id=${unit}.service`, `Id=${unit}.service\nUser=${user}`),
        `plasmatop:owners\n${owners}\n${text}`,
      ),
    );
    const folderOf = (name: string) =>
      describeCluster(discover(nodes)).topology.services.find((service) => service.name === name)?.dataDir;
    expect(['patroni', 'redis-server', 'etcd'].map(folderOf)).toEqual([
      '/var/lib/postgresql',
      undefined,
      undefined,
    ]);
  });

  it('HAProxy is not assigned the data directory of etcd when both run under the same account', () => {
    const nodes = recordedShopNodes((text) =>
      `plasmatop:owners\netcd /var/lib/etcd\n${text}`.replaceAll(
        /^Id=(?:etcd|haproxy)\.service$/gmu,
        '$&\nUser=etcd',
      ),
    );
    const { services } = describeCluster(discover(nodes)).topology;
    expect(services.find(({ name }) => name === 'haproxy')).not.toHaveProperty('dataDir');
  });

  it("closed connections from HAProxy's node imply a dependency on nginx, but not on etcd, whose port has other clients", () => {
    const closedConnections = ['10.77.0.12:8081', '127.0.0.1:2379'].flatMap((to) =>
      Array.from({ length: 10 }, (_, index) => `0 0 10.77.0.11:${50_000 + index} ${to}`),
    );
    const nodes = recordedShopNodes((text, node) =>
      node === 'node01'
        ? text.replace(
            /plasmatop:closed[\s\S]*(?=plasmatop:end)/u,
            `plasmatop:closed\n${closedConnections.join('\n')}\n`,
          )
        : text.replace(/plasmatop:closed[\s\S]*(?=plasmatop:end)/u, 'plasmatop:closed\n'),
    );
    expect([...(serviceOf('haproxy', nodes)?.needs.keys() ?? [])]).toEqual(['nginx']);
  });

  it('discovered services include instances that are stopped during discovery', () => {
    const withEtcdStopped = recordedShopNodes((text, node) =>
      node === 'node01'
        ? text
        : text
            .split('\n\n')
            .map((block) =>
              block.includes('Id=etcd.service')
                ? block.replace('ActiveState=active', 'ActiveState=inactive')
                : block,
            )
            .join('\n\n')
            .split('\n')
            .filter((line) => !line.includes('/etcd.service'))
            .join('\n'),
    );
    expect([...(serviceOf('etcd', withEtcdStopped)?.ports.keys() ?? [])]).toEqual([
      'node01',
      'node02',
      'node03',
    ]);
  });

  it('if ss cannot show which unit listens, discovery lists the services and warns that their ports are unknown', () => {
    const withoutCgroups = recordedShopNodes((text) => text.replaceAll(/ ?cgroup:\S+/gu, ''));
    const { services, gaps } = draftOf(withoutCgroups);
    expect(services.map(({ name }) => name)).toContain('etcd');
    expect(gaps.join()).toMatch(/^ports and needs of node01, node02, node03: ss there cannot show/u);
  });

  it('on a node where ss cannot show which unit listens, discovery omits a running nginx with a port check but keeps a failed nginx', () => {
    const checks = new Map(
      [
        ['nginx', 8080],
        ['patroni', 8008],
      ].map(([name, port]) => [name, [{ check: { id: 'port', kind: 'tcp', port }, source: '' }]] as const),
    ) as DiscoveryResult['checks'];
    const servicesWith = (change: (text: string) => string) =>
      nodeEntries({
        ...discover(recordedShopNodes((text, node) => (node === 'node02' ? change(text) : text))),
        checks,
      })[1]?.services;
    const withoutCgroups = (text: string): string => text.replaceAll(/ ?cgroup:\S+/gu, '');
    expect(servicesWith(withoutCgroups)).toEqual([
      'etcd',
      'haproxy',
      'patroni',
      'prometheus-node-exporter',
      'ssh',
    ]);
    const withFailedNginx = (text: string): string =>
      withoutCgroups(text)
        .split('\n\n')
        .map((block) =>
          block.includes('Id=nginx.service')
            ? block.replace('ActiveState=active', 'ActiveState=failed')
            : block,
        )
        .join('\n\n');
    expect(servicesWith(withFailedNginx)).toContain('nginx');
  });

  it('discovery gives etcd a quorum when the members are connected to each other, and no quorum otherwise', () => {
    const etcdIn = (nodes = recordedShopNodes()) =>
      describeCluster(discover(nodes)).topology.services.find(({ name }) => name === 'etcd');
    // No check has answered yet.
    expect(etcdIn()?.quorum).toEqual({ guess: true });
    const withoutPeerConnections = recordedShopNodes((text) =>
      text
        .split('\n')
        .filter((line) => !/:2380 .*:\d+ .*etcd|:\d+ .*:2380 .*etcd/u.test(line) || line.includes('LISTEN'))
        .join('\n'),
    );
    expect(etcdIn(withoutPeerConnections)?.quorum).toBeUndefined();
  });

  it('two Redis instances on one node get distinct titles', () => {
    const nodes = recordedShopNodes((text, node) =>
      node === 'node03'
        ? text.replace(/^plasmatop:units$/mu, (mark) =>
            [
              mark,
              'Id=redis-server@queue.service\nLoadState=loaded\nActiveState=active\nType=notify\n\n',
            ].join('\n'),
          )
        : text,
    );
    expect(
      describeCluster(discover(nodes))
        .topology.services.map(({ title }) => title)
        .filter((title) => title.startsWith('Redis')),
    ).toEqual(['Redis cart', 'Redis queue']);
  });

  it('two services on the same port are distinguished by address, and a Docker bridge address counts as local', () => {
    const sockets = (node: number, listeners: string, connections: string) =>
      parseSockets(
        [
          'plasmatop:addresses',
          `2: eth0 inet 10.0.0.${node}/24`,
          '3: docker0 inet 172.17.0.1/16',
          'plasmatop:open',
          'plasmatop:listeners',
          listeners,
          'plasmatop:connections',
          connections,
          'plasmatop:closed',
          'plasmatop:end',
        ].join('\n'),
      );
    const owner = (unit: string) => `cgroup:/system.slice/${unit}.service`;
    const listenerLines = `tcp LISTEN 0 9 10.0.0.9:5432 0.0.0.0:* ${owner('front')}
tcp LISTEN 0 9 172.17.0.1:5432 0.0.0.0:* ${owner('db')}`;
    const units = parseUnits(
      `plasmatop:units\n${['front', 'db']
        .map((unit) => `Id=${unit}.service\nLoadState=loaded\nActiveState=active\nType=simple`)
        .join('\n\n')}\nplasmatop:end`,
    );
    const connectionLine = `0 0 172.17.0.1:40000 172.17.0.1:5432 ${owner('front')}`;
    const nodes = [1, 2].map((node) => ({
      node: `node0${node}`,
      address: `10.0.0.${node}`,
      units: units ?? [],
      sockets: sockets(node, listenerLines, connectionLine),
    }));
    expect(
      draftOf(nodes).services.map(({ name, needs, peerPorts }) => [name, [...needs.keys()], peerPorts]),
    ).toEqual([
      ['db', [], []],
      ['front', ['db'], []],
    ]);
  });

  it("discovery lists an administrator's timer job as a service, but not a timer job of the operating system", () => {
    const block = (unit: string, file: string, timer = unit): string =>
      [
        ...[`Id=${unit}.service`, `TriggeredBy=${timer}.timer`, `FragmentPath=${file}/${unit}.service`],
        ...['LoadState=loaded', 'ActiveState=inactive', 'Type=oneshot', 'UnitFileState=static'],
      ].join('\n');
    const units = parseUnits(
      [
        'plasmatop:units',
        block('backup', '/etc/systemd/system'),
        '',
        block('logrotate', '/lib/systemd/system'),
        '',
        block('once', '/etc/systemd/system').replace(/^TriggeredBy=.*$/mu, 'TriggeredBy='),
        'plasmatop:end',
      ].join('\n'),
    );
    const { services } = draftOf([{ node: 'node01', address: 'node01', units: units ?? [] }]);
    expect(services.map(({ name }) => name)).toEqual(['backup']);
  });

  it('if two services require each other, discovery drops one of the two dependencies', () => {
    const requires = (text: string, unit: string, other: string): string =>
      text
        .split('\n\n')
        .map((block) =>
          block.includes(`Id=${unit}.service`)
            ? block.replace(/^Requires=.*$/mu, `Requires=${other}.service`)
            : block,
        )
        .join('\n\n');
    const cyclicNodes = recordedShopNodes((text) =>
      requires(requires(text, 'etcd', 'nginx'), 'nginx', 'etcd'),
    );
    const { topology } = describeCluster(discover(cyclicNodes));
    expect(topology.services.flatMap(({ requires }) => requires)).toHaveLength(1);
  });

  it('discovery merges template instances named by number or node into one service, and keeps other instances separate', () => {
    const units = parseUnits(
      `plasmatop:units\n${['worker@1', 'worker@2', 'db@mail', 'db@shop', 'job@1', 'mon@node01']
        .map(
          (unit) =>
            `Id=${unit}.service\nLoadState=loaded\nActiveState=active\nType=simple\nFragmentPath=/etc/systemd/system/x`,
        )
        .join('\n\n')}\nplasmatop:end`,
    );
    const secondNodeUnits = units
      ?.filter(({ unit }) => unit.startsWith('mon'))
      .map((one) => ({ ...one, unit: 'mon@b.service' }));
    const result = discover([
      { node: 'node01', address: 'node01', units: units ?? [] },
      { node: 'b.example.net', address: 'b', units: secondNodeUnits ?? [] },
    ]);
    expect(describeCluster(result).topology.isDiscovered).toBe(true);
    expect(describeCluster(result).topology.services.map(({ name, unit }) => [name, unit])).toEqual([
      ['db-mail', 'db@mail.service'],
      ['db-shop', 'db@shop.service'],
      ['job', 'job@1.service'],
      ['mon', 'mon@*.service'],
      ['worker', 'worker@*.service'],
    ]);
  });

  it('discovered services include user units installed by the ssh account, with their ports', () => {
    const block = (id: string, file: string): string =>
      `Id=${id}.service\nLoadState=loaded\nActiveState=active\nType=simple\nUnitFileState=enabled\nFragmentPath=${file}`;
    const units = parseUserUnits(
      `plasmatop:units\n${block('sync', '/home/me/.config/systemd/user/sync.service')}\n\n${block('dbus', '/usr/lib/systemd/user/dbus.service')}\nplasmatop:end`,
    );
    const owner = '/user.slice/user-1000.slice/user@1000.service/app.slice/sync.service';
    const sockets = parseSockets(
      [
        ...[
          'plasmatop:addresses',
          'plasmatop:open',
          'plasmatop:listeners',
          `tcp LISTEN 0 9 *:8384 *:* cgroup:${owner}`,
        ],
        ...['plasmatop:connections', 'plasmatop:closed', 'plasmatop:end'],
      ].join('\n'),
    );
    const result = discover([{ node: 'node01', address: 'node01', units, sockets }]);
    expect([...(result.draft.services[0]?.ports.values() ?? [])]).toEqual([[8384]]);
    expect(describeCluster(result).topology.services.map(({ name, unit }) => [name, unit])).toEqual([
      ['sync', 'user/sync.service'],
    ]);
  });

  it('a discovered service is placed one level above the service on which it depends', () => {
    const { topology } = describeCluster(discover());
    const levels = Object.fromEntries(topology.services.map(({ name, level }) => [name, level]));
    expect(levels).toMatchObject({ etcd: 1, patroni: 2 });
    const nodesWithWants = recordedShopNodes((text) =>
      text
        .split('\n\n')
        .map((block) =>
          block.includes('Id=dnsmasq.service') ? `${block}\nWants=patroni@15-shop.service` : block,
        )
        .join('\n\n'),
    );
    const { services } = describeCluster(discover(nodesWithWants)).topology;
    expect(services.find(({ name }) => name === 'dnsmasq')).toMatchObject({
      level: 3,
      wants: ['patroni@15-shop.service'],
    });
  });
});

describe('the discovery output of a node', () => {
  it('incomplete unit or socket output from a node is rejected', () => {
    expect(parseUnits('plasmatop:units\nId=a.service\n')).toBeUndefined();
    expect(parseSockets('')).toBeUndefined();
  });

  it('arbitrary text in unit properties yields a valid topology without control characters', async () => {
    const lines = ['Id=', 'Description=', 'Requires=', 'FragmentPath=/etc/systemd/system/'];
    const randomEdit = fc.tuple(fc.constantFrom(...lines), fc.string({ unit: 'binary' }));
    await fc.assert(
      fc.property(fc.array(randomEdit, { maxLength: 8 }), (edits) => {
        const nodes = recordedShopNodes((text) =>
          edits.reduce((all, [key, value], index) => {
            const places = all.split(`\n${key}`);
            const editedIndex = 1 + ((index * 7) % Math.max(1, places.length - 1));
            return places
              .map((part, place) => (place === editedIndex ? `${value}${part}` : part))
              .join(`\n${key}`);
          }, text),
        );
        expect(() => describeCluster(discover(nodes))).not.toThrow();
        expect(topologyText(discover(nodes), 'cluster')).not.toMatch(/\p{Cc}(?<!\n)/u);
      }),
      { numRuns: caseCount(50, 4) },
    );
  });
});
