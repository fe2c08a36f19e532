/**
 * Tests the quorum of a database with one writable leader, which an external store elects. The service db has
 * Patroni's checks and runs on three nodes; node01 leads by default. Polls are 2 s apart, and each check passes
 * unless the test overrides its result.
 */

import { describe, expect, it } from 'vitest';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { knownSoftwareNamed } from '../../../helpers/known-software.ts';
import { degradedSentence, twoLeadersSentence, unreachableNode } from '../../../helpers/screen-text.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  passingProbe,
  type World,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const patroni = knownSoftwareNamed('patroni');

const checks = [...patroni.checks.slice(0, 2), { id: 'exporter', kind: 'tcp', port: 9187 }];
const topology = topologyFromYaml(
  JSON.stringify({
    name: 'x',
    services: [{ name: 'db', unit: 'db.service', quorum: patroni.quorum, checks }],
  }),
);

const unpolledWorld = (): World => worldWithTopology(topology, { nodes: 3 });
const healthyWorld = (): World => afterPolls(unpolledWorld(), 3);

/** The role and state that a member reports, and the id of a check that it refuses. */
type MemberState =
  { readonly role?: string; readonly state?: string; readonly refuses?: string } | 'unreachable';

/** Makes these members respond as given; the others are healthy. */
const respondAs =
  (members: Readonly<Record<string, MemberState>>): CheckResponder =>
  (target, atMs) => {
    const member = members[target.node];
    if (member === 'unreachable') return failingProbe(atMs, 'timeout');
    if (member === undefined) return undefined;
    if (member.refuses === target.spec.id) return failingProbe(atMs, 'refused');
    const { role, state } = member;
    const json = { ...(role && { role }), ...(state && { state }) };
    return target.spec.id === 'role' ? passingProbe(target, atMs, json) : undefined;
  };

const evaluateAfterPolls = (
  count: number,
  members: Readonly<Record<string, MemberState>>,
  world = healthyWorld(),
): Cluster => evaluateWorld(afterPolls(world, count, respondAs(members)));

const allReplicas = { node01: { role: 'replica' }, node02: { role: 'replica' }, node03: { role: 'replica' } };

describe('a database with one writer', () => {
  it('a single-writer database is down if the leader keeps its role while its PostgreSQL is stopped', () => {
    const paused = { node01: { state: 'stopped', refuses: 'clients' } };
    expect(evaluateAfterPolls(20, paused).headline).toMatchObject({
      verdict: 'down',
      sentence: 'db has no leader: 2 of 3 members answer.',
      cause: expect.stringContaining('db on node01'),
    });
    const world = afterPolls(healthyWorld(), 20, respondAs(paused));
    expect(evaluateWorld(afterPolls(world, 1)).verdict).toBe('ok');
  });

  it.each<[string, MemberState]>([
    ['the leader reports a failed start but accepts connections', { state: 'start failed' }],
    ['only its exporter is down', { refuses: 'exporter' }],
    ['its port is closed for this host', { refuses: 'clients' }],
  ])(
    'a single-writer database is degraded but keeps its leader when the leader has a partial fault: %s',
    (_, member) => {
      const { verdict, services } = evaluateAfterPolls(20, { node01: member });
      expect(verdict).toBe('degraded');
      expect(services.get('db')?.quorum).toMatchObject({ status: 'held', leader: 'node01' });
    },
  );

  it("a single-writer database has an unknown quorum if the leader's node is unreachable", () => {
    const { headline, services } = evaluateAfterPolls(20, { node01: 'unreachable' });
    expect(headline.sentence).toBe(`${unreachableNode('node01')}, which affects 1 instance.`);
    expect(headline.users).toBe('It is not known here whether db has a leader.');
    expect(services.get('db')?.quorum?.status).toBe('unknown');
  });

  it('a database that has lost its leader stays down when a member becomes unreachable, and recovers once a leader responds', () => {
    const lost = afterPolls(healthyWorld(), 8, respondAs(allReplicas));
    expect(evaluateWorld(lost).verdict).toBe('down');
    const { node01: _, ...others } = allReplicas;
    expect(
      evaluateAfterPolls(4, { ...others, node01: 'unreachable' }, lost).services.get('db')?.verdict,
    ).toBe('down');
    expect(evaluateAfterPolls(1, {}, lost).verdict).toBe('ok');
  });

  it('a single-writer database raises no alarm for up to five polls without a leader, as in a switchover', () => {
    for (const count of [1, 2, 5]) expect(evaluateAfterPolls(count, allReplicas).verdict).toBe('ok');
    expect(evaluateAfterPolls(6, allReplicas).headline.sentence).toBe(
      'db has no leader: 3 of 3 members answer.',
    );
  });

  it('a single-writer database is starting and then down if no poll has ever found a leader', () => {
    expect(evaluateAfterPolls(2, allReplicas, unpolledWorld()).verdict).toBe('starting');
    expect(evaluateAfterPolls(7, allReplicas, unpolledWorld()).verdict).toBe('down');
  });

  it('a single-writer database is starting while the unit of its first leader is starting', () => {
    const members = { node02: { role: 'replica' }, node03: { role: 'replica' }, node01: { refuses: 'role' } };
    const starting = makeUnit('db', {
      active: 'activating',
      sub: 'start',
      inactiveExitMs: NODE_CLOCK_MS - 1000,
    });
    const world = withSnapshot(afterPolls(unpolledWorld(), 2, respondAs(members)), 'node01', [starting]);
    expect(evaluateWorld(world).verdict).toBe('starting');
  });

  it('two database members that both claim to lead are reported as two leaders, unless the old leader is stopping', () => {
    const withOldLeaderIn = (state: string) => ({
      node01: { role: 'master', state },
      node02: { role: 'master' },
    });
    expect(evaluateAfterPolls(12, withOldLeaderIn('running')).headline.sentence).toBe(
      twoLeadersSentence('db', 'node01', 'node02'),
    );
    expect(evaluateAfterPolls(12, withOldLeaderIn('stopping')).headline.sentence).toBe(
      degradedSentence('db', 'node01', 'status stopping'),
    );
  });

  it('a single-writer database is forecast to survive a stop of its leader', () => {
    const world = healthyWorld();
    const stop = { kind: 'instance', service: 'db', node: 'node01' } as const;
    expect(whatIf(evaluateWorld(world), stop).severity).toBe('safe');
  });
});
