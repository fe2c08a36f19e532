/** Judges a whole cluster at one moment: turns facts into verdicts, causes and the headline. */

import type { CauseId } from '../model/cause.ts';
import type {
  Cluster,
  InstanceState,
  JudgedCluster,
  LevelState,
  NodeState,
  ServiceState,
  Verdict,
} from '../model/cluster.ts';
import type { InstanceId } from '../model/inventory.ts';
import { withMaintenance } from '../model/maintenance.ts';
import { share, shareMap } from '../model/share.ts';
import { placesOf } from '../model/topology/placements.ts';
import type { Service, ServiceName, Topology } from '../model/topology.ts';
import { findCauses } from './causes/engine/find.ts';
import { withSeries } from './causes/engine/series.ts';
import { failingRequests, findWarnings } from './causes/engine/warnings.ts';
import { findContradictions } from './contradictions.ts';
import { buildHeadline } from './headline/headline.ts';
import { verdictAtDoors, withDoors } from './health/doors.ts';
import { isStepCause } from './health/failed-steps.ts';
import { takesNoWrites } from './health/host-faults.ts';
import type { JudgeInput } from './health/judge-input.ts';
import { type JudgedInstance, judgeUnits } from './health/judge-instance.ts';
import { judgeServices } from './health/judge-services.ts';
import { withNextStart } from './health/next-start.ts';
import { contextJudge, judgeNode } from './health/node-verdict.ts';
import { withoutStaleHealth } from './health/old-answers.ts';
import { countVerdicts, judgeCluster, worst } from './health/rollup.ts';
import { withSplit } from './health/split.ts';
import { cacheFor, listed } from './health/verdict-cache.ts';
import { judgeCapabilities } from './impact/capabilities.ts';

/** A start attempt keeps the time when the instance went down: in a crash loop, all attempts are one outage. */
const downSince = (
  { verdict }: JudgedInstance,
  before: InstanceState | undefined,
  nowMs: number,
): number | undefined => {
  if (verdict === 'down') return before?.downSinceMs ?? nowMs;
  return verdict === 'starting' || verdict === 'late' ? before?.downSinceMs : undefined;
};

/** The state to show for a judged instance; the same object as before when it shows the same. */
const toState = (instance: JudgedInstance, { previous, nowMs }: JudgeInput): InstanceState => {
  const before = previous?.instances.get(instance.id);
  // The fields that only the judgement uses are left out: some of them change at every poll.
  const { explainable, waiting, brokenLinks, raftSeenMs, yields, upMs, unreachable, overdue, ...shown } =
    instance;
  const { blockedBy, left, unmet, ...rest } = shown;
  const isSame = before?.verdict === instance.verdict;
  const downSinceMs = downSince(instance, before, nowMs);
  return share(before, {
    ...rest,
    ...(blockedBy ? { blockedBy } : left ? { left } : unmet !== undefined && { unmet }),
    sinceMs: isSame ? before.sinceMs : nowMs,
    ...(downSinceMs !== undefined && { downSinceMs }),
    // Keeps the old cause until the causes are computed; usually it is the same again.
    ...(isSame && before.because !== undefined && { because: before.because }),
  });
};

/** The states of the services that run on at least one node; the others do not affect the cluster's verdict. */
const placedServices = (
  services: readonly Service[],
  states: ReadonlyMap<ServiceName, ServiceState>,
): readonly ServiceState[] =>
  services.flatMap(({ name }) => states.get(name) ?? []).filter(({ instances }) => instances.length > 0);

const judgeLevels = (
  topology: Topology,
  states: ReadonlyMap<ServiceName, ServiceState>,
): readonly LevelState[] =>
  topology.levels.map((level) => {
    const services = topology.services.filter((service) => service.level === level.number);
    return {
      number: level.number,
      title: level.title,
      verdict: worst(placedServices(services, states).map(({ verdict }) => verdict)),
      services: services.map((service) => service.name),
    };
  });

/** Attaches its cause to each instance that is not healthy, and removes outdated ones. */
const withCauses = (
  instances: readonly InstanceState[],
  causes: ReadonlyMap<InstanceId, CauseId>,
): readonly InstanceState[] =>
  instances.map((instance) => {
    const because = instance.verdict === 'ok' ? undefined : causes.get(instance.id);
    if (instance.because === because) return instance;
    const { because: _because, ...rest } = instance;
    return because === undefined ? rest : { ...rest, because };
  });

/**
 * The best verdict that the cluster can have with this node, whatever its services report. A booting host counts as
 * starting, as its services do.
 */
const clusterWith = ({ reachable, power, steps, reason, hostFaults }: NodeState): Verdict => {
  if (reason?.kind === 'node-unread') return 'unknown';
  if (
    steps.some(isStepCause) ||
    hostFaults.some((fault) => takesNoWrites(fault) || fault.kind === 'slow-link')
  )
    return 'degraded';
  if (reachable) return 'ok';
  return power === 'booting' ? 'starting' : 'degraded';
};

/**
 * Judges the facts as of `nowMs`. Pure, and never throws. Parts that equal those of the previous state are the same
 * objects.
 */
export const judge = (input: JudgeInput): Cluster => {
  const { topology, inventory, facts, nowMs, previous, options } = input;
  const places = placesOf(topology, inventory);
  const cache = cacheFor(input, places);
  const contexts = cache.contexts(contextJudge(input, places));
  const unexplained = cache.unexplained(contexts, ({ id, checks, service, node }, nodeContext) =>
    judgeUnits({
      id,
      checkIds: checks,
      service,
      node,
      nodeContext,
      checks: facts.checks,
      snapshot: facts.units.get(node),
      clock: facts.clocks.get(node) ?? [],
      options,
      nowMs,
      before: previous?.instances.get(id),
    }),
  );
  const results = judgeServices(
    input,
    places,
    contexts,
    unexplained.map(({ instance }) => instance),
  );
  const members = results.flatMap(({ state, members: own }) => withNextStart(withSplit(own, state), facts));
  const services = new Map(results.map(({ state }) => [state.name, state]));
  const shown = cache.instances(members, (member) => toState(member, input));
  const nodeStates = cache.nodes(contexts, shown.list, ({ name }, nodeContext, here) => {
    const before = previous?.nodes.get(name);
    const found = judgeNode(here, nodeContext);
    const sinceMs = before?.verdict === found.verdict ? before.sinceMs : nowMs;
    const { wokeMs, refusingSinceMs } = nodeContext;
    const link = facts.links.get(name) ?? { state: 'none' };
    return { name, ...found, wokeMs, refusingSinceMs, sinceMs, link };
  });
  const nodes = shareMap(previous?.nodes, new Map(nodeStates.map((state) => [state.name, state])));
  const judgedServices = shareMap(previous?.services, services);
  const verdict = judgeCluster(
    placedServices(topology.services, services),
    worst([...nodes.values()].map(clusterWith)),
  );
  const capabilities = share(
    previous?.capabilities,
    judgeCapabilities({ topology, services: judgedServices, instances: shown.byId, nodes }),
  );
  const newest = [...[...facts.checks.values()].flatMap(({ last }) => last ?? []), ...facts.units.values()];
  const newestMs = newest.reduce((most, { atMs }) => Math.max(most, atMs), -Infinity);
  const judged: JudgedCluster = {
    topology,
    inventory,
    facts,
    options,
    atMs: nowMs,
    verdict,
    levels: share(previous?.levels, judgeLevels(topology, services)),
    services: judgedServices,
    instances: shown.byId,
    nodes,
    capabilities,
    counts: share(previous?.counts, countVerdicts(shown.list)),
    ...(newest.length === 0 ? {} : { dataAgeMs: Math.max(0, nowMs - newestMs) }),
    insecure: shown.list.some((instance) => instance.insecure),
  };
  const present = findCauses(judged);
  // A hypothetical state is no episode of a fault.
  const { series, ...all } = input.isHypothetical
    ? { ...present, series: [] }
    : withSeries(present, judged, previous?.series ?? []);
  const found = facts.maintenance.size === 0 ? all : { ...all, causes: withMaintenance(all.causes, judged) };
  const isPausing = found.causes.some(({ rhythm }) => rhythm !== undefined);
  // What callers get now says nothing of a hypothetical state.
  const felt = input.isHypothetical ? verdict : verdictAtDoors(judged);
  const told = { ...judged, verdict: isPausing ? worst([felt, 'degraded']) : felt };
  const expected = buildHeadline(told, found);
  const headline = input.isHypothetical ? expected : withDoors(expected, told, found.causes);
  const caused = listed(withCauses(shown.list, found.because), shown);
  const excused = {
    ...told,
    ...(series.length > 0 && { series: share(previous?.series, series) }),
    instances: caused.byId,
    causes: share(previous?.causes, found.causes),
    warnings: share(previous?.warnings, [...findWarnings(told), ...failingRequests(told)]),
    contradictions: share(previous?.contradictions, findContradictions(judged)),
    headline: share(previous?.headline, headline),
  };
  const state = input.isHypothetical ? excused : withoutStaleHealth(excused);
  cache.keep(state, { contexts, unexplained, members, instances: caused, nodes: [...nodes.values()] });
  return state;
};
