/**
 * Polls the cluster again before a confirmed command is sent. A member of a quorum can die silently between two polls,
 * and one failed poll does not change its health verdict yet. A plan may therefore rely only on answers that are newer
 * than its confirmation.
 */

import { isAsync } from '../../diagnose/health/quorum.ts';
import { judge } from '../../diagnose/judge.ts';
import type { Plan } from '../../model/action.ts';
import type { CheckFacts, Cluster, InstanceState } from '../../model/cluster.ts';
import { instancesOf, isLinkUp, isOutOfReach, passesChecks, unitOn } from '../../model/lookup.ts';
import { changedUnits, changesOfKind, interruptedUnits } from '../../model/planned-change.ts';
import { shortList } from '../../model/text/durations.ts';
import { closure, dependenciesOf, dependentsOf } from '../../model/topology/graph.ts';
import { instancesWith } from '../../model/topology/same-unit.ts';
import { isOutOfService } from '../../model/unit.ts';
import { awaitFacts } from '../outcome/await-facts.ts';
import type { RunnerOptions } from './runner-options.ts';

/** How long the members have to answer. Time in which this process was stalled does not count. */
const ANSWER_TIMEOUT_MS = 15_000;
const NAMED_MAX = 3;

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
const reliedOn = (cluster: Cluster, plan: Plan): readonly InstanceState[] => {
  const { topology } = cluster;
  const affected = instancesWith(cluster, plan.target.node, changedUnits(plan.changes));
  const names = affected.map(({ service }) => service);
  const related = (name: string): readonly string[] =>
    [...dependenciesOf(topology, name), ...dependentsOf(topology, name)].map(({ service }) => service);
  const replicated = topology.services.filter((service) => names.includes(service.name) && isAsync(service));
  const services = mayInterrupt(cluster, plan) ? closure(names, related) : replicated.map(({ name }) => name);
  return [...new Set([...affected, ...services.flatMap((name) => instancesOf(cluster, name))])];
};

/**
 * The answers about one instance (a service on a node) that the plan must not rely on: health checks, and the node's
 * systemd snapshot. `isPending` is true while a newer answer is still expected.
 */
type Unconfirmed = {
  readonly instance: InstanceState;
  readonly checks: readonly CheckFacts[];
  readonly hasOldSnapshot: boolean;
  readonly isPending: boolean;
};

/**
 * Returns the instance's answers that are older than `sinceMs`, or `[]` if there are none. Checks that count as failing
 * are skipped, because no plan relies on them.
 */
const unconfirmedSince = (cluster: Cluster, instance: InstanceState, sinceMs: number): Unconfirmed | [] => {
  const { facts, atMs: nowMs } = cluster;
  // After the clock was set back, an old answer seems to come from the future.
  const isOld = (answer: { readonly atMs: number } | undefined): boolean =>
    answer !== undefined && (answer.atMs < sinceMs || answer.atMs > nowMs);
  const checks = instance.checks.flatMap(({ id, verdict }) => {
    const check = facts.checks.get(id);
    // Until a check has failed often enough, its verdict and the member's role come from its last good answer.
    const hasJustFailed = verdict === 'ok' && check?.failuresInRow !== 0;
    return check && verdict !== 'failing' && (isOld(check.last) || hasJustFailed) ? check : [];
  });
  const { node } = instance;
  const canAsk = isLinkUp(cluster, node) && !isOutOfReach(cluster, node);
  const restsOnSystemd = instance.checks.length === 0 && passesChecks(instance);
  const hasOldSnapshot = (canAsk || restsOnSystemd) && isOld(facts.units.get(node));
  const isPending = (canAsk && hasOldSnapshot) || checks.some(({ last }) => isOld(last));
  return hasOldSnapshot || checks.length > 0 ? { instance, checks, hasOldSnapshot, isPending } : [];
};

/** Returns the cluster as it would be diagnosed if these answers had never been given. */
const judgedWithout = (cluster: Cluster, unconfirmed: readonly Unconfirmed[]): Cluster => {
  const checks = new Map(cluster.facts.checks);
  const units = new Map(cluster.facts.units);
  for (const one of unconfirmed) {
    for (const { target } of one.checks)
      checks.set(target.id, { target, failuresInRow: 0, passesInRow: 0, history: [] });
    if (one.hasOldSnapshot) units.delete(one.instance.node);
  }
  const facts = { ...cluster.facts, checks, units };
  return judge({ ...cluster, facts, nowMs: cluster.atMs, previous: cluster, isHypothetical: true });
};

/**
 * Polls the instances that the plan relies on, until the plan holds on their new answers alone or is seen not to hold.
 * `objections` checks the plan against a cluster. Resolves with the reasons why nothing may be sent, which are none if
 * the command may be sent now. Never rejects.
 */
export const checkWithNewAnswers = async (
  options: RunnerOptions,
  plan: Plan,
  objections: (cluster: Cluster) => readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const { clock } = options;
  const begunMs = clock.served();
  const pollNow = (): void => {
    for (const node of new Set(reliedOn(options.cluster(), plan).map((one) => one.node)))
      options.pollNow(node);
  };
  const end = await awaitFacts({ ...options, signal, pollNow }, clock.now(), (sinceMs) => {
    const cluster = options.cluster();
    const unconfirmed = reliedOn(cluster, plan).flatMap((one) => unconfirmedSince(cluster, one, sinceMs));
    const isLate = clock.served() - begunMs >= ANSWER_TIMEOUT_MS;
    if (!isLate && unconfirmed.some(({ isPending }) => isPending)) return undefined;
    const currentObjections = objections(cluster);
    // The target's own node keeps its answers: an instance that seems to work has the most to lose.
    const unanswered = unconfirmed.filter(({ instance }) => instance.node !== plan.target.node);
    if (currentObjections.length > 0 || unanswered.length === 0) return currentObjections;
    const [doubt] = objections(judgedWithout(cluster, unanswered));
    if (doubt === undefined) return [];
    const names = unanswered.map(({ instance }) => `${instance.service} on ${instance.node}`);
    // One lost answer is no reason to refuse, so the members are polled again until the time is up.
    return isLate
      ? [`no good answer from ${shortList(names, NAMED_MAX)} since the confirmation, so ${doubt}`]
      : undefined;
  });
  return end === 'cancelled' ? ['cancelled: nothing was sent'] : end;
};
