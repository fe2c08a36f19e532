/**
 * Finds the hazards of an action: consequences that cannot be proved harmless, such as the loss of writes when a
 * database primary is restarted. The operator must type the target's name to accept a hazard, and the automatic fix
 * skips such an action. The sentence of a hazard must not change while it lasts, because a new sentence refuses an
 * action that was already confirmed. Pure.
 */

import { isAsync, reportsRoles } from '../../diagnose/health/quorum.ts';
import { promotionHazard, withLeadersBack } from '../../diagnose/steps/promotion.ts';
import type { Action, Plan, Risk } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { membersOf, unitOn } from '../../model/lookup.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { instancesWith } from '../../model/topology/same-unit.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import { PEER_PORT, type Service, type UnitName } from '../../model/topology.ts';
import { isDownForGood, isUp } from '../../model/unit.ts';
import { type ActionContext, type AffectedUnits, startedBy } from './affected-units.ts';
import { managedHazards } from './managed.ts';
import { shutdownHazards } from './shutdown.ts';
import { sideEffectsOf } from './side-effects.ts';

/** An action with the units that it affects, and the actions that have not ended yet. */
type HazardInput = ActionContext & AffectedUnits & { readonly running?: readonly Action[] };

const affects = ({ units, takesAlong }: AffectedUnits, service: Service): boolean =>
  [...units, ...takesAlong].some((unit) => hasUnit(service, unit));

/** Returns the services of which the action stops or restarts a unit. */
const interruptedServices = (input: HazardInput): readonly Service[] =>
  verbs[input.verb].interrupts ? input.topology.services.filter((service) => affects(input, service)) : [];

/** The risk of a plan that has hazards and no higher risk. */
export const HAZARD: Risk = { kind: 'hazard' };

const mayRun = ({ unit }: InstanceState): boolean => unit === undefined || !isDownForGood(unit);

/** Warns of each primary that the action may interrupt, unless all its replicas are proved to be current. */
const failoverHazards = (input: HazardInput): readonly string[] => {
  const { cluster, verb, target } = input;
  const services = interruptedServices(input).filter(isAsync);
  return services.flatMap(({ name, quorum }) => {
    const members = membersOf(cluster, name).filter(mayRun);
    const targetMember = members.find(({ node }) => node === target.node);
    if (targetMember?.raft === 'candidate' && quorum === undefined)
      return `${name} on ${target.node} has lost its primary, and may hold the only copy of the data`;
    const hasOtherLeader = quorum !== undefined && members.some(({ raft }) => raft === 'leader');
    const mayLead =
      targetMember?.raft === 'leader' ||
      (targetMember !== undefined && targetMember.raft === undefined && !hasOtherLeader);
    const replicas = members.filter((member) => member !== targetMember && member.raft !== 'leader');
    const isDown = targetMember?.unit !== undefined && !isUp(targetMember.unit);
    if (!mayLead || isDown || replicas.length === 0) return [];
    const loss = `writes that only ${target.node} has may be lost`;
    if (targetMember.raft !== 'leader') return `${name} on ${target.node} may be the primary: ${loss}`;
    if (replicas.some(({ replica }) => replica?.standing !== 'current'))
      return `a replica of ${name} is not known to be up to date: ${loss}`;
    // Only an orderly stop sends the last writes to the replicas.
    return verb === 'kill' ? `the primary of ${name} has no time to update its replicas: ${loss}` : [];
  });
};

/** Warns of each member of a replicated group that the action starts, unless that start is proved to lose no data. */
export const promotionHazards = (input: ActionContext & AffectedUnits): readonly string[] => {
  const { cluster, verb, target, units, takesAlong } = input;
  if (!verbs[verb].needsHealth && verb !== 'thaw') return [];
  const started = instancesWith(cluster, target.node, [...units, ...takesAlong, ...startedBy(input)]);
  return started.flatMap((instance) => promotionHazard(cluster, instance) ?? []);
};

/** Projects the cluster for the later steps of a rollout: a primary that `plan` starts counts as leading again. */
export const afterStarts = (
  cluster: Cluster,
  plan: Pick<Plan, 'verb' | 'target' | 'units' | 'starts'>,
): Cluster =>
  verbs[plan.verb].needsHealth
    ? withLeadersBack(cluster, instancesWith(cluster, plan.target.node, [...plan.units, ...plan.starts]))
    : cluster;

/**
 * Returns the peer port of a service that is only guessed to be a group; undefined for other services, and for a group
 * whose votes are known. If members report no roles, a majority of them may still be too few: not all of them may vote,
 * or have the same data.
 */
export const peerPortOf = (service: Service): number | undefined =>
  service.quorum?.votes === undefined && !(service.quorum && reportsRoles(service))
    ? service.ports.find(({ name }) => name === PEER_PORT)?.port
    : undefined;

/** Warns if the action interrupts a member of a guessed group that lacks a member, or would lose its majority. */
const probableGroupHazards = (input: HazardInput): readonly string[] => {
  const { cluster, target, running = [] } = input;
  return interruptedServices(input).flatMap((service) => {
    const port = peerPortOf(service);
    if (port === undefined) return [];
    const members = membersOf(cluster, service.name);
    const targetMember = members.find(({ node }) => node === target.node);
    if (targetMember === undefined || (targetMember.unit !== undefined && !isUp(targetMember.unit)))
      return [];
    const isInterrupted = ({ node }: InstanceState): boolean =>
      running.some(
        ({ phase, plan }) =>
          phase !== 'done' &&
          plan.target.node === node &&
          verbs[plan.verb].interrupts &&
          affects(plan, service),
      );
    const healthyOthers = members.filter(
      (one) => one !== targetMember && one.verdict === 'ok' && !isInterrupted(one),
    ).length;
    const isDispensable =
      2 * healthyOthers > members.length || targetMember.verdict === 'down' || members.length === 1;
    if (healthyOthers === members.length - 1 && isDispensable) return [];
    return `too few members of ${service.name} would be healthy, and they may need each other (a guess: they talk on port ${port})`;
  });
};

/**
 * Warns if the store of a primary's leader lock has lost its quorum. The primary may continue without the store, but
 * only while all its replicas answer it, as in Patroni's failsafe mode.
 */
const lostLockHazards = (input: HazardInput): readonly string[] => {
  const { cluster } = input;
  return interruptedServices(input).flatMap((service) => {
    const { name, needs, mayNeed = [] } = service;
    if (!isAsync(service) || !cluster.services.get(name)?.quorum?.leader) return [];
    return [...needs, ...mayNeed]
      .filter((one) => cluster.services.get(one)?.quorum?.standing === 'lost')
      .map((one) => `${name} runs without ${one}: it may lose its primary if any member stops`);
  });
};

type Restart = Pick<Plan, 'verb' | 'target' | 'units' | 'takesAlong'>;

/** Returns the running units that the action restarts, each with the files that changed since its process started. */
export const untriedFiles = (
  cluster: Cluster,
  { verb, target: { node }, units, takesAlong }: Restart,
): readonly { readonly unit: UnitName; readonly paths: readonly string[] }[] =>
  (verb === 'restart' || verb === 'rerun' ? (cluster.facts.manifest.get(node)?.units ?? []) : []).flatMap(
    ({ unit, invocation, parts }) => {
      const now = unitOn(cluster, node, unit);
      const paths = parts.flatMap(({ path, isNewer }) => (isNewer ? path : []));
      const isRestarted =
        [...units, ...takesAlong].includes(unit) && isUp(now) && now?.invocation === invocation;
      return isRestarted && paths.length > 0 ? { unit, paths } : [];
    },
  );

/**
 * Warns of a restart with changed files, which may fail, unless another instance works and nothing on the node needs
 * this one.
 */
const untriedFileHazards = (input: ActionContext & AffectedUnits): readonly string[] => {
  const { cluster, topology, known, target, takesAlong } = input;
  return untriedFiles(cluster, input).flatMap(({ unit }) => {
    const service = serviceByUnit(topology, unit);
    if (service === undefined) return [];
    const members = membersOf(cluster, service.name);
    const workingNodes = members.filter(({ verdict }) => verdict === 'ok').map(({ node }) => node);
    // A new file may be the repair of an instance that does not work.
    if (!workingNodes.includes(target.node)) return [];
    const isNeededHere =
      service.impact.some(({ perNode }) => perNode) ||
      takesAlong.some((other) => other !== unit && serviceByUnit(topology, other) !== undefined) ||
      topology.services.some(
        ({ name, sameNode }) => known?.services.includes(name) && sameNode?.includes(service.name),
      );
    return workingNodes.length > 1 && !isNeededHere
      ? []
      : `${unitLabel(unit)} on ${target.node} would start with changed files, and no other instance takes over if that fails`;
  });
};

const FINDERS: readonly ((input: HazardInput) => readonly string[])[] = [
  failoverHazards,
  promotionHazards,
  lostLockHazards,
  managedHazards,
  (input) => sideEffectsOf(input, input).hazards,
  probableGroupHazards,
  untriedFileHazards,
  ({ cluster, target, own }) => (own?.reboots ? shutdownHazards(cluster, target.node) : []),
];

/** Returns one sentence for each hazard; empty if the action is proved to do no more than its plan says. */
export const hazardsOf = (input: HazardInput): readonly string[] => [
  ...new Set(FINDERS.flatMap((find) => find(input))),
];
