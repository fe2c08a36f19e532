/** Names what the evidence for a plain yes does not cover, because the ssh account cannot read it. Pure. */

import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import { changesOfKind, interruptedUnits, type PlannedChange } from '../../model/planned-change.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { portsOf, serviceByName } from '../../model/topology/graph.ts';
import { poolMemberships } from './balancers.ts';
import { changedInstances } from './changed-instances.ts';

const unreadConfigurations = ({ facts }: Cluster, changes: readonly PlannedChange[]): readonly string[] =>
  changesOfKind(changes, 'start', 'restart', 'reload').flatMap(({ node, unit }) =>
    facts.manifest.get(node)?.units.find((one) => one.unit === unit)?.isPartial
      ? `whether the configuration of ${unitLabel(unit)} has changed`
      : [],
  );

/** Only a watched load balancer shows where the clients of an instance go. */
const unseenClients = (cluster: Cluster, changes: readonly PlannedChange[]): readonly string[] =>
  changedInstances(cluster, changes, interruptedUnits).flatMap((instance) => {
    const service = serviceByName(cluster.topology, instance.service);
    const hasClients = service !== undefined && !service.system && portsOf(service).length > 0;
    return hasClients && instance.verdict === 'ok' && poolMemberships(cluster, instance).length === 0
      ? 'whether all clients can use another instance'
      : [];
  });

/** Returns the subjects as one phrase; undefined if there are none. */
export const notCheckedText = (cluster: Cluster, plans: readonly Plan[]): string | undefined => {
  const changes = plans.flatMap((plan) => plan.changes);
  const subjects = new Set([...unreadConfigurations(cluster, changes), ...unseenClients(cluster, changes)]);
  return subjects.size === 0 ? undefined : `${sentenceList([...subjects])}.`;
};
