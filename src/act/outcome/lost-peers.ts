/** Looks at the peers on which an action's plan has relied, because they may have failed since the confirmation. */

import { doesNoWork } from '../../diagnose/health/serving.ts';
import type { Plan, Risk } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { membersOf } from '../../model/lookup.ts';
import { withLocalProxies } from '../../model/pool-members.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { hasFailed } from '../../model/unit-state.ts';
import { changedInstances } from '../plan/changed-instances.ts';
import type { ActionEnd } from './goal.ts';
import { polling } from './settle.ts';
import { healthStatus } from './unit-status.ts';
import type { Verifier } from './verifier.ts';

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

/** Each working peer of the instance, with the proxies on its node through which it gets its requests. */
const workingPaths = (cluster: Cluster, { service, node }: InstanceState) =>
  membersOf(cluster, service)
    .filter((peer) => peer.node !== node)
    .map((peer) => withLocalProxies(cluster, peer))
    .filter((path) => !path.some((one) => isGone(one) || doesNoWork(one)));

const peersOf = (before: Cluster, after: Cluster, instance: InstanceState): Peers => {
  const { service } = instance;
  const goneOn = (path: readonly InstanceState[]): InstanceState | undefined =>
    path.flatMap(({ id }) => after.instances.get(id) ?? []).find(isGone);
  const paths = workingPaths(before, instance);
  const lost = paths.flatMap((path) => goneOn(path) ?? []);
  return { service, lost, isLastLost: lost.length > 0 && lost.length === paths.length };
};

/** The instances of a system service, or of one that may be away, do not stand in for each other. */
const reliesOnPeers = ({ topology }: Cluster, instance: InstanceState): boolean => {
  const service = serviceByName(topology, instance.service);
  return !isSystemOrJob(service) && !service?.toleratesRestart;
};

const instancesWithStandIns = (cluster: Cluster, plan: Plan): readonly InstanceState[] =>
  changedInstances(cluster, plan.changes).filter((instance) => reliesOnPeers(cluster, instance));

/** Whether the action leaves its services to their peers, and the operator has not accepted an outage. */
const needsPeerAfterwards = ({ verb, risk }: Plan): boolean =>
  verbs[verb].leavesDown === true && !(risk !== undefined && OUTAGE_RISKS.includes(risk.kind));

/** How long the peers get to answer after a stop, ms. */
const PEER_TIMEOUT_MS = 15_000;
/** Limits the extra polls in a large cluster. */
const MAX_POLLED_PEERS = 6;

/**
 * Waits until a peer of each stopped service has answered a new poll, or all are seen to be gone, which `withLostPeer`
 * then reports. A node that has just been lost still looks healthy for several seconds.
 */
export const standInVerifier: Verifier = ({ options, plan, before, end }) => {
  if (!needsPeerAfterwards(plan)) return undefined;
  const groups = instancesWithStandIns(before, plan)
    .map((instance) => ({ instance, paths: workingPaths(before, instance) }))
    .filter(({ paths }) => paths.length > 0);
  const nodes = new Set(groups.flatMap(({ paths }) => paths.flat().map(({ node }) => node)));
  return ({ cluster, sinceMs, waitedMs }) => {
    const hasAnswered = ({ service, node, verdict }: InstanceState): boolean => {
      const { outcome } = healthStatus(cluster, service, node, sinceMs + 1);
      // A peer that was degraded before need not be better now.
      return outcome === 'succeeded' || (verdict === 'degraded' && outcome !== 'unknown');
    };
    const unconfirmed = groups.find(
      ({ instance, paths }) =>
        !paths.some((path) => path.every(hasAnswered)) && !peersOf(before, cluster, instance).isLastLost,
    );
    if (unconfirmed === undefined) return end;
    if (waitedMs < PEER_TIMEOUT_MS) return polling(options, [...nodes].slice(0, MAX_POLLED_PEERS));
    return {
      ...end,
      outcome: 'unknown',
      message: `${end.message}, but no other ${unconfirmed.instance.service} has answered since`,
    };
  };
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
  const groups = instancesWithStandIns(before, plan)
    .map((instance) => peersOf(before, after, instance))
    .toSorted((a, b) => Number(b.isLastLost) - Number(a.isLastLost));
  const group = groups.find(({ lost }) => lost.length > 0);
  const [peer] = group?.lost ?? [];
  if (group === undefined || peer === undefined) return undefined;
  const loss = isDown(peer)
    ? `${peer.service} on ${peer.node} has gone down meanwhile`
    : `${peer.node} has become unreachable meanwhile`;
  if (!group.isLastLost || !needsPeerAfterwards(plan)) return { ...end, message: `${end.message}; ${loss}` };
  const isCertain = group.lost.every(isDown);
  return {
    ...end,
    outcome: isCertain ? 'not-healthy' : 'unknown',
    message: `${end.message}, but ${loss}, so no ${group.service} ${isCertain ? 'serves now' : 'is known to serve'}`,
  };
};
