/** Looks at the peers on which an action's plan has relied, because they may have failed since the confirmation. Pure. */

import { doesNoWork } from '../../diagnose/health/serving.ts';
import type { Plan, Risk } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { membersOf } from '../../model/lookup.ts';
import { changedUnits } from '../../model/planned-change.ts';
import { withLocalProxies } from '../../model/pool-members.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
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

/**
 * A service's peers. `lost` has the instances on their paths that worked before the action, and are now down or on a
 * node that is unreachable. `isLastLost` says that no other path is left.
 */
type Peers = {
  readonly service: string;
  readonly lost: readonly InstanceState[];
  readonly isLastLost: boolean;
};

const isDown = ({ verdict, unit }: InstanceState): boolean => verdict === 'down' || hasFailed(unit);

const isUnreachable = ({ reason }: InstanceState): boolean => reason?.kind === 'node-unreachable';

const isGone = (instance: InstanceState): boolean => isDown(instance) || isUnreachable(instance);

const peersOf = (before: Cluster, after: Cluster, { service, node }: InstanceState): Peers => {
  const goneOn = (path: readonly InstanceState[]): InstanceState | undefined =>
    path.flatMap(({ id }) => after.instances.get(id) ?? []).find(isGone);
  const paths = membersOf(before, service)
    .filter((peer) => peer.node !== node)
    .map((peer) => withLocalProxies(before, peer))
    .filter((path) => !path.some((one) => isGone(one) || doesNoWork(one)));
  const lost = paths.flatMap((path) => goneOn(path) ?? []);
  return { service, lost, isLastLost: lost.length > 0 && lost.length === paths.length };
};

/** The instances of a system service, or of one that may be away, do not stand in for each other. */
const reliesOnPeers = ({ topology }: Cluster, instance: InstanceState): boolean => {
  const service = serviceByName(topology, instance.service);
  return !isSystemOrJob(service) && !service?.toleratesRestart;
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
    .filter((instance) => reliesOnPeers(before, instance))
    .map((instance) => peersOf(before, after, instance))
    .toSorted((a, b) => Number(b.isLastLost) - Number(a.isLastLost));
  const group = groups.find(({ lost }) => lost.length > 0);
  const [peer] = group?.lost ?? [];
  if (group === undefined || peer === undefined) return undefined;
  const loss = isDown(peer)
    ? `${peer.service} on ${peer.node} has gone down meanwhile`
    : `${peer.node} has become unreachable meanwhile`;
  const isAccepted = plan.risk !== undefined && OUTAGE_RISKS.includes(plan.risk.kind);
  if (!group.isLastLost || !verbs[plan.verb].leavesDown || isAccepted)
    return { ...end, message: `${end.message}; ${loss}` };
  const isCertain = group.lost.every(isDown);
  return {
    ...end,
    outcome: isCertain ? 'not-healthy' : 'unknown',
    message: `${end.message}, but ${loss}, so no ${group.service} ${isCertain ? 'serves now' : 'is known to serve'}`,
  };
};
