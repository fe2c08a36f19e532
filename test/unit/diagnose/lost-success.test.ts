/** Tests what the header makes of the usual lines of a worker's log. Two nodes run the worker. */

import { expect, test } from 'vitest';
import { evidenceOfHeadline } from '../../../src/diagnose/clues/clues.ts';
import { anomalyOf } from '../../../src/diagnose/summary/reported-verdict.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { LostSuccess } from '../../../src/model/lost-success.ts';
import type { NodeResults } from '../../../src/model/observation.ts';
import { topologyFromYaml } from './shop.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from './world.ts';

const NODES = ['node01', 'node02'];
const site = topologyFromYaml('{ name: site, services: [{ name: worker, unit: worker.service }] }');

const LINE = { unit: 'worker.service', invocation: 'present', sinceMs: START_MS };
const USUAL = { label: 'invoice … was sent', perMinute: 200, perMinuteNow: 20, isLost: true };
const DROPPED = { text: 'INFO invoice 17 was dropped', priority: 6, perMinute: 200 };
const FAILING: LostSuccess = { ...LINE, state: 'failing', usual: USUAL, failure: DROPPED };
const STOPPED: LostSuccess = { ...LINE, state: 'stopped', usual: { ...USUAL, perMinuteNow: 0 } };

const errorOf = (text: string) => ({ ...LINE, text, priority: 3, perMinute: 60, isNew: true });

/** Evaluates the cluster after these nodes have reported the same about their logs. */
const evaluateWith = (result: Partial<NodeResults['logErrors']>, nodes = NODES, previous?: Cluster) => {
  const world = NODES.reduce(
    (before, node) =>
      withSnapshot(before, node, [makeUnit('worker', { invocation: 'present', activeEnterMs: 1 })]),
    afterPolls(worldWithNodes(2, ['worker'], site), 8),
  );
  const observations = NODES.flatMap(
    (node) =>
      [
        { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
        { kind: 'traffic', node, response: [] },
        { kind: 'logErrors', node, response: { errors: [], ...(nodes.includes(node) && result) } },
      ] as const,
  );
  return evaluateWorld({ ...withObservations(world, observations), ...(previous && { previous }) });
};

test('a failure at any level is an outage if it has replaced the usual lines on every node', () => {
  const olderError = { ...errorOf('cannot open the cache'), sinceMs: START_MS - 120_000 };
  const cluster = evaluateWith({ lostSuccesses: [FAILING], errors: [olderError] });
  expect(cluster.headline).toMatchObject({
    verdict: 'down',
    users: '"invoice … was sent" has fallen from 200/min to 20/min.',
    remedy: expect.stringContaining('read the log of worker'),
  });
  expect(evidenceOfHeadline(cluster)).toMatchObject([{ observation: { quote: 'invoice 17 was dropped' } }]);
});

test('the service is only degraded while a part of the work succeeds, or another member works', () => {
  const partial = { ...FAILING, usual: { ...USUAL, perMinuteNow: 100, isLost: false } };
  expect(evaluateWith({ lostSuccesses: [partial] }).headline.verdict).toBe('degraded');
  expect(evaluateWith({ lostSuccesses: [FAILING] }, ['node02']).headline.verdict).toBe('degraded');
});

test('the failures of an earlier run raise no alarm', () => {
  expect(
    evaluateWith({
      lostSuccesses: [{ ...FAILING, invocation: 'earlier', sinceMs: START_MS - 2 * NODE_CLOCK_MS }],
    }).findings,
  ).toEqual([]);
});

test('work that has only stopped is an anomaly for a while, and an outage beside a new error in another log', () => {
  expect(evaluateWith({ lostSuccesses: [STOPPED] }, ['node01'])).toMatchObject({
    headline: { verdict: 'ok' },
    findings: [{ kind: 'silent-log', role: 'anomaly' }],
  });
  const lostSuccesses = [{ ...STOPPED, isOld: true }];
  expect(evaluateWith({ lostSuccesses }).findings).toEqual([]);
  expect(evaluateWith({ lostSuccesses, errors: [errorOf('cannot open the spool')] }).verdict).toBe('down');
  expect(evaluateWith({ lostSuccesses, errors: [errorOf('login failed for bob')] }).verdict).toBe('ok');
});

test('an error beside which the work goes on leaves the cluster healthy, but excuses no other error', () => {
  const lostSuccesses: LostSuccess[] = [
    { ...LINE, state: 'working', harmlessErrors: ['login failed for bob'] },
  ];
  expect(evaluateWith({ lostSuccesses, errors: [errorOf('login failed for eve')] }).findings).toEqual([]);
  expect(evaluateWith({ lostSuccesses, errors: [errorOf('cannot open the spool')] }).findings).toMatchObject([
    { kind: 'log-errors', role: 'anomaly' },
  ]);
});

test('a new error of sshd is an anomaly only while it keeps ending connections', () => {
  const text = 'bad ownership or modes for chroot directory "/srv/sftp/acme"';
  const line = { unit: 'sshd', atMs: START_MS, text, priority: 2, count: 5, isRepeating: true };
  expect(evaluateWith({ newLines: [line] }, ['node02']).findings).toMatchObject([
    { role: 'anomaly', summary: 'sshd keeps ending connections with a new error on node02.', detail: text },
  ]);
  expect(evaluateWith({ newLines: [{ ...line, isRepeating: false }] }).findings).toEqual([]);
  expect(evaluateWith({ newLines: [{ ...line, priority: 3 }] }).findings).toEqual([]);
});

const ERROR_LINE = { unit: 'worker.service', priority: 3, text: 'folder marker missing', count: 1 };
const unanswered = (atMs: number) => ({ newLines: [{ ...ERROR_LINE, atMs, unansweredMs: atMs }] });

test('a single new error that no work has followed is an anomaly of a service without a health check', () => {
  const { headline, findings } = evaluateWith(unanswered(START_MS + 60_000), ['node02']);
  expect(headline).toMatchObject({
    verdict: 'ok',
    sentence: 'worker has logged a new error on node02, and no work since.',
  });
  expect(findings[0]).toMatchObject({ role: 'anomaly', detail: 'folder marker missing' });
});

test('such an error no longer counts after a command that may have repaired it', () => {
  const result = { ...unanswered(START_MS + 60_000), lastCommandMs: START_MS + 61_000 };
  expect(evaluateWith(result).findings).toEqual([]);
});

test('such an error is reported although an earlier one was followed by no fault', () => {
  const previous = evaluateWith(unanswered(START_MS + 60_000), ['node02']);
  const afterEnd = evaluateWith({}, [], previous);
  expect(afterEnd.findings).toEqual([]);
  expect(evaluateWith(unanswered(START_MS + 70_000), ['node02'], afterEnd).findings).toMatchObject([
    { role: 'anomaly' },
  ]);
});

test('each instance with such an error has an anomaly, also while the header reports another problem', () => {
  const cluster = { ...evaluateWith(unanswered(START_MS + 60_000), ['node02']), findings: [] };
  expect(NODES.map((node) => anomalyOf(cluster, { id: `worker@${node}` }))).toEqual([
    undefined,
    ERROR_LINE.text,
  ]);
});
