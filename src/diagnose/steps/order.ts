/**
 * Sorts the proposed repair steps. Steps that restore a lost quorum come first, and last resorts come last. Within each
 * group, dependencies come first, and a step that has recently been tried without success moves back. Each proposal has
 * a `position` in the start order of the units, and gets a penalty that orders the steps for one service. Pure.
 */

import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { subjectUnit } from '../../model/lookup.ts';
import type { ServiceName } from '../../model/topology.ts';
import { elapsedOnNode, hasFailed, hasFailedToStart, isUp } from '../../model/unit-state.ts';
import { isVoter, leadsOrFollows } from '../../model/votes.ts';
import { obstacleOn } from './obstacles.ts';
import { promotionHazard } from './promotion.ts';
import { byPosition, type NextStep, type Proposal } from './proposal.ts';

/** A start that did not help. `agoMs` is 0 while systemd keeps retrying. A manual start resets `restarts`. */
type FailedStart = { readonly agoMs: number; readonly restarts: number };

/** A unit that started within this time and is still faulty counts as restarted without success, ms. */
const RECENT_START_MS = 300_000;
/** Starts within this many ms count as simultaneous. Otherwise the order would change with each poll. */
const SIMULTANEOUS_MS = 5000;

/** The last start of the step's unit that did not help, whoever tried it; undefined if there was none. */
const lastFailedStart = (cluster: Cluster, { action, manualTarget }: Proposal): FailedStart | undefined => {
  const target = manualTarget ?? action?.target;
  const unit = target && subjectUnit(cluster, target);
  const snapshot = target && cluster.facts.units.get(target.node);
  if (target === undefined || unit === undefined || snapshot === undefined) return undefined;
  const { restarts = 0 } = unit;
  const agoMs = elapsedOnNode(snapshot, unit.inactiveExitMs, cluster.atMs) ?? Infinity;
  if (isUp(unit) && !hasFailedToStart(unit)) return agoMs < RECENT_START_MS ? { agoMs, restarts } : undefined;
  if (!hasFailedToStart(unit) && obstacleOn(cluster.facts, target.node, unit.unit) === undefined)
    return undefined;
  return { agoMs: hasFailed(unit) ? agoMs : 0, restarts };
};

/**
 * Whether `start` came clearly after `other`. While systemd keeps retrying both units, the one with clearly fewer
 * restarts was started by hand more recently.
 */
const isMoreRecent = (start: FailedStart, other: FailedStart): boolean => {
  const areBothRetrying = start.agoMs + other.agoMs === 0;
  return areBothRetrying ? start.restarts + 1 < other.restarts : start.agoMs + SIMULTANEOUS_MS < other.agoMs;
};

/** Returns a number from 0 to 2. Of two steps for one service, the one with the lower penalty comes first. */
type PenaltyOf = (proposal: Proposal) => number;

/** The highest penalty, so that a group's last primary is started before a member whose start may lose data. */
const DATA_LOSS_PENALTY = 2;

/** The steps that have failed before, each with a penalty from 1 to below 2. A more recent failure has a higher one. */
const failurePenalties = (cluster: Cluster, proposals: readonly Proposal[]) => {
  const failures = proposals.flatMap((proposal) => {
    const start = lastFailedStart(cluster, proposal);
    return start === undefined ? [] : [{ proposal, start }];
  });
  return failures.map(({ proposal, start }) => {
    // A manual step must stay before the start that depends on it.
    const earlierFailures =
      proposal.action === undefined ? [] : failures.filter((other) => isMoreRecent(start, other.start));
    return { proposal, penalty: 1 + earlierFailures.length / failures.length };
  });
};

/** Rates all steps. A step inherits the penalty of any failed step that must come before it on its node. */
const computePenalties = (cluster: Cluster, proposals: readonly Proposal[]): PenaltyOf => {
  // One step may be about several nodes, such as a log that says the same on each.
  const failuresByNode = Map.groupBy(
    failurePenalties(cluster, proposals).flatMap((failure) =>
      failure.proposal.nodes.map((node) => ({ ...failure, node })),
    ),
    ({ node }): NodeName | undefined => node,
  );
  const rate = ({ action, restoredInstances, nodes, position }: Proposal): number => {
    if (action && restoredInstances.some((member) => promotionHazard(cluster, member)))
      return DATA_LOSS_PENALTY;
    const prerequisites = (failuresByNode.get(nodes[0]) ?? []).filter(
      ({ proposal }) => byPosition(proposal.position, position) <= 0,
    );
    return Math.max(0, ...prerequisites.map(({ penalty }) => penalty));
  };
  const penalties = new Map(proposals.map((proposal) => [proposal, rate(proposal)]));
  return (proposal) => penalties.get(proposal) ?? 0;
};

/** The instance has a vote that is missing now and comes back with it. */
const addsVote = (instance: InstanceState): boolean => isVoter(instance) && !leadsOrFollows(instance);

/**
 * The relative costs of the ways to regain a vote. Bringing back a node that is off (`absentMember`) is more promising
 * than restarting a member whose start has failed (`perPenalty`).
 */
const EFFORT = { additionalNode: 1, absentMember: 2, lastResort: 2, perPenalty: 3, manualRepair: 10 };

/** For each service that lost its quorum: the fewest proposals that give it back. */
const quorumSteps = (
  cluster: Cluster,
  proposals: readonly Proposal[],
  penaltyOf: PenaltyOf,
): ReadonlyMap<ServiceName, readonly Proposal[]> => {
  const nodeOrder = new Map(cluster.inventory.nodes.map(({ name }, index) => [name, index]));
  const chosenNodes = new Set<NodeName>();
  const stepsByService = new Map<ServiceName, readonly Proposal[]>();
  for (const { quorum } of cluster.services.values()) {
    if (quorum?.status !== 'lost') continue;
    const { service, needed, votes } = quorum;
    const members = proposals.flatMap((proposal) =>
      proposal.restoredInstances
        .filter((instance) => instance.service === service && addsVote(instance))
        .map(({ node, verdict }) => ({
          proposal,
          node,
          mayComeBack: verdict === 'starting' || verdict === 'unknown',
        })),
    );
    const effortOf = ({ proposal, node, mayComeBack }: (typeof members)[number]): number => {
      const nodeEffort = chosenNodes.has(node) ? 0 : EFFORT.additionalNode;
      if (proposal.action === undefined)
        return nodeEffort + (mayComeBack ? EFFORT.absentMember : EFFORT.manualRepair);
      return (
        nodeEffort + (proposal.lastResort ? EFFORT.lastResort : 0) + EFFORT.perPenalty * penaltyOf(proposal)
      );
    };
    const cheapestMembers = members
      .toSorted(
        (a, b) => effortOf(a) - effortOf(b) || (nodeOrder.get(a.node) ?? 0) - (nodeOrder.get(b.node) ?? 0),
      )
      .slice(0, Math.max(0, needed - votes));
    if (votes + cheapestMembers.length < needed) continue;
    for (const { node } of cheapestMembers) chosenNodes.add(node);
    const steps = cheapestMembers.map(({ proposal }) => proposal);
    stepsByService.set(service, steps);
  }
  return stepsByService;
};

const RANK = { urgent: 0, normal: 1, lastResort: 2 };

/** Sorts by `RANK`, then by service, penalty, position within the service, and node. */
const sortProposals = (
  cluster: Cluster,
  proposals: readonly Proposal[],
  stepsByQuorum: ReadonlyMap<ServiceName, readonly Proposal[]>,
  penaltyOf: PenaltyOf,
): readonly Proposal[] => {
  const neededSteps = new Set([...stepsByQuorum.values()].flat());
  // A step that comes earlier on the same node is a prerequisite, so it is urgent, too.
  const isPrerequisite = ({ lastResort, nodes, position }: Proposal): boolean =>
    !lastResort &&
    [...neededSteps].some(
      (one) => byPosition(position, one.position) < 0 && one.nodes.some((node) => nodes.includes(node)),
    );
  const urgentSteps = new Set(proposals.filter((one) => neededSteps.has(one) || isPrerequisite(one)));
  const rankOf = (proposal: Proposal): number => {
    if (urgentSteps.has(proposal)) return RANK.urgent;
    return proposal.lastResort ? RANK.lastResort : RANK.normal;
  };
  const nodes = new Map(cluster.inventory.nodes.map(({ name }, index) => [name, index]));
  const nodeIndexOf = ({ nodes: [node] }: Proposal): number => nodes.get(node ?? '') ?? 0;

  return proposals.toSorted(
    (a, b) =>
      rankOf(a) - rankOf(b) ||
      a.position.service - b.position.service ||
      penaltyOf(a) - penaltyOf(b) ||
      byPosition(a.position, b.position) ||
      nodeIndexOf(a) - nodeIndexOf(b),
  );
};

/** Puts the proposals in order, and says for each which quorums it regains. */
export const orderSteps = (cluster: Cluster, proposals: readonly Proposal[]): readonly NextStep[] => {
  const penaltyOf = computePenalties(cluster, proposals);
  const stepsByQuorum = quorumSteps(cluster, proposals, penaltyOf);
  const steps = sortProposals(cluster, proposals, stepsByQuorum, penaltyOf);
  const regainedAt = new Map(
    [...stepsByQuorum].map(([service, neededSteps]) => [
      service,
      steps.findLastIndex((one) => neededSteps.includes(one)),
    ]),
  );
  return steps.map(({ position: _position, restoredInstances: _restored, ...step }, index) => ({
    ...step,
    regains: [...stepsByQuorum.keys()].filter((service) => regainedAt.get(service) === index),
  }));
};
