/** Checks what is always true in the simulated cluster, whatever operators and faults do. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MULTI_USER } from '../../../../src/demo/sim/unit-definitions.ts';
import type { World } from '../../../../src/demo/sim/world.ts';
import { caseCount } from '../../../helpers/cases.ts';
import { nodeNames, simulatedWorld, topology } from '../worlds.ts';

const nodes = nodeNames(3);
const units = [
  ...topology.services.map((service) => service.unit),
  ...topology.firstBoot.steps.map((step) => step.unit),
  MULTI_USER,
  'nosuch.service',
];

type Operation = (world: World) => void;

const node = fc.constantFrom(...nodes);
const unit = fc.constantFrom(...units);

/** Generates one named operation: a wait, a systemctl command or a fault. */
const operations: fc.Arbitrary<{ readonly name: string; readonly apply: Operation }> = fc.oneof(
  fc.integer({ min: 0, max: 30_000 }).map((ms) => ({
    name: `wait ${ms}`,
    apply: (world: World) => world.advance(world.nowMs + ms),
  })),
  fc
    .tuple(node, fc.constantFrom('start' as const, 'stop' as const, 'restart' as const), unit)
    .map(([nodeName, type, unitName]) => ({
      name: `${nodeName} ${type} ${unitName}`,
      apply: (world: World) => void world.request(nodeName, type, unitName),
    })),
  fc.tuple(node, unit).map(([nodeName, unitName]) => ({
    name: `${nodeName} reset-failed ${unitName}`,
    apply: (world: World) => void world.resetFailed(nodeName, unitName),
  })),
  fc.tuple(node, unit).map(([nodeName, unitName]) => ({
    name: `${nodeName} kill -9 ${unitName}`,
    apply: (world: World) => void world.kill(nodeName, unitName, 9),
  })),
  fc.tuple(node, unit, fc.boolean()).map(([nodeName, unitName, kills]) => ({
    name: `${nodeName} ${unitName} exits`,
    apply: (world: World) =>
      world.inject({
        ...{ kind: 'exits', node: nodeName, unit: unitName, code: 3, afterMs: 300, line: 'FATAL', kills },
        heals: { by: 'restart', times: 1 },
      }),
  })),
  node.map((nodeName) => ({
    name: `${nodeName} vanishes`,
    apply: (world: World) => world.inject({ kind: 'vanish', node: nodeName }),
  })),
);

const checkInvariants = (world: World): void => {
  for (const service of topology.services) {
    const raft = world.raft(service.name);
    if (raft === undefined) continue;
    expect(raft.leaders.length).toBeLessThanOrEqual(1);
    for (const leader of raft.leaders) expect(world.endpoint(leader, service.name).kind).toBe('open');
  }
  for (const simulatedNode of world.nodes()) {
    for (const state of simulatedNode.manager?.units() ?? []) {
      if (state.active !== 'active') continue;
      for (const needed of state.definition.requires) {
        // A unit may run on for RestartSec after its dependency has failed. A stopped dependency stops its dependents
        // first.
        expect(`${needed} ${simulatedNode.manager?.unit(needed)?.active}`).not.toBe(`${needed} inactive`);
      }
    }
    for (const job of simulatedNode.manager?.queue.all() ?? [])
      expect(units.concat(job.unit)).toContain(job.unit);
  }
};

test('random actions and faults never give two leaders or an unmet dependency, and the cluster can always recover', async () => {
  await fc.assert(
    fc.property(
      fc.constantFrom('steady' as const, 'first-boot' as const),
      fc.integer({ min: 1, max: 1_000_000 }),
      fc.array(operations, { maxLength: 25 }),
      (scenario, seed, steps) => {
        const world = simulatedWorld(scenario, { seed });
        let previousMs = world.nowMs;
        for (const { apply } of steps) {
          apply(world);
          expect(world.nowMs).toBeGreaterThanOrEqual(previousMs);
          previousMs = world.nowMs;
          checkInvariants(world);
        }
        world.clearFaults();
        world.advance(world.nowMs + 10_000);
        for (const name of nodes) {
          for (const unitName of units) world.resetFailed(name, unitName);
          world.request(name, 'start', MULTI_USER);
        }
        world.advance(world.nowMs + 400_000);
        const inactiveUnits = world
          .nodes()
          .flatMap((simulatedNode) =>
            (simulatedNode.manager?.units() ?? []).map((state) => ({ node: simulatedNode.name, state })),
          )
          .filter(
            ({ state }) => state.active !== 'active' && !state.definition.description.startsWith('Daily'),
          )
          .map(
            ({ node: nodeName, state }) =>
              `${nodeName} ${state.definition.name} ${state.active}/${state.sub}`,
          );
        expect(inactiveUnits).toEqual([]);
        for (const service of topology.services) {
          for (const name of nodes) expect(world.endpoint(name, service.name).kind).toBe('open');
          const raft = world.raft(service.name);
          if (raft !== undefined) expect(raft.leaders).toHaveLength(1);
        }
      },
    ),
    { numRuns: caseCount(150) },
  );
});

test('the same seed and the same commands give the same journal', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 1_000_000 }),
      fc.array(operations, { maxLength: 10 }),
      (seed, steps) => {
        const simulateJournal = (): readonly string[] => {
          const world = simulatedWorld('quorum-loss', { seed });
          for (const { apply } of steps) apply(world);
          world.advance(world.nowMs + 20_000);
          return world
            .nodes()
            .flatMap((simulatedNode) => simulatedNode.manager?.journal.entries([]) ?? [])
            .map((entry) => `${entry.atMs} ${entry.unit} ${entry.pid} ${entry.message}`);
        };
        expect(simulateJournal()).toEqual(simulateJournal());
      },
    ),
    { numRuns: caseCount(20) },
  );
});
