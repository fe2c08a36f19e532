/** Verifies the replicated groups that the one-shot steps of an action may have changed. */

import type { Plan } from '../../model/action.ts';
import { isGoodOutcome, STARTING_VERBS } from '../../model/actions/verbs.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { instanceAt, isNodeUnreachable, membersOf, unitOn } from '../../model/lookup.ts';
import { startedUnits } from '../../model/planned-change.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isStep, ownerOfUnit, serviceByName } from '../../model/topology/graph.ts';
import { isJoinStep } from '../../model/topology/join-steps.ts';
import { topologyAt } from '../../model/topology/shared-unit-names.ts';
import type { Service, Step } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import { recoveryTimeoutMs } from '../run/runner-options.ts';
import type { ActionEnd } from './goal.ts';
import { compareGroup, type GroupComparison, reportsGroup, type StepGroup } from './group-comparison.ts';
import { polling } from './settle.ts';
import { runVerifier, type Verification, type Verifier } from './verifier.ts';

/** The members get this long to answer after the step, ms. */
const RESPONSE_MS = 15_000;
/** A group that may need other steps gets only this long to show the effect of this one, ms. */
const SETTLE_MS = 5000;

/** The boot steps that the plan runs, and the jobs that join a group, such as a unit that is only started by hand. */
const stepsOf = (cluster: Cluster, plan: Plan): readonly (Step | Service)[] => {
  const topology = topologyAt(cluster, plan.target.node);
  const namedUnits = STARTING_VERBS.includes(plan.verb) ? [...plan.units, ...plan.starts] : [];
  return [...new Set([...namedUnits, ...startedUnits(plan.changes)])]
    .flatMap((unit) => ownerOfUnit(topology, unit) ?? [])
    .filter((owner) => isStep(owner) || (owner.job && isJoinStep(owner)));
};

/** The services that the steps prepare. A step that belongs to no service may change any group on its node. */
const groupsOf = (cluster: Cluster, plan: Plan, steps: readonly (Step | Service)[]): readonly StepGroup[] => {
  const { node } = plan.target;
  const serviceOf = (step: Step | Service) => (isStep(step) ? step.service : undefined);
  // A step that is done, and only runs again with the restart of its service, is not expected to repair anything.
  const isRepair = ({ unit }: Step | Service) =>
    plan.units.includes(unit) || !isUp(unitOn(cluster, node, unit));
  return cluster.topology.services.flatMap((service) => {
    if (instanceAt(cluster, { service: service.name, node }) === undefined) return [];
    const ownSteps = steps.filter((step) => serviceOf(step) === service.name);
    const mayChange = (step: Step | Service) =>
      plan.units.includes(step.unit) &&
      (serviceOf(step) === undefined || step.requires.includes(service.unit));
    const isAffected = ownSteps.length > 0 || (steps.some(mayChange) && reportsGroup(cluster, service));
    return isAffected ? { service, node, mustJoin: ownSteps.filter(isRepair).some(isJoinStep) } : [];
  });
};

/** Whether the member's state still comes from before `sinceMs`. A member that is known to be silent is not awaited. */
const isOutdated = (cluster: Cluster, { node, checks }: InstanceState, sinceMs: number): boolean =>
  !isNodeUnreachable(cluster, node) &&
  checks.some(({ id, verdict }) => {
    const { last, lastResponse = last } = cluster.facts.checks.get(id) ?? {};
    return verdict !== 'failing' && lastResponse !== undefined && lastResponse.atMs < sinceMs;
  });

type ComparedGroup = GroupComparison & Pick<StepGroup, 'mustJoin'> & { readonly awaitsResponse?: true };

/** Compares a group. Responses from before the end of the step do not show that it is sound. */
const compareSince = (before: Cluster, after: Cluster, group: StepGroup, sinceMs: number): ComparedGroup => {
  const comparison = { ...compareGroup(before, after, group), mustJoin: group.mustJoin };
  const outdated = membersOf(after, group.service.name).filter((one) => isOutdated(after, one, sinceMs));
  if (outdated.length === 0 || comparison.verdict !== 'sound') return comparison;
  const text = `${group.service.name} has not answered on ${listNodes(outdated.map(({ node }) => node))} since the step ended`;
  return { ...comparison, verdict: 'unfinished', text, awaitsResponse: true };
};

const withRemarks = (end: ActionEnd, remarks: readonly string[]): ActionEnd => ({
  ...end,
  message: [end.message, ...new Set(remarks)].filter(Boolean).join('; '),
});

/**
 * Adds the comparisons to the result. `isStepOnly`: the action runs nothing but the step, so no health check has
 * verified it. The result of a larger action mentions only changes, and the joins that it could not verify.
 */
const withComparisons = (
  end: ActionEnd,
  groups: readonly ComparedGroup[],
  isStepOnly: boolean,
): ActionEnd => {
  const changes = groups.map((group) => group.changes);
  if (!isGoodOutcome(end.outcome)) return withRemarks(end, changes);
  const bad = groups.find(({ verdict }) => verdict === 'bad');
  if (bad) return withRemarks({ outcome: 'not-healthy', message: `the step ran, but ${bad.text}` }, changes);
  const notable = groups.filter(({ verdict, mustJoin, changes }) =>
    verdict === 'sound' ? isStepOnly && changes === '' : isStepOnly || mustJoin,
  );
  const isUnverified =
    isStepOnly &&
    groups.some(
      ({ verdict, mustJoin }) => verdict === 'unfinished' || (verdict === 'not-compared' && mustJoin),
    );
  return withRemarks(isUnverified ? { ...end, outcome: 'unverified' } : end, [
    ...notable.map(({ text }) => text),
    ...changes,
  ]);
};

/** The groups that the action may have changed. Discovery may add a service or a check while the step runs. */
const currentGroups = ({ before, plan }: Verification, { topology }: Cluster): readonly StepGroup[] =>
  groupsOf(before, plan, stepsOf(before, plan)).map((group) => ({
    ...group,
    service: serviceByName(topology, group.service.name) ?? group.service,
  }));

const groupVerifier: Verifier = (turn) => {
  const { options, plan, before, end } = turn;
  const steps = stepsOf(before, plan);
  const isStepOnly = steps.some(({ unit }) => unit === plan.unit) && plan.units.length === 1;
  /** How long a comparison must last before it counts, ms. A join may take effect after its command has ended. */
  const patienceMs = (
    { verdict, mustJoin, awaitsResponse }: ComparedGroup,
    names: readonly string[],
  ): number => {
    if (awaitsResponse) return RESPONSE_MS;
    if (verdict === 'not-compared') return 0;
    if (verdict === 'bad' && isGoodOutcome(end.outcome)) return recoveryTimeoutMs(options, plan);
    if (verdict !== 'sound') return isStepOnly || mustJoin ? SETTLE_MS : 0;
    return isStepOnly && isGoodOutcome(end.outcome) ? options.stableMs(names) : 0;
  };

  return ({ cluster, sinceMs, waitedMs, nowMs }) => {
    const groups = currentGroups(turn, cluster);
    if (groups.length === 0) {
      const text = 'membership not compared: the step belongs to no group';
      return withComparisons(
        end,
        [{ verdict: 'not-compared', text, changes: '', mustJoin: steps.some(isJoinStep) }],
        isStepOnly,
      );
    }
    const names = groups.map(({ service }) => service.name);
    const compared = groups.map((group) => compareSince(before, cluster, group, sinceMs));
    if (compared.every((group) => waitedMs >= patienceMs(group, names)))
      return { ...withComparisons(end, compared, isStepOnly), servesSinceMs: nowMs };
    const fault = compared.find((group) => group.verdict === 'bad');
    const nodes = names.flatMap((name) => membersOf(before, name)).map(({ node }) => node);
    return polling(options, nodes, {
      progress: `the step has ended, checking its group${fault ? `: ${fault.text}` : ''}`,
    });
  };
};

/**
 * Adds the changes of the groups to the action's result, also to a bad one, and turns a success into `not-healthy` if a
 * group stays worse or unjoined. It never waits for a step of another node.
 */
export const verifyGroups = async (verification: Verification, end: ActionEnd): Promise<ActionEnd> => {
  const { options, plan, before } = verification;
  if (stepsOf(before, plan).length === 0 || ['cancelled', 'unknown', 'timeout'].includes(end.outcome))
    return end;
  // Roles in process titles are not part of a poll.
  if (currentGroups(verification, options.cluster()).some(({ service }) => service.titles?.roles))
    await options.readStartConditions?.(plan);
  return runVerifier(verification, end, groupVerifier);
};
