/**
 * Tests the headline and the next steps for recorded responses of real programs, interpreted by their definitions in
 * known/. Each row has the program, the situation, the responses of each member, and the expected lines.
 */

import { expect, it } from 'vitest';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import type { ProbeResult } from '../../../src/model/observation.ts';
import { knownSoftwareNamed, recordedResult } from '../../helpers/known-software.ts';
import {
  degradedOn,
  degradedSentence,
  lostQuorumSentence,
  pattern,
  readLogStep,
  restartStep,
} from '../../helpers/screen-text.ts';
import { topologyFromYaml } from './shop.ts';
import { afterPolls, evaluateWorld, failingProbe, worldWithTopology } from './world.ts';

/** By check id, the name of a recorded response or "timeout"; other checks pass. A dead member refuses all checks. */
type Member = Readonly<Record<string, string>> | 'dead';

/** The verdict with the headline, the user impact and the next steps, for a console that opens during the fault. */
const diagnose = async (unit: string, members: readonly Member[]) => {
  const { title, impact, checks: all, quorum, votesIf } = knownSoftwareNamed(unit);
  const checks = [...new Map(all.map((check) => [check.id, check])).values()];
  const service = {
    name: unit,
    title,
    unit: `${unit}.service`,
    impact,
    checks,
    quorum: votesIf?.quorum ?? quorum,
  };
  const topology = topologyFromYaml(JSON.stringify({ name: 'x', services: [service] }));
  const world = worldWithTopology(topology, { nodes: members.length });
  const results = new Map<string, ProbeResult>();
  for (const { id, node, spec } of world.targets) {
    const member = members[Number(node.slice(-1)) - 1];
    const name = member === 'dead' ? 'refused' : member?.[spec.id];
    if (name === 'refused' || name === 'timeout') results.set(id, failingProbe(0, name));
    else if (name !== undefined) results.set(id, await recordedResult(spec, name));
  }
  const cluster = evaluateWorld(
    afterPolls(world, 20, ({ id }, atMs) => {
      const result = results.get(id);
      return result && { ...result, atMs };
    }),
  );
  const { verdict, sentence, users } = cluster.headline;
  return [`${verdict}: ${sentence}`, users, ...nextSteps(cluster).map(({ message }) => message)];
};

const etcdFull = { health: 'etcd-full-health' };
const vaultSealed = { health: 'vault-sealed' };
const vaultActive = { health: 'vault-active' };
const natsAtConnectionLimit = { clients: 'nats-clients-full' };
const replica = { state: 'valkey-replica' };
const NOSPACE_REMEDY = 'if etcdctl alarm list says NOSPACE, compact, defrag, alarm disarm';
const UNSEAL_REMEDY = 'unseal it (vault operator unseal)';
const ETCD_IMPACT = 'Programs that keep their state in etcd stop or become read-only.';
const QUORUM_AT_RISK = 'Quorum holds, 2 of 3: one more failure loses it.';
const NO_MEMORY = 'rejects writes, as it has reached maxmemory.';

it.each<[string, string, readonly Member[], readonly unknown[]]>([
  [
    'etcd',
    'its database is full',
    [etcdFull, etcdFull, etcdFull],
    [
      'down: etcd fails on all 3 nodes: rejects writes.',
      ETCD_IMPACT,
      `${NOSPACE_REMEDY}: etcd on node01, node02, node03`,
    ],
  ],
  [
    'etcd',
    'one member is partitioned from the others',
    [{}, {}, { metrics: 'etcd-no-quorum', health: 'etcd-no-quorum-health' }],
    [
      expect.stringMatching(pattern`^degraded: ${degradedOn('etcd', 'node03')}`),
      QUORUM_AT_RISK,
      readLogStep('etcd on node03'),
      restartStep('etcd', 'node03'),
    ],
  ],
  [
    'vault',
    'one member is sealed',
    [vaultActive, { health: 'vault-standby' }, vaultSealed],
    [
      `degraded: ${degradedSentence('Vault', 'node03', 'is sealed')}`,
      QUORUM_AT_RISK,
      `${UNSEAL_REMEDY}: vault on node03`,
    ],
  ],
  [
    'vault',
    'all members are sealed',
    [vaultSealed, vaultSealed, vaultSealed],
    [
      `down: ${lostQuorumSentence('Vault', 0, 3, 2)}`,
      'Programs cannot get their passwords and keys.',
      `${UNSEAL_REMEDY}: vault on node01, node02, node03`,
    ],
  ],
  [
    'redis',
    'the primary is out of memory and its replica is healthy',
    [{ state: 'redis-noeviction' }, replica],
    [
      `down: Redis fails on node01: ${NO_MEMORY}`,
      'All writes fail. The replicas serve only reads.',
      'raise maxmemory, or delete keys: redis on node01',
    ],
  ],
  [
    'redis',
    'one of two primaries is full',
    [{ state: 'redis-noeviction' }, { state: 'redis' }],
    [
      `degraded: ${degradedOn('Redis', 'node01', NO_MEMORY)}`,
      expect.stringContaining('1 of 2'),
      'raise maxmemory, or delete keys: redis on node01',
    ],
  ],
  [
    'nats',
    'the last member calls itself healthy',
    [{ health: 'nats-2.15', clients: 'nats-clients' }, 'dead', 'dead'],
    [
      `down: ${lostQuorumSentence('NATS', 1, 3, 2)}`,
      'Programs cannot send each other messages.',
      readLogStep('nats on node02'),
      restartStep('nats', 'node02'),
      restartStep('nats', 'node03'),
    ],
  ],
  [
    'nats',
    'two members are at their connection limit but still vote',
    [natsAtConnectionLimit, natsAtConnectionLimit, {}],
    [
      expect.stringMatching(/^degraded: .* on node01 and node02: refuses new clients/u),
      expect.any(String),
      expect.stringMatching(/^raise max_connections/u),
    ],
  ],
  [
    'seaweedfs',
    'the last master waits for a leader',
    [{ leader: 'timeout' }, 'dead', 'dead'],
    [
      `down: ${lostQuorumSentence('SeaweedFS master', 0, 3, 2)}`,
      'No file can be written or found.',
      readLogStep('seaweedfs on node02'),
      restartStep('seaweedfs', 'node02'),
      restartStep('seaweedfs', 'node03'),
    ],
  ],
  [
    'traefik',
    'its routes were never loaded',
    [{ routes: 'traefik-routes-none' }],
    [
      'down: Traefik fails on node01: has no routes.',
      'Nobody reaches the services behind Traefik.',
      'fix its dynamic configuration (its log says why): traefik on node01',
    ],
  ],
])(
  'derives the verdict, user impact and next steps from the recorded responses of %s when %s',
  async (unit, _, members, expected) => {
    expect(await diagnose(unit, members)).toEqual(expected);
  },
);
