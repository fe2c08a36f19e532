/**
 * Decides which servers an action takes out of their load balancers before its command, and puts back afterwards
 * unless the drain itself was asked for. A server is drained only if another one remains, and only if it is in
 * service: one that somebody else has disabled is left alone. Pure.
 */

import { instancesBehind, recordedDrains, vanishedDrains } from '../../diagnose/health/drains.ts';
import { canTakeOver } from '../../diagnose/health/serving.ts';
import type { Action, Plan } from '../../model/action.ts';
import { targetPhrase } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import { isInService, type LiveServer } from '../../model/backends.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { haproxyDrainName } from '../../model/drain.ts';
import type { Drain, HaproxyDrain } from '../../model/drain-schema.ts';
import { instanceSubject } from '../../model/finding.ts';
import { isSshUp, membersOf, nodeByName } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
import { changesOfKind, interruptedUnits, startedUnits } from '../../model/planned-change.ts';
import { withLocalProxies } from '../../model/pool-members.ts';
import { serviceByName, serviceByUnit } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';
import { isUp, staysDown } from '../../model/unit-state.ts';
import { balancerNodesFor, type PoolMembership, poolMemberships } from './balancers.ts';
import { changedInstances } from './changed-instances.ts';
import type { ChangeSet } from './changes.ts';
import type { ForecastScope } from './forecast.ts';

type DrainInput = ChangeSet & Pick<ForecastScope, 'running'>;

/** A drain, the reason why a server cannot be drained, or nothing if it need not be. */
type Decision = Drain | string | undefined;

/** An older drain is ended only on request, because somebody may have drained the server again for another reason. */
const ADOPTED_WITHIN_MS = 3_600_000;

/** Whether the operator has asked for the drain itself. It must then also cover a server that is down now. */
const isDeliberate = ({ changes }: DrainInput): boolean => changesOfKind(changes, 'drain').length > 0;

const alreadyOut = (name: string): string => `${name} is out of service already`;

const isUndrain = ({ changes }: DrainInput): boolean => changesOfKind(changes, 'undrain').length > 0;

const recordOf = ({ cluster, node }: ChangeSet, name: string) =>
  recordedDrains(cluster).find((one) => one.target.node === node && one.name === name);

/** Whether an earlier action has left the server drained, and this one takes that drain over. */
const wasLeftDrained = (input: DrainInput, name: string): boolean => {
  const { cluster } = input;
  const server = recordOf(input, name);
  if (server === undefined) return false;
  if (isDeliberate(input) || isUndrain(input)) return true;
  return !server.isDeliberate && cluster.atMs - server.sinceMs < ADOPTED_WITHIN_MS;
};

/** Whether an unfinished action on another node drains the server. */
const isDrainedElsewhere = ({ running, node }: DrainInput, name: string): boolean =>
  running.some(
    ({ phase, plan }) =>
      phase !== 'done' &&
      plan.target.node !== node &&
      (plan.announcedDrains ?? plan.drains?.map((drain) => drain.name))?.includes(name),
  );

/** Whether the action ends or keeps an earlier drain. An undrain ends any that HAProxy reports, whoever has set it. */
const takesDrainOver = (
  input: DrainInput,
  { server: { live }, state }: PoolMembership,
  name: string,
): boolean =>
  (isUndrain(input) && state === 'drained' && live?.admin !== 'ready') ||
  (wasLeftDrained(input, name) && live?.admin !== 'disabled');

/** Returns what a drain of the server would not protect. */
const unprotectedWork = ({ backend, server: { live }, runtime }: PoolMembership): Partial<HaproxyDrain> => ({
  ...(runtime?.hasOldWorker && { hasOldWorker: true }),
  ...(live?.openWork === 'lasting' && { hasLastingWork: true }),
  ...(backend.isSticky && !live?.isIdle && { hasStickyClients: true }),
});

/** Decides how an undrain puts back a server that is in maintenance, or has a weight of 0. */
const enablingDecision = (drain: HaproxyDrain, { disabledBy }: LiveServer): Decision =>
  disabledBy === undefined
    ? `${drain.name} is disabled by its configuration, by DNS or by a server that it tracks`
    : { ...drain, isLeftOver: true, ends: disabledBy };

const isUsed = ({ server: { live }, state }: PoolMembership): boolean =>
  live ? isInService(live) : state !== 'drained' && state !== 'down';

const isEnabling = (drain: Drain): boolean => drain.kind === 'haproxy' && drain.ends !== undefined;

const haproxyDecision = (input: DrainInput, membership: PoolMembership, isInterrupted: boolean): Decision => {
  const { balancer, backend, server } = membership;
  const { node } = balancer.instance;
  const nameOf = ({ name }: PoolMembership['server']): string =>
    haproxyDrainName(backend.name, name, balancer.instance);
  const name = nameOf(server);
  const isLeftOver = takesDrainOver(input, membership, name);
  const peers = backend.servers.filter((peer) => peer !== server);
  const needsDrain = (isDeliberate(input) || (isInterrupted && isUsed(membership))) && peers.length > 0;
  const restartsBalancer =
    node === input.node && interruptedUnits(input.changes).includes(balancer.service.unit);
  if ((!needsDrain && !isLeftOver) || restartsBalancer) return undefined;
  const { client, problem = 'it has no runtime API' } = membership.runtime ?? {};
  if (client === undefined || server.live === undefined)
    return `${balancer.service.name} on ${node} cannot drain a server: ${client ? `it has not loaded ${server.name}` : problem}`;
  const drain = { kind: 'haproxy', name, node, client, backend: backend.name, server: server.name } as const;
  if (isUndrain(input) && server.live.admin === 'disabled') return enablingDecision(drain, server.live);
  if (!needsDrain || (isLeftOver && server.live.admin === 'drained')) return { ...drain, isLeftOver: true };
  if (server.live.admin !== 'ready') return alreadyOut(name);
  const hasPeer = peers.some((peer) => isInService(peer.live) && !isDrainedElsewhere(input, nameOf(peer)));
  return hasPeer
    ? { ...unprotectedWork(membership), ...drain }
    : `${server.name} is the last server of ${membership.pool}`;
};

const commandDrainName = ({ service, node }: InstanceState): string =>
  `${service} on ${node} in its balancer`;

/** Whether the audit log says that the topology's command has drained the instance. */
export const isRecordedAsDrained = ({ facts }: Cluster, instance: InstanceState): boolean =>
  facts.leftDrained.get(instance.node)?.some(({ name }) => name === commandDrainName(instance)) ?? false;

const isAvailable = (cluster: Cluster, instance: InstanceState): boolean =>
  canTakeOver(instance) &&
  maintenanceFor(cluster, instanceSubject(instance)) === undefined &&
  !isRecordedAsDrained(cluster, instance);

const hasPeerInService = (input: DrainInput, front: InstanceState): boolean =>
  membersOf(input.cluster, front.service).some(
    (peer) =>
      peer !== front &&
      isAvailable(input.cluster, peer) &&
      !isDrainedElsewhere(input, commandDrainName(peer)),
  );

const commandDecision = (
  input: DrainInput,
  front: InstanceState,
  { run, undo, on: node = front.node }: NonNullable<Service['drain']>,
  isInterrupted: boolean,
): Decision => {
  const name = commandDrainName(front);
  const isLeftOver = wasLeftDrained(input, name);
  // The command would report an older drain as somebody else's, and the audit log would then forget it.
  const isOlderDrain = !isLeftOver && isRecordedAsDrained(input.cluster, front);
  if (isOlderDrain) return undefined;
  if (!isInterrupted && !isLeftOver && !isDeliberate(input)) return undefined;
  if (!isSshUp(input.cluster, node))
    return `there is no ssh connection to ${node}, on which the drain command runs`;
  const address = nodeByName(input.cluster.inventory, front.node)?.address ?? front.node;
  const fillIn = (word: string): string =>
    word.replaceAll('{node}', front.node).replaceAll('{address}', address);
  const drain = { kind: 'commands', name, node, run: run.map(fillIn), undo: undo.map(fillIn) } as const;
  if (isLeftOver && !isDeliberate(input)) return { ...drain, isLeftOver };
  if (!hasPeerInService(input, front))
    return isLeftOver
      ? `${name} is recorded as drained, and no other ${front.service} is in service`
      : `${front.node} has the last ${front.service} in service`;
  // This balancer cannot be asked whether the recorded drain still holds.
  return isLeftOver ? { ...drain, isRepeated: true } : drain;
};

/** A decision, with the instance to which the balancer connects. */
type ServerDecision = { readonly front: InstanceState; readonly decision: Decision };

const decisionsFor = (
  input: DrainInput,
  instance: InstanceState,
  isInterrupted: boolean,
): readonly ServerDecision[] => {
  const { cluster } = input;
  const commandsOf = ({ service }: InstanceState) => serviceByName(cluster.topology, service)?.drain;
  return [
    ...withLocalProxies(cluster, instance).map((front) => {
      const commands = commandsOf(front);
      return { front, decision: commands && commandDecision(input, front, commands, isInterrupted) };
    }),
    // A balancer selects a member with a role by that role, and its connections outlast any wait.
    ...(instance.memberRole === undefined ? poolMemberships(cluster, instance) : [])
      .filter(({ front }) => commandsOf(front) === undefined)
      .map((member) => ({ front: member.front, decision: haproxyDecision(input, member, isInterrupted) })),
  ];
};

/** Returns the instances that get the requests of a server, and that are still stopped or crashing after the action. */
const stoppedOnPath = ({ cluster, changes }: DrainInput, front: InstanceState) => {
  const started = changedInstances(cluster, changes, startedUnits);
  return instancesBehind(cluster, front).filter(
    (instance) => instance.unit && staysDown(instance.unit) && !started.includes(instance),
  );
};

/**
 * Keeps an earlier drain while a service on the server's path is stopped. Only an undrain may overrule that, with a
 * hazard, and only if both the server's own service and the target run, because their health is its evidence.
 */
const unlessStopped = (input: DrainInput, instances: readonly InstanceState[], server: ServerDecision) => {
  const { front, decision } = server;
  if (typeof decision !== 'object' || !decision.isLeftOver || isDeliberate(input)) return server;
  const stopped = stoppedOnPath(input, front);
  if (!isUndrain(input)) return stopped.length === 0 ? server : { front, decision: undefined };
  const isOnlyTarget = (instance: InstanceState) => instances.every((one) => one === instance);
  const obstacle = stopped.find((instance) => instance === front) ?? stopped.find(isOnlyTarget);
  return obstacle
    ? { front, decision: `${decision.name} stays drained, because ${obstacle.service} does not run` }
    : server;
};

const serverDecisions = (input: DrainInput): readonly ServerDecision[] => {
  const { cluster, topology, changes } = input;
  // Other programs may end their open requests at a reload, as PHP-FPM does, or may not survive it.
  const roughReloads = changesOfKind(changes, 'reload').filter(
    ({ unit }) => !serviceByUnit(topology, unit)?.keepsOldConfiguration,
  );
  const interrupted = changedInstances(cluster, [...changesOfKind(changes, 'restart'), ...roughReloads]);
  const relevantChanges = changesOfKind(changes, 'restart', 'reload', 'start', 'drain', 'undrain');
  const instances = changedInstances(cluster, relevantChanges);
  const servers = instances
    .flatMap((instance) =>
      decisionsFor(input, instance, interrupted.includes(instance) && isUp(instance.unit)),
    )
    .map((server) => unlessStopped(input, instances, server));
  // The end of a drain must not also end somebody's maintenance in another pool. That takes a second undrain.
  const endsDrain = servers.some(({ decision }) => typeof decision === 'object' && !isEnabling(decision));
  return servers.map(({ front, decision }) =>
    endsDrain && typeof decision === 'object' && isEnabling(decision)
      ? { front, decision: `${decision.name} stays disabled until a further undrain` }
      : { front, decision },
  );
};

/** Returns the plan's `drains`, and as `undrained` the reasons why other servers remain as they are. */
export const drainsOf = (input: DrainInput): Pick<Plan, 'drains' | 'undrained'> => {
  const decisions = serverDecisions(input).flatMap(({ decision }) => decision ?? []);
  const drains = decisions.filter((decision) => typeof decision !== 'string');
  const undrained = [...new Set(decisions.filter((decision) => typeof decision === 'string'))];
  return {
    ...(drains.length > 0 && { drains: [...new Map(drains.map((drain) => [drain.name, drain])).values()] }),
    ...(undrained.length > 0 && { undrained }),
  };
};

/** Warns of the end of a drain that somebody else has caused. */
const foreignDrainHazard = (changeSet: ChangeSet, drain: Drain): string | [] => {
  const { name } = drain;
  if (drain.kind === 'haproxy' && drain.ends !== undefined) {
    const deed = drain.ends.includes('maintenance')
      ? `put ${name} into maintenance`
      : `given ${name} a weight of 0`;
    return `somebody has ${deed}, and may need it to stay out of service`;
  }
  const record = recordOf(changeSet, name);
  if (record !== undefined && record.by === undefined) return [];
  return `${record?.by ?? 'somebody else'} has drained ${name}, and may need it to stay out of service`;
};

/** Warns of an undrain that overrules somebody else, or puts a proxy back while a service behind it is stopped. */
export const undrainHazards = (changeSet: ChangeSet): readonly string[] => {
  const input = { ...changeSet, running: [] };
  return (isUndrain(input) ? serverDecisions(input) : []).flatMap(({ front, decision }) =>
    typeof decision === 'object'
      ? [
          foreignDrainHazard(input, decision),
          ...stoppedOnPath(input, front).map(
            ({ service, node }) => `${service} does not run on ${node}, so requests that need it will fail`,
          ),
        ].flat()
      : [],
  );
};

/** Warns of the requests that would fail although their server is drained first. A deliberate drain cuts none. */
export const unprotectedWorkHazards = (changeSet: ChangeSet): readonly string[] => {
  const input = { ...changeSet, running: [] };
  return ((!isDeliberate(input) && drainsOf(input).drains) || []).flatMap((drain) =>
    drain.kind === 'haproxy'
      ? [
          ...(drain.hasLastingWork
            ? [`${drain.name} has long-running requests or connections, which would be cut`]
            : []),
          ...(drain.hasStickyClients
            ? [
                `clients with a sticky session on ${drain.name} are sent there despite a drain, so their requests may fail`,
              ]
            : []),
        ]
      : [],
  );
};

/** Warns if another console is draining the last servers that would be left. */
export const concurrentDrainHazards = (
  changeSet: ChangeSet & { readonly running?: readonly Action[] },
): readonly string[] => {
  const ownUnits = interruptedUnits(changeSet.changes);
  // The forecast already counts a peer that is being interrupted as down.
  const running = (changeSet.running ?? []).filter(
    ({ plan }) =>
      plan.announcedDrains && !interruptedUnits(plan.changes).some((unit) => ownUnits.includes(unit)),
  );
  if (running.length === 0) return [];
  const { drains: remaining = [] } = drainsOf({ ...changeSet, running });
  return (drainsOf({ ...changeSet, running: [] }).drains ?? [])
    .filter(({ name }) => !remaining.some((drain) => drain.name === name))
    .map(({ name }) => `another console drains the servers that would take over from ${name}`);
};

/** Says that the clients of a member with a role lose their connections, because such a server is not drained. */
export const cutConnectionEffects = ({ cluster, changes }: ChangeSet): readonly string[] =>
  changedInstances(cluster, changes, interruptedUnits).flatMap((instance) =>
    instance.memberRole !== undefined &&
    poolMemberships(cluster, instance).some(({ server }) => server.live?.openWork)
      ? `The open connections from HAProxy to ${instance.service} on ${instance.node} are cut, so their clients must reconnect.`
      : [],
  );

/** Warns of a stop behind a server that the operator may still take for drained. */
export const vanishedDrainHazards = (input: ChangeSet): readonly string[] => {
  const { cluster, changes } = input;
  const serverNames = changedInstances(cluster, changesOfKind(changes, 'stop', 'kill'))
    .flatMap((instance) => poolMemberships(cluster, instance))
    .map(({ backend, server, balancer }) => haproxyDrainName(backend.name, server.name, balancer.instance));
  return vanishedDrains(cluster)
    .filter(({ name }) => serverNames.includes(name))
    .map(({ name }) => `${name} is no longer drained, so requests will fail`);
};

/**
 * Whether each service that the plan changes works on another node, together with the proxies in front of it. The nodes
 * of the `running` actions do not count.
 */
export const hasWorkingPeers = (
  cluster: Cluster,
  { target, changes }: Plan,
  running: readonly Pick<Action, 'plan'>[] = [],
): boolean =>
  changedInstances(cluster, changes)
    .map(({ service }) => membersOf(cluster, service).filter(({ node }) => node !== target.node))
    .every(
      (peers) =>
        peers.length === 0 ||
        peers
          .filter(({ node }) => running.every(({ plan }) => plan.target.node !== node))
          .some((peer) => withLocalProxies(cluster, peer).every((one) => isAvailable(cluster, one))),
    );

/** Whether the name that confirms the plan is asked for an outage, and not for some other risk. */
export const acceptsInterruption = ({ verb, risk }: Plan): boolean =>
  verb !== 'drain' && risk !== undefined && risk.kind !== 'hazard' && risk.kind !== 'unproved';

/**
 * Refuses a drain or an undrain that has no server to act on. A drain must reach all its servers, because the operator
 * relies on it to work on the node.
 */
export const balancerRefusals = (
  { cluster, changes }: ChangeSet,
  { verb, target }: Pick<Plan, 'verb' | 'target'>,
  { drains, undrained }: ReturnType<typeof drainsOf>,
): readonly string[] => {
  if (verb === 'drain' && undrained !== undefined) return undrained;
  const recorded = recordedDrains(cluster);
  const isKeptOut = ({ name, isLeftOver }: Drain) =>
    isLeftOver && recorded.some((server) => server.name === name && server.isDeliberate);
  if (verb === 'drain' && drains?.every(isKeptOut)) return drains.map(({ name }) => alreadyOut(name));
  if (!verbs[verb].actsOnBalancer || drains !== undefined) return [];
  const unreadNode = [...balancerNodesFor(cluster, changes)].find((node) => !cluster.facts.pools.has(node));
  if (unreadNode !== undefined && undrained === undefined)
    return [`the load balancer on ${unreadNode} has not been read yet`];
  return verb === 'drain'
    ? [`no load balancer is known to share requests between ${targetPhrase(target)} and another server`]
    : (undrained ?? [`no load balancer is known to have ${targetPhrase(target)} drained`]);
};
