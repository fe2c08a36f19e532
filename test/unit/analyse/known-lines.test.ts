/**
 * Tests what the lines that `known/` names mean for a cluster. The logs are those of PostgreSQL 15 and 17, and Redis 8.
 * They are moved in time, so that their last line was written a moment ago.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { addMeasurement, newNodeAnalysis } from '../../../src/analyse/analyse.ts';
import { fileEntries } from '../../../src/logs/file-lines.ts';
import type { Topology } from '../../../src/model/topology.ts';
import type { TitleReading } from '../../../src/model/unit-internals.ts';
import { topologyFromYaml } from '../diagnose/shop.ts';
import {
  activeFor,
  advanceClock,
  evaluateWorld,
  makeUnit,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../diagnose/world.ts';

const topologyOf = (unit: string): Topology =>
  topologyFromYaml(`name: t\nservices: [{ name: db, unit: ${unit}, replication: async }]`);
const POSTGRESQL = topologyOf('postgresql@17-main.service');
const REDIS = topologyOf('redis-server.service');

const logOf = (name: string): readonly string[] =>
  readFileSync(new URL(`../../fixtures/inside/${name}-log.txt`, import.meta.url), 'utf8')
    .trimEnd()
    .split('\n');

/** `agoMs` is the age of the last line of `log`, and `upMs` that of the unit's run. */
type Member = Pick<TitleReading, 'role' | 'endedFaults'> & {
  readonly log?: readonly string[];
  readonly agoMs?: number;
  readonly upMs?: number;
  readonly isStopped?: boolean;
};

/** Evaluates these members at first sight, and again once polls in turn no longer explain two primaries. */
const evaluate = (topology: Topology, ...members: readonly Member[]) => {
  let world = worldWithTopology(topology, { nodes: members.length });
  const unit = topology.services[0]?.unit ?? '';
  for (const [index, member] of members.entries()) {
    const { log = [], agoMs = 10_000, upMs = 60_000, isStopped, ...titles } = member;
    const node = `node0${index + 1}`;
    const state = isStopped ? { active: 'inactive', sub: 'dead' } : activeFor(upMs);
    world = withSnapshot(world, node, [makeUnit(unit, state)]);
    const origin = { path: '/var/log/db.log', unit, writtenMs: Date.UTC(2100, 0), zone: 'Z' };
    const written = fileEntries(origin, log, { isEnd: false }).map(({ line }) => line);
    const shiftMs = world.nowMs - agoMs - (written.at(-1)?.atMs ?? 0);
    const lines = written.map((line) => ({ ...line, atMs: line.atMs + shiftMs }));
    const analysis = newNodeAnalysis();
    const context = { topology, snapshot: world.facts.units.get(node), focus: undefined };
    addMeasurement(analysis, { kind: 'known-lines', lines }, context);
    const { logErrors } = addMeasurement(
      analysis,
      { kind: 'logs-read', atMs: world.nowMs, skewMs: 0 },
      context,
    );
    world = withObservations(world, [
      { kind: 'logErrors', node, response: logErrors ?? { errors: [] } },
      { kind: 'titles', node, response: isStopped ? [] : [{ unit, ...titles }] },
    ]);
  }
  return evaluateWorld({ ...advanceClock(world, 6000), previous: evaluateWorld(world) });
};

describe('a failing WAL archive', () => {
  const log = logOf('postgresql-archive');

  test('is a warning with its line, which does not say that writes fail', () => {
    const { headline, findings } = evaluate(POSTGRESQL, { role: 'leader', log }, { role: 'follower' });
    expect(headline).toMatchObject({
      verdict: 'degraded',
      sentence: 'db on node01: it cannot archive its WAL.',
      cause: expect.stringMatching(/^archiving write-ahead log file .* failed too many times/u),
      users: 'No backup has the new writes, and the WAL fills the disk.',
    });
    expect(findings).toMatchObject([
      { kind: 'internal-warning', log: expect.stringContaining('too many times') },
    ]);
  });

  test.each<[string, Member]>([
    ['the title reports a success', { log, endedFaults: ['archive'] }],
    ['its time has passed', { log, agoMs: 601_000, upMs: 700_000 }],
    ['the unit has restarted', { log, agoMs: 30_000, upMs: 20_000 }],
    ['a retry may still succeed', { log: log.slice(0, 3) }],
    ['a client has only sent its words', { log: log.map((line) => line.replace('WARNING:', 'STATEMENT:')) }],
  ])('is no fault if %s', (_, member) => {
    expect(evaluate(POSTGRESQL, member).headline.verdict).toBe('ok');
  });
});

test('a failed save of Redis is a fault until a save succeeds', () => {
  const log = logOf('redis-save');
  expect(evaluate(REDIS, { log: log.slice(0, 3) }).headline.sentence).toBe(
    'db on node01: it cannot save its data.',
  );
  expect(evaluate(REDIS, { log }).headline.verdict).toBe('ok');
});

describe('a promotion in the log', () => {
  const log = logOf('postgresql-promoted');
  const promoted = { role: 'leader', log } as const;
  const primary = { role: 'leader' } as const;
  const promotionLines = log.slice(log.findIndex((line) => line.includes('received promote request')));
  /** The standby could not reach this host when it was promoted. */
  const cutOffFrom = (host: string): Member => ({
    role: 'leader',
    log: [
      ...log
        .filter((line) => line.includes('could not connect'))
        .map((line) => line.replace('10.77.0.17', host)),
      ...promotionLines.filter((line) => !line.includes('walreceiver')),
    ],
  });
  const rivalsOf = (...members: readonly Member[]) =>
    evaluate(POSTGRESQL, ...members).services.get('db')?.primaries?.rivals;

  test('makes two primaries an outage at first sight', () => {
    const { headline, causes } = evaluate(POSTGRESQL, primary, promoted);
    expect(headline).toMatchObject({ verdict: 'down', sentence: 'db has two primaries: node01 and node02.' });
    expect(causes).toMatchObject([{ why: 'each claims to be the primary, and node02 was promoted' }]);
  });

  test.each<[string, ...Member[]]>([
    ['the start of the standby was rotated away', primary, { role: 'leader', log: promotionLines }],
    ['another replica has been running', primary, promoted, { role: 'follower' }],
    ['the log names the primary, beside an unrelated one', primary, cutOffFrom('10.0.0.1'), primary],
  ])('proves the group if %s', (_, ...members) => {
    expect(rivalsOf(...members)).toEqual(['node01', 'node02']);
  });

  const restored = { role: 'leader', log: logOf('postgresql-restored'), agoMs: 1000 } as const;
  test.each<[string, ...Member[]]>([
    ['no server was promoted', primary, primary],
    ['a backup was restored to a point in time', primary, restored],
    ['the former primary now holds a restored backup', restored, promoted],
    ['the former primary is stopped, beside an unrelated one', primary, promoted, { isStopped: true }],
    [
      'the former primary follows, beside an unrelated one',
      primary,
      promoted,
      { role: 'follower', upMs: 5000 },
    ],
    ['the log names a primary that is not watched', primary, cutOffFrom('10.9.9.9')],
  ])('proves nothing if %s', (_, ...members) => {
    expect(rivalsOf(...members)).toEqual([]);
  });
});
