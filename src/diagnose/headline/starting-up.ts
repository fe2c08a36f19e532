/** Builds the headline while the cluster starts: the progress, which quorum forms, and what everything waits for. */

import type { Headline, InstanceState, JudgedCluster, QuorumState } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import { plural } from '../../model/text/durations.ts';
import { onNodes } from '../../model/text/name-lists.ts';
import { serviceTitle, startedAfter } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isInactive } from '../../model/unit.ts';
import { reasonText } from '../reasons/text.ts';

/** The instance has begun to start, and does not wait for other units any more. */
const hasBegun = (instance: InstanceState): boolean => !isInactive(instance.unit);

/**
 * The instance that most others on its node wait for; if several are equal, the first in the topology's order, then in
 * the inventory's.
 */
const mostAwaited = (cluster: JudgedCluster, coming: readonly InstanceState[]): InstanceState | undefined => {
  const names = new Set(coming.map(({ service }) => service));
  const followers = new Map([...names].map((name) => [name, startedAfter(cluster.topology, name)]));
  const isWaiting = (name: ServiceName, instance: InstanceState): boolean => {
    const other = cluster.instances.get(instanceId(name, instance.node));
    return other !== undefined && other.verdict !== 'ok' && !hasBegun(other);
  };
  const weightOf = (instance: InstanceState): number =>
    [...(followers.get(instance.service) ?? [])].filter((name) => isWaiting(name, instance)).length;
  const begun = coming.filter(hasBegun);
  const weighed = (begun.length > 0 ? begun : coming).map(
    (instance) => [instance, weightOf(instance)] as const,
  );
  return weighed.toSorted(([, a], [, b]) => b - a)[0]?.[0];
};

const formingText = ({ votes, expected, needed }: QuorumState): string =>
  votes < needed
    ? `${votes} of ${plural(expected, 'vote')}, ${needed} needed`
    : `${votes} of ${plural(expected, 'member')} answer, no leader yet`;

/** The first quorum that still forms: "Chainfire has no quorum yet: 1 of 3 votes, 2 needed." */
const formingLine = (cluster: JudgedCluster): string | undefined => {
  for (const { name, title } of cluster.topology.services) {
    const service = cluster.services.get(name);
    const quorum = service?.quorum;
    if (quorum === undefined || quorum.everHeld === true) continue;
    const isForming = quorum.standing === 'forming' || service?.verdict === 'starting';
    if (isForming) return `${title} has no quorum yet: ${formingText(quorum)}.`;
  }
  return undefined;
};

/** The three lines while services are starting and nothing else is wrong; late services are named. */
export const bringUp = (cluster: JudgedCluster): Headline => {
  const { topology, counts, verdict } = cluster;
  const all = [...cluster.instances.values()];
  const isLate = verdict === 'late';
  const coming = all.filter(
    (instance) => instance.verdict === 'late' || (instance.verdict === 'starting' && !isLate),
  );
  const first = mostAwaited(cluster, coming);
  const ready = `${counts.ok} of ${all.length} instances ready.`;
  const users = formingLine(cluster);
  const lines = users === undefined ? {} : { users };
  const who = cluster.nodes.size === 1 ? 'The host' : 'Cluster';
  if (first === undefined) return { verdict, sentence: `${who} is starting: ${ready}`, ...lines };

  const title = serviceTitle(topology, first.service);
  const how = isLate ? 'is late' : 'is starting';
  const behind = new Set(all.flatMap(({ verdict: its, node }) => (its === 'ok' ? [] : [node])));
  // If all other nodes are healthy, one node restarts or boots, not the whole cluster.
  const isHere = behind.size === 1 && cluster.nodes.size > 1;
  const isOne = coming.length === 1 && (isHere || counts.ok === all.length - 1);
  const late = coming.filter((instance) => instance.service === first.service);
  const where = onNodes(
    late.map((instance) => instance.node),
    cluster.services.get(first.service)?.instances.length ?? 0,
  );
  const whole = isHere
    ? `${title} and ${coming.length - 1} more are starting on ${first.node}: ${ready}`
    : `${who} ${how}: ${ready}`;
  return {
    verdict,
    sentence: isLate || isOne ? `${title} ${how} on ${where}: ${ready}` : whole,
    ...lines,
    cause: `${first.service} on ${first.node} · ${reasonText(first.reason)}`,
  };
};
