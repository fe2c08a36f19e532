/** The findings for the backends of a load balancer, from the journal of a real HAProxy. */
import { describe, expect, test } from 'vitest';
import type { Backend } from '../../../../src/model/backends.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { backendsAfter, entriesUntil } from '../../../helpers/haproxy-journal.ts';
import { firstOf, topologyOf } from '../shop.ts';
import { type Answers, fail, judged, looked, rounds, START, seen, sick, unit, worldOf } from '../world.ts';

const http = (port: number) => `checks: [{ id: health, kind: http, port: ${port} }]`;
const TABLE = `{ id: backends, kind: http, port: 8404, samples: { name: status, by: pxname, equals: UP, otherwise: no server for, servers: status } }`;

const topologyWith = (checks = '{ id: port, kind: tcp, port: 80 }') =>
  topologyOf(`name: t
services:
  - { name: db, unit: db.service, replication: async, ${http(8008)} }
  - { name: app, unit: app.service, ${http(8080)} }
  - { name: reports, unit: reports.service, ${http(8081)}, needs: [{ service: haproxy, backends: [postgresql] }] }
  - { name: cache, unit: cache.service, ${http(8082)}, needs: [{ service: haproxy, backends: [web] }] }
  - name: haproxy
    title: HAProxy
    unit: haproxy.service
    needs: [{ service: app, backends: [web] }, { service: db, backends: [postgresql] }]
    checks: [${checks}]`);

/** The backends a minute after this line, which was logged ten minutes before the console started. */
const stateAfter = (line: string, names = ['web', 'postgresql'], afterMs?: number): readonly Backend[] => {
  const entries = entriesUntil(line);
  const shiftMs = START - 600_000 - (entries.at(-1)?.atMs ?? 0);
  const shifted = entries.map((entry) => ({ ...entry, atMs: entry.atMs + shiftMs }));
  return backendsAfter(shifted, afterMs).filter(({ name }) => names.includes(name));
};

type Setting = {
  answers?: Answers;
  topology?: ReturnType<typeof topologyOf>;
  more?: Observation[];
  run?: string;
};

const judgedWith = (backends: readonly Backend[], setting: Setting = {}) => {
  const { answers, topology = topologyWith(), more = [], run = 'a1' } = setting;
  const node = 'node01';
  const units = topology.services.map(({ name }) => unit(name, { invocation: run, activeEnterMs: 1 }));
  const world = looked(rounds(rounds(worldOf(1, undefined, topology), 3), 10, answers), node, units);
  return judged(
    seen(world, [
      { kind: 'connection', node, connection: { state: 'up', sinceMs: START } },
      { kind: 'backends', node, response: [{ unit: 'haproxy.service', invocation: 'a1', backends }] },
      ...more,
    ]),
  );
};

const failing =
  (service: string): Answers =>
  (target, atMs) =>
    target.service !== service ? undefined : service === 'haproxy' ? fail(atMs, 'refused') : sick(atMs, {});

const findingsOf = ({ findings }: ReturnType<typeof judged>) =>
  findings.flatMap(({ kind, role, summary }) => (kind === 'backend-servers' ? `${role}: ${summary}` : []));
const causesOf = ({ causes }: ReturnType<typeof judged>) =>
  causes.map(({ services, explains }) => [...services, ...explains].join(' ')).toSorted();

describe('a backend without a server', () => {
  const lost = stateAfter('web/spare is DOWN');

  test('is an outage with the reason and the time from the log', () => {
    const cluster = judgedWith(lost);
    expect(cluster.headline).toMatchObject({
      verdict: 'down',
      sentence: 'HAProxy fails on node01: no server for web (Layer7 wrong status, code: 503).',
      users: 'Requests through HAProxy fail for that backend.',
    });
    expect(cluster.causes).toMatchObject([{ kind: 'backend', sinceMs: START - 600_000 }]);
  });

  test('is only an anomaly while it may be a failover', () => {
    const cluster = judgedWith(stateAfter('web/spare is DOWN', ['web'], 3000));
    expect(cluster.headline.verdict).toBe('ok');
    expect(findingsOf(cluster)).toEqual([
      'anomaly: HAProxy on node01 has just lost the last server of web: Layer7 wrong status, code: 503.',
    ]);
  });

  test('ends with a restart of the balancer', () => {
    expect(judgedWith(lost, { run: 'a2' }).headline.verdict).toBe('ok');
  });

  test('is no outage if it was drained before the console started', () => {
    const cluster = judgedWith(stateAfter('web/spare enters drain', ['web']));
    expect(cluster.headline.verdict).toBe('degraded');
    expect(cluster.headline.sentence).toContain('no server for web (all in maintenance)');
  });

  test('is left to the stats page if there is one, and gives it the reason', () => {
    const topology = topologyWith(TABLE);
    expect(judgedWith(lost, { topology }).headline.verdict).toBe('ok');
    const answers: Answers = (target, atMs) =>
      target.spec.id === 'backends' ? sick(atMs, { status: 'DOWN' }, 200) : undefined;
    const { checks } = judgedWith(lost, { topology, answers }).instances.get('haproxy@node01') ?? {};
    expect(checks).toMatchObject([
      { id: 'haproxy@node01#backends', reason: { detail: expect.stringContaining('Layer7 wrong status') } },
    ]);
  });

  test('is explained by the service behind it, and not by that of another backend', () => {
    expect(causesOf(judgedWith(lost, { answers: failing('app') }))).toEqual(['app haproxy@node01']);
    expect(causesOf(judgedWith(lost, { answers: failing('db') }))).toEqual(['db', 'haproxy']);
  });

  test('explains the failures of its own clients only', () => {
    const cluster = judgedWith(lost, { answers: firstOf(failing('cache'), failing('reports')) });
    expect(causesOf(cluster)).toEqual(['haproxy cache@node01', 'reports']);
    expect(judgedWith(lost).services.get('reports')?.missingDependency).toBeUndefined();
    expect(judgedWith(lost).services.get('cache')?.missingDependency).toBe('haproxy');
  });
});

test('a balancer that is down explains the failures of all its clients', () => {
  const answers = firstOf(failing('haproxy'), failing('cache'), failing('reports'));
  expect(causesOf(judgedWith([], { answers }))).toEqual(['haproxy reports@node01 cache@node01']);
});

describe('a backend with fewer servers', () => {
  const oneDown = stateAfter('web/web1 is DOWN');
  const LOST_WEB1 = 'HAProxy on node01 has lost server web1 of web: Layer7 wrong status, code: 503.';

  test('is a warning that names the server and the reason', () => {
    const cluster = judgedWith(oneDown);
    expect(cluster.headline).toMatchObject({
      sentence: LOST_WEB1,
      users: 'The backend web has 2 servers left.',
    });
    expect(cluster.instances.get('haproxy@node01')).toMatchObject({
      verdict: 'degraded',
      degradedBy: 'warning',
    });
  });

  test('is a symptom if the service behind it fails', () => {
    const { findings } = judgedWith(oneDown, { answers: failing('app') });
    expect(findings.find(({ kind }) => kind === 'backend-servers')).toMatchObject({
      role: 'symptom',
      causedBy: [{ services: ['app'] }],
    });
  });

  test('is only a notice during maintenance', () => {
    expect(findingsOf(judgedWith(stateAfter('web/web1 enters drain', ['web'])))).toEqual([
      'notice: HAProxy on node01 has server web1 of web in maintenance.',
    ]);
  });

  test('is no fault if only the primary passes the check, whatever the replicas once failed with', () => {
    const replicas = stateAfter('web/web1 is DOWN', ['postgresql']);
    const onceRefused = replicas.map((backend) => ({
      ...backend,
      unusable: backend.unusable.map((server) => ({ ...server, declines: false })),
    }));
    expect(replicas).toMatchObject([{ usable: 1, unusable: [{ name: 'db2' }] }]);
    expect(findingsOf(judgedWith(replicas))).toEqual([]);
    expect(findingsOf(judgedWith(onceRefused))).toEqual([]);
  });

  test('is judged by its usual number of servers if the topology does not say what is behind it', () => {
    const topology = topologyOf(
      'name: t\nservices: [{ name: haproxy, title: HAProxy, unit: haproxy.service }]',
    );
    expect(findingsOf(judgedWith(oneDown, { topology }))).toEqual([`warning: ${LOST_WEB1}`]);
    expect(findingsOf(judgedWith(stateAfter('web/web1 is DOWN', ['postgresql']), { topology }))).toEqual([
      'notice: HAProxy on node01 does not use server db2 of postgresql: Layer7 wrong status, code: 503.',
    ]);
  });
});

test('the lines about servers are no new errors, unlike other lines of the balancer', () => {
  const kindsWith = (text: string) => {
    const errors = [
      { unit: 'haproxy.service', text, priority: 1, sinceMs: START, perMinute: 4, isNew: true },
    ];
    const more: Observation[] = [{ kind: 'logErrors', node: 'node01', response: { errors } }];
    return judgedWith([], { more }).findings.map(({ kind }) => kind);
  };
  expect(kindsWith(entriesUntil('web/web1 is DOWN').at(-1)?.text ?? '')).not.toContain('log-errors');
  expect(kindsWith('[ALERT]    (57) : socket() failed in logger #1')).toContain('log-errors');
});
