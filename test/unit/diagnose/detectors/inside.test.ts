/** Faults inside units that systemd calls active, while every check passes. */
import { expect, test } from 'vitest';
import { cluesOf } from '../../../../src/diagnose/clues/clues.ts';
import { promotionHazard } from '../../../../src/diagnose/steps/promotion.ts';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import type { Program, TitleReading } from '../../../../src/model/unit-internals.ts';
import { topologyOf } from '../shop.ts';
import { instanceIn, judged, looked, rounds, seen, unit, type World, worldOf } from '../world.ts';

const DB = 'postgresql@17-main.service';
const topology = topologyOf(`name: t\nservices: [{ name: db, unit: ${DB}, replication: async }]`);

const KILLED = { active: 'failed', sub: 'failed', result: 'exit-code', exitHow: 2, exitCode: 9 };
const NO_WAL = { kind: 'no-wal', means: 'no WAL', remedy: 'look', byPeer: true };

type Member = Partial<UnitFacts> & Pick<TitleReading, 'role' | 'fault'>;

/** The next state of two nodes, which remembers the judgement of `before`. */
const pair = (members: readonly Member[], before?: World): World =>
  members.reduce<World>(
    (world, { role, fault, ...facts }, index) => {
      const node = `node0${index + 1}`;
      const response = role || fault ? [{ unit: DB, invocation: 'a1', role, fault }] : [];
      return seen(looked(world, node, [unit(DB, { invocation: 'a1', ...facts })]), [
        { kind: 'titles', node, response },
      ]);
    },
    before ? { ...before, previous: judged(before) } : worldOf(2, undefined, topology),
  );

const healthy = pair([{ role: 'leader' }, { role: 'follower' }]);
const causesIn = (world: World) =>
  judged(world).causes.map(({ kind, variant, nodes }) => [kind, variant, ...nodes]);
const verdictIn = (world: World) => judged(world).services.get('db')?.verdict;

test('the titles give the roles', () => {
  expect(verdictIn(healthy)).toBe('ok');
  expect(instanceIn(healthy, 'db@node01')).toMatchObject({ raft: 'leader', fixedRole: 'primary' });
});

test.each([
  ['seen before', pair([KILLED, { role: 'follower' }], healthy)],
  ['never seen', pair([KILLED, { role: 'candidate', fault: NO_WAL }])],
])('a dead primary loses the writes, and explains its standby: %s', (_, world) => {
  expect(verdictIn(world)).toBe('down');
  expect(causesIn(world)).toEqual([['failed', 'killed', 'node01']]);
  expect(judged(world).headline).toMatchObject({
    sentence: expect.stringMatching(/lost its primary.*node01.*killed by SIGKILL/u),
    users: expect.stringContaining('writes fail'),
  });
  expect(promotionHazard(judged(world), instanceIn(world, 'db@node01'))).toBeUndefined();
});

test.each([
  ['a dead standby', pair([{ role: 'leader' }, KILLED], healthy)],
  ['a promoted standby', pair([KILLED, { role: 'leader' }], healthy)],
  ['a standby of a primary that is not watched', pair([KILLED, { role: 'follower' }])],
])('writes go on with %s', (_, world) => {
  expect(verdictIn(world)).toBe('degraded');
});

test('a standby that receives nothing from a healthy primary is the cause', () => {
  const world = pair([{ role: 'leader' }, { role: 'candidate', fault: NO_WAL }]);
  expect(causesIn(world)).toEqual([['inside', 'no-wal', 'node02']]);
  expect(verdictIn(world)).toBe('degraded');
});

test('a lock wait is a cause in the instance, with its own impact and the status text', () => {
  const fault = { kind: 'lock-wait', means: 'INSERT waits', remedy: 'end it', impact: 'Queries hang.' };
  const withStatus = (statusText: string) =>
    judged(pair([{ role: 'leader', fault, statusText }, { role: 'follower' }]));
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

test('the titles of an earlier run do not count', () => {
  expect(verdictIn(pair([{ role: 'leader' }, { fault: NO_WAL, invocation: 'a2' }]))).toBe('ok');
});

const withProgram = (program: Omit<Program, 'name'>): World =>
  seen(healthy, [
    { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: healthy.nowMs } },
    { kind: 'programs', node: 'node01', response: [{ name: 'mailer', sinceMs: healthy.nowMs, ...program }] },
  ]);

test.each([
  [{ unit: DB, state: 'failed' }, 'cause inside'],
  [{ unit: DB, state: 'crashing' }, 'cause inside'],
  [{ container: 'f01ed34dfe5f', state: 'unhealthy' }, 'warning container'],
  [{ unit: DB, state: 'stopped' }, 'notice stopped-program'],
  [{ unit: DB, state: 'running' }, undefined],
] as const)('a program is named by its state: %j', (program, expected) => {
  const finding = judged(withProgram(program)).findings.find(
    ({ role, summary }) => role !== 'symptom' && summary.includes('mailer'),
  );
  expect(finding && `${finding.role} ${finding.kind}`).toBe(expected);
});

test.each([
  [143, 'stopped'],
  [1, 'failed'],
])('a unit that ends with exit code %i counts as %s', (exitCode, kind) => {
  const world = pair([{ role: 'leader' }, { ...KILLED, exitHow: 1, exitCode }]);
  expect(judged(world).causes.map((cause) => cause.kind)).toEqual([kind]);
});

test('the forecast for a stop of the primary says that the standby remains', () => {
  const cluster = judged(healthy);
  expect(whatIf(cluster, { kind: 'instance', service: 'db', node: 'node01' }).sentence).toMatch(
    /^db would have a standby, but no primary/u,
  );
  expect(whatIf(cluster, { kind: 'service', service: 'db' }).sentence).toMatch(/^No db would be left/u);
});

test('the forecast tells a stopped service from a dependant that keeps running', () => {
  const withWeb = topologyOf(`name: t
services:
  - { name: db, unit: db.service }
  - { name: web, unit: web.service, needs: [db], checks: [{ id: page, kind: http, port: 80 }] }`);
  const world = looked(rounds(worldOf(1, undefined, withWeb), 3), 'node01', [unit('db'), unit('web')]);
  expect(whatIf(judged(world), { kind: 'service', service: 'db' }).sentence).toContain(
    'No db would be left. web would keep running, but could not serve requests.',
  );
});
