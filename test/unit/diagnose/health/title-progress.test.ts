/**
 * Tests when the process titles of PostgreSQL show a replica that is behind. The listings are those of a real
 * PostgreSQL 17 with a paused standby, in which the tests replace the positions.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { ReplicaLog } from '../../../../src/model/known-lines.ts';
import { titlesCollector } from '../../../../src/observe/processes/titles.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { topologyFromYaml } from '../shop.ts';
import { evaluateWorld, makeUnit, withObservations, withSnapshot, worldWithTopology } from '../world.ts';

const DB = 'postgresql@17-main.service';
const UNITS = [makeUnit(DB, { invocation: 'a1' })];
const topology = topologyFromYaml(`name: t\nservices: [{ name: db, unit: ${DB}, replication: async }]`);
const MIB = 1024 ** 2;

const fixture = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/inside/postgresql-${name}.txt`, import.meta.url), 'utf8');
const hex = (value: number): string => value.toString(16).toUpperCase();
const position = (mib: number): string => `0/${hex(mib * MIB + 0x50)}`;

/** `received` and `sent` are in MiB, and `segment` is the index of the segment that is replayed. */
const standby = (received: number, segment: number): string =>
  fixture('paused')
    .replace('0/9000050', position(received))
    .replace('000000010000000000000003', `0000000100000000${hex(segment).padStart(8, '0')}`);
const primary = (sent: number, host = '10.0.0.2'): string =>
  fixture('sending').replace('0/9000050', position(sent)).replace('10.77.0.18', host);

type Options = { readonly log?: ReplicaLog; readonly process?: string };
const AFTER_FIRST_READING = evaluateWorld(
  withObservations(worldWithTopology(topology, { nodes: 1 }), [
    { kind: 'titles', node: 'node01', response: [{ unit: DB }] },
  ]),
);

/** Returns a function that polls the listings of all nodes for some seconds, and returns the last evaluation. */
const watch = (nodes: number, { log = {}, process = 'State:\tR (running)' }: Options = {}) => {
  let world = worldWithTopology(topology, { nodes });
  let elapsedS = 0;
  let listings: readonly string[] = [];
  const clock = { ...systemClock, now: () => world.nowMs, monotonic: () => world.nowMs };
  const readers = world.inventory.nodes.map(({ name }, index) => {
    const run = async ([program]: readonly string[]) => {
      return { ok: true, exitCode: 0, stdout: program === 'ps' ? listings[index] : process, stderr: '' };
    };
    return { node: name, read: collectorOn(titlesCollector, { run }, { topology, clock }) };
  });
  return async (seconds: number, listingsAt: (elapsedS: number) => readonly string[], isOnce = false) => {
    for (const endS = elapsedS + seconds; elapsedS < endS; elapsedS += 2) {
      listings = listingsAt(elapsedS);
      world = { ...world, nowMs: world.nowMs + 2000 };
      for (const { node, read } of readers) {
        const snapshot = { atMs: world.nowMs, units: UNITS };
        const response = (await read({ snapshot, cluster: AFTER_FIRST_READING })) ?? [];
        world = withObservations(withSnapshot(world, node, UNITS), [
          { kind: 'titles', node, response },
          {
            kind: 'logErrors',
            node,
            response: { errors: [], known: [{ unit: DB, faults: [], replica: log }] },
          },
        ]);
      }
      if (!isOnce) world = { ...world, previous: evaluateWorld(world) };
    }
    return evaluateWorld(world);
  };
};

type Evaluation = ReturnType<typeof evaluateWorld>;
const faultsOf = ({ causes }: Evaluation) => causes.map(({ nodes, why }) => `${nodes}: ${why}`);
const inSync = () => [primary(50), standby(50, 3)];
const stuck = () => [primary(144), standby(144, 3)];

test('a paused replay is degraded at first sight, and keeps its role', async () => {
  const cluster = await watch(2, { log: { wasPaused: true } })(14, stuck, true);
  expect(faultsOf(cluster)).toEqual(['node02: the replica is 80 MiB behind: its replay was paused']);
  expect(cluster.headline).toMatchObject({
    verdict: 'degraded',
    users: 'Reads from the replica return old data.',
  });
  expect(cluster.instances.get('db@node02')?.memberRole).toBe('follower');
});

test('a replay that stops is behind after 20 s, and healthy once it has caught up', async () => {
  const poll = watch(2);
  await poll(30, inSync);
  expect(faultsOf(await poll(14, stuck))).toEqual([]);
  expect(faultsOf(await poll(20, stuck))).toEqual([
    'node02: the replica is 80 MiB behind: its replay stands still',
  ]);
  expect(faultsOf(await poll(12, () => [primary(144), standby(144, 9)]))).toEqual([]);
});

test('a replica that no longer receives what its primary sends is behind', async () => {
  const poll = watch(2);
  await poll(30, inSync);
  expect(faultsOf(await poll(40, () => [primary(52), standby(50, 3)]))).toEqual([
    'node02: the replica is behind: it does not receive what node01 sends',
  ]);
});

test('a replay that moves, but falls further behind for a minute, is too slow', async () => {
  const poll = watch(2);
  await poll(30, inSync);
  const cluster = await poll(90, (s) => [primary(16 * s), standby(16 * s, Math.floor(s / 10) + 1)]);
  expect(faultsOf(cluster)).toEqual([expect.stringMatching(/^node02: .* behind: its replay is too slow$/u)]);
});

test('a cascading replica is blamed alone', async () => {
  const relay = `${standby(144, 9)}${primary(144, '10.0.0.3')
    .split('\n')
    .find((line) => line.includes('walsender'))}\n`;
  const cluster = await watch(3)(30, () => [primary(144), relay, standby(144, 3)]);
  expect(cluster.causes.map(({ nodes }) => nodes)).toEqual([['node03']]);
});

test.each<[string, (seconds: number) => readonly string[], Options?]>([
  ['an idle primary', inSync],
  ['steady writes', (s) => [primary(52 + s), standby(50 + s, Math.floor((50 + s) / 16))]],
  ['a short burst', (s) => (s < 20 ? inSync() : [primary(800), standby(800, Math.min(50, s - 14))])],
  ['a replica that catches up', (s) => [primary(4000), standby(4000, 130 + Math.floor(s / 2))]],
  ['segments of 64 MiB', (s) => [primary(200 + 8 * s), standby(200 + 8 * s, Math.floor((200 + 8 * s) / 64))]],
  ['a stream to another host, such as a base backup', () => [primary(90, '10.0.0.9'), standby(50, 3)]],
  ['a delay in the configuration', stuck, { process: 'State:\tS\n/etc/postgresql/17/main/postgresql.conf' }],
  ['a delay that the log reports', stuck, { log: { isDelayed: true } }],
  ['a replay that sleeps, and was never paused', stuck, { process: 'State:\tS', log: { isComplete: true } }],
])('no replica is ever behind with %s', async (_, listingsAt, options) => {
  const poll = watch(2, options);
  for (let polls = 0; polls < 20; polls += 1) expect(faultsOf(await poll(6, listingsAt))).toEqual([]);
});

test('a backlog is not taken for larger segments if the log shows where a stream has begun', async () => {
  const listings = () => [primary(200), standby(200, 3)];
  expect(faultsOf(await watch(2, { log: { streamStart: '0/3000000' } })(14, listings, true))).toHaveLength(1);
});

test('the titles never prove that a replica is current, on which the safety of a stop would rest', async () => {
  expect((await watch(2)(30, inSync)).instances.get('db@node02')?.replica?.status).toBe('unproved');
});
