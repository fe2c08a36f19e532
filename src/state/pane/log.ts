/**
 * Selects the log lines for the pane below a list and for the detail pages, from the recent lines that the nodes
 * stream to the console. An instance is one service on one node. Pure.
 */

import { createEchoFilter, isHealthCheckLine } from '../../logs/console-requests.ts';
import { withFoldedTraces } from '../../logs/records.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { isHttp } from '../../model/checks/kinds.ts';
import type { InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceId } from '../../model/inventory.ts';
import { isSshUp, logLinesOn, unitOn } from '../../model/lookup.ts';
import type { FeedState, LogLine } from '../../model/observation.ts';
import { parseResourceRef } from '../../model/resource-ref.ts';
import { serviceByName, stepByName } from '../../model/topology/graph.ts';
import { hasSeveralUnits, unitsOf } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Service } from '../../model/topology-schema.ts';
import type { AppState } from '../state.ts';
import { displayedData } from '../state.ts';
import type { PaneScope } from './scope.ts';
import { nodesIn } from './scope.ts';

export const logOf = (state: AppState, node: NodeName, unit: UnitName): readonly LogLine[] =>
  logLinesOn(displayedData(state), node, unit);

/**
 * The log of an instance. The lines of several units are in the order of their times, each with the name of its unit.
 */
export const instanceLog = (
  state: AppState,
  { service: name, node, unit }: Pick<InstanceState, 'service' | 'node' | 'unit'>,
): readonly LogLine[] => {
  const service = serviceByName(state.topology, name);
  if (service === undefined || !hasSeveralUnits(service)) return unit ? logOf(state, node, unit.unit) : [];
  return unitsOf(service, displayedData(state).facts.units.get(node))
    .flatMap((one) => logOf(state, node, one.unit))
    .toSorted((one, other) => one.atMs - other.atMs)
    .map((line) => ({ ...line, text: `${unitLabel(line.unit)}: ${line.text}` }));
};

export const journalOf = (state: AppState, node: NodeName): FeedState | undefined =>
  displayedData(state).facts.pushed.get(node)?.feeds.journal;

/** An instance, or a first-boot step in the place of its service. */
export type LogOwner = Pick<InstanceState, 'id' | 'service' | 'node' | 'unit'>;

/** Folds stack traces, and leaves out the lines that only plasmatop's own requests have caused. */
export const condensedLog = (lines: readonly LogLine[], service?: Service) => {
  const paths = service?.checks.filter(isHttp).map(({ path }) => path) ?? [];
  return withFoldedTraces(createEchoFilter()(lines).filter((line) => !isHealthCheckLine(line, paths)));
};

/** The pane merges the logs of at most this many nodes. */
export const LOG_NODES_MAX = 5;

/** The owners of the logs in the pane. One without lines is listed only if their absence needs an explanation. */
export const logOwnersIn = (state: AppState, { subject, instances }: PaneScope): readonly LogOwner[] => {
  const ref = parseResourceRef(subject);
  if (ref?.kind === 'step') {
    const { step: service, node } = ref;
    const unit = unitOn(displayedData(state), node, stepByName(state.topology, service)?.unit ?? '');
    return [{ id: instanceId(service, node), service, node, unit }];
  }
  const withLog = instances.filter(
    (instance) =>
      instanceLog(state, instance).length > 0 ||
      (isSshUp(displayedData(state), instance.node) && journalOf(state, instance.node)?.state === 'failed'),
  );
  const nodes = nodesIn(withLog).slice(0, LOG_NODES_MAX);
  return withLog.filter(({ node }) => nodes.includes(node));
};
