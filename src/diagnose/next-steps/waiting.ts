/** Advises to wait: for the members of a group that are on their way, and instead of a restart while something recovers. */

import { instanceSubject } from '../../model/cause.ts';
import type { Cluster, InstanceState, QuorumState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { membersOf } from '../../model/lookup.ts';
import { formatElapsed, plural } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { hardClosure, serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import { elapsedOnNode, isUp } from '../../model/unit.ts';
import { recoversAfter, rejoinMs } from '../health/blocked.ts';
import { isBooting } from '../health/power.ts';
import { atService, earliest, type Proposal, readLog } from './proposal.ts';

const isComing = (instance: InstanceState): boolean => instance.verdict === 'starting' || isBooting(instance);

const ofGroup = (cluster: Cluster, quorum: QuorumState): readonly Proposal[] => {
  const { topology } = cluster;
  const { service, votes, expected, needed } = quorum;
  const coming = membersOf(cluster, service).filter(isComing);
  const cause =
    cluster.causes.find(({ services }) => services.includes(service)) ??
    cluster.causes.find(({ nodes }) => coming.some(({ node }) => nodes.includes(node)));
  if (coming.length === 0 || cause === undefined) return [];
  const nodes = coming.map(({ node }) => node);
  const [first] = coming;
  const about = first && instanceSubject(first);
  const position = {
    ...atService(topology.services.findIndex(({ name }) => name === service)),
    phase: 'wait',
  } as const;
  // From then on, a start counts as late.
  const lateMs = 2 * (serviceByName(topology, service)?.startMs ?? 0);
  return [
    {
      id: `wait ${service}`,
      cause: cause.id,
      words: `wait for ${service} on ${listNodes(nodes)}`,
      why: votes < needed ? `${votes} of ${plural(expected, 'vote')}, ${needed} needed` : 'no leader yet',
      lastResort: false,
      isWait: true,
      nodes,
      position,
      brings: coming,
    },
    {
      id: `await ${service}`,
      cause: cause.id,
      words: readLog(coming),
      ...(about && { about }),
      why: `if not up after ${formatElapsed(lateMs)}: do the members reach each other?`,
      lastResort: true,
      nodes,
      position,
      brings: [],
    },
  ];
};

/** For each group that cannot work until more of its members have started, except those that need another such group. */
export const awaitedMembers = (cluster: Cluster): readonly Proposal[] => {
  const quorums = [...cluster.services.values()].flatMap(({ quorum }) =>
    quorum?.standing === 'lost' || quorum?.standing === 'forming' ? [quorum] : [],
  );
  const names = new Set(quorums.map(({ service }) => service));
  return quorums
    .filter(({ service }) => !hardClosure(cluster.topology, service).some((name) => names.has(name)))
    .flatMap((quorum) => ofGroup(cluster, quorum));
};

/** The nodes on which the service starts or has just started. */
const newOn = (cluster: Cluster, service: ServiceName): readonly NodeName[] => {
  const withinMs = rejoinMs(serviceByName(cluster.topology, service));
  return membersOf(cluster, service).flatMap(({ node, unit, verdict }) => {
    if (verdict === 'starting') return [node];
    const snapshot = cluster.facts.units.get(node);
    if (snapshot === undefined || unit === undefined || !isUp(unit)) return [];
    const upMs = elapsedOnNode(snapshot, unit.activeEnterMs, cluster.atMs);
    return upMs !== undefined && upMs < withinMs ? [node] : [];
  });
};

const whatFor = (cluster: Cluster, service: ServiceName): Pick<Proposal, 'words' | 'why'> => {
  const after = recoversAfter(cluster.services.get(service));
  return after === undefined
    ? {
        words: `wait for ${service} on ${listNodes(newOn(cluster, service))}`,
        why: 'it has just started; what needs it follows',
      }
    : { words: `wait for ${service}`, why: `${after} is back; ${service} follows` };
};

const waitFor = (
  cluster: Cluster,
  service: ServiceName,
  instead: readonly [Proposal, ...Proposal[]],
): Proposal => ({
  id: `wait ${service}`,
  cause: instead[0].cause,
  ...whatFor(cluster, service),
  lastResort: false,
  nodes: [...new Set(instead.flatMap((one) => one.nodes))],
  isWait: true,
  position: earliest(instead.map(({ position }) => position)),
  brings: [...new Set(instead.flatMap(({ brings }) => brings))],
});

/** Replaces each last resort whose service recovers, or where it or one that it needs has only just started. */
export const waitingFirst = (cluster: Cluster, proposals: readonly Proposal[]): readonly Proposal[] => {
  const awaited = new Map<ServiceName, [Proposal, ...Proposal[]]>();
  const rest = proposals.filter((one) => {
    const target = one.lastResort ? one.action?.target : undefined;
    if (target?.kind !== 'instance') return true;
    // What the others need comes last in the closure.
    const needs = [target.service, ...hardClosure(cluster.topology, target.service)];
    const isRecovering = recoversAfter(cluster.services.get(target.service)) !== undefined;
    const service = isRecovering ? target.service : needs.findLast((name) => newOn(cluster, name).length > 0);
    if (service === undefined) return true;
    const known = awaited.get(service);
    if (known === undefined) awaited.set(service, [one]);
    else known.push(one);
    return false;
  });
  const waits = [...awaited].map(([service, instead]) => waitFor(cluster, service, instead));
  const waited = new Map(waits.map((wait) => [wait.id, wait]));
  const merged = rest.map((one) => {
    const same = waited.get(one.id);
    return same === undefined ? one : { ...one, brings: [...new Set([...one.brings, ...same.brings])] };
  });
  return [...waits.filter(({ id }) => !rest.some((one) => one.id === id)), ...merged];
};
