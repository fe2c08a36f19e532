/** Finds the actions that may lose acknowledged writes, because a replica that lacks them may take over. Pure. */

import { reportsRoles } from '../../diagnose/health/quorum.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { membersOf } from '../../model/lookup.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import { isDownForGood, isUp } from '../../model/unit.ts';
import type { ActionContext, AffectedUnits } from './affected-units.ts';

/** A group that needs a majority acknowledges only what a majority has, and elects no leader that lacks it. */
const isAsync = (service: Service): boolean => {
  const { replication, quorum } = service;
  const needsMajority = quorum !== undefined && quorum.votes === undefined;
  return replication === undefined ? reportsRoles(service) && !needsMajority : replication === 'async';
};

const mayRun = ({ unit }: InstanceState): boolean => unit === undefined || !isDownForGood(unit);

/** One sentence for each service whose primary the action may interrupt, unless all its replicas are proved current. */
export const failoverHazards = (input: ActionContext & AffectedUnits): readonly string[] => {
  const { cluster, topology, verb, target, units, takesAlong } = input;
  if (!verbs[verb].interrupts) return [];
  const interrupted = topology.services.filter(
    (service) => isAsync(service) && [...units, ...takesAlong].some((unit) => hasUnit(service, unit)),
  );
  return interrupted.flatMap(({ name, quorum }) => {
    const members = membersOf(cluster, name).filter(mayRun);
    const own = members.find(({ node }) => node === target.node);
    const hasOtherLeader = quorum !== undefined && members.some(({ raft }) => raft === 'leader');
    const mayLead =
      own?.raft === 'leader' || (own !== undefined && own.raft === undefined && !hasOtherLeader);
    const replicas = members.filter((member) => member !== own && member.raft !== 'leader');
    const isDown = own?.unit !== undefined && !isUp(own.unit);
    if (!mayLead || isDown || replicas.length === 0) return [];
    const loss = `writes that only ${target.node} has may be lost`;
    if (own.raft !== 'leader') return `${name} on ${target.node} may be the primary: ${loss}`;
    if (replicas.some(({ replica }) => replica?.standing !== 'current'))
      return `a replica of ${name} is not seen to be current: ${loss}`;
    // Only an orderly stop sends the last writes to the replicas.
    return verb === 'kill' ? `the primary of ${name} gets no time to feed its replicas: ${loss}` : [];
  });
};
