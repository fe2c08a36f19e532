/**
 * Evaluates the health of every instance (one service on one node), service and node from their checks and from
 * systemd. An instance is evaluated on its own facts first, then within its group and against its dependencies. A
 * service is evaluated from its instances, and a node from what runs on it. This is the first stage of the diagnosis.
 * Pure.
 */

import type { ClusterHealth, InstanceState, LevelState, NodeState, ServiceState } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { InstanceMemory } from '../model/memory-schema.ts';
import { reuseEqualEntries, reuseIfEqual } from '../model/structural-sharing.ts';
import { type Placement, placementsOf } from '../model/topology/placements.ts';
import type { ServiceName, Topology } from '../model/topology.ts';
import type { EvaluatedInstance } from './health/evaluate-instance.ts';
import { evaluateInstance } from './health/evaluate-instance.ts';
import { evaluateServices } from './health/evaluate-services.ts';
import type { EvaluationInput, NodeContext } from './health/evaluation-input.ts';
import type { Membership } from './health/membership.ts';
import { evaluateNode, nodeContextEvaluator } from './health/node-verdict.ts';
import { isLagging } from './health/outdated-responses.ts';
import { countVerdicts, worst } from './health/rollup.ts';
import { cacheFor, validUntilMs } from './health/verdict-cache.ts';
import { evaluateCapabilities } from './impact/capabilities.ts';

/** When the instance went down. A start attempt does not reset this time, so that a crash loop is one outage. */
const downSince = (
  { verdict }: EvaluatedInstance,
  previousState: InstanceMemory | undefined,
  nowMs: number,
): number | undefined => {
  if (verdict === 'down') return previousState?.downSinceMs ?? nowMs;
  return verdict === 'starting' || verdict === 'late' ? previousState?.downSinceMs : undefined;
};

/** The one explanation that is published: a failing dependency, a stop together with one, or a missing boot step. */
const explanationOf = ({
  blockedBy,
  stoppedWith,
  missingStep,
}: EvaluatedInstance): Pick<InstanceState, 'blockedBy' | 'stoppedWith' | 'missingStep'> => {
  if (blockedBy) return { blockedBy };
  if (stoppedWith) return { stoppedWith };
  return missingStep === undefined ? {} : { missingStep };
};

/** Converts an evaluated instance to its published state. */
const toState = (
  instance: EvaluatedInstance & Membership,
  { previous, nowMs }: EvaluationInput,
): InstanceState => {
  const previousState = previous?.instances.get(instance.id);
  // The fields that only the evaluation uses are left out: some of them change at every poll.
  const {
    disconnectedServices,
    roleSeenMs,
    mayBeSteppingDown,
    mayLackVote,
    isUnlisted,
    upMs,
    unreachable,
    overdue,
    ...state
  } = instance;
  const { blockedBy, stoppedWith, missingStep, ...publicFields } = state;
  const hasSameVerdict = previousState?.verdict === instance.verdict;
  const downSinceMs = downSince(instance, previousState, nowMs);
  return {
    ...publicFields,
    ...explanationOf(instance),
    sinceMs: hasSameVerdict ? previousState.sinceMs : nowMs,
    ...(downSinceMs !== undefined && { downSinceMs }),
  };
};

/** A level is a layer of the topology, such as storage. Its verdict is the worst among its services. */
const evaluateLevels = (
  topology: Topology,
  states: ReadonlyMap<ServiceName, ServiceState>,
): readonly LevelState[] =>
  topology.levels.map((level) => {
    const services = topology.services.filter((service) => service.level === level.number);
    // A service that runs on no node does not affect the verdict.
    const deployed = services
      .flatMap(({ name }) => states.get(name) ?? [])
      .filter(({ instances }) => instances.length > 0);
    return {
      number: level.number,
      title: level.title,
      verdict: worst(deployed.map(({ verdict }) => verdict)),
      services: services.map((service) => service.name),
    };
  });

/** The age of the oldest answer that is outdated because this process lags behind its polls, ms; usually undefined. */
const oldestStaleMs = (
  instances: readonly InstanceState[],
  { options }: EvaluationInput,
): number | undefined => {
  const stale = isLagging(options) ? instances.filter(({ reason }) => reason?.kind === 'stale') : [];
  return stale.length === 0 ? undefined : stale.reduce((maxMs, { ageMs = 0 }) => Math.max(maxMs, ageMs), 0);
};

/** Evaluates one instance on its own facts, and says until when the result may be cached. */
const evaluateStandalone = (placement: Placement, nodeContext: NodeContext, input: EvaluationInput) => {
  const { facts, options, nowMs, previous } = input;
  const { id, checks: checkIds, service, node } = placement;
  const instance = evaluateInstance({
    id,
    checkIds,
    service,
    node,
    nodeContext,
    checks: facts.checks,
    snapshot: facts.units.get(node),
    clock: facts.clocks.get(node) ?? [],
    options,
    nowMs,
    previous: previous?.instances.get(id),
  });
  return { instance, untilMs: validUntilMs(instance, placement, input) };
};

const nodeStateOf = (
  name: NodeName,
  instances: readonly InstanceState[],
  context: NodeContext,
  { facts, previous, nowMs }: EvaluationInput,
): NodeState => {
  const evaluated = evaluateNode(instances, context);
  const previousState = previous?.nodes.get(name);
  const sinceMs = previousState?.verdict === evaluated.verdict ? previousState.sinceMs : nowMs;
  const { wokeMs, refusingSinceMs } = context;
  const connection = facts.connections.get(name) ?? { state: 'none' };
  return { name, ...evaluated, wokeMs, refusingSinceMs, sinceMs, connection };
};

/** The age of the newest check result or systemd snapshot, ms; undefined before the first one. */
const newestObservationAgeMs = ({ facts, nowMs }: EvaluationInput): number | undefined => {
  const observations = [
    ...[...facts.checks.values()].flatMap(({ last }) => last ?? []),
    ...facts.units.values(),
  ];
  const newestMs = observations.reduce((maxMs, { atMs }) => Math.max(maxMs, atMs), -Infinity);
  return observations.length === 0 ? undefined : Math.max(0, nowMs - newestMs);
};

/** The health as of `nowMs`. Never throws. Parts that equal those of the previous state are the same objects. */
export const assessHealth = (input: EvaluationInput): ClusterHealth => {
  const { topology, inventory, facts, nowMs, options } = input;
  const placements = placementsOf(topology, inventory);
  const cache = cacheFor(input, placements);
  const { previous } = cache;
  const evaluateContext = nodeContextEvaluator(input, placements);
  const contexts = inventory.nodes.map((node, index) =>
    cache.context(node.name, index, () => evaluateContext(node, index)),
  );
  // Every node has a context.
  const contextAt = (nodeIndex: number) => contexts[nodeIndex] as NodeContext;
  const standalone = placements.all.map(
    (placement) =>
      cache.standalone(placement, contextAt(placement.nodeIndex)) ??
      evaluateStandalone(placement, contextAt(placement.nodeIndex), input),
  );

  const evaluatedServices = evaluateServices(
    input,
    placements,
    contexts,
    standalone.map(({ instance }) => instance),
  );
  const members = evaluatedServices.flatMap((result) => result.members);
  const instances = members.map(
    (member, index) =>
      cache.instance(member, index) ??
      reuseIfEqual(previous?.instances.get(member.id), toState(member, input)),
  );
  const instancesById = cache.instancesById(instances);

  const nodeStates = inventory.nodes.map(({ name }, nodeIndex): NodeState => {
    const context = contextAt(nodeIndex);
    const cached = cache.node(name, nodeIndex, context, instances);
    if (cached !== undefined) return cached;
    const nodeInstances = (placements.byNode[nodeIndex] ?? []).flatMap(({ index }) => instances[index] ?? []);
    return nodeStateOf(name, nodeInstances, context, input);
  });
  const nodes = reuseEqualEntries(previous?.nodes, new Map(nodeStates.map((state) => [state.name, state])));
  const services = reuseEqualEntries(
    previous?.services,
    new Map(evaluatedServices.map(({ state }) => [state.name, state])),
  );
  const capabilities = evaluateCapabilities({ topology, services, instances: instancesById, nodes });

  const health: ClusterHealth = {
    topology,
    inventory,
    facts,
    options,
    atMs: nowMs,
    levels: reuseIfEqual(previous?.levels, evaluateLevels(topology, services)),
    services,
    instances: instancesById,
    nodes,
    capabilities: reuseIfEqual(previous?.capabilities, capabilities),
    counts: reuseIfEqual(previous?.counts, countVerdicts(instances)),
    dataAgeMs: newestObservationAgeMs(input),
    oldestOutdatedAgeMs: oldestStaleMs(instances, input),
    insecure: instances.some((instance) => instance.insecure),
  };
  cache.keep(health, { contexts, standalone, members, instances });
  return health;
};
