/**
 * Finds the hazards in a list of planned changes: known ways in which they may do harm, such as the loss of writes when
 * a database primary is restarted. The operator must type the target's name to accept a hazard, and the automatic fix
 * skips such an action. The sentence of a hazard must not change while it lasts, because a new sentence refuses an
 * action that was already confirmed. Pure.
 */

import { groupProblems } from '../../diagnose/health/group-checks.ts';
import { canTakeOver } from '../../diagnose/health/serving.ts';
import { promotionHazard, thawHazard, withLeadersBack } from '../../diagnose/steps/promotion.ts';
import type { Action, Harm, Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { membersOf, unitOn, unreadNodes } from '../../model/lookup.ts';
import {
  changedUnits,
  changesOfKind,
  interruptedUnits,
  type PlannedChange,
  startedUnits,
} from '../../model/planned-change.ts';
import { ownerOfUnit, serviceByUnit } from '../../model/topology/graph.ts';
import { peerPortOf, replicatesAsynchronously } from '../../model/topology/replication.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import type { Service, UnitName } from '../../model/topology.ts';
import { isDownForGood, isUp } from '../../model/unit-state.ts';
import { forgottenDrainHazards } from './balancer-reload.ts';
import { changedInstances } from './changed-instances.ts';
import type { ChangeSet } from './changes.ts';
import { managedHazards } from './cluster-manager-hazards.ts';
import { configTestHazards } from './config-tests.ts';
import {
  concurrentDrainHazards,
  drainsOf,
  undrainHazards,
  unprotectedWorkHazards,
  vanishedDrainHazards,
} from './drains.ts';
import { endedRuns, erasedFileHazards } from './erased-files.ts';
import { createDownPredicate } from './forecast.ts';
import { nameServerHazards } from './name-servers.ts';
import { neededMemberHazards } from './needed-members.ts';
import { oneShotHazards } from './one-shots.ts';
import { memoryFolderHazards, shutdownHazards } from './shutdown.ts';
import { sideEffectsOf } from './side-effects.ts';
import { startHazards } from './start-hazards.ts';
import { killedStopHazards } from './stuck-stops.ts';
import { waitingWritesText } from './synchronous-replicas.ts';
import { unreadHazard } from './unchecked.ts';
import { contentHazards } from './unit-contents.ts';

/** The planned changes, and the actions that have not ended yet. */
type HazardInput = ChangeSet & {
  readonly running?: readonly Action[];
  /** The action is a patch, whose purpose is that services start with changed files. */
  readonly expectsNewFiles?: boolean;
};

const interrupts = (changes: readonly PlannedChange[], service: Service): boolean =>
  interruptedUnits(changes).some((unit) => hasUnit(service, unit));

/** Returns the services of which a unit stops or restarts. */
const interruptedServices = ({ topology, changes }: ChangeSet): readonly Service[] =>
  topology.services.filter((service) => interrupts(changes, service));

const mayRun = ({ unit }: InstanceState): boolean => unit === undefined || !isDownForGood(unit);

/**
 * Warns if the service's member on this node may have writes that no replica has. `memberRole` is a member's role: a `leader`
 * is the primary. The service has a `quorum` if its members elect their primary.
 */
const failoverHazard = ({ cluster, changes, node }: HazardInput, service: Service): string | undefined => {
  const { name } = service;
  const electsPrimary = service.quorum !== undefined;
  const members = membersOf(cluster, name).filter(mayRun);
  const targetMember = members.find((member) => member.node === node);
  if (targetMember === undefined) return undefined;
  const role = targetMember.memberRole;
  if (role === 'candidate' && !electsPrimary)
    return `${name} on ${node} has lost its primary, and may hold the only copy of the data`;

  const replicas = members.filter((member) => member !== targetMember && member.memberRole !== 'leader');
  const isDown = targetMember.unit !== undefined && !isUp(targetMember.unit);
  if (isDown || replicas.length === 0) return undefined;

  const lossWarning = `writes that only ${node} has may be lost`;
  if (role === undefined) {
    const isAnotherElected = electsPrimary && members.some(({ memberRole }) => memberRole === 'leader');
    return isAnotherElected ? undefined : `${name} on ${node} may be the primary: ${lossWarning}`;
  }
  if (role !== 'leader') return undefined;
  if (replicas.some(({ replica }) => replica?.status !== 'current'))
    return `a replica of ${name} is not known to be up to date: ${lossWarning}`;
  // Only an orderly stop sends the last writes to the replicas.
  return interrupts(changesOfKind(changes, 'kill'), service)
    ? `the primary of ${name} has no time to update its replicas: ${lossWarning}`
    : undefined;
};

/** Warns of each primary that the action may interrupt, unless all its replicas are proved to be current. */
const failoverHazards = (input: HazardInput): readonly string[] =>
  interruptedServices(input)
    .filter(replicatesAsynchronously)
    .flatMap((service) => failoverHazard(input, service) ?? []);

/** Warns of each member of a replicated group that the action starts, unless that start is proved to lose no data. */
export const promotionHazards = ({ cluster, changes }: ChangeSet): readonly string[] => [
  ...changedInstances(cluster, changes, startedUnits).flatMap(
    (instance) => promotionHazard(cluster, instance) ?? [],
  ),
  ...changedInstances(cluster, changesOfKind(changes, 'thaw')).flatMap(
    (instance) => thawHazard(cluster, instance) ?? [],
  ),
];

/** Projects the cluster for the later steps of a rollout: a primary that `plan` starts counts as leading again. */
export const projectAfterStarts = (
  cluster: Cluster,
  plan: Pick<Plan, 'verb' | 'target' | 'units' | 'starts'>,
): Cluster =>
  verbs[plan.verb].needsHealth
    ? withLeadersBack(cluster, instancesWithUnits(cluster, plan.target.node, [...plan.units, ...plan.starts]))
    : cluster;

/** Returns the databases without an election whose member on this node is restarted, and has one of the `roles`. */
const restartedWithRole = (
  input: ChangeSet,
  ...roles: readonly InstanceState['memberRole'][]
): readonly Service[] =>
  interruptedServices({ ...input, changes: changesOfKind(input.changes, 'restart') }).filter(
    (service) =>
      replicatesAsynchronously(service) &&
      service.quorum === undefined &&
      membersOf(input.cluster, service.name).some(
        ({ node, memberRole }) => node === input.node && roles.includes(memberRole),
      ),
  );

/** Warns of each database whose writes may wait for the member that the action interrupts. */
const waitingWritesHazards = (input: HazardInput): readonly string[] =>
  interruptedServices(input)
    .filter(replicatesAsynchronously)
    .flatMap((service) => {
      const { cluster, node, changes, running = [] } = input;
      const scope = { cluster, node, running, stoppedBefore: [], repairedBefore: new Set<never>() };
      const isDown = createDownPredicate(scope, interruptedUnits(changes));
      const remaining = membersOf(cluster, service.name).filter((member) => !isDown(service, member.node));
      return waitingWritesText(cluster, service, node, remaining) ?? [];
    });

/** Warns if the action interrupts a working member of a group that reports a problem, or whose state is not known. */
const groupCheckHazards = (input: HazardInput): readonly string[] => {
  const { cluster, node } = input;
  const services = interruptedServices(input).filter(({ name }) =>
    membersOf(cluster, name).some((member) => member.node === node && canTakeOver(member)),
  );
  return groupProblems(cluster)
    .filter(({ service }) => services.some(({ name }) => name === service))
    .map(
      ({ service, check }) =>
        `the check ${check} does not show that ${service} is healthy as a whole, so it may not tolerate the loss of a member`,
    );
};

/** Warns if the action interrupts a member of a guessed group that lacks a member, or would lose its majority. */
const probableGroupHazards = (input: HazardInput): readonly string[] => {
  const { cluster, running = [] } = input;
  return interruptedServices(input).flatMap((service) => {
    const port = peerPortOf(service);
    // A known role replaces the guess.
    if (port === undefined || restartedWithRole(input, 'leader', 'follower').includes(service)) return [];
    const members = membersOf(cluster, service.name);
    const targetMember = members.find(({ node }) => node === input.node);
    if (targetMember === undefined || (targetMember.unit !== undefined && !isUp(targetMember.unit)))
      return [];
    const isInterrupted = ({ node }: InstanceState): boolean =>
      running.some(
        ({ phase, plan }) =>
          phase !== 'done' && plan.target.node === node && interrupts(plan.changes, service),
      );
    const healthyPeerCount = members.filter(
      (member) => member !== targetMember && canTakeOver(member) && !isInterrupted(member),
    ).length;
    const areAllPeersHealthy = healthyPeerCount === members.length - 1;
    const keepsMajority = 2 * healthyPeerCount > members.length + unreadNodes(cluster, service.name).length;
    const isDispensable = keepsMajority || targetMember.verdict === 'down' || members.length === 1;
    if (areAllPeersHealthy && isDispensable) return [];
    // `waitingWritesHazards` decides about a replica in a group without elections.
    if (replicatesAsynchronously(service) && !service.quorum && targetMember.memberRole === 'follower')
      return [];
    return `${service.name} may stop working without this instance: its instances connect to each other on port ${port}, so they may need a quorum or a primary`;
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
    if (!replicatesAsynchronously(service) || !cluster.services.get(name)?.quorum?.leader) return [];
    return [...needs, ...mayNeed]
      .filter((dependency) => cluster.services.get(dependency)?.quorum?.status === 'lost')
      .map((dependency) => `${name} runs without ${dependency}: it may lose its primary if any member stops`);
  });
};

/**
 * Returns the running units that restart, each with the files that changed since its process started or, with
 * `isUnloaded`, with those that no reload has read either.
 */
export const filesChangedSinceStart = (
  cluster: Cluster,
  changes: readonly PlannedChange[],
  mark: 'isNewer' | 'isUnloaded' = 'isNewer',
): readonly { readonly unit: UnitName; readonly paths: readonly string[] }[] =>
  changesOfKind(changes, 'restart').flatMap(({ node, unit }) => {
    const manifest = cluster.facts.manifest.get(node)?.units.find((one) => one.unit === unit);
    const unitFacts = unitOn(cluster, node, unit);
    if (manifest === undefined || !isUp(unitFacts) || unitFacts?.invocation !== manifest.invocation)
      return [];
    const paths = manifest.parts.flatMap((part) => (part.isNewer && part[mark] ? part.path : []));
    return paths.length > 0 ? { unit, paths } : [];
  });

/** Whether something on the node needs this node's own instance of the service. */
const isNeededOnNode = ({ topology, clusterNode, changes }: ChangeSet, service: Service): boolean => {
  const dependants = changesOfKind(changes, 'restart').filter(
    ({ origin }) => origin === 'topology' || origin === 'systemd',
  );
  return (
    service.impact.some(({ perNode }) => perNode) ||
    changedUnits(dependants).some(
      (unit) => !hasUnit(service, unit) && serviceByUnit(topology, unit) !== undefined,
    ) ||
    topology.services.some(
      ({ name, sameNode }) => clusterNode?.services.includes(name) && sameNode?.includes(service.name),
    )
  );
};

/**
 * Warns of a restart with changed files, which may fail, unless enough other instances work and
 * nothing on the node needs this one, or the node gets no requests until it works again.
 */
const changedFileHazards = (input: HazardInput): readonly string[] => {
  const { cluster, topology, node, changes, expectsNewFiles } = input;
  if (expectsNewFiles) return [];
  const withNewUnitFile = changesOfKind(changes, 'restart').filter(
    ({ unit }) => unitOn(cluster, node, unit)?.needsReload,
  );
  return [...filesChangedSinceStart(cluster, changes), ...withNewUnitFile].flatMap(({ unit }) => {
    const service = serviceByUnit(topology, unit);
    // The rule in system-units.ts decides about the files of such a unit.
    if (service === undefined || service.toleratesRestart) return [];
    const workingMembers = membersOf(cluster, service.name).filter(canTakeOver);
    // A new file may be the repair of an instance that does not work.
    if (!workingMembers.some((one) => one.node === node)) return [];
    const isOutOfTraffic = drainsOf({ ...input, running: [] }).drains !== undefined;
    const needed = cluster.services.get(service.name)?.quorum?.needed ?? 1;
    return workingMembers.length > needed && (isOutOfTraffic || !isNeededOnNode(input, service))
      ? []
      : `${unitLabel(unit)} on ${node} would start with changed files, and no other instance takes over if that fails`;
  });
};

/** Names the services that a reboot leaves down. For a restart, the confirmation has lines of their own for this. */
const lostInRebootHazards = ({ changes }: ChangeSet): readonly string[] =>
  changesOfKind(changes, 'restart').flatMap(({ origin, unit, node, staysDown }) =>
    origin === 'reboot' && staysDown !== undefined
      ? `${unitLabel(unit)} on ${node} may not come back after the reboot: ${staysDown}`
      : [],
  );

/** Warns of each running unit whose stop runs an administrator's command, which may discard what the run has left. */
const teardownHazards = ({ cluster, topology, settings, changes }: ChangeSet): readonly string[] =>
  endedRuns(cluster, changes).flatMap(({ unit, node }) =>
    settings?.get(unit)?.hasTeardownCommands && !ownerOfUnit(topology, unit)?.safeToRepeat
      ? `${unitLabel(unit)} on ${node} stops with commands of its own: if they do no harm, set "safeToRepeat: true" for it in the topology`
      : [],
  );

const ofShutdowns =
  (hazardsOn: typeof shutdownHazards): HazardFinder =>
  ({ cluster, changes }) =>
    changes.flatMap(({ kind, node }) => (kind === 'node-down' ? hazardsOn(cluster, node) : []));

const unknownChangeHazards = ({ changes }: ChangeSet): readonly string[] =>
  changes.flatMap((change) => (change.kind === 'unknown' ? change.description : []));

/** Without its stored data, a check would overlook a replica, a dependency, a maintenance or another operator. */
const unreadableDataHazards = ({ cluster }: ChangeSet): readonly string[] =>
  (cluster.options.unreadable ?? []).map(unreadHazard);

type HazardFinder = (input: HazardInput) => readonly string[];

/** Each function with the worst that its hazards may cause, by which a confirmation ranks its warnings. */
const HAZARD_FINDERS: readonly (readonly [HazardFinder, Harm])[] = [
  [oneShotHazards, 'outage'],
  [failoverHazards, 'data'],
  [waitingWritesHazards, 'outage'],
  [promotionHazards, 'data'],
  [startHazards, 'outage'],
  [killedStopHazards, 'outage'],
  [lostLockHazards, 'outage'],
  [managedHazards, 'outage'],
  [(input) => sideEffectsOf(input).hazards, 'other'],
  [contentHazards, 'outage'],
  [erasedFileHazards, 'data'],
  [teardownHazards, 'outage'],
  [probableGroupHazards, 'outage'],
  [groupCheckHazards, 'outage'],
  [neededMemberHazards, 'outage'],
  [nameServerHazards, 'outage'],
  [changedFileHazards, 'outage'],
  [configTestHazards, 'outage'],
  [forgottenDrainHazards, 'other'],
  [undrainHazards, 'other'],
  [unprotectedWorkHazards, 'other'],
  [concurrentDrainHazards, 'other'],
  [vanishedDrainHazards, 'other'],
  [lostInRebootHazards, 'outage'],
  [ofShutdowns(shutdownHazards), 'outage'],
  [ofShutdowns(memoryFolderHazards(false)), 'data'],
  // Most programs expect their files in /run to be gone after a reboot.
  [ofShutdowns(memoryFolderHazards(true)), 'other'],
  [unknownChangeHazards, 'other'],
  [unreadableDataHazards, 'other'],
];

/** Returns one sentence for each hazard, with its harm. An empty result does not prove safety, which `safety.ts` decides. */
export const hazardsOf = (input: HazardInput): ReadonlyMap<string, Harm> =>
  new Map(HAZARD_FINDERS.flatMap(([find, harm]) => find(input).map((text) => [text, harm])));
