import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type DiscoveryResult, nodeEntries } from '../../../src/discovery/discovery-result.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { parseSockets, parseUnits, parseUserUnits } from '../../../src/discovery/node-queries.ts';
import { topologyText } from '../../../src/discovery/render-yaml.ts';
import { toDiscoveredTopology as describeCluster } from '../../../src/discovery/to-topology.ts';
import { cases } from '../../helpers/cases.ts';
import { shop } from './shop.ts';

const found = (nodes = shop()) => ({ draft: draftOf(nodes), checks: new Map(), nodes, silent: [] });
const serviceOf = (name: string, nodes = shop()) =>
  draftOf(nodes).services.find((service) => service.name === name);

describe('the services of a cluster that nobody described', () => {
  it('are those that listen for others, and none of the operating system', () => {
    expect(draftOf(shop()).services.map(({ name }) => name)).toEqual([
      ...['dnsmasq', 'etcd', 'haproxy', 'nginx', 'patroni', 'prometheus-node-exporter', 'redis-server'],
    ]);
  });

  it('are on the nodes where they run, each with its own ports', () => {
    expect([...(serviceOf('nginx')?.ports ?? [])]).toEqual([
      ['node01', [8080]],
      ['node02', [8081]],
    ]);
    expect(nodeEntries(found())[2]).toEqual({
      name: 'node03',
      address: '10.77.0.13',
      services: ['dnsmasq', 'etcd', 'patroni', 'prometheus-node-exporter', 'redis-server', 'ssh'],
    });
  });

  it('need those to which they connect, on whatever node', () => {
    expect([...(serviceOf('patroni')?.needs.keys() ?? [])]).toEqual(['etcd']);
    expect([...(serviceOf('etcd')?.needs.keys() ?? [])]).toEqual([]);
    expect(serviceOf('etcd')?.peerPorts).toEqual([2380]);
  });

  it('are lost without each other, except without a cache', () => {
    const text = topologyText(found(), 'shop');
    expect(text).toContain('- {severity: lost, text: PostgreSQL is read-only, guess: true}');
    expect(text).toMatch(/- \{severity: degraded, text: .?Programs lose their sessions, queues and caches/u);
  });

  it('are missed in words of their own where a load balancer has other backends left', () => {
    const text = topologyText(found(), 'shop');
    expect(text).toContain('- {severity: lost, text: Programs cannot write to their database, guess: true}');
    expect(text).not.toContain('Requests through HAProxy fail');
  });

  it('keep their data in the folder that belongs to their account, if it is one', () => {
    const folders = [
      'postgres postgresql',
      'postgres postgresql.old',
      'redis redis',
      'redis carts',
      'etcd etcd',
    ];
    const owners = folders.map((line) => line.replace(' ', ' /var/lib/')).join('\n');
    const users = { 'patroni@15-shop': 'postgres', 'redis-server@cart': 'redis', etcd: 'etcd' };
    const nodes = shop((text) =>
      Object.entries(users).reduce(
        (all, [unit, user]) => all.replace(`Id=${unit}.service`, `Id=${unit}.service\nUser=${user}`),
        `plasmatop:owners\n${owners}\n${text}`,
      ),
    );
    const folderOf = (name: string) =>
      describeCluster(found(nodes)).topology.services.find((service) => service.name === name)?.dataDir;
    expect(['patroni', 'redis-server', 'etcd'].map(folderOf)).toEqual([
      '/var/lib/postgresql',
      undefined,
      undefined,
    ]);
  });

  it('do not keep data in the folder of another service that has the same account', () => {
    const nodes = shop((text) =>
      `plasmatop:owners\netcd /var/lib/etcd\n${text}`.replaceAll(
        /^Id=(?:etcd|haproxy)\.service$/gmu,
        '$&\nUser=etcd',
      ),
    );
    const { services } = describeCluster(found(nodes)).topology;
    expect(services.find(({ name }) => name === 'haproxy')).not.toHaveProperty('dataDir');
  });

  it('are those of a load balancer where its health checks have ended, but not where others are connected', () => {
    const ended = ['10.77.0.12:8081', '127.0.0.1:2379'].flatMap((to) =>
      Array.from({ length: 10 }, (_, index) => `0 0 10.77.0.11:${50_000 + index} ${to}`),
    );
    const nodes = shop((text, node) =>
      node === 'node01'
        ? text.replace(/plasmatop:closed[\s\S]*(?=plasmatop:end)/u, `plasmatop:closed\n${ended.join('\n')}\n`)
        : text.replace(/plasmatop:closed[\s\S]*(?=plasmatop:end)/u, 'plasmatop:closed\n'),
    );
    expect([...(serviceOf('haproxy', nodes)?.needs.keys() ?? [])]).toEqual(['nginx']);
  });

  it('are found during an incident, too: what is down has run since boot, or is enabled', () => {
    const stopped = shop((text, node) =>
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
    expect([...(serviceOf('etcd', stopped)?.ports.keys() ?? [])]).toEqual(['node01', 'node02', 'node03']);
  });

  it('are known without ports where ss cannot tell which unit listens, and the draft says so', () => {
    const old = shop((text) => text.replaceAll(/ ?cgroup:\S+/gu, ''));
    const { services, gaps } = draftOf(old);
    expect(services.map(({ name }) => name)).toContain('etcd');
    expect(gaps.join()).toMatch(/^ports and needs of node01, node02, node03: ss there cannot show/u);
  });

  it('are left out where they may have another port than elsewhere, but not where they are down', () => {
    const checks = new Map(
      [
        ['nginx', 8080],
        ['patroni', 8008],
      ].map(([name, port]) => [name, [{ check: { id: 'port', kind: 'tcp', port }, source: '' }]] as const),
    ) as DiscoveryResult['checks'];
    const servicesWith = (change: (text: string) => string) =>
      nodeEntries({
        ...found(shop((text, node) => (node === 'node02' ? change(text) : text))),
        checks,
      })[1]?.services;
    const old = (text: string): string => text.replaceAll(/ ?cgroup:\S+/gu, '');
    expect(servicesWith(old)).toEqual(['etcd', 'haproxy', 'patroni', 'prometheus-node-exporter', 'ssh']);
    const down = (text: string): string =>
      old(text)
        .split('\n\n')
        .map((block) =>
          block.includes('Id=nginx.service')
            ? block.replace('ActiveState=active', 'ActiveState=failed')
            : block,
        )
        .join('\n\n');
    expect(servicesWith(down)).toContain('nginx');
  });

  it('vote together only if their members are connected to each other', () => {
    const etcdIn = (nodes = shop()) =>
      describeCluster(found(nodes)).topology.services.find(({ name }) => name === 'etcd');
    expect(etcdIn()?.quorum).toEqual({});
    const alone = shop((text) =>
      text
        .split('\n')
        .filter((line) => !/:2380 .*:\d+ .*etcd|:\d+ .*:2380 .*etcd/u.test(line) || line.includes('LISTEN'))
        .join('\n'),
    );
    expect(etcdIn(alone)?.quorum).toBeUndefined();
  });

  it('have titles that tell instances of the same software apart', () => {
    const two = shop((text, node) =>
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
      describeCluster(found(two))
        .topology.services.map(({ title }) => title)
        .filter((title) => title.startsWith('Redis')),
    ).toEqual(['Redis cart', 'Redis queue']);
  });

  it('are told apart by address where two use the same port, and bridges lead to the own node', () => {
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
    const listens = `tcp LISTEN 0 9 10.0.0.9:5432 0.0.0.0:* ${owner('front')}
tcp LISTEN 0 9 172.17.0.1:5432 0.0.0.0:* ${owner('db')}`;
    const units = parseUnits(
      `plasmatop:units\n${['front', 'db']
        .map((unit) => `Id=${unit}.service\nLoadState=loaded\nActiveState=active\nType=simple`)
        .join('\n\n')}\nplasmatop:end`,
    );
    const talks = `0 0 172.17.0.1:40000 172.17.0.1:5432 ${owner('front')}`;
    const two = [1, 2].map((node) => ({
      node: `node0${node}`,
      address: `10.0.0.${node}`,
      units: units ?? [],
      sockets: sockets(node, listens, talks),
    }));
    expect(
      draftOf(two).services.map(({ name, needs, peerPorts }) => [name, [...needs.keys()], peerPorts]),
    ).toEqual([
      ['db', [], []],
      ['front', ['db'], []],
    ]);
  });

  it('include the jobs of timers, but not those of the operating system', () => {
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

  it('may require each other, which systemd accepts', () => {
    const requires = (text: string, unit: string, other: string): string =>
      text
        .split('\n\n')
        .map((block) =>
          block.includes(`Id=${unit}.service`)
            ? block.replace(/^Requires=.*$/mu, `Requires=${other}.service`)
            : block,
        )
        .join('\n\n');
    const circle = shop((text) => requires(requires(text, 'etcd', 'nginx'), 'nginx', 'etcd'));
    const { topology } = describeCluster(found(circle));
    expect(topology.services.flatMap(({ requires }) => requires)).toHaveLength(1);
  });

  it('are one for the instances of a template with numbers or the names of their nodes, and several for others', () => {
    const units = parseUnits(
      `plasmatop:units\n${['worker@1', 'worker@2', 'db@mail', 'db@shop', 'job@1', 'mon@node01']
        .map(
          (unit) =>
            `Id=${unit}.service\nLoadState=loaded\nActiveState=active\nType=simple\nFragmentPath=/etc/systemd/system/x`,
        )
        .join('\n\n')}\nplasmatop:end`,
    );
    const next = units
      ?.filter(({ unit }) => unit.startsWith('mon'))
      .map((one) => ({ ...one, unit: 'mon@b.service' }));
    const pool = found([
      { node: 'node01', address: 'node01', units: units ?? [] },
      { node: 'b.example.net', address: 'b', units: next ?? [] },
    ]);
    expect(describeCluster(pool).topology.isDiscovered).toBe(true);
    expect(describeCluster(pool).topology.services.map(({ name, unit }) => [name, unit])).toEqual([
      ['db-mail', 'db@mail.service'],
      ['db-shop', 'db@shop.service'],
      ['job', 'job@1.service'],
      ['mon', 'mon@*.service'],
      ['worker', 'worker@*.service'],
    ]);
  });

  it('include those that the account has installed for itself, with their ports', () => {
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
    const mine = found([{ node: 'node01', address: 'node01', units, sockets }]);
    expect([...(mine.draft.services[0]?.ports.values() ?? [])]).toEqual([[8384]]);
    expect(describeCluster(mine).topology.services.map(({ name, unit }) => [name, unit])).toEqual([
      ['sync', 'user/sync.service'],
    ]);
  });

  it('have levels by who needs whom', () => {
    const { topology } = describeCluster(found());
    const levels = Object.fromEntries(topology.services.map(({ name, level }) => [name, level]));
    expect(levels).toMatchObject({ etcd: 1, patroni: 2 });
    const wanted = shop((text) =>
      text
        .split('\n\n')
        .map((block) =>
          block.includes('Id=dnsmasq.service') ? `${block}\nWants=patroni@15-shop.service` : block,
        )
        .join('\n\n'),
    );
    const { services } = describeCluster(found(wanted)).topology;
    expect(services.find(({ name }) => name === 'dnsmasq')).toMatchObject({
      level: 3,
      wants: ['patroni@15-shop.service'],
    });
  });
});

describe('the answer of a node', () => {
  it('counts only when it is complete', () => {
    expect(parseUnits('plasmatop:units\nId=a.service\n')).toBeUndefined();
    expect(parseSockets('')).toBeUndefined();
  });

  it('makes a valid topology, whatever it contains', () => {
    const lines = ['Id=', 'Description=', 'Requires=', 'FragmentPath=/etc/systemd/system/'];
    const hostile = fc.tuple(fc.constantFrom(...lines), fc.string({ unit: 'binary' }));
    fc.assert(
      fc.property(fc.array(hostile, { maxLength: 8 }), (edits) => {
        const nodes = shop((text) =>
          edits.reduce((all, [key, value], index) => {
            const places = all.split(`\n${key}`);
            const at = 1 + ((index * 7) % Math.max(1, places.length - 1));
            return places.map((part, place) => (place === at ? `${value}${part}` : part)).join(`\n${key}`);
          }, text),
        );
        expect(() => describeCluster(found(nodes))).not.toThrow();
        expect(topologyText(found(nodes), 'cluster')).not.toMatch(/\p{Cc}(?<!\n)/u);
      }),
      { numRuns: cases(50, 4) },
    );
  });
});
