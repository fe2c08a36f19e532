import { expect, it } from 'vitest';
import { shippedSoftware } from '../../../src/config/topology/known-software.ts';
import { blindSpotSentence, blindSpotsOn } from '../../../src/diagnose/blind-spots.ts';
import { type BlindSpot, splitRemedyText } from '../../../src/model/blind-spot.ts';
import { topologyOf } from './shop.ts';

const spot = (subject: string, why = 'no permission', remedy = 'allow it'): BlindSpot => ({
  subject,
  why,
  remedy,
  hides: 'faults',
});

/** The service db runs on node01 only. */
const clusterWith = (spots: Readonly<Record<string, readonly BlindSpot[]>>, unanswered = '') => {
  const names = ['node01', 'node02', 'node03', 'node04'];
  return {
    facts: {
      blindSpots: new Map(Object.entries(spots)),
      connections: new Map(names.map((name) => [name, { state: 'up', sinceMs: 0 } as const])),
    },
    topology: topologyOf(
      `{ name: c, services: [{ name: db, title: MariaDB, unit: db.service, unanswered: [${unanswered}], unseen: [its lag] }] }`,
    ),
    inventory: { nodes: names.map((name) => ({ name, services: name === 'node01' ? ['db'] : [] })) },
  };
};

it('gives each subject its own remedy, even if the reasons are the same', () => {
  const node01 = [spot('a.log'), spot('the journal', 'no permission', 'join the group'), spot('b.log')];
  expect(blindSpotsOn(clusterWith({ node01 }), 'node01')).toEqual([
    { message: 'a.log, b.log: no permission', remedy: 'allow it' },
    { message: 'the journal: no permission', remedy: 'join the group' },
  ]);
});

it('lists a check that cannot run on the nodes of its service only', () => {
  const cluster = clusterWith({}, '"it cannot log in. Remedy: create a user", "its role is unknown"');
  expect(blindSpotsOn(cluster, 'node01')).toEqual([
    { message: 'MariaDB: it cannot log in', remedy: 'create a user' },
    { message: 'MariaDB: its role is unknown', remedy: expect.stringContaining('add a check') },
  ]);
  expect([blindSpotsOn(cluster, 'node02'), blindSpotSentence(cluster, 'changes')]).toEqual([[], undefined]);
});

it.each<[Record<string, readonly BlindSpot[]>, string]>([
  [
    { node01: [spot('disks')], node03: [spot('disks')] },
    'Cannot read on node01 and node03: disks (no permission).',
  ],
  [{ node01: [spot('disks'), spot('ports', 'no ss')] }, 'Cannot read on node01: disks, ports.'],
  [
    { node01: [...'abcde'].map((name) => spot(name)) },
    'Cannot read on node01: a, b and 3 more (no permission).',
  ],
  [
    { node01: [spot('a')], node02: [spot('b')], node03: [spot('c')], node04: [spot('d')] },
    'Cannot read on node01: a. Cannot read on node02: b. More blind spots on node03 and node04.',
  ],
])('names each subject with its own nodes, and stays short: %#', (spots, sentence) => {
  expect(blindSpotSentence(clusterWith(spots), 'faults')).toBe(sentence);
});

it('has a remedy for each check of known software that may not run', () => {
  const texts = shippedSoftware().flatMap(({ unanswered = {} }) => Object.values(unanswered));
  expect(texts).not.toEqual([]);
  expect(texts.filter((text) => !splitRemedyText(text).remedy)).toEqual([]);
});
