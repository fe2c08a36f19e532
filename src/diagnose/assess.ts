/**
 * Judges the health of every instance (one service on one node), service and node from their checks and from systemd.
 * An instance is judged on its own facts first, then within its group and against its dependencies. A service is judged
 * from its instances, and a node from what runs on it. This is the first stage of the diagnosis. Pure.
 */
import type { ClusterHealth, InstanceState, LevelState, NodeState, ServiceState } from '../model/cluster.ts';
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
  before: InstanceState | undefined,
  nowMs: number,
): number | undefined => {
  if (verdict === 'down') return before?.downSinceMs ?? nowMs;
  return verdict === 'starting' || verdict === 'late' ? before?.downSinceMs : undefined;
};

/** Converts a judged instance to its published state. Returns the previous object if nothing has changed. */
const toState = (instance: JudgedInstance, { previous, nowMs }: JudgeInput): InstanceState => {
  const before = previous?.instances.get(instance.id);
  // The fields that only the judgement uses are left out: some of them change at every poll.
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
  const isSame = before?.verdict === instance.verdict;
  const downSinceMs = downSince(instance, before, nowMs);
  return share(before, {
    ...publicFields,
    ...(blockedBy ? { blockedBy } : left ? { left } : unmet !== undefined && { unmet }),
    sinceMs: isSame ? before.sinceMs : nowMs,
    ...(downSinceMs !== undefined && { downSinceMs }),
  });
};

/** A level is a layer of the topology, such as storage. Its verdict is the worst among its services. */
const judgeLevels = (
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
  return stale.length === 0 ? undefined : stale.reduce((most, { ageMs = 0 }) => Math.max(most, ageMs), 0);
};

/** Judges one instance on its own facts, and says until when the result may be cached. */
const judgeStandalone = (place: Placement, nodeContext: NodeContext, input: JudgeInput) => {
  const { facts, options, nowMs, previous } = input;
  const { id, checks: checkIds, service, node } = place;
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
  return { instance, untilMs: validUntilMs(instance, place, input) };
};

/** The health as of `nowMs`. Never throws. Parts that equal those of the previous state are the same objects. */
export const assessHealth = (input: JudgeInput): ClusterHealth => {
  const { topology, inventory, facts, nowMs, previous, options } = input;
  const placements = placesOf(topology, inventory);
  const cache = cacheFor(input, placements);
  const judgeContext = contextJudge(input, placements);
  const contexts = inventory.nodes.map((node, index) =>
    cache.context(node.name, index, () => judgeContext(node, index)),
  );
  // Every node has a context.
  const contextAt = (nodeIndex: number) => contexts[nodeIndex] as NodeContext;
  const standalone = placements.all.map(
    (place) =>
      cache.standalone(place, contextAt(place.at)) ?? judgeStandalone(place, contextAt(place.at), input),
  );
  const results = judgeServices(
    input,
    placements,
    contexts,
    standalone.map(({ instance }) => instance),
  );
  const members = results.flatMap((result) => result.members);
  const instances = members.map((member, index) => cache.instance(member, index) ?? toState(member, input));
  const instancesById = cache.instancesById(instances);
  const nodeStates = inventory.nodes.map(({ name }, nodeIndex): NodeState => {
    const context = contextAt(nodeIndex);
    const cached = cache.node(name, nodeIndex, context, instances);
    if (cached !== undefined) return cached;
    const onNode = (placements.byNode[nodeIndex] ?? []).flatMap(({ index }) => instances[index] ?? []);
    const judged = judgeNode(onNode, context);
    const before = previous?.nodes.get(name);
    const sinceMs = before?.verdict === judged.verdict ? before.sinceMs : nowMs;
    const { wokeMs, refusingSinceMs } = context;
    const link = facts.links.get(name) ?? { state: 'none' };
    return { name, ...judged, wokeMs, refusingSinceMs, sinceMs, link };
  });
  const nodes = shareMap(previous?.nodes, new Map(nodeStates.map((state) => [state.name, state])));
  const services = shareMap(previous?.services, new Map(results.map(({ state }) => [state.name, state])));
  const capabilities = judgeCapabilities({ topology, services, instances: instancesById, nodes });
  const observations = [
    ...[...facts.checks.values()].flatMap(({ last }) => last ?? []),
    ...facts.units.values(),
  ];
  const newestMs = observations.reduce((most, { atMs }) => Math.max(most, atMs), -Infinity);
  const health: ClusterHealth = {
    topology,
    inventory,
    facts,
    options,
    atMs: nowMs,
    levels: share(previous?.levels, judgeLevels(topology, services)),
    services,
    instances: instancesById,
    nodes,
    capabilities: share(previous?.capabilities, capabilities),
    counts: share(previous?.counts, countVerdicts(instances)),
    dataAgeMs: observations.length === 0 ? undefined : Math.max(0, nowMs - newestMs),
    oldMs: oldestStaleMs(instances, input),
    insecure: instances.some((instance) => instance.insecure),
  };
  cache.keep(health, { contexts, standalone, members, instances });
  return health;
};
