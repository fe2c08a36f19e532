/** Chooses the nodes whose secondary checks and collectors run at their full rate. Pure. */

import { nodesToDiagnose } from '../diagnose/clues/clues.ts';
import { suspicionOf } from '../diagnose/signals/waits.ts';
import type { Cluster } from '../model/cluster.ts';
import type { Finding } from '../model/finding.ts';
import type { NodeName } from '../model/inventory.ts';
import { membersOf } from '../model/lookup.ts';
import { SMALL_CLUSTER_NODES } from '../model/topology/check-schedule.ts';
import { openRollouts } from './actions.ts';
import { nodesIn } from './pane/scope.ts';
import type { AppState } from './state.ts';
import { nodesOfOpenPage } from './subjects.ts';

/** After this time without a change, only the nodes with a fault keep the full rate, ms. */
const SETTLED_MS = 180_000;

/** The time since a verdict or a role last changed, or since the console started, ms. */
export const unchangedForMs = ({ events, facts, nowMs }: AppState): number =>
  nowMs - (events.find(({ evidence }) => evidence === undefined)?.atMs ?? facts.startedAtMs);

const isProblem = ({ role }: Finding): boolean => role !== 'warning' && role !== 'notice';

/** The nodes with a fault of their own. An instance that waits for another service or for its first poll has none. */
const affectedNodes = (cluster: Cluster): readonly NodeName[] => [
  ...cluster.instances
    .values()
    .filter(({ verdict, blockedBy }) => verdict !== 'ok' && verdict !== 'unknown' && !blockedBy)
    .map(({ node }) => node),
  ...cluster.causes.flatMap(({ nodes }) => nodes),
];

/** The other members of the affected quorums, and a sample of the nodes that may hold the cause. */
const relatedNodes = (cluster: Cluster): readonly NodeName[] => {
  const nodeNames = [...cluster.nodes.keys()];
  if (nodeNames.length <= SMALL_CLUSTER_NODES) return nodeNames;
  const affectedQuorums = [...cluster.services.values()].filter(
    ({ quorum, verdict }) => quorum && verdict !== 'ok',
  );
  return [
    ...affectedQuorums.flatMap(({ name }) => nodesIn(membersOf(cluster, name))),
    ...nodesToDiagnose([...cluster.causes, ...cluster.warnings], cluster),
    ...nodeNames.filter((node) => suspicionOf(cluster, node) !== 'none'),
  ];
};

const nodesOfFaults = (state: AppState): readonly NodeName[] => {
  const { cluster } = state;
  if (cluster.counts.ok === cluster.instances.size && !cluster.findings.some(isProblem)) return [];
  const isSettled = unchangedForMs(state) >= SETTLED_MS && !cluster.headline.isUnexplained;
  return [...affectedNodes(cluster), ...(isSettled ? [] : relatedNodes(cluster))];
};

/**
 * Returns the nodes that must be polled at the full rate: those of the open page, of a fault and of a new warning. During
 * an action they are all nodes, because the guard relies on the state of each. A node may be listed more than once.
 */
export const nodesAtFullRate = (state: AppState, before: AppState): readonly NodeName[] => {
  if (state.ui.dialog !== undefined || openRollouts(state).length > 0)
    return state.inventory.nodes.map(({ name }) => name);
  if (state.cluster === before.cluster) return nodesOfOpenPage(state);
  const newWarnings = state.cluster.findings.filter(
    (finding) => !isProblem(finding) && !before.cluster.findings.some(({ id }) => id === finding.id),
  );
  return [...nodesOfOpenPage(state), ...nodesOfFaults(state), ...newWarnings.flatMap(({ nodes }) => nodes)];
};

/** The shortest time between two evaluations for new log lines, ms. A busy service logs several lines a second. */
const LOG_INTERVAL_MS = { healthy: 5000, otherwise: 2000 };

/** How often the lines of the journal feeds are added to the facts, ms. The search for errors gets them at once. */
export const logIntervalMs = (state: AppState): number => {
  if (openRollouts(state).length > 0) return 0;
  return state.cluster.headline.verdict === 'ok' ? LOG_INTERVAL_MS.healthy : LOG_INTERVAL_MS.otherwise;
};
