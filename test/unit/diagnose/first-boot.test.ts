/** Simulates whole first boots, polled at random intervals. No verdict on the way may be a fault. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { World as Simulation } from '../../../src/demo/sim/world.ts';
import type { JsonScalar } from '../../../src/model/checks/check-kind.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { CheckTarget, ClusterNode } from '../../../src/model/inventory.ts';
import type { Observation, ProbeResult } from '../../../src/model/observation.ts';
import { watchedUnits } from '../../../src/model/topology/graph.ts';
import { parseSnapshot, snapshotCommand } from '../../../src/observe/systemd/snapshot.ts';
import { caseCount, minMatchingCases } from '../../helpers/cases.ts';
import { runScriptOn } from '../demo/shells.ts';
import { simulatedWorld as simulationOf } from '../demo/worlds.ts';
import {
  evaluateWorld,
  failingProbe,
  passingProbe,
  START_MS,
  unhealthyResponse,
  withObservations,
  worldWithNodes,
} from './world.ts';

/** The result of a check against the simulated node. */
const simulatedProbe = (simulation: Simulation, target: CheckTarget, atMs: number): ProbeResult => {
  const { node, service, spec } = target;
  if (simulation.endpoint(node, service).kind !== 'open') return failingProbe(atMs, 'refused');
  if (spec.kind !== 'https' || !spec.json) return passingProbe(target, atMs);
  const { status, body } = simulation.response(node, service, spec);
  const json = JSON.parse(body) as Record<string, JsonScalar>;
  return spec.status.includes(status)
    ? passingProbe(target, atMs, json)
    : unhealthyResponse(atMs, json, status);
};

/** The ssh state of a simulated node, and its systemd snapshot if it is up. */
const observeNode = (simulation: Simulation, node: ClusterNode, atMs: number): Observation[] => {
  const { name } = node;
  if (simulation.node(name)?.power !== 'up') {
    const failure = { kind: 'refused', detail: 'Connection refused', remedy: '' } as const;
    return [{ kind: 'connection', node: name, connection: { state: 'failed', sinceMs: atMs, failure } }];
  }
  const units = watchedUnits(simulation.topology, node);
  const parsed = parseSnapshot(runScriptOn(simulation, name, snapshotCommand(units)).out, units, atMs);
  if (!parsed.ok) throw new Error(parsed.detail);
  return [
    { kind: 'connection', node: name, connection: { state: 'up', sinceMs: atMs } },
    { kind: 'units', node: name, snapshot: parsed.snapshot },
  ];
};

/** The random parameters of one simulated boot. */
type BootRun = {
  readonly seed: number;
  readonly nodes: number;
  readonly speed: number;
  /** World time at which the console starts, ms. */
  readonly fromMs: number;
  /** The pauses between polls, as shares of the longest pause; used in turn. */
  readonly pauses: readonly number[];
};

const STEP_MS = 250;
const SNAPSHOT_MS = 2000;
/** The longest interval between two polls of a failing check. */
const BACKOFF_MS = 15_000;

/** Returns every evaluation of a first boot until the cluster is healthy. */
const evaluationsDuringBoot = ({ seed, nodes, speed, fromMs, pauses }: BootRun): Cluster[] => {
  const simulation = simulationOf('first-boot', { nodes, seed });
  let world = worldWithNodes(nodes);
  const nextPollMs = new Map<string, number>();
  let turn = 0;
  const pause = (longestMs: number): number => {
    turn += 1;
    return 200 + (pauses[turn % pauses.length] ?? 1) * longestMs;
  };
  const isDue = (id: string, atMs: number): boolean => (nextPollMs.get(id) ?? 0) <= atMs;
  const states: Cluster[] = [];
  for (let passedMs = STEP_MS; passedMs < 300_000; passedMs += STEP_MS) {
    const nowMs = START_MS + passedMs;
    simulation.advance(fromMs + passedMs * speed);
    const observations: Observation[] = [];
    for (const node of world.inventory.nodes) {
      if (!isDue(node.name, nowMs)) continue;
      observations.push(...observeNode(simulation, node, nowMs));
      nextPollMs.set(node.name, nowMs + pause(SNAPSHOT_MS));
    }
    for (const target of world.targets) {
      if (!isDue(target.id, nowMs)) continue;
      const result = simulatedProbe(simulation, target, nowMs);
      observations.push({ kind: 'probe', check: target.id, result });
      nextPollMs.set(target.id, nowMs + pause(result.ok ? SNAPSHOT_MS : BACKOFF_MS));
    }
    world = withObservations({ ...world, nowMs }, observations);
    const state = evaluateWorld(world);
    world = { ...world, previous: state };
    states.push(state);
    if (state.verdict === 'ok') return states;
  }
  throw new Error(`never became healthy: ${states.at(-1)?.headline.sentence}`);
};

const bootRuns: fc.Arbitrary<BootRun> = fc.record({
  seed: fc.integer({ min: 1, max: 1000 }),
  nodes: fc.constantFrom(1, 3, 3, 5),
  speed: fc.constantFrom(1, 2, 4, 10),
  fromMs: fc.integer({ min: 0, max: 30_000 }),
  pauses: fc.array(fc.double({ min: 0, max: 1, noNaN: true }), { minLength: 1, maxLength: 40 }),
});

test('a first boot shows nothing as down, blocked or degraded, and the headline reports the progress', async () => {
  let startingCount = 0;
  await fc.assert(
    fc.property(bootRuns, (bootRun) => {
      for (const state of evaluationsDuringBoot(bootRun)) {
        const { counts, headline } = state;
        const headlineText = `${headline.sentence} ${headline.cause ?? ''}`;
        expect(
          { down: counts.down, blocked: counts.blocked, degraded: counts.degraded },
          headlineText,
        ).toEqual({
          down: 0,
          blocked: 0,
          degraded: 0,
        });
        expect(['ok', 'starting', 'late', 'unknown'], headlineText).toContain(state.verdict);
        for (const { quorum } of state.services.values())
          expect(quorum?.status, headlineText).not.toBe('lost');
        if (state.verdict !== 'starting') continue;
        startingCount += 1;
        const isLastInstance = bootRun.nodes === 1 && counts.ok === state.instances.size - 1;
        expect(headline.sentence).toMatch(
          isLastInstance
            ? /^\w+ is starting on node01\.$/u
            : /starting.* \d+ of \d+ instances ready\.$|may be booting/u,
        );
        expect(headline.cause).toMatch(/^(?:\S+ on )?node\d+.* · ./u);
      }
    }),
    // A boot is slow, so the same twenty run each time. Hundreds of others have been run once.
    { numRuns: caseCount(20, 1), seed: 20_261_123 },
  );
  expect(startingCount).toBeGreaterThan(minMatchingCases(100));
});
