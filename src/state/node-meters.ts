/** Collects what the meters of the nodes on the home screen show. Pure. */

import { isWorse } from '../diagnose/health/rollup.ts';
import { disksOf } from '../facts/host-samples.ts';
import type { NodeState, Verdict } from '../model/cluster.ts';
import { hasSubject } from '../model/finding.ts';
import type { NodeName } from '../model/inventory.ts';
import type { NodeUnits } from '../model/observation.ts';
import { snapshotIfFresh } from '../model/unit-state.ts';
import { FULL_PERCENT, hostFigures } from './figures.ts';
import { markOf, type Shown, shownHealthOf } from './shown-health.ts';
import { type AppState, displayedData, type Figures, isOneHost } from './state.ts';

/** A figure that is not measured, or is stale, is undefined. `cpu`, `memory` and `disk` are in percent. */
export type NodeMeter = Pick<Figures, 'cpu' | 'memory' | 'disk'> & {
  readonly node: Shown<NodeState>;
  /** The state of the host itself. A service that fails on it is in the tree, and does not count here. */
  readonly verdict: Verdict;
  /** The file system that `disk` is about. */
  readonly fullestDisk?: { readonly mount: string; readonly freeBytes: number } | undefined;
  readonly uptimeMs?: number | undefined;
};

/** The time from the start of systemd until the snapshot, ms; undefined if the node's clock was not read. */
export const uptimeAtSnapshotMs = ({ monotonicMs, bootStartedMs = 0 }: NodeUnits): number | undefined =>
  monotonicMs === undefined ? undefined : Math.max(0, monotonicMs - bootStartedMs);

/** The time since the node's boot, ms; undefined without a fresh snapshot of its systemd. */
export const nodeUptimeMs = (state: AppState, node: NodeName): number | undefined => {
  const { facts, nowMs } = displayedData(state);
  const snapshot = snapshotIfFresh(facts.units.get(node), nowMs);
  return snapshot && uptimeAtSnapshotMs(snapshot);
};

const hasOwnFault = (state: AppState, { name, hostFaults }: NodeState): boolean => {
  const { causes, warnings } = displayedData(state).cluster;
  const isSubject = [...causes, ...warnings].some((one) => hasSubject(one, { kind: 'node', node: name }));
  return hostFaults.length > 0 || isSubject;
};

const meterOf = (state: AppState, node: Shown<NodeState>): NodeMeter => {
  if (!node.reachable) return { node, verdict: markOf(node) };
  const { cpu, memory, disk } = hostFigures(state, node.name);
  const isMeasured = (memory ?? disk) !== undefined && node.verdict !== 'unknown';
  const verdictWithoutFault = isMeasured ? 'ok' : 'unknown';
  const verdict = hasOwnFault(state, node) ? markOf(node) : verdictWithoutFault;
  const host = displayedData(state).facts.hosts.get(node.name)?.now;
  const [fullest] = host && disk !== undefined ? disksOf(host) : [];
  const fullestDisk = fullest && { mount: fullest.mounts[0] ?? '', freeBytes: fullest.freeKib * 1024 };
  return { node, verdict, cpu, memory, disk, fullestDisk, uptimeMs: nodeUptimeMs(state, node.name) };
};

/** Whether the home screen has meters. One host has them in the header, and without ssh there is nothing to show. */
export const hasNodeMeters = (state: AppState): boolean =>
  !isOneHost(state) && displayedData(state).facts.hosts.size > 0;

/** The meters of all nodes, in the inventory's order. */
export const nodeMetersOf = (state: AppState): readonly NodeMeter[] =>
  [...shownHealthOf(state).nodes.values()].map((node) => meterOf(state, node));

/** Usage is compared in steps of this many percent, and CPU only when it is full, so that the order seldom changes. */
const USAGE_STEP_PERCENT = 10;

const usageRank = ({ cpu = 0, memory = 0, disk = 0 }: NodeMeter): number =>
  Math.floor(Math.max(memory, disk, cpu >= FULL_PERCENT ? cpu : 0) / USAGE_STEP_PERCENT);

const verdictOrder = ({ verdict: one }: NodeMeter, { verdict: other }: NodeMeter): number =>
  Number(isWorse(other, one)) - Number(isWorse(one, other));

/** Sorts by the verdict, and then by the resource that is the most used. */
export const worstFirst = (meters: readonly NodeMeter[]): readonly NodeMeter[] =>
  meters.toSorted((one, other) => verdictOrder(one, other) || usageRank(other) - usageRank(one));
