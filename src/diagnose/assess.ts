/**
 * Evaluates the health of every instance (one service on one node), service and node from their checks and from
 * systemd. An instance is evaluated on its own facts first, then within its group and against its dependencies. A
 * service is evaluated from its instances, and a node from what runs on it. This is the first stage of the diagnosis.
 * Pure.
 */
import type { ClusterHealth, InstanceState, LevelState, NodeState, ServiceState } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { share, shareMap } from '../model/share.ts';
import { type Placement, placesOf } from '../model/topology/placements.ts';
import type { ServiceName, Topology } from '../model/topology.ts';
import type { JudgeInput, NodeContext } from './health/judge-input.ts';
import type { JudgedInstance } from './health/judge-instance.ts';
import { judgeInstanceUnits } from './health/judge-instance.ts';
import { judgeServices } from './health/judge-services.ts';
import { contextJudge, judgeNode } from './health/node-verdict.ts';
import { isLagging } from './health/old-answers.ts';
import { countVerdicts, worst } from './health/rollup.ts';
import { cacheFor, validUntilMs } from './health/verdict-cache.ts';
import { judgeCapabilities } from './impact/capabilities.ts';

/** When the instance went down. A start attempt does not reset this time, so that a crash loop is one outage. */
const downSince = (
  { verdict }: JudgedInstance,
  previousState: InstanceState | undefined,
  nowMs: number,
): number | undefined => {
  if (verdict === 'down') return previousState?.downSinceMs ?? nowMs;
  return verdict === 'starting' || verdict === 'late' ? previousState?.downSinceMs : undefined;
};

/** The one explanation that is published: a failing dependency, a stop together with one, or a missing boot step. */
const explanationOf = ({
  blockedBy,
  left,
  unmet,
}: JudgedInstance): Pick<InstanceState, 'blockedBy' | 'left' | 'unmet'> => {
  if (blockedBy) return { blockedBy };
  if (left) return { left };
  return unmet === undefined ? {} : { unmet };
};

/** Converts an evaluated instance to its published state. Returns the previous object if nothing has changed. */
const toState = (instance: JudgedInstance, { previous, nowMs }: JudgeInput): InstanceState => {
  const previousState = previous?.instances.get(instance.id);
  // The fields that only the evaluation uses are left out: some of them change at every poll.
  const {
    mayBeSymptom,
    hasTimeToStart,
    brokenLinks,
    raftSeenMs,
    mayBeSteppingDown,
    upMs,
    unreachable,
    overdue,
    ...state
  } = instance;
  const { blockedBy, left, unmet, ...publicFields } = state;
  const hasSameVerdict = previousState?.verdict === instance.verdict;
  const downSinceMs = downSince(instance, previousState, nowMs);
  return share(previousState, {
    ...publicFields,
    ...explanationOf(instance),
    sinceMs: hasSameVerdict ? previousState.sinceMs : nowMs,
    ...(downSinceMs !== undefined && { downSinceMs }),
  });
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
const oldestStaleMs = (instances: readonly InstanceState[], { options }: JudgeInput): number | undefined => {
  const stale = isLagging(options) ? instances.filter(({ reason }) => reason?.kind === 'stale') : [];
  return stale.length === 0 ? undefined : stale.reduce((maxMs, { ageMs = 0 }) => Math.max(maxMs, ageMs), 0);
};

/** Evaluates one instance on its own facts, and says until when the result may be cached. */
const evaluateStandalone = (placement: Placement, nodeContext: NodeContext, input: JudgeInput) => {
  const { facts, options, nowMs, previous } = input;
  const { id, checks: checkIds, service, node } = placement;
  const instance = judgeInstanceUnits({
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
    before: previous?.instances.get(id),
  });
  return { instance, untilMs: validUntilMs(instance, placement, input) };
};

const nodeStateOf = (
  name: NodeName,
  instances: readonly InstanceState[],
  context: NodeContext,
  { facts, previous, nowMs }: JudgeInput,
): NodeState => {
  const evaluated = judgeNode(instances, context);
  const previousState = previous?.nodes.get(name);
  const sinceMs = previousState?.verdict === evaluated.verdict ? previousState.sinceMs : nowMs;
  const { wokeMs, refusingSinceMs } = context;
  const connection = facts.links.get(name) ?? { state: 'none' };
  return { name, ...evaluated, wokeMs, refusingSinceMs, sinceMs, link: connection };
};

/** The age of the newest check result or systemd snapshot, ms; undefined before the first one. */
const newestObservationAgeMs = ({ facts, nowMs }: JudgeInput): number | undefined => {
  const observations = [
    ...[...facts.checks.values()].flatMap(({ last }) => last ?? []),
    ...facts.units.values(),
  ];
  const newestMs = observations.reduce((maxMs, { atMs }) => Math.max(maxMs, atMs), -Infinity);
  return observations.length === 0 ? undefined : Math.max(0, nowMs - newestMs);
};

/** The health as of `nowMs`. Never throws. Parts that equal those of the previous state are the same objects. */
export const assessHealth = (input: JudgeInput): ClusterHealth => {
  const { topology, inventory, facts, nowMs, previous, options } = input;
  const placements = placesOf(topology, inventory);
  const cache = cacheFor(input, placements);
  const evaluateContext = contextJudge(input, placements);
  const contexts = inventory.nodes.map((node, index) =>
    cache.context(node.name, index, () => evaluateContext(node, index)),
  );
  // Every node has a context.
  const contextAt = (nodeIndex: number) => contexts[nodeIndex] as NodeContext;
  const standalone = placements.all.map(
    (placement) =>
      cache.standalone(placement, contextAt(placement.at)) ??
      evaluateStandalone(placement, contextAt(placement.at), input),
  );

  const evaluatedServices = judgeServices(
    input,
    placements,
    contexts,
    standalone.map(({ instance }) => instance),
  );
  const members = evaluatedServices.flatMap((result) => result.members);
  const instances = members.map((member, index) => cache.instance(member, index) ?? toState(member, input));
  const instancesById = cache.instancesById(instances);

  const nodeStates = inventory.nodes.map(({ name }, nodeIndex): NodeState => {
    const context = contextAt(nodeIndex);
    const cached = cache.node(name, nodeIndex, context, instances);
    if (cached !== undefined) return cached;
    const nodeInstances = (placements.byNode[nodeIndex] ?? []).flatMap(({ index }) => instances[index] ?? []);
    return nodeStateOf(name, nodeInstances, context, input);
  });
  const nodes = shareMap(previous?.nodes, new Map(nodeStates.map((state) => [state.name, state])));
  const services = shareMap(
    previous?.services,
    new Map(evaluatedServices.map(({ state }) => [state.name, state])),
  );
  const capabilities = judgeCapabilities({ topology, services, instances: instancesById, nodes });

  const health: ClusterHealth = {
    topology,
    inventory,
    facts,
    options,
    atMs: nowMs,
    levels: share(previous?.levels, evaluateLevels(topology, services)),
    services,
    instances: instancesById,
    nodes,
    capabilities: share(previous?.capabilities, capabilities),
    counts: share(previous?.counts, countVerdicts(instances)),
    dataAgeMs: newestObservationAgeMs(input),
    oldMs: oldestStaleMs(instances, input),
    insecure: instances.some((instance) => instance.insecure),
  };
  cache.keep(health, { contexts, standalone, members, instances });
  return health;
};
