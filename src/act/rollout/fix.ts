/**
 * Plans the fix: a rollout of the recommended steps for the present outage that plasmatop can run and prove safe,
 * behind one confirmation. While the fix runs, this file also decides which of its steps is still needed, and when the
 * outage is over. Pure.
 */

import { silentServices } from '../../diagnose/detectors/traffic.ts';
import type { ActionRequest, Plan } from '../../model/action.ts';
import { targetName, unitLabel } from '../../model/actions/action-name.ts';
import { rolloutOfOne } from '../../model/actions/rollouts.ts';
import type { Cluster, InstanceState, Verdict } from '../../model/cluster.ts';
import { type Finding, subjectName } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { causeOf, membersOf, subjectUnitName, unitOn } from '../../model/lookup.ts';
import { startedUnits } from '../../model/planned-change.ts';
import type { FixRequest, PlannedStep, PlanRequest, RolloutPlan, RolloutStep } from '../../model/rollout.ts';
import { allDependencies, serviceByUnit, stepByName } from '../../model/topology/graph.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { ServiceName, UnitName } from '../../model/topology.ts';
import { isUp, mayChange, snapshotIfFresh, unitIn } from '../../model/unit-state.ts';
import { requestFailuresByService } from '../outcome/requests.ts';
import { heldByRetriedSteps, withUnits } from '../plan/attempts.ts';
import { unprovedTexts } from '../plan/change-text.ts';
import { stopsNoRunningUnit } from '../plan/conflicts.ts';
import { outageCauses } from '../plan/fix-scope.ts';
import {
  fixActions,
  limitedBringUp,
  recommendedActions,
  stepsOmittedFromFix,
  whyUnproved,
  whyUnprovedNow,
} from '../plan/fix-steps.ts';
import { projectAfterStarts } from '../plan/hazards.ts';
import { planAction } from '../plan/plan.ts';
import { plannedSteps, projectBetweenRestarts, projectUnitsRunning, runGuard } from '../plan/steps.ts';
import { withRestoredVotes, worstQuorumForecasts } from './forecast.ts';
import { type Baseline, baselineOf } from './health-gate.ts';
import { roleOf, stagesOf } from './order.ts';
import { conflictingRollout, type Planning, planRollout, TARGETS_MAX, totalsOf } from './plan.ts';

/** The request for a fix, and the `causes` of the outage that it repairs. */
type FixInput = Planning & Pick<FixRequest, 'dropped'> & { readonly causes: readonly Finding[] };

const DROPPED = 'you have dropped this step';

const droppedUnitsOn = ({ cluster, dropped = [] }: FixInput, node: NodeName): readonly UnitName[] =>
  dropped.flatMap((target) => (target.node === node ? (subjectUnitName(cluster, target) ?? []) : []));

/** The systemd state of a stopped unit. The job id 0 means that no job is queued. */
const STOPPED = { active: 'inactive', sub: 'dead', job: 0 } as const;

/** Plans the action on a copy of the cluster in which the `earlierPlans` have succeeded. */
const planAfter = (input: FixInput, action: ActionRequest, earlierPlans: readonly Plan[]): Plan => {
  const { node } = action.target;
  const earlierOnNode = earlierPlans.filter(({ target }) => target.node === node);
  const stoppedByReruns = earlierOnNode.flatMap((plan) => (plan.verb === 'rerun' ? plan.propagatesTo : []));
  const startedEarlier = earlierOnNode.flatMap(({ units, starts }) => [...units, ...starts]);
  let cluster = projectBetweenRestarts(earlierPlans.reduce(projectAfterStarts, input.cluster), node);
  if (action.verb === 'bring-up')
    cluster = withUnits(cluster, node, ({ unit }) => stoppedByReruns.includes(unit) && STOPPED);
  cluster = projectUnitsRunning(cluster, action, startedEarlier);
  const request =
    action.verb === 'bring-up'
      ? limitedBringUp(cluster, input.causes, node, droppedUnitsOn(input, node))
      : action;
  return planAction({ ...input, ...request, cluster, doneBefore: earlierPlans });
};

/** Returns why the fix leaves the plan to the operator; undefined if the plan is allowed and proved safe. */
const reasonToSkip = (input: FixInput, plan: Plan): string | undefined => {
  const { cluster } = input;
  const droppedUnit = droppedUnitsOn(input, plan.target.node).find((unit) =>
    startedUnits(plan.changes).includes(unit),
  );
  if (droppedUnit !== undefined) return `it would start ${unitLabel(droppedUnit)}, which you have dropped`;
  const [unprovedChange] = plan.risk?.kind === 'unproved' ? unprovedTexts([plan]) : [];
  return plan.refusals[0] ?? whyUnproved(cluster, plan) ?? unprovedChange;
};

/** Plans each recommended action as if the earlier ones had worked. Refused and unproved ones go into `leftOut`. */
const safePlans = (input: FixInput): { readonly plans: readonly Plan[] } & Pick<RolloutPlan, 'leftOut'> => {
  const { cluster, causes, dropped = [] } = input;
  const actions = [...fixActions(cluster, causes)];
  // Dependants that wait for a failing unit may have been stopped by the time that its rerun succeeds.
  const followUpBringUps = actions.flatMap(({ verb, target: { node } }): ActionRequest[] =>
    verb === 'rerun' ? [{ verb: 'bring-up', target: { kind: 'node', node } }] : [],
  );
  const plans = new Map<string, Plan>();
  const leftOut = new Map(dropped.map((target) => [targetName(target), { target, why: DROPPED }]));
  const isDecided = ({ target }: ActionRequest): boolean => {
    const name = targetName(target);
    return plans.has(name) || leftOut.has(name);
  };
  const leaveOut = ({ target }: ActionRequest, why: string) =>
    leftOut.set(targetName(target), { target, why });
  const addIfSafe = (plan: Plan): void => {
    // Nothing that is down on this node belongs to the outage, or can start.
    if (plan.onlyUnits !== undefined && plan.starts.length === 0) return;
    const reason = reasonToSkip(input, plan);
    if (reason === undefined) plans.set(targetName(plan.target), plan);
    else leaveOut(plan, reason);
  };

  for (const action of actions) {
    if (isDecided(action)) continue;
    if (plans.size === TARGETS_MAX) leaveOut(action, `${TARGETS_MAX} steps at most`);
    else addIfSafe(planAfter(input, action, [...plans.values()]));
  }
  // The diagnosis has not recommended these, so one that is refused or over the limit is dropped without a note.
  for (const bringUp of followUpBringUps) {
    if (isDecided(bringUp) || plans.size === TARGETS_MAX) continue;
    const earlierPlans = [...plans.values()];
    const followsRerun = earlierPlans.some(
      ({ verb, target }) => verb === 'rerun' && target.node === bringUp.target.node,
    );
    if (!followsRerun) continue;
    const plan = planAfter(input, bringUp, earlierPlans);
    if (plan.refusals.length === 0) addIfSafe(plan);
  }
  const unconsideredTargets = stepsOmittedFromFix(cluster, causes).filter(
    ({ target }) => !plans.has(targetName(target)),
  );
  return { plans: [...plans.values()], leftOut: [...leftOut.values(), ...unconsideredTargets] };
};

/** Names the subjects of the problems that are no part of the outage, and the targets of the dropped steps. */
const ignoredSubjectsOf = ({ cluster, causes, dropped = [] }: FixInput): readonly string[] => {
  const namesIn = (findings: readonly Finding[]) =>
    findings.flatMap(({ subjects }) => subjects.map(subjectName));
  // A subject, such as a node, may have both a cause of the outage and another problem.
  const outageSubjects = namesIn(causes);
  return [
    ...namesIn(cluster.causes).filter((name) => !outageSubjects.includes(name)),
    ...dropped.map(subjectName),
  ];
};

/** Plans the recommended actions that are proved safe, in stages whose steps run in parallel on different nodes. */
const planFix = (input: FixInput): RolloutPlan => {
  const { cluster, dropped, rollouts = [] } = input;
  const { plans: provedPlans, leftOut } = safePlans(input);
  const stages: (readonly PlannedStep[])[] = [];
  for (const stage of stagesOf(cluster, provedPlans)) {
    const earlierSteps = stages.flat();
    stages.push(
      stage.map((plan) => ({
        plan: withRestoredVotes(cluster.topology, plan, earlierSteps),
        role: roleOf(cluster, plan),
        stage: stages.length + 1,
      })),
    );
  }
  const totals = totalsOf(stages);
  const plans = totals.steps.map(({ plan }) => plan);
  const targets = plans.map(({ target }) => target);
  // Each quorum is evaluated at the worst step instead of at the end.
  const mayInterrupt = true;
  const noStepsReason = leftOut.length > 0 ? 'no step is proved safe' : 'no automatic fix is available';
  return {
    ...totals,
    verb: 'fix',
    name: 'the cluster',
    targets,
    batch: 1,
    gated: true,
    why: '',
    leftOut,
    ...(dropped && { dropped }),
    ignoredSubjects: ignoredSubjectsOf(input),
    quorum: worstQuorumForecasts(plans, plans, mayInterrupt),
    refusals: [
      ...(plans.length === 0 ? [dropped ? 'no step is left' : noStepsReason] : []),
      ...conflictingRollout(targets, rollouts),
    ],
  };
};

/** Plans whatever the operator can ask for: a fix, or one verb on one or several targets. */
export const planRequest = (input: Planning & PlanRequest): RolloutPlan => {
  if (input.verb === 'fix') return planFix({ ...input, causes: outageCauses(input.cluster) });
  return 'targets' in input ? planRollout(input) : rolloutOfOne(planAction(input));
};

/**
 * Returns the state that the health gate of a fix compares with. Whatever fails now, or is started by a step, is not a
 * new problem.
 */
export const fixBaseline = (cluster: Cluster, { steps }: RolloutPlan): Baseline => {
  const baseline = baselineOf(cluster);
  // A service may show another fault on its way back, such as a group without a leader.
  const failingServices = [...cluster.services.values()].flatMap(({ name, verdict }) =>
    verdict === 'ok' ? [] : name,
  );
  const startedSubjects = steps.flatMap(({ plan: { target, starts } }) =>
    starts.map((unit) => `${serviceByUnit(cluster.topology, unit)?.name ?? unitLabel(unit)}@${target.node}`),
  );
  return {
    ...baseline,
    knownProblems: new Set([...baseline.knownProblems, ...failingServices, ...startedSubjects]),
  };
};

/** Whether the plan achieves the `recommended` action. A bring-up of a node covers each unit that it starts. */
const covers = (cluster: Cluster, { target, starts }: Plan, recommended: ActionRequest): boolean =>
  target.node === recommended.target.node &&
  (targetName(target) === targetName(recommended.target) ||
    starts.includes(subjectUnitName(cluster, recommended.target) ?? ''));

/** Returns the confirmed plan, restricted to the units that still need it; or the reason why it cannot run now. */
const refreshPlan = (
  cluster: Cluster,
  confirmed: Plan,
  recommended = recommendedActions(cluster),
): Plan | string => {
  const { affected, refusals } = runGuard(cluster, confirmed);
  if (!recommended.some((action) => covers(cluster, confirmed, action))) {
    const refusedStep = plannedSteps(cluster).find(
      ({ isRefused, manualTarget }) =>
        isRefused && manualTarget && targetName(manualTarget) === targetName(confirmed.target),
    );
    return refusedStep?.why ?? (cluster.causes.length === 0 ? 'no longer needed' : 'not needed at present');
  }
  const reason = refusals[0] ?? whyUnprovedNow(cluster, confirmed);
  if (reason !== undefined) return reason;
  const heldUnits = heldByRetriedSteps(cluster, confirmed.target.node);
  if (
    confirmed.verb === 'bring-up' &&
    confirmed.starts.length > 0 &&
    confirmed.starts.every((unit) => heldUnits.includes(unit))
  )
    return 'it needs a step that still fails';
  // The dependants of a unit that keeps failing are queued at one moment and stopped at the next.
  const queuedDependants = confirmed.leavesStopped.filter(
    (unit) => affected.propagatesTo.includes(unit) && !isUp(unitOn(cluster, confirmed.target.node, unit)),
  );
  const starts = confirmed.starts.filter((unit) => affected.starts.includes(unit));
  return { ...confirmed, starts, propagatesTo: [...confirmed.propagatesTo, ...queuedDependants] };
};

/** Returns why a confirmed step cannot run now; undefined if it can. */
export const fixStepObstacle = (cluster: Cluster, confirmed: Plan): string | undefined => {
  const current = refreshPlan(cluster, confirmed);
  return typeof current === 'string' ? current : undefined;
};

/** Returns the services that the plan starts, or sets up with a step. */
const startedServices = (cluster: Cluster, { target, changes }: Plan): readonly ServiceName[] =>
  startedUnits(changes).flatMap(
    (unit) =>
      serviceAt(cluster, target.node, unit)?.name ?? stepByName(cluster.topology, unit)?.service ?? [],
  );

/** Whether `later` would start without a service that it needs, and that only `earlier` brings back. */
const needsResultOf = (cluster: Cluster, earlier: Plan, later: Plan): boolean => {
  const laterServices = startedServices(cluster, later);
  const dependencies = laterServices.flatMap((name) => allDependencies(cluster.topology, name));
  return startedServices(cluster, earlier).some(
    (name) =>
      dependencies.includes(name) &&
      !laterServices.includes(name) &&
      !['ok', 'degraded'].includes(cluster.services.get(name)?.verdict ?? ''),
  );
};

/**
 * Returns the first of the waiting `steps` that is still needed and safe. While others are `running`, a step may begin
 * only if it is on another node and stops no running unit. Each running step must also be of its stage, or have taken
 * so long that it `mayAwaitLaterStep`, as a unit does that waits for all members of its group.
 */
export const dueFixStep = (
  cluster: Cluster,
  steps: readonly RolloutStep[],
  running: readonly RolloutStep[],
  mayAwaitLaterStep: (plan: Plan) => boolean = () => false,
): Plan | undefined => {
  const recommended = recommendedActions(cluster);
  for (const { stage, plan: confirmed } of steps) {
    const mayOvertake = (earlier: Plan): boolean =>
      mayAwaitLaterStep(earlier) && !needsResultOf(cluster, earlier, confirmed);
    const mayRunInParallel = running.every(
      (step) =>
        step.plan.target.node !== confirmed.target.node && (step.stage === stage || mayOvertake(step.plan)),
    );
    const plan = mayRunInParallel ? refreshPlan(cluster, confirmed, recommended) : undefined;
    if (typeof plan === 'object' && (running.length === 0 || stopsNoRunningUnit(cluster, plan))) return plan;
  }
  return undefined;
};

/** Whether a service that depends on one of the steps has stopped logging requests. */
const hasSilentService = (cluster: Cluster, steps: readonly RolloutStep[]): boolean =>
  silentServices(cluster).some((service) => {
    const requiredServices = [service, ...allDependencies(cluster.topology, service)];
    return steps.some(
      ({ plan: { target } }) => target.kind !== 'instance' || requiredServices.includes(target.service),
    );
  });

const isDown = ({ verdict }: { readonly verdict: Verdict }): boolean =>
  ['down', 'late', 'blocked'].includes(verdict);

/** Whether an instance or a service is down or cannot be checked, for another reason than the `ignored` causes. */
const isAnythingDown = (cluster: Cluster, ignored: readonly Finding[]): boolean => {
  const isIgnored = (instance: InstanceState): boolean =>
    ignored.some((cause) => cause === causeOf(cluster, instance));
  const isUncheckable = (instance: InstanceState): boolean =>
    instance.verdict === 'unknown' && causeOf(cluster, instance) !== undefined;
  return (
    (cluster.verdict === 'down' && ignored.every(({ verdict }) => verdict !== 'down')) ||
    [...cluster.instances.values()].some((one) => (isDown(one) || isUncheckable(one)) && !isIgnored(one)) ||
    [...cluster.services.values()].some((one) => isDown(one) && !membersOf(cluster, one.name).some(isIgnored))
  );
};

/** Whether a boot step that this step of the fix runs is still at work, or cannot be seen. Neither is a cause. */
const hasUnfinishedBootStep = (cluster: Cluster, { plan }: RolloutStep): boolean =>
  startedUnits(plan.changes).some((name) => {
    if (stepByName(cluster.topology, name) === undefined) return false;
    const snapshot = snapshotIfFresh(cluster.facts.units.get(plan.target.node), cluster.atMs);
    const unit = unitIn(snapshot, name);
    return snapshot === undefined || (unit !== undefined && mayChange(unit));
  });

/** Returns the present causes that the fix was not meant to repair. */
export const ignoredCauses = (
  { causes }: Cluster,
  ignoredSubjects: readonly string[] = [],
): readonly Finding[] =>
  causes.filter(({ subjects }) =>
    subjects.every((subject) => ignoredSubjects.includes(subjectName(subject))),
  );

/**
 * Whether no cause remains and nothing is down except for the `ignoredSubjects`, nothing is recovering, and no requests
 * fail. A cause may take nothing down, as a failing join does beside a service that passes its checks.
 */
export const hasOutageEnded = (
  cluster: Cluster,
  steps: readonly RolloutStep[],
  ignoredSubjects?: readonly string[],
): boolean => {
  const ignored = ignoredCauses(cluster, ignoredSubjects);
  return (
    cluster.oldestOutdatedAgeMs === undefined &&
    cluster.causes.length === ignored.length &&
    requestFailuresByService(cluster).size === 0 &&
    !hasSilentService(cluster, steps) &&
    !isRecovering(cluster) &&
    !isAnythingDown(cluster, ignored) &&
    !steps.some((step) => hasUnfinishedBootStep(cluster, step))
  );
};

/** Whether something is starting or recovering, so that the outage may end without another step. */
export const isRecovering = (cluster: Cluster): boolean =>
  [...cluster.instances.values()].some(({ verdict }) => verdict === 'starting') ||
  plannedSteps(cluster).some(({ isWait }) => isWait);
