/**
 * Attributes failing requests to instances. The instances of a service share its requests, but each has its own access
 * log, or that of a proxy on its node, so the failures of one node say nothing against an action on another. Pure.
 */

import { detectorOf } from '../../diagnose/detectors/list.ts';
import {
  type FailingRequests,
  failedShareOf,
  failingRequests,
  failingRequestsText,
  instanceTraffic,
  servicesWithFailures,
  trafficByService,
} from '../../diagnose/signals/requests.ts';
import type { Plan } from '../../model/action.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { hasSubject, instanceSubject } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { withLocalProxies } from '../../model/pool-members.ts';
import { allDependencies } from '../../model/topology/graph.ts';
import type { RequestFailure, UnitTraffic } from '../../model/traffic.ts';
import { poolMemberships } from '../plan/balancers.ts';
import { changedInstances } from '../plan/changed-instances.ts';

/** Returns the instances whose access logs show the work of the plan's services: themselves, and their local proxies. */
export const frontsOf = (cluster: Cluster, { changes }: Plan): readonly InstanceState[] =>
  changedInstances(cluster, changes).flatMap((instance) => withLocalProxies(cluster, instance));

/** Whether the failures in the log of `proxy` may be those of `server`, as when one nginx balances over the others. */
const balancesOver = (cluster: Cluster, proxy: InstanceState, server: InstanceState): boolean =>
  poolMemberships(cluster, server).some(({ balancer }) => balancer.instance.id === proxy.id);

/** Returns the failures after `sinceMs`, including those that are still too few for an alarm. */
const recentFailures = ({ failures }: UnitTraffic, sinceMs: number): readonly RequestFailure[] =>
  failures.filter(({ novelty, lastMs }) => novelty !== 'extra' && lastMs > sinceMs);

/** Whether the logs show that the failures after `sinceMs` come from other nodes, and that the plan's node has none. */
export const isFaultOfPeers = (
  cluster: Cluster,
  plan: Plan,
  failing: FailingRequests,
  sinceMs: number,
): boolean =>
  frontsOf(cluster, plan).some((front) => {
    const members = trafficByService(cluster).get(front.service) ?? [];
    const own = members.find(({ instance }) => instance.id === front.id);
    const failingMembers = members.filter((member) => recentFailures(member, sinceMs).length > 0);
    if (own === undefined || own.isIncomplete || failingMembers.length === 0) return false;
    if (failingMembers.some((one) => one === own || balancesOver(cluster, one.instance, front))) return false;
    // The log of a balancer may raise the alarm one reading before that of the server behind it.
    const isRelayed =
      allDependencies(cluster.topology, failing.service).includes(front.service) &&
      failedShareOf(members) > failing.share / 2;
    return failing.service === front.service || isRelayed;
  });

type Failure = FailingRequests['failures'][number];

/**
 * Returns the failures after `sinceMs` in the logs of the plan's own node that `counts` accepts. Slow requests are left
 * out, because an instance gets more load while a peer is away.
 */
const ownFailures = (
  cluster: Cluster,
  plan: Plan,
  sinceMs: number,
  counts: (failure: Failure) => boolean,
): FailingRequests | undefined => {
  const ownIds = new Set(frontsOf(cluster, plan).map(({ id }) => id));
  return failingRequests(cluster)
    .map((failing) => ({
      ...failing,
      failures: failing.failures.filter(
        (one) => ownIds.has(one.instance.id) && one.lastMs > sinceMs && one.outcome !== 'slow' && counts(one),
      ),
    }))
    .find(({ failures }) => failures.length > 0);
};

/** Returns the requests that the plan's node answered `before` and fails now, even if other nodes failed them already. */
export const newOwnFailures = (
  before: Cluster,
  cluster: Cluster,
  plan: Plan,
  sinceMs: number,
): FailingRequests | undefined =>
  ownFailures(cluster, plan, sinceMs, ({ instance, path }) =>
    instanceTraffic(before).some(
      (one) =>
        one.instance.id === instance.id && one.failures.length === 0 && one.workingPaths.includes(path),
    ),
  );

/**
 * Returns the requests that the node of a finished step has failed after `sinceMs`. They do not count if they failed
 * `before` the rollout, or if a node that it has not touched fails them too, because they then have another cause.
 */
export const laterFailures = (
  before: Cluster,
  cluster: Cluster,
  plan: Plan,
  { sinceMs, touchedNodes }: { readonly sinceMs: number; readonly touchedNodes: ReadonlySet<NodeName> },
): FailingRequests | undefined =>
  ownFailures(cluster, plan, sinceMs, ({ instance, path }) => {
    const hasPath = (failures: readonly RequestFailure[]): boolean =>
      failures.some((one) => one.path === path);
    const peers = (trafficByService(cluster).get(instance.service) ?? []).filter(
      (one) => one.instance.id !== instance.id,
    );
    const mayHaveOtherCause = (peer: (typeof peers)[number]): boolean =>
      balancesOver(cluster, instance, peer.instance) ||
      (!touchedNodes.has(peer.instance.node) && hasPath(recentFailures(peer, sinceMs)));
    return (
      !servicesWithFailures(before).some(
        (one) => one.service === instance.service && hasPath(one.failures),
      ) && !peers.some(mayHaveOtherCause)
    );
  });

/** Describes the fault if the diagnosis blames it on the plan's action, which began at `beganMs`. */
export const blamedFaultText = (cluster: Cluster, { changes }: Plan, beganMs: number): string | undefined => {
  const changed = changedInstances(cluster, changes);
  const cause = cluster.causes.find(
    (one) =>
      detectorOf(one).blamesAction &&
      one.sinceMs >= beganMs &&
      changed.some((instance) => hasSubject(one, instanceSubject(instance))),
  );
  if (cause === undefined) return undefined;
  const isVictim = ({ instance }: Failure): boolean =>
    cause.explains.includes(instance.id) || hasSubject(cause, instanceSubject(instance));
  const failing = failingRequests(cluster).find(({ failures }) => failures.some(isVictim));
  return failing ? failingRequestsText(failing, cluster) : `${cause.where} has failed since`;
};
