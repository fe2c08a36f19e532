/**
 * Tests that a service which loses its cache (Redis) is degraded, not lost, unless the topology says otherwise. Two
 * nodes run redis, db and an app that provides the capability Orders.
 */

import { describe, expect, test } from 'vitest';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import { downSentence } from '../../../helpers/screen-text.ts';
import { combineResponders, topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  refuseConnections,
  unhealthyResponse,
  type World,
  worldWithTopology,
} from '../world.ts';

/** Pieces of YAML: what the app needs, the impact of losing Redis, and the kind of the app's check. */
type TopologyOptions = { readonly needs?: string; readonly impact?: string; readonly check?: string };

const worldWith = ({ needs = 'redis', impact = '', check = 'http' }: TopologyOptions): World =>
  afterPolls(
    worldWithTopology(
      topologyFromYaml(`
name: x
capabilities: [{ id: orders, title: Orders }]
services:
  - { name: redis, title: Redis, unit: redis-server@cart.service, checks: [{ id: port, kind: tcp, port: 6379 }]${impact} }
  - { name: db, unit: db.service, checks: [{ id: port, kind: tcp, port: 5432 }] }
  - name: app
    title: App
    unit: app.service
    needs: [${needs}]
    checks: [{ id: web, kind: ${check}, port: 80 }]
    impact: [{ severity: lost, text: Nobody can order, capabilities: [orders] }]
`),
      { nodes: 2 },
    ),
    3,
  );

/** Evaluates the cluster while these services refuse connections on both nodes. */
const clusterWithout = (services: readonly string[], options: TopologyOptions = {}): Cluster =>
  evaluateWorld(
    afterPolls(
      worldWith(options),
      4,
      refuseConnections(...services.flatMap((name) => [`${name}@node01`, `${name}@node02`])),
    ),
  );

const ordersState = ({ capabilities }: Cluster): string | undefined => capabilities[0]?.state;

describe('a lost cache', () => {
  test('a lost cache degrades the capability of a service whose only dependency is that cache', () => {
    const state = clusterWithout(['redis']);
    expect(ordersState(state)).toBe('degraded');
    expect(state.headline.users).toBe(
      'Orders are degraded. This may mean: Programs lose their sessions, queues and caches.',
    );
  });

  test('when the impact of a cache is declared as "lost", a cache outage makes the capability of its dependant lost', () => {
    const vital = ', impact: [{ severity: lost, text: All carts are gone }]';
    expect(ordersState(clusterWithout(['redis'], { impact: vital, check: 'tcp' }))).toBe('lost');
  });

  test.each([
    ['tcp', 'lost'],
    ['http', 'unknown'],
  ])(
    'when both cache and database are down, the database determines the headline and the user impact (app check: %s)',
    (check, expected) => {
      const state = clusterWithout(['redis', 'db'], { needs: 'redis, db', check });
      expect(ordersState(state)).toBe(expected);
      expect(state.headline.sentence).toBe(downSentence('db', 'both nodes', 'refused'));
    },
  );

  test('a lost cache explains why a dependant returns 503, but not why a dependant refuses connections', () => {
    const appReturns503 = afterPolls(
      worldWith({}),
      4,
      combineResponders(refuseConnections('redis@node01', 'redis@node02'), (target, atMs) =>
        target.service === 'app' ? unhealthyResponse(atMs, {}) : undefined,
      ),
    );
    expect(evaluateWorld(appReturns503).causes.map(({ subjects }) => subjects.map(subjectName))).toEqual([
      ['redis@node01', 'redis@node02'],
    ]);
    expect(clusterWithout(['redis', 'app']).instances.get('app@node01')?.verdict).toBe('down');
  });

  test('during a cache outage, a capability is degraded if the dependant returns 429, and lost if the dependant returns 503', () => {
    const clusterWithAppStatus = (status: number): Cluster => {
      const app: CheckResponder = (target, atMs) =>
        target.service === 'app' ? unhealthyResponse(atMs, {}, status) : undefined;
      return evaluateWorld(
        afterPolls(
          worldWith({}),
          4,
          combineResponders(refuseConnections('redis@node01', 'redis@node02'), app),
        ),
      );
    };
    expect([429, 503].map((status) => ordersState(clusterWithAppStatus(status)))).toEqual([
      'degraded',
      'lost',
    ]);
    expect(clusterWithAppStatus(429).causes.map(({ explains }) => explains)).toEqual([
      ['app@node01', 'app@node02'],
    ]);
  });

  test('the forecast for stopping a cache says that the capability of its dependant would be degraded', () => {
    const world = worldWith({});
    const { sentence } = whatIf(evaluateWorld(world), { kind: 'service', service: 'redis' });
    expect(sentence).toBe(
      'No Redis would be left. Orders would be degraded. This may mean: Programs lose their sessions, queues and caches.',
    );
  });
});
