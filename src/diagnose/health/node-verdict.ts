/** Judges a node as a whole: unreachable, or the worst verdict of what runs on it. */

import type { InstanceState, NodeState, Overdue, StepState, Verdict } from '../../model/cluster.ts';
import { loadFault } from '../../model/load-faults.ts';
import type { ReasonOf } from '../../model/reason.ts';
import { isUp } from '../../model/unit.ts';
import { ourSideFaultOf } from '../reasons/our-side.ts';
import { isStepCause } from './failed-steps.ts';
import type { NodeContext } from './judge-input.ts';
import { countVerdicts, isWorse, worst } from './rollup.ts';

const LISTED: readonly Verdict[] = ['down', 'degraded', 'late', 'blocked', 'starting', 'unknown'];

type NodeReason = ReasonOf<'node'>;

const instancesOf = (instances: readonly InstanceState[]): Pick<NodeReason, 'instances'> => {
  const bad = instances.filter((instance) => instance.verdict !== 'ok');
  const [first] = bad;
  if (first === undefined) return {};
  if (bad.length === 1) return { instances: { service: first.service, because: first.reason } };
  const counts = countVerdicts(bad);
  return {
    instances: LISTED.filter((verdict) => counts[verdict] > 0).map((verdict) => ({
      verdict,
      count: counts[verdict],
    })),
  };
};

const stepsOf = (steps: readonly StepState[]): Pick<NodeReason, 'steps'> => {
  const [first] = steps;
  if (first === undefined) return {};
  return {
    steps: steps.length === 1 ? { name: first.name, because: first.reason } : { count: steps.length },
  };
};

/** Fewer instances than this may hang for reasons of their own. */
const LEAST_OVERDUE = 2;

/** Its checks fail, but systemd finds nothing wrong with its unit. */
const isOverdue = ({ verdict, checks, unit, reason }: InstanceState): boolean =>
  (verdict === 'down' || verdict === 'blocked' || ourSideFaultOf(reason) === 'silence') &&
  checks.length > 0 &&
  unit !== undefined &&
  isUp(unit) &&
  loadFault(unit) === undefined;

/**
 * The running instances of a node on which every check times out; undefined when the services themselves may be the
 * cause.
 */
const overdueOf = (
  instances: readonly InstanceState[],
  { allTimedOut }: Pick<NodeContext, 'allTimedOut'>,
): Overdue | undefined => {
  if (!allTimedOut) return undefined;
  const overdue = instances.filter(isOverdue).map(({ id }) => id);
  // A check with a longer interval may have passed before the others went silent.
  const silent = instances.filter(({ verdict }) => verdict !== 'ok');
  const checks = silent.reduce((sum, one) => sum + one.checks.length, 0);
  return overdue.length < LEAST_OVERDUE ? undefined : { checks, instances: overdue };
};

/**
 * An unreachable node is down, or starting while it boots, and nothing else is reported about it. Any other node has
 * the worst verdict of its instances and steps.
 */
export const judgeNode = (
  instances: readonly InstanceState[],
  { steps: allSteps, reachable, allTimedOut, power, hostFaults: allFaults, failed, isUnread }: NodeContext,
): Omit<NodeState, 'name' | 'sinceMs' | 'link'> => {
  if (!reachable) {
    return {
      verdict: power === 'booting' ? 'starting' : 'down',
      reachable,
      reason: { kind: 'node-dark', instances: instances.length, ...(power && { power }) },
      steps: [],
      hostFaults: [],
      ...(power && { power }),
    };
  }
  if (instances.length === 0 && isUnread)
    return { verdict: 'unknown', reachable, reason: { kind: 'node-unread' }, steps: [], hostFaults: [] };
  const steps = allSteps.filter(isStepCause);
  const hostFaults = allFaults.filter((fault) => !('isChosen' in fault));
  const sum = instances.length === 0 ? 'ok' : worst(instances.map((instance) => instance.verdict));
  // An instance that a step holds back already names the step in its own reason.
  const unnamed = steps.filter((step) => !instances.some((instance) => instance.unmet === step.unit));
  const overdue = overdueOf(instances, { allTimedOut });
  const counted =
    overdue === undefined ? instances : instances.filter(({ id }) => !overdue.instances.includes(id));
  // A failed instance already names what it lacks.
  const isNamed = instances.some(({ reason }) => reason?.kind === 'host');
  const host = isNamed ? undefined : hostFaults[0];
  // A service or step that is not well stands for its own units.
  const failedUnits = [
    ...(sum === 'ok' && steps.length === 0 ? failed.watched : []),
    ...(failed.others ?? []),
  ];
  const found = {
    ...(overdue === undefined ? {} : { overdue: overdue.checks }),
    ...instancesOf(counted),
    ...stepsOf(unnamed),
    ...(host === undefined ? {} : { host }),
    ...(failedUnits.length === 0 ? {} : { failedUnits }),
  };
  const isHealthy = Object.keys(found).length === 0;
  const hasFaults = steps.length + hostFaults.length + failedUnits.length > 0;
  return {
    verdict: hasFaults && isWorse('degraded', sum) ? 'degraded' : sum,
    reachable,
    reason: !isHealthy
      ? { kind: 'node', ...found }
      : instances.length === 0
        ? { kind: 'node-idle' }
        : undefined,
    steps: allSteps,
    hostFaults,
    ...((failedUnits.length > 0 || failed.others === undefined) && { failedUnits }),
    overdue,
  };
};
