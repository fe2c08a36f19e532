/**
 * Decides which failing requests belong to a first boot. A client may already be trying while the services start, and
 * loses nothing that it ever had. Its failures count once the boot has failed, is overdue or has ended. They count at
 * once if the log shows earlier successes, or if a node of the service has booted before. Pure.
 */

import { INTERVAL_MS } from '../../analyse/request-series.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { membersOf, oncePerCluster } from '../../model/lookup.ts';
import type { RequestFailure } from '../../model/traffic.ts';
import { BOOT_MAX_MS, elapsedOnNode, isSystemBooting } from '../../model/unit-state.ts';
import { isBooting } from '../health/power.ts';

/** On slow cores, most starts take longer than expected. A late start makes the boot overdue after this time, ms. */
const OVERDUE_MS = 120_000;
/** Requests may fail for this long after the last start, until a load balancer has checked its servers again, ms. */
const NOTICE_MS = 2 * INTERVAL_MS;

/** Whether the node has booted lately, and is not known to have done so before. */
const isNewNode = (node: NodeName, { facts, atMs }: ClusterHealth): boolean => {
  const snapshot = facts.units.get(node);
  // A node that has not been read yet may still be off.
  if (snapshot === undefined) return true;
  const uptimeMs = elapsedOnNode(snapshot, snapshot.bootStartedMs, atMs) ?? Infinity;
  return uptimeMs < BOOT_MAX_MS && !facts.restarts.get(node)?.hasRebooted;
};

/** The time since that moment of the node's monotonic clock, ms; undefined if it is not known. */
const agoMsOn = (node: NodeName, sinceMs: number | undefined, { facts, atMs }: ClusterHealth) => {
  const snapshot = facts.units.get(node);
  return snapshot && elapsedOnNode(snapshot, sinceMs, atMs);
};

const holdsUpBoot = ({ node, verdict, unit }: InstanceState, cluster: ClusterHealth): boolean =>
  verdict === 'down' ||
  (verdict === 'late' && (agoMsOn(node, unit?.inactiveExitMs, cluster) ?? 0) > OVERDUE_MS);

/** When the instance came up for the first time, by our clock; now while it is on its way, and 0 if that is not known. */
const readyMsOf = (instance: InstanceState, cluster: ClusterHealth): number => {
  const { node, verdict, unit, sinceMs } = instance;
  if (unit?.activeExitMs) return 0;
  if (verdict === 'starting' || verdict === 'late' || isBooting(instance)) return cluster.atMs;
  const activeMs = cluster.atMs - (agoMsOn(node, unit?.activeEnterMs, cluster) ?? cluster.atMs);
  // A port may open long after its unit is active. Only a console that has watched the start knows when.
  const hasWatchedStart = verdict === 'ok' && sinceMs - cluster.facts.startedAtMs > NOTICE_MS;
  return hasWatchedStart ? Math.max(activeMs, sinceMs) : activeMs;
};

/** Until when the new nodes were starting, by our clock; 0 if their boot has failed or is overdue. */
const bootEndMsOf = oncePerCluster((cluster): number => {
  const nodes = [...cluster.nodes.values()].filter(({ name }) => isNewNode(name, cluster));
  const names = new Set(nodes.map(({ name }) => name));
  const instances = [...cluster.instances.values()].filter(({ node }) => names.has(node));
  const hasStuckStep = nodes.some(({ steps }) =>
    steps.some(({ state }) => state === 'failed' || state === 'late'),
  );
  if (hasStuckStep || instances.some((instance) => holdsUpBoot(instance, cluster))) return 0;
  // A unit that is not watched, such as cloud-init's, may still be setting the services up.
  if (nodes.some(({ name }) => isSystemBooting(cluster.facts.units.get(name) ?? {}))) return cluster.atMs;
  return instances.reduce((endMs, instance) => Math.max(endMs, readyMsOf(instance, cluster)), 0);
});

/** Whether the whole cluster is in its first boot, and that is within its time. */
export const isInFirstBoot = (cluster: ClusterHealth): boolean =>
  [...cluster.nodes.keys()].every((node) => isNewNode(node, cluster)) && bootEndMsOf(cluster) >= cluster.atMs;

/** Whether the log shows that such requests succeeded before these began to fail. */
const hasWorkedBefore = ({ novelty }: RequestFailure): boolean => novelty === 'new' || novelty === 'extra';

/** Whether the failure, which the instance has logged, is part of the first boot of its service. */
export const belongsToFirstBoot = (
  failure: RequestFailure,
  { service }: InstanceState,
  cluster: ClusterHealth,
): boolean =>
  !hasWorkedBefore(failure) &&
  membersOf(cluster, service).every(({ node }) => isNewNode(node, cluster)) &&
  failure.lastMs <= bootEndMsOf(cluster) + NOTICE_MS;
