/** Tests which connections the diagnostics try from a failing instance to a dependency that has no port check. */
import { expect, it } from 'vitest';
import { expectedTargets } from '../../../../src/model/topology/graph.ts';
import { diagnosticsCollector } from '../../../../src/observe/processes/diagnostics.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import {
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../../diagnose/world.ts';

const topology = topologyFromYaml(`
name: batch
services:
  - { name: controller, unit: controller.service, ports: [{ port: 6817, name: rpc }] }
  - { name: worker, unit: worker.service, needs: [controller], checks: [{ id: up, kind: tcp, port: 6818 }] }
`);

/** The worker on node01 times out, and the controller on node02 runs. */
const clusterWithHangingWorker = () => {
  const empty = worldWithNodes(2, undefined, topology);
  const nodes = empty.inventory.nodes.map((node, index) => ({
    ...node,
    address: `10.0.0.${index + 1}`,
    services: [index === 0 ? 'worker' : 'controller'],
  }));
  const inventory = { ...empty.inventory, nodes };
  let world: typeof empty = { ...empty, inventory, targets: expectedTargets(topology, inventory) };
  world = afterPolls(afterPolls(world, 3), 4, (_, atMs) => failingProbe(atMs, 'timeout'));
  for (const { name: node, address, services } of nodes) {
    world = withObservations(world, [
      { kind: 'connection', node, connection: { state: 'up', sinceMs: 0 } },
      { kind: 'processStats', node, response: { processes: [], addresses: [address], unanswered: [] } },
    ]);
    world = withSnapshot(
      world,
      node,
      services.map((name) => makeUnit(name, { invocation: 'a1' })),
    );
  }
  return evaluateWorld(world);
};

/** Returns the ports of node02 that are tried, if every attempt ends with `exitCode`. 124 is a timeout. */
const portsTried = async (exitCode: number) => {
  const run = async (argv: readonly string[]) => {
    const stdout = argv
      .slice(4)
      .map((path) => `${path} ${exitCode}\n`)
      .join('');
    return { ok: true, code: 0, stdout, stderr: '' };
  };
  const collect = collectorOn(diagnosticsCollector, { run, runLine: () => run([]) });
  const diagnostics = await collect({ cluster: clusterWithHangingWorker() });
  return diagnostics?.instances[0]?.tries.filter(({ node }) => node === 'node02').map(({ port }) => port);
};

it('probes only port 22 of the node of a dependency that has no health check, if port 22 is reachable', async () => {
  expect(await portsTried(0)).toEqual([22]);
});

it('the collector probes the port of a dependency that has no health check when port 22 of the same node times out', async () => {
  expect(await portsTried(124)).toEqual([6817, 22]);
});
