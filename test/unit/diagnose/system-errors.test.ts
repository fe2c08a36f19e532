/** Tests which errors of the operating system's daemons, and of files without a unit, replace the word "healthy". */

import { expect, test } from 'vitest';
import { addMeasurement, newNodeAnalysis } from '../../../src/analyse/analyse.ts';
import { unwatchedWithErrors } from '../../../src/analyse/log-errors.ts';
import { levelOf } from '../../../src/logs/error-line.ts';
import { messageOf } from '../../../src/logs/message.ts';
import type { RepeatingError } from '../../../src/model/log.ts';
import { osDaemonsAmong } from '../../../src/model/os-units.ts';
import { topologyFromYaml } from './shop.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from './world.ts';

const DAEMONS = ['rsyslog', 'systemd-udevd', 'ssh', 'cron'];
const topology = topologyFromYaml(`
name: site
services:
  - { name: web, unit: web.service }
${DAEMONS.map((name) => `  - { name: ${name}, unit: ${name}.service, system: true }`).join('\n')}
`);
const TEXT = 'cannot connect to 127.0.0.1:10514: Connection refused';
const LONG_AGO_MS = START_MS - 600_000;

const sentenceWith = (fields: Partial<RepeatingError> & Pick<RepeatingError, 'unit'>): string => {
  const error = { text: TEXT, priority: 3, sinceMs: START_MS, perMinute: 6, isNew: true, ...fields };
  const names = ['web', ...DAEMONS];
  const units = names.map((name) => makeUnit(name, { inactiveExitMs: 1 }));
  const polled = withSnapshot(afterPolls(worldWithNodes(1, names, topology), 8), 'node01', units);
  const world = withObservations(polled, [
    { kind: 'traffic', node: 'node01', response: [] },
    { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: START_MS } },
    { kind: 'logErrors', node: 'node01', response: { errors: [error] } },
  ]);
  return evaluateWorld(world).headline.sentence;
};

test.each([
  ['rsyslog', { unit: 'rsyslog.service' }],
  ['/var/log/relay.log', { unit: '/var/log/relay.log' }],
  ['systemd-udevd', { unit: 'systemd-udevd.service', sinceMs: LONG_AGO_MS }],
])('a new error of %s is an anomaly', (name, error) => {
  expect(sentenceWith(error)).toBe(`${name} logs new errors on node01.`);
});

test.each([
  ['an error of unknown age', { unit: 'rsyslog.service', isNew: false }],
  ['a burst of a reactive daemon', { unit: 'systemd-udevd.service' }],
  [
    'a lasting warning of a reactive daemon',
    { unit: 'systemd-udevd.service', sinceMs: LONG_AGO_MS, priority: 4 },
  ],
])('%s leaves the node healthy', (_, error) => {
  expect(sentenceWith(error)).toMatch(/healthy/u);
});

test('the journal of a daemon is read only once it has several recent errors, and never that of sshd or cron', () => {
  const analysis = newNodeAnalysis();
  const units = DAEMONS.map((name) => `${name}.service`);
  const wantedAt = (atMs: number) => {
    const lines = units.map((unit) => {
      const isError = unit !== 'systemd-udevd.service';
      return { unit, atMs, text: isError ? TEXT : 'link is up', priority: 6, from: 'unit' as const };
    });
    const context = { focus: undefined, snapshot: undefined };
    addMeasurement(analysis, { kind: 'journal-lines', lines, logs: new Map() }, context);
    return unwatchedWithErrors(analysis.logs, osDaemonsAmong(topology, units), atMs);
  };
  expect([0, 2000, 4000, 900_000].map(wantedAt)).toEqual([[], [], ['rsyslog.service'], []]);
});

test('the level of a line of CUPS is its first letter', () => {
  const line = (level: string) => `${level} [10/Jan/2027:02:25:19 +0000] [Job 25] current level=ERROR`;
  expect(['E', 'W', 'D'].map((level) => levelOf(line(level)))).toEqual([3, 4, 6]);
  expect(messageOf(line('E'))).toBe('[Job 25] current level=ERROR');
});
