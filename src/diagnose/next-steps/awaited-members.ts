/** Steps for a group without a quorum whose members are on their way: wait for them, and look at those that do not come. */

import type { InstanceState, QuorumState } from '../../model/cluster.ts';
import { formatElapsed, plural } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/fit-line.ts';
import { hardClosure, serviceByName } from '../../model/topology/graph.ts';
import { isBooting } from '../health/power.ts';
import type { Candidate, NextStepsInput } from './candidate.ts';

/** The step comes after the start of members that are stopped: without them, the others may wait in vain. */
const AFTER_STARTS = 0.005;

const isComing = (instance: InstanceState): boolean => instance.verdict === 'starting' || isBooting(instance);

/** "read its log: etcd@node02 and 1 other". */
export const readLog = ([first, ...others]: readonly string[]): string =>
  `read its log: ${first}${others.length === 0 ? '' : ` and ${plural(others.length, 'other')}`}`;

const ofGroup = (input: NextStepsInput, quorum: QuorumState): readonly Candidate[] => {
  const { topology, cluster } = input;
  const { service, votes, expected, needed } = quorum;
  const members = (cluster.services.get(service)?.instances ?? []).flatMap(
    (id) => cluster.instances.get(id) ?? [],
  );
  const coming = members.filter(isComing);
  const cause =
    cluster.causes.find(({ services }) => services.includes(service)) ??
    cluster.causes.find(({ nodes }) => coming.some(({ node }) => nodes.includes(node)));
  if (coming.length === 0 || cause === undefined) return [];
  const nodes = coming.map(({ node }) => node);
  const [first] = coming;
  const about = first && ({ kind: 'instance', service: first.service, node: first.node } as const);
  const place = topology.services.findIndex(({ name }) => name === service) + AFTER_STARTS;
  // From then on, a start counts as late.
  const lateMs = 2 * (serviceByName(topology, service)?.startMs ?? 0);
  return [
    {
      id: `wait ${service}`,
      cause: cause.id,
      words: `wait for ${service} on ${listNodes(nodes)}`,
      why: votes < needed ? `${votes} of ${plural(expected, 'vote')}, ${needed} needed` : 'no leader yet',
      lastResort: false,
      nodes,
      place,
      brings: coming.map(({ id }) => id),
    },
    {
      id: `await ${service}`,
      cause: cause.id,
      words: readLog(coming.map(({ id }) => id)),
      ...(about && { about }),
      why: `if not up after ${formatElapsed(lateMs)}: do the members reach each other?`,
      lastResort: true,
      nodes,
      place,
      brings: [],
    },
  ];
};

/** For each group that cannot work until more of its members have started, except those that need another such group. */
export const awaitedMembers = (input: NextStepsInput): readonly Candidate[] => {
  const quorums = [...input.cluster.services.values()].flatMap(({ quorum }) =>
    quorum?.standing === 'lost' || quorum?.standing === 'forming' ? [quorum] : [],
  );
  const names = new Set(quorums.map(({ service }) => service));
  return quorums
    .filter(({ service }) => !hardClosure(input.topology, service).some((name) => names.has(name)))
    .flatMap((quorum) => ofGroup(input, quorum));
};
