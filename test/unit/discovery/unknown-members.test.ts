/** Tests what discovery concludes where it cannot see the owners of ports, or all members of a group. */

import { expect, it } from 'vitest';
import type { ChosenCheck } from '../../../src/discovery/chosen-check.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { topologyText } from '../../../src/discovery/render-yaml.ts';
import { recordedShopNodes } from './shop.ts';
import { listenerLines, syntheticNode } from './synthetic-node.ts';

it('tries the open default ports of known software where ss names no owners', () => {
  const { services } = draftOf(recordedShopNodes((text) => text.replaceAll(/ ?cgroup:\S+/gu, '')));
  const portsOf = (name: string) => services.find((service) => service.name === name)?.ports.get('node03');
  expect(services.find(({ name }) => name === 'etcd')?.hasGuessedPorts).toBe(true);
  // This Redis has another port than the default.
  expect(['etcd', 'patroni', 'redis-server'].map(portsOf)).toEqual([[2379, 2380], [5432, 8008], []]);
});

it('gives a default port to nobody if two running programs have it', () => {
  const node = syntheticNode(1, { 'redis@a': {}, 'redis@b': {}, etcd: {} });
  const sockets = node.sockets && { ...node.sockets, open: new Set([6379, 2379]) };
  const { services } = draftOf([{ ...node, sockets }]);
  expect(services.flatMap(({ ports }) => ports.get('node01'))).toEqual([2379]);
});

/** Three nodes of a unit that are connected on `port`. The first one also has the connection `extra`. */
const groupOf = (unit: string, port: number, extra?: string): readonly NodeFindings[] =>
  [1, 2, 3].map((number) => {
    const ends = [
      `10.0.0.${number}:50000 10.0.0.${(number % 3) + 1}:${port}`,
      ...(number === 1 && extra ? [extra] : []),
    ];
    const connections = ends.map((pair) => `0 0 ${pair} cgroup:/system.slice/${unit}.service`);
    return syntheticNode(number, { [unit]: {} }, listenerLines(unit, port), [], connections);
  });

const quorumLineOf = (
  nodes: readonly NodeFindings[],
  choices: readonly ChosenCheck[] = [],
  silent: readonly string[] = [],
) => {
  const draft = draftOf(nodes);
  const checks = new Map(draft.services.map(({ name }) => [name, choices]));
  const discovery = { draft, checks, nodes, silent: silent.map((name) => ({ name, address: name })) };
  return /^ +quorum: (.*)/mu.exec(topologyText(discovery, 'test'))?.[1];
};

const UNWATCHED = '{guess: true} # it seems to have members that are not watched, at 10.0.0.9';

it.each<[unit: string, port: number, connection: string | undefined, quorum: string]>([
  ['redis-sentinel', 26379, undefined, '{}'],
  ['redis-sentinel', 26379, '10.0.0.1:50001 10.0.0.9:26379', UNWATCHED],
  // A client.
  ['redis-sentinel', 26379, '10.0.0.1:26379 10.0.0.9:50001', '{}'],
  ['rabbitmq-server', 25672, '10.0.0.1:25672 10.0.0.9:50001', UNWATCHED],
  // A shovel to another cluster.
  ['rabbitmq-server', 25672, '10.0.0.1:50001 10.0.0.9:5672', '{}'],
])(
  'the connections of %s on port %d show whether it has more members: %s',
  (unit, port, connection, quorum) => {
    expect(quorumLineOf(groupOf(unit, port, connection))).toBe(quorum);
  },
);

it('a named node that has not answered is no unwatched member', () => {
  expect(
    quorumLineOf(groupOf('redis-sentinel', 26379, '10.0.0.1:50001 10.0.0.9:26379'), [], ['node09']),
  ).toBe('{}');
});

it.each([
  ['vault', 8201, '{votes: 1, guess: true}'],
  ['consul', 8300, '{guess: true}'],
])('the quorum of %s is a guess while only its port is checked', (unit, port, quorum) => {
  const choices = [{ check: { id: 'port', kind: 'tcp', port }, source: '' }] as const;
  expect(quorumLineOf(groupOf(unit, port), choices)).toBe(
    `${quorum} # the check that reports its votes has no answer`,
  );
});
