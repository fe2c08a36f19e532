/**
 * Sorts the proposed repair steps. Steps that restore a lost quorum come first, and last resorts come last. Within each
 * group, dependencies come first, and a step that has recently been tried without success moves back. Pure.
 */

import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { subjectUnit } from '../../model/lookup.ts';
import type { ServiceName } from '../../model/topology.ts';
import { elapsedOnNode, hasFailed, hasFailedToStart, isUp } from '../../model/unit.ts';
import { isVoter, leadsOrFollows } from '../../model/votes.ts';
import { obstacleOn } from './obstacles.ts';
import { promotionHazard } from './promotion.ts';
import { byPosition, type NextStep, type Proposal } from './proposal.ts';

/** A start that did not help. `agoMs` is 0 while systemd keeps retrying. A manual start resets `restarts`. */
type Try = { readonly agoMs: number; readonly restarts: number };

/** A unit that started within this time and is still faulty counts as restarted without success, ms. */
const LATELY_MS = 300_000;
/** Tries within this many ms count as simultaneous. Otherwise the order would change with each poll. */
const SAME_TRY_MS = 5000;

/** The last start of the step's unit that did not help, whoever tried it; undefined if there was none. */
const lastTry = (cluster: Cluster, { action, about = action?.target }: Proposal): Try | undefined => {
  const unit = about && subjectUnit(cluster, about);
  const snapshot = about && cluster.facts.units.get(about.node);
  if (about === undefined || unit === undefined || snapshot === undefined) return undefined;
  const { restarts = 0 } = unit;
  const agoMs = elapsedOnNode(snapshot, unit.inactiveExitMs, cluster.atMs) ?? Infinity;
  if (isUp(unit) && !hasFailedToStart(unit)) return agoMs < LATELY_MS ? { agoMs, restarts } : undefined;
  if (!hasFailedToStart(unit) && obstacleOn(cluster.facts, about.node, unit.unit) === undefined)
    return undefined;
  return { agoMs: hasFailed(unit) ? agoMs : 0, restarts };
};

const isLater = (one: Try, other: Try): boolean =>
  one.agoMs + other.agoMs === 0 ? one.restarts + 1 < other.restarts : one.agoMs + SAME_TRY_MS < other.agoMs;

/**
 * Rates how doubtful each step is: 0 if it has not failed before, and otherwise from 1 to below 2, higher for a more
 * recent failure. A step is at least as doubtful as those that must come before it on its node. A start that may lose
 * data gets 2, so that the group's last primary comes first.
 */
const doubtsOf = (cluster: Cluster, proposals: readonly Proposal[]): ((one: Proposal) => number) => {
  const tries = proposals.flatMap((one) => {
    const tried = lastTry(cluster, one);
    return tried === undefined ? [] : [{ one, tried }];
  });
  const ownDoubts = tries.map(({ one, tried }) => {
    // A manual step must stay before the start that depends on it.
    const earlier = one.action === undefined ? [] : tries.filter((other) => isLater(tried, other.tried));
    return { one, doubt: 1 + earlier.length / tries.length };
  });
  // One step may be about several nodes, such as a log that says the same on each.
  const onNode = Map.groupBy(
    ownDoubts.flatMap((entry) => entry.one.nodes.map((node) => ({ ...entry, node }))),
    ({ node }): NodeName | undefined => node,
  );
  const doubts = new Map(
    proposals.map((one) => {
      const prerequisites =
        onNode.get(one.nodes[0])?.filter((other) => byPosition(other.one.position, one.position) <= 0) ?? [];
      const mayLoseData = one.action && one.brings.some((member) => promotionHazard(cluster, member));
      return [one, mayLoseData ? 2 : Math.max(0, ...prerequisites.map(({ doubt }) => doubt))];
    }),
  );
  return (one) => doubts.get(one) ?? 0;
};

type Doubt = ReturnType<typeof doubtsOf>;

/** The instance has a vote that is missing now and comes back with it. */
const addsVote = (instance: InstanceState): boolean => isVoter(instance) && !leadsOrFollows(instance);

/** For each service that lost its quorum: the fewest proposals that give it back. */
const quorumSteps = (
  cluster: Cluster,
  proposals: readonly Proposal[],
  doubt: Doubt,
): ReadonlyMap<ServiceName, readonly Proposal[]> => {
  const order = new Map(cluster.inventory.nodes.map(({ name }, index) => [name, index]));
  const chosen = new Set<NodeName>();
  const found = new Map<ServiceName, readonly Proposal[]>();
  for (const { quorum } of cluster.services.values()) {
    if (quorum?.standing !== 'lost') continue;
    const { service, needed, votes } = quorum;
    const members = proposals.flatMap((proposal) =>
      proposal.brings
        .filter((instance) => instance.service === service && addsVote(instance))
        .map(({ node, verdict }) => ({
          proposal,
          node,
          mayComeBack: verdict === 'starting' || verdict === 'unknown',
        })),
    );
    const effort = ({ proposal, node, mayComeBack }: (typeof members)[number]): number => {
      const elsewhere = chosen.has(node) ? 0 : 1;
      // Bringing back a node that is off is more promising than restarting a member whose start has failed.
      if (proposal.action === undefined) return elsewhere + (mayComeBack ? 2 : 10);
      return elsewhere + (proposal.lastResort ? 2 : 0) + 3 * doubt(proposal);
    };
    const wanted = members
      .toSorted((a, b) => effort(a) - effort(b) || (order.get(a.node) ?? 0) - (order.get(b.node) ?? 0))
      .slice(0, Math.max(0, needed - votes));
    if (votes + wanted.length < needed) continue;
    for (const { node } of wanted) chosen.add(node);
    const steps = wanted.map(({ proposal }) => proposal);
    found.set(service, steps);
  }
  return found;
};

const ordered = (
  cluster: Cluster,
  proposals: readonly Proposal[],
  quorums: ReadonlyMap<ServiceName, readonly Proposal[]>,
  doubt: Doubt,
): readonly Proposal[] => {
  const wanted = new Set([...quorums.values()].flat());
  // A step that comes earlier on the same node is a prerequisite, so it is urgent, too.
  const isPrerequisite = ({ lastResort, nodes, position }: Proposal): boolean =>
    !lastResort &&
    [...wanted].some(
      (one) => byPosition(position, one.position) < 0 && one.nodes.some((node) => nodes.includes(node)),
    );
  const urgent = new Set(proposals.filter((one) => wanted.has(one) || isPrerequisite(one)));
  const rankOf = (one: Proposal): number => (urgent.has(one) ? 0 : one.lastResort ? 2 : 1);
  const nodes = new Map(cluster.inventory.nodes.map(({ name }, index) => [name, index]));
  const nodeAt = ({ nodes: [node] }: Proposal): number => nodes.get(node ?? '') ?? 0;

  return proposals.toSorted(
    (a, b) =>
      rankOf(a) - rankOf(b) ||
      a.position.service - b.position.service ||
      doubt(a) - doubt(b) ||
      byPosition(a.position, b.position) ||
      nodeAt(a) - nodeAt(b),
  );
};

/** Puts the proposals in order, and says for each which quorums it regains. */
export const orderSteps = (cluster: Cluster, proposals: readonly Proposal[]): readonly NextStep[] => {
  const doubt = doubtsOf(cluster, proposals);
  const quorums = quorumSteps(cluster, proposals, doubt);
  const steps = ordered(cluster, proposals, quorums, doubt);
  const regainedAt = new Map(
    [...quorums].map(([service, wanted]) => [service, steps.findLastIndex((one) => wanted.includes(one))]),
  );
  return steps.map(({ position: _position, brings: _brings, ...step }, index) => ({
    ...step,
    regains: [...quorums.keys()].filter((service) => regainedAt.get(service) === index),
  }));
};
