/** What a run takes over from the one before it. */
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
import { shop } from './shop.ts';

const DAY_MS = 24 * 3_600_000;

/** Each service has a check of its first port. */
const found = (change?: Parameters<typeof shop>[0], silent: readonly string[] = []): DiscoveryResult => {
  const all = shop(change);
  const nodes = all.filter(({ node }) => !silent.includes(node));
  const draft = draftOf(nodes);
  const checks = draft.services.map(({ name, ports }): [string, ChosenCheck[]] => [
    name,
    [...ports.values()]
      .flat()
      .slice(0, 1)
      .map((port) => ({ check: { id: 'port', kind: 'tcp', port }, source: '' })),
  ]);
  const others = all
    .filter((one) => !nodes.includes(one))
    .map(({ node, address }) => ({ name: node, address }));
  return { draft, nodes, checks: new Map(checks), silent: others };
};

const without = (unit: string, text: string): string =>
  text
    .split('\n')
    .filter((line) => !line.includes(`/${unit}`) || !line.includes('cgroup:'))
    .join('\n');

const stopped = (unit: string) => (text: string) =>
  without(unit, text)
    .split('\n\n')
    .map((block) =>
      block.includes(`Id=${unit}`) ? block.replace('ActiveState=active', 'ActiveState=inactive') : block,
    )
    .join('\n\n');

/** A state folder in which the healthy shop has been seen. */
const seenOnce = () => {
  const home = mkdtempSync(join(tmpdir(), 'pt-memory-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const run = (now: DiscoveryResult, atMs = 0, clusterId = 'shop') => {
    const { topology, nodes } = toDiscoveredTopology(
      syncDiscoveryMemory(now, { env: { XDG_STATE_HOME: home }, cwd: home, home }, atMs, clusterId),
    );
    return { nodes, service: (name: string) => topology.services.find((one) => one.name === name) };
  };
  run(found());
  const folder = join(home, 'plasmatop', 'clusters');
  return { run, file: join(folder, readdirSync(folder).join()) };
};

it('has the needs, ports and checks of what is down, in each run of an outage', () => {
  const { run, file } = seenOnce();
  for (const { service } of [run(found(stopped('etcd.service'))), run(found(stopped('etcd.service')))]) {
    expect(service('patroni')?.needs).toEqual(['etcd']);
    expect(service('etcd')?.checks).toEqual([{ id: 'port', kind: 'tcp', port: 2379 }]);
  }
  expect(run(found(stopped('nginx.service'))).nodes[1]?.ports).toEqual(new Map([[8080, 8081]]));
  expect(statSync(file).mode & 0o777).toBe(0o600);
});

it('knows the port of peers that are down', () => {
  const { service } = seenOnce().run(found(stopped('etcd.service')));
  expect(service('etcd')?.ports).toContainEqual({ port: 2380, name: 'peers', protocol: 'tcp' });
  expect(service('nginx')?.ports.map(({ name }) => name)).not.toContain('peers');
});

it('has the services of a node that does not answer, for a month', () => {
  const { run } = seenOnce();
  const { nodes, service } = run(found(undefined, ['node03']), 29 * DAY_MS);
  expect(nodes[2]?.services).toEqual(expect.arrayContaining(['etcd', 'redis-server']));
  expect(service('redis-server')).toMatchObject({ title: 'Redis', checks: [{ kind: 'tcp' }] });
  expect(run(found(undefined, ['node03']), 31 * DAY_MS).nodes[2]?.services).toEqual([]);
});

it('forgets a service that was removed', () => {
  const { run } = seenOnce();
  const removed = (text: string) => without('etcd.service', text).replace('Id=etcd.service', 'Id=etcd.scope');
  expect(run(found(removed)).service('patroni')?.needs).toEqual([]);
  expect(run(found(removed, ['node03'])).service('etcd')).toBeUndefined();
});

it('keeps a service that systemd no longer lists, if it ran when it was last observed', () => {
  const unloaded = (text: string) =>
    without('etcd.service', text).replace('Id=etcd.service', 'Id=etcd.scope');
  const { nodes, service } = seenOnce().run({
    ...found(unloaded),
    wasRunning: (_, node) => node === 'node03',
  });
  expect(nodes.filter(({ services }) => services?.includes('etcd'))).toMatchObject([{ name: 'node03' }]);
  expect(service('etcd')?.checks).toEqual([{ id: 'port', kind: 'tcp', port: 2379 }]);
});

it('sends nothing that only the file says', () => {
  const { run, file } = seenOnce();
  writeFileSync(
    file,
    readFileSync(file, 'utf8').replaceAll('"kind":"tcp"', '"kind":"line","send":"FLUSHALL"'),
  );
  const { service } = run(found(stopped('etcd.service')));
  expect(service('patroni')?.needs).toEqual(['etcd']);
  expect(service('etcd')?.checks).toEqual([]);
});

it.each(['{"version":1,"serv', '{"version":0}'])('ignores and replaces the file %s', (text) => {
  const { run, file } = seenOnce();
  writeFileSync(file, text);
  expect(run(found()).service('patroni')?.needs).toEqual(['etcd']);
  expect(JSON.parse(readFileSync(file, 'utf8')).version).toBe(1);
});

it('keeps the checks of a unit that is active, but listens nowhere', () => {
  const { run } = seenOnce();
  const deaf = () => run(found((text) => without('etcd.service', text))).service('etcd');
  for (const etcd of [deaf(), deaf()]) expect(etcd?.checks).toMatchObject([{ port: 2379 }]);
});

it('keeps a health page when only its port answers', () => {
  const { run } = seenOnce();
  const page = { check: { id: 'health', kind: 'http', port: 2379, path: '/health' }, source: '' } as const;
  run({ ...found(), checks: new Map(found().checks).set('etcd', [page]) });
  expect(run(found()).service('etcd')?.checks).toMatchObject([{ kind: 'tcp' }, { kind: 'http' }]);
});

it('keeps the check of a port that has stopped accepting connections', () => {
  const check = { id: 'port-2379', kind: 'tcp', port: 2379 } as const;
  const checks = new Map([['etcd', [{ check, source: 'held', isOff: true, isHeld: true } as const]]]);
  expect(
    seenOnce()
      .run({ ...found(), checks })
      .service('etcd')?.checks,
  ).toEqual([{ ...check, id: 'port' }]);
});

it('keeps an enabled service whose condition is no longer met', () => {
  const nodes = found(stopped('etcd.service')).nodes.map((one) => ({
    ...one,
    units: one.units.map((unit) => ({ ...unit, isSkipped: unit.isSkipped || unit.unit === 'etcd.service' })),
  }));
  expect(seenOnce().run({ ...found(), nodes, draft: draftOf(nodes) }).nodes[0]?.services).toContain('etcd');
});

it('forgets nothing of the nodes that a run leaves out', () => {
  const { run, file } = seenOnce();
  const remembered = () => memorySchema.parse(JSON.parse(readFileSync(file, 'utf8')));
  const whole = remembered();
  const all = found();
  const [first] = all.nodes;
  const services = all.draft.services
    .filter(({ name }) => name !== 'etcd')
    .map((one) => ({
      ...one,
      needs: new Map(),
      ports: new Map([...one.ports].filter(([node]) => node === first?.node)),
    }));
  const part = { ...all, nodes: all.nodes.slice(0, 1), draft: { ...all.draft, services } };
  const nodesOf = ({ services: kept }: Memory, name: string) =>
    kept.find((one) => one.name === name)?.nodes.map(({ node }) => node);
  const { memory } = withMemory(part, whole, 0);
  expect(nodesOf(memory, 'patroni')).toEqual(nodesOf(whole, 'patroni'));
  expect(nodesOf(memory, 'etcd')).toEqual(nodesOf(whole, 'etcd')?.slice(1));
  writeFileSync(file, JSON.stringify(memory));
  expect(run(found(stopped('etcd.service'))).service('patroni')?.needs).toEqual(['etcd']);
});

it('keeps clusters apart by their ids', () => {
  const { run } = seenOnce();
  expect(run(found(stopped('etcd.service')), 0, 'other').service('etcd')?.checks).toEqual([]);
});

it('does not save a check that has never passed, and keeps the earlier one instead', () => {
  const healthy = found();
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

it('saves nothing while a node boots', () => {
  const { run, file } = seenOnce();
  const before = readFileSync(file, 'utf8');
  const queued =
    'Id=app.service LoadState=loaded ActiveState=inactive UnitFileState=enabled WantedBy=multi-user.target Job=7';
  run(
    found((text) =>
      text.replace('\nId=etcd.service', `\n${queued.replaceAll(' ', '\n')}\n\nId=etcd.service`),
    ),
    DAY_MS,
  );
  expect(readFileSync(file, 'utf8')).toBe(before);
});
