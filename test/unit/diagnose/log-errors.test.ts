/** Tests which new lines are quoted while requests fail, and in which order. */

import { expect, test } from 'vitest';
import { headlineClues } from '../../../src/diagnose/clues/clues.ts';
import type { RepeatingError } from '../../../src/model/log.ts';
import { topologyOf } from './shop.ts';
import { judged, looked, rounds, START, seen, silentOn, unit, worldOf } from './world.ts';

const SERVICES = ['web', 'database', 'worker'];
const site = topologyOf(`
name: site
services: [${SERVICES.map((name) => `{ name: ${name}, unit: ${name}.service }`).join(', ')}]
`);
const FAILURE = {
  path: '/pay',
  outcome: '500',
  count: 20,
  sinceMs: START - 1000,
  lastMs: START,
  novelty: 'new',
} as const;

const error = (name: string, text: string, more: Partial<RepeatingError> = {}): RepeatingError => ({
  ...{ unit: `${name}.service`, text, priority: 3, sinceMs: START, perMinute: 60, isNew: true },
  ...more,
});

const judgedWith = (errors: readonly RepeatingError[], failures = [FAILURE]) => {
  const world = looked(
    rounds(worldOf(1, SERVICES, site), 8),
    'node01',
    SERVICES.map((name) => unit(name)),
  );
  const traffic = { unit: 'web.service', atMs: START, perSecond: 5, failedShare: 0.1, workingPaths: [] };
  return judged(
    seen(world, [
      { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: START } },
      { kind: 'traffic', node: 'node01', response: [{ ...traffic, failures }] },
      { kind: 'logErrors', node: 'node01', response: { errors } },
    ]),
  );
};
const quotedIn = (errors: readonly RepeatingError[]) =>
  headlineClues(judgedWith(errors)).flatMap(({ label, text }) => (label === 'log' ? text.split(' ')[0] : []));

test('a new error is an anomaly by itself, and a warning while requests fail', () => {
  const errors = [error('database', 'ERROR:  no column')];
  expect(judgedWith(errors, [])).toMatchObject({
    headline: { verdict: 'ok' },
    findings: [{ role: 'anomaly' }],
  });
  expect(judgedWith(errors).findings.map(({ role }) => role)).toEqual(['symptom', 'warning']);
});

test("the web server's error is the cause, the database's is a clue, and a failed request is not quoted", () => {
  const errors = [
    error('worker', '- - "GET /pay HTTP/1.1" 500 12'),
    error('worker', '{"msg":"handled request","size":0,"status":0}'),
    error('web', '[error] 58#58: *402 FastCGI sent in stderr: "PHP message: PHP Fatal error:  Uncaught'),
    error('database', 'ERROR:  no column'),
  ];
  expect(judgedWith(errors).causes).toMatchObject([{ kind: 'logged-error', services: ['web'] }]);
  expect(quotedIn(errors)).toEqual(['database']);
});

test('a new line that is no error is a clue only if it began with the fault', () => {
  const ordinary = { isNew: false, isOrdinary: true };
  const errors = [
    error('worker', 'serving from the fallback', ordinary),
    error('database', 'checkpoint complete', { ...ordinary, sinceMs: START - 600_000 }),
  ];
  expect(quotedIn(errors)).toEqual(['worker']);
  expect(judgedWith(errors, []).findings).toEqual([]);
});

test('an error that began long before the fault is not quoted', () => {
  const errors = [
    error('worker', 'ERROR: no queue'),
    error('database', 'ERROR:  no column', { sinceMs: START - 600_000 }),
  ];
  expect(quotedIn(errors)).toEqual(['worker']);
});

test('a line that is no error is not quoted for a fault of unknown age', () => {
  const world = rounds(worldOf(1), 8, silentOn('iam@node01'));
  const ordinary = { isNew: false, isOrdinary: true, sinceMs: START - 600_000 };
  const errors = [error('flaredb', 'received request', ordinary), error('chainfire', 'ERROR: no lease')];
  const cluster = judged(
    seen(world, [
      { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: START } },
      { kind: 'logErrors', node: 'node01', response: { errors } },
    ]),
  );
  const quotes = headlineClues(cluster).filter(({ label }) => label === 'log');
  expect(quotes).toMatchObject([{ text: expect.stringContaining('no lease') }]);
});

test.each([
  [true, 'fault'],
  [false, 'warning'],
])(
  'beside another fault, an error that has replaced the usual lines (%s) is a %s of its instance',
  (hasReplacedUsual, expected) => {
    const cluster = judgedWith([error('worker', 'ERROR: no queue', { hasReplacedUsual })]);
    expect(cluster.instances.get('worker@node01')?.degradedBy).toBe(expected);
  },
);
