/**
 * Chooses the most likely root among several causes that no known dependency links. A failing check is weak evidence,
 * because a service also fails its checks when another one is down. So a network fault that concerns the service, or a
 * stronger fault from about the same time, is named before it. Pure.
 */

import type { ClusterHealth } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { UNRELATED_MS } from '../../model/finding.ts';
import { instancesAmong, membersOf } from '../../model/lookup.ts';
import { dependenciesOf, isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { isRecurring } from '../../model/unit.ts';
import { detectorOf } from '../detectors/list.ts';
import { showsOwnFault } from '../health/blocked.ts';

/**
 * The network fault among `causes` that concerns the nodes, the group or the dependencies of `cause`; undefined if `cause`
 * has evidence of its own. A fault of a whole node concerns every service on that node.
 */
export const networkBehind = (
  cause: Finding,
  causes: readonly Finding[],
  cluster: ClusterHealth,
): Finding | undefined => {
  const { isTransient, isGroupFault } = detectorOf(cause);
  if (!isTransient && !isGroupFault) return undefined;
  const { topology } = cluster;
  const used = cause.services.flatMap((name) => [
    ...(isGroupFault || serviceByName(topology, name)?.quorum ? [name] : []),
    ...dependenciesOf(topology, name).map(({ service }) => service),
  ]);
  const concerns = ({ services, nodes }: Finding): boolean =>
    [...used, ...(nodes.some((node) => cause.nodes.includes(node)) ? cause.services : [])].some((name) =>
      services.length > 0
        ? services.includes(name)
        : membersOf(cluster, name).some(({ node }) => nodes.includes(node)),
    );
  return causes.find(
    (other) => detectorOf(other).isNetworkFault && !other.isHarmlessToOthers && concerns(other),
  );
};

/** Evidence for a cause, the strongest first: a fault in its unit, process or disk; no answer; a wrong answer. */
const EVIDENCE = { ownFault: 0, silence: 1, wrongAnswer: 2 } as const;

const evidenceOf = (cause: Finding, cluster: ClusterHealth): number => {
  const instances = instancesAmong(cluster, cause.subjects);
  if (!detectorOf(cause).isTransient || instances.some(showsOwnFault)) return EVIDENCE.ownFault;
  return instances.some(({ verdict }) => verdict === 'down') ? EVIDENCE.silence : EVIDENCE.wrongAnswer;
};

const mayExplain = (cause: Finding, effect: Finding, cluster: ClusterHealth): boolean => {
  const { isGroupFault, isTransient } = detectorOf(cause);
  // The effects of a failed first-boot step or of a split group have been traced already.
  const hasKnownEffects =
    (isGroupFault && !isTransient) || cause.subjects.some((subject) => 'step' in subject);
  // No service depends on a timer's job, and a dependency on a unit of the operating system would be declared.
  const isJob = instancesAmong(cluster, cause.subjects).some(
    ({ service, unit }) =>
      isSystemOrJob(serviceByName(cluster.topology, service)) || (unit && isRecurring(unit)),
  );
  // A disk on which no service keeps its data harms only its own node.
  const isOtherDisk =
    cause.reason?.kind === 'host' &&
    cause.services.length === 0 &&
    !cause.nodes.some((node) => effect.nodes.includes(node));
  const isRecent = effect.sinceMs - Math.max(cause.sinceMs, cluster.facts.startedAtMs) < UNRELATED_MS;
  return (
    (cause.verdict === 'down' || cause.verdict === 'degraded') &&
    isRecent &&
    !hasKnownEffects &&
    !isJob &&
    !isOtherDisk
  );
};

/** The cause that is more likely the root than the first of `causes`, or else that first one. */
export const likelyRoot = (causes: readonly Finding[], cluster: ClusterHealth): Finding | undefined => {
  const [first, ...others] = causes;
  const network = first && networkBehind(first, others, cluster);
  if (network !== undefined) return network;
  if (first === undefined || evidenceOf(first, cluster) === EVIDENCE.ownFault) return first;
  const { topology } = cluster;
  // A written topology names all dependencies, so its levels say nothing about services that it does not link.
  const levelOf = ({ services: [name = ''] }: Finding): number =>
    topology.isFound ? (serviceByName(topology, name)?.level ?? 0) : 0;
  return [first, ...others.filter((cause) => mayExplain(cause, first, cluster))]
    .map((cause) => ({ cause, evidence: evidenceOf(cause, cluster), level: levelOf(cause) }))
    .toSorted((a, b) => a.evidence - b.evidence || a.level - b.level)[0]?.cause;
};
