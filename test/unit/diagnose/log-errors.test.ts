/**
 * Tests which new log lines count as a cause or are quoted as clues while requests fail. One node runs web, database
 * and worker.
 */

import { expect, test } from 'vitest';
import { headlineClues } from '../../../src/diagnose/clues/clues.ts';
import { unreachableServerIn } from '../../../src/logs/known-errors.ts';
import type { RepeatingError } from '../../../src/model/log.ts';
import type { UnitFacts } from '../../../src/model/observation.ts';
import { topologyFromYaml } from './shop.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  refuseConnections,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from './world.ts';

const SERVICES = ['web', 'database', 'worker'];
const site = topologyFromYaml(`
name: site
services: [${SERVICES.map((name) => `{ name: ${name}, unit: ${name}.service }`).join(', ')}]
`);
const FAILURE = {
  path: '/pay',
  outcome: '500',
  count: 20,
  sinceMs: START_MS - 1000,
  lastMs: START_MS,
  novelty: 'new',
} as const;

const repeatingError = (
  name: string,
  text: string,
  overrides: Partial<RepeatingError> = {},
): RepeatingError => ({
  ...{ unit: `${name}.service`, text, priority: 3, sinceMs: START_MS, perMinute: 60, isNew: true },
  ...overrides,
});

/** Evaluates the node with these repeating log lines. By default, requests to web fail too. */
const evaluateWithErrors = (
  errors: readonly RepeatingError[],
  failures = [FAILURE],
  unit: Partial<UnitFacts> = {},
) => {
  const world = withSnapshot(
    afterPolls(worldWithNodes(1, SERVICES, site), 8),
    'node01',
    SERVICES.map((name) => makeUnit(name, { inactiveExitMs: 1, ...unit })),
  );
  const traffic = { unit: 'web.service', atMs: START_MS, perSecond: 5, failedShare: 0.1, workingPaths: [] };
  return evaluateWorld(
    withObservations(world, [
      { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: START_MS } },
      { kind: 'traffic', node: 'node01', response: [{ ...traffic, failures }] },
      { kind: 'logErrors', node: 'node01', response: { errors } },
    ]),
  );
};
/** The services whose log lines the headline quotes as clues. */
const quotedServices = (errors: readonly RepeatingError[]) =>
  headlineClues(evaluateWithErrors(errors)).flatMap(({ label, text }) =>
    label === 'log' ? text.split(' ')[0] : [],
  );

test('a new log error is only an anomaly while no requests fail, and a warning while they do', () => {
  const errors = [repeatingError('database', 'ERROR:  no column')];
  expect(evaluateWithErrors(errors, [])).toMatchObject({
    headline: { verdict: 'ok' },
    findings: [{ role: 'anomaly' }],
  });
  expect(evaluateWithErrors(errors).findings.map(({ role }) => role)).toEqual(['symptom', 'warning']);
});

test("if several services log errors, the web server's is the cause, the database's is a clue, and access log lines are ignored", () => {
  const errors = [
    repeatingError('worker', '- - "GET /pay HTTP/1.1" 500 12'),
    repeatingError('worker', '{"msg":"handled request","size":0,"status":0}'),
    repeatingError(
      'web',
      '[error] 58#58: *402 FastCGI sent in stderr: "PHP message: PHP Fatal error:  Uncaught',
    ),
    repeatingError('database', 'ERROR:  no column'),
  ];
  expect(evaluateWithErrors(errors).causes).toMatchObject([{ kind: 'logged-error', services: ['web'] }]);
  expect(quotedServices(errors)).toEqual(['database']);
});

test('an error that began long before the fault is not quoted', () => {
  const errors = [
    repeatingError('worker', 'ERROR: no queue'),
    repeatingError('database', 'ERROR:  no column', { sinceMs: START_MS - 600_000 }),
  ];
  expect(quotedServices(errors)).toEqual(['worker']);
});

test('only a new error is quoted for a fault of unknown age', () => {
  const world = afterPolls(worldWithNodes(1), 8, refuseConnections('iam@node01'));
  const old = { isNew: false, sinceMs: START_MS - 600_000 };
  const errors = [
    repeatingError('flaredb', 'request has failed', old),
    repeatingError('chainfire', 'ERROR: no lease'),
  ];
  const cluster = evaluateWorld(
    withObservations(world, [
      { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: START_MS } },
      { kind: 'logErrors', node: 'node01', response: { errors } },
    ]),
  );
  const quotes = headlineClues(cluster).filter(({ label }) => label === 'log');
  expect(quotes).toMatchObject([{ text: expect.stringContaining('no lease') }]);
});

test.each([
  [true, 'work'],
  [false, 'warning'],
])(
  "while requests fail, a repeating log error is a fault if the unit's routine log lines have stopped, else a warning (stopped: %s, result: %s)",
  (hasReplacedUsual, expected) => {
    const cluster = evaluateWithErrors([repeatingError('worker', 'ERROR: no queue', { hasReplacedUsual })]);
    expect(Object.keys(cluster.instances.get('worker@node01')?.conditions ?? {})).toEqual([
      'checks',
      expected,
    ]);
  },
);

test('an error of unknown age keeps a service without a health check from being called healthy', () => {
  const undated = (text: string, priority = 6) =>
    repeatingError('worker', text, { isNew: false, priority, sinceMs: START_MS - NODE_CLOCK_MS });
  const cluster = evaluateWithErrors([undated('SystemExit: 1', 3), undated('[CRITICAL] WORKER TIMEOUT')], []);
  expect(cluster.headline.sentence).toBe('worker keeps logging errors on node01.');
  expect(headlineClues(cluster)[0]?.text).toContain('WORKER TIMEOUT');
  const later = { ...undated('[CRITICAL] WORKER TIMEOUT'), sinceMs: START_MS };
  expect(evaluateWithErrors([later], [], { activeExitMs: 1 }).headline.sentence).toContain('healthy');
  const login = undated('[ERROR] Login failed for user root');
  expect(evaluateWithErrors([login], []).headline.sentence).toContain('healthy');
});

test('a warning that a service has repeated since its start counts only in its first run after a recent boot', () => {
  const sinceMs = START_MS - NODE_CLOCK_MS;
  const warning = repeatingError('worker', '[WARNING] retry failed', { isNew: false, priority: 6, sinceMs });
  const sentenceWith = (unit: Partial<UnitFacts>) =>
    evaluateWithErrors([warning], [], unit).headline.sentence;
  expect(sentenceWith({})).toBe('worker keeps logging errors on node01.');
  expect(sentenceWith({ activeExitMs: 1 })).toContain('healthy');
});

test.each([
  [
    'connect() failed (111: Connection refused), client: 10.0.0.9, request: "GET /localhost:22", upstream: "http://127.0.0.1:8103/"',
    '8103',
  ],
  ['connect() to unix:/run/app/web.sock failed (2: No such file or directory)', 'web.sock'],
  [
    'connect() failed (111: Connection refused), client: 10.0.0.9, upstream: "http://10.0.0.5/", host: "localhost:80"',
    undefined,
  ],
  ['Error: connect ECONNREFUSED 10.0.0.5:6379', undefined],
  ['upstream timed out, upstream: "http://127.0.0.1:8103/"', undefined],
])('the local server that a program cannot reach is read from its error: %s', (text, server) => {
  expect(unreachableServerIn(text)).toBe(server);
});
