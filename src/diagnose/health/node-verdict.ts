/**
 * Evaluates a node in two stages. `nodeContextEvaluator` first finds what all instances (the services on that node)
 * have in common, such as whether the node is reachable or booting, and which host faults it has. Once the instances
 * have been evaluated with that context, `evaluateNode` gives the node its own verdict. Pure.
 */

import type { CheckFacts, InstanceState, NodeState, OverdueChecks } from '../../model/cluster.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import { loadFault } from '../../model/load-faults.ts';
import { note } from '../../model/reason.ts';
import { plural } from '../../model/text/phrases.ts';
import type { Placements } from '../../model/topology/placements.ts';
import { isActivating, isUp, snapshotIfFresh, unitIn } from '../../model/unit-state.ts';
import { hostFaultText } from '../reasons/host-text.ts';
import { POWER_TRANSITION_TEXTS } from '../reasons/instance-reasons.ts';
import { joinWithCommas } from '../reasons/row.ts';
import { localFaultOfReason, reasonText } from '../reasons/text.ts';
import { lostBackendsOn } from './backends.ts';
import { servicesWithTakenPort } from './diagnostics.ts';
import type { EvaluationInput, NodeContext } from './evaluation-input.ts';
import { findFailedUnits, isStepCause, joiningServices, problemStepsOf } from './failed-steps.ts';
import { commonClockMs, hostFaultsOf } from './host-faults.ts';
import { innerReadingsOn } from './internal-faults.ts';
import { failedTimerJobsOn } from './job-results.ts';
import { awaitsFirstPoll, hasServiceResponse, isSnapshotDue, powerOf } from './power.ts';
import { slowLinks, unansweredByNode, unansweredServices } from './process-stats.ts';
import {
  hasSignOfLife,
  hasSilence,
  isResponding,
  isSshSilent,
  isUndecided,
  type Responses,
  responsesOf,
  responsivenessOf,
} from './reachability.ts';
import { countVerdicts, isWorse, SEVERITY, worst } from './rollup.ts';

/** The evidence from other nodes about the console's own network. */
type NetworkEvidence = {
  /** A silent ssh counts as evidence against a node that has no usable checks. */
  readonly trustsSshSilence: boolean;
  /** Whether this node's silence may still be a fault of that network. It is lazy, because it reads all nodes. */
  readonly isSilenceUndecided: () => boolean;
};

/**
 * When a reachable node returned from an outage, while its first snapshot since then is awaited; else undefined. A
 * returning host responds before systemd can be polled, so it gets the same grace as all nodes at startup.
 */
const wakingSinceMs = (
  { facts, options, nowMs, previous, isHypothetical }: EvaluationInput,
  name: NodeName,
  checks: readonly CheckFacts[],
): number | undefined => {
  const previousState = previous?.nodes.get(name);
  const hasJustReturned =
    previousState?.reachable === false &&
    (previousState.power !== 'booting' || checks.some(hasServiceResponse));
  const wokeMs = hasJustReturned ? nowMs : previousState?.wokeMs;
  if (isHypothetical || wokeMs === undefined) return undefined;
  const isWaking =
    nowMs - wokeMs < options.firstPollMs && isSnapshotDue(facts.connections.get(name), facts.units.get(name));
  return isWaking ? wokeMs : undefined;
};

/**
 * Decides whether the node counts as `reachable`. The first rule that applies decides:
 * 1. A node that boots or shuts down (`power`) is unreachable.
 * 2. A node with a sign of life is reachable: a check is not silent, or ssh has delivered a snapshot since.
 * 3. While the console's own network may explain the silence (`isUndecided`), the node keeps its previous state, so
 *    that its votes are not counted as missing too early.
 * 4. Any other node is unreachable.
 */
const reachabilityOf = (
  input: EvaluationInput,
  name: NodeName,
  checks: readonly CheckFacts[],
  { trustsSshSilence, isSilenceUndecided }: NetworkEvidence,
): Pick<
  NodeContext,
  | 'reachable'
  | 'areAllChecksSilent'
  | 'allTimedOut'
  | 'awaitsFirstPoll'
  | 'wokeMs'
  | 'refusingSinceMs'
  | 'power'
  | 'isUndecided'
> => {
  const { facts, options, nowMs, previous, isHypothetical } = input;
  const snapshot = facts.units.get(name);
  const connection = facts.connections.get(name);
  const previousState = previous?.nodes.get(name);
  const wasUnreachable = previousState?.reachable === false;
  const checkResponses = responsivenessOf(checks, options);
  const areAllChecksSilent = !checkResponses.responds;
  const { power, refusingSinceMs } = powerOf(checks, snapshot, connection, options, nowMs, previousState);

  // Discovery may replace the checks of a lost node. The new ones have not failed yet, but that is no sign of life.
  const isStillLost = wasUnreachable && !checks.some(isResponding);
  const isSilentOverSsh = (checks.length === 0 || isStillLost) && trustsSshSilence && isSshSilent(connection);
  const isAlive = !isSilentOverSsh && hasSignOfLife(checkResponses, snapshot, options, nowMs);
  // Some checks may have begun to go silent. If all are silent, a newer snapshot has already ruled out our network.
  const hasUnexplainedSilence = areAllChecksSilent ? !isAlive : hasSilence(checks);
  const isCauseUnknown =
    isHypothetical !== true && power === undefined && hasUnexplainedSilence && isSilenceUndecided();
  const reachable = power === undefined && (isAlive || (isCauseUnknown && !wasUnreachable));
  const wokeMs = reachable ? wakingSinceMs(input, name, checks) : undefined;
  return {
    reachable,
    areAllChecksSilent,
    allTimedOut: reachable && !isCauseUnknown && areAllChecksSilent && checkResponses.allTimedOut,
    awaitsFirstPoll: wokeMs !== undefined || awaitsFirstPoll(name, checks, facts, options, nowMs),
    wokeMs,
    refusingSinceMs,
    power,
    isUndecided: isCauseUnknown,
  };
};

/**
 * Returns a function that computes the context of one node, given with its index in the inventory. Whether a silent
 * node or the console's network is at fault depends on the responses of the other nodes, which are computed once.
 */
export const nodeContextEvaluator = (
  input: EvaluationInput,
  { byNode }: Placements,
): ((node: ClusterNode, nodeIndex: number) => NodeContext) => {
  const { topology, inventory, facts, options, nowMs, previous } = input;
  // Checks that run a command over ssh are left out: they say no more about reachability than ssh itself does.
  const checksAt = (nodeIndex: number): readonly CheckFacts[] =>
    (byNode[nodeIndex] ?? [])
      .flatMap(({ checks }) => checks.flatMap((id) => facts.checks.get(id) ?? []))
      .filter(({ target }) => target.spec.kind !== 'command');
  const responses = new Map<number, Responses>();
  const responsesAt = (nodeIndex: number): Responses => {
    const snapshot = facts.units.get(inventory.nodes[nodeIndex]?.name ?? '');
    const nodeResponses = responses.get(nodeIndex) ?? responsesOf(checksAt(nodeIndex), snapshot, options);
    responses.set(nodeIndex, nodeResponses);
    return nodeResponses;
  };
  const clockMs = commonClockMs(facts.hosts.values(), nowMs);
  const unanswered = unansweredByNode(facts.processStats);
  const slowLinkByNode = slowLinks(facts.processStats);
  // While no service is known and no ssh connection is up, a silent ssh more likely means a fault of our own network.
  const trustsSshSilence =
    topology.services.length > 0 || [...facts.connections.values()].some(({ state }) => state === 'up');
  function* otherNodesResponses(nodeIndex: number): Generator<Responses> {
    for (const other of byNode.keys()) if (other !== nodeIndex) yield responsesAt(other);
  }
  return (node, nodeIndex) => {
    const { name } = node;
    const checks = checksAt(nodeIndex);
    const snapshot = facts.units.get(name);
    const previousState = previous?.nodes.get(name);
    const host = facts.hosts.get(name);
    const connection = facts.connections.get(name);
    const awaitsSsh =
      connection !== undefined && connection.state !== 'none' && (connection.state !== 'up' || !snapshot);
    const isUnread = awaitsSsh || topology.unreadNodes?.includes(name) === true;
    const reachability = reachabilityOf(input, name, checks, {
      trustsSshSilence,
      isSilenceUndecided: () => isUndecided(responsesAt(nodeIndex), () => otherNodesResponses(nodeIndex)),
    });
    const services = (byNode[nodeIndex] ?? []).map(({ service }) => service);
    return {
      ...reachability,
      hostFaults: [slowLinkByNode.get(name) ?? [], hostFaultsOf(host, services, clockMs, nowMs)].flat(),
      processes: facts.processStats.get(name)?.processes ?? [],
      innerReadings: innerReadingsOn(facts, name),
      lostBackends: lostBackendsOn(facts, name),
      servicesWithTakenPort: servicesWithTakenPort(name, { topology, facts }),
      unanswered: unansweredServices(node, services, unanswered.get(name)),
      failedUnitNames: findFailedUnits(snapshot, host?.now, options.ignoredUnits, facts.programs.get(name)),
      failedTimerJobs: failedTimerJobsOn(facts, name),
      isUnread,
      // After a shutdown, the last systemd snapshot is no longer true.
      steps:
        reachability.power === undefined
          ? problemStepsOf(topology, snapshotIfFresh(snapshot, nowMs), previousState?.steps ?? [], nowMs)
          : [],
      joining: joiningServices(topology, snapshot, nowMs),
      hasRunningStep: topology.firstBoot.steps.some(({ unit }) => isActivating(unitIn(snapshot, unit))),
    };
  };
};

/** "iam: refused" for a single unhealthy instance, or counts such as "2 down, 1 blocked"; empty if all are healthy. */
const instancesText = (instances: readonly InstanceState[]): string => {
  const unhealthy = instances.filter((instance) => instance.verdict !== 'ok');
  const [first] = unhealthy;
  if (first && unhealthy.length === 1) return `${first.service}: ${reasonText(first.reason)}`;
  const counts = countVerdicts(unhealthy);
  return SEVERITY.flatMap((verdict) => (counts[verdict] > 0 ? `${counts[verdict]} ${verdict}` : [])).join(
    ', ',
  );
};

/** Fewer instances than this may hang for reasons of their own. */
const MIN_OVERDUE_INSTANCES = 2;

/** The instance's checks fail, but systemd finds nothing wrong with its unit. */
const isOverdue = ({ verdict, checks, unit, reason }: InstanceState): boolean =>
  (verdict === 'down' || verdict === 'blocked' || localFaultOfReason(reason) === 'silence') &&
  checks.length > 0 &&
  unit !== undefined &&
  isUp(unit) &&
  loadFault(unit) === undefined;

/**
 * The running instances of a node on which every check times out; undefined when the services themselves may be the
 * cause.
 */
const overdueOf = (instances: readonly InstanceState[]): OverdueChecks | undefined => {
  const overdue = instances.filter(isOverdue).map(({ id }) => id);
  // A check with a longer interval may have passed before the others went silent.
  const unhealthy = instances.filter(({ verdict }) => verdict !== 'ok');
  const checks = unhealthy.reduce((sum, instance) => sum + instance.checks.length, 0);
  return overdue.length < MIN_OVERDUE_INSTANCES ? undefined : { checks, instances: overdue };
};

type NodeVerdict = Omit<NodeState, 'name' | 'sinceMs' | 'connection'>;

const unreachableNodeVerdict = (
  instances: readonly InstanceState[],
  power: NodeContext['power'],
): NodeVerdict => {
  const evidence = power === 'booting' ? ': it refuses all connections, no systemd data yet' : '';
  const text = power
    ? `${POWER_TRANSITION_TEXTS[power]}${evidence}`
    : joinWithCommas('unreachable', instances[0] && `${plural(instances.length, 'instance')} affected`);
  const verdict = power === 'booting' ? 'starting' : 'down';
  return {
    verdict,
    reachable: false,
    reason: note(text),
    steps: [],
    hostFaults: [],
    ...(power && { power }),
  };
};

const stepsText = (steps: NodeContext['steps']): string | undefined =>
  steps.length > 1
    ? `${steps.length} steps not done`
    : steps[0] && `${steps[0].name} ${reasonText(steps[0].reason)}`;

const failedUnitsText = (units: readonly string[]): string | undefined =>
  units.length > 1 ? `${units.length} failed units` : units[0] && `${units[0]} failed`;

/**
 * An unreachable node is down, or starting while it boots, and nothing else is reported about it. Any other node has
 * the worst verdict of its instances and steps.
 */
export const evaluateNode = (
  instances: readonly InstanceState[],
  {
    steps: allSteps,
    reachable,
    allTimedOut,
    power,
    hostFaults: allFaults,
    failedUnitNames,
    isUnread,
  }: NodeContext,
): NodeVerdict => {
  if (!reachable) return unreachableNodeVerdict(instances, power);
  if (instances.length === 0 && isUnread) {
    const reason = { kind: 'node-unread', text: 'its services are not known' } as const;
    return { verdict: 'unknown', reachable, reason, steps: [], hostFaults: [] };
  }
  const steps = allSteps.filter(isStepCause);
  // A mount that is read-only on purpose is no fault of the node.
  const hostFaults = allFaults.filter((fault) => !('isDeliberate' in fault));
  const worstOfInstances =
    instances.length === 0 ? 'ok' : worst(instances.map((instance) => instance.verdict));
  // An instance that a step holds back already names the step in its own reason.
  const unreportedSteps = steps.filter(
    (step) => !instances.some((instance) => instance.missingStep === step.unit),
  );
  const overdue = allTimedOut ? overdueOf(instances) : undefined;
  const remainingInstances =
    overdue === undefined ? instances : instances.filter(({ id }) => !overdue.instances.includes(id));
  // The host's fault is not repeated if the reason of an instance already names it.
  const isHostFaultReported = instances.some(({ reason }) => reason?.kind === 'host');
  const hostFault = isHostFaultReported ? undefined : hostFaults[0];
  // The failed unit of an unhealthy service or step is already reported through that service or step.
  const failedUnits = [
    ...(worstOfInstances === 'ok' && steps.length === 0 ? failedUnitNames.watched : []),
    ...(failedUnitNames.unwatched ?? []),
  ];
  const problems = joinWithCommas(
    overdue && `answers ssh, but none of ${overdue.checks} checks in time`,
    instancesText(remainingInstances),
    stepsText(unreportedSteps),
    hostFault && hostFaultText(hostFault),
    failedUnitsText(failedUnits),
  );
  const idleReason = instances.length === 0 ? note('runs no services') : undefined;
  const hasFaults = steps.length + hostFaults.length + failedUnits.length > 0;
  return {
    verdict: hasFaults && isWorse('degraded', worstOfInstances) ? 'degraded' : worstOfInstances,
    reachable,
    reason: problems === '' ? idleReason : note(problems),
    steps: allSteps,
    hostFaults,
    // An empty list means that a unit may have failed whose name is not known yet.
    ...((failedUnits.length > 0 || failedUnitNames.unwatched === undefined) && { failedUnits }),
    overdue,
  };
};
