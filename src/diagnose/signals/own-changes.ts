/**
 * Finds the faults that began right after a reload or a restart through plasmatop, on exactly the instances that have
 * loaded the change. It also says which nodes are away because of plasmatop's own reboot. Pure.
 */

import { INTERVAL_MS } from '../../analyse/request-series.ts';
import type { AppliedChange, OwnReboot } from '../../model/attempt-schema.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import type { NodeName } from '../../model/inventory.ts';
import { membersOf, unhealthySince } from '../../model/lookup.ts';
import { allDependencies } from '../../model/topology/graph.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isRunning, isSystemStopping } from '../../model/unit-state.ts';
import { servicesWithFailures } from './requests.ts';

/** A fault that begins this soon after the end of an action counts as beginning right after it, ms. */
const RIGHT_AFTER_MS = 60_000;
/** Actions with the same files that lie this close together apply the same change, ms. */
const SAME_CHANGE_MS = 3_600_000;

/** An instance, and the action with which it has loaded a change. */
export type Loader = { readonly instance: InstanceState; readonly change: AppliedChange };

/** An instance that runs, but fails its checks or requests since `sinceMs`. Only failing requests have a `lastMs`. */
type Victim = { readonly instance: InstanceState; readonly sinceMs: number; readonly lastMs?: number };

export type BlamedChange = {
  /** In the order of their actions. */
  readonly loaders: readonly [Loader, ...Loader[]];
  readonly victims: readonly Victim[];
};

/** An instance that is only slow may be warming up. */
const failsChecks = ({ verdict, checks }: InstanceState): boolean =>
  verdict === 'down' ||
  (verdict === 'degraded' &&
    checks.some(
      (check) =>
        check.verdict === 'failing' || (check.verdict === 'degraded' && check.reason?.kind === 'response'),
    ));

/** A unit that is down has a cause of its own, which quotes its log and names its changed files. */
const victimsOf = (cluster: ClusterHealth): readonly Victim[] => {
  const requestFailures = servicesWithFailures(cluster).flatMap(({ failures }) => failures);
  const failingRequests = groupsOf(requestFailures, ({ instance }) => instance.id).map((group) => ({
    instance: group[0].instance,
    sinceMs: Math.min(...group.map(({ sinceMs }) => sinceMs)),
    lastMs: Math.max(...group.map(({ lastMs }) => lastMs)),
  }));
  const failingChecks = [...cluster.instances.values()]
    .filter((instance) => failsChecks(instance) && isRunning(instance.unit))
    .map((instance) => ({ instance, sinceMs: unhealthySince(instance) }));
  return [...failingRequests, ...failingChecks];
};

/**
 * Whether the fault began right after the action, and has outlasted the interruption itself. Requests are dated only by
 * the interval in which they were counted.
 */
const beganRightAfter = ({ sinceMs, lastMs = Infinity }: Victim, { change, instance }: Loader): boolean => {
  // A console that has opened after the action has only then seen the instance pass its checks.
  const okSinceMs = Math.min(instance.verdict === 'ok' ? instance.sinceMs : 0, change.endedMs ?? Infinity);
  const backSinceMs = Math.max(change.beganMs, okSinceMs);
  return (
    sinceMs >= change.beganMs - INTERVAL_MS &&
    sinceMs <= (change.endedMs ?? Infinity) + RIGHT_AFTER_MS &&
    lastMs > backSinceMs + (change.verb === 'restart' ? 2 : 1) * INTERVAL_MS
  );
};

/** Returns those of a service's loaders that have loaded the same change as the latest one. */
const loadersOfLastChange = (loaders: readonly Loader[]): readonly Loader[] => {
  const sorted = loaders.toSorted((a, b) => a.change.beganMs - b.change.beganMs);
  const last = sorted.at(-1)?.change;
  return sorted.filter(
    ({ change }) =>
      last?.paths.join() === change.paths.join() && last.beganMs - change.beganMs < SAME_CHANGE_MS,
  );
};

/** Whether the victims, which belong to one service, are on the loaders' nodes and nowhere else. */
const failsWhereLoaded = (victims: readonly Victim[], loaders: readonly Loader[]): boolean =>
  loaders.every(({ instance }) => victims.some((victim) => victim.instance.node === instance.node)) &&
  victims.every((victim) =>
    loaders.some(
      (loader) => loader.instance.node === victim.instance.node && beganRightAfter(victim, loader),
    ),
  );

/** Returns the victims that the loaders of `service` explain: its own instances, or else those of its callers. */
const explainedVictims = (
  cluster: ClusterHealth,
  service: ServiceName,
  loaders: readonly Loader[],
  victims: readonly Victim[],
): readonly Victim[] => {
  const isEverywhere = loaders.length === membersOf(cluster, service).length;
  // Without a changed file, only an untouched instance that still works shows that the action matters.
  if (isEverywhere && loaders.every(({ change }) => change.paths.length === 0)) return [];
  const byService = Map.groupBy(victims, ({ instance }) => instance.service);
  const ownVictims = byService.get(service);
  if (ownVictims !== undefined) return failsWhereLoaded(ownVictims, loaders) ? ownVictims : [];
  return [...byService].flatMap(([caller, group]) => {
    // The checks of a caller may fail for a while after any restart, until it has connected again.
    if (group.some(({ lastMs }) => lastMs === undefined)) return [];
    const isTimely = group.every((victim) => loaders.some((loader) => beganRightAfter(victim, loader)));
    const isExplained = isEverywhere ? isTimely : failsWhereLoaded(group, loaders);
    return isExplained && allDependencies(cluster.topology, caller).includes(service) ? group : [];
  });
};

export const blamedChanges = (cluster: ClusterHealth): readonly BlamedChange[] => {
  const allLoaders = [...cluster.facts.appliedChanges].flatMap(([node, changes]) =>
    changes.flatMap((change) =>
      instancesWithUnits(cluster, node, [change.unit]).map((instance) => ({ instance, change })),
    ),
  );
  const allVictims = allLoaders.length === 0 ? [] : victimsOf(cluster);
  if (allVictims.length === 0) return [];
  return [...Map.groupBy(allLoaders, ({ instance }) => instance.service)].flatMap(([service, candidates]) => {
    const [first, ...others] = loadersOfLastChange(candidates);
    if (first === undefined) return [];
    const loaders = [first, ...others] as const;
    // An instance that is still starting fails requests, whatever it has loaded.
    if (loaders.some(({ instance }) => !isRunning(instance.unit) || instance.verdict === 'starting'))
      return [];
    const victims = explainedVictims(cluster, service, loaders, allVictims);
    return victims.length === 0 ? [] : { loaders, victims };
  });
};

/** Returns plasmatop's own reboot of the node while the node shuts down or is away; undefined once it is back. */
export const ownRebootOf = (
  { facts }: Pick<ClusterHealth, 'facts'>,
  node: NodeName,
): OwnReboot | undefined => {
  const [reboot] = facts.ownReboots.get(node) ?? [];
  if (reboot === undefined) return undefined;
  const connection = facts.connections.get(node);
  const snapshot = facts.units.get(node);
  const isRead = connection?.state === 'up' && snapshot !== undefined && snapshot.atMs >= connection.sinceMs;
  return isRead && !isSystemStopping(snapshot) ? undefined : reboot;
};
