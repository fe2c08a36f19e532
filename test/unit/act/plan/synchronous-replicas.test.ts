/** Tests when the restart of a replica needs the name, because writes may wait for it. The primary is on node02. */

import { expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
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
