/**
 * The fix: all next steps that the console can do and the guard can prove, behind one confirmation. It plans them in
 * stages, and runs them in that order as long as the present facts ask for them. Pure.
 */

import type { NextStep } from '../../diagnose/next-steps/proposal.ts';
import type { ActionRequest, Plan } from '../../model/action.ts';
import { actionName, targetName, unitLabel } from '../../model/actions/action-name.ts';
import { type RootCause, subjectName } from '../../model/cause.ts';
import type { Cluster } from '../../model/cluster.ts';
import { subjectUnitName, unitOn } from '../../model/lookup.ts';
import { workFor, workOnUnit } from '../../model/planned.ts';
import type {
  FixRequest,
  OperationPlan,
  OperationRequest,
  OperationStep,
  PlannedStep,
} from '../../model/rollout.ts';
import { ownerOfUnit, serviceByUnit } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import { isUp } from '../../model/unit.ts';
import { hazardsOf } from '../plan/hazards.ts';
import { planAction } from '../plan/plan.ts';
import { actionsFor, askGuard, betweenTries, plannedSteps, whenUp, withUnits } from '../plan/steps.ts';
import { afterMending, highestRisk, worstOf } from './forecast.ts';
import { type Baseline, baselineOf } from './health-gate.ts';
import { inOrder, roleOf } from './order.ts';
import { gateMsOf, type Planning, planOperation, TARGETS_MAX, unfinishedRollout } from './plan.ts';
import { isHarmless, stageMs, stagesOf } from './stages.ts';

/** The steps that the fix considers. Last resorts count only if there is nothing else. */
const consideredSteps = (cluster: Cluster): readonly NextStep[] => {
  const steps = plannedSteps(cluster).filter((step) => actionsFor(cluster, step).length > 0);
  const sure = steps.filter(({ lastResort }) => !lastResort);
  return sure.length > 0 ? sure : steps;
};

/** Their actions. Among last resorts, a leader comes last. */
export const fixActions = (cluster: Cluster): readonly ActionRequest[] => {
  const steps = consideredSteps(cluster);
  const actions = steps.flatMap((step) => actionsFor(cluster, step));
  return steps[0]?.lastResort ? inOrder(cluster, actions) : actions;
};

/** It would start a unit that somebody keeps down as planned work. */
const undoesWork = (
  cluster: Cluster,
  { target: { node }, starts }: Pick<Plan, 'target' | 'starts'>,
): boolean =>
  starts.some((unit) => {
    const service = serviceByUnit(cluster.topology, unit)?.name;
    return (
      workOnUnit(cluster, node, unit) ?? (service && workFor(cluster, { kind: 'instance', service, node }))
    );
  });

/** Why the fix leaves an action to the operator although the guard would let it run; undefined if it is proved. */
const whyUnproved = (
  cluster: Cluster,
  plan: Pick<Plan, 'target' | 'starts' | 'hazards'>,
): string | undefined =>
  undoesWork(cluster, plan) ? 'it would start a unit that is down as planned work' : plan.hazards?.[0];

/** The same without a whole plan. */
const whyUnprovedNow = (cluster: Cluster, action: ActionRequest): string | undefined => {
  const { site, reach } = askGuard(cluster, action);
  return whyUnproved(cluster, { ...action, ...reach, hazards: hazardsOf({ ...site, ...reach }) });
};

/** True if the fix has a step to take. Else why its first step is left out; undefined if there is none at all. */
export const hasProvedStep = (cluster: Cluster): true | string | undefined => {
  let first: string | undefined;
  for (const action of fixActions(cluster)) {
    const why = whyUnprovedNow(cluster, action);
    if (why === undefined) return true;
    first ??= `${actionName(action)} is left to you: ${why}`;
  }
  return first;
};

/** The next steps that the guard has refused, and the last resorts beside better steps. */
const unconsidered = (cluster: Cluster): OperationPlan['leftOut'] => {
  const considered = new Set(consideredSteps(cluster));
  return plannedSteps(cluster).flatMap((step) => {
    const target = step.isRefused ? step.about : step.action?.target;
    if (target === undefined || considered.has(step)) return [];
    return { target, why: step.isRefused ? step.why : 'a last resort, for when the other steps do not help' };
  });
};

const LEFT_BEHIND = { active: 'inactive', sub: 'dead', job: 0 } as const;

/** Each action is planned as if those before it had worked. */
const plansOf = (input: Planning): { readonly plans: readonly Plan[] } & Pick<OperationPlan, 'leftOut'> => {
  const actions = fixActions(input.cluster);
  // What waits for a failing unit now may be left behind by the time that it runs again.
  const afterReruns = actions.flatMap(({ verb, target: { node } }): ActionRequest[] =>
    verb === 'rerun' ? [{ verb: 'bring-up', target: { kind: 'node', node } }] : [],
  );
  const plans = new Map<string, Plan>();
  const leftOut = new Map<string, OperationPlan['leftOut'][number]>();
  for (const action of [...actions, ...afterReruns]) {
    const { node } = action.target;
    const name = targetName(action.target);
    const isNeeded = actions.includes(action);
    if (plans.has(name) || leftOut.has(name)) continue;
    if (plans.size === TARGETS_MAX) {
      if (isNeeded) leftOut.set(name, { target: action.target, why: `${TARGETS_MAX} steps at most` });
      continue;
    }
    const before = [...plans.values()].filter(({ target }) => target.node === node);
    const left = before.flatMap((one) => (one.verb === 'rerun' ? one.takesAlong : []));
    if (!isNeeded && !before.some(({ verb }) => verb === 'rerun')) continue;
    const up = before.flatMap(({ units, starts }) => [...units, ...starts]);
    const now = betweenTries(input.cluster, node);
    const then =
      action.verb === 'bring-up'
        ? withUnits(now, node, ({ unit }) => left.includes(unit) && LEFT_BEHIND)
        : now;
    const plan = planAction({ ...input, ...action, cluster: whenUp(then, action, up) });
    if (!isNeeded && plan.refusals.length > 0) continue;
    const why = plan.refusals[0] ?? whyUnproved(input.cluster, plan);
    if (why === undefined) plans.set(name, plan);
    else leftOut.set(name, { target: action.target, why });
  }
  const others = unconsidered(input.cluster).filter(({ target }) => !plans.has(targetName(target)));
  return { plans: [...plans.values()], leftOut: [...leftOut.values(), ...others] };
};

const planFix = (input: Planning): OperationPlan => {
  const { cluster, operations = [] } = input;
  const { plans: proved, leftOut } = plansOf(input);
  const stages = stagesOf(cluster, proved);
  const steps: PlannedStep[] = [];
  for (const [index, stage] of stages.entries()) {
    const before = [...steps];
    for (const plan of stage) {
      const role = roleOf(cluster, plan.target);
      steps.push({ plan: afterMending(cluster.topology, plan, before), role, stage: index + 1 });
    }
  }
  const plans = steps.map(({ plan }) => plan);
  const targets = plans.map(({ target }) => target);
  return {
    verb: 'fix',
    name: 'the cluster',
    targets,
    batch: 1,
    steps,
    gated: true,
    why: '',
    leftOut,
    quorum: worstOf(plans, plans, true),
    users: [...new Set(plans.flatMap(({ users }) => users))],
    gateMs: gateMsOf(plans, input),
    expectedMs: stages.reduce((sum, stage) => sum + stageMs(stage), 0),
    refusals: [
      ...(plans.length === 0
        ? [leftOut.length > 0 ? 'no step is proved safe' : 'no step is left that the console can do']
        : []),
      ...unfinishedRollout(targets, operations),
    ],
    ...highestRisk(plans),
  };
};

/** Plans a fix, or one verb over several targets. */
export const planSeveral = (input: Planning & (FixRequest | OperationRequest)): OperationPlan =>
  input.verb === 'fix' ? planFix(input) : planOperation(input);

/** What may be broken between the steps without being news: what fails now, and what the steps are to bring back. */
export const fixBaseline = (cluster: Cluster, { steps }: OperationPlan): Baseline => {
  const baseline = baselineOf(cluster);
  // A service may show another fault on its way back, such as a group without a leader.
  const failing = [...cluster.services.values()].flatMap(({ name, verdict }) =>
    verdict === 'ok' ? [] : name,
  );
  const started = steps.flatMap(({ plan: { target, starts } }) =>
    starts.map((unit) => `${serviceByUnit(cluster.topology, unit)?.name ?? unitLabel(unit)}@${target.node}`),
  );
  return { ...baseline, trouble: new Set([...baseline.trouble, ...failing, ...started]) };
};

/** The plan does what the action is for. A bring-up also does for a single unit that it starts. */
const covers = (cluster: Cluster, { target, starts }: Plan, wanted: ActionRequest): boolean =>
  target.node === wanted.target.node &&
  (targetName(target) === targetName(wanted.target) ||
    starts.includes(subjectUnitName(cluster, wanted.target) ?? ''));

/** The plan with the commands that were shown, for those of its units that still need them; or why it does not run now. */
const asOfNow = (cluster: Cluster, shown: Plan, wanted = fixActions(cluster)): Plan | string => {
  const { reach, refusals } = askGuard(cluster, shown);
  if (!wanted.some((action) => covers(cluster, shown, action))) {
    const refused = plannedSteps(cluster).find(
      ({ isRefused, about }) => isRefused && about && targetName(about) === targetName(shown.target),
    );
    return refused?.why ?? (cluster.causes.length === 0 ? 'no longer needed' : 'not a next step now');
  }
  const why = refusals[0] ?? whyUnprovedNow(cluster, shown);
  if (why !== undefined) return why;
  // Behind a unit that keeps failing, others are queued at one moment and stopped at the next.
  const queued = shown.leavesStopped.filter(
    (unit) => reach.takesAlong.includes(unit) && !isUp(unitOn(cluster, shown.target.node, unit)),
  );
  const starts = shown.starts.filter((unit) => reach.starts.includes(unit));
  return { ...shown, starts, takesAlong: [...shown.takesAlong, ...queued] };
};

/** Why a step that was shown does not run now; undefined if it could. */
export const whyNotNow = (cluster: Cluster, shown: Plan): string | undefined => {
  const now = asOfNow(cluster, shown);
  return typeof now === 'string' ? now : undefined;
};

/**
 * The step to begin now: in the order that was shown, the first that has not been tried, is needed and is proved. Beside
 * running steps, only one of their stage may begin.
 */
export const dueStep = (cluster: Cluster, steps: readonly OperationStep[]): Plan | undefined => {
  const running = steps.filter(({ state }) => state === 'running');
  const wanted = fixActions(cluster);
  for (const { state, stage, plan: shown } of steps) {
    const fits = running.every((one) => one.stage === stage && one.plan.target.node !== shown.target.node);
    const plan = state === 'waiting' && fits ? asOfNow(cluster, shown, wanted) : undefined;
    if (typeof plan === 'object' && (running.length === 0 || isHarmless(cluster, plan))) return plan;
  }
  return undefined;
};

/** The causes that are still there when every step has worked: no step acts on one of their subjects. */
export const causesLeft = (cluster: Cluster, { steps }: OperationPlan): readonly RootCause[] => {
  const touched = new Set(
    steps.flatMap(({ plan: { target, units, takesAlong, starts } }) => [
      targetName(target),
      ...[...units, ...takesAlong, ...starts].flatMap((unit) => {
        const owner = ownerOfUnit(topologyAt(cluster, target.node), unit)?.name ?? unitLabel(unit);
        return [owner, `${owner}@${target.node}`];
      }),
    ]),
  );
  return cluster.causes.filter(
    ({ verdict, subjects }) =>
      verdict !== 'starting' && !subjects.every((one) => touched.has(subjectName(one))),
  );
};

/** Nothing is down or on its way, and nothing asks for one of these steps. A warning may be left. */
export const isOver = (cluster: Cluster, steps: readonly OperationStep[]): boolean =>
  cluster.oldMs === undefined &&
  !isRecovering(cluster) &&
  [...cluster.instances.values(), ...cluster.services.values()].every(
    ({ verdict }) => !['down', 'late', 'blocked'].includes(verdict),
  ) &&
  [...cluster.instances.values()].every(
    ({ verdict, because }) => verdict !== 'unknown' || because === undefined,
  ) &&
  !plannedSteps(cluster).some(({ action, about = action?.target }) =>
    steps.some(({ plan }) => about !== undefined && targetName(about) === targetName(plan.target)),
  );

/** Something starts or recovers, so the outage may end without another step. */
export const isRecovering = (cluster: Cluster): boolean =>
  [...cluster.instances.values()].some(({ verdict }) => verdict === 'starting') ||
  plannedSteps(cluster).some(({ id }) => id.startsWith('wait '));
