/**
 * Relates instances to the pools of the load balancers in front of them, and says whether a balancer uses an instance.
 * A pool is an HAProxy backend or an nginx upstream. An instance is also in the pools of a proxy on its own node that
 * passes requests to it, as PHP is behind nginx. Pure.
 */

import { loggedBackends } from '../../diagnose/signals/log-errors.ts';
import type { BalancerPools, BalancerRuntime, Pool, PoolServer } from '../../model/backends.ts';
import { serversOf } from '../../model/checks/kinds.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isNodeUnreachable, membersOf } from '../../model/lookup.ts';
import { changesOfKind, type PlannedChange } from '../../model/planned-change.ts';
import { serverMatcher, withLocalProxies } from '../../model/pool-members.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import type { Service } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import { reloadedBalancers } from './balancer-reload.ts';

/** Limits the commands that one action causes in a large cluster. */
const MAX_BALANCERS = 4;

/** The place of an instance in one pool of one running balancer. */
export type PoolMembership = {
  /** Identifies the pool, and names it: "haproxy on node01 (web)". */
  readonly pool: string;
  /** The instance to which the balancer connects: the member itself, or the proxy in front of it. */
  readonly front: InstanceState;
  /** `drained` includes maintenance. With `unread`, the balancer's log could not be read. */
  readonly state: 'in-use' | 'backup' | 'drained' | 'down' | 'unread';
  readonly balancer: Balancer;
  readonly backend: Pool;
  readonly server: PoolServer;
  readonly runtime: BalancerRuntime | undefined;
};

const callsAcrossNodes = (
  { needs, mayNeed = [], sameNode }: Service,
  fronts: readonly InstanceState[],
): boolean =>
  fronts.some(({ service }) => [...needs, ...mayNeed].includes(service) && !sameNode?.includes(service));

type Balancer = { readonly service: Service; readonly instance: InstanceState };

/**
 * Whether the service may balance over the instance. A topology need not list what is behind HAProxy, and cannot say
 * that one instance of nginx is in front of the others.
 */
const mayBalance = (cluster: Cluster, service: Service, instance: InstanceState): boolean =>
  service.logsBackends === true ||
  (service.proxySyntax !== undefined && callsAcrossNodes(service, withLocalProxies(cluster, instance))) ||
  (service.proxySyntax === 'nginx' && service.name === instance.service);

/** Returns the running balancers that may use the instance. */
const possibleBalancers = (cluster: Cluster, member: InstanceState): readonly Balancer[] =>
  cluster.topology.services
    .filter((service) => mayBalance(cluster, service, member))
    .flatMap((service) =>
      membersOf(cluster, service.name)
        .filter(({ unit, node }) => (unit === undefined || isUp(unit)) && !isNodeUnreachable(cluster, node))
        .slice(0, MAX_BALANCERS)
        .map((instance) => ({ service, instance })),
    );

/** Returns the nodes whose balancers must be read before these changes can be evaluated. */
export const balancerNodesFor = (
  cluster: Cluster,
  changes: readonly PlannedChange[],
): ReadonlySet<NodeName> => {
  const kinds = ['start', 'restart', 'stop', 'kill', 'reload', 'daemon-reload', 'drain', 'undrain'] as const;
  const balancers = changesOfKind(changes, ...kinds)
    .flatMap(({ node, unit }) => instancesWithUnits(cluster, node, [unit]))
    .filter(({ service }) => membersOf(cluster, service).length > 1)
    .flatMap((instance) => possibleBalancers(cluster, instance));
  const instances = [
    ...balancers.map(({ instance }) => instance),
    ...reloadedBalancers({ cluster, changes }),
  ];
  return new Set(instances.map(({ node }) => node));
};

const readingOf = ({ facts }: Cluster, { service, instance }: Balancer): BalancerPools | undefined =>
  facts.pools.get(instance.node)?.find(({ unit }) => unit === service.unit);

const poolsOf = (cluster: Cluster, balancer: Balancer): readonly Pool[] | undefined =>
  readingOf(cluster, balancer)?.pools;

const isDrainedOnStatsPage = (
  { facts }: Cluster,
  { instance }: Balancer,
  pool: Pool,
  server: PoolServer,
): boolean =>
  instance.checks
    .flatMap(({ id }) => serversOf(facts.checks.get(id)?.last?.response) ?? [])
    .some(
      ({ backend, name, state }) =>
        backend === pool.name && name === server.name && /^(?:DRAIN|MAINT|NOLB)/u.test(state),
    );

const stateOf = (
  cluster: Cluster,
  balancer: Balancer,
  pool: Pool,
  server: PoolServer,
): PoolMembership['state'] => {
  const { live } = server;
  if (
    live ? live.admin !== 'ready' : server.isDisabled || isDrainedOnStatsPage(cluster, balancer, pool, server)
  )
    return 'drained';
  const backends = balancer.service.logsBackends ? loggedBackends(cluster, balancer.instance) : [];
  if (backends === undefined && !live?.isUp) return 'unread';
  const unusable = backends
    ?.find(({ name }) => name === pool.name)
    ?.unusable.find(({ name }) => name === server.name);
  // The log is read later than the runtime API, and may still end with the drain of the previous step.
  const isOutdated =
    live?.isUp && (unusable?.sinceMs ?? 0) < (readingOf(cluster, balancer)?.runtime?.atMs ?? 0);
  if (unusable !== undefined && !isOutdated) return unusable.state === 'down' ? 'down' : 'drained';
  return server.isBackup ? 'backup' : 'in-use';
};

const balancerName = ({ instance }: Balancer): string => `${instance.service} on ${instance.node}`;

const membershipsAt = (
  cluster: Cluster,
  balancer: Balancer,
  front: InstanceState,
): readonly PoolMembership[] => {
  const isFront = serverMatcher(cluster, balancer.instance.node, front);
  return (poolsOf(cluster, balancer) ?? []).flatMap((pool) =>
    pool.servers.filter(isFront).map((server) => ({
      pool: `${balancerName(balancer)} (${pool.name})`,
      front,
      state: stateOf(cluster, balancer, pool, server),
      balancer,
      backend: pool,
      server,
      runtime: readingOf(cluster, balancer)?.runtime,
    })),
  );
};

/** Returns the pools that contain the instance. The list is empty until an action has had the balancers read. */
export const poolMemberships = (cluster: Cluster, instance: InstanceState): readonly PoolMembership[] => {
  if (cluster.facts.pools.size === 0) return [];
  const fronts = withLocalProxies(cluster, instance);
  return possibleBalancers(cluster, instance).flatMap((balancer) =>
    fronts.flatMap((front) => membershipsAt(cluster, balancer, front)),
  );
};

/**
 * Names a balancer that calls the instance's service and may have lost a server, but whose pools are not known.
 * Undefined if there is none.
 */
export const unreadBalancer = (cluster: Cluster, instance: InstanceState): string | undefined => {
  const fronts = withLocalProxies(cluster, instance);
  const mayHaveLostServer = (one: Balancer): boolean =>
    one.service.logsBackends
      ? loggedBackends(cluster, one.instance)?.length !== 0
      : cluster.facts.pools.has(one.instance.node);
  const balancer = possibleBalancers(cluster, instance).find(
    (one) =>
      callsAcrossNodes(one.service, fronts) && poolsOf(cluster, one) === undefined && mayHaveLostServer(one),
  );
  return balancer && balancerName(balancer);
};

/**
 * Names a pool in which the instance fails the balancer's check; undefined if there is none. A balancer may select a
 * member by its role, so a member that reports one may be down by design.
 */
export const rejectingPool = (cluster: Cluster, instance: InstanceState): string | undefined =>
  instance.memberRole === undefined
    ? poolMemberships(cluster, instance).find(({ state }) => state === 'down')?.pool
    : undefined;

/** nginx compares whole seconds, so it may leave a server out for up to one second more than `fail_timeout`. */
const NGINX_ROUNDING_MS = 1000;

/** Returns when the instance's unit last became active, by our clock, ms; -Infinity if that is not known. */
const startedAtMs = ({ facts }: Cluster, { node, unit }: InstanceState): number => {
  const { atMs = 0, monotonicMs = Infinity } = facts.units.get(node) ?? {};
  return atMs - (monotonicMs - (unit?.activeEnterMs ?? -Infinity));
};

/** Returns when nginx has last logged that it could not connect to the server, by our clock, ms; -Infinity if never. */
const lastRefusalMs = ({ facts }: Cluster, { balancer, server }: PoolMembership): number => {
  const addresses = server.hosts.flatMap((host) =>
    server.ports.map((port) => RegExp.escape(`${host.includes(':') ? `[${host}]` : host}:${port}`)),
  );
  const refusal = new RegExp(`upstream: "(?:\\w{1,10}://)?(?:${addresses.join('|')})\\b`, 'u');
  return Math.max(
    ...(facts.logErrors.get(balancer.instance.node)?.patterns ?? [])
      .filter(({ text }) => text.includes('while connecting to upstream') && refusal.test(text))
      .map(({ lastMs }) => lastMs),
  );
};

/**
 * Whether nginx may still leave the server out because of an earlier failure. Requests may have failed until its unit
 * started, whoever started it. The error log shows if the program has opened its port only later.
 */
export const mayBeLeftOut = (cluster: Cluster, membership: PoolMembership): boolean => {
  const { failTimeoutMs } = membership.server;
  if (failTimeoutMs === undefined) return false;
  const lastFailureMs = Math.max(startedAtMs(cluster, membership.front), lastRefusalMs(cluster, membership));
  return cluster.atMs - lastFailureMs < failTimeoutMs + NGINX_ROUNDING_MS;
};

/**
 * Returns the pool that leaves the instance out for the longest time after a failure, with that time in ms; undefined
 * if none does. nginx has no health check, and does not report which servers it leaves out.
 */
export const longestExclusion = (
  cluster: Cluster,
  instances: readonly InstanceState[],
): { readonly pool: string; readonly ms: number } | undefined =>
  instances
    .flatMap((instance) => poolMemberships(cluster, instance))
    .flatMap(({ pool, server: { failTimeoutMs, isDisabled } }) =>
      failTimeoutMs === undefined || isDisabled ? [] : { pool, ms: failTimeoutMs + NGINX_ROUNDING_MS },
    )
    .toSorted((a, b) => b.ms - a.ms)[0];
