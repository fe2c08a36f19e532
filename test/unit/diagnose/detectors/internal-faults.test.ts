/**
 * Tests faults inside units that systemd calls active. They are read from process titles and from the states of
 * supervised programs. The cluster is a PostgreSQL primary on node01 with a standby on node02.
 */

import { expect, test } from 'vitest';
import { healthStatus } from '../../../../src/act/outcome/unit-status.ts';
import { cluesOf } from '../../../../src/diagnose/clues/clues.ts';
import { programsFault } from '../../../../src/diagnose/health/internal-faults.ts';
import { promotionHazard } from '../../../../src/diagnose/steps/promotion.ts';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import type { Program, TitleReading } from '../../../../src/model/unit-internals.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  evaluateWorld,
  instanceStateIn,
  makeUnit,
  type World,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const DB = 'postgresql@17-main.service';
const topology = topologyFromYaml(`name: t\nservices: [{ name: db, unit: ${DB}, replication: async }]`);

const KILLED = { active: 'failed', sub: 'failed', result: 'exit-code', execMainCode: 2, exitCode: 9 };
const NO_WAL = { kind: 'no-wal', message: 'no WAL', remedy: 'look', causedByPeer: true };

type Member = Partial<UnitFacts> & Pick<TitleReading, 'role' | 'fault'>;

/** Two nodes with these members. If `before` is given, its evaluation is kept as the previous one. */
const databasePair = (members: readonly Member[], before?: World): World =>
  members.reduce<World>(
    (world, { role, fault, ...facts }, index) => {
      const node = `node0${index + 1}`;
      const response = role || fault ? [{ unit: DB, invocation: 'a1', role, fault }] : [];
      return withObservations(withSnapshot(world, node, [makeUnit(DB, { invocation: 'a1', ...facts })]), [
        { kind: 'titles', node, response },
      ]);
    },
    before ? { ...before, previous: evaluateWorld(before) } : worldWithTopology(topology, { nodes: 2 }),
  );

const healthyPair = databasePair([{ role: 'leader' }, { role: 'follower' }]);
const causesIn = (world: World) =>
  evaluateWorld(world).causes.map(({ kind, variant, nodes }) => [kind, variant, ...nodes]);
const verdictIn = (world: World) => evaluateWorld(world).services.get('db')?.verdict;

test('reads the primary role of a database from its process titles', () => {
  expect(verdictIn(healthyPair)).toBe('ok');
  expect(instanceStateIn(healthyPair, 'db@node01')).toMatchObject({
    memberRole: 'leader',
    fixedRole: 'primary',
  });
});

test.each([
  ['the primary was observed running', databasePair([KILLED, { role: 'follower' }], healthyPair)],
  ['the primary was never observed running', databasePair([KILLED, { role: 'candidate', fault: NO_WAL }])],
])('a killed primary is the only cause, and makes writes fail: %s', (_, world) => {
  expect(verdictIn(world)).toBe('down');
  expect(causesIn(world)).toEqual([['failed', 'killed', 'node01']]);
  expect(evaluateWorld(world).headline).toMatchObject({
    sentence: expect.stringMatching(/lost its primary.*node01.*killed by SIGKILL/u),
    users: expect.stringContaining('writes fail'),
  });
  expect(promotionHazard(evaluateWorld(world), instanceStateIn(world, 'db@node01'))).toBeUndefined();
});

test.each([
  ['a dead standby', databasePair([{ role: 'leader' }, KILLED], healthyPair)],
  ['a promoted standby', databasePair([KILLED, { role: 'leader' }], healthyPair)],
  ['a standby of a primary that is not watched', databasePair([KILLED, { role: 'follower' }])],
])('the database is degraded, not down, with %s', (_, world) => {
  expect(verdictIn(world)).toBe('degraded');
});

test('starting a killed primary warns that the standby may have been promoted if the standby runs but no longer reports its role', () => {
  const world = databasePair([KILLED, {}], healthyPair);
  expect(promotionHazard(evaluateWorld(world), instanceStateIn(world, 'db@node01'))).toContain(
    'node02 may have been promoted',
  );
});

test('a dead standby may start beside its primary without a warning', () => {
  const world = databasePair([{ role: 'leader' }, KILLED], healthyPair);
  expect(promotionHazard(evaluateWorld(world), instanceStateIn(world, 'db@node02'))).toBeUndefined();
});

test('a standby that receives nothing from a healthy primary is the cause', () => {
  const world = databasePair([{ role: 'leader' }, { role: 'candidate', fault: NO_WAL }]);
  expect(causesIn(world)).toEqual([['internal-fault', 'no-wal', 'node02']]);
  expect(verdictIn(world)).toBe('degraded');
});

test('reports a lock wait as a cause, with its user impact and a relevant status text as a clue', () => {
  const fault = { kind: 'lock-wait', message: 'INSERT waits', remedy: 'end it', impact: 'Queries hang.' };
  const withStatus = (statusText: string) =>
    evaluateWorld(databasePair([{ role: 'leader', fault, statusText }, { role: 'follower' }]));
  const labelsOf = (statusText: string) => {
    const cluster = withStatus(statusText);
    return cluster.causes.flatMap((cause) => cluesOf(cause, cluster)).map(({ label }) => label);
  };
  expect(withStatus('').causes).toMatchObject([
    { role: 'cause', variant: 'lock-wait', subjects: [{ service: 'db', node: 'node01' }] },
  ]);
  expect(withStatus('').headline.users).toBe('Queries hang.');
  expect(labelsOf('Processes active: 5, idle: 0')).toContain('status');
  expect(labelsOf('Ready to accept connections')).not.toContain('status');
});

test('ignores process titles from an earlier invocation of the unit', () => {
  expect(verdictIn(databasePair([{ role: 'leader' }, { fault: NO_WAL, invocation: 'a2' }]))).toBe('ok');
});

const withProgram = (program: Omit<Program, 'name'>): World =>
  withObservations(healthyPair, [
    { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: healthyPair.nowMs } },
    {
      kind: 'programs',
      node: 'node01',
      response: [{ name: 'mailer', sinceMs: healthyPair.nowMs, ...program }],
    },
  ]);

test.each([
  [{ unit: DB, state: 'failed' }, 'cause internal-fault'],
  [{ unit: DB, state: 'crashing' }, 'cause internal-fault'],
  [{ container: 'f01ed34dfe5f', state: 'unhealthy' }, 'warning container-failed'],
  [{ unit: DB, state: 'stopped' }, 'notice stopped-program'],
  [{ unit: DB, state: 'running' }, undefined],
] as const)(
  'a supervised program or container is reported as a cause, warning or notice unless it runs normally: %j',
  (program, expected) => {
    const finding = evaluateWorld(withProgram(program)).findings.find(
      ({ role, summary }) => role !== 'symptom' && summary.includes('mailer'),
    );
    expect(finding && `${finding.role} ${finding.kind}`).toBe(expected);
  },
);

test.each([
  [143, 'stopped'],
  [1, 'failed'],
])('a unit that ends with exit code %i counts as %s', (exitCode, kind) => {
  const world = databasePair([{ role: 'leader' }, { ...KILLED, execMainCode: 1, exitCode }]);
  expect(evaluateWorld(world).causes.map((cause) => cause.kind)).toEqual([kind]);
});

test('the forecast for a stop of the primary says that the standby remains', () => {
  const cluster = evaluateWorld(healthyPair);
  expect(whatIf(cluster, { kind: 'instance', service: 'db', node: 'node01' }).sentence).toMatch(
    /^db would have a replica, but no primary/u,
  );
  expect(whatIf(cluster, { kind: 'service', service: 'db' }).sentence).toMatch(/^No db would be left/u);
});

test('the forecast of a stop says that a dependant would keep running but could not serve requests', () => {
  const withWeb = topologyFromYaml(`name: t
services:
  - { name: db, unit: db.service }
  - { name: web, unit: web.service, needs: [db], checks: [{ id: page, kind: http, port: 80 }] }`);
  const world = withSnapshot(afterPolls(worldWithTopology(withWeb, { nodes: 1 }), 3), 'node01', [
    makeUnit('db'),
    makeUnit('web'),
  ]);
  expect(whatIf(evaluateWorld(world), { kind: 'service', service: 'db' }).sentence).toContain(
    'No db would be left. web would keep running, but could not serve requests.',
  );
});

test.each([
  [['mailer', 'backup'], 'and 1 more fails'],
  [['mailer', 'backup', 'worker'], 'and 2 more fail'],
])(
  'names the first of the failing programs %j with its exit status, and counts the others',
  (names, rest) => {
    const fault = programsFault(names.map((name) => ({ name, state: 'crashing', end: 'exit status 3' })));
    expect(fault?.message).toBe(`program backup keeps restarting (exit status 3), ${rest}`);
  },
);

test('the result of starting a member that lacks its peer names the peer that does not run', () => {
  const cluster = evaluateWorld(databasePair([KILLED, { role: 'candidate', fault: NO_WAL }]));
  expect(healthStatus(cluster, 'db', 'node02', 0).detail).toContain('db does not run on node01');
});
