/** Chooses the targets of `:drain` and `:undrain`. */

import { plannedSteps } from '../act/plan/steps.ts';
import { drainedServers, vanishedDrains } from '../diagnose/health/drains.ts';
import type { ActionRequest, ActionTarget } from '../model/action.ts';
import { targetName } from '../model/actions/action-name.ts';
import type { Cluster } from '../model/cluster.ts';
import type { Topology } from '../model/topology.ts';
import { selectedSubject } from './rows.ts';
import type { AppState } from './state.ts';
import { targetOf } from './subjects.ts';

/** Whether the cluster has HAProxy, or a service with drain commands of its own. */
export const hasDrainableBalancer = ({ services }: Topology): boolean =>
  services.some(({ proxySyntax, drain }) => proxySyntax === 'haproxy' || drain !== undefined);

/** Returns what `:undrain` applies to. For a drain that has ended by itself, it only ends the warning. */
export const undrainTargets = (cluster: Cluster): readonly ActionTarget[] =>
  [...drainedServers(cluster), ...vanishedDrains(cluster)].map(({ target }) => target);

const selectedTarget = (state: AppState): ActionTarget | undefined => {
  const subject = selectedSubject(state);
  return subject === undefined ? undefined : targetOf(subject);
};

/** Returns the request for the selected node or instance, or why there is none. Servers are drained one by one. */
export const drainRequest = (state: AppState): ActionRequest | string => {
  const target = selectedTarget(state);
  return target === undefined || target.kind === 'step'
    ? 'select one node, or one node of a service'
    : { verb: 'drain', target };
};

/**
 * Returns the request for the drained servers of the selected node, or else for the one that is closest to the selected
 * row, or why there is none.
 */
export const undrainRequest = (state: AppState): ActionRequest | string => {
  const selected = selectedTarget(state);
  const targets = undrainTargets(state.cluster);
  // During an outage, the header offers this command for one particular server.
  const offered = plannedSteps(state.cluster).find(({ action }) => action?.verb === 'undrain')?.action;
  if (selected?.kind === 'node' && targets.some(({ node }) => node === selected.node))
    return { verb: 'undrain', target: selected };
  const target =
    targets.find((one) => selected !== undefined && targetName(one) === targetName(selected)) ??
    offered?.target ??
    targets.find(({ node }) => node === selected?.node) ??
    targets[0] ??
    // Only the plan shows whether its server is in maintenance, or has a weight of 0.
    (selected?.kind !== 'step' && hasDrainableBalancer(state.topology) ? selected : undefined);
  return target === undefined ? 'no server is drained' : { verb: 'undrain', target };
};
