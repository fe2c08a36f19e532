/**
 * Checks what users are said to lose in a cluster whose topology describes it in sentences, with and without
 * capabilities: now, in a forecast, and in the question before a stop.
 */

import { describe, expect, test } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { NO_ALERTS, nextAlert } from '../../../../src/commands/console/alerts.ts';
import { loadTopology } from '../../../../src/config/topology/load.ts';
import { combinedImpact } from '../../../../src/diagnose/what-if/sentence.ts';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import { createIncident } from '../../../../src/history/incident/incident.ts';
import type { Verb } from '../../../../src/model/action.ts';
import type { Cluster, ClusterHealth } from '../../../../src/model/cluster.ts';
import { formatProblems } from '../../../../src/model/config-problem.ts';
import type { Topology } from '../../../../src/model/topology.ts';
import { toMarkdown } from '../../../../src/views/report/document.ts';
import { reportBlocks } from '../../../../src/views/report/report.ts';
import { type Answers, judged, rounds, silentOn, type World, worldOf } from '../world.ts';

type Impacts = Readonly<Record<'etcd' | 'patroni' | 'proxy', string>>;

const PLAIN: Impacts = {
  etcd: '{ severity: lost, text: PostgreSQL is read-only }',
  patroni: '{ severity: lost, text: Nobody can order }',
  proxy: '{ severity: lost, text: Nobody reaches the shop }',
};

const NAMED: Impacts = {
  etcd: '{ severity: lost, text: PostgreSQL is read-only }',
  patroni: '{ severity: lost, text: Nobody can order, capabilities: [orders] }',
  proxy: '{ severity: lost, text: Nobody reaches the shop, capabilities: [orders, pages] }',
};

const shopOf = ({ etcd, patroni, proxy }: Impacts): Topology => {
  const loaded = loadTopology({
    text: `
name: shop
capabilities: [{ id: orders, title: Orders }, { id: pages, title: Shop pages }]
services:
  - name: etcd
    unit: etcd.service
    quorum: {}
    checks: [{ id: health, kind: http, port: 2379 }]
    impact: [${etcd}]
  - name: patroni
    title: Patroni
    unit: patroni.service
    needs: [etcd]
    checks: [{ id: role, kind: http, port: 8008 }]
    impact: [${patroni}]
  - { name: carts, unit: carts.service, checks: [{ id: port, kind: tcp, port: 6379 }] }
  - { name: nginx, unit: nginx.service, checks: [{ id: web, kind: http, port: 8080 }] }
  - name: haproxy
    title: HAProxy
    unit: haproxy.service
    needs: [nginx, patroni]
    checks: [{ id: web, kind: http, port: 80 }]
    impact: [${proxy}]
`,
  });
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  return loaded.topology;
};

const worldIn = (impacts: Impacts, answers: Answers = () => undefined): World =>
  rounds(rounds(worldOf(2, undefined, shopOf(impacts)), 3), 4, answers);

const states = ({ capabilities }: ClusterHealth): Readonly<Record<string, string>> =>
  Object.fromEntries(capabilities.map(({ id, state }) => [id, state]));

describe('a service that needs a lost quorum', () => {
  const ETCD = ['etcd@node01', 'etcd@node02'];
  const BOTH = silentOn(...ETCD, 'patroni@node01', 'patroni@node02');
  const withoutEtcd = (impacts: Impacts): Cluster => judged(worldIn(impacts, BOTH));
  const reportOf = (world: World): string => {
    const { add, finish } = createIncident();
    add(judged(world));
    const told = [finish() ?? []].flat().map((one) => ({ incident: one, evidence: [], screens: [] }));
    return toMarkdown(reportBlocks('', told, 0));
  };

  test('is said neither to fail nor to work while its own checks pass', () => {
    const world = worldIn(NAMED, silentOn(...ETCD));
    const state = judged(world);
    expect(states(state)).toEqual({ orders: 'unknown', pages: 'unknown' });
    expect(state.capabilities[0]?.causes.map(({ message }) => message)).toEqual([
      'answers without etcd',
      'needs Patroni',
    ]);
    expect(state.headline.users).toBe('It accepts no changes until enough members are back.');
    expect(reportOf(world)).toContain('it is not known whether users noticed');
  });

  test('keeps its sentence if only a proxy passes its checks, which has other backends', () => {
    const state = judged(worldIn(PLAIN, silentOn('patroni@node01', 'patroni@node02')));
    expect(state.headline.users).toBe('Nobody can order.');
  });

  test.each([
    [false, 'PostgreSQL is read-only.', 'PostgreSQL is read-only.', 'occurred'],
    [true, 'This may mean: PostgreSQL is read-only.', '', 'may have occurred'],
  ])(
    'with guess: %s, the header, the notification and the report say as much as is known',
    (guess, shown, notified, was) => {
      const world = worldIn({ ...PLAIN, etcd: PLAIN.etcd.replace(' }', `, guess: ${guess} }`) }, BOTH);
      expect(judged(world).headline.users).toBe(shown);
      expect(nextAlert(NO_ALERTS, judged(world)).alert?.users).toBe(notified);
      expect(reportOf(world)).toContain(`| PostgreSQL is read-only | ${was} |`);
    },
  );

  test('loses what the forecast of the same stop says', () => {
    const world = worldIn(NAMED);
    const found = whatIf(judged(world), { kind: 'service', service: 'etcd' });
    expect(found.sentence).toBe(
      "Breaks etcd's quorum: 0 of 2. Orders would fail. Shop pages would be degraded. PostgreSQL is read-only.",
    );
    expect(states(found.during)).toEqual(states(withoutEtcd(NAMED)));
  });

  test('is told in the words of the topology', () => {
    expect(withoutEtcd(NAMED).headline.users).toBe(
      'Nobody can order. Shop pages are degraded. PostgreSQL is read-only.',
    );
    expect(withoutEtcd(PLAIN).headline.users).toBe('PostgreSQL is read-only.');
  });
});

describe('the forecast of a stop', () => {
  const stops = (impacts: Impacts, service: string): string => {
    const world = worldIn(impacts);
    return whatIf(judged(world), { kind: 'service', service }).sentence;
  };

  test('says what is lost without naming a capability', () => {
    expect(stops(PLAIN, 'haproxy')).toBe('No HAProxy would be left. Nobody reaches the shop.');
    expect(stops(PLAIN, 'etcd')).toBe(
      "Breaks etcd's quorum: 0 of 2. PostgreSQL is read-only. Nobody can order. HAProxy is degraded.",
    );
  });

  test('does not call a service harmless whose impact nobody has described', () => {
    expect(stops(PLAIN, 'carts')).toBe('No carts would be left. The impact on users is not known.');
    const world = worldIn(PLAIN);
    const one = whatIf(judged(world), { kind: 'instance', service: 'carts', node: 'node01' });
    expect(one.sentence).toBe(
      'Safe as far as is known: 1 of 2 carts instances remain, the impact on users is not known.',
    );
  });
});

describe('the question before an action', () => {
  const asked = (impacts: Impacts, verb: Verb, service: string, answers?: Answers) => {
    const world = worldIn(impacts, answers);
    const { users, confirmationText, risk } = planAction({
      ...world,
      cluster: judged(world),
      verb,
      target: { kind: 'instance', service, node: 'node01' },
      sudo: true,
    });
    return { users, typed: confirmationText, risk };
  };
  const alone = silentOn('haproxy@node02', 'nginx@node02');

  test('shows what a stop takes away, and asks for the typed name, with and without capabilities', () => {
    expect(asked(PLAIN, 'stop', 'haproxy', alone)).toEqual({
      users: ['Nobody reaches the shop.'],
      typed: 'haproxy',
      risk: { kind: 'capability', titles: ['haproxy'] },
    });
    expect(asked(NAMED, 'stop', 'haproxy', alone)).toEqual({
      users: ['Nobody reaches the shop.'],
      typed: 'haproxy',
      risk: { kind: 'capability', titles: ['Orders', 'Shop pages'] },
    });
  });

  test('warns of the redundancy that a stop takes away, with and without capabilities', () => {
    const warning = {
      users: ['One more failure stops HAProxy: only node02 runs it.'],
      typed: 'haproxy',
      risk: { kind: 'stays-down' },
    };
    expect(asked(PLAIN, 'stop', 'haproxy')).toEqual(warning);
    expect(asked(NAMED, 'stop', 'haproxy')).toEqual(warning);
  });

  test('does not claim that users No impact is expected where the impact is not described', () => {
    expect(asked(PLAIN, 'stop', 'carts').users).toEqual(['The impact on users is not known.']);
    expect(asked(PLAIN, 'restart', 'carts').users).toEqual(['The impact on users is not known.']);
    expect(asked(PLAIN, 'restart', 'haproxy').users).toEqual(['The impact on users is not known.']);
  });

  test('does not call the impact unknown beside a known effect of another step', () => {
    const { users } = asked(PLAIN, 'restart', 'carts');
    expect(combinedImpact(users)).toEqual(users);
    expect(combinedImpact([...users, 'PHP is degraded.'])).toEqual([
      'PHP is degraded.',
      'There may be further effects.',
    ]);
  });
});
