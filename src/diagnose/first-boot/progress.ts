/**
 * Computes the progress of a cluster's boot for the boot view and the `wait` command: how much is done, what holds it
 * up, and when it will be ready. Each node's boot is a list of entries (systemd targets, services and one-shot setup
 * steps), read from a snapshot of its units. This file combines and compares the nodes. Pure.
 */

import type { Cluster, ClusterFacts } from '../../model/cluster.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import { sshFailureOf } from '../../model/lookup.ts';
import { topologyOn } from '../../model/topology/shared-unit-names.ts';
import { elapsedOnNode } from '../../model/unit-state.ts';
import { detectorOf } from '../detectors/list.ts';
import type { BootBlocker, BootEntry, BootPhase, BootProgress, NodeBoot } from './boot-types.ts';
import { readNodeBoot } from './entries.ts';
import { LONG_START_MS } from './entry-log.ts';
import { buildEntries, forecastOf } from './forecast.ts';

/** Nodes that are ready within this time of each other count as equally fast. */
const TIE_MS = 1000;
/** Nodes that started within this time of the newest one belong to the same boot. */
const SAME_BOOT_MS = 10 * 60_000;
const LONG_AGO_MS = 60 * 60_000;

type SingleNodeBoot = Omit<NodeBoot, 'isFromEarlierBoot' | 'isLast' | 'readyAfterMs'>;

const bootOn = (node: ClusterNode, cluster: Cluster): SingleNodeBoot => {
  const { facts, atMs: nowMs } = cluster;
  const topology = topologyOn(cluster.topology, node);
  const snapshot = facts.units.get(node.name);
  const { isBootFinished, rawEntries, begunMs } = readNodeBoot(cluster, node);
  const elapsedMs = snapshot && elapsedOnNode(snapshot, begunMs, nowMs);
  const forecasts = forecastOf(topology, rawEntries);
  const entries = buildEntries(rawEntries, forecasts, elapsedMs);
  const ready = entries.find((entry) => entry.unit === topology.firstBoot.ready.unit);
  const forecast = ready === undefined ? undefined : forecasts.get(ready.unit);
  const blockingEntry =
    ready?.state === 'done' ? undefined : entries.find((entry) => entry.unit === forecast?.blocker.unit);
  const isKnown = entries.every((entry) => entry.state !== 'unknown');
  const remainingMs = isKnown && Number.isFinite(forecast?.endsInMs) ? forecast?.endsInMs : undefined;
  // Computed on our clock from the node's monotonic time: the node's wall clock may be wrong.
  const begunAtMs = elapsedMs === undefined ? undefined : nowMs - elapsedMs;
  let readyAtMs: number | undefined;
  if (begunAtMs !== undefined && remainingMs !== undefined) {
    readyAtMs = ready?.state === 'done' ? begunAtMs + (ready.endMs ?? 0) : nowMs + remainingMs;
  }
  return {
    node: node.name,
    hasSnapshot: snapshot !== undefined,
    isBootFinished,
    entries,
    done: entries.filter((entry) => entry.state === 'done').length,
    blockingEntry,
    elapsedMs,
    remainingMs,
    begunAtMs,
    readyAtMs,
    snapshotAgeMs: snapshot && Math.max(0, nowMs - snapshot.atMs),
  };
};

/** Compares the nodes: which belong to the newest boot, and which is the last. */
const compareNodes = (boots: readonly SingleNodeBoot[]): NodeBoot[] => {
  const newestBootMs = Math.max(...boots.map((boot) => boot.begunAtMs ?? -Infinity));
  const isEarlier = ({ begunAtMs }: SingleNodeBoot): boolean =>
    begunAtMs !== undefined && begunAtMs < newestBootMs - SAME_BOOT_MS;
  const ofNewestBoot = boots.filter((boot) => boot.readyAtMs !== undefined && !isEarlier(boot));
  const lastReadyFirst = ofNewestBoot.toSorted((a, b) => (b.readyAtMs ?? 0) - (a.readyAtMs ?? 0));
  const marginMs = (lastReadyFirst[0]?.readyAtMs ?? 0) - (lastReadyFirst[1]?.readyAtMs ?? Infinity);
  // While an entry fails, it is not known which node will be the last.
  const isAllKnown = boots.every(
    (boot) => !boot.hasSnapshot || isEarlier(boot) || boot.readyAtMs !== undefined,
  );
  const last = isAllKnown && marginMs >= TIE_MS ? lastReadyFirst[0] : undefined;
  const firstMs = Math.min(...boots.flatMap((boot) => (isEarlier(boot) ? [] : (boot.begunAtMs ?? []))));
  return boots.map((boot) => ({
    ...boot,
    isFromEarlierBoot: isEarlier(boot),
    isLast: boot === last,
    readyAfterMs: boot.readyAtMs === undefined || isEarlier(boot) ? undefined : boot.readyAtMs - firstMs,
  }));
};

/** A node without a snapshot will still get one, unless ssh does not reach it. */
const expectsSnapshot = (node: ClusterNode, facts: ClusterFacts): boolean =>
  node.ssh !== undefined && sshFailureOf(facts.connections.get(node.name)) === undefined;

/** The entry that holds up the cluster: a stuck one, else the one on the longest path, else one without data. */
const clusterBlockerOf = (nodes: readonly NodeBoot[]): BootBlocker | undefined => {
  const [stuck] = ['failed', 'not-started'].flatMap((state) =>
    nodes.filter(({ blockingEntry }) => blockingEntry?.state === state),
  );
  const [slowest] = nodes
    .filter((node) => node.blockingEntry !== undefined && node.remainingMs !== undefined)
    .toSorted((a, b) => (b.remainingMs ?? 0) - (a.remainingMs ?? 0));
  const boot = stuck ?? slowest ?? nodes.find((node) => node.done < node.entries.length);
  const entry = (stuck ?? slowest)?.blockingEntry ?? boot?.entries.find((one) => one.state !== 'done');
  if (boot === undefined || entry === undefined) return undefined;
  return { node: boot.node, unit: entry.unit, message: `${entry.name} on ${boot.node}: ${entry.message}` };
};

/** Nobody knows how long a start takes that is overdue, or has failed before. */
const isOverdue = ({ state, failedAttempts = [] }: BootEntry): boolean =>
  state === 'late' || (state === 'starting' && failedAttempts.length > 0);

/** Whether an entry with a usual duration is starting on the node, or any entry has just begun or ended. */
const makesProgress = ({ entries, elapsedMs = 0 }: NodeBoot): boolean =>
  entries.some(
    ({ state, expectedMs, beginMs = 0, endMs = beginMs }) =>
      (state === 'starting' && expectedMs !== undefined) || elapsedMs - endMs <= LONG_START_MS,
  );

const etaOf = (nodes: readonly NodeBoot[], cluster: Cluster): number | undefined => {
  const observedNodes = nodes.filter((node) => node.hasSnapshot);
  if (observedNodes.length === 0 || observedNodes.some((node) => node.remainingMs === undefined))
    return undefined;
  const isHeldUp =
    observedNodes.some(({ entries }) => entries.some(isOverdue)) ||
    !observedNodes.some(makesProgress) ||
    cluster.causes.some((cause) => detectorOf(cause).holdsUpBoot);
  if (isHeldUp) return undefined;
  const etaMs = Math.max(...observedNodes.map((node) => node.remainingMs ?? 0));
  const nodesWithoutSnapshot = new Set(nodes.flatMap(({ node, hasSnapshot }) => (hasSnapshot ? [] : [node])));
  const expectedNodes = cluster.inventory.nodes.filter(
    (node) => nodesWithoutSnapshot.has(node.name) && expectsSnapshot(node, cluster.facts),
  );
  const fullBootsMs = expectedNodes.map((node) => {
    const topology = topologyOn(cluster.topology, node);
    const { rawEntries } = readNodeBoot(cluster, node);
    return forecastOf(topology, rawEntries).get(topology.firstBoot.ready.unit)?.endsInMs ?? 0;
  });
  const areObservedNodesReady = observedNodes.every((node) => node.done === node.entries.length);
  // When all known nodes are ready, there is no estimate for a node that has not appeared yet.
  return areObservedNodesReady ? undefined : Math.max(etaMs, ...fullBootsMs);
};

const bootPhase = (nodes: readonly NodeBoot[]): BootPhase => {
  const observedNodes = nodes.filter((node) => node.hasSnapshot);
  if (observedNodes.length === 0) return 'unseen';
  if (observedNodes.some((node) => !node.isBootFinished)) return 'booting';
  return nodes.every((node) => node.done === node.entries.length) ? 'ready' : 'unfinished';
};

/** The boot ended long ago, before the console started. A finished boot counts as past if its times are unknown. */
const isPast = (nodes: readonly NodeBoot[], { facts, atMs }: Cluster): boolean =>
  nodes.every((node) => {
    if (!node.hasSnapshot) return true;
    if (!node.isBootFinished) return false;
    if (node.begunAtMs === undefined) return true;
    const ends = node.entries.map((entry) => entry.endMs ?? entry.beginMs ?? 0);
    const endedAtMs = node.begunAtMs + Math.max(0, ...ends);
    return endedAtMs < facts.startedAtMs && endedAtMs < atMs - LONG_AGO_MS;
  });

const totalDurationMs = (nodes: readonly NodeBoot[]): number | undefined => {
  const startedNodes = nodes.filter((node) => !node.isFromEarlierBoot && node.begunAtMs !== undefined);
  const totalMs = Math.max(...startedNodes.map((node) => node.readyAfterMs ?? Infinity));
  return Number.isFinite(totalMs) ? Math.max(0, totalMs) : undefined;
};

/** A start that exceeds its expected time by less than this is on time. */
export const ON_TIME_MS = 2000;

/** The entry that has exceeded its expected time the most. If one node was clearly the last, only its entries count. */
const slowestOf = (nodes: readonly NodeBoot[]): BootProgress['slowest'] =>
  nodes
    .filter(
      ({ isLast, isFromEarlierBoot }) =>
        !isFromEarlierBoot && (isLast || nodes.every((other) => !other.isLast)),
    )
    .flatMap(({ node, entries }) =>
      entries.flatMap(({ name, state, elapsedMs: tookMs = 0, failedAttempts = [], ...entry }) => {
        const { expectedMs = failedAttempts.length > 0 ? 0 : Infinity } = entry;
        const isLate = state === 'done' && tookMs - expectedMs >= ON_TIME_MS;
        return isLate ? { name, node, tookMs, expectedMs, hasFailedBefore: failedAttempts.length > 0 } : [];
      }),
    )
    .toSorted((a, b) => b.tookMs - b.expectedMs - (a.tookMs - a.expectedMs))[0];

/**
 * The progress of the boot on all nodes, or `only` on some. Never throws. The estimate is never negative, and the entry
 * that holds up the cluster is never a finished one.
 */
export const bootProgress = (cluster: Cluster, only?: readonly NodeName[]): BootProgress => {
  const selectedNodes = cluster.inventory.nodes.filter(({ name }) => only?.includes(name) ?? true);
  const nodes = compareNodes(selectedNodes.map((node) => bootOn(node, cluster)));
  const phase = bootPhase(nodes);
  const isInProgress = phase === 'booting' || phase === 'unfinished';
  return {
    phase,
    nodes,
    done: nodes.reduce((sum, node) => sum + node.done, 0),
    total: nodes.reduce((sum, node) => sum + node.entries.length, 0),
    isLongPast: phase !== 'booting' && phase !== 'unseen' && isPast(nodes, cluster),
    etaMs: isInProgress ? etaOf(nodes, cluster) : undefined,
    heldBy: isInProgress ? clusterBlockerOf(nodes) : undefined,
    tookMs: phase === 'ready' ? totalDurationMs(nodes) : undefined,
    slowest: slowestOf(nodes),
  };
};
