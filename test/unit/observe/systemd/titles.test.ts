/** The rules of known/postgresql.yaml on the process titles of a real PostgreSQL 17. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { titlesCollector } from '../../../../src/observe/processes/titles.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { known } from '../../../helpers/known.ts';
import { topologyOf } from '../../diagnose/shop.ts';
import { judged, seen, unit, worldOf } from '../../diagnose/world.ts';

const topology = topologyOf(`
name: t
services: [{ name: main, unit: postgresql@17-main.service }, { name: sb, unit: postgresql@17-sb.service }]`);

const listing = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/inside/postgresql-${name}.txt`, import.meta.url), 'utf8');

const AFTER_FIRST_READING = judged(
  seen(worldOf(1, undefined, topology), [
    { kind: 'titles', node: 'node01', response: [{ unit: 'other.service' }] },
  ]),
);

/** Returns a function that lets some seconds pass with one listing, and resolves with the last readings. */
const watch = () => {
  const node = { nowMs: 0, stdout: '', commands: 0, invocation: 'a1' };
  const clock = { ...systemClock, now: () => node.nowMs, monotonic: () => node.nowMs };
  const run = async () => {
    node.commands += 1;
    return { ok: true, exitCode: 0, stdout: node.stdout, stderr: '' };
  };
  const read = collectorOn(titlesCollector, { run }, { topology, clock });
  const during = async (seconds: number, stdout: string) => {
    node.stdout = stdout;
    const units = topology.services.map((service) => unit(service.unit, { invocation: node.invocation }));
    let readings: Awaited<ReturnType<typeof read>>;
    for (const endMs = node.nowMs + seconds * 1000; node.nowMs < endMs; node.nowMs += 2000)
      readings = await read({ snapshot: { atMs: node.nowMs, units }, cluster: AFTER_FIRST_READING });
    return readings ?? [];
  };
  return { node, during, read };
};

const faultsAfter = async (seconds: number, stdout: string) =>
  (await watch().during(seconds, stdout)).map(({ fault }) => fault?.kind);

test('a healthy pair has roles, and is read every ten seconds', async () => {
  const { node, during } = watch();
  expect(await during(62, listing('healthy'))).toEqual([
    { unit: 'postgresql@17-main.service', invocation: 'a1', role: 'leader' },
    { unit: 'postgresql@17-sb.service', invocation: 'a1', role: 'follower' },
  ]);
  expect(node.commands).toBe(7);
});

test('a calm node is asked less often only if it runs no such software', () => {
  const state = titlesCollector.newState?.();
  const maySlowDown = (readings: unknown[]) =>
    titlesCollector.maySlowDown?.({ ...state, readings } as never, undefined);
  expect([[], [{ unit: 'postgresql@17-main.service' }]].map(maySlowDown)).toEqual([true, false]);
});

test('a node without such software is not asked', async () => {
  const { node, read } = watch();
  expect(await read({ snapshot: { atMs: 0, units: [unit('nginx')] } })).toEqual([]);
  expect(node.commands).toBe(0);
});

test('a lasting lock wait names the statement and the holder, but no client', async () => {
  const { during } = watch();
  const [main] = await during(12, listing('locks'));
  expect(main?.fault).toMatchObject({
    kind: 'lock-wait',
    means: 'a query (INSERT) waits for a lock, probably held by process 1749 (idle in transaction)',
  });
  expect(JSON.stringify(main)).not.toMatch(/127\.0|app/u);
  expect((await during(2, listing('healthy')))[0]?.fault).toBeUndefined();
});

test('short waits are no fault, however many follow each other', async () => {
  const { during } = watch();
  for (let turn = 0; turn < 6; turn += 1) {
    const [main] = await during(
      8,
      listing('locks')
        .replaceAll(' 17', ` ${turn}7`)
        .replaceAll(/ \d7\//gu, ' 17/'),
    );
    expect(main?.fault).toBeUndefined();
  }
});

test('a running statement may hold the lock, and an advisory lock is no fault', async () => {
  const [main] = await watch().during(12, listing('locks').replace('idle in transaction', 'VACUUM'));
  expect(main?.fault?.means).toContain('(VACUUM)');
  const advisory = listing('locks').replaceAll(
    /idle in transaction|(?:INSERT|ALTER TABLE) waiting/gu,
    'idle',
  );
  expect(await faultsAfter(30, advisory)).toEqual([undefined, undefined]);
});

test('a client cannot forge a wait with its name', async () => {
  const forged = listing('locks').replaceAll(
    /app postgres (\S+) .*/gu,
    'x) INSERT waiting db $1 authentication',
  );
  expect(await faultsAfter(30, forged)).toEqual([undefined, undefined]);
});

test('commits that wait for a synchronous standby are a fault', async () => {
  expect(await faultsAfter(12, listing('sync'))).toEqual(['sync-wait', undefined]);
});

test.each(['lost-standby', 'dead-primary'])('a standby without a receiver is a fault: %s', async (name) => {
  const { during } = watch();
  expect((await during(6, listing(name)))[1]).toEqual(
    expect.not.objectContaining({ fault: expect.anything() }),
  );
  expect((await during(6, listing(name)))[1]).toMatchObject({ role: 'candidate', fault: { kind: 'no-wal' } });
});

test('a restart of the standby begins the wait anew', async () => {
  const { node, during } = watch();
  await during(8, listing('lost-standby'));
  node.invocation = 'a2';
  expect((await during(8, listing('lost-standby')))[1]?.fault).toBeUndefined();
});

test('finds the lock waits of a PostgreSQL under Patroni by the same rules', () => {
  const lockRules = (name: string) => known(name).titles?.faults.filter(({ kind }) => kind === 'lock-wait');
  expect(lockRules('patroni')).toEqual(lockRules('postgresql'));
  expect(lockRules('patroni')).toHaveLength(4);
});

test('the roles are read anew for an action', async () => {
  const { node, during, read } = watch();
  await during(4, listing('healthy'));
  const before = node.commands;
  const units = topology.services.map((service) => unit(service.unit, { invocation: node.invocation }));
  const run = { snapshot: { atMs: node.nowMs, units }, cluster: AFTER_FIRST_READING };
  await read(run);
  expect(node.commands).toBe(before);
  await read({ ...run, plans: [{} as never] });
  expect(node.commands).toBe(before + 1);
});

test('a lock wait that blocks nobody else is no fault', async () => {
  const alone = listing('locks').replaceAll(/(?:INSERT|SELECT) waiting/gu, 'idle');
  expect(await faultsAfter(30, alone)).toEqual([undefined, undefined]);
});
