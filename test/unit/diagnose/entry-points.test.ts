/**
 * Tests that the verdict reflects what clients experience: at a load balancer, at a database, and at entry points. An
 * entry point is an address that users call; it is either configured by the operator or discovered as a listening
 * port.
 */

import { describe, expect, it } from 'vitest';
import { baselineOf, whyGateIsClosed } from '../../../src/act/rollout/health-gate.ts';
import { NO_ALERTS, nextAlert } from '../../../src/commands/console/alerts.ts';
import { checkSchema } from '../../../src/config/topology/schema.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import { isHttp } from '../../../src/model/checks/kinds.ts';
import { userUnit } from '../../../src/model/topology/service-units.ts';
import { ENTRY_POINT_SERVICE, type EntryPoint, type Topology } from '../../../src/model/topology.ts';
import { readCommand } from '../../../src/observe/checks/command.ts';
import { probeResult } from '../../../src/observe/checks/failure.ts';
import { refusalOutcome } from '../../../src/observe/checks/handshake.ts';
import { readReply } from '../../../src/observe/checks/http-response.ts';
import { knownSoftwareNamed } from '../../helpers/known-software.ts';
import { DOWN_ON, LOST_QUORUM, pattern } from '../../helpers/screen-text.ts';
import { combineResponders, topologyFromYaml } from './shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  refuseConnections,
  withObservations,
  worldWithTopology,
} from './world.ts';

/** A topology of one known program, with the checks at these indexes of its definition in known/. */
const topologyWithChecks = (name: string, ...checkIndexes: number[]): Topology => {
  const { title, impact, checks, quorum } = knownSoftwareNamed(name);
  const service = {
    name,
    title,
    unit: `${name}.service`,
    impact,
    quorum,
    checks: checkIndexes.map((index) => checks[index]),
  };
  return topologyFromYaml(JSON.stringify({ name: 'x', services: [service] }));
};

/** Replies to the check `id` with this status and body, on all nodes or only on the given one. */
const httpReply =
  (id: string, status: number, body: string | object, onlyNode?: string): CheckResponder =>
  ({ spec, node }, atMs) => {
    if (spec.id !== id || !isHttp(spec) || (onlyNode ?? node) !== node) return undefined;
    const bytes = Buffer.from(typeof body === 'string' ? body : JSON.stringify(body));
    return probeResult(
      { atMs, phases: { totalMs: 1 } },
      readReply(spec, { status, statusText: '', body: bytes }),
    );
  };

/** The headline and the next steps after twelve polls of two nodes. */
const diagnose = (topology: Topology, ...responders: CheckResponder[]) => {
  const cluster = evaluateWorld(
    afterPolls(worldWithTopology(topology, { nodes: 2 }), 12, combineResponders(...responders)),
  );
  const { verdict, sentence, users } = cluster.headline;
  return { verdict, sentence, users, steps: nextSteps(cluster).map(({ message }) => message) };
};

describe('a balancer', () => {
  const haproxy = topologyWithChecks('haproxy', 0, 3);
  /** HAProxy's statistics with these states of the two servers of the backend db, and of the backend itself. */
  const statsPage = (a: string, b: string, backendState: string, onlyNode?: string) =>
    httpReply(
      'backends',
      200,
      `# pxname,svname,status\ndb,FRONTEND,OPEN\ndb,a,${a}\ndb,b,${b}\ndb,BACKEND,${backendState}\nweb,a,UP\n`,
      onlyNode,
    );

  it('HAProxy is down if a backend has no server, and no restart is proposed', () => {
    expect(diagnose(haproxy, statsPage('MAINT', 'DOWN 1/2', 'DOWN'))).toEqual({
      verdict: 'down',
      sentence: 'HAProxy fails on both nodes: no server for db (1 MAINT, 1 DOWN).',
      users: 'Requests through HAProxy fail for that backend.',
      steps: ['check the servers behind haproxy on node01, node02'],
    });
  });

  it('HAProxy is down if a page changes from 200 to 403, but not if the page always returned 403', () => {
    const headlineAfter = (first: number) =>
      evaluateWorld(
        afterPolls(
          afterPolls(worldWithTopology(haproxy, { nodes: 2 }), 3, httpReply('web', first, '')),
          3,
          httpReply('web', 403, ''),
        ),
      ).headline;
    expect(headlineAfter(200)).toMatchObject({ verdict: 'down', sentence: expect.stringContaining('403') });
    expect(headlineAfter(403).verdict).toBe('ok');
  });

  it('HAProxy is down if its page returns 503, although its statistics are healthy', () => {
    expect(diagnose(haproxy, httpReply('web', 503, ''))).toMatchObject({
      verdict: 'down',
      users: 'Requests through HAProxy fail.',
    });
  });

  it.each([
    ['one server is drained', statsPage('DRAIN', 'UP', 'UP'), 'ok'],
    ['a backend has been idle all along', statsPage('MAINT', 'MAINT', 'DOWN'), 'degraded'],
    ['the other balancer still has servers', statsPage('DOWN', 'DOWN', 'DOWN', 'node01'), 'degraded'],
    ['only its statistics page fails', httpReply('backends', 503, ''), 'degraded'],
  ])('a partial HAProxy fault is not an outage: %s', (_, responder, verdict) => {
    expect(diagnose(haproxy, responder).verdict).toBe(verdict);
  });
});

describe('a paused Patroni', () => {
  const patroni = topologyWithChecks('patroni', 0);
  const memberReply = (role: string, overrides: object, onlyNode?: string) =>
    httpReply('role', 200, { state: 'running', role, pause: true, ...overrides }, onlyNode);
  const unlocked = { cluster_unlocked: true };

  it.each([
    ['is stopped', memberReply('primary', { ...unlocked, state: 'stopped' }, 'node01')],
    ['is gone', memberReply('replica', unlocked)],
  ])('a paused Patroni without a primary is down, with the advice to resume (the primary %s)', (_, first) => {
    const { verdict, steps } = diagnose(patroni, first, memberReply('replica', unlocked));
    expect(verdict).toBe('down');
    expect(steps[0]).toContain('patronictl resume');
    expect(steps.join()).not.toContain('restart');
  });

  it('a paused Patroni with a primary is healthy', () => {
    expect(diagnose(patroni, memberReply('primary', {}, 'node01'), memberReply('replica', {})).verdict).toBe(
      'ok',
    );
  });
});

it.each([
  [true, 'down'],
  [false, 'degraded'],
])(
  'a rejected PostgreSQL login is an outage only if it affects all clients (all clients: %s, verdict: %s)',
  (affectsAllClients, verdict) => {
    const refuses: CheckResponder = (_, atMs) =>
      probeResult({ atMs, phases: { totalMs: 1 } }, refusalOutcome({ text: 'no', affectsAllClients }));
    expect(diagnose(topologyWithChecks('postgresql', 0), refuses).verdict).toBe(verdict);
  },
);

it('quotes the error line of a failed command check, not the hint below it', () => {
  const spec = checkSchema.parse({ id: 'order', kind: 'command', run: ['psql'] });
  const errors = 'psql: Connection refused\n\tIs the server running?\n';
  expect(spec.kind === 'command' && readCommand(spec, 2, '', errors).failure?.detail).toBe(
    'psql: Connection refused',
  );
});

describe('an entry point', () => {
  const entryPoint = (title: string, id: string, overrides?: Partial<EntryPoint>): EntryPoint => ({
    title,
    check: { id, kind: 'tcp', host: id, port: 80 },
    ...overrides,
  });
  const siteWithEntryPoints = (...entryPoints: EntryPoint[]): Topology => ({
    ...topologyWithChecks('nginx', 0),
    entryPoints,
  });
  const hostAFails =
    (kind: 'refused' | 'not-sent' = 'refused'): CheckResponder =>
    ({ service, host }, atMs) =>
      service === ENTRY_POINT_SERVICE && host === 'a' ? failingProbe(atMs, kind) : undefined;
  const orders = entryPoint('Orders', 'a');
  const nginxDown = refuseConnections('nginx@node01', 'nginx@node02');

  it('a failing configured entry point makes the cluster down, and a working entry point reduces an nginx outage to degraded', () => {
    expect(diagnose(siteWithEntryPoints(orders))).toMatchObject({ verdict: 'ok', users: 'Orders work.' });
    expect(diagnose(siteWithEntryPoints(orders), hostAFails())).toMatchObject({
      verdict: 'down',
      users: 'Orders fail: refused.',
    });
    expect(diagnose(siteWithEntryPoints(orders), nginxDown)).toMatchObject({
      verdict: 'degraded',
      users: 'Orders work.',
    });
    expect(diagnose(siteWithEntryPoints(orders), hostAFails('not-sent')).verdict).toBe('unknown');
  });

  it('a new entry point failure replaces an older nginx failure in the headline, and makes a rollout wait', () => {
    const before = afterPolls(
      worldWithTopology(siteWithEntryPoints(orders), { nodes: 2 }),
      160,
      refuseConnections('nginx@node02'),
    );
    const now = evaluateWorld(
      afterPolls(before, 4, combineResponders(hostAFails(), refuseConnections('nginx@node02'))),
    );
    expect(now.headline).toMatchObject({ sentence: 'Orders fail: refused.', isUnexplained: true });
    expect(whyGateIsClosed(baselineOf(evaluateWorld(before)), now, 0, new Set(), [])).toEqual(
      expect.stringContaining('waiting for Orders'),
    );
  });

  it('a working entry point does not suppress the alert about a lost quorum', () => {
    const etcd = {
      ...topologyFromYaml(
        '{name: x, services: [{name: etcd, unit: etcd.service, quorum: {}, checks: [{id: port, kind: tcp, port: 1}]}]}',
      ),
      entryPoints: [orders],
    };
    let world = afterPolls(worldWithTopology(etcd, { nodes: 3 }), 3);
    let state = NO_ALERTS;
    const sentences = [];
    for (let round = 0; round < 80; round += 1) {
      world = afterPolls(world, 1, refuseConnections('etcd@node01', ...(round < 50 ? [] : ['etcd@node02'])));
      const next = nextAlert(state, evaluateWorld(world));
      state = next.state;
      if (next.alert) sentences.push(`${next.alert.verdict}: ${next.alert.sentence}`);
    }
    expect(sentences.join()).toMatch(pattern`^degraded: .*is ${DOWN_ON} node01.*,down: .*${LOST_QUORUM}`);
  });

  it('new log errors of a user unit that serves an entry point appear in the headline', () => {
    const search = userUnit('search.service');
    const entryPoints = [
      entryPoint('port 80 of search', 'b', { holder: { node: 'node02' }, userUnit: search }),
    ];
    const world = afterPolls(
      worldWithTopology({ ...topologyWithChecks('postgresql', 1), entryPoints }, { nodes: 2 }),
      3,
    );
    const sentenceAfter = (unit: string, text: string) => {
      const errors = [{ unit, text, priority: 3, sinceMs: world.nowMs, perMinute: 6, isNew: true }];
      return evaluateWorld(
        withObservations(world, [
          { kind: 'connection', node: 'node02', connection: { state: 'up', sinceMs: 0 } },
          { kind: 'logErrors', node: 'node02', response: { errors } },
        ]),
      ).headline.sentence;
    };
    expect(sentenceAfter(search, 'no index')).toBe('search logs new errors on node02.');
    expect(sentenceAfter('postgresql.service', 'no index')).toContain('logs new errors');
    expect(sentenceAfter('postgresql.service', 'TLS handshake failed')).toContain('healthy');
  });

  it('the cluster is ok when one of two entry points with the same title fails', () => {
    expect(diagnose(siteWithEntryPoints(orders, entryPoint('Orders', 'b')), hostAFails()).verdict).toBe('ok');
  });

  it('a failing discovered entry point makes the cluster unhealthy, and a working entry point does not hide a service outage', () => {
    const search = entryPoint('port 80 of search', 'a', { holder: { node: 'node02' } });
    expect(diagnose(siteWithEntryPoints(search), hostAFails())).toMatchObject({
      verdict: 'down',
      sentence: 'Port 80 of search on node02 no longer serves: refused.',
      users: 'Calls to port 80 of search fail.',
    });
    expect(diagnose(siteWithEntryPoints({ ...search, isMinor: true }), hostAFails()).verdict).toBe(
      'degraded',
    );
    expect(diagnose(siteWithEntryPoints(search), nginxDown).verdict).toBe('down');
  });

  it('the cluster is degraded, not down, when nginx and its entry point fail on one of two nodes', () => {
    const nginxPort = entryPoint('port 81 of nginx', 'a', { holder: { node: 'node02', service: 'nginx' } });
    expect(
      diagnose(siteWithEntryPoints(nginxPort), hostAFails(), refuseConnections('nginx@node02')).verdict,
    ).toBe('degraded');
  });
});
