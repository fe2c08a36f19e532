/** Looks at the peers on which an action's plan has relied, because they may have failed since the confirmation. Pure. */

import type { Plan, Risk } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { membersOf, passesChecks } from '../../model/lookup.ts';
import { changedUnits } from '../../model/planned-change.ts';
import { withLocalProxies } from '../../model/pool-members.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import { hasFailed } from '../../model/unit-state.ts';
import type { ActionEnd } from './goal.ts';

/** With these risks, the operator has accepted that the service may stop working altogether. */
const OUTAGE_RISKS: readonly Risk['kind'][] = [
  'split',
  'quorum',
  'unknown-votes',
  'capability',
  'last-instance',
];

/** A service's peers that worked before the action. `lost` has the instances that are down now on their paths. */
type Peers = {
  readonly service: string;
  readonly lost: readonly InstanceState[];
  readonly isLastLost: boolean;
};

const peersOf = (before: Cluster, after: Cluster, { service, node }: InstanceState): Peers => {
  const isDown = ({ id }: InstanceState): boolean => {
    const { verdict, unit } = after.instances.get(id) ?? {};
    return verdict === 'down' || hasFailed(unit);
  };
  const paths = membersOf(before, service)
    .filter((peer) => peer.node !== node)
    .map((peer) => withLocalProxies(before, peer))
    .filter((path) => path.every(passesChecks));
  const lost = paths.flatMap((path) => path.find(isDown) ?? []);
  return { service, lost, isLastLost: lost.length > 0 && lost.length === paths.length };
};

/**
 * Adds a peer that has gone down to a success; undefined if none has. A stop has not ended well if it leaves its
 * service without any instance, unless the operator has accepted that.
 */
export const withLostPeer = (
  end: ActionEnd,
  before: Cluster,
  after: Cluster,
  plan: Plan,
): ActionEnd | undefined => {
  const groups = instancesWithUnits(before, plan.target.node, changedUnits(plan.changes))
    .map((instance) => peersOf(before, after, instance))
    .toSorted((a, b) => Number(b.isLastLost) - Number(a.isLastLost));
  const group = groups.find(({ lost }) => lost.length > 0);
  const [peer] = group?.lost ?? [];
  if (group === undefined || peer === undefined) return undefined;
  const loss = `${peer.service} on ${peer.node} has gone down meanwhile`;
  const isAccepted = plan.risk !== undefined && OUTAGE_RISKS.includes(plan.risk.kind);
  return group.isLastLost && verbs[plan.verb].leavesDown && !isAccepted
    ? {
        ...end,
        outcome: 'not-healthy',
        message: `${end.message}, but ${loss}, so no ${group.service} serves now`,
      }
    : { ...end, message: `${end.message}; ${loss}` };
};
