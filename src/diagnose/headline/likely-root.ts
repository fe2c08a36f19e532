/** Chooses the first of several causes between which no dependency is known. The sentence above it tells the worst effect. */

import type { RootCause } from '../../model/cause.ts';
import type { JudgedCluster } from '../../model/cluster.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { isRecurring } from '../../model/unit.ts';
import { networkBehind } from '../causes/engine/network.ts';
import { ruleFor } from '../causes/rules.ts';
import { showsOwnFault } from '../health/blocked.ts';

/** What speaks for a cause, the strongest first. A unit that runs may be silent or complain for want of another one. */
const EVIDENCE = { fault: 0, silence: 1, complaint: 2 } as const;

const evidenceOf = (cause: RootCause, cluster: JudgedCluster): number => {
  const instances = instancesAmong(cluster, cause.subjects);
  if (!ruleFor(cause).passes || instances.some(showsOwnFault)) return EVIDENCE.fault;
  return instances.some(({ verdict }) => verdict === 'down') ? EVIDENCE.silence : EVIDENCE.complaint;
};

/** A service that was seen to work for so long beside a fault does not fail because of it. */
const UNRELATED_MS = 300_000;

const mayExplain = (cause: RootCause, effect: RootCause, cluster: JudgedCluster): boolean =>
  (cause.verdict === 'down' || cause.verdict === 'degraded') &&
  // What a step or a dispute in a group explains is known.
  !ruleFor(cause).coversGroup &&
  cause.subjects.every((subject) => !('step' in subject)) &&
  effect.sinceMs - Math.max(cause.sinceMs, cluster.facts.startedAtMs) < UNRELATED_MS &&
  // No server waits for the job of a timer. One that needs a unit of the operating system says so.
  !instancesAmong(cluster, cause.subjects).some(
    ({ service, unit }) =>
      isSystemOrJob(serviceByName(cluster.topology, service)) || (unit !== undefined && isRecurring(unit)),
  ) &&
  // A disk that no service keeps its data on harms only its own node.
  (cause.reason?.kind !== 'host' ||
    cause.services.length > 0 ||
    cause.nodes.some((node) => effect.nodes.includes(node)));

/** The cause that is more likely the root than the first of `causes`, or else that one. */
export const likelyRoot = (causes: readonly RootCause[], cluster: JudgedCluster): RootCause | undefined => {
  const [first, ...others] = causes;
  const network = first && networkBehind(first, others, cluster);
  if (network !== undefined) return network;
  if (first === undefined || evidenceOf(first, cluster) === EVIDENCE.fault) return first;
  const { topology } = cluster;
  // A written topology names what a service needs. What it does not link is a fault of its own.
  const levelOf = ({ services: [name = ''] }: RootCause): number =>
    topology.isFound ? (serviceByName(topology, name)?.level ?? 0) : 0;
  return [first, ...others.filter((cause) => mayExplain(cause, first, cluster))]
    .map((cause) => ({ cause, evidence: evidenceOf(cause, cluster), level: levelOf(cause) }))
    .toSorted((a, b) => a.evidence - b.evidence || a.level - b.level)[0]?.cause;
};
