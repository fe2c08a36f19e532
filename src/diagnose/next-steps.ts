/**
 * Turns the causes of an outage into an ordered list of repair steps. Each cause's detector proposes its own steps.
 * This file adds those that span causes: starting what is left down on a node (a "bring-up"), undoing a recent change,
 * repairing ssh, and waiting for a service that is starting. A `Proposal` is a step before it is ordered: `position` is
 * its place in the order, and `restoredInstances` lists the instances that it should bring back. A "last resort" is a
 * restart that may not help. Pure.
 */

import { targetPhrase, unitLabel } from '../model/actions/action-name.ts';
import type { Cluster, InstanceState, QuorumState } from '../model/cluster.ts';
import { type Finding, instanceSubject, subjectNode, suspectsOf } from '../model/finding.ts';
import type { ClusterNode, NodeName } from '../model/inventory.ts';
import {
  explainedBy,
  instancesAmong,
  leadingCause,
  membersOf,
  nodeByName,
  sshFailureOf,
} from '../model/lookup.ts';
import type { NodeUnits, SshFailure } from '../model/observation.ts';
import { formatAge } from '../model/text/durations.ts';
import { listNames, listNodes, nodesPhrase } from '../model/text/name-lists.ts';
import { plural } from '../model/text/phrases.ts';
import { allHardDependencies, expectedStartupMs, serviceByName } from '../model/topology/graph.ts';
import { instancesWithUnits, topologyOn } from '../model/topology/shared-unit-names.ts';
import type { ServiceName, UnitName } from '../model/topology.ts';
import { elapsedOnNode, isUp } from '../model/unit-state.ts';
import { type Undo, undoOf } from './clues/changes.ts';
import { differencesOf } from './clues/differences.ts';
import { detectorOf } from './detectors/list.ts';
import { rejoinMs } from './health/blocked.ts';
import { isBooting } from './health/power.ts';
import { predictBringUp } from './health/units-to-start.ts';
import { withBootstraps } from './steps/bootstrap.ts';
import { deferToClusterManagers } from './steps/cluster-managers.ts';
import { withObstacles } from './steps/obstacles.ts';
import { orderSteps } from './steps/order.ts';
import { promotionHazard } from './steps/promotion.ts';
import {
  earliestPosition,
  instancesText,
  manualStep,
  type NextStep,
  type Proposal,
  positionBefore,
  proposedUnit,
  READ_LOG,
  readLogAdvice,
  servicePosition,
  startPosition,
  startText,
} from './steps/proposal.ts';
import { undrainSteps } from './steps/undrain.ts';

export const RUNNING_UNIT_STATE = { active: 'active', sub: 'running', result: 'success', job: 0 } as const;

/** The snapshot as it will be when these units run. */
const withRunning = (snapshot: NodeUnits, runningUnits: readonly UnitName[]): NodeUnits => ({
  ...snapshot,
  units: snapshot.units.map((unit) =>
    runningUnits.includes(unit.unit) ? { ...unit, ...RUNNING_UNIT_STATE } : unit,
  ),
});

/**
 * Returns the steps for the units that will still be down on a node after the restarts in `reruns`. A start of the boot
 * target brings all of them back at once; a single stopped unit is started alone.
 */
const startStepsOn = (
  cluster: Cluster,
  node: ClusterNode,
  causes: readonly Finding[],
  reruns: readonly Proposal[],
): readonly Proposal[] => {
  const { facts } = cluster;
  const snapshot = facts.units.get(node.name);
  const leadingStartCause = causes.find((cause) => detectorOf(cause).needsOnlyStart) ?? causes[0];
  if (snapshot === undefined || leadingStartCause === undefined) return [];
  const topology = topologyOn(cluster.topology, node);
  const runningUnits = reruns.flatMap((proposal) => proposedUnit(cluster, proposal) ?? []);
  const { starts } = predictBringUp(
    topology,
    node,
    withRunning(snapshot, runningUnits),
    facts.conditions.get(node.name),
  );
  const singleStarts = causes.flatMap((cause) =>
    cause.subjects
      .filter((subject) => subjectNode(subject) === node.name)
      .flatMap((subject) => detectorOf(cause).start?.(cause, cluster, subject) ?? []),
  );
  const singleUnits = singleStarts.map((proposal) => proposedUnit(cluster, proposal));
  const restoredInstances = instancesWithUnits(cluster, node.name, starts);
  // A replica may have to wait for its primary, which in turn may need the other units of this node.
  const mustWait =
    singleStarts.length > 0 && restoredInstances.some((member) => promotionHazard(cluster, member));
  if (mustWait || starts.every((unit) => singleUnits.includes(unit)))
    return withObstacles(cluster, singleStarts);
  const bringUp: Proposal = {
    id: `bring-up ${node.name}`,
    cause: leadingStartCause.id,
    action: { verb: 'bring-up', target: { kind: 'node', node: node.name } },
    message: startText(topology, starts, node.name),
    why: `starts ${listNames(starts.map(unitLabel))}`,
    lastResort: false,
    nodes: [node.name],
    expectedMs: expectedStartupMs(topology, starts),
    position: earliestPosition(starts.map((unit) => startPosition(cluster, unit, node.name))),
    restoredInstances,
  };
  const remainingStarts = withObstacles(cluster, singleStarts).flatMap((proposal): Proposal[] => {
    // A proposal outside `singleStarts` is a manual step that `withObstacles` has added. The unit cannot start until
    // that step is done, so it comes before the bring-up.
    if (!singleStarts.includes(proposal))
      return [{ ...proposal, position: positionBefore([proposal, bringUp]) }];
    return starts.includes(proposedUnit(cluster, proposal) ?? '') ? [] : [proposal];
  });
  return [bringUp, ...remainingStarts];
};

/** True if only failing checks show this cause, and one of its suspects is a proven fault. */
const hasProvenSuspect = (cause: Finding, { causes }: Cluster): boolean =>
  cause.isUnexplained === true && suspectsOf(cause, causes).some(({ isUnexplained }) => !isUnexplained);

/** Puts the manual step that the detector has advised before the cause's other steps. */
const withAdvice = (cause: Finding, cluster: Cluster, steps: readonly Proposal[]): readonly Proposal[] => {
  if (cause.advice === undefined) return steps;
  const affected = [...instancesAmong(cluster, cause.subjects), ...explainedBy(cause, cluster)];
  // A recurring fault's instances are healthy between two episodes, so the step does not restore them.
  const restoredInstances = affected.filter(({ verdict }) => verdict !== 'ok');
  const { text, why } = cause.advice;
  const step = {
    ...manualStep(cause, cluster, text, restoredInstances),
    why,
    lastResort: hasProvenSuspect(cause, cluster),
  };
  const reruns = steps.filter(({ action }) => action?.verb === 'rerun');
  return [
    reruns.length === 0 ? step : { ...step, position: positionBefore(reruns), restoredInstances: [] },
    ...steps,
  ];
};

/** Says how to undo a recent change, or else a file or package that differs from the healthy nodes. */
const undoRemedy = (cause: Finding, cluster: Cluster): Undo | undefined => {
  const undo = undoOf(cause, cluster);
  if (undo !== undefined) return undo;
  const difference = differencesOf(cause, cluster).find(({ kind, paths }) => paths || kind === 'package');
  return (
    difference && { message: `undo what differs in ${difference.paths ? difference.name : 'its package'}` }
  );
};

/** Puts the reversal of a recent change first, if the cause's own steps only try a restart or point to the log. */
const withUndo = (cause: Finding, cluster: Cluster, steps: readonly Proposal[]): readonly Proposal[] => {
  const [first] = steps;
  const instances = instancesAmong(cluster, cause.subjects);
  // A series of restarts comes from a person or a tool, so undoing a change would not stop it.
  if (
    first === undefined ||
    instances.length === 0 ||
    hasProvenSuspect(cause, cluster) ||
    cause.isRestartSeries
  )
    return steps;
  const lacksSureRepair = first.lastResort || first.isVague || detectorOf(cause).suggestsUndo;
  // For a unit file that systemd cannot load, a known change is undone, but a mere difference between nodes is not.
  const isUnitFileUnusable = cause.reason?.kind === 'unusable';
  const remedy = lacksSureRepair ? undoRemedy(cause, cluster) : isUnitFileUnusable && undoOf(cause, cluster);
  if (!remedy) return steps;
  const step = manualStep(cause, cluster, `${remedy.message}: ${instancesText(instances)}`, instances);
  const why = remedy.command ?? step.why;
  return [
    { ...step, id: `undo ${step.id}`, why, position: positionBefore(steps, 'undo'), restoredInstances: [] },
    ...steps,
  ];
};

/**
 * Inserts "read the log" before the first last resort that no step for its cause or that cause's suspects precedes.
 * Such a restart is only a guess.
 */
const withLogFirst = ({ causes }: Cluster, steps: readonly NextStep[]): readonly NextStep[] => {
  const comesFirst = (step: NextStep): boolean => {
    const related = [step.cause, ...(causes.find(({ id }) => id === step.cause)?.suspects ?? [])];
    return step === steps.find(({ cause }) => related.includes(cause));
  };
  const guessIndex = steps.findIndex((step) => step.lastResort && step.action && comesFirst(step));
  const guessedStep = steps[guessIndex];
  if (guessedStep?.action === undefined) return steps;
  const { id, cause, why, nodes, action } = guessedStep;
  const text = `${READ_LOG} ${targetPhrase(action.target)}`;
  const defaults = { lastResort: false, regains: [] };
  return steps.toSpliced(guessIndex, 0, {
    ...defaults,
    id: `log ${id}`,
    cause,
    manualTarget: action.target,
    message: text,
    why,
    nodes,
  });
};

/**
 * Moves the first step of the headline's cause to the front, if it is manual advice about slow or failing requests. It
 * then precedes the repair of faults that do not explain those requests.
 */
const withHeadlineFirst = (cluster: Cluster, steps: readonly NextStep[]): readonly NextStep[] => {
  const leading = leadingCause(cluster);
  const first = steps.find(({ cause }) => cause === leading?.id);
  if (leading === undefined || first === undefined || first.action !== undefined) return steps;
  const { delaysCallers, onlyQuotesLog } = detectorOf(leading);
  const isAboutRequests = delaysCallers ?? onlyQuotesLog ?? leading.reason?.kind === 'internal-fault';
  return isAboutRequests ? [...new Set([first, ...steps])] : steps;
};

/** `off` means that ssh is not configured for the node. The failure `no-systemd` is repaired by a bring-up. */
type SshObstacle = 'off' | SshFailure;

/** Why no action can run on a node; undefined if it can, or while its connection is being made. */
const sshObstacleOn = ({ inventory, nodes }: Cluster, node: NodeName): SshObstacle | undefined =>
  nodeByName(inventory, node)?.ssh === undefined ? 'off' : sshFailureOf(nodes.get(node)?.connection);

const sshStepText = (
  obstacle: SshObstacle,
  nodesText: string,
  [node = '']: readonly NodeName[],
): Pick<Proposal, 'message' | 'why' | 'action'> => {
  if (obstacle !== 'off' && obstacle.kind === 'no-systemd') {
    const action = { verb: 'bring-up', target: { kind: 'node', node } } as const;
    return { message: `bring up ${node}`, why: obstacle.detail, action };
  }
  if (obstacle === 'off')
    return {
      message: `turn on ssh to ${nodesText}`,
      why: 'systemd then reports the cause, and actions work',
    };
  const hop = obstacle.atJump === true ? 'the jump host' : `ssh to ${nodesText}`;
  return { message: `fix ${hop}: ${obstacle.remedy}`, why: obstacle.detail };
};

/** A proposed action that cannot run, because ssh to its node does not work. */
type BlockedProposal = { readonly proposal: Proposal; readonly obstacle: SshObstacle };

/** Whether the step that repairs ssh replaces this one. A bring-up out of rescue mode starts all units anyway. */
const isReplaced = ({ proposal, obstacle }: BlockedProposal): boolean =>
  proposal.lastResort || (obstacle !== 'off' && obstacle.kind === 'no-systemd');

/** Proposals with the same key share one step that repairs ssh. */
const obstacleKey = ({ proposal, obstacle }: BlockedProposal): string => {
  if (obstacle === 'off') return obstacle;
  if (obstacle.kind === 'no-systemd') return `${obstacle.kind} ${proposal.nodes[0]}`;
  return `${obstacle.kind}${obstacle.atJump ? ' jump-host' : ''}`;
};

/** Adds the steps that repair ssh, and removes the last resorts on those nodes. */
const withSshFirst = (cluster: Cluster, proposals: readonly Proposal[]): readonly Proposal[] => {
  const blocked = proposals.flatMap((proposal): BlockedProposal[] => {
    const [node = ''] = proposal.nodes;
    const obstacle = proposal.action === undefined ? undefined : sshObstacleOn(cluster, node);
    return obstacle === undefined ? [] : [{ proposal, obstacle }];
  });
  if (blocked.length === 0) return proposals;
  const sshSteps = [...Map.groupBy(blocked, obstacleKey)].flatMap(([key, group]): Proposal | [] => {
    const [first] = group;
    if (first === undefined) return [];
    const affectedNodes = new Set(group.flatMap(({ proposal }) => proposal.nodes));
    const nodes = cluster.inventory.nodes.flatMap(({ name }) => (affectedNodes.has(name) ? [name] : []));
    return {
      id: `ssh ${key}`,
      cause: first.proposal.cause,
      nodes,
      lastResort: false,
      ...sshStepText(first.obstacle, nodesPhrase(nodes, cluster.inventory.nodes.length), nodes),
      // All other steps on the node need ssh, and -1 sorts before every service.
      position: servicePosition(-1),
      restoredInstances: group.filter(isReplaced).flatMap(({ proposal }) => proposal.restoredInstances),
    };
  });
  const replaced = new Set(blocked.filter(isReplaced).map(({ proposal }) => proposal));
  return [...sshSteps, ...proposals.filter((proposal) => !replaced.has(proposal))];
};

const isComingUp = (instance: InstanceState): boolean =>
  instance.verdict === 'starting' || isBooting(instance);

/** Proposes to wait for the quorum's starting members and, as a last resort, to read their logs. */
const quorumWaitSteps = (cluster: Cluster, quorum: QuorumState): readonly Proposal[] => {
  const { topology } = cluster;
  const { service, votes, expected, needed } = quorum;
  const startingMembers = membersOf(cluster, service).filter(isComingUp);
  const cause =
    cluster.causes.find(({ services }) => services.includes(service)) ??
    cluster.causes.find(
      ({ nodes, services }) =>
        startingMembers.some(({ node }) => nodes.includes(node)) &&
        (services.length === 0 ||
          services.some((name) => allHardDependencies(topology, service).includes(name))),
    );
  if (startingMembers.length === 0 || cause === undefined) return [];
  const nodes = startingMembers.map(({ node }) => node);
  const index = topology.services.findIndex(({ name }) => name === service);
  const common = { cause: cause.id, nodes, position: { ...servicePosition(index), phase: 'wait' } } as const;
  // A start counts as late after twice its expected time.
  const lateMs = 2 * (serviceByName(topology, service)?.startMs ?? 0);
  return [
    {
      ...common,
      id: `wait ${service}`,
      message: `wait for ${service} on ${listNodes(nodes)}`,
      why: votes < needed ? `${votes} of ${plural(expected, 'vote')}, ${needed} needed` : 'no leader yet',
      lastResort: false,
      isWait: true,
      restoredInstances: startingMembers,
    },
    {
      ...common,
      id: `await ${service}`,
      message: readLogAdvice(startingMembers),
      manualTarget: startingMembers[0] && instanceSubject(startingMembers[0]),
      why: `if it is not up after ${formatAge(lateMs)}, check that the members can reach each other`,
      lastResort: true,
      restoredInstances: [],
    },
  ];
};

/** A step to wait for each quorum that needs more of its members to start, unless it depends on another such quorum. */
const allQuorumWaitSteps = (cluster: Cluster): readonly Proposal[] => {
  const quorums = [...cluster.services.values()].flatMap(({ quorum }) =>
    quorum?.status === 'lost' || quorum?.status === 'forming' ? [quorum] : [],
  );
  const names = new Set(quorums.map(({ service }) => service));
  return quorums
    .filter(({ service }) => !allHardDependencies(cluster.topology, service).some((name) => names.has(name)))
    .flatMap((quorum) => quorumWaitSteps(cluster, quorum));
};

/** The nodes on which the service is starting, or has started within its `rejoinMs`. */
const justStartedOn = (cluster: Cluster, service: ServiceName): readonly NodeName[] => {
  const withinMs = rejoinMs(serviceByName(cluster.topology, service));
  return membersOf(cluster, service).flatMap(({ node, unit, verdict }) => {
    if (verdict === 'starting') return [node];
    const snapshot = cluster.facts.units.get(node);
    if (snapshot === undefined || unit === undefined || !isUp(unit)) return [];
    const upMs = elapsedOnNode(snapshot, unit.activeEnterMs, cluster.atMs);
    return upMs !== undefined && upMs < withinMs ? [node] : [];
  });
};

const waitStep = (cluster: Cluster, service: ServiceName, replaced: readonly Proposal[]): Proposal => ({
  id: `wait ${service}`,
  cause: replaced[0]?.cause ?? '',
  message: `wait for ${service} on ${listNodes(justStartedOn(cluster, service))}`,
  why: 'it has just started, and the services that need it should recover soon',
  lastResort: false,
  nodes: [...new Set(replaced.flatMap((proposal) => proposal.nodes))],
  isWait: true,
  position: earliestPosition(replaced.map(({ position }) => position)),
  restoredInstances: [...new Set(replaced.flatMap(({ restoredInstances }) => restoredInstances))],
});

/** The service to wait for instead of trying a last resort: one that has just started; usually none. */
const serviceToAwait = (cluster: Cluster, { lastResort, action }: Proposal): ServiceName | undefined => {
  if (!lastResort || action?.target.kind !== 'instance') return undefined;
  const { service } = action.target;
  // The most basic dependency comes last in the closure.
  const needs = [service, ...allHardDependencies(cluster.topology, service)];
  return needs.findLast((name) => justStartedOn(cluster, name).length > 0);
};

/** Replaces each last resort with a step to wait, where waiting is likely to be enough. */
const withWaitSteps = (cluster: Cluster, proposals: readonly Proposal[]): readonly Proposal[] => {
  const byAwaitedService = Map.groupBy(proposals, (proposal) => serviceToAwait(cluster, proposal));
  const unchanged = byAwaitedService.get(undefined) ?? [];
  const waits = [...byAwaitedService].flatMap(([service, replaced]) =>
    service ? waitStep(cluster, service, replaced) : [],
  );
  const waitsById = new Map(waits.map((wait) => [wait.id, wait]));
  const merged = unchanged.map((proposal) => {
    const sameWait = waitsById.get(proposal.id);
    return sameWait === undefined
      ? proposal
      : {
          ...proposal,
          restoredInstances: [...new Set([...proposal.restoredInstances, ...sameWait.restoredInstances])],
        };
  });
  return [...waits.filter(({ id }) => !unchanged.some((proposal) => proposal.id === id)), ...merged];
};

/** Returns the reason for each step that must not run in this order, by the id of the step. */
type Guard = (steps: readonly NextStep[]) => ReadonlyMap<string, string>;

/** Orders the steps. A step that the guard refuses becomes manual, which may change the order, so this repeats. */
const orderWithGuard = (
  cluster: Cluster,
  proposals: readonly Proposal[],
  guard?: Guard,
): readonly NextStep[] => {
  const steps = orderSteps(cluster, proposals);
  const refusals = guard?.(steps);
  if (refusals === undefined || refusals.size === 0) return steps;
  const revised = proposals.map((proposal): Proposal => {
    const why = refusals.get(proposal.id);
    const { action, expectedMs: _, ...withoutAction } = proposal;
    return why === undefined || action === undefined
      ? proposal
      : { ...withoutAction, manualTarget: action.target, why, isRefused: true };
  });
  return orderWithGuard(cluster, revised, guard);
};

/** The steps that the cause's detector proposes, after its advice and the reversal of a recent change. */
const stepsOfCause = (cause: Finding, causes: readonly Finding[], cluster: Cluster): readonly Proposal[] => {
  const detector = detectorOf(cause);
  const steps = withAdvice(cause, cluster, detector.steps?.(cause, cluster) ?? []);
  const suspectsNetwork = suspectsOf(cause, causes).some((suspect) => detectorOf(suspect).isNetworkFault);
  if (!suspectsNetwork) return withUndo(cause, cluster, steps);
  // A restart does not fix the network, and may cost a vote.
  return detector.isGroupFault ? [] : steps.filter(({ lastResort }) => !lastResort);
};

/**
 * The steps that would repair the present causes, in the order in which they help most. Empty if there are no causes,
 * or none that can be repaired. Pure: nothing is run. The screen uses `plannedSteps`, which passes the guard.
 */
export const nextSteps = (cluster: Cluster, guard?: Guard): readonly NextStep[] => {
  const causes = cluster.causes.filter(({ inMaintenance }) => !inMaintenance);
  if (causes.length === 0 && cluster.causes.length > 0) return [];
  // 1. Collect the steps of each cause, and then the starts of the units that these steps leave down.
  const detectorSteps = causes.flatMap((cause) => stepsOfCause(cause, causes, cluster));
  const reruns = detectorSteps.filter(({ action }) => action?.verb === 'rerun');
  const causesWithUnitsDown = causes.filter((cause) => detectorOf(cause).hasUnitsDown);
  const starts = cluster.inventory.nodes.flatMap((node) => {
    const concernsNode = ({ nodes }: Pick<Finding, 'nodes'>): boolean => nodes.includes(node.name);
    return startStepsOn(cluster, node, causesWithUnitsDown.filter(concernsNode), reruns.filter(concernsNode));
  });
  // 2. Replace the steps for which a cluster manager or a bootstrap procedure is responsible.
  const proposals = withBootstraps(
    cluster,
    deferToClusterManagers(cluster, [...detectorSteps, ...allQuorumWaitSteps(cluster), ...starts]),
  );
  if (proposals.length === 0) return [];
  // 3. Wait where that is likely to be enough, and repair ssh where an action needs it.
  const feasible = withSshFirst(cluster, withWaitSteps(cluster, proposals));
  // 4. Order the steps.
  const ordered = orderWithGuard(cluster, feasible, guard);
  // An undrain ends an outage sooner than any repair.
  return [...undrainSteps(cluster, causes), ...withHeadlineFirst(cluster, withLogFirst(cluster, ordered))];
};
