/**
 * Compares the forecast of a stop with what the simulated systemd and its programs then do. `watch(ms)` polls the
 * simulated demo cluster into the store until that simulated time.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { World } from '../../src/demo/sim/world.ts';
import type { Stop, WhatIf } from '../../src/diagnose/what-if/forecast-types.ts';
import { whatIf } from '../../src/diagnose/what-if/what-if.ts';
import type { ClusterHealth } from '../../src/model/cluster.ts';
import type { NodeName } from '../../src/model/inventory.ts';
import { serviceByUnit } from '../../src/model/topology/graph.ts';
import type { UnitName } from '../../src/model/topology.ts';
import { type WatchedBoot, watchBoot } from '../helpers/boot-cluster.ts';
import { nodeNames, topology } from '../unit/demo/worlds.ts';

/** Long enough for an election, for RestartSec and for verdicts that need a second poll. */
const SETTLE_MS = 16_000;

const serviceNames = topology.services.map((service) => service.name);
const unitOf = (service: string): UnitName =>
  topology.services.find(({ name }) => name === service)?.unit ?? '';

const isUp = (world: World, node: NodeName, unit: UnitName): boolean => {
  const active = world.node(node)?.manager?.unit(unit)?.active;
  return active !== undefined && active !== 'inactive' && active !== 'failed';
};

const applyStop = (world: World, stop: Stop): void => {
  switch (stop.kind) {
    case 'instance':
      world.request(stop.node, 'stop', unitOf(stop.service));
      return;
    case 'service':
      for (const node of world.nodes()) world.request(node.name, 'stop', unitOf(stop.service));
      return;
    case 'node':
      world.inject({ kind: 'vanish', node: stop.node });
      return;
  }
};

const verdictsOf = (cluster: ClusterHealth, excludedNode: string | undefined): string[] =>
  [...cluster.instances.values()]
    .filter(({ node }) => node !== excludedNode)
    .map(({ id, verdict }) => `${id} ${verdict}`);

const quorumsOf = (cluster: ClusterHealth): string[] =>
  [...cluster.services.values()].flatMap(({ name, quorum }) =>
    quorum === undefined ? [] : [`${name} ${quorum.status} ${quorum.votes}/${quorum.expected}`],
  );

const capabilitiesOf = (cluster: ClusterHealth): string[] =>
  cluster.capabilities.map(({ id, state }) => `${id} ${state}`);

const forecastStop = ({ store }: WatchedBoot, stop: Stop): WhatIf => whatIf(store.getState().cluster, stop);

/** Expects the console to show exactly what was forecast after the stop. */
const expectForecastComesTrue = (watched: WatchedBoot, stop: Stop): void => {
  const { world, store, advanceTo } = watched;
  const forecast = forecastStop(watched, stop);
  const nodes = world.nodes().map(({ name }) => name);
  const units = [...topology.services, ...topology.firstBoot.steps].map(({ unit }) => unit);
  const runningBefore = nodes.flatMap((node) =>
    units.filter((unit) => isUp(world, node, unit)).map((unit) => `${node} ${unit}`),
  );
  applyStop(world, stop);
  advanceTo(world.nowMs + SETTLE_MS);

  const stopped = runningBefore.filter((key) => {
    const [node = '', unit = ''] = key.split(' ');
    return !isUp(world, node, unit);
  });
  const expected = forecast.cascades.flatMap(({ node, stops }) => stops.map(({ unit }) => `${node} ${unit}`));
  expect(expected.toSorted()).toEqual(stopped.toSorted());
  for (const { node, stops } of stop.kind === 'node' ? [] : forecast.cascades) {
    const endOf = (unit: UnitName) => world.node(node)?.manager?.unit(unit)?.inactiveEnterMs ?? 0;
    for (const [index, { unit }] of stops.entries()) {
      // Units stop in the reverse of their start order.
      const after = world.node(node)?.manager?.graph.definitions.get(unit)?.after ?? [];
      for (const earlier of stops.slice(0, index)) {
        expect(after).not.toContain(earlier.unit);
        if (world.node(node)?.manager?.graph.definitions.get(earlier.unit)?.after.includes(unit)) {
          expect(endOf(earlier.unit)).toBeLessThanOrEqual(endOf(unit));
        }
      }
    }
  }
  const { cluster } = store.getState();
  const excludedNode = stop.kind === 'node' ? stop.node : undefined;
  expect(verdictsOf(forecast.during, excludedNode)).toEqual(verdictsOf(cluster, excludedNode));
  expect(quorumsOf(forecast.during)).toEqual(quorumsOf(cluster));
  expect(capabilitiesOf(forecast.during)).toEqual(capabilitiesOf(cluster));
};

const watchHealthyCluster = (nodes: number): WatchedBoot => {
  const watched = watchBoot({ scenario: 'steady', nodes });
  watched.advanceTo(3000);
  return watched;
};

/** The stops to test: each service on one node and on all nodes, the leader, and whole nodes. */
const stopsOf = (nodes: number): Stop[] => {
  const [first = '', last = first] = [nodeNames(nodes)[0], nodeNames(nodes).at(-1)];
  return [
    ...serviceNames.map((service): Stop => ({ kind: 'instance', service, node: last })),
    ...serviceNames.map((service): Stop => ({ kind: 'service', service })),
    ...(first === last ? [] : [{ kind: 'instance', service: 'chainfire', node: first } as const]),
    ...(nodes === 1 ? [] : [{ kind: 'node', node: last } as const, { kind: 'node', node: first } as const]),
  ];
};

const label = (stop: Stop): string =>
  stop.kind === 'instance'
    ? `${stop.service}@${stop.node}`
    : `${stop.kind} ${stop.kind === 'node' ? stop.node : stop.service}`;

describe.each([1, 2, 3, 4, 5])('the forecast for a healthy cluster of %i nodes', (nodes) => {
  test.each(stopsOf(nodes).map((stop) => [label(stop), stop] as const))(
    'the forecast of a stop matches the units, verdicts and quorums after the real stop (%s)',
    (_, stop) => {
      expectForecastComesTrue(watchHealthyCluster(nodes), stop);
    },
  );
});

test('the forecast of a stop matches its real effect when other units are already stopped', async () => {
  const earlierStops = fc.array(
    fc.record({
      at: fc.integer({ min: 0, max: 4 }),
      unit: fc.constantFrom(...topology.services, ...topology.firstBoot.steps).map(({ unit }) => unit),
    }),
    { minLength: 1, maxLength: 5 },
  );
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 5 }),
      earlierStops,
      fc.constantFrom(...serviceNames),
      fc.nat(),
      fc.boolean(),
      (nodes, earlier, service, nodeIndex, everywhere) => {
        const watched = watchHealthyCluster(nodes);
        const allNodes = nodeNames(nodes);
        for (const earlierStop of earlier)
          watched.world.request(allNodes[earlierStop.at % nodes] ?? '', 'stop', earlierStop.unit);
        watched.advanceTo(3000 + SETTLE_MS);
        const node = allNodes[nodeIndex % nodes] ?? '';
        expectForecastComesTrue(
          watched,
          everywhere ? { kind: 'service', service } : { kind: 'instance', service, node },
        );
      },
    ),
    { numRuns: 40 },
  );
});

test('the forecast of a stop lists exactly the units that stay down after the stopped unit is started again', () => {
  for (const service of serviceNames) {
    const watched = watchHealthyCluster(3);
    const forecast = forecastStop(watched, { kind: 'instance', service, node: 'node02' });
    watched.world.request('node02', 'stop', unitOf(service));
    watched.advanceTo(3000 + SETTLE_MS);
    watched.world.request('node02', 'start', unitOf(service));
    watched.advanceTo(3000 + 3 * SETTLE_MS);
    const down = forecast.cascades[0]?.stops.filter(({ unit }) => !isUp(watched.world, 'node02', unit));
    expect(down?.map(({ unit }) => unit).toSorted()).toEqual(forecast.cascades[0]?.leftDown.toSorted());
    expect(serviceByUnit(topology, unitOf(service))?.name).toBe(service);
  }
});
