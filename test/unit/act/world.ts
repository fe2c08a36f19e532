/** Simulates a small cluster for action tests. The real core applies the observations and evaluates the cluster. */

import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { evaluateCluster } from '../../../src/diagnose/evaluate.ts';
import { applyObservations, emptyFacts } from '../../../src/facts/fold-facts.ts';
import { checkKindOf } from '../../../src/model/checks/kinds.ts';
import type { Cluster, ClusterFacts, EvaluationOptions } from '../../../src/model/cluster.ts';
import type { CheckTarget, InstanceId, Inventory, NodeName } from '../../../src/model/inventory.ts';
import type { Observation, ProbeResult, SshState, UnitFacts } from '../../../src/model/observation.ts';
import { expectedTargets, watchedUnits } from '../../../src/model/topology/graph.ts';

export const topology = builtinTopology();
export const options: EvaluationOptions = {
  fall: 2,
  intervalMs: 2000,
  timeoutMs: 1500,
  firstPollMs: 0,
  certificateWarnMs: 0,
};

/** The shutdown facts of a node on which a shutdown would interrupt nothing but the services. */
export const IDLE_NODE = {
  inhibitors: [],
  packageManagers: [],
  jobs: [],
  unwatched: { running: [], stopped: [] },
  isConsoleHost: false,
} as const;

export const inventoryOf = (nodes: number, services?: readonly string[]): Inventory => ({
  cluster: 'test',
  nodes: Array.from({ length: nodes }, (_, index) => ({
    name: `node0${index + 1}`,
    address: `10.0.0.${index + 1}`,
    ssh: `node0${index + 1}`,
    services: services ?? topology.services.map((service) => service.name),
    ports: new Map(),
    tags: [],
  })),
});

const passingProbe = (
  target: CheckTarget,
  atMs: number,
  clusterSize: number,
  leaders: readonly NodeName[],
  learners: readonly NodeName[],
): ProbeResult => {
  const { spec, node } = target;
  const role = learners.includes(node) ? 'learner' : leaders.includes(node) ? 'leader' : 'follower';
  const memberRole = leaders.length === 0 ? 'candidate' : role;
  const response = checkKindOf(spec).healthyResponse(spec, { memberRole, size: clusterSize });
  return { atMs, phases: { totalMs: 4 }, ok: true, response };
};

const refusedProbe = (atMs: number): ProbeResult => ({
  atMs,
  phases: { totalMs: 1 },
  ok: false,
  failure: { kind: 'refused', detail: 'connect ECONNREFUSED' },
});

const activeUnit = (unit: string, changes: Partial<UnitFacts> = {}): UnitFacts => ({
  unit,
  load: 'loaded',
  active: 'active',
  sub: 'running',
  result: 'success',
  invocation: 'before',
  ...changes,
});

export type World = {
  readonly inventory: Inventory;
  readonly facts: () => ClusterFacts;
  readonly cluster: () => Cluster;
  readonly observe: (observations: readonly Observation[], nowMs: number) => void;
  /** Polls the checks of the instances in `only` (all by default) once. Those in `down` refuse. */
  readonly poll: (nowMs: number, down?: readonly InstanceId[], only?: readonly InstanceId[]) => void;
  /** Sets the members that lead each group from the next poll on. At first, node01 leads. */
  readonly setLeaders: (...nodes: readonly NodeName[]) => void;
  /** Sets the members that have no vote in any group from the next poll on. */
  readonly setLearners: (...nodes: readonly NodeName[]) => void;
  /** Takes one systemd snapshot of a node. Every unit is active unless `changes` says otherwise. */
  readonly snapshotUnits: (
    nowMs: number,
    node: NodeName,
    changes?: Readonly<Record<string, Partial<UnitFacts>>>,
  ) => void;
  /** Increments the soft-reboot counter that later snapshots report. */
  readonly softReboot: () => void;
  readonly setConnection: (nowMs: number, node: NodeName, connection: SshState) => void;
  readonly subscribe: (listener: () => void) => () => void;
  readonly evaluationOptions: () => EvaluationOptions;
  /** Sets the evaluation options from now on. */
  readonly setEvaluationOptions: (evaluationOptions: EvaluationOptions) => void;
};

/** `clusterSize` is the size that Raft members report; by default it is the number of nodes in the inventory. */
export const createWorld = (
  inventory: Inventory,
  startMs: number,
  clusterSize = inventory.nodes.length,
): World => {
  const targets = expectedTargets(topology, inventory);
  const listeners = new Set<() => void>();
  let evaluationOptions = options;
  let softReboots = 0;
  let facts = emptyFacts(targets, inventory.nodes, startMs);
  let cluster = evaluateCluster({ topology, inventory, facts, options, nowMs: startMs });
  let leaders: readonly NodeName[] = ['node01'];
  let learners: readonly NodeName[] = [];
  const applyAndEvaluate = (observations: readonly Observation[], nowMs: number): void => {
    facts = applyObservations(facts, observations);
    cluster = evaluateCluster({
      topology,
      inventory,
      facts,
      options: evaluationOptions,
      nowMs,
      previous: cluster,
    });
    for (const listener of listeners) listener();
  };
  return {
    inventory,
    facts: () => facts,
    cluster: () => cluster,
    observe: applyAndEvaluate,
    poll: (nowMs, down = [], only) => {
      const polledTargets = targets.filter((target) => only === undefined || only.includes(target.instance));
      applyAndEvaluate(
        polledTargets.map((target) => ({
          kind: 'probe',
          check: target.id,
          result: down.includes(target.instance)
            ? refusedProbe(nowMs)
            : passingProbe(target, nowMs, clusterSize, leaders, learners),
        })),
        nowMs,
      );
    },
    setLeaders: (...nodes) => {
      leaders = nodes;
    },
    setLearners: (...nodes) => {
      learners = nodes;
    },
    snapshotUnits: (nowMs, node, changes = {}) => {
      const inventoryNode = inventory.nodes.find((candidate) => candidate.name === node);
      const units = inventoryNode === undefined ? [] : watchedUnits(topology, inventoryNode);
      const snapshot = {
        atMs: nowMs,
        bootId: 'first',
        softReboots,
        units: units.map((unit) => activeUnit(unit, changes[unit])),
      };
      applyAndEvaluate([{ kind: 'units', node, snapshot }], nowMs);
    },
    softReboot: () => {
      softReboots += 1;
    },
    evaluationOptions: () => evaluationOptions,
    setEvaluationOptions: (next) => {
      evaluationOptions = next;
    },
    setConnection: (nowMs, node, connection) =>
      applyAndEvaluate([{ kind: 'connection', node, connection }], nowMs),
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
};

/** Returns a world after two polls, with ssh up on every node. All instances are healthy except those in `down`. */
export const healthyWorld = (
  inventory: Inventory,
  nowMs: number,
  down: readonly InstanceId[] = [],
  clusterSize?: number,
): World => {
  const world = createWorld(inventory, nowMs - 4000, clusterSize);
  for (const node of inventory.nodes)
    world.setConnection(nowMs - 4000, node.name, { state: 'up', sinceMs: nowMs - 4000 });
  world.poll(nowMs - 2000, down);
  world.poll(nowMs, down);
  return world;
};
