/** Tests when the restart of a replica needs the name, because writes may wait for it. The primary is on node02. */

import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { primaryNodesFor, waitingWritesText } from '../../../../src/act/plan/synchronous-replicas.ts';
import type { Cluster, InstanceState } from '../../../../src/model/cluster.ts';
import { membersOf } from '../../../../src/model/lookup.ts';
import { knownSoftwareNamed, recordedResult } from '../../../helpers/known-software.ts';
import { observedCluster } from '../exhaustive/observe.ts';
import { reportingRoles, WITH_ROLES } from './situations.ts';
import { planOn, smallCluster, smallWorld } from './small-cluster.ts';

const NEEDS_REPLICA =
  'writes to app may stop until node01 is back, because the primary needs a replica to confirm them';

/** A replica and its primary, which give these recorded answers to the check of known software at `index`. */
const recordedPair = async (name: string, index: number, fixtures: readonly string[]): Promise<Cluster> => {
  const services = { app: { checks: [knownSoftwareNamed(name).checks[index]], replication: 'async' } };
  const { targets } = smallWorld({ services });
  const results = await Promise.all(targets.map(({ spec }, at) => recordedResult(spec, fixtures[at] ?? '')));
  return smallCluster({
    services,
    responses: ({ node }, atMs) => {
      const result = results[targets.findIndex((target) => target.node === node)];
      return result && { ...result, atMs };
    },
  });
};

// biome-ignore format: one case in a line
it.each<[software: string, primary: string, replica: string, check: number, hazards: string[] | undefined]>([
  ['mariadb', 'mariadb-asynchronous', 'mariadb-replica', 1, undefined],
  ['mariadb', 'mariadb-semisynchronous', 'mariadb-replica', 1, [NEEDS_REPLICA]],
  ['mysql', 'mysql-asynchronous', 'mysql-read-only', 1, undefined],
  ['mysql', 'mysql-semisynchronous', 'mysql-read-only', 1, [NEEDS_REPLICA]],
  ['valkey', 'valkey-primary', 'valkey-replica', 1, undefined],
  ['redis', 'redis-no-replicas', 'valkey-replica', 1, [NEEDS_REPLICA]],
  ['redis', 'redis-wait', 'valkey-replica', 1, [NEEDS_REPLICA]],
  ['patroni', 'patroni-4-primary', 'patroni-4-replica', 0, undefined],
])('the answer of a real %s primary decides: %s', async (name, primary, replica, index, hazards) => {
  expect(planOn(await recordedPair(name, index, [replica, primary]), 'restart').hazards).toEqual(hazards);
});

it.each(['restart', 'stop', 'reload'] as const)(
  'without such a reading, a %s is never called safe',
  (verb) => {
    const cluster = smallCluster({
      services: { app: WITH_ROLES },
      nodes: 3,
      responses: reportingRoles('follower', 'leader', 'follower'),
    });
    expect(planOn(cluster, verb)).toMatchObject({
      confirmationText: 'app',
      changes: [
        { isSafe: false, reason: expect.stringContaining('whether the primary waits for this replica') },
      ],
    });
  },
);

const failoverGroup = (third: 'healthy' | 'stopped', synchronous?: 'reported'): Cluster => {
  const members = [
    { role: 'replica', condition: 'healthy' },
    { role: 'primary', condition: 'healthy' },
    { role: 'replica', condition: third },
  ] as const;
  return observedCluster({ kind: 'failover', members, synchronous }, 'before');
};

it('a group with elections can do without one of two synchronous replicas', () => {
  expect(planOn(failoverGroup('healthy', 'reported'), 'restart').confirmationText).toBeUndefined();
});

it('a plain yes for the last replica is void once the primary waits for it', () => {
  const confirmed = planOn(failoverGroup('stopped'), 'restart');
  expect(confirmed.confirmationText).toBeUndefined();
  const current = planOn(failoverGroup('stopped', 'reported'), 'restart');
  expect(objectionsSinceConfirmation(confirmed, current, 0)).toEqual([
    `${NEEDS_REPLICA}: check the plan again`,
  ]);
});

describe('the members that remain in a group with elections', () => {
  const DOWN: Partial<InstanceState> = {
    verdict: 'down',
    conditions: { checks: { verdict: 'down', reason: undefined } },
  };

  /** Asks about the member on `node`, while the others keep running, and node03 has these fields. */
  const textFor = (node: string, third: Partial<InstanceState>) => {
    const cluster = failoverGroup('healthy', 'reported');
    const [service] = cluster.topology.services;
    if (service === undefined) throw new Error('the group has no service');
    const remaining = membersOf(cluster, service.name).map((member) =>
      member.node === 'node03' ? { ...member, ...third } : member,
    );
    return waitingWritesText(cluster, service, node, remaining);
  };

  it.each<[string, Partial<InstanceState>]>([
    ['is down', DOWN],
    ['waits for an election', { memberRole: 'candidate' }],
    ['has fallen behind', { replica: { status: 'behind' } }],
  ])('include no spare replica if the other one %s', (_, third) => {
    expect(textFor('node01', third)).toBe(NEEDS_REPLICA);
  });

  it('must include two replicas for the primary to go, because one of them takes its place', () => {
    expect(textFor('node02', {})).toBeUndefined();
    expect(textFor('node02', DOWN)).toBe(
      'writes to app may stop until node02 is back, because the next primary has no replica that could confirm them',
    );
  });
});

it('the primary is read again before a change only if its answer says how it commits', () => {
  const nodesToRead = (cluster: Cluster) => [...primaryNodesFor(cluster, planOn(cluster, 'restart').changes)];
  expect(nodesToRead(failoverGroup('healthy', 'reported'))).toEqual(['node02']);
  const responses = reportingRoles('follower', 'leader');
  expect(nodesToRead(smallCluster({ services: { app: WITH_ROLES }, responses }))).toEqual([]);
});
