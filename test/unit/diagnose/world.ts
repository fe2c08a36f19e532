/**
 * Builds a "world" for tests of the diagnosis: a topology, its nodes, the facts observed so far and a clock. Each
 * helper returns a new world, which can be evaluated at any point.
 */

import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { evaluateCluster } from '../../../src/diagnose/evaluate.ts';
import { applyObservations, emptyFacts } from '../../../src/facts/fold-facts.ts';
import type { JsonScalar } from '../../../src/model/checks/check-kind.ts';
import { checkKindOf } from '../../../src/model/checks/kinds.ts';
import type { Cluster, ClusterFacts, EvaluationOptions, InstanceState } from '../../../src/model/cluster.ts';
import type { CheckTarget, InstanceId, Inventory } from '../../../src/model/inventory.ts';
import type {
  Observation,
  ProbeFailureKind,
  ProbeResult,
  UnitFacts,
} from '../../../src/model/observation.ts';
import { expectedTargets } from '../../../src/model/topology/graph.ts';
import type { Topology } from '../../../src/model/topology.ts';

export const START_MS = 1_765_400_000_000;
/** The monotonic clock of a node in its snapshot, unless a test gives another. Unit timestamps use this clock. */
export const NODE_CLOCK_MS = 1_000_000;

export const EVALUATION_OPTIONS: EvaluationOptions = {
  fall: 2,
  intervalMs: 2000,
  timeoutMs: 1500,
  firstPollMs: 10_000,
  certificateWarnMs: 14 * 24 * 3600 * 1000,
};

export const nodeName = (index: number): string => `node${String(index).padStart(2, '0')}`;

const inventoryOf = (count: number, services?: readonly string[]): Inventory => ({
  cluster: 'test',
  nodes: Array.from({ length: count }, (_, index) => ({
    name: nodeName(index + 1),
    address: `10.0.0.${index + 1}`,
    ssh: nodeName(index + 1),
    services: services ?? builtinTopology().services.map((service) => service.name),
    ports: new Map(),
    tags: [],
  })),
});

type JsonBody = Readonly<Record<string, JsonScalar>>;

const timing = (atMs: number, totalMs: number) => ({ atMs, phases: { totalMs } });

/** A healthy answer to this check, with node01 as the leader; `body` overrides fields, `undefined` removes one. */
export const passingProbe = (
  target: CheckTarget,
  atMs: number,
  body: Readonly<Record<string, JsonScalar | undefined>> = {},
  totalMs = 4,
): ProbeResult => {
  const { spec, node } = target;
  const memberRole = node === nodeName(1) ? 'leader' : 'follower';
  const response = checkKindOf(spec).healthyResponse(spec, { memberRole, size: 3 });
  const success = { ...timing(atMs, totalMs), ok: true } as const;
  if (response.kind !== 'http' || response.json === undefined) return { ...success, response };
  const merged = Object.entries({ ...response.json, ...body });
  const json = Object.fromEntries(
    merged.filter((entry): entry is [string, JsonScalar] => entry[1] !== undefined),
  );
  return { ...success, response: { ...response, body: JSON.stringify(json), json } };
};

/** A 503 whose body says why. */
export const unhealthyResponse = (atMs: number, json: JsonBody, status = 503): ProbeResult => ({
  ...timing(atMs, 4),
  ok: false,
  failure: { kind: 'status', detail: `${status} Service Unavailable` },
  response: { kind: 'http', status, body: JSON.stringify(json), json },
});

export const failingProbe = (atMs: number, kind: ProbeFailureKind, detail = kind as string): ProbeResult => ({
  ...timing(atMs, kind === 'timeout' ? 1500 : 1),
  ok: false,
  failure: { kind, detail },
});

/** The facts of a unit that is running, unless `facts` says otherwise. */
export const makeUnit = (name: string, facts: Partial<UnitFacts> = {}): UnitFacts => ({
  unit: name.includes('.') ? name : `${name}.service`,
  load: 'loaded',
  active: 'active',
  sub: 'running',
  result: 'success',
  ...facts,
});

/** Times of a unit that became active `upMs` before a snapshot at `NODE_CLOCK_MS`, after starting for `startedMs`. */
export const activeFor = (
  upMs: number,
  startedMs = 0,
  facts: Partial<UnitFacts> = {},
): Partial<UnitFacts> => ({
  activeEnterMs: NODE_CLOCK_MS - upMs,
  inactiveExitMs: NODE_CLOCK_MS - upMs - startedMs,
  ...facts,
});

/** Decides the result of a check in a poll. Returning undefined lets the check pass. */
export type CheckResponder = (target: CheckTarget, atMs: number) => ProbeResult | undefined;

/** The facts gathered so far, with everything else that an evaluation needs. */
export type World = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly targets: readonly CheckTarget[];
  readonly facts: ClusterFacts;
  readonly nowMs: number;
  readonly previous: Cluster | undefined;
  readonly options: EvaluationOptions;
};

/** A world without facts, with the nodes node01, node02 and so on. By default, each runs all built-in services. */
export const worldWithNodes = (
  nodes = 3,
  services?: readonly string[],
  topology: Topology = builtinTopology(),
): World => {
  const inventory = inventoryOf(nodes, services ?? topology.services.map((service) => service.name));
  const targets = expectedTargets(topology, inventory);
  const facts = emptyFacts(targets, inventory.nodes, START_MS);
  return {
    topology,
    inventory,
    targets,
    facts,
    nowMs: START_MS,
    previous: undefined,
    options: EVALUATION_OPTIONS,
  };
};

/** A world without facts in which each node runs all services of this topology. */
export const worldWithTopology = (topology: Topology, { nodes }: { readonly nodes: number }): World =>
  worldWithNodes(nodes, undefined, topology);

/** Evaluates the facts at the world's current time. */
export const evaluateWorld = (world: World): Cluster =>
  evaluateCluster({
    topology: world.topology,
    inventory: world.inventory,
    facts: world.facts,
    options: world.options,
    nowMs: world.nowMs,
    previous: world.previous,
  });

export const withObservations = (world: World, observations: readonly Observation[]): World => ({
  ...world,
  facts: applyObservations(world.facts, observations),
});

/** Lets time pass, then runs every check once. `responder` gives the results; undefined means a healthy answer. */
export const afterPoll = (
  world: World,
  responder: CheckResponder = () => undefined,
  afterMs = 2000,
): World => {
  const nowMs = world.nowMs + afterMs;
  const observations = world.targets.map(
    (target): Observation => ({
      kind: 'probe',
      check: target.id,
      result: responder(target, nowMs) ?? passingProbe(target, nowMs),
    }),
  );
  const next = withObservations({ ...world, nowMs }, observations);
  return { ...next, previous: evaluateWorld(next) };
};

/** Polls all checks `count` times, 2 s apart. */
export const afterPolls = (world: World, count: number, responder?: CheckResponder): World =>
  Array.from({ length: count }).reduce<World>((state) => afterPoll(state, responder), world);

/** Adds a systemd snapshot of a node, taken now; `monotonicMs` is the node's clock. */
export const withSnapshot = (
  world: World,
  node: string,
  units: readonly UnitFacts[],
  monotonicMs = NODE_CLOCK_MS,
): World =>
  withObservations(world, [{ kind: 'units', node, snapshot: { atMs: world.nowMs, monotonicMs, units } }]);

export const advanceClock = (world: World, ms: number): World => ({ ...world, nowMs: world.nowMs + ms });

/** The evaluated state of an instance; throws when there is none. */
export const instanceStateIn = (world: World, id: InstanceId): InstanceState => {
  const found = evaluateWorld(world).instances.get(id);
  if (found === undefined) throw new Error(`no ${id}`);
  return found;
};

/** These instances refuse connections. */
export const refuseConnections =
  (...ids: readonly string[]): CheckResponder =>
  (target, atMs) =>
    ids.includes(target.instance) ? failingProbe(atMs, 'refused') : undefined;
