/**
 * Decides when a stopped instance (one service on one node) is no fault. A placed service is not started at boot,
 * because a cluster manager such as Pacemaker or an operator chooses its node; its other instances are standbys. It has
 * a fault if it runs nowhere, or on too many nodes. A retired instance was removed or disabled on purpose. Pure.
 *
 * `placedOf` first learns from the running copies where the service belongs. `withPlacement` then evaluates the
 * instances against that, and `withRetired` comes last.
 */

import { localTimeAt } from '../../facts/node-clock.ts';
import type { ClusterFacts, InstanceState, Verdict } from '../../model/cluster.ts';
import { managerOn, runsManager } from '../../model/cluster-managers.ts';
import type { ManagedPlacement } from '../../model/cluster-schema.ts';
import { isContainer } from '../../model/containers.ts';
import type { UnitFollowUp } from '../../model/follow-up-schema.ts';
import { followUpOn } from '../../model/follow-ups.ts';
import type { NodeName } from '../../model/inventory.ts';
import { unitOn } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { Reason } from '../../model/reason.ts';
import { dependentsOf, isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { hasSeveralUnits } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import {
  elapsedOnNode,
  exitedAtOnce,
  hasFailed,
  isDisabled,
  isDownForGood,
  isFinishedOneOff,
  isIdle,
  isMissing,
  isStopping,
  isUp,
  unitIn,
} from '../../model/unit-state.ts';
import { isNotServing } from './check-verdict.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import type { EvaluationInput } from './evaluation-input.ts';
import { earlierRuns, ranUntilShutdown } from './last-runs.ts';
import { withCondition } from './with-condition.ts';

/** Nodes are polled at different moments, so a service that moves may seem to run twice for this long, ms. */
const OVERLAP_MS = 5000;
/** Copies that start within this time of each other, as in a deployment, are meant to run side by side, ms. */
const DEPLOYMENT_MS = 60_000;

/** The unit is disabled, and neither a trigger nor another unit starts it. */
export const isNotStartedAtBoot = (
  { relations, units }: ClusterFacts,
  node: NodeName,
  unit: UnitFacts,
): boolean =>
  isDisabled(unit) &&
  unit.triggers === undefined &&
  !relations
    .get(node)
    ?.some(
      (other) =>
        [...other.requires, ...other.wants, ...other.bindsTo].includes(unit.unit) &&
        !isDisabled(unitIn(units.get(node), other.unit) ?? {}),
    );

/** The service's unit on one node. */
type Copy = Pick<InstanceState, 'node'> & { readonly unit: UnitFacts };

const startedAt = (facts: ClusterFacts, { node, unit }: Copy): number =>
  (unit.activeEnterMs && localTimeAt(facts.clocks.get(node) ?? [], unit.activeEnterMs)) ?? -Infinity;

/** True if each copy was still running `OVERLAP_MS` after the last one started, which rules out a move. */
const runConcurrently = (facts: ClusterFacts, copies: readonly Copy[]): boolean => {
  const lastMs = Math.max(...copies.map((copy) => startedAt(facts, copy)));
  return copies.every(
    ({ node, unit }) => isUp(unit) && (facts.units.get(node)?.atMs ?? 0) > lastMs + OVERLAP_MS,
  );
};

/**
 * The cluster manager has started this copy, and still watches it. A manager whose unit is not watched is assumed to
 * run.
 */
const isControlled = (facts: ClusterFacts, { node, unit: { manager } }: Copy): boolean =>
  manager !== undefined && runsManager(facts.units.get(node), manager) !== false;

/**
 * The nodes that ran the service side by side before it was first evaluated as placed, unless a manager chooses them.
 */
const earlierNodesOf = (
  input: EvaluationInput,
  service: Service,
  instances: readonly EvaluatedInstance[],
): readonly NodeName[] => {
  const earlierNodes = new Set(earlierRuns(input, service).map(({ node }) => node));
  const nodes = instances.flatMap(({ node }) => (earlierNodes.has(node) ? node : []));
  return nodes.length > 1 && instances.every(({ unit }) => unit?.manager === undefined) ? nodes : [];
};

const supportsPlacement = (service: Service): boolean =>
  !service.quorum && !isSystemOrJob(service) && !hasSeveralUnits(service);

/**
 * The service's unit on each node that has it. Even an old snapshot is valid here: neither the manager's drop-in file
 * nor the unit's enablement changes often.
 */
const installedCopies = (
  facts: ClusterFacts,
  service: Service,
  instances: readonly EvaluatedInstance[],
): readonly Copy[] =>
  instances.flatMap(({ node }): Copy[] => {
    const unit = unitOn({ facts }, node, service.unit);
    return unit === undefined || isMissing(unit) ? [] : [{ node, unit }];
  });

const runningCopies = (instances: readonly EvaluatedInstance[]): readonly Copy[] =>
  instances.flatMap(({ node, unit, unreachable }): Copy[] =>
    unit === undefined || unreachable || isDownForGood(unit) || isStopping(unit) ? [] : [{ node, unit }],
  );

/** True if the copy has run for longer than a deployment takes, while another one was left stopped. */
const hasLongRunAlone = (
  { facts, nowMs }: EvaluationInput,
  copy: Copy,
  installed: readonly Copy[],
  manager: ManagedPlacement['manager'],
): boolean => {
  // If the service were meant to run on several nodes, the manager would have started it wherever the manager runs.
  const isLeftStopped = ({ node, unit }: Copy): boolean =>
    isDownForGood(unit) && (manager === undefined || runsManager(facts.units.get(node), manager) === true);
  return installed.some(isLeftStopped) && nowMs - startedAt(facts, copy) > DEPLOYMENT_MS;
};

type ObservedCopies = {
  readonly installed: readonly Copy[];
  readonly running: readonly Copy[];
  readonly manager: ManagedPlacement['manager'];
};

/**
 * Updates the nodes after a move or an added copy, or lists them in `copies` if the service must not run twice. The
 * loss of a copy does not change where the service belongs.
 */
const updatePlacement = (
  input: EvaluationInput,
  placement: ManagedPlacement,
  { installed, running, manager }: ObservedCopies,
): ManagedPlacement => {
  const { facts } = input;
  const { nodes: previousNodes, isSingle } = placement;
  const nodes = running.map(({ node }) => node);
  const [first, ...otherCopies] = running;
  if (first === undefined || running.length < previousNodes.length) return placement;
  if (otherCopies.length === 0) {
    const hasMoved = previousNodes.length === 1 && previousNodes[0] !== first.node;
    return {
      ...placement,
      nodes,
      isSingle: isSingle || hasMoved || hasLongRunAlone(input, first, installed, manager),
    };
  }
  if (running.length === previousNodes.length) return { ...placement, nodes };
  // More copies run than before. That is a move in progress, a forbidden duplicate, or an added copy.
  if (!runConcurrently(facts, running)) return placement;
  const hasUnmanagedCopy = manager !== undefined && !running.every((copy) => isControlled(facts, copy));
  return isSingle || hasUnmanagedCopy ? { ...placement, copies: nodes } : { ...placement, nodes };
};

/**
 * The nodes on which a placed service belongs now; undefined for a service that is started at boot. `isSingle` is set
 * once the service is known to run on one node only, and `copies` while it runs on too many.
 */
export const placedOf = (
  input: EvaluationInput,
  service: Service,
  instances: readonly EvaluatedInstance[],
): ManagedPlacement | undefined => {
  const { facts, previous } = input;
  const previousPlacement = previous?.services.get(service.name)?.placed;
  const mayBePlaced = instances.some(({ unit }) => unit && (unit.manager !== undefined || isDisabled(unit)));
  if (!mayBePlaced && previousPlacement === undefined) return undefined;
  if (!supportsPlacement(service)) return undefined;
  const installed = installedCopies(facts, service, instances);
  const running = runningCopies(instances);
  const namedManager = installed.find(({ unit }) => unit.manager !== undefined)?.unit.manager;
  const manager = namedManager ?? (running.length === 0 ? previousPlacement?.manager : undefined);
  const isNeverStartedAtBoot =
    installed.length > 0 && installed.every(({ node, unit }) => isNotStartedAtBoot(facts, node, unit));
  // A service that is being retired node by node does not become a placed one when a single copy is left.
  const isRetiring = instances.some(({ id }) => previous?.instances.get(id)?.isRetired);
  if (manager === undefined && (!isNeverStartedAtBoot || isRetiring)) return undefined;

  const { nodes: previousNodes = earlierNodesOf(input, service, instances), isSingle = false } =
    previousPlacement ?? {};
  const placement: ManagedPlacement = {
    manager: manager ?? previousPlacement?.manager,
    nodes: previousNodes,
    isSingle,
  };
  return updatePlacement(input, placement, { installed, running, manager });
};

const withPlacementCondition = (instance: EvaluatedInstance, verdict: Verdict, reason: Reason) =>
  withCondition(instance, 'placement', { verdict, reason });

/** The instances to blame if too few copies run: the first of four lists that is not empty. */
const expectedToRun = (
  instances: readonly EvaluatedInstance[],
  placedNodes: readonly NodeName[],
  runningCount: number,
): readonly EvaluatedInstance[] => {
  const failed = runningCount === 0 ? instances.filter(({ unit }) => hasFailed(unit)) : [];
  const lastRunning = instances.filter(({ node }) => placedNodes.includes(node));
  // The service may run on a node that has not been polled, so the stopped instances remain standbys.
  const unpolled = instances.filter(({ unit }) => unit === undefined);
  const installed = instances.filter(({ unit }) => !isMissing(unit));
  return [failed, lastRunning, unpolled, installed].find(({ length }) => length > 0) ?? instances;
};

/** Marks the stopped instances of a placed service as standbys or as down, and surplus copies as duplicates. */
export const withPlacement = (
  facts: ClusterFacts,
  { manager, nodes, copies = [] }: ManagedPlacement,
  instances: readonly EvaluatedInstance[],
): readonly EvaluatedInstance[] => {
  const isDown = ({ unit, unreachable }: EvaluatedInstance): boolean =>
    unit !== undefined && !unreachable && isDownForGood(unit);
  const runningCount = instances.filter(
    (instance) => instance.unit !== undefined && !instance.unreachable && !isDown(instance),
  ).length;
  const blamed = expectedToRun(instances, nodes, runningCount);
  const hasEnoughCopies = runningCount >= Math.max(1, nodes.length);
  return instances.map((instance) => {
    if (copies.includes(instance.node))
      return withPlacementCondition(instance, 'degraded', { kind: 'duplicate', nodes: copies });
    if (!isDown(instance)) return instance;
    if (hasEnoughCopies || !blamed.includes(instance))
      return { ...withPlacementCondition(instance, 'ok', { kind: 'standby' }), checks: [], stale: false };
    if (runningCount > 0 || instance.reason?.kind !== 'stopped') return instance;
    const placingManager = manager ?? managerOn(facts.units.get(instance.node));
    return placingManager === undefined
      ? instance
      : withPlacementCondition(instance, 'down', {
          kind: 'stopped',
          how: 'unplaced',
          manager: placingManager,
        });
  });
};

/** `docker compose down` is the usual way to stop a server, so its removal counts as a stop for this long, ms. */
const REMOVED_SERVER_MS = 3_600_000;

/** Why a container that does not run is no fault; undefined if it is one. */
const containerRetirement = ({ previous, nowMs }: EvaluationInput, member: EvaluatedInstance) => {
  const { id, unit, checks, verdict } = member;
  if (unit !== undefined && isFinishedOneOff(unit)) return 'finished';
  if (!isMissing(unit)) return undefined;
  const before = previous?.instances.get(id);
  const isLongGone =
    before?.isRetired || (before?.verdict === 'down' && nowMs - before.sinceMs > REMOVED_SERVER_MS);
  // If the checks pass, a container of another name has taken over its port.
  return checks.length === 0 || verdict === 'ok' || isLongGone ? 'removed' : undefined;
};

/** A unit that somebody has started after the boot, and that has exited at once, is a problem for this long, ms. */
const EARLY_EXIT_MS = 3_600_000;

/** Whether the unit has exited at once, and nothing shows that it should have kept running. */
const isFinishedJob = (
  { facts, nowMs }: EvaluationInput,
  node: NodeName,
  unit: UnitFacts,
  followUp: UnitFollowUp | undefined,
): boolean => {
  const snapshot = facts.units.get(node);
  if (snapshot === undefined || !exitedAtOnce(unit)) return false;
  const isStartedAfterBoot = (unit.inactiveExitMs ?? 0) > (snapshot.bootFinishedMs ?? Infinity);
  const isRecent = (elapsedOnNode(snapshot, unit.inactiveExitMs, nowMs) ?? Infinity) < EARLY_EXIT_MS;
  return (
    !(isStartedAfterBoot && isRecent) && !followUp?.startsInBackground && !followUp?.settings?.expectsProcess
  );
};

/** Why a unit that does not run is no fault; undefined if it is one. */
const unitRetirement = (
  input: EvaluationInput,
  service: Service,
  { node, verdict, wasNeverEnabled }: EvaluatedInstance,
  isPlaced: boolean,
) => {
  const { facts } = input;
  const unit = verdict === 'ok' ? undefined : unitOn({ facts }, node, service.unit);
  if (unit === undefined || !isDownForGood(unit)) return undefined;
  const followUp = followUpOn(facts, node, service.unit);
  if (isMissing(unit)) return followUp?.rejection === undefined ? 'removed' : undefined;
  if (service.checks.length === 0 && isFinishedJob(input, node, unit, followUp)) return 'finished';
  // Being disabled shows no intent if a reboot stopped the unit, or if it was already disabled while it served.
  if (ranUntilShutdown(input, service, node)) return undefined;
  if (wasNeverEnabled && service.checks.length > 0) return undefined;
  const isManaged = isPlaced && managerOn(facts.units.get(node)) !== undefined;
  return isIdle(unit) && isNotStartedAtBoot(facts, node, unit) && !isManaged
    ? 'stopped and disabled'
    : undefined;
};

/** The checks of a stopped and disabled unit pass if another service has taken over its port, as nginx from Apache. */
const replacement = (
  { topology, facts }: EvaluationInput,
  service: Service,
  { node, verdict }: EvaluatedInstance,
  allInstances: readonly EvaluatedInstance[],
) => {
  const unit = verdict === 'ok' ? unitOn({ facts }, node, service.unit) : undefined;
  if (unit === undefined || !isIdle(unit) || !isDisabled(unit)) return undefined;
  const sharesPort = (other: EvaluatedInstance): boolean =>
    serviceByName(topology, other.service)?.checks.some(
      ({ port }) => port > 0 && service.checks.some((own) => own.port === port),
    ) === true;
  return allInstances.some((other) => other.node === node && isUp(other.unit) && sharesPort(other))
    ? 'stopped and disabled'
    : undefined;
};

/**
 * Marks the members that were removed, or stopped and disabled, as healthy, unless a dependent fails without them. This
 * applies only to a discovered topology: a topology file or a cluster manager says that they should run. `allInstances`
 * holds the instances of all services.
 */
export const withRetired = (
  input: EvaluationInput,
  service: Service,
  placed: ManagedPlacement | undefined,
  members: readonly EvaluatedInstance[],
  allInstances: readonly EvaluatedInstance[],
): readonly EvaluatedInstance[] => {
  const { topology } = input;
  if (!topology.isDiscovered || placed?.manager || placed?.isSingle) return members;
  const retirementOf = (member: EvaluatedInstance) =>
    isContainer(service.unit)
      ? containerRetirement(input, member)
      : (replacement(input, service, member, allInstances) ??
        unitRetirement(input, service, member, placed !== undefined));
  const remaining = members.filter((one) => retirementOf(one) === undefined);
  if (remaining.length === members.length) return members;
  // A retired member still counts towards the quorum until the others report that their group has shrunk.
  const needsMajority = service.quorum !== undefined && service.quorum.votes === undefined;
  if (needsMajority && remaining.some(({ clusterSize }) => clusterSize !== remaining.length)) return members;
  const callers = dependentsOf(topology, service.name).map((one) => one.service);
  const failingCallers = allInstances.filter(
    (instance) => callers.includes(instance.service) && isUp(instance.unit) && isNotServing(instance),
  );
  return members.map((member) => {
    const retirement = retirementOf(member);
    if (retirement === undefined) return member;
    const isStillNeeded = failingCallers.some(({ node }) => remaining.length === 0 || node === member.node);
    if (isStillNeeded) return member;
    return {
      ...withPlacementCondition(member, 'ok', { kind: 'retired', how: retirement }),
      checks: [],
      stale: false,
      isRetired: true,
    };
  });
};
