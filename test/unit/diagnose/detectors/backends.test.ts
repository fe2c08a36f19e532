/**
 * Tests the findings about the backends of a load balancer, by replaying the journal of a real HAProxy. On one node,
 * the backend web leads to app and is used by cache; the backend postgresql leads to db and is used by reports.
 */

import { describe, expect, test } from 'vitest';
import type { Backend } from '../../../../src/model/backends.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { backendsAfter, entriesUntil } from '../../../helpers/haproxy-journal.ts';
import { combineResponders, topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  START_MS,
  unhealthyResponse,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const httpCheck = (port: number) => `checks: [{ id: health, kind: http, port: ${port} }]`;
const STATS_PAGE_CHECK = `{ id: backends, kind: http, port: 8404, samples: { name: status, by: pxname, equals: UP, message: no server for, servers: status } }`;

const topologyWith = (checks = '{ id: port, kind: tcp, port: 80 }') =>
  topologyFromYaml(`name: t
services:
  - { name: db, unit: db.service, replication: async, ${httpCheck(8008)} }
  - { name: app, unit: app.service, ${httpCheck(8080)} }
  - { name: reports, unit: reports.service, ${httpCheck(8081)}, needs: [{ service: haproxy, backends: [postgresql] }] }
  - { name: cache, unit: cache.service, ${httpCheck(8082)}, needs: [{ service: haproxy, backends: [web] }] }
  - name: haproxy
    title: HAProxy
    unit: haproxy.service
    needs: [{ service: app, backends: [web] }, { service: db, backends: [postgresql] }]
    checks: [${checks}]`);

/** The backends a minute after this line, which was logged ten minutes before the console started. */
const backendsAfterLogLine = (
  line: string,
  names = ['web', 'postgresql'],
  afterMs?: number,
): readonly Backend[] => {
  const entries = entriesUntil(line);
  const shiftMs = START_MS - 600_000 - (entries.at(-1)?.atMs ?? 0);
  const shifted = entries.map((entry) => ({ ...entry, atMs: entry.atMs + shiftMs }));
  return backendsAfter(shifted, afterMs).filter(({ name }) => names.includes(name));
};

type SetUp = {
  answers?: CheckResponder;
  topology?: ReturnType<typeof topologyFromYaml>;
  more?: Observation[];
  run?: string;
  activeEnterMs?: number;
};

/** Evaluates the node with these backends, logged in invocation a1 of HAProxy; `run` is its current invocation. */
const evaluateWithBackends = (backends: readonly Backend[], setUp: SetUp = {}) => {
  const { answers, topology = topologyWith(), more = [], run = 'a1', activeEnterMs = 1 } = setUp;
  const node = 'node01';
  const units = topology.services.map(({ name }) => makeUnit(name, { invocation: run, activeEnterMs }));
  const world = withSnapshot(
    afterPolls(afterPolls(worldWithTopology(topology, { nodes: 1 }), 3), 10, answers),
    node,
    units,
  );
  return evaluateWorld(
    withObservations(world, [
      { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
      { kind: 'backends', node, response: [{ unit: 'haproxy.service', invocation: 'a1', backends }] },
      ...more,
    ]),
  );
};

/** Fails the checks of a service: HAProxy refuses connections, and the others return 503. */
const failChecksOf =
  (service: string): CheckResponder =>
  (target, atMs) =>
    target.service !== service
      ? undefined
      : service === 'haproxy'
        ? failingProbe(atMs, 'refused')
        : unhealthyResponse(atMs, {});

const backendFindings = ({ findings }: ReturnType<typeof evaluateWorld>) =>
  findings.flatMap(({ kind, role, summary }) =>
    kind === 'backend-servers-down' ? `${role}: ${summary}` : [],
  );
/** Each cause as its service, followed by the instances that it explains. */
const causesOf = ({ causes }: ReturnType<typeof evaluateWorld>) =>
  causes.map(({ services, explains }) => [...services, ...explains].join(' ')).toSorted();

describe('a backend without a server', () => {
  const webWithoutServers = backendsAfterLogLine('web/spare is DOWN');

  test('a backend without a server is an outage, with the reason and the time from the log', () => {
    const cluster = evaluateWithBackends(webWithoutServers);
    expect(cluster.headline).toMatchObject({
      verdict: 'down',
      sentence: 'HAProxy fails on node01: no server for web (Layer7 wrong status, code: 503).',
      users: 'Requests through HAProxy fail for that backend.',
    });
    expect(cluster.causes).toMatchObject([{ kind: 'backend-failed', sinceMs: START_MS - 600_000 }]);
  });

  test('a backend that lost its last server 3 s ago is an anomaly, and the headline stays ok', () => {
    const cluster = evaluateWithBackends(backendsAfterLogLine('web/spare is DOWN', ['web'], 3000));
    expect(cluster.headline.verdict).toBe('ok');
    expect(backendFindings(cluster)).toEqual([
      'anomaly: HAProxy on node01 has just lost the last server of web: Layer7 wrong status, code: 503.',
    ]);
  });

  test('a backend failure logged before HAProxy restarted is not reported', () => {
    expect(evaluateWithBackends(webWithoutServers, { run: 'a2' }).headline.verdict).toBe('ok');
  });

  test('a backend drained before the console started makes the cluster degraded, not down', () => {
    const cluster = evaluateWithBackends(backendsAfterLogLine('web/spare enters drain', ['web']));
    expect(cluster.headline.verdict).toBe('degraded');
    expect(cluster.headline.sentence).toContain('no server for web (all in maintenance)');
  });

  test('with a stats page check, a logged backend failure is not an outage until that check fails', () => {
    const topology = topologyWith(STATS_PAGE_CHECK);
    expect(evaluateWithBackends(webWithoutServers, { topology }).headline.verdict).toBe('ok');
    const answers: CheckResponder = (target, atMs) =>
      target.spec.id === 'backends' ? unhealthyResponse(atMs, { status: 'DOWN' }, 200) : undefined;
    const { checks } =
      evaluateWithBackends(webWithoutServers, { topology, answers }).instances.get('haproxy@node01') ?? {};
    expect(checks).toMatchObject([
      { id: 'haproxy@node01#backends', reason: { detail: expect.stringContaining('Layer7 wrong status') } },
    ]);
  });

  test('an empty backend is a symptom of a failing service behind that backend, but not of another service', () => {
    expect(causesOf(evaluateWithBackends(webWithoutServers, { answers: failChecksOf('app') }))).toEqual([
      'app haproxy@node01',
    ]);
    expect(causesOf(evaluateWithBackends(webWithoutServers, { answers: failChecksOf('db') }))).toEqual([
      'db',
      'haproxy',
    ]);
  });

  test('an empty backend explains the failures of its clients, but not of other services', () => {
    const cluster = evaluateWithBackends(webWithoutServers, {
      answers: combineResponders(failChecksOf('cache'), failChecksOf('reports')),
    });
    expect(causesOf(cluster)).toEqual(['haproxy cache@node01', 'reports']);
    expect(
      evaluateWithBackends(webWithoutServers).services.get('reports')?.missingDependency,
    ).toBeUndefined();
    expect(evaluateWithBackends(webWithoutServers).services.get('cache')?.missingDependency).toBe('haproxy');
  });
});

test('a balancer that is down explains the failures of all its clients', () => {
  const answers = combineResponders(failChecksOf('haproxy'), failChecksOf('cache'), failChecksOf('reports'));
  expect(causesOf(evaluateWithBackends([], { answers }))).toEqual(['haproxy reports@node01 cache@node01']);
});

describe('a backend with fewer servers', () => {
  const oneDown = backendsAfterLogLine('web/web1 is DOWN');
  const LOST_WEB1 = 'HAProxy on node01 has lost server web1 of web: Layer7 wrong status, code: 503.';

  test('a flapping backend server causes a warning even while all servers are up', () => {
    const flapping = backendsAfterLogLine('web/web1 is DOWN', ['web']).map((backend) => ({
      ...backend,
      usable: 3,
      unusable: [],
      flapping: backend.unusable[0],
    }));
    expect(backendFindings(evaluateWithBackends(flapping))).toEqual([
      expect.stringMatching(/^warning: .* keeps losing server web1 of web/u),
    ]);
  });

  test('the loss of one backend server causes a warning that names the server and the reason', () => {
    const cluster = evaluateWithBackends(oneDown);
    expect(cluster.headline).toMatchObject({
      sentence: LOST_WEB1,
      users: 'The backend web has 2 servers left.',
    });
    expect(cluster.instances.get('haproxy@node01')).toMatchObject({
      verdict: 'degraded',
      conditions: { checks: { verdict: 'ok' }, warning: { verdict: 'degraded' } },
    });
  });

  test('a lost backend server is a symptom if the service behind the backend fails', () => {
    const { findings } = evaluateWithBackends(oneDown, { answers: failChecksOf('app') });
    expect(findings.find(({ kind }) => kind === 'backend-servers-down')).toMatchObject({
      role: 'symptom',
      causedBy: [{ services: ['app'] }],
    });
  });

  test('a backend server in maintenance causes a notice, not a warning', () => {
    expect(
      backendFindings(evaluateWithBackends(backendsAfterLogLine('web/web1 enters drain', ['web']))),
    ).toEqual(['notice: HAProxy on node01 has server web1 of web drained or in maintenance.']);
  });

  test('unused database replicas in a backend are not a fault, whatever their last check error', () => {
    const replicas = backendsAfterLogLine('web/web1 is DOWN', ['postgresql']);
    const onceRefused = replicas.map((backend) => ({
      ...backend,
      unusable: backend.unusable.map((server) => ({ ...server, declines: false })),
    }));
    expect(replicas).toMatchObject([{ usable: 1, unusable: [{ name: 'db2' }] }]);
    expect(backendFindings(evaluateWithBackends(replicas))).toEqual([]);
    expect(backendFindings(evaluateWithBackends(onceRefused))).toEqual([]);
  });

  test('with HAProxy alone in the topology, a lost web server is a warning and an unused database server is a notice', () => {
    const topology = topologyFromYaml(
      'name: t\nservices: [{ name: haproxy, title: HAProxy, unit: haproxy.service }]',
    );
    expect(backendFindings(evaluateWithBackends(oneDown, { topology }))).toEqual([`warning: ${LOST_WEB1}`]);
    expect(
      backendFindings(
        evaluateWithBackends(backendsAfterLogLine('web/web1 is DOWN', ['postgresql']), { topology }),
      ),
    ).toEqual([
      'notice: HAProxy on node01 does not use server db2 of postgresql: Layer7 wrong status, code: 503.',
    ]);
  });
});

test("HAProxy's server state lines are not reported as new log errors, unlike its other alerts", () => {
  const kindsWith = (text: string) => {
    const errors = [
      { unit: 'haproxy.service', text, priority: 1, sinceMs: START_MS, perMinute: 4, isNew: true },
    ];
    const more: Observation[] = [{ kind: 'logErrors', node: 'node01', response: { errors } }];
    return evaluateWithBackends([], { more }).findings.map(({ kind }) => kind);
  };
  expect(kindsWith(entriesUntil('web/web1 is DOWN').at(-1)?.text ?? '')).not.toContain('log-errors');
  expect(kindsWith('[ALERT]    (57) : socket() failed in logger #1')).toContain('log-errors');
});

test.each([
  [60_000, 'anomaly: HAProxy on node01 still waits for server app2 of web.'],
  [100_000, 'warning: HAProxy on node01 has lost server app2 of web.'],
])('a server that has been down since a boot %i ms ago is awaited only at first', (upMs, finding) => {
  const server = { name: 'app2', state: 'down', sinceMs: START_MS + 26_000 - upMs } as const;
  const backend = { name: 'web', usable: 1, usual: 2, unusable: [server] };
  const cluster = evaluateWithBackends([backend], { activeEnterMs: NODE_CLOCK_MS - upMs });
  expect(backendFindings(cluster)).toEqual([finding]);
});
