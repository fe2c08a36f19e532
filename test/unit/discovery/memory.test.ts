/**
 * Tests the state file through which a discovery run remembers the services, ports and checks of earlier runs. The
 * cluster is the recorded three-node web shop, whose output is edited to simulate outages.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { ChosenCheck } from '../../../src/discovery/chosen-check.ts';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { type Memory, memorySchema, withMemory } from '../../../src/discovery/memory.ts';
import { syncDiscoveryMemory } from '../../../src/discovery/memory-file.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { collectUnreadable } from '../../../src/lib/unreadable-data.ts';
import { recordedShopNodes } from './shop.ts';

const DAY_MS = 24 * 3_600_000;

/** Discovers the shop, with a check of the first port of each service. The `silent` nodes do not respond. */
const discover = (
  change?: Parameters<typeof recordedShopNodes>[0],
  silent: readonly string[] = [],
): DiscoveryResult => {
  const all = recordedShopNodes(change);
  const nodes = all.filter(({ node }) => !silent.includes(node));
  const draft = draftOf(nodes);
  const checks = draft.services.map(({ name, ports }): [string, ChosenCheck[]] => [
    name,
    [...ports.values()]
      .flat()
      .slice(0, 1)
      .map((port) => ({ check: { id: 'port', kind: 'tcp', port }, source: '' })),
  ]);
  const silentNodes = all
    .filter((one) => !nodes.includes(one))
    .map(({ node, address }) => ({ name: node, address }));
  return { draft, nodes, checks: new Map(checks), silent: silentNodes };
};

const withoutSocketsOf = (unit: string, text: string): string =>
  text
    .split('\n')
    .filter((line) => !line.includes(`/${unit}`) || !line.includes('cgroup:'))
    .join('\n');

const withUnitStopped = (unit: string) => (text: string) =>
  withoutSocketsOf(unit, text)
    .split('\n\n')
    .map((block) =>
      block.includes(`Id=${unit}`) ? block.replace('ActiveState=active', 'ActiveState=inactive') : block,
    )
    .join('\n\n');

/** Saves a run on the healthy shop. Returns the state file, and `run`, which merges another result with it. */
const afterHealthyRun = () => {
  const home = mkdtempSync(join(tmpdir(), 'pt-memory-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const run = (result: DiscoveryResult, atMs = 0, clusterId = 'shop') => {
    const { topology, nodes } = toDiscoveredTopology(
      syncDiscoveryMemory(result, { env: { XDG_STATE_HOME: home }, cwd: home, home }, atMs, clusterId),
    );
    return { nodes, service: (name: string) => topology.services.find((one) => one.name === name) };
  };
  run(discover());
  const folder = join(home, 'plasmatop', 'clusters');
  return { run, file: join(folder, readdirSync(folder).join()) };
};

it('remembers the dependencies, ports and checks of a stopped service across repeated runs', () => {
  const { run, file } = afterHealthyRun();
  for (const { service } of [
    run(discover(withUnitStopped('etcd.service'))),
    run(discover(withUnitStopped('etcd.service'))),
  ]) {
    expect(service('patroni')?.needs).toEqual(['etcd']);
    expect(service('etcd')?.checks).toEqual([{ id: 'port', kind: 'tcp', port: 2379 }]);
  }
  expect(run(discover(withUnitStopped('nginx.service'))).nodes[1]?.ports).toEqual(new Map([[8080, 8081]]));
  expect(statSync(file).mode & 0o777).toBe(0o600);
});

it('remembers the peer port of a stopped service', () => {
  const { service } = afterHealthyRun().run(discover(withUnitStopped('etcd.service')));
  expect(service('etcd')?.ports).toContainEqual({ port: 2380, name: 'peers', protocol: 'tcp' });
  expect(service('nginx')?.ports.map(({ name }) => name)).not.toContain('peers');
});

it('remembers the services of an unresponsive node for 30 days', () => {
  const { run } = afterHealthyRun();
  const { nodes, service } = run(discover(undefined, ['node03']), 29 * DAY_MS);
  expect(nodes[2]?.services).toEqual(expect.arrayContaining(['etcd', 'redis-server']));
  expect(service('redis-server')).toMatchObject({ title: 'Redis', checks: [{ kind: 'tcp' }] });
  expect(run(discover(undefined, ['node03']), 31 * DAY_MS).nodes[2]?.services).toEqual([]);
});

it('forgets a service that was removed', () => {
  const { run } = afterHealthyRun();
  const removeEtcd = (text: string) =>
    withoutSocketsOf('etcd.service', text).replace('Id=etcd.service', 'Id=etcd.scope');
  expect(run(discover(removeEtcd)).service('patroni')?.needs).toEqual([]);
  expect(run(discover(removeEtcd, ['node03'])).service('etcd')).toBeUndefined();
});

it('keeps a service that systemd no longer lists, if it ran when it was last observed', () => {
  const unloadEtcd = (text: string) =>
    withoutSocketsOf('etcd.service', text).replace('Id=etcd.service', 'Id=etcd.scope');
  const { nodes, service } = afterHealthyRun().run({
    ...discover(unloadEtcd),
    wasRunning: (_, node) => node === 'node03',
  });
  expect(nodes.filter(({ services }) => services?.includes('etcd'))).toMatchObject([{ name: 'node03' }]);
  expect(service('etcd')?.checks).toEqual([{ id: 'port', kind: 'tcp', port: 2379 }]);
});

it('ignores a check with a custom payload that was injected into the state file', () => {
  const { run, file } = afterHealthyRun();
  writeFileSync(
    file,
    readFileSync(file, 'utf8').replaceAll('"kind":"tcp"', '"kind":"line","send":"FLUSHALL"'),
  );
  const { service } = run(discover(withUnitStopped('etcd.service')));
  expect(service('patroni')?.needs).toEqual(['etcd']);
  expect(service('etcd')?.checks).toEqual([]);
});

it('keeps the check of an earlier release, which sent fewer lines and read fewer fields', () => {
  const { run, file } = afterHealthyRun();
  const earlierCheck = '"kind":"line","send":["PING","INFO"],"fields":[{"name":"role","role":"info"}]';
  const text = readFileSync(file, 'utf8').replaceAll(
    '"id":"port","kind":"tcp"',
    `"id":"state",${earlierCheck}`,
  );
  writeFileSync(file, text);
  const { service } = run(discover(withUnitStopped('redis-server@cart.service')));
  expect(service('redis-server')?.checks).toMatchObject([{ send: ['PING', 'INFO'] }]);
});

it.each([
  ['{"version":1,"serv', 'damaged'],
  ['{"version":0}', 'damaged'],
  ['{"version":2}', 'newer'],
])(
  'works without the state file %s, reports it as %s, and replaces it only once it is gone',
  (text, kind) => {
    const { run, file } = afterHealthyRun();
    writeFileSync(file, text);
    using unreadable = collectUnreadable();
    expect(run(discover()).service('patroni')?.needs).toEqual(['etcd']);
    expect(unreadable.list()).toEqual([{ data: 'services', path: file, fault: { kind } }]);
    expect(readFileSync(file, 'utf8')).toBe(text);
    rmSync(file);
    run(discover());
    expect(JSON.parse(readFileSync(file, 'utf8')).version).toBe(1);
  },
);

it('refreshes an intact memory that conflicts with the cluster, and does not report it', () => {
  const { run, file } = afterHealthyRun();
  const saved = memorySchema.parse(JSON.parse(readFileSync(file, 'utf8')));
  // Two remembered services on a silent node have the same name.
  const twins = ['one', 'two'].map((id) => ({
    ...saved.services[0],
    id,
    name: 'twin',
    unit: `${id}.service`,
  }));
  writeFileSync(file, JSON.stringify({ ...saved, services: twins }));
  using unreadable = collectUnreadable();
  expect(run(discover(undefined, [twins[0]?.nodes?.[0]?.node ?? ''])).service('patroni')).toBeDefined();
  expect(unreadable.list()).toEqual([]);
  expect(readFileSync(file, 'utf8')).not.toContain('twin');
});

it('keeps the checks of a unit that is active, but listens nowhere', () => {
  const { run } = afterHealthyRun();
  const runWithoutListeners = () =>
    run(discover((text) => withoutSocketsOf('etcd.service', text))).service('etcd');
  for (const etcd of [runWithoutListeners(), runWithoutListeners()])
    expect(etcd?.checks).toMatchObject([{ port: 2379 }]);
});

it('keeps a remembered HTTP health check if a later run finds only an open port', () => {
  const { run } = afterHealthyRun();
  const page = { check: { id: 'health', kind: 'http', port: 2379, path: '/health' }, source: '' } as const;
  run({ ...discover(), checks: new Map(discover().checks).set('etcd', [page]) });
  expect(run(discover()).service('etcd')?.checks).toMatchObject([{ kind: 'tcp' }, { kind: 'http' }]);
});

it('keeps the check of a port that has stopped accepting connections', () => {
  const check = { id: 'port-2379', kind: 'tcp', port: 2379 } as const;
  const checks = new Map([
    ['etcd', [{ check, source: 'held', isOff: true, acceptsNoConnections: true } as const]],
  ]);
  expect(
    afterHealthyRun()
      .run({ ...discover(), checks })
      .service('etcd')?.checks,
  ).toEqual([{ ...check, id: 'port' }]);
});

it('keeps an enabled service whose systemd start condition is no longer met', () => {
  const nodes = discover(withUnitStopped('etcd.service')).nodes.map((one) => ({
    ...one,
    units: one.units.map((unit) => ({ ...unit, isSkipped: unit.isSkipped || unit.unit === 'etcd.service' })),
  }));
  expect(afterHealthyRun().run({ ...discover(), nodes, draft: draftOf(nodes) }).nodes[0]?.services).toContain(
    'etcd',
  );
});

it('keeps the saved services of nodes that a run does not include', () => {
  const { run, file } = afterHealthyRun();
  const readMemory = () => memorySchema.parse(JSON.parse(readFileSync(file, 'utf8')));
  const fullMemory = readMemory();
  const all = discover();
  const [first] = all.nodes;
  const services = all.draft.services
    .filter(({ name }) => name !== 'etcd')
    .map((one) => ({
      ...one,
      needs: new Map(),
      ports: new Map([...one.ports].filter(([node]) => node === first?.node)),
    }));
  const firstNodeOnly = { ...all, nodes: all.nodes.slice(0, 1), draft: { ...all.draft, services } };
  const nodesOf = ({ services: kept }: Memory, name: string) =>
    kept.find((one) => one.name === name)?.nodes.map(({ node }) => node);
  const { memory } = withMemory(firstNodeOnly, fullMemory, 0);
  expect(nodesOf(memory, 'patroni')).toEqual(nodesOf(fullMemory, 'patroni'));
  expect(nodesOf(memory, 'etcd')).toEqual(nodesOf(fullMemory, 'etcd')?.slice(1));
  writeFileSync(file, JSON.stringify(memory));
  expect(run(discover(withUnitStopped('etcd.service'))).service('patroni')?.needs).toEqual(['etcd']);
});

it('does not reuse the saved checks of a cluster with another id', () => {
  const { run } = afterHealthyRun();
  expect(run(discover(withUnitStopped('etcd.service')), 0, 'other').service('etcd')?.checks).toEqual([]);
});

it('does not save a check that has never passed, and keeps the earlier one instead', () => {
  const healthy = discover();
  const check = { id: 'port', kind: 'tcp', port: 9 } as const;
  const failing = {
    ...healthy,
    checks: new Map([['etcd', [{ check, source: '', isProvisional: true } as const]]]),
  };
  const savedPorts = (before?: Memory) =>
    withMemory(failing, before, 0)
      .memory.services.find(({ name }) => name === 'etcd')
      ?.checks.map((one) => one.check.port);
  expect(savedPorts()).toEqual([]);
  expect(savedPorts(withMemory(healthy, undefined, 0).memory)).toEqual([2379]);
});

it('does not update the state file while a node boots', () => {
  const { run, file } = afterHealthyRun();
  const before = readFileSync(file, 'utf8');
  const queued =
    'Id=app.service LoadState=loaded ActiveState=inactive UnitFileState=enabled WantedBy=multi-user.target Job=7';
  run(
    discover((text) =>
      text.replace('\nId=etcd.service', `\n${queued.replaceAll(' ', '\n')}\n\nId=etcd.service`),
    ),
    DAY_MS,
  );
  expect(readFileSync(file, 'utf8')).toBe(before);
});
