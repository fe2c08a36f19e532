/**
 * Computes the rows of the detail pane's tables for some instances (one service on one node): requests by URL path,
 * logged errors by pattern, and the backend servers of a load balancer. Pure.
 */

import { failedShareOf, instanceTraffic } from '../../diagnose/signals/requests.ts';
import { stemOf } from '../../logs/line-kind.ts';
import { serversOf } from '../../model/checks/kinds.ts';
import type { BackendServer } from '../../model/checks/response-schema.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { groupsOf, pick } from '../../model/collections.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { ErrorPattern } from '../../model/log.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { ServiceName } from '../../model/topology.ts';
import { displayedCluster } from '../derived.ts';
import { aggregateFigures, pathFigures } from '../figures.ts';
import type { AppState, Figures } from '../state.ts';
import { displayedData } from '../state.ts';
import type { PaneScope } from './scope.ts';

/** The requests for one path of one service. */
export type PathRow = Figures & {
  readonly service: ServiceName;
  readonly path: string;
  /** The share of the requests that got a status of 4xx, from 0 to 1. */
  readonly rejected: number;
  readonly nodes: readonly NodeName[];
};

const failingFirst = (a: Figures, b: Figures): number => (b.errors ?? 0) - (a.errors ?? 0);

/** The total of each path, and its part on each node. The failing paths come first, and then the busiest. */
export const requestRows = (state: AppState, { instances }: PaneScope) => {
  const ids = new Set(instances.map(({ id }) => id));
  const rows = instanceTraffic(displayedCluster(state))
    .filter(({ instance }) => ids.has(instance.id))
    .flatMap(({ instance: { service, node }, paths = [] }) =>
      paths.map(
        (one): PathRow => ({
          ...pathFigures(one),
          service,
          path: one.path,
          rejected: one.rejectedShare,
          nodes: [node],
        }),
      ),
    );
  return groupsOf(rows, ({ service, path }) => `${service} ${path}`)
    .map((byNode) => {
      const rejected = failedShareOf(
        byNode.map((row) => ({ perSecond: row.requests ?? 0, failedShare: row.rejected })),
      );
      const total: PathRow = {
        ...byNode[0],
        ...aggregateFigures(byNode),
        rejected,
        nodes: byNode.flatMap(({ nodes }) => nodes),
      };
      return { total, byNode: byNode.toSorted(failingFirst) };
    })
    .toSorted(
      ({ total: one }, { total: other }) =>
        failingFirst(one, other) || (other.requests ?? 0) - (one.requests ?? 0),
    );
};

export type ErrorRow = Omit<ErrorPattern, 'unit'> & {
  readonly service: ServiceName;
  readonly nodes: readonly NodeName[];
};

/** An error that was logged within this time still occurs, ms. */
const ONGOING_MS = 60_000;

const patternsOf = (state: AppState, instances: readonly InstanceState[]) =>
  [...Map.groupBy(instances, ({ node }) => node)].flatMap(([node, nodeInstances]) =>
    (displayedData(state).facts.logErrors.get(node)?.patterns ?? []).flatMap((pattern) => {
      const service = serviceAt(state, node, pattern.unit)?.name ?? '';
      return nodeInstances.some((instance) => instance.service === service)
        ? { ...pattern, service, node }
        : [];
    }),
  );

export const hasErrors = (state: AppState, { instances }: PaneScope): boolean =>
  patternsOf(state, instances).length > 0;

/**
 * One row for each pattern of a service, over all nodes. Errors that still occur come first, the frequent ones on top.
 */
export const errorRows = (state: AppState, { instances }: PaneScope): readonly ErrorRow[] => {
  const groups = groupsOf(patternsOf(state, instances), ({ service, text }) => `${service} ${stemOf(text)}`);
  const rows = groups.map((patterns) => ({
    ...pick(patterns[0], 'service', 'text'),
    nodes: [...new Set(patterns.map(({ node }) => node))].sort(),
    count: patterns.reduce((sum, { count }) => sum + count, 0),
    firstMs: Math.min(...patterns.map(({ firstMs }) => firstMs)),
    lastMs: Math.max(...patterns.map(({ lastMs }) => lastMs)),
  }));
  return sortByScores(rows, ({ lastMs, count }) => [
    Number(displayedData(state).nowMs - lastMs < ONGOING_MS),
    count,
  ]);
};

export type BackendRow = BackendServer & { readonly node: NodeName; readonly reason?: string };

/** The servers of a load balancer, from its stats page. Without one, its log names only the unusable servers. */
export const backendRows = (
  state: AppState,
  { node, unit, checks, stale }: InstanceState,
): readonly BackendRow[] => {
  const { facts } = displayedData(state);
  if (stale) return [];
  const backends =
    facts.backends.get(node)?.find(({ invocation }) => invocation === unit?.invocation)?.backends ?? [];
  const loggedServers = backends.flatMap(({ name: backend, unusable }) =>
    unusable.map(({ name, reason, ...server }) => ({
      node,
      backend,
      name,
      reason,
      state: server.state,
      count: 1,
    })),
  );
  const statsPageServers = checks.flatMap(({ id }) => serversOf(facts.checks.get(id)?.last?.response));
  if (statsPageServers.length === 0) return loggedServers;
  const reasonOf = ({ backend, name }: BackendServer) =>
    loggedServers.find((server) => server.backend === backend && server.name === name)?.reason;
  return statsPageServers.map((server) => ({ ...server, node, reason: reasonOf(server) }));
};
