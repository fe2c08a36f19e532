/**
 * Finds what an operator should know before starting or restarting units, although it is no reason to refuse the
 * action: a unit that would not come back, a scheduled shutdown, or a start limit that is nearly reached. This file
 * also describes the starts that systemd skips because of an unmet condition. Pure.
 */

import type { Plan, SkippedUnit } from '../../model/action.ts';
import { targetName, unitLabel } from '../../model/actions/action-name.ts';
import { startLimits } from '../../model/actions/start-limits.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster, ClusterFacts, InstanceState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { membersOf } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { Reason } from '../../model/reason.ts';
import { formatAge } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { instancesWithUnits, serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import { skippedBy, unitIn } from '../../model/unit-state.ts';
import { failedStarts, predictedStartFailure } from '../health/next-start.ts';
import { hostFaultText } from '../reasons/host-text.ts';
import { reasonText } from '../reasons/text.ts';
import { restartWarning, UNIT_NOTES } from '../reasons/unit-reasons.ts';
import { certificateFileState } from './certificates.ts';

/** Why a running unit would stay down after a restart; usually undefined. */
export const predictedRestartFailure = (
  cluster: Cluster,
  node: NodeName,
  unit: UnitName,
): Reason | undefined => {
  const service = serviceAt(cluster, node, unit);
  const members = service === undefined ? [] : membersOf(cluster, service.name);
  const instance = members.find((one) => one.node === node);
  return instance && predictedStartFailure(cluster.facts, instance, members);
};

/** Describes a problem that a healthy instance would have at its next start or boot; usually undefined. */
export const instanceWarning = ({ reason, unit }: InstanceState): string | undefined => {
  if (reason?.kind === 'next-start') return reasonText(reason);
  const isDisabled = reason?.kind === 'unit-note' && reason.how === 'disabled';
  return restartWarning(unit) ?? (isDisabled ? reasonText(reason) : undefined);
};

/** Warns that healthy peers would fail like the cause at their next start; usually undefined. */
export const peersWarning = ({ services, nodes }: Finding, cluster: Cluster): string | undefined => {
  for (const name of services) {
    const members = membersOf(cluster, name);
    const startFailures = failedStarts(cluster.facts, members);
    const peersAtRisk = members.flatMap((member) => {
      const fault = predictedStartFailure(cluster.facts, member, members, startFailures);
      return fault?.peer !== undefined && nodes.includes(fault.peer) ? [{ node: member.node, fault }] : [];
    });
    if (peersAtRisk[0] !== undefined)
      return `${name} on ${listNodes(peersAtRisk.map(({ node }) => node))} ${reasonText(peersAtRisk[0].fault)}`;
  }
  return undefined;
};

/** Warns that a restart alone does not repair the instance's certificate; usually undefined. */
const certificateWarning = (instance: InstanceState | undefined, cluster: Cluster): string | undefined => {
  const state = instance && certificateFileState(instance, cluster);
  return state === undefined || state.kind === 'renewed'
    ? undefined
    : 'its certificate has expired, so this helps only if the file was renewed';
};

/** The one-line warning for a confirmation; usually undefined. Any node's shutdown counts, as it may cost a vote. */
export const startWarning = (plans: readonly Plan[], cluster: Cluster): string | undefined => {
  const { facts, nodes } = cluster;
  const startingPlans = plans.filter(
    ({ verb, refusals }) => verbs[verb].needsHealth && refusals.length === 0,
  );
  if (startingPlans.length === 0) return undefined;
  const unitWarnings = startingPlans.flatMap(({ target: { node }, units, propagatesTo }) =>
    [...units, ...propagatesTo].flatMap((unit) => {
      const [instance] = instancesWithUnits(cluster, node, [unit]);
      const unitFacts = unitIn(facts.units.get(node), unit);
      const warning =
        reasonText(predictedRestartFailure(cluster, node, unit)) ||
        certificateWarning(instance, cluster) ||
        (instance?.unit?.unit === unit ? instanceWarning(instance) : restartWarning(unitFacts));
      // The plan has a line of its own about the daemon-reload that it begins with.
      return warning === undefined || warning === UNIT_NOTES['changed-on-disk']
        ? []
        : [`${unitLabel(unit)} on ${node}: ${warning}`];
    }),
  );
  const shutdownWarnings = [...nodes.values()].flatMap(({ name, hostFaults }) =>
    hostFaults.flatMap((fault) => (fault.kind === 'shutdown' ? [`${name} ${hostFaultText(fault)}`] : [])),
  );
  const warnings = [...new Set([...unitWarnings, ...shutdownWarnings])];
  return warnings.length <= 2
    ? warnings.join('; ') || undefined
    : `${warnings[0]}; +${warnings.length - 1} more`;
};

/** Before the action: "systemd would stop iam and not start it again: ConditionPathExists=/etc/iam.yaml is not met". */
export const skippedText = ({ verb }: Pick<Plan, 'verb'>, { unit, condition }: SkippedUnit): string => {
  const name = unitLabel(unit);
  const outcome = verbs[verb].interrupts ? `stop ${name} and not start it again` : `not start ${name}`;
  return `systemd would ${outcome}: ${condition} is not met`;
};

/** After the action: "ConditionPathExists=/etc/iam.yaml is not met"; undefined if systemd did not skip the start. */
export const skipReasonText = (unit: UnitFacts, skips: readonly SkippedUnit[] = []): string | undefined => {
  const predictedSkip = skips.find((one) => one.unit === unit.unit);
  if (predictedSkip !== undefined) return `${predictedSkip.condition} is not met`;
  const skipReason = skippedBy(unit);
  return (
    skipReason && `${skipReason === 'condition' ? 'a condition' : 'an assertion'} of its unit is not met`
  );
};

/**
 * Warns that a start limit is reached or nearly reached: "fiberlb was started 5 times in 5 m: …". Undefined if at least
 * two starts are left. systemd may count fewer starts, because it resets its counter after each interval.
 */
const limitWarning = (plan: Plan, facts: ClusterFacts, nowMs: number): string | undefined => {
  for (const [unit, { starts, withinMs }] of startLimits(plan, facts)) {
    const startTimesMs = facts.starts.get(plan.target.node)?.get(unit) ?? [];
    const count = startTimesMs.filter((atMs) => atMs > nowMs - withinMs).length;
    const isLastAllowedStart = count > 0 && count === starts - 1;
    if (count < starts && !isLastAllowedStart) continue;
    const name = plan.units.length === 1 && plan.unit === unit ? targetName(plan.target) : unitLabel(unit);
    const consequence = isLastAllowedStart
      ? `if this start fails, systemd may refuse the next one for up to ${formatAge(withinMs)}`
      : 'systemd may refuse to start it again';
    return `${name} was started ${plural(count, 'time')} in ${formatAge(withinMs)}: ${consequence}, and this account may not run systemctl reset-failed`;
  }
  return undefined;
};

/** The first warning about a start limit among these plans; usually undefined. */
export const startLimitWarning = (
  plans: readonly Plan[],
  facts: ClusterFacts,
  nowMs: number,
): string | undefined =>
  plans.map((plan) => limitWarning(plan, facts, nowMs)).find((warning) => warning !== undefined);
