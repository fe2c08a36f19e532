/** Tests how blind spots (things that plasmatop cannot read or check on a node) are listed and summarised. */

import { expect, it } from 'vitest';
import { shippedSoftware } from '../../../src/config/topology/known-software.ts';
import { blindSpotSentence, blindSpotsOn } from '../../../src/diagnose/blind-spots.ts';
import { type BlindSpot, splitRemedyText } from '../../../src/model/blind-spot.ts';
import { topologyFromYaml } from './shop.ts';

const blindSpot = (subject: string, why = 'no permission', remedy = 'allow it'): BlindSpot => ({
  subject,
  why,
  remedy,
  hides: 'faults',
});

/** Four nodes with these blind spots. MariaDB runs on node01 only; `unanswered` lists why its checks cannot run. */
const clusterWith = (spots: Readonly<Record<string, readonly BlindSpot[]>>, blindSpots = '') => {
  const names = ['node01', 'node02', 'node03', 'node04'];
  return {
    facts: {
      blindSpots: new Map(Object.entries(spots)),
      connections: new Map(names.map((name) => [name, { state: 'up', sinceMs: 0 } as const])),
    },
    topology: topologyFromYaml(
      `{ name: c, services: [{ name: db, title: MariaDB, unit: db.service, blindSpots: [${blindSpots}], limitations: [its lag] }] }`,
    ),
    inventory: { nodes: names.map((name) => ({ name, services: name === 'node01' ? ['db'] : [] })) },
  };
};

it('groups blind spots only if both their reason and their remedy are equal', () => {
  const node01 = [
    blindSpot('a.log'),
    blindSpot('the journal', 'no permission', 'join the group'),
    blindSpot('b.log'),
  ];
  expect(blindSpotsOn(clusterWith({ node01 }), 'node01')).toEqual([
    { message: 'a.log, b.log: no permission', remedy: 'allow it' },
    { message: 'the journal: no permission', remedy: 'join the group' },
  ]);
});

it('lists a check that cannot run as a blind spot, only on the nodes of its service', () => {
  const cluster = clusterWith({}, '"it cannot log in. Remedy: create a user", "its role is unknown"');
  expect(blindSpotsOn(cluster, 'node01')).toEqual([
    { message: 'MariaDB: it cannot log in', remedy: 'create a user' },
    { message: 'MariaDB: its role is unknown', remedy: expect.stringContaining('add a check') },
  ]);
  expect([blindSpotsOn(cluster, 'node02'), blindSpotSentence(cluster, 'changes')]).toEqual([[], undefined]);
});

it.each<[Record<string, readonly BlindSpot[]>, string]>([
  [
    { node01: [blindSpot('disks')], node03: [blindSpot('disks')] },
    'Cannot read on node01 and node03: disks (no permission).',
  ],
  [{ node01: [blindSpot('disks'), blindSpot('ports', 'no ss')] }, 'Cannot read on node01: disks, ports.'],
  [
    { node01: [...'abcde'].map((name) => blindSpot(name)) },
    'Cannot read on node01: a, b and 3 more (no permission).',
  ],
  [
    {
      node01: [blindSpot('a')],
      node02: [blindSpot('b')],
      node03: [blindSpot('c')],
      node04: [blindSpot('d')],
    },
    'Cannot read on node01: a. Cannot read on node02: b. More blind spots on node03 and node04.',
  ],
])('summarises blind spots by node and shortens long lists (case %#)', (spots, sentence) => {
  expect(blindSpotSentence(clusterWith(spots), 'faults')).toBe(sentence);
});

it('ships a remedy for every check of known software that may be unable to run', () => {
  const texts = shippedSoftware().flatMap(({ blindSpots = {} }) => Object.values(blindSpots));
  expect(texts).not.toEqual([]);
  expect(texts.filter((text) => !splitRemedyText(text).remedy)).toEqual([]);
});
