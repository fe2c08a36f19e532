/**
 * Forecasts the cost of an action: how many votes each quorum group has while the action's units are down, what users
 * lose, and whether that is a risk which the operator must confirm by typing a name. The forecast diagnoses a copy of
 * the cluster in which those units are down. Pure.
 *
 * `forecastChanges` merges two forecasts: one for the units that start or restart, and one for those that stay down.
 * Each has three parts: the votes (`quorumForecast`), the user impact (`userImpactOf`) and the risk (`riskOf`).
 */

import { isRefusing } from '../../diagnose/health/check-verdict.ts';
import { servesNobody } from '../../diagnose/health/rollup.ts';
import { canTakeOver } from '../../diagnose/health/serving.ts';
import { concurrentLeadersOf } from '../../diagnose/health/split.ts';
import { evaluateEffects, isWorseCapabilityStatus } from '../../diagnose/impact/capabilities.ts';
import {
  asSentence,
  capabilitiesText,
  forUsers,
  noImpactYetText,
  topologyLossText,
} from '../../diagnose/impact/user-impact.ts';
import type { CapabilityChange, Consequences } from '../../diagnose/what-if/forecast-types.ts';
import { isWorsened, newEffects, unknownImpactText } from '../../diagnose/what-if/sentence.ts';
import { forecastStop, isEndedByStop, type StoppedUnitsByNode } from '../../diagnose/what-if/what-if.ts';
import type { Action, Plan, QuorumForecast, Risk } from '../../model/action.ts';
import type { CapabilityState, Cluster, InstanceState } from '../../model/cluster.ts';
import { type InstanceId, instanceId, type NodeName } from '../../model/inventory.ts';
import { hasUnseenPeers, membersOf } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import {
  changedUnits,
  changesOfKind,
  interruptedUnits,
  type PlannedChange,
  type UnitChange,
} from '../../model/planned-change.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { allDependencies, requiredBy, serviceByName } from '../../model/topology/graph.ts';
import { replicatesAsynchronously } from '../../model/topology/replication.ts';
import {
  hasSeveralUnits,
  hasUnit,
  matchesUnitPattern,
  unitNames,
} from '../../model/topology/service-units.ts';
import {
  instancesWithUnits,
  isSameService,
  serviceAt,
  topologyAt,
} from '../../model/topology/shared-unit-names.ts';
import type { Service, ServiceName, UnitName } from '../../model/topology.ts';
import { isActivating, isOutOfService, isStopping, snapshotIfFresh, unitIn } from '../../model/unit-state.ts';
import { isVoter, isVoting } from '../../model/votes.ts';
import { currentVoters, holdsVote, membersWithRoles, quorumUncertainty } from './member-votes.ts';
import { highestOfRisks } from './risk.ts';
import { userLossOf, worstLoss } from './user-loss.ts';

/** The situation in which an action on `node` is forecast. */
export type ForecastScope = {
  readonly cluster: Cluster;
  /** Actions that have not ended yet. */
  readonly running: readonly Action[];
  /** Plans that will have stopped units on this node by then. */
  readonly stoppedBefore: readonly Plan[];
  /** Instances that earlier steps of the same rollout start or restart. The step is refused if they do not recover. */
  readonly repairedBefore: ReadonlySet<InstanceId>;
  readonly node: NodeName;
};

/** What happens to the units of one forecast. */
type Transition = 'start' | 'restart' | 'stop' | 'kill';

const leavesDown = (transition: Transition): boolean => transition === 'stop' || transition === 'kill';

/** Returns the unfinished actions on other nodes. Polls may not show their effect yet, so their units count as down. */
const actionsElsewhere = ({ running, node }: ForecastScope): readonly Action[] =>
  running.filter(({ phase, plan }) => phase !== 'done' && plan.target.node !== node);

/** Whether the unit is stopping or starting. Its last good poll, and the vote in it, are from before that. */
const isStartingOrStopping = (unit: UnitFacts): boolean => isStopping(unit) || isActivating(unit);

/**
 * Whether the unit `name` on another node belongs to the same service as one of `units` on this node. The units of a
 * service may have other names there, and the same name may be another service.
 */
const isSameServiceAs = (
  scope: ForecastScope,
  units: readonly UnitName[],
  name: UnitName,
  node: NodeName,
): boolean => {
  if (units.includes(name)) return isSameService(scope.cluster, name, scope.node, node);
  const service = serviceAt(scope.cluster, node, name);
  return service !== undefined && hasSeveralUnits(service) && units.some((unit) => hasUnit(service, unit));
};

/**
 * Returns the units that are down on other nodes: those that unfinished actions interrupt, and the peers of `units`
 * that systemd is starting or stopping for any other reason.
 */
const unitsDownElsewhere = (scope: ForecastScope, units: readonly UnitName[]): StoppedUnitsByNode => {
  const unitsByNode = new Map<NodeName, readonly UnitName[]>();
  const add = (node: NodeName, names: readonly UnitName[]): void => {
    if (names.length > 0) unitsByNode.set(node, [...(unitsByNode.get(node) ?? []), ...names]);
  };
  for (const action of actionsElsewhere(scope))
    add(action.plan.target.node, interruptedUnits(action.plan.changes));
  for (const [node, snapshot] of scope.cluster.facts.units) {
    const freshSnapshot = node === scope.node ? undefined : snapshotIfFresh(snapshot, scope.cluster.atMs);
    const changingUnits = (freshSnapshot?.units ?? []).filter(isStartingOrStopping).map(({ unit }) => unit);
    const peerUnits = changingUnits.filter((unit) => isSameServiceAs(scope, units, unit, node));
    add(node, peerUnits);
  }
  return unitsByNode;
};

/** Whether the loss of `other` makes the interruption of `service` more dangerous, beyond the outage that it is itself. */
const isRelatedTo = ({ topology }: Cluster, service: Service, other: ServiceName): boolean =>
  service.name === other ||
  service.sameNode?.includes(other) === true ||
  // A group may need the other service to elect a leader.
  ((service.quorum !== undefined || replicatesAsynchronously(service)) &&
    allDependencies(topology, service.name).includes(other));

/**
 * Leaves out the services that other actions take down entirely, unless they are related to one of `units`. Such an
 * outage is the cost of those actions, and would otherwise be charged to every action that runs meanwhile. A service
 * that they only weaken stays in, because two interruptions that are each harmless may be an outage together.
 */
const withoutUnrelatedOutages = (
  { cluster, node }: ForecastScope,
  units: readonly UnitName[],
  elsewhere: StoppedUnitsByNode,
): StoppedUnitsByNode => {
  const ownServices = units.flatMap((unit) => serviceAt(cluster, node, unit) ?? []);
  const unitsWhere = (matches: (service: ServiceName | undefined) => boolean): StoppedUnitsByNode =>
    new Map(
      [...elsewhere].map(([other, names]) => [
        other,
        names.filter((name) => matches(serviceAt(cluster, other, name)?.name)),
      ]),
    );
  const services = [...elsewhere].flatMap(([other, names]) =>
    names.flatMap((name) => serviceAt(cluster, other, name)?.name ?? []),
  );
  const outages = [...new Set(services)]
    .filter((name) => !ownServices.some((service) => isRelatedTo(cluster, service, name)))
    .filter((name) => {
      const { during } = forecastStop(
        cluster,
        unitsWhere((service) => service === name),
      );
      const state = during.services.get(name);
      return state !== undefined && servesNobody(during, state);
    });
  return unitsWhere((service) => service === undefined || !outages.includes(service));
};

/** Returns all units that are down while the action interrupts `units`, by node. */
const unitsDownDuring = (
  scope: ForecastScope,
  units: readonly UnitName[],
  elsewhere = unitsDownElsewhere(scope, units),
): StoppedUnitsByNode => {
  const stoppedUnits = scope.stoppedBefore.flatMap(({ changes }) => interruptedUnits(changes));
  return new Map([...elsewhere, [scope.node, [...units, ...stoppedUnits]]]);
};

/** Returns a test of whether an instance is down while the action interrupts `units` on its own node. */
export const createDownPredicate = (scope: ForecastScope, units: readonly UnitName[]) => {
  const unitsByNode = unitsDownDuring(scope, units);
  return (service: Service, node: NodeName): boolean =>
    isEndedByStop(scope.cluster, service, node, unitsByNode.get(node) ?? []);
};

/** Whether the member on the action's node adds a vote to those that the group has during the action. */
const votesAfterwards = (
  { cluster, node }: ForecastScope,
  service: Service,
  transition: Transition,
  hasVote: boolean | undefined,
): boolean => {
  const member = cluster.instances.get(instanceId(service.name, node));
  if (member !== undefined && !isVoter(member)) return false;
  return transition === 'start' ? hasVote !== true : !leavesDown(transition);
};

/** Returns the other nodes on which one of the `voters` is being stopped or restarted. */
const votersDownElsewhere = (
  scope: ForecastScope,
  service: Service,
  voters: readonly InstanceState[],
): NodeName[] =>
  [...unitsDownElsewhere(scope, unitNames(service))]
    .filter(
      ([node, units]) =>
        isEndedByStop(scope.cluster, service, node, units) && voters.some((member) => member.node === node),
    )
    .map(([node]) => node);

/** Returns the service's votes now, during the action and after it; nothing if the service has no quorum. */
const quorumForecast = (
  scope: ForecastScope,
  service: Service,
  transition: Transition,
  consequences: Consequences,
): QuorumForecast[] => {
  const quorumState = scope.cluster.services.get(service.name)?.quorum;
  if (quorumState === undefined) return [];
  const { expected, needed } = quorumState;
  const voters = currentVoters(scope.cluster, service);
  const votersDuring = membersWithRoles(consequences.during, service).filter(isVoting);
  const remainingVoters = voters.filter(({ node }) => votersDuring.some((one) => one.node === node));
  const votesNow = voters.length;
  const votesDuring = remainingVoters.length;
  const hasVote = holdsVote(scope.cluster, service, scope.node);
  // A unit that is started has a vote afterwards, but not yet during the action.
  const votesAfter = votesAfterwards(scope, service, transition, hasVote)
    ? Math.min(expected, votesDuring + 1)
    : votesDuring;
  const restartingNodes = votersDownElsewhere(scope, service, voters);
  const uncertainty =
    transition !== 'start' && hasVote !== false
      ? quorumUncertainty(scope.cluster, service, quorumState, remainingVoters)
      : undefined;
  return [
    {
      service: service.name,
      expected,
      needed,
      now: votesNow,
      during: votesDuring,
      after: votesAfter,
      breaks: (transition !== 'start' ? votesDuring : votesAfter) < needed,
      ...(restartingNodes.length === 0 ? {} : { away: restartingNodes }),
      ...(uncertainty !== undefined && { uncertainty }),
    },
  ];
};

export type ActionCosts = Pick<Plan, 'quorum' | 'users' | 'loss' | 'risk'>;

/** Whether a capability (something that users can do) is worse than now, even if only its redundancy is lost. */
const losesFunctionOrRedundancy = ({ before, during }: CapabilityChange): boolean =>
  during !== 'unknown' &&
  during !== 'starting' &&
  isWorseCapabilityStatus(during, before === 'unknown' ? 'works' : before);

/** Returns the states during the action, in which those that are no worse than now count as working. */
const newlyWorse = (
  transition: Transition,
  changes: readonly CapabilityChange[],
  during: readonly CapabilityState[],
): readonly CapabilityState[] => {
  // After a restart the redundancy returns; after a stop it does not, so only then does its loss count.
  const isWorsening = leavesDown(transition) ? losesFunctionOrRedundancy : isWorsened;
  const worsenedIds = new Set(changes.filter(isWorsening).map(({ id }) => id));
  return during.map((state) =>
    worsenedIds.has(state.id) ? state : { ...state, state: 'works', because: [], causes: [] },
  );
};

/** Returns the user impact in sentences: the lost capabilities first, then the topology's other effects. */
const userImpactOf = (transition: Transition, consequences: Consequences): readonly string[] => {
  const { during, unreachable } = consequences;
  const { topology } = during;
  const capabilities = newlyWorse(transition, consequences.capabilities, during.capabilities);
  const effects = newlyWorse(transition, consequences.effects, evaluateEffects(during));
  const effectSentences = newEffects(consequences);
  const worsensCapability = consequences.capabilities.some(isWorsened);
  if (!worsensCapability && effectSentences.length > 0) return effectSentences;

  // While users lose something, it does not matter what one more failure would do.
  const states = worsensCapability ? capabilities : [...capabilities, ...effects];
  const isAllReachable = unreachable.length === 0;
  const summary = capabilitiesText(topology, states, isAllReachable, topologyLossText(during, capabilities));
  const unknownImpact = unknownImpactText(topology, consequences);
  if (summary !== undefined) {
    const mayAffectUsers = worsensCapability || unknownImpact !== undefined;
    return [mayAffectUsers ? summary : noImpactYetText(summary), ...effectSentences];
  }
  if (effectSentences.length > 0) return effectSentences;
  // The confirmation takes an empty list for "no new user impact", so an unknown impact needs a sentence.
  return unknownImpact === undefined ? [] : [asSentence(`${unknownImpact}.`)];
};

const isNewlyLost = ({ before, during }: CapabilityChange): boolean =>
  during === 'lost' && before !== 'lost' && before !== 'starting';

const mayServe = (instance: InstanceState): boolean =>
  instance.verdict === 'ok' || (instance.verdict === 'degraded' && !isRefusing(instance));

/** Returns the services that lose their last healthy instance, or the last one that serves at all. */
const servicesLosingLastInstance = (
  { cluster, repairedBefore }: ForecastScope,
  { affectedServices, during }: Consequences,
): readonly ServiceName[] =>
  affectedServices.filter((name) => {
    const { status = 'held' } = cluster.services.get(name)?.quorum ?? {};
    const members = membersOf(cluster, name);
    const isRepairedFirst = members.some((member) => repairedBefore.has(member.id) && !canTakeOver(member));
    if (status !== 'held' || isRepairedFirst) return false;
    return [canTakeOver, mayServe].some(
      (works) => members.some(works) && !membersOf(during, name).some(works),
    );
  });

/** Whether the unit is part of the operating system, such as sshd, and is not known to be down. */
const isLiveSystemUnit = (
  { cluster, node }: ForecastScope,
  unit: UnitName,
  transition: Transition,
): boolean => {
  const facts = unitIn(cluster.facts.units.get(node), unit);
  const { system = false, toleratesRestart } = serviceAt(cluster, node, unit) ?? {};
  // The rule in system-units.ts decides about such a restart.
  if (toleratesRestart && transition === 'restart') return false;
  // Nothing runs in a timer, so its restart interrupts nothing.
  return system && !unit.endsWith('.timer') && (facts === undefined || !isOutOfService(facts));
};

/**
 * Returns the first risk that applies; undefined if none does. The order is: a split brain, a broken quorum, uncertain
 * votes, a lost capability, a system unit, a last instance and, only for units that stay down, lost redundancy.
 */
const riskOf = (
  scope: ForecastScope,
  transition: Transition,
  quorum: readonly QuorumForecast[],
  consequences: Consequences,
  units: readonly UnitName[],
): Risk | undefined => {
  const { capabilities, effects } = consequences;
  const { services } = scope.cluster;
  const hasSplitBrain = instancesWithUnits(scope.cluster, scope.node, units).some(
    ({ service }) => concurrentLeadersOf(services.get(service) ?? {}).length > 0,
  );
  if (hasSplitBrain) return { kind: 'split' };
  // A member without a vote takes none away: restarting it is how a lost quorum is repaired.
  const takesVote = (name: ServiceName): boolean => {
    const service = serviceByName(scope.cluster.topology, name);
    return service === undefined || holdsVote(scope.cluster, service, scope.node) !== false;
  };
  if (quorum.some(({ breaks, service }) => breaks && takesVote(service))) return { kind: 'quorum' };
  if (quorum.some(({ uncertainty }) => uncertainty !== undefined)) return { kind: 'unknown-votes' };
  const titles = [
    ...forUsers(scope.cluster.topology, capabilities.filter(isNewlyLost)).map(({ title }) => title),
    // Where the topology names no capability, the service itself is what users lose.
    ...new Set(effects.filter(isNewlyLost).flatMap(({ because }) => because)),
  ];
  if (titles.length > 0) return { kind: 'capability', titles };
  if (units.some((unit) => isLiveSystemUnit(scope, unit, transition))) return { kind: 'system' };
  const lostServices = servicesLosingLastInstance(scope, consequences).filter(
    (name) => !serviceByName(scope.cluster.topology, name)?.toleratesRestart,
  );
  if (lostServices.length > 0) return { kind: 'last-instance', titles: lostServices };
  if (!leavesDown(transition)) return undefined;
  const losingVotes = quorum.filter(({ now, during }) => during < now);
  if (losingVotes.some(({ breaks }) => breaks)) return { kind: 'quorum' };
  const reducesRedundancy =
    losingVotes.length > 0 || [...capabilities, ...effects].some(losesFunctionOrRedundancy);
  if (!reducesRedundancy) return undefined;
  return { kind: transition === 'kill' ? 'may-stay-down' : 'stays-down' };
};

/** Forecasts votes, user impact and risk while `units` are down on the node or, for a start, once they are up. */
const forecastCosts = (
  scope: ForecastScope,
  transition: Transition,
  units: readonly UnitName[],
): ActionCosts => {
  if (units.length === 0) return { quorum: [], users: [] };
  const interrupted = transition !== 'start' ? units : [];
  const elsewhere = withoutUnrelatedOutages(scope, units, unitsDownElsewhere(scope, interrupted));
  const consequences = forecastStop(scope.cluster, unitsDownDuring(scope, interrupted, elsewhere));
  const { cluster, node } = scope;
  // The votes of a service with unwatched peers cannot be counted, so interrupting it is an `unknown-votes` risk.
  const affectedServices = topologyAt(cluster, node).services.filter((service) =>
    units.some((unit) => hasUnit(service, unit)),
  );
  const partlyWatched = affectedServices.filter(({ name }) => hasUnseenPeers(cluster, name));
  const quorum = affectedServices.flatMap((service) =>
    partlyWatched.includes(service) ? [] : quorumForecast(scope, service, transition, consequences),
  );
  if (transition === 'start') return { quorum, users: [] };
  // A service whose watched members are all out of service has nothing to lose.
  const uncertainServices = partlyWatched.flatMap(({ name }) =>
    membersOf(cluster, name).some(({ unit }) => !unit || !isOutOfService(unit)) ? name : [],
  );
  if (uncertainServices.length === 0)
    return {
      quorum,
      users: userImpactOf(transition, consequences),
      loss: userLossOf(consequences),
      risk: riskOf(scope, transition, quorum, consequences, units),
    };
  const fullyWatchedUnits = units.filter((unit) => !partlyWatched.some((service) => hasUnit(service, unit)));
  const unknownImpact = `Not known: no other member of ${sentenceList(uncertainServices, 'or')} is watched.`;
  const { users, loss } = forecastCosts(scope, transition, fullyWatchedUnits);
  return { quorum, users: [unknownImpact, ...users], loss, risk: { kind: 'unknown-votes' } };
};

/**
 * Adds to the costs of an action those of the units that it leaves stopped. If both forecast the same quorum, the
 * forecast in `stopCosts` wins.
 */
const withStopCosts = (costs: ActionCosts, stopCosts: ActionCosts): ActionCosts => ({
  quorum: [
    ...new Map(
      [...costs.quorum, ...stopCosts.quorum].map((forecast) => [forecast.service, forecast]),
    ).values(),
  ],
  users: [...new Set([...costs.users, ...stopCosts.users])],
  loss: worstLoss([costs.loss, stopCosts.loss]),
  risk: highestOfRisks([costs.risk, stopCosts.risk]),
});

/** Returns the restarts of the units that would not start again, and of those that require such a unit. */
const failingRestarts = (
  { cluster, node }: ForecastScope,
  restarts: readonly UnitChange[],
): readonly UnitChange[] => {
  // At a boot, even a disabled unit is started by a unit that requires it.
  const dependants = restarts
    .filter(({ staysDown, origin }) => staysDown && origin !== 'reboot')
    .flatMap(({ unit }) => requiredBy(topologyAt(cluster, node), unit));
  return restarts.filter(
    ({ staysDown, unit }) => staysDown || dependants.some((name) => matchesUnitPattern(unit, name)),
  );
};

/** Forecasts the votes, the user impact and the risk of the changes on the scope's node. */
export const forecastChanges = (scope: ForecastScope, changes: readonly PlannedChange[]): ActionCosts => {
  const restarts = changesOfKind(changes, 'restart');
  const starts = changesOfKind(changes, 'start');
  // The votes that a start brings back are forecast only if the operator has asked for that start.
  const isRequestedStart = starts.some(({ origin, unit }) => origin === 'named' && !unit.endsWith('.target'));
  const costs = isRequestedStart
    ? forecastCosts(scope, 'start', changedUnits(starts))
    : forecastCosts(scope, 'restart', changedUnits(restarts));
  const permanentStops = [...changesOfKind(changes, 'stop', 'kill'), ...failingRestarts(scope, restarts)];
  const transition = permanentStops.some(({ kind }) => kind === 'kill') ? 'kill' : 'stop';
  return withStopCosts(costs, forecastCosts(scope, transition, changedUnits(permanentStops)));
};
