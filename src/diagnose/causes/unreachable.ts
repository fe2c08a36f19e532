/** Causes where a whole node is gone: no check gets through, or it refuses everything while it boots or shuts down. */

import type { RootCause } from '../../model/cause.ts';
import type { InstanceState, JudgedCluster, NodeState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, isOutOfReach, nodeByName } from '../../model/lookup.ts';
import type { Reason } from '../../model/reason.ts';
import { plural } from '../../model/text/durations.ts';
import { listNodes, onNodes } from '../../model/text/name-lists.ts';
import { manualStep } from '../next-steps/proposal.ts';
import { type CauseDraft, type CauseRule, ofNodes, RANK, type Root, ruleRoot } from './parts/rule.ts';
import { capitalPlaceText, nodeLossText, OTHERS_MAY_SEE, tightestQuorum } from './parts/sentences.ts';
import { earliestSince, nodeChange } from './parts/timing.ts';

const nodeRoot = (node: NodeName): Root => ruleRoot('node', node);

const instancesOn = (cluster: JudgedCluster, node: NodeName): readonly InstanceState[] =>
  nodeByName(cluster.inventory, node)?.services.flatMap(
    (service) => instanceAt(cluster, { service, node }) ?? [],
  ) ?? [];

const goneNodes = ({ nodes }: JudgedCluster): readonly NodeState[] =>
  [...nodes.values()].filter(({ reachable }) => !reachable);

/** One cause for all of these nodes; none if there is no node. */
const draftNodes = (cluster: JudgedCluster, nodes: readonly NodeState[], reason: Reason): CauseDraft[] => {
  if (nodes.length === 0) return [];
  const changes = nodes.map(
    ({ name, sinceMs }) => [name, nodeChange(sinceMs, instancesOn(cluster, name), cluster)] as const,
  );
  const roots = nodes.map(({ name }) => nodeRoot(name));
  return [{ ...ofNodes(changes), reason, sinceMs: earliestSince(nodes), roots }];
};

const areUnreachable = ({ nodes }: RootCause): string => `${nodes.length === 1 ? 'is' : 'are'} unreachable`;

/** No check of a node gets through. */
export const unreachable: CauseRule = {
  kind: 'unreachable',
  notifyAfterMs: 5000,
  hidesInstances: true,

  // This claims the instances of booting nodes, too.
  claims: {
    instance: (instance, cluster) =>
      isOutOfReach(cluster, instance.node) ? nodeRoot(instance.node) : undefined,
  },

  find: (cluster) => {
    const gone = goneNodes(cluster);
    const hasChecks = gone.some(({ name }) =>
      instancesOn(cluster, name).some(({ checks }) => checks.length > 0),
    );
    const silent = gone.filter(({ power }) => power === undefined);
    return draftNodes(cluster, silent, {
      kind: 'no-check-answered',
      ...(!hasChecks && { hasNoChecks: true }),
    });
  },

  headline: (cause, cluster) => {
    const { nodes } = cause;
    if (nodes.length === cluster.nodes.size) {
      return {
        rank: RANK.allUnreachable,
        sentence:
          nodes.length === 1
            ? `${nodes[0]} is unreachable, and it is the only node.`
            : `All ${nodes.length} nodes are unreachable.`,
        withoutData: true,
        users: OTHERS_MAY_SEE,
      };
    }
    const hidden = [...cluster.instances.values()].filter((one) => isOutOfReach(cluster, one.node)).length;
    const tightest = tightestQuorum(cluster);
    const holds = tightest === undefined ? '' : ` Quorum holds, ${tightest.votes} of ${tightest.expected}.`;
    const gone = `${capitalPlaceText(cause, cluster)} ${areUnreachable(cause)}`;
    // The node was gone before its services could be found, and it may have been the only one to run some.
    if (hidden === 0 && cluster.topology.isFound)
      return {
        rank: RANK.unreachable,
        sentence: `${gone}.${holds}`,
        withoutData: true,
        users: 'It is not known what ran there, nor what users lose.',
      };
    return {
      rank: RANK.unreachable,
      sentence: [
        ...(hidden === 0 ? [] : [`${gone}: ${plural(hidden, 'instance')} unknown.${holds}`]),
        `${gone}.${holds}`,
      ],
      users: nodeLossText(cluster),
    };
  },

  // "9 instances unknown" is for those who operate them.
  recap: (cause, cluster) => `${onNodes(cause.nodes, cluster.nodes.size)} ${areUnreachable(cause)}.`,

  steps: (cause, cluster) => {
    const hidden = cause.nodes.flatMap((node) => instancesOn(cluster, node));
    return [manualStep(cause, cluster, `check power and network of ${listNodes(cause.nodes)}`, hidden)];
  },
};

/** A node refuses all checks, and ssh, for a moment. It has no step: it comes back by itself, or turns out to be down. */
export const booting: CauseRule = {
  kind: 'booting',
  isUnderWay: true,

  find: (cluster) => {
    const refusing = goneNodes(cluster).filter(({ power }) => power !== undefined);
    return draftNodes(cluster, refusing, { kind: 'all-refused' });
  },

  // What the services do is not known until ssh works again and systemd can be asked.
  headline: (cause, cluster) => {
    const { nodes } = cause;
    const isAll = nodes.length === cluster.nodes.size;
    const who = isAll && nodes.length > 1 ? `All ${nodes.length} nodes` : capitalPlaceText(cause, cluster);
    const isStopping = nodes.every((node) => cluster.nodes.get(node)?.power === 'stopping');
    const sentence = isStopping
      ? `${who} ${nodes.length === 1 ? 'shuts' : 'shut'} down.`
      : [`${who} may be booting: no data from systemd yet.`, `${who} may be booting.`];
    return isAll
      ? { rank: RANK.allUnreachable, sentence, withoutData: true }
      : { rank: RANK.unreachable, sentence, users: nodeLossText(cluster) };
  },
};
