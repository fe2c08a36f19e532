/** The verdict follows what callers get: at a balancer, at a port that was found, and by the operator's own request. */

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
import { known } from '../../helpers/known.ts';
import { DOWN_ON, LOST_QUORUM, pattern } from '../../helpers/screen-text.ts';
import { firstOf, topologyOf } from './shop.ts';
import { type Answers, fail, judged, rounds, seen, silentOn, worldOf } from './world.ts';

/** Known software with the checks at these places of its file. */
const software = (name: string, ...places: number[]): Topology => {
  const { title, impact, checks, quorum } = known(name);
  const service = {
    name,
    title,
    unit: `${name}.service`,
    impact,
    quorum,
    checks: places.map((at) => checks[at]),
  };
  return topologyOf(JSON.stringify({ name: 'x', services: [service] }));
};

const says =
  (id: string, status: number, body: string | object, only?: string): Answers =>
  ({ spec, node }, atMs) => {
    if (spec.id !== id || !isHttp(spec) || (only ?? node) !== node) return undefined;
    const bytes = Buffer.from(typeof body === 'string' ? body : JSON.stringify(body));
    return probeResult(
      { atMs, phases: { totalMs: 1 } },
      readReply(spec, { status, statusText: '', body: bytes }),
    );
  };

const told = (topology: Topology, ...answers: Answers[]) => {
  const cluster = judged(rounds(worldOf(2, undefined, topology), 12, firstOf(...answers)));
  const { verdict, sentence, users } = cluster.headline;
  return { verdict, sentence, users, steps: nextSteps(cluster).map(({ message }) => message) };
};

describe('a balancer', () => {
  const haproxy = software('haproxy', 0, 3);
  const table = (a: string, b: string, sum: string, only?: string) =>
    says(
      'backends',
      200,
      `# pxname,svname,status\ndb,FRONTEND,OPEN\ndb,a,${a}\ndb,b,${b}\ndb,BACKEND,${sum}\nweb,a,UP\n`,
      only,
    );

  it('is down without a server for a backend, and is not to be restarted', () => {
    expect(told(haproxy, table('MAINT', 'DOWN 1/2', 'DOWN'))).toEqual({
      verdict: 'down',
      sentence: 'HAProxy fails on both nodes: no server for db (1 MAINT, 1 DOWN).',
      users: 'Requests through HAProxy fail for that backend.',
      steps: ['check the servers behind haproxy on node01, node02'],
    });
  });

  it('is down if a page that it has served is forbidden, but not if it always was', () => {
    const headlineAfter = (first: number) =>
      judged(
        rounds(rounds(worldOf(2, undefined, haproxy), 3, says('web', first, '')), 3, says('web', 403, '')),
      ).headline;
    expect(headlineAfter(200)).toMatchObject({ verdict: 'down', sentence: expect.stringContaining('403') });
    expect(headlineAfter(403).verdict).toBe('ok');
  });

  it('is down if each page fails, whatever its table says', () => {
    expect(told(haproxy, says('web', 503, ''))).toMatchObject({
      verdict: 'down',
      users: 'Requests through HAProxy fail.',
    });
  });

  it.each([
    ['one server is drained', table('DRAIN', 'UP', 'UP'), 'ok'],
    ['a backend has been idle all along', table('MAINT', 'MAINT', 'DOWN'), 'degraded'],
    ['its peer serves', table('DOWN', 'DOWN', 'DOWN', 'node01'), 'degraded'],
    ['only its table is gone', says('backends', 503, ''), 'degraded'],
  ])('has no outage if %s', (_, answers, verdict) => {
    expect(told(haproxy, answers).verdict).toBe(verdict);
  });
});

describe('a paused Patroni', () => {
  const patroni = software('patroni', 0);
  const member = (role: string, more: object, only?: string) =>
    says('role', 200, { state: 'running', role, pause: true, ...more }, only);
  const unlocked = { cluster_unlocked: true };

  it.each([
    ['is stopped', member('primary', { ...unlocked, state: 'stopped' }, 'node01')],
    ['is gone', member('replica', unlocked)],
  ])('is to be resumed if its primary %s', (_, first) => {
    const { verdict, steps } = told(patroni, first, member('replica', unlocked));
    expect(verdict).toBe('down');
    expect(steps[0]).toContain('patronictl resume');
    expect(steps.join()).not.toContain('restart');
  });

  it('is healthy with a primary', () => {
    expect(told(patroni, member('primary', {}, 'node01'), member('replica', {})).verdict).toBe('ok');
  });
});

it.each([
  [true, 'down'],
  [false, 'degraded'],
])('PostgreSQL refuses all clients, not only us: %s', (affectsAllClients, verdict) => {
  const refuses: Answers = (_, atMs) =>
    probeResult({ atMs, phases: { totalMs: 1 } }, refusalOutcome({ text: 'no', affectsAllClients }));
  expect(told(software('postgresql', 0), refuses).verdict).toBe(verdict);
});

it("quotes the error of a user's command, and not the hint below it", () => {
  const spec = checkSchema.parse({ id: 'order', kind: 'command', run: ['psql'] });
  const errors = 'psql: Connection refused\n\tIs the server running?\n';
  expect(spec.kind === 'command' && readCommand(spec, 2, '', errors).failure?.detail).toBe(
    'psql: Connection refused',
  );
});

describe('a door', () => {
  const door = (title: string, id: string, more?: Partial<EntryPoint>): EntryPoint => ({
    title,
    check: { id, kind: 'tcp', host: id, port: 80 },
    ...more,
  });
  const site = (...entryPoints: EntryPoint[]): Topology => ({ ...software('nginx', 0), entryPoints });
  const closed =
    (kind: 'refused' | 'unasked' = 'refused'): Answers =>
    ({ service, host }, atMs) =>
      service === ENTRY_POINT_SERVICE && host === 'a' ? fail(atMs, kind) : undefined;
  const orders = door('Orders', 'a');
  const lost = silentOn('nginx@node01', 'nginx@node02');

  it('of the operator is the line about users, and sets the colour', () => {
    expect(told(site(orders))).toMatchObject({ verdict: 'ok', users: 'Orders work.' });
    expect(told(site(orders), closed())).toMatchObject({ verdict: 'down', users: 'Orders fail: refused.' });
    expect(told(site(orders), lost)).toMatchObject({ verdict: 'degraded', users: 'Orders work.' });
    expect(told(site(orders), closed('unasked')).verdict).toBe('unknown');
  });

  it('that fails has the headline beside an old fault, and holds up a rollout', () => {
    const before = rounds(worldOf(2, undefined, site(orders)), 160, silentOn('nginx@node02'));
    const now = judged(rounds(before, 4, firstOf(closed(), silentOn('nginx@node02'))));
    expect(now.headline).toMatchObject({ sentence: 'Orders fail: refused.', isUnexplained: true });
    expect(whyGateIsClosed(baselineOf(judged(before)), now, 0, new Set(), [])).toEqual(
      expect.stringContaining('waiting for Orders'),
    );
  });

  it('that works does not keep a lost quorum from being notified', () => {
    const etcd = {
      ...topologyOf(
        '{name: x, services: [{name: etcd, unit: etcd.service, quorum: {}, checks: [{id: port, kind: tcp, port: 1}]}]}',
      ),
      entryPoints: [orders],
    };
    let world = rounds(worldOf(3, undefined, etcd), 3);
    let state = NO_ALERTS;
    const sentences = [];
    for (let round = 0; round < 80; round += 1) {
      world = rounds(world, 1, silentOn('etcd@node01', ...(round < 50 ? [] : ['etcd@node02'])));
      const next = nextAlert(state, judged(world));
      state = next.state;
      sentences.push(next.alert?.sentence);
    }
    expect(sentences.join()).toMatch(pattern`is ${DOWN_ON} node01.*${LOST_QUORUM}`);
  });

  it("lets the log of another account's unit be heard, but not the echo of a port's check", () => {
    const search = userUnit('search.service');
    const entryPoints = [door('port 80 of search', 'b', { holder: { node: 'node02' }, userUnit: search })];
    const world = rounds(worldOf(2, undefined, { ...software('postgresql', 1), entryPoints }), 3);
    const sentenceAfter = (unit: string, text: string) => {
      const errors = [{ unit, text, priority: 3, sinceMs: world.nowMs, perMinute: 6, isNew: true }];
      return judged(
        seen(world, [
          { kind: 'connection', node: 'node02', connection: { state: 'up', sinceMs: 0 } },
          { kind: 'logErrors', node: 'node02', response: { errors } },
        ]),
      ).headline.sentence;
    };
    expect(sentenceAfter(search, 'no index')).toBe('search logs new errors on node02.');
    expect(sentenceAfter('postgresql.service', 'no index')).toContain('logs new errors');
    expect(sentenceAfter('postgresql.service', 'TLS handshake failed')).toContain('healthy');
  });

  it('works while another of its name does', () => {
    expect(told(site(orders, door('Orders', 'b')), closed()).verdict).toBe('ok');
  });

  it('that was found is a cause when it fails, and excuses nothing when it works', () => {
    const search = door('port 80 of search', 'a', { holder: { node: 'node02' } });
    expect(told(site(search), closed())).toMatchObject({
      verdict: 'down',
      sentence: 'Port 80 of search on node02 no longer serves: refused.',
    });
    expect(told(site({ ...search, isMinor: true }), closed()).verdict).toBe('degraded');
    expect(told(site(search), lost).verdict).toBe('down');
  });

  it('of an instance that is down is no outage', () => {
    const own = door('port 81 of nginx', 'a', { holder: { node: 'node02', service: 'nginx' } });
    expect(told(site(own), closed(), silentOn('nginx@node02')).verdict).toBe('degraded');
  });
});
