/**
 * Decides which servers are drained. HAProxy's own log is the source, so every console knows the same ones. The audit
 * log adds who drained a server and why, and stands in for a balancer that cannot be read. Pure.
 */

import { FAILOVER_MS, type LoggedDrain } from '../../model/backends.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { balancerSuffix, haproxyDrainName } from '../../model/drain.ts';
import type { LeftDrained } from '../../model/drain-schema.ts';
import { instanceSubject } from '../../model/finding.ts';
import { instancesOn, isSshUp, membersOf, oncePerCluster } from '../../model/lookup.ts';
import { serverMatcher, withLocalProxies } from '../../model/pool-members.ts';
import { readingOfRun } from './backends.ts';

/** A drained server. With `isForeign`, the audit log does not say who drained it, and `target` is its own instance. */
export type DrainedServer = LeftDrained & { readonly isForeign?: true };

const readingOf = (cluster: ClusterHealth, { node, unit }: InstanceState) =>
  isSshUp(cluster, node) ? readingOfRun(cluster.facts.backends.get(node), unit) : undefined;

/** Whether the balancer's log shows that somebody else, or a reload, has put the server back. */
const isBackInService = (cluster: ClusterHealth, { name }: LeftDrained): boolean => {
  const balancer = cluster.instances.values().find((instance) => name.endsWith(balancerSuffix(instance)));
  const reading = balancer && readingOf(cluster, balancer);
  if (balancer === undefined || reading === undefined || reading.isIncomplete) return false;
  const inMaintenance = reading.backends.flatMap((backend) =>
    backend.unusable.flatMap((one) => (one.state === 'maintenance' ? { ...one, backend: backend.name } : [])),
  );
  return ![...(reading.drained ?? []), ...inMaintenance].some(
    (server) => haproxyDrainName(server.backend, server.name, balancer) === name,
  );
};

/** A drain in a balancer's log. `front` is the watched instance to which the balancer connects, if it is known. */
type LocatedDrain = LoggedDrain & {
  readonly fullName: string;
  readonly balancer: InstanceState;
  readonly front: InstanceState | undefined;
};

const locatedDrains = oncePerCluster((cluster): readonly LocatedDrain[] =>
  cluster.topology.services
    .filter(({ logsBackends }) => logsBackends)
    .flatMap(({ name }) => membersOf(cluster, name))
    .flatMap((balancer) =>
      (readingOf(cluster, balancer)?.drained ?? []).map((drain) => ({
        ...drain,
        fullName: haproxyDrainName(drain.backend, drain.name, balancer),
        balancer,
        front: cluster.instances.values().find((one) => serverMatcher(cluster, balancer.node, one)(drain)),
      })),
    ),
);

/** The balancer logs the drain of an action before its end, or this soon after its start, allowing for clocks, ms. */
const LOG_DELAY_MS = 5000;

/**
 * Returns the drains in the audit log. A record no longer counts if the balancer has logged a later drain of its
 * server, because somebody has then put it back and drained it again.
 */
export const recordedDrains = (cluster: ClusterHealth): readonly LeftDrained[] =>
  [...cluster.facts.leftDrained.values()]
    .flat()
    .filter(({ name, sinceMs }) =>
      locatedDrains(cluster).every((one) => one.fullName !== name || one.sinceMs <= sinceMs + LOG_DELAY_MS),
    );

/** Whether the server is drained and is a watched instance, so that `drainedServers` or a running action covers it. */
export const isLocatedDrain = (cluster: ClusterHealth, name: string): boolean =>
  locatedDrains(cluster).some(({ fullName, front }) => fullName === name && front !== undefined);

/** A drain that the audit log does not know is reported only once it has outlasted an ordinary restart. */
const foreignDrains = (cluster: ClusterHealth): readonly DrainedServer[] => {
  const drains = locatedDrains(cluster).filter(({ sinceMs }) => cluster.atMs - sinceMs >= FAILOVER_MS);
  const knownNames = [
    ...recordedDrains(cluster).map(({ name }) => name),
    ...[...cluster.facts.drainsUnderWay.values()].flat(),
  ];
  return drains.flatMap(({ fullName: name, front, sinceMs }) =>
    front === undefined || knownNames.includes(name)
      ? []
      : { name, target: instanceSubject(front), sinceMs, isForeign: true as const },
  );
};

/** Returns the drained servers, except those that a running action is about to put back. */
export const drainedServers = oncePerCluster((cluster): readonly DrainedServer[] => [
  ...recordedDrains(cluster).filter((server) => !isBackInService(cluster, server)),
  ...foreignDrains(cluster),
]);

/** Returns the servers that an operator has drained on purpose, and that are in service again without an undrain. */
export const vanishedDrains = (cluster: ClusterHealth): readonly LeftDrained[] =>
  recordedDrains(cluster).filter(
    // The audit log may be read before the balancer's log.
    (server) =>
      server.isDeliberate && cluster.atMs - server.sinceMs >= FAILOVER_MS && isBackInService(cluster, server),
  );

/** Returns the instances that get the requests of the server whose own instance is `front`. */
export const instancesBehind = (cluster: ClusterHealth, front: InstanceState): readonly InstanceState[] =>
  instancesOn(cluster, front.node).filter((one) => withLocalProxies(cluster, one).includes(front));

/** Returns the drained servers whose requests would reach the instance. */
export const drainsInFrontOf = (cluster: ClusterHealth, instance: InstanceState): readonly DrainedServer[] =>
  drainedServers(cluster).filter(({ name, target }) => {
    if (target.node !== instance.node) return false;
    const front = locatedDrains(cluster).find(({ fullName }) => fullName === name)?.front;
    if (front !== undefined) return withLocalProxies(cluster, instance).includes(front);
    return target.kind !== 'instance' || target.service === instance.service;
  });
