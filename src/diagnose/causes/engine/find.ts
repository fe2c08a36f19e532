/**
 * Finds the causes of everything that fails: each failing instance is a subject of one cause, or explained by one. At
 * the start, a member of a group has none until the others have been polled.
 */

import type { CauseId, RootCause } from '../../../model/cause.ts';
import type { InstanceState, JudgedCluster, ServiceState } from '../../../model/cluster.ts';
import type { InstanceId } from '../../../model/inventory.ts';
import { instancesAmong, isOutOfReach, membersOf } from '../../../model/lookup.ts';
import type { ServiceName } from '../../../model/topology.ts';
import { closedFront } from '../../health/doors.ts';
import { servesNobody } from '../../health/rollup.ts';
import { concurrentLeadersOf } from '../../health/split.ts';
import { ourSideFaultOf } from '../../reasons/our-side.ts';
import { instanceRoot, type Root } from '../parts/rule.ts';
import { RULES } from '../rules.ts';
import { draftCauses, finishCause, type RuledDraft } from './group.ts';
import { awaitsOthers, createTracer, groupRoot, hasProblem, type Tracer } from './trace.ts';

export type FoundCauses = {
  /** Nodes, certificates and steps first, the rest in the topology's order. */
  readonly causes: readonly RootCause[];
  /** For each instance with a problem: the cause that it is a subject of, or that explains it. */
  readonly because: ReadonlyMap<InstanceId, CauseId>;
  readonly culprits: Tracer['culprits'];
};

/** The instances that need a cause: they fail, or a fault keeps them from being checked. */
const troubledInstances = (cluster: JudgedCluster): readonly InstanceState[] => {
  // The first answers come one by one: a member that has lost the others would be blamed if it answers first.
  const isBeginning = cluster.atMs - cluster.facts.startedAtMs < cluster.options.firstPollMs;
  return [...cluster.instances.values()].filter((instance) => {
    const isUncheckable = instance.verdict === 'unknown' && ourSideFaultOf(instance.reason) !== undefined;
    const isTroubled = hasProblem(instance) || isUncheckable || isOutOfReach(cluster, instance.node);
    return isTroubled && !(isBeginning && awaitsOthers(instance, cluster));
  });
};

/** The roots of a service's problem to which no failing instance leads. */
const serviceRoots = (service: ServiceState, cluster: JudgedCluster, tracer: Tracer): readonly Root[] => {
  const { name, verdict, quorum, lacks } = service;
  if (RULES.some((rule) => rule.coversGroup?.(service))) return [];
  // All that a lost quorum lacks may be members that are starting.
  const missing = quorum?.standing === 'lost' ? tracer.culprits(name) : [];
  if (missing.length > 0 && missing.every((one) => one.verdict === 'starting'))
    return missing.map(instanceRoot);
  // The group may have a problem, although each of its members is healthy and it lacks nothing that it needs.
  if (lacks !== undefined || (verdict !== 'down' && verdict !== 'degraded')) return [];
  const areMembersHealthy = membersOf(cluster, name).every(
    (one) => !hasProblem(one) && !isOutOfReach(cluster, one.node),
  );
  return areMembersHealthy ? [groupRoot(name)] : [];
};

/** The service is down or blocked, and has two leaders or no instance that works. */
const isLost = (service: ServiceState, cluster: JudgedCluster): boolean =>
  (service.verdict === 'down' || service.verdict === 'blocked') &&
  (concurrentLeadersOf(service).length > 0 ||
    servesNobody(cluster, service) ||
    closedFront(membersOf(cluster, service.name)) !== undefined);

const lostServices = (cluster: JudgedCluster): readonly ServiceName[] =>
  cluster.verdict === 'down' || cluster.verdict === 'degraded'
    ? [...cluster.services.values()].flatMap((service) => (isLost(service, cluster) ? [service.name] : []))
    : [];

/** Finds the causes in a judged cluster. Pure. */
export const findCauses = (cluster: JudgedCluster): FoundCauses => {
  const tracer = createTracer(cluster);
  const troubled = troubledInstances(cluster);
  const roots = [
    ...troubled.map(tracer.rootOf),
    ...[...cluster.services.values()].flatMap((service) => serviceRoots(service, cluster, tracer)),
  ];
  const drafts = draftCauses(cluster, tracer, [...new Map(roots.map((root) => [root.key, root])).values()]);
  const byRoot = new Map(drafts.flatMap((draft) => draft.roots.map(({ key }) => [key, draft] as const)));
  const draftBehind = (instance: InstanceState): RuledDraft | undefined =>
    byRoot.get(tracer.rootOf(instance).key);

  const lost = lostServices(cluster);
  const behindLoss = new Set(lost.flatMap(tracer.culprits).map(draftBehind));
  const causesOutage = (draft: RuledDraft): boolean =>
    behindLoss.has(draft) ||
    draft.roots.some(({ subject }) => subject?.kind === 'service' && lost.includes(subject.service));

  const affected = Map.groupBy(troubled, draftBehind);
  const because = new Map<InstanceId, CauseId>();
  const causes = drafts.map((draft) => {
    const instances = affected.get(draft) ?? [];
    const subjects = new Set(instancesAmong(cluster, draft.subjects));
    const cause = finishCause(draft, cluster, {
      verdict: draft.isOurs ? 'unknown' : causesOutage(draft) ? 'down' : (draft.rule.verdict ?? 'degraded'),
      explains: instances.flatMap((instance) => (subjects.has(instance) ? [] : [instance.id])),
    });
    for (const { id } of instances) because.set(id, cause.id);
    return cause;
  });
  return { causes, because, culprits: tracer.culprits };
};
