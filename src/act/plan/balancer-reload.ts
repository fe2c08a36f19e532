/**
 * Finds the servers that a reload or restart of HAProxy would put back into service, because it forgets the states that
 * were set through its runtime API. Its log and that API are both asked. Pure.
 */

import { loggedBackends } from '../../diagnose/signals/log-errors.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { changesOfKind, type PlannedChange } from '../../model/planned-change.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import { isUp } from '../../model/unit-state.ts';

type Input = { readonly cluster: Cluster; readonly changes: readonly PlannedChange[] };

/** Returns the running instances of HAProxy that the changes reload or restart. */
export const reloadedBalancers = ({ cluster, changes }: Input): readonly InstanceState[] =>
  changesOfKind(changes, 'reload', 'restart')
    .flatMap(({ node, unit }) => instancesWithUnits(cluster, node, [unit]))
    .filter(
      ({ service, unit }) =>
        serviceByName(cluster.topology, service)?.proxySyntax === 'haproxy' && isUp(unit),
    );

/** Returns the names of the servers that were taken out of service at run time; undefined if that is not known. */
const serversTakenOut = (cluster: Cluster, balancer: InstanceState): readonly string[] | undefined => {
  const reading = cluster.facts.pools.get(balancer.node)?.find(({ unit }) => unit === balancer.unit?.unit);
  const servers = (reading?.pools ?? []).flatMap((pool) =>
    pool.servers.map((server) => ({ ...server, name: `${pool.name}/${server.name}` })),
  );
  const loggedNames = loggedBackends(cluster, balancer)?.flatMap((backend) =>
    backend.unusable.flatMap(({ name, state }) => (state === 'maintenance' ? `${backend.name}/${name}` : [])),
  );
  const names =
    reading?.runtime?.client === undefined
      ? loggedNames
      : servers.flatMap(({ name, live }) => (live && live.admin !== 'ready' ? name : []));
  return names?.filter((name) => !servers.some((server) => server.name === name && server.isDisabled));
};

export const forgottenDrainHazards = (input: Input): readonly string[] =>
  reloadedBalancers(input).flatMap((balancer) =>
    (serversTakenOut(input.cluster, balancer) ?? []).map(
      (name) => `${balancer.service} on ${balancer.node} may forget that ${name} is out of service`,
    ),
  );

/** Says that the servers' states were not checked, if neither source could be read. */
export const uncheckedServerEffects = (input: Input): readonly string[] =>
  reloadedBalancers(input)
    .filter((balancer) => serversTakenOut(input.cluster, balancer) === undefined)
    .map(
      ({ service, node }) =>
        `${service} on ${node} forgets which servers were disabled by hand. Whether there are any could not be read.`,
    );
