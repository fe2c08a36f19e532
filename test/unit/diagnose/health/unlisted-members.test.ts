/** Tests the quorum of an etcd whose unit is also on nodes that are no voting members. */

import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { planAction } from '../../../../src/act/plan/plan.ts';
import type { JsonScalar } from '../../../../src/model/checks/check-kind.ts';
import { fieldsOf } from '../../../../src/model/checks/kinds.ts';
import { knownSoftwareNamed } from '../../../helpers/known-software.ts';
import { topologyFromYaml } from '../shop.ts';
import { afterPolls, evaluateWorld, failingProbe, type World, worldWithNodes } from '../world.ts';

type Values = Readonly<Record<string, JsonScalar>>;
type Role = 'leader' | 'follower' | 'candidate';

const { checks, quorum } = knownSoftwareNamed('etcd');
const topology = topologyFromYaml(
  stringify({ name: 'x', services: [{ name: 'etcd', unit: 'etcd.service', quorum, checks }] }),
);

const member = (role: Role, hosts: readonly string[], voterCount = hosts.length): Values => ({
  etcd_server_has_leader: Number(role !== 'candidate'),
  etcd_server_is_leader: Number(role === 'leader'),
  health: String(role !== 'candidate'),
  '$[?@.isLearner != true]': voterCount,
  '$[*].peerURLs[0]': hosts.map((host) => `${host}:2380`).join(' '),
});

/** Polls the members, from node01 on. An undefined one refuses connections. */
const groupOf = (
  members: readonly (Values | undefined)[],
  world = worldWithNodes(members.length, undefined, topology),
): World =>
  afterPolls(world, 12, ({ node, spec }, atMs) => {
    const values = members[Number(node.slice(-2)) - 1];
    if (values === undefined) return failingProbe(atMs, 'refused');
    const json = Object.fromEntries(
      fieldsOf(spec).flatMap(({ name }) => (name in values ? [[name, values[name] ?? null]] : [])),
    );
    return {
      ok: true,
      atMs,
      phases: { totalMs: 4 },
      response: { kind: 'http', status: 200, body: '', json },
    };
  });

const quorumIn = (world: World) => evaluateWorld(world).services.get('etcd')?.quorum;
const needsName = (world: World, node: string): boolean => {
  const target = { kind: 'instance', service: 'etcd', node } as const;
  return (
    'confirmationText' in planAction({ cluster: evaluateWorld(world), sudo: false, verb: 'restart', target })
  );
};

const THREE = ['node01', 'node02', 'node03'];
const ONE_OF_TWO = [member('leader', ['localhost']), undefined];

it('keeps the quorum of a group of one, and reports the node that was never added', () => {
  const world = groupOf(ONE_OF_TWO);
  expect(quorumIn(world)).toMatchObject({ status: 'held', votes: 1, expected: 1, unlisted: ['node02'] });
  expect(evaluateWorld(world)).toMatchObject({
    causes: [{ nodes: ['node02'] }],
    headline: {
      verdict: 'degraded',
      users: 'Quorum holds, 1 of 1. The group does not list node02 as a voter.',
    },
  });
  expect(needsName(world, 'node01')).toBe(true);
});

it('counts a listed member that is down, but not a node that is not listed', () => {
  const world = groupOf([member('leader', THREE), member('follower', THREE), undefined, undefined]);
  expect(quorumIn(world)).toMatchObject({ status: 'held', votes: 2, expected: 3, unlisted: ['node04'] });
  expect(needsName(world, 'node02')).toBe(true);
});

it('does not count a learner that was never started', () => {
  const world = groupOf([member('leader', ['node01', 'node02'], 1), undefined]);
  expect(quorumIn(world)).toMatchObject({ status: 'held', expected: 1 });
});

it('counts every node if an address in the list may be that of any of them', () => {
  const hosts = ['node01', 'node02', 'etcd-c.internal'];
  const world = groupOf([member('leader', hosts), member('follower', hosts), undefined, undefined]);
  expect(quorumIn(world)).toMatchObject({ status: 'lost', expected: 4 });
});

it('loses the quorum when the only member stops', () => {
  expect(quorumIn(groupOf([undefined, undefined], groupOf(ONE_OF_TWO)))).toMatchObject({
    status: 'lost',
    expected: 1,
  });
});

it('loses the quorum when the other node is added, and does not start', () => {
  const world = groupOf([member('candidate', ['node01', 'node02']), undefined], groupOf(ONE_OF_TWO));
  expect(quorumIn(world)).toMatchObject({ status: 'lost', members: ['node01', 'node02'] });
});

it('does not take a wiped member that leads itself for the group', () => {
  const whole = groupOf([member('leader', THREE), member('follower', THREE), member('follower', THREE)]);
  const world = groupOf([member('leader', ['localhost']), undefined, undefined], whole);
  expect(quorumIn(world)).toMatchObject({ status: 'lost', expected: 3 });
});
