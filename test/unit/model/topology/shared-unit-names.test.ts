/**
 * Tests two database clusters, orders (node01, node02) and users (node03, node04), that both run as patroni.service.
 */
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { loadTopology } from '../../../../src/config/topology/load.ts';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import { emptyFacts } from '../../../../src/facts/fold-facts.ts';
import { sudoCommandsAsActions } from '../../../../src/history/incident/operator-actions.ts';
import type { Action, Plan } from '../../../../src/model/action.ts';
import type { Inventory } from '../../../../src/model/inventory.ts';
import { expectedTargets, watchedUnits } from '../../../../src/model/topology/graph.ts';
import { topologyAt } from '../../../../src/model/topology/shared-unit-names.ts';
import { unitSubject } from '../../../../src/state/subjects.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  makeUnit,
  passingProbe,
  refuseConnections,
  type World,
  withSnapshot,
  worldWithNodes,
} from '../../diagnose/world.ts';

const PATRONI = `unit: patroni.service
    quorum: { votes: 1 }
    checks: [{ id: role, kind: http, port: 8008, path: /patroni, fields: [{ name: role, role: member-role }] }]`;

const TOPOLOGY_YAML = `
name: databases
services:
  - name: orders
    ${PATRONI}
    impact: [{ severity: lost, text: Nobody can order }]
  - name: users
    ${PATRONI}
    start: 5m
    impact: [{ severity: lost, text: Nobody can log in }]
  - name: pool
    unit: pool.service
    requires: [patroni.service]
    checks: [{ id: port, kind: tcp, port: 6432 }]
`;

const topology = (() => {
  const loaded = loadTopology({ text: TOPOLOGY_YAML });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  return loaded.topology;
})();

const SERVICE_BY_NODE = { node01: 'orders', node02: 'orders', node03: 'users', node04: 'users' } as const;

/** One primary in each cluster. */
const roleResponses: CheckResponder = (target, atMs) =>
  target.spec.kind === 'tcp'
    ? undefined
    : passingProbe(target, atMs, {
        role: ['node01', 'node03'].includes(target.node) ? 'leader' : 'follower',
      });

const healthy = (responses: CheckResponder = roleResponses): World => {
  const world = worldWithNodes(4, undefined, topology);
  const inventory: Inventory = {
    ...world.inventory,
    nodes: world.inventory.nodes.map((node) => ({
      ...node,
      services: [SERVICE_BY_NODE[node.name as keyof typeof SERVICE_BY_NODE], 'pool'],
    })),
  };
  const targets = expectedTargets(topology, inventory);
  const facts = emptyFacts(targets, inventory.nodes, world.nowMs);
  const connections = new Map(
    inventory.nodes.map(({ name }) => [name, { state: 'up' as const, sinceMs: 0 }]),
  );
  const withSnapshots = inventory.nodes.reduce<World>(
    (all, node) =>
      withSnapshot(
        all,
        node.name,
        watchedUnits(topology, node).map((name) => makeUnit(name)),
      ),
    { ...world, inventory, targets, facts: { ...facts, connections } },
  );
  return afterPolls(withSnapshots, 3, responses);
};

const planRestartOn = (
  node: string,
  service: string,
  running: readonly Action[] = [],
  world = healthy(),
): Plan =>
  planAction({
    verb: 'restart',
    target: { kind: 'instance', service, node },
    sudo: false,
    running,

    cluster: evaluateWorld(world),
  });

describe('two clusters whose members run as the same unit', () => {
  it('two clusters that share a unit name each have a leader, and the two leaders are not reported as a fault', () => {
    const { services, causes } = evaluateWorld(healthy());
    expect(causes).toEqual([]);
    expect(['orders', 'users'].map((name) => services.get(name)?.quorum?.leader)).toEqual([
      'node01',
      'node03',
    ]);
  });

  it('a shared unit name is resolved by node: patroni.service belongs to "orders" on node02 and to "users" on node04', () => {
    const world = healthy();
    expect(unitSubject(world, 'patroni.service', 'node02')).toBe('instance:orders@node02');
    expect(unitSubject(world, 'patroni.service', 'node04')).toBe('instance:users@node04');
    const sudoCommand = {
      atMs: 1,
      user: 'ada',
      verb: 'restart',
      units: ['patroni.service'],
      node: 'node04',
      argv: [],
    };
    const [restart] = sudoCommandsAsActions([sudoCommand], (node) => topologyAt(world, node));
    expect(restart?.description).toBe('restart users@node04');
  });

  it('when two clusters share a unit name, a restart plan for one cluster leaves out the quorum of the other cluster', () => {
    const plan = planRestartOn('node03', 'users');
    expect(plan).toMatchObject({ units: ['patroni.service'], propagatesTo: ['pool.service'], refusals: [] });
    expect(plan.quorum.map(({ service }) => service)).toEqual(['users']);
    expect(plan.expectedMs).toBeGreaterThanOrEqual(300_000);
    expect(planRestartOn('node01', 'orders').expectedMs).toBeLessThan(300_000);
  });

  it('a running restart counts as a concurrent action in the same cluster, but not in another cluster with the same unit name', () => {
    const runningRestart = (node: string, service: string): Action => ({
      ...{
        id: '1',
        plan: { ...planRestartOn(node, service), propagatesTo: [] },
        phase: 'watching',
        startedAtMs: 0,
        message: '',
      },
      from: 'ada',
    });
    expect(
      planRestartOn('node03', 'users', [runningRestart('node04', 'users')]).concurrentActions,
    ).toHaveLength(1);
    expect(planRestartOn('node03', 'users', [runningRestart('node02', 'orders')])).not.toHaveProperty(
      'concurrentActions',
    );
  });

  it('the forecast of stopping a cluster stops no units of another cluster with the same unit name', () => {
    const { lostServiceNames, during, cascades } = whatIf(evaluateWorld(healthy()), {
      kind: 'service',
      service: 'users',
    });
    expect(cascades.map(({ node }) => node)).toEqual(['node03', 'node04']);
    expect(lostServiceNames).toEqual(['users']);
    const others = [...during.instances.values()].filter(({ node }) => ['node01', 'node02'].includes(node));
    expect(new Set(others.map(({ verdict }) => verdict))).toEqual(new Set(['ok']));
  });

  it('an outage of the "orders" database explains a failing pooler on an "orders" node, but not on a "users" node', () => {
    const silent = refuseConnections('orders@node01', 'orders@node02', 'pool@node01', 'pool@node04');
    const down: CheckResponder = (target, atMs) => silent(target, atMs) ?? roleResponses(target, atMs);
    const { instances } = evaluateWorld(afterPolls(healthy(), 3, down));
    expect(instances.get('pool@node01')).toMatchObject({ blockedBy: { service: 'orders' } });
    expect(instances.get('pool@node04')?.blockedBy).toBeUndefined();
  });
});
