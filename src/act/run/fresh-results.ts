/**
 * Polls the cluster again before a confirmed command is sent. A member of a quorum can die silently between two polls,
 * and one failed poll does not change its health verdict yet. A plan may therefore rely only on responses that are
 * newer than its confirmation.
 */

import { evaluateCluster } from '../../diagnose/evaluate.ts';
import type { Clock } from '../../lib/clock.ts';
import type { Plan } from '../../model/action.ts';
import type { CheckFacts, Cluster, InstanceState } from '../../model/cluster.ts';
import { passesChecks } from '../../model/health-conditions.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesOf, isNodeUnreachable, isSshUp, unitOn } from '../../model/lookup.ts';
import { changedUnits, changesOfKind, interruptedUnits } from '../../model/planned-change.ts';
import { shortList } from '../../model/text/phrases.ts';
import { dependenciesOf, dependentsOf, transitiveClosure } from '../../model/topology/graph.ts';
import { replicatesAsynchronously } from '../../model/topology/replication.ts';
import { isOutOfService } from '../../model/unit-state.ts';
import { waitByWallClock } from '../../observe/ssh/wait.ts';
import { polling, settle } from '../outcome/settle.ts';
import { changedInstances } from '../plan/changed-instances.ts';
import type { RunnerOptions } from './runner-options.ts';

/** How long the members have to answer. Time in which this process was stalled does not count. */
const RESPONSE_TIMEOUT_MS = 15_000;
/** The wall time that each reading gets once the operator has accepted unchecked nodes. */
const BRIEF_READING_MS = 1000;
/** The same for the members' responses. The check of a member that has just died needs this long to time out. */
const BRIEF_RESPONSE_MS = 3000;
/** After a test or a drain that took longer than this, the plan is checked against the cluster once more, ms. */
export const RECHECK_AFTER_MS = 3000;
const MAX_LISTED_NAMES = 3;

/** Returns a function that awaits a reading: briefly if there are `uncheckedNodes`, and otherwise to its end. */
export const readingLimit =
  (clock: Clock, uncheckedNodes: readonly NodeName[] | undefined) =>
  async <T>(reading: Promise<T> | undefined): Promise<T | undefined> => {
    if (uncheckedNodes === undefined || reading === undefined) return reading;
    const wait = await waitByWallClock(reading, BRIEF_READING_MS, clock);
    return wait.kind === 'value' ? wait.value : undefined;
  };

/** Returns the cluster as its last responses show it, however old they are. */
export const withoutExpiry = (cluster: Cluster): Cluster => {
  // With `tookMs`, as after a single poll, the slack alone decides when a response is too old.
  const lag = { slackMs: Number.POSITIVE_INFINITY, stretch: 1, tookMs: 0, isCpuBound: false };
  const options = { ...cluster.options, lag };
  return evaluateCluster({
    ...cluster,
    options,
    nowMs: cluster.atMs,
    previous: cluster,
    isHypothetical: true,
  });
};

/** Whether the plan stops, restarts or reloads a unit that is not known to be down already. */
const mayInterrupt = (cluster: Cluster, { target, changes }: Plan): boolean =>
  [...interruptedUnits(changes), ...changedUnits(changesOfKind(changes, 'reload'))].some((name) => {
    const unit = unitOn(cluster, target.node, name);
    return unit === undefined || !isOutOfService(unit);
  });

/**
 * The instances whose state decides whether the plan is safe. For an interruption, these belong to all services that
 * need each other. A start depends only on the other members of a group with asynchronous replicas.
 */
const relevantInstances = (cluster: Cluster, plan: Plan): readonly InstanceState[] => {
  const { topology } = cluster;
  const affectedInstances = changedInstances(cluster, plan.changes);
  const names = affectedInstances.map(({ service }) => service);
  const relatedServices = (name: string): readonly string[] =>
    [...dependenciesOf(topology, name), ...dependentsOf(topology, name)].map(({ service }) => service);
  const replicatedServices = topology.services.filter(
    (service) => names.includes(service.name) && replicatesAsynchronously(service),
  );
  const services = mayInterrupt(cluster, plan)
    ? transitiveClosure(names, relatedServices)
    : replicatedServices.map(({ name }) => name);
  return [...new Set([...affectedInstances, ...services.flatMap((name) => instancesOf(cluster, name))])];
};

/**
 * The responses about one instance (a service on a node) that the plan must not rely on: health checks, and the node's
 * systemd snapshot. `isPending` is true while a newer response is still expected. `awaitsRetry` says the same of a check
 * whose last response was a failure, and whose next one may take its whole timeout.
 */
type UnconfirmedInstance = {
  readonly instance: InstanceState;
  readonly checks: readonly CheckFacts[];
  readonly hasOldSnapshot: boolean;
  readonly isPending: boolean;
  readonly awaitsRetry: boolean;
};

/**
 * Returns the instance's responses that are older than `sinceMs`, or `[]` if there are none. Checks that count as
 * failing are skipped, because no plan relies on them.
 */
const unconfirmedSince = (
  cluster: Cluster,
  instance: InstanceState,
  sinceMs: number,
): UnconfirmedInstance | [] => {
  const { facts, atMs: nowMs } = cluster;
  // After the clock was set back, an old response seems to come from the future.
  const isOld = (result: { readonly atMs: number } | undefined): boolean =>
    result !== undefined && (result.atMs < sinceMs || result.atMs > nowMs);
  const checks = instance.checks.flatMap(({ id, verdict }) => {
    const check = facts.checks.get(id);
    // Until a check has failed often enough, its verdict and the member's role come from its last good response.
    const hasJustFailed = verdict === 'ok' && check?.failuresInRow !== 0;
    return check && verdict !== 'failing' && (isOld(check.last) || hasJustFailed) ? check : [];
  });
  const { node } = instance;
  const canPoll = isSshUp(cluster, node) && !isNodeUnreachable(cluster, node);
  const reliesOnSystemd = instance.checks.length === 0 && passesChecks(instance);
  const hasOldSnapshot = (canPoll || reliesOnSystemd) && isOld(facts.units.get(node));
  const oldChecks = checks.filter(({ last }) => isOld(last));
  const isPending = (canPoll && hasOldSnapshot) || oldChecks.some(({ failuresInRow }) => failuresInRow === 0);
  const awaitsRetry = oldChecks.some(({ failuresInRow }) => failuresInRow > 0);
  return hasOldSnapshot || checks.length > 0
    ? { instance, checks, hasOldSnapshot, isPending, awaitsRetry }
    : [];
};

/** Returns the cluster as it would be diagnosed if these responses had never been given. */
const evaluateWithout = (cluster: Cluster, unconfirmed: readonly UnconfirmedInstance[]): Cluster => {
  const checks = new Map(cluster.facts.checks);
  const units = new Map(cluster.facts.units);
  for (const entry of unconfirmed) {
    for (const { target } of entry.checks)
      checks.set(target.id, { target, failuresInRow: 0, passesInRow: 0, history: [] });
    if (entry.hasOldSnapshot) units.delete(entry.instance.node);
  }
  const facts = { ...cluster.facts, checks, units };
  return evaluateCluster({ ...cluster, facts, nowMs: cluster.atMs, previous: cluster, isHypothetical: true });
};

/**
 * Polls the instances that the plan relies on, until the plan holds on their new responses alone or is seen not to
 * hold. `objections` checks the plan against a cluster. Resolves with the reasons why nothing may be sent, which are
 * none if the command may be sent now. Never rejects.
 *
 * With `uncheckedNodes`, the operator has accepted missing responses, so only a failed check counts against a peer.
 */
export const checkWithFreshResults = async (
  options: RunnerOptions,
  plan: Plan,
  objections: (cluster: Cluster) => readonly string[],
  signal: AbortSignal,
  uncheckedNodes?: readonly NodeName[],
): Promise<readonly string[]> => {
  const { clock } = options;
  const timeMs = uncheckedNodes ? clock.monotonic : clock.activeMs;
  const deadlineMs = timeMs() + (uncheckedNodes ? BRIEF_RESPONSE_MS : RESPONSE_TIMEOUT_MS);
  const end = await settle({ ...options, signal }, ({ sinceMs }) => {
    const cluster = options.cluster();
    const instances = relevantInstances(cluster, plan);
    const poll = polling(
      options,
      instances.map(({ node }) => node),
    );
    const unconfirmed = instances.flatMap((instance) => unconfirmedSince(cluster, instance, sinceMs));
    const hasTimedOut = timeMs() >= deadlineMs;
    if (!hasTimedOut && unconfirmed.some(({ isPending }) => isPending)) return poll;
    const currentObjections = objections(cluster);
    // A plan that holds without a peer's failed check does not wait for its retry, but a refusal does.
    const needsRetry = unconfirmed.some(
      ({ awaitsRetry, instance }) =>
        awaitsRetry && (currentObjections.length > 0 || instance.node === plan.target.node),
    );
    if (!hasTimedOut && needsRetry) return poll;
    // The worst case discards unconfirmed responses, but only those of other nodes. Without its responses, the target
    // could count as down already, and interrupting it would then look harmless.
    const unconfirmedPeers = unconfirmed.filter(
      ({ instance, checks }) =>
        instance.node !== plan.target.node &&
        (!uncheckedNodes || checks.some(({ failuresInRow }) => failuresInRow > 0)),
    );
    if (currentObjections.length > 0 || unconfirmedPeers.length === 0) return currentObjections;
    const [worstCaseObjection] = objections(evaluateWithout(cluster, unconfirmedPeers));
    if (worstCaseObjection === undefined) return [];
    const names = unconfirmedPeers.map(({ instance }) => `${instance.service} on ${instance.node}`);
    // One lost response is no reason to refuse, so the members are polled again until the time is up.
    return hasTimedOut
      ? [
          `no good answer from ${shortList(names, MAX_LISTED_NAMES)} since the confirmation, so ${worstCaseObjection}`,
        ]
      : poll;
  });
  return end === 'cancelled' ? ['cancelled: nothing was sent'] : end;
};
