/** Generates random clusters for property tests: topologies with any dependencies, also cycles, and any facts. */
import * as fc from 'fast-check';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { emptyFacts } from '../../../src/facts/fold-facts.ts';
import type { CheckTarget, Inventory } from '../../../src/model/inventory.ts';
import type {
  Observation,
  ProbeFailureKind,
  SshFailureKind,
  SshState,
  UnitFacts,
} from '../../../src/model/observation.ts';
import { expectedTargets, watchedUnits } from '../../../src/model/topology/graph.ts';
import type { Service, Topology } from '../../../src/model/topology.ts';
import {
  EVALUATION_OPTIONS,
  failingProbe,
  makeUnit,
  nodeName,
  passingProbe,
  START_MS,
  unhealthyResponse,
  type World,
  withObservations,
} from './world.ts';

const FAILURES: readonly ProbeFailureKind[] = [
  'timeout',
  'refused',
  'unreachable',
  'dns',
  'tls-expired',
  'tls-untrusted',
  'no-tls',
  'ssh',
  'tls-name',
  'status',
  'body',
  'protocol',
  'too-large',
  'new-connections-fail',
];

/** Gives each service up to two random Requires= and Wants= dependencies. */
const withRandomDependencies = (services: readonly Service[]): fc.Arbitrary<Service[]> =>
  fc.tuple(
    ...services.map((service) => {
      const units = services.map((other) => other.unit);
      return fc
        .record({
          requires: fc.subarray(units, { maxLength: Math.min(2, units.length) }),
          wants: fc.subarray(units, { maxLength: Math.min(2, units.length) }),
        })
        .map(
          (dependencies): Service => ({
            ...service,
            ...dependencies,
            after: [...dependencies.requires, ...dependencies.wants],
          }),
        );
    }),
  ) as fc.Arbitrary<Service[]>;

/** The built-in topology, or some of its services with random dependencies. */
const topologies: fc.Arbitrary<Topology> = fc.oneof(
  fc.constant(builtinTopology()),
  fc
    .subarray([...builtinTopology().services], { minLength: 1 })
    .chain(withRandomDependencies)
    .map((services) => ({ ...builtinTopology(), services })),
);

const inventories = (topology: Topology): fc.Arbitrary<Inventory> => {
  const names = topology.services.map((service) => service.name);
  const placed = fc.oneof(
    { weight: 3, arbitrary: fc.constant(names) },
    { weight: 1, arbitrary: fc.subarray(names) },
  );
  return fc.array(placed, { minLength: 1, maxLength: 5 }).map((nodes) => ({
    cluster: 'any',
    nodes: nodes.map((services, index) => ({
      name: nodeName(index + 1),
      address: `10.0.0.${index + 1}`,
      services,
      ports: new Map(),
      tags: [],
    })),
  }));
};

type ResultFactory = (target: CheckTarget, atMs: number) => ReturnType<typeof passingProbe>;

const raft = fc.constantFrom('leader', 'follower', 'candidate', 'learner', undefined);
const resultFactories: fc.Arbitrary<ResultFactory> = fc.oneof(
  { weight: 4, arbitrary: fc.constant<ResultFactory>((target, atMs) => passingProbe(target, atMs)) },
  {
    weight: 3,
    arbitrary: fc.constantFrom(...FAILURES).map(
      (kind): ResultFactory =>
        (_target, atMs) =>
          failingProbe(atMs, kind),
    ),
  },
  {
    weight: 3,
    arbitrary: fc
      .record({
        status: fc.constantFrom('healthy', 'degraded', undefined),
        raft,
        chainfire: fc.constantFrom('connected', 'disconnected', undefined),
        database: fc.constantFrom('connected', 'disconnected', undefined),
        cluster_size: fc.constantFrom(1, 3, undefined),
      })
      .map(
        (body): ResultFactory =>
          (target, atMs) =>
            passingProbe(target, atMs, body),
      ),
  },
  {
    weight: 1,
    arbitrary: fc.constant<ResultFactory>((_target, atMs) =>
      unhealthyResponse(atMs, { status: 'degraded', raft: 'candidate' }),
    ),
  },
);

/** Node clock times, ms: around the snapshots, which begin at 1,002,000, or well before them. */
const nodeTimes = fc.oneof(
  fc.integer({ min: 900_000, max: 1_000_000 }),
  fc.integer({ min: 990_000, max: 1_008_000 }),
);

const units: fc.Arbitrary<Partial<UnitFacts>> = fc.record(
  {
    active: fc.constantFrom(
      'active',
      'active',
      'inactive',
      'inactive',
      'failed',
      'activating',
      'deactivating',
      'reloading',
      'odd',
    ),
    sub: fc.constantFrom('running', 'dead', 'start', 'start-pre', 'auto-restart', 'failed'),
    load: fc.constantFrom('loaded', 'loaded', 'not-found', 'masked'),
    result: fc.constantFrom('success', 'exit-code', 'signal', 'timeout'),
    exitCode: fc.integer({ min: 0, max: 20 }),
    restarts: fc.integer({ min: 0, max: 6 }),
    job: fc.constantFrom(0, 71),
    unitFile: fc.constantFrom('enabled', 'enabled', 'disabled'),
    needsReload: fc.boolean(),
    inactiveExitMs: nodeTimes,
    activeEnterMs: nodeTimes,
    activeExitMs: nodeTimes,
    inactiveEnterMs: nodeTimes,
  },
  { requiredKeys: ['active', 'sub', 'load', 'result'] },
);

const failedConnection = (kind: SshFailureKind): SshState => ({
  state: 'failed',
  sinceMs: START_MS,
  failure: { kind, detail: kind, remedy: '' },
});

const connections: fc.Arbitrary<SshState> = fc.constantFrom<SshState>(
  { state: 'none' },
  { state: 'connecting', sinceMs: START_MS },
  { state: 'up', sinceMs: START_MS },
  failedConnection('refused'),
  failedConnection('auth'),
);

/** Polls of some targets, snapshots of some nodes and states of some ssh connections, all at `atMs`. */
const batchAt = (
  world: Pick<World, 'targets' | 'inventory' | 'topology'>,
  atMs: number,
): fc.Arbitrary<Observation[]> => {
  const probes = world.targets.map((target) =>
    fc
      .option(resultFactories, { nil: undefined, freq: 6 })
      .map((makeResult): Observation[] =>
        makeResult === undefined
          ? []
          : [{ kind: 'probe', check: target.id, result: makeResult(target, atMs) }],
      ),
  );
  const polls = world.inventory.nodes.map((node) => {
    const names = watchedUnits(world.topology, node);
    const facts = fc.array(units, { minLength: names.length, maxLength: names.length });
    const systemState = fc.constantFrom('starting', 'running', 'degraded', 'running');
    return fc
      .option(fc.tuple(facts, systemState), { nil: undefined, freq: 2 })
      .map((nodeState): Observation[] => {
        if (nodeState === undefined) return [];
        const [unitStates, state] = nodeState;
        const found = names.map((name, index) => makeUnit(name, unitStates[index]));
        const monotonicMs = 1_000_000 + atMs - START_MS;
        return [
          {
            kind: 'units',
            node: node.name,
            snapshot: { atMs, monotonicMs, systemState: state, units: found },
          },
        ];
      });
  });
  const connectionStates = world.inventory.nodes.map((node) =>
    fc
      .option(connections, { nil: undefined, freq: 2 })
      .map((connection): Observation[] =>
        connection === undefined ? [] : [{ kind: 'connection', node: node.name, connection }],
      ),
  );
  return fc
    .tuple(fc.tuple(...connectionStates), fc.tuple(...probes), fc.tuple(...polls))
    .map(([connectionEvents, probeEvents, snapshotEvents]) =>
      [...connectionEvents, ...probeEvents, ...snapshotEvents].flat(),
    );
};

/** Turns the checks of unreachable nodes into timeouts, and drops their snapshots, logs and other data. */
const withUnreachableNodes = (
  batch: readonly Observation[],
  atMs: number,
  unreachable: ReadonlySet<string>,
): readonly Observation[] =>
  batch.flatMap((one): Observation[] => {
    switch (one.kind) {
      case 'probe': {
        const node = one.check.slice(one.check.indexOf('@') + 1, one.check.indexOf('#'));
        return [unreachable.has(node) ? { ...one, result: failingProbe(atMs, 'timeout') } : one];
      }
      case 'connection':
      case 'feed':
        return [one];
      default:
        return unreachable.has(one.node) ? [] : [one];
    }
  });

/** A cluster and rounds of random facts, two seconds apart. The first round is 2 s after `world.nowMs`. */
export type History = { readonly world: World; readonly batches: readonly (readonly Observation[])[] };

export const arbitraryHistories: fc.Arbitrary<History> = topologies
  .chain((topology) => fc.tuple(fc.constant(topology), inventories(topology)))
  .chain(([topology, inventory]) => {
    const targets = expectedTargets(topology, inventory);
    const facts = emptyFacts(targets, inventory.nodes, START_MS);
    const world: World = {
      topology,
      inventory,
      targets,
      facts,
      nowMs: START_MS,
      previous: undefined,
      options: EVALUATION_OPTIONS,
    };
    const times = [2000, 4000, 6000, 8000].map((after) => START_MS + after);
    const batches = fc.tuple(...times.map((atMs) => batchAt(world, atMs)));
    // The round from which a node is unreachable; round 9 is never reached.
    const unreachableFromRound = fc.array(fc.option(fc.integer({ min: 0, max: 3 }), { nil: 9, freq: 3 }), {
      minLength: inventory.nodes.length,
      maxLength: inventory.nodes.length,
    });
    return fc.record({ batches, unreachableFromRound }).map(({ batches: list, unreachableFromRound }) => ({
      world,
      batches: list.map((batch, round) => {
        const unreachable = new Set(
          inventory.nodes
            .filter((_, index) => (unreachableFromRound[index] ?? 9) <= round)
            .map((node) => node.name),
        );
        return withUnreachableNodes(batch, times[round] ?? START_MS, unreachable);
      }),
    }));
  });

/** Replays a history: adds each batch to the facts and evaluates the result with `evaluate`. */
export const replayHistory = (
  { world, batches }: History,
  evaluate: (world: World) => NonNullable<World['previous']>,
): World[] => {
  const states: World[] = [];
  let current = world;
  for (const batch of batches) {
    const next = withObservations({ ...current, nowMs: current.nowMs + 2000 }, batch);
    states.push(next);
    current = { ...next, previous: evaluate(next) };
  }
  return states;
};
