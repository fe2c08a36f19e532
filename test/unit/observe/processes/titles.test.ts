/**
 * Tests how roles and faults are derived from process titles by the rules in known/postgresql.yaml. The fixtures are
 * process listings of a real PostgreSQL 17 with a primary (`main`) and a standby (`sb`).
 */
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { newNodeAnalysis } from '../../../../src/analyse/analyse.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { titlesCollector } from '../../../../src/observe/processes/titles.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { knownSoftwareNamed } from '../../../helpers/known-software.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import { evaluateWorld, makeUnit, withObservations, worldWithNodes } from '../../diagnose/world.ts';

const topology = topologyFromYaml(`
name: t
services: [{ name: main, unit: postgresql@17-main.service }, { name: sb, unit: postgresql@17-sb.service }]`);

const processListing = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/inside/postgresql-${name}.txt`, import.meta.url), 'utf8');

const AFTER_FIRST_READING = evaluateWorld(
  withObservations(worldWithNodes(1, undefined, topology), [
    { kind: 'titles', node: 'node01', response: [{ unit: 'other.service' }] },
  ]),
);

/**
 * Sets up the collector on a fake node. `pollFor` polls one listing for some seconds, and returns the last readings.
 */
const setUpCollector = () => {
  const node = { nowMs: 0, stdout: '', commands: 0, invocation: 'a1' };
  const clock = { ...systemClock, now: () => node.nowMs, monotonic: () => node.nowMs };
  const run = async () => {
    node.commands += 1;
    return { ok: true, exitCode: 0, stdout: node.stdout, stderr: '' };
  };
  const read = collectorOn(titlesCollector, { run }, { topology, clock });
  const pollFor = async (seconds: number, stdout: string) => {
    node.stdout = stdout;
    const units = topology.services.map((service) => makeUnit(service.unit, { invocation: node.invocation }));
    let readings: Awaited<ReturnType<typeof read>>;
    for (const endMs = node.nowMs + seconds * 1000; node.nowMs < endMs; node.nowMs += 2000)
      readings = await read({ snapshot: { atMs: node.nowMs, units }, cluster: AFTER_FIRST_READING });
    return readings ?? [];
  };
  return { node, pollFor, read };
};

const faultsAfter = async (seconds: number, stdout: string) =>
  (await setUpCollector().pollFor(seconds, stdout)).map(({ fault }) => fault?.kind);

test('derives the roles of a healthy primary and standby, and reads process titles every ten seconds', async () => {
  const { node, pollFor } = setUpCollector();
  expect(await pollFor(62, processListing('healthy'))).toEqual([
    { unit: 'postgresql@17-main.service', invocation: 'a1', role: 'leader' },
    {
      unit: 'postgresql@17-sb.service',
      invocation: 'a1',
      role: 'follower',
      positions: {
        atMs: 52_000,
        replay: { received: 50_470_552, segment: '000000010000000000000003', segmentBytes: 16 * 1024 ** 2 },
      },
    },
  ]);
  expect(node.commands).toBe(7);
});

test('the polling interval for process titles may grow only on a node without software whose titles are monitored, such as PostgreSQL', () => {
  const state = titlesCollector.newState?.();
  const maySlowDown = (readings: unknown[]) =>
    titlesCollector.maySlowDown?.({ ...state, readings } as never, {
      cluster: undefined,
      analysis: newNodeAnalysis(),
    });
  expect([[], [{ unit: 'postgresql@17-main.service' }]].map(maySlowDown)).toEqual([true, false]);
});

test('runs no command on a node whose software has no process title rules', async () => {
  const { node, read } = setUpCollector();
  expect(await read({ snapshot: { atMs: 0, units: [makeUnit('nginx')] } })).toEqual([]);
  expect(node.commands).toBe(0);
});

test('a lasting lock wait names the statement and the holder, but no client', async () => {
  const { pollFor } = setUpCollector();
  const [main] = await pollFor(12, processListing('locks'));
  expect(main?.fault).toMatchObject({
    kind: 'lock-wait',
    message: 'a query (INSERT) waits for a lock, probably held by process 1749 (idle in transaction)',
  });
  expect(JSON.stringify(main)).not.toMatch(/127\.0|app/u);
  expect((await pollFor(2, processListing('healthy')))[0]?.fault).toBeUndefined();
});

test('consecutive short lock waits are not a fault', async () => {
  const { pollFor } = setUpCollector();
  for (let turn = 0; turn < 6; turn += 1) {
    const [main] = await pollFor(
      8,
      processListing('locks')
        .replaceAll(' 17', ` ${turn}7`)
        .replaceAll(/ \d7\//gu, ' 17/'),
    );
    expect(main?.fault).toBeUndefined();
  }
});

test('names a running VACUUM as the holder of a lock, but does not report a wait for an advisory lock', async () => {
  const [main] = await setUpCollector().pollFor(
    12,
    processListing('locks').replace('idle in transaction', 'VACUUM'),
  );
  expect(main?.fault?.message).toContain('(VACUUM)');
  const advisory = processListing('locks').replaceAll(
    /idle in transaction|(?:INSERT|ALTER TABLE) waiting/gu,
    'idle',
  );
  expect(await faultsAfter(30, advisory)).toEqual([undefined, undefined]);
});

test('a client cannot forge a lock wait through its user name', async () => {
  const forged = processListing('locks').replaceAll(
    /app postgres (\S+) .*/gu,
    'x) INSERT waiting db $1 authentication',
  );
  expect(await faultsAfter(30, forged)).toEqual([undefined, undefined]);
});

test('commits that wait for a synchronous standby are a fault', async () => {
  expect(await faultsAfter(12, processListing('sync'))).toEqual(['sync-wait', undefined]);
});

test.each(['lost-standby', 'dead-primary'])(
  'a standby without a WAL receiver is a fault: %s',
  async (name) => {
    const { pollFor } = setUpCollector();
    expect((await pollFor(6, processListing(name)))[1]).toEqual(
      expect.not.objectContaining({ fault: expect.anything() }),
    );
    expect((await pollFor(6, processListing(name)))[1]).toMatchObject({
      role: 'candidate',
      fault: { kind: 'no-wal' },
    });
  },
);

test('a restart of the standby resets the grace period for a missing WAL receiver', async () => {
  const { node, pollFor } = setUpCollector();
  await pollFor(8, processListing('lost-standby'));
  node.invocation = 'a2';
  expect((await pollFor(8, processListing('lost-standby')))[1]?.fault).toBeUndefined();
});

test('Patroni has the same lock wait rules as plain PostgreSQL', () => {
  const lockRules = (name: string) =>
    knownSoftwareNamed(name).titles?.faults.filter(({ kind }) => kind === 'lock-wait');
  expect(lockRules('patroni')).toEqual(lockRules('postgresql'));
  expect(lockRules('patroni')).toHaveLength(4);
});

test('rereads the database roles immediately when an action is planned', async () => {
  const { node, pollFor, read } = setUpCollector();
  await pollFor(4, processListing('healthy'));
  const before = node.commands;
  const units = topology.services.map((service) => makeUnit(service.unit, { invocation: node.invocation }));
  const run = { snapshot: { atMs: node.nowMs, units }, cluster: AFTER_FIRST_READING };
  await read(run);
  expect(node.commands).toBe(before);
  await read({ ...run, plans: [{} as never] });
  expect(node.commands).toBe(before + 1);
});

test('a lock wait that blocks nobody else is not a fault', async () => {
  const singleWaiter = processListing('locks').replaceAll(/(?:INSERT|SELECT) waiting/gu, 'idle');
  expect(await faultsAfter(30, singleWaiter)).toEqual([undefined, undefined]);
});

test("dates the promotion of Patroni's primary by the age of its WAL writer", async () => {
  const patroni = topologyFromYaml('{ name: t, services: [{ name: db, unit: patroni.service }] }');
  const stdout = processListing('healthy').replaceAll('postgresql@17-main', 'patroni');
  const run = async () => ({ ok: true, exitCode: 0, stdout, stderr: '' });
  const clock = { ...systemClock, now: () => 100_000 };
  const read = collectorOn(titlesCollector, { run }, { topology: patroni, clock });
  const snapshot = { atMs: 0, units: [makeUnit('patroni')] };
  expect(await read({ snapshot, cluster: AFTER_FIRST_READING })).toMatchObject([{ primarySinceMs: 87_000 }]);
});

const REPLAY_WAIT = processListing('healthy').replace(/recovering \w{24}/u, '$& waiting');

test('a replay that waits for a query is a fault only after PostgreSQL would have cancelled the query', async () => {
  const { pollFor } = setUpCollector();
  expect((await pollFor(34, REPLAY_WAIT))[1]?.fault).toBeUndefined();
  expect((await pollFor(4, REPLAY_WAIT))[1]?.fault?.kind).toBe('replay-wait');
});

test('the first reading of a console does not wait for a replay that waits for a query', async () => {
  const { node, read } = setUpCollector();
  node.stdout = REPLAY_WAIT;
  await read({ snapshot: { atMs: 0, units: topology.services.map(({ unit }) => makeUnit(unit)) } });
  expect(node.commands).toBe(1);
});

/** The one reading of a command such as `status`, beside a replay that waits for the next `waitMs`. */
const readOnce = async (waitMs: number) => {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const clock = { ...systemClock, now: () => Date.now(), monotonic: () => Date.now() };
  const run = async () => {
    const stdout = Date.now() < waitMs ? REPLAY_WAIT : processListing('healthy');
    return { ok: true, exitCode: 0, stdout, stderr: '' };
  };
  const read = collectorOn(titlesCollector, { run }, { topology, clock, isOnce: true });
  const readings = read({
    snapshot: { atMs: 0, units: topology.services.map(({ unit }) => makeUnit(unit)) },
  });
  await vi.runAllTimersAsync();
  return { fault: (await readings)?.[1]?.fault?.kind, tookMs: Date.now() };
};

test.each([
  [0, { fault: undefined, tookMs: 0 }],
  [29_000, { fault: undefined, tookMs: 29_000 }],
  [Infinity, { fault: 'replay-wait', tookMs: 35_000 }],
])('a one-shot command watches a wait of %d ms until it ends or is a fault', async (waitMs, expected) => {
  expect(await readOnce(waitMs)).toEqual(expected);
});

test('Patroni has the same rules for a replay that waits as plain PostgreSQL', () => {
  const rulesOf = (name: string) =>
    knownSoftwareNamed(name).titles?.faults.filter(({ kind }) => kind === 'replay-wait');
  expect(rulesOf('patroni')).toEqual(rulesOf('postgresql'));
});
