/** Tests edge cases of discovery, on hand-built output of systemctl and ss. */
import { describe, expect, it } from 'vitest';
import { type DiscoveryResult, nodeEntries } from '../../../src/discovery/discovery-result.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { connectionsLine } from '../../../src/discovery/node-queries.ts';
import { stablePorts } from '../../../src/discovery/port-rules.ts';
import { configurationText } from '../../../src/discovery/render-yaml.ts';
import { toDiscoveredTopology as describeCluster } from '../../../src/discovery/to-topology.ts';
import { listenerLines, syntheticNode, type UnitProperties } from './synthetic-node.ts';

const serviceNamesOn = (...nodes: readonly NodeFindings[]) => draftOf(nodes).services.map(({ name }) => name);

describe('numbered instances of a template', () => {
  it('are one service if they do the same work, and several if each has a port of its own', () => {
    const workers = { 'worker@1': {}, 'worker@2': {} };
    expect(serviceNamesOn(syntheticNode(1, workers))).toEqual(['worker']);
    const listening = [...listenerLines('worker@1', 8001), ...listenerLines('worker@2', 8002)];
    expect(serviceNamesOn(syntheticNode(1, workers, listening))).toEqual(['worker-1', 'worker-2']);
    expect(
      serviceNamesOn(syntheticNode(1, workers, listenerLines('worker@1', 8001)), syntheticNode(2, workers)),
    ).toEqual(['worker']);
  });

  it('are several services if they are named by their ports, also while one is down', () => {
    const units = { 'redis-server@6379': {}, 'redis-server@6380': { ActiveState: 'failed' } };
    expect(serviceNamesOn(syntheticNode(1, units, listenerLines('redis-server@6379', 6379)))).toEqual([
      'redis-server-6379',
      'redis-server-6380',
    ]);
  });
});

describe('a unit that has ended', () => {
  /** A unit that exited with status 0 after one second. The timestamps are in microseconds. */
  const ended: UnitProperties = {
    ...{ ActiveState: 'inactive', ExecMainCode: 1, ExecMainStatus: 0, ActiveEnterTimestampMonotonic: 5e6 },
    ...{ ExecMainStartTimestampMonotonic: 5e6, ExecMainExitTimestampMonotonic: 6e6 },
  };

  it('is not a service if it exited successfully soon after its start', () => {
    expect(serviceNamesOn(syntheticNode(1, { setup: ended }))).toEqual([]);
  });

  it('is a service if it ran for longer, failed, or was stopped by a signal', () => {
    const later = { ...ended, ExecMainExitTimestampMonotonic: 9e9 };
    expect(
      serviceNamesOn(
        syntheticNode(1, {
          failed: { ...ended, ActiveState: 'failed', ExecMainStatus: 1 },
          killed: { ...ended, ExecMainCode: 2, ExecMainStatus: 15 },
          later,
        }),
      ),
    ).toEqual(['failed', 'killed', 'later']);
  });

  it('is a service if it was stopped soon after its start, or if it controls containers', () => {
    const stopped = { ...ended, ActiveExitTimestampMonotonic: 5.9e6 };
    const stack = { ...ended, Type: 'oneshot', RemainAfterExit: 'yes', ExecStop: '{ path=/bin/docker ; }' };
    expect(serviceNamesOn(syntheticNode(1, { stack, stopped }))).toEqual(['stack', 'stopped']);
  });

  it('is not a service if only D-Bus activation starts it', () => {
    const idle = { ...ended, ExecMainExitTimestampMonotonic: 9e9, Type: 'dbus', FragmentPath: '/lib/x' };
    const units = { idle: { ...idle, WantedBy: '' }, stopped: { ...idle, WantedBy: 'multi-user.target' } };
    expect(serviceNamesOn(syntheticNode(1, units))).toEqual(['stopped']);
  });

  it('is still listed if a timer triggers it', () => {
    expect(serviceNamesOn(syntheticNode(1, { backup: { ...ended, TriggeredBy: 'backup.timer' } }))).toEqual([
      'backup',
    ]);
  });
});

describe('a closed connection', () => {
  it('implies a dependency of a load balancer on a remote service, but not on a local one', () => {
    const all = { haproxy: {}, app: {}, job: {} };
    const listeners = [
      ...listenerLines('haproxy', 80),
      ...listenerLines('app', 8080),
      ...listenerLines('job', 9000),
    ];
    const closed = ['10.0.0.1 10.0.0.2:8080', '127.0.0.1 127.0.0.1:9000'].flatMap((ends) =>
      Array.from({ length: 10 }, (_, index) => `0 0 ${ends.replace(' ', `:${40_000 + index} `)}`),
    );
    const { services } = draftOf([
      syntheticNode(1, all, listeners, closed),
      syntheticNode(2, all, listeners),
    ]);
    expect([...(services.find(({ name }) => name === 'haproxy')?.needs.keys() ?? [])]).toEqual(['app']);
  });

  it('implies no dependency if there are only a few, or if they go to a quorum member', () => {
    const all = { haproxy: {}, store: {}, etcd: {} };
    const listeners = [
      ...listenerLines('haproxy', 80),
      ...listenerLines('store', 7000),
      ...listenerLines('etcd', 2380),
    ];
    const closed = [7000, 7000, ...Array.from({ length: 20 }, () => 2380)].map(
      (port, index) => `0 0 10.0.0.1:${40_000 + index} 10.0.0.2:${port}`,
    );
    const { services } = draftOf([
      syntheticNode(1, all, listeners, closed),
      syntheticNode(2, all, listeners),
    ]);
    expect(services.flatMap(({ needs }) => [...needs.keys()])).toEqual([]);
  });
});

describe('a service with other ports on other nodes', () => {
  const portChecks = (...ports: readonly number[]): DiscoveryResult['checks'] =>
    new Map([
      ['web', ports.map((port) => ({ check: { id: `port-${port}`, kind: 'tcp', port }, source: '' }))],
    ]);
  const discoverWithPorts = (
    checks: DiscoveryResult['checks'],
    ...ports: readonly (readonly number[])[]
  ): DiscoveryResult => {
    const nodes = ports.map((nodePorts, index) =>
      syntheticNode(index + 1, { web: {} }, listenerLines('web', ...nodePorts)),
    );
    return { draft: draftOf(nodes), nodes, checks, silent: [] };
  };

  it('is checked on 8081 on a node where that is its only port, if the first node listens on 8080 and 9443 and is checked on 8080', () => {
    const [, second] = nodeEntries(discoverWithPorts(portChecks(8080), [8080, 9443], [8081]));
    expect(second).toMatchObject({ services: ['web'], ports: new Map([[8080, 8081]]) });
  });

  it('is omitted with a note if the corresponding port is ambiguous', () => {
    const ambiguous = discoverWithPorts(portChecks(8080, 9443), [8080, 9443, 9500], [8081]);
    expect(nodeEntries(ambiguous)[1]?.services).toEqual([]);
    expect(describeCluster(ambiguous).topology.missing).toBe('the port of web on node02');
    expect(configurationText(ambiguous, 'topology.yaml')).toContain('# web runs on node02, too');
  });

  it('is checked on its stable ports, not on ephemeral ones', () => {
    const ports = (...all: readonly (readonly number[])[]) =>
      stablePorts(new Map(all.map((nodePorts, index) => [`node0${index + 1}`, nodePorts])), 'node01');
    expect(ports([80, 443], [443])).toEqual([443]);
    expect(ports([8080], [8081])).toEqual([8080]);
    expect(ports([9000, 50_287], [9000, 41_843])).toEqual([9000]);
    expect(ports([9000, 50_287])).toEqual([9000]);
    expect(ports([50_051])).toEqual([50_051]);
  });
});

describe('a node on which ss does not show the listening units', () => {
  it('is reported as a gap, whether ss lacks the data or may not run', () => {
    const withoutUnitNames = listenerLines('web', 80).map((line) =>
      line.replace(/cgroup:\S+/u, 'cgroup:unreachable:1'),
    );
    const { sockets: _, ...silent } = syntheticNode(2, { web: {} });
    const { gaps } = draftOf([
      syntheticNode(1, { web: {} }, withoutUnitNames),
      { ...silent, hidesSockets: true },
    ]);
    expect(gaps).toEqual([
      expect.stringMatching(/^ports and needs of node01: ss there cannot show/u),
      expect.stringMatching(/^ports and needs of node02: ss may not run there/u),
    ]);
  });
});

describe('services without a network port', () => {
  const packaged = (name: string): UnitProperties => ({
    FragmentPath: `/lib/systemd/system/${name}.service`,
  });

  it('are found if they are enabled or have a locally written unit file', () => {
    const generated = { FragmentPath: '/run/systemd/generator/web.service', UnitFileState: 'generated' };
    expect(
      serviceNamesOn(
        syntheticNode(1, {
          agent: { ...packaged('agent'), UnitFileState: 'disabled' },
          'cloud-sql-proxy': {},
          'grafana-server': { ...packaged('grafana-server'), ActiveState: 'failed' },
          'network-api': {},
          local: { FragmentPath: '/usr/local/lib/systemd/system/local.service' },
          other: { ...generated, SourcePath: '/etc/init.d/other' },
          'php8.2-fpm': packaged('php8.2-fpm'),
          web: { ...generated, SourcePath: '/etc/containers/systemd/web.container' },
        }),
      ),
    ).toEqual(['cloud-sql-proxy', 'grafana-server', 'local', 'network-api', 'other', 'php8.2-fpm', 'web']);
  });

  it('do not include Docker containers, which are not reported as a gap either', () => {
    const { services, gaps } = draftOf([
      syntheticNode(1, { docker: packaged('docker') }, listenerLines('docker', 8080)),
    ]);
    expect(services.map(({ name }) => name)).toEqual(['docker']);
    expect(gaps).toEqual([]);
  });
});

it('keeps the ss command short on hosts with hundreds of link-local container addresses', () => {
  const addresses = [1, 2, 3].flatMap((node) => [
    ...['127.0.0.1', '::1', `10.0.0.${node}`],
    ...Array.from({ length: 200 }, (_, index) => `fe80::ecee:eeff:fe0${node}:${(4096 + index).toString(16)}`),
  ]);
  const command = connectionsLine(addresses);
  expect(command.length).toBeLessThan(10_000);
  expect(command).toContain(
    "'( dst 127.0.0.1 or dst [::1] or dst 10.0.0.1 or dst 10.0.0.2 or dst 10.0.0.3 )'",
  );
});

it('keeps the ss command for 500 nodes below the Linux argument limit of 128 KiB', () => {
  const addresses = Array.from(
    { length: 500 },
    (_, index) => `2001:db8:1234:5678::${(4096 + index).toString(16)}`,
  );
  const command = connectionsLine(addresses);
  expect(command.length).toBeLessThan(128 * 1024);
  expect(command).toContain(addresses.at(-1));
});

it('groups Ceph monitors, whose units are named after their nodes, into one service with a quorum', () => {
  const nodes = [1, 2, 3].map((number) => {
    const unit = `ceph-mon@node0${number}`;
    const open = `0 0 10.0.0.${number}:40000 10.0.0.${(number % 3) + 1}:3300 cgroup:/system.slice/${unit}.service`;
    return syntheticNode(number, { [unit]: {} }, listenerLines(unit, 3300, 6789), [], [open]);
  });
  const { topology } = describeCluster({ draft: draftOf(nodes), nodes, checks: new Map(), silent: [] });
  const ports = [{ port: 3300, name: 'peers' }, { port: 6789 }];
  expect(topology.services).toMatchObject([{ unit: 'ceph-mon@*.service', quorum: {}, ports }]);
});

it('reports health as unknown and suggests tls.ca if certificates are untrusted', () => {
  const nodes = [
    syntheticNode(1, { api: {}, web: {} }, [...listenerLines('api', 8443), ...listenerLines('web', 443)]),
  ];
  const check = { check: { id: 'port', kind: 'tcp', port: 443 }, source: '', isUntrusted: true } as const;
  const checks = new Map(['api', 'web'].map((name) => [name, [check]]));
  const { topology } = describeCluster({ draft: draftOf(nodes), nodes, checks, silent: [] });
  expect(topology.missing).toBe('the health of api and 1 more. Set tls.ca to the CA of their certificates');
});

it('recognises software by its executable, whatever the name of its unit', () => {
  const execStartOf = (path: string): UnitProperties => ({
    ExecStart: `{ path=${path} ; argv[]=${path} --x ; pid=7 }`,
  });
  const nodes = [
    syntheticNode(1, {
      etcd: execStartOf('/usr/bin/etcd'),
      'etcd-events': execStartOf('/opt/etcd/etcd'),
      'shop-db': execStartOf('/usr/sbin/mariadbd'),
      'shop-web': execStartOf('/usr/bin/docker'),
    }),
  ];
  const { topology } = describeCluster({ draft: draftOf(nodes), nodes, checks: new Map(), silent: [] });
  expect(topology.services.map(({ name, title, purpose }) => [name, title, purpose])).toEqual([
    ['etcd', 'etcd', 'keeps configuration and locks'],
    ['etcd-events', 'etcd-events', 'keeps configuration and locks'],
    ['shop-db', 'MariaDB', 'keeps the data of programs'],
    ['shop-web', 'shop-web', ''],
  ]);
});
