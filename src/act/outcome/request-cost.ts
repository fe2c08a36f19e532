/** Counts the requests that have failed during an action, by comparing the totals of the access logs. Pure. */

import { instanceTraffic } from '../../diagnose/signals/requests.ts';
import type { Plan } from '../../model/action.ts';
import type { Cluster } from '../../model/cluster.ts';
import { membersOf } from '../../model/lookup.ts';
import { changedUnits, changesOfKind, interruptedUnits } from '../../model/planned-change.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import { allDependencies } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import { changedInstances } from '../plan/changed-instances.ts';

type Counts = { readonly service: ServiceName; readonly requests: number; readonly errors: number };

/** Returns the requests that each service has logged in between. A log that was not read before is left out. */
const countsBetween = (before: Cluster, after: Cluster): readonly Counts[] =>
  [...Map.groupBy(instanceTraffic(after), ({ instance }) => instance.service)].map(([service, members]) => {
    const growthOf = (key: 'requests' | 'errors'): number =>
      members.reduce((sum, { instance, unit, totals }) => {
        const earlier = before.facts.traffic.get(instance.node)?.find((one) => one.unit === unit)?.totals;
        return sum + (totals && earlier ? Math.max(0, totals[key] - earlier[key]) : 0);
      }, 0);
    return { service, requests: growthOf('requests'), errors: growthOf('errors') };
  });

/** Whether a running instance of the service may have requests that were not counted. */
const hasUnreadLog = (cluster: Cluster, service: ServiceName): boolean =>
  membersOf(cluster, service).some(({ node, unit }) => {
    const traffic = cluster.facts.traffic.get(node)?.find((one) => one.unit === unit?.unit);
    return isUp(unit) && (traffic?.totals === undefined || traffic.isIncomplete === true);
  });

/** Whether the plan takes anything away from users, even if only for a moment. */
const mayCostRequests = ({ changes }: Plan): boolean =>
  changesOfKind(changes, 'restart', 'reload').length > 0;

/**
 * Returns a text such as "17 of 626 requests to haproxy failed"; undefined if no access log concerns the plans. A
 * request passes through several services, so only one is reported: that with the most failures, or else the outermost.
 * After a failure the logs were not awaited, so the count is not `isComplete`, and only failures are reported.
 */
export const requestCostText = (
  before: Cluster,
  after: Cluster,
  plans: readonly Plan[],
  isComplete: boolean,
): string | undefined => {
  const { topology } = after;
  const instancesOf = (unitsOf: typeof changedUnits) =>
    plans.flatMap(({ changes }) => changedInstances(after, changes, unitsOf));
  const changed = new Set(instancesOf(changedUnits).map(({ service }) => service));
  const [counts] = countsBetween(before, after)
    .map((one) => ({ ...one, dependencies: allDependencies(topology, one.service) }))
    .filter(({ service, dependencies }) => [service, ...dependencies].some((name) => changed.has(name)))
    .filter(({ requests }) => requests > 0)
    .toSorted((a, b) => b.errors - a.errors || b.dependencies.length - a.dependencies.length);
  if (counts === undefined || !plans.some(mayCostRequests)) return undefined;
  const { service, requests, errors } = counts;
  if (!isComplete)
    return errors === 0 ? undefined : `at least ${plural(errors, 'request')} to ${service} failed`;
  const wasAway = instancesOf(interruptedUnits).some((instance) =>
    membersOf(after, service).includes(instance),
  );
  // A server logs nothing while it is down.
  const uncounted = [
    ...(wasAway ? ['refused connections'] : []),
    ...(hasUnreadLog(before, service) || hasUnreadLog(after, service) ? ['unread logs'] : []),
  ];
  const caveat = uncounted.length === 0 ? '' : `, not counting ${sentenceList(uncounted)}`;
  return `${errors === 0 ? 'none' : errors} of ${plural(requests, 'request')} to ${service} failed${caveat}`;
};
