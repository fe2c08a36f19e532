/**
 * Tests that each scenario of the demo's simulator reaches the state that its description promises.
 * `world.advance(ms)` runs the simulation until that absolute time.
 */
import { describe, expect, test } from 'vitest';
import { scenarios } from '../../../src/demo/sim/scenarios.ts';
import { healthBodyOf, nodeNames, simulatedWorld, topology, unitStateOf } from '../../unit/demo/worlds.ts';

/** The fields that the topology documents for a service's JSON health response. */
const documentedFields = (service: string): Record<string, unknown> => {
  const spec = topology.services
    .find((each) => each.name === service)
    ?.checks.find((check) => check.kind === 'https' && check.json);
  if (spec?.kind !== 'https') return {};
  return Object.fromEntries(
    spec.fields.map(({ name, role, equals, example }) => [
      name,
      role === 'info' && typeof example === 'number' ? expect.any(Number) : (equals ?? example),
    ]),
  );
};

/** Expects each HTTPS check of one instance to get the response that the topology documents. */
const expectDocumentedResponses = (
  world: ReturnType<typeof simulatedWorld>,
  node: string,
  service: (typeof topology.services)[number],
): void => {
  for (const spec of service.checks) {
    if (spec.kind === 'https' && spec.text !== undefined)
      expect(world.response(node, service.name, spec).body).toBe(spec.text);
    if (spec.kind !== 'https' || !spec.json) continue;
    expect(world.response(node, service.name, spec).status).toBe(200);
    const body = JSON.parse(world.response(node, service.name, spec).body) as Record<string, unknown>;
    const { raft: _, ...facts } = documentedFields(service.name);
    expect(body).toMatchObject(facts);
    expect(Object.keys(body)).toEqual(spec.fields.map((field) => field.name));
  }
};

test('every scenario has a description and runs with few or many nodes', () => {
  for (const entry of scenarios) {
    expect(entry.description).not.toBe('');
    for (const nodes of [entry.minNodes, 3, 5, 12]) {
      const world = simulatedWorld(entry.name, { nodes });
      world.advance(200_000);
      expect(world.nowMs).toBe(200_000);
    }
  }
});

describe('the scenario steady', () => {
  test('in the steady scenario, every endpoint gives the documented response', () => {
    const world = simulatedWorld('steady');
    for (const service of topology.services) {
      for (const node of nodeNames(3)) {
        expect(world.endpoint(node, service.name)).toEqual({ kind: 'open', delayMs: 0 });
        expectDocumentedResponses(world, node, service);
      }
    }
    const roles = nodeNames(3).map((node) => healthBodyOf(world, node, 'chainfire').raft);
    expect(roles.toSorted()).toEqual(['follower', 'follower', 'leader']);
    expect(world.nextMs()).toBe(Number.POSITIVE_INFINITY);
  });

  test('in the steady scenario with eight nodes, the quorum members run on the first five nodes', () => {
    const world = simulatedWorld('steady', { nodes: 8 });
    expect(world.raft('chainfire')?.joinedNodes.toSorted()).toEqual(nodeNames(5));
    expect(world.endpoint('node08', 'chainfire').kind).toBe('closed');
    expect(world.endpoint('node08', 'plasmavmc').kind).toBe('open');
    expect(world.node('node08')?.manager?.systemState).toBe('running');
  });
});

test('in the first-boot scenario, the nodes boot in turn, join the bootstrap node, and all become ready', () => {
  const world = simulatedWorld('first-boot');
  expect(world.nodes().map((node) => node.power)).toEqual(['off', 'off', 'off']);
  world.advance(5000);
  const boots = world.nodes().map((node) => node.manager?.bootAtMs ?? 0);
  expect(boots.map((at) => at - (boots[0] ?? 0))).toEqual([0, 1000, 4000]);
  world.advance(11_200);
  expect(unitStateOf(world, 'node01', 'chainfire.service')).toBe('active/running');
  expect(healthBodyOf(world, 'node01', 'chainfire')).toMatchObject({ status: 'joining', raft: 'candidate' });
  world.advance(17_000);
  expect(unitStateOf(world, 'node03', 'chainfire.service')).toBe('activating/start');
  expect(healthBodyOf(world, 'node01', 'chainfire')).toMatchObject({ status: 'healthy', cluster_size: 2 });
  world.advance(65_000);
  expect(world.nodes().map((node) => node.manager?.systemState)).toEqual(['running', 'running', 'running']);
  const joins = world
    .nodes()
    .flatMap((node) => node.manager?.journal.entries(['chainfire-cluster-join.service']) ?? [])
    .map((entry) => entry.message);
  expect(joins).toEqual(
    expect.arrayContaining(['joined 1 of 3, bootstrap', 'joined 2 of 3', 'joined 3 of 3']),
  );
});

test('in the quorum-loss scenario, chainfire fails on two of three nodes and degrades its dependents until a restart', () => {
  const world = simulatedWorld('quorum-loss');
  expect(healthBodyOf(world, 'node01', 'chainfire')).toMatchObject({ status: 'healthy', cluster_size: 3 });
  world.advance(9000);
  expect(world.endpoint('node02', 'chainfire').kind).toBe('closed');
  expect(unitStateOf(world, 'node03', 'chainfire.service')).toBe('failed/failed');
  expect(healthBodyOf(world, 'node01', 'chainfire')).toMatchObject({
    status: 'degraded',
    raft: 'candidate',
    cluster_size: 3,
  });
  expect(healthBodyOf(world, 'node01', 'flaredb')).toMatchObject({
    status: 'degraded',
    chainfire: 'disconnected',
  });
  world.advance(80_000);
  expect(unitStateOf(world, 'node02', 'chainfire.service')).toBe('failed/failed');
  expect(unitStateOf(world, 'node03', 'chainfire.service')).toBe('failed/failed');
  expect(healthBodyOf(world, 'node01', 'iam')).toMatchObject({
    status: 'degraded',
    database: 'disconnected',
  });
  for (const node of nodeNames(3))
    expect(healthBodyOf(world, node, 'plasmavmc')).toMatchObject({ status: 'healthy' });

  // Without this, the start limit refuses the restart.
  world.resetFailed('node02', 'chainfire.service');
  world.request('node02', 'restart', 'chainfire.service');
  world.advance(100_000);
  expect(unitStateOf(world, 'node02', 'chainfire.service')).toBe('active/running');
  expect(healthBodyOf(world, 'node01', 'chainfire')).toMatchObject({ status: 'healthy', cluster_size: 3 });
});

test('in the quorum-loss scenario, restarting the crashing members during a slow crash loop restores the quorum', () => {
  const world = simulatedWorld('quorum-loss', { change: { restartSecMs: undefined } });
  world.advance(8000);
  for (const node of ['node02', 'node03']) world.request(node, 'restart', 'chainfire.service');
  world.advance(120_000);
  for (const node of nodeNames(3)) {
    expect(healthBodyOf(world, node, 'chainfire')).toMatchObject({ status: 'healthy', cluster_size: 3 });
    expect(unitStateOf(world, node, 'iam-initial-setup.service')).toBe('active/exited');
  }
});

test('in the node-loss scenario, one node stops responding while the other two keep the quorum', () => {
  const world = simulatedWorld('node-loss');
  world.advance(10_000);
  for (const service of topology.services)
    expect(world.endpoint('node02', service.name)).toEqual({ kind: 'silent' });
  expect(world.request('node02', 'restart', 'chainfire.service')).toBeUndefined();
  expect(healthBodyOf(world, 'node01', 'chainfire')).toMatchObject({ status: 'healthy', cluster_size: 3 });
  expect(healthBodyOf(world, 'node03', 'iam')).toMatchObject({ status: 'healthy' });
});

test('in the join-failure scenario, the boot completes only after reset-failed and a restart of the failed join step', () => {
  const world = simulatedWorld('join-failure');
  const unit = 'flaredb-cluster-join.service';
  world.advance(200_000);
  expect(unitStateOf(world, 'node03', unit)).toBe('failed/failed');
  expect(healthBodyOf(world, 'node03', 'flaredb')).toMatchObject({ status: 'joining' });
  expect(world.node('node03')?.manager?.systemState).toBe('starting');
  expect(world.node('node02')?.manager?.systemState).toBe('running');

  world.request('node03', 'restart', unit);
  world.advance(205_000);
  expect(unitStateOf(world, 'node03', unit)).not.toBe('active/exited');
  world.resetFailed('node03', unit);
  world.request('node03', 'restart', unit);
  world.advance(215_000);
  expect(unitStateOf(world, 'node03', unit)).toBe('active/exited');
  expect(healthBodyOf(world, 'node03', 'flaredb')).toMatchObject({ status: 'healthy' });
  expect(world.node('node03')?.manager?.systemState).toBe('running');
});

test('slow: one instance answers later than its threshold, but before the usual timeout', () => {
  const world = simulatedWorld('slow');
  world.advance(5000);
  const slow = topology.services.flatMap((service) =>
    nodeNames(3).flatMap((node) => {
      const endpoint = world.endpoint(node, service.name);
      return endpoint.kind === 'open' && endpoint.delayMs > 0
        ? [{ service, node, delayMs: endpoint.delayMs }]
        : [];
    }),
  );
  expect(slow).toHaveLength(1);
  expect(slow[0]?.node).toBe('node02');
  expect(slow[0]?.delayMs).toBeGreaterThan(slow[0]?.service.checks[0]?.slowMs ?? 500);
  expect(slow[0]?.delayMs).toBeLessThan(1500);
});

test('cert-expiry: one certificate has expired, another expires soon', () => {
  const world = simulatedWorld('cert-expiry');
  expect(nodeNames(3).map((node) => world.certificate(node))).toEqual(['valid', 'expired', 'soon']);
  expect(world.certificate('node01')).toBe('valid');
  expect(simulatedWorld('cert-expiry', { nodes: 1 }).certificate('node01')).toBe('expired');
});

test('in the split-brain scenario, chainfire has two leaders until it is restarted on the separated node', () => {
  const world = simulatedWorld('split-brain');
  expect(world.raft('chainfire')?.leaders).toHaveLength(1);
  world.advance(10_000);
  expect(world.raft('chainfire')?.leaders).toHaveLength(2);
  expect(nodeNames(3).map((node) => healthBodyOf(world, node, 'chainfire').cluster_size)).toEqual([1, 2, 2]);
  expect(nodeNames(3).every((node) => healthBodyOf(world, node, 'chainfire').status === 'healthy')).toBe(
    true,
  );
  world.request('node01', 'restart', 'chainfire.service');
  world.advance(60_000);
  expect(world.raft('chainfire')?.leaders).toHaveLength(1);
  expect(healthBodyOf(world, 'node01', 'chainfire')).toMatchObject({ raft: 'follower', cluster_size: 3 });
});

test('changed dependencies in a unit file take effect after daemon-reload, and only on that node', () => {
  const world = simulatedWorld('steady');
  world.inject({ kind: 'unit-file', node: 'node02', unit: 'flaredb.service', edit: { requires: [] } });
  const edit = { requires: ['flaredb.service'] };
  world.inject({ kind: 'unit-file', node: 'node02', unit: 'k8shost.service', edit });
  const units = () =>
    ['flaredb.service', 'k8shost.service'].map((name) => world.node('node02')?.manager?.unit(name));
  const requires = () => units().map((unit) => unit?.definition.requires);
  const needsReload = () =>
    units().map((unit) => world.node('node02')?.manager?.needsReload(unit?.definition.name ?? ''));
  world.advance(4000);
  expect(needsReload()).toEqual([true, true]);
  expect(requires()).toEqual([['chainfire.service'], []]);
  world.daemonReload('node02');
  world.advance(7000);
  expect(needsReload()).toEqual([false, false]);
  expect(requires()).toEqual([[], ['flaredb.service']]);
  expect(units().map((unit) => unit?.active)).toEqual(['active', 'active']);

  for (const node of ['node01', 'node02']) world.request(node, 'stop', 'chainfire.service');
  world.advance(20_000);
  expect(unitStateOf(world, 'node01', 'flaredb.service')).toBe('inactive/dead');
  expect(unitStateOf(world, 'node02', 'flaredb.service')).toBe('active/running');
  world.request('node02', 'stop', 'flaredb.service');
  world.advance(30_000);
  expect(unitStateOf(world, 'node02', 'k8shost.service')).toBe('inactive/dead');
});

test('a simulated node applies a changed unit file when it reboots, without a daemon-reload', () => {
  const world = simulatedWorld('steady');
  world.inject({ kind: 'unit-file', node: 'node02', unit: 'iam.service', edit: { requires: [] } });
  world.inject({ kind: 'vanish', node: 'node02' });
  world.clearFaults();
  world.advance(120_000);
  const manager = world.node('node02')?.manager;
  expect(manager?.unit('iam.service')?.definition.requires).toEqual([]);
  expect(manager?.needsReload('iam.service')).toBe(false);
});
