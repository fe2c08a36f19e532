/**
 * Detects the causes in the chain of units that a node starts at boot. A first-boot step, such as the one-shot unit
 * that joins a cluster, may have failed or may hang. Or units were "left behind": systemd stopped them together with a
 * unit that they require, and did not start them again when that unit came back. "Step" means such a boot step, except
 * in a detector's `steps`, which proposes repairs. A step's `by` is the unit that holds it or left it behind. An
 * instance has `stoppedWith` if it was left behind, and `missingStep` names the step that it lacks.
 */

import { templateOf } from '../../logs/line-kind.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster, ClusterHealth, NodeState, StepState } from '../../model/cluster.ts';
import { type Group, groupsOf, unanimous } from '../../model/collections.ts';
import { type Finding, instanceSubject, stepSubject, subjectShortName } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, isSymptomStep, suspectInstances } from '../../model/lookup.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { serviceByName, transitiveClosure } from '../../model/topology/graph.ts';
import type { Service, UnitName } from '../../model/topology.ts';
import { isIdle } from '../../model/unit-state.ts';
import { jobsOn } from '../health/awaited-jobs.ts';
import { joinWithCommas } from '../reasons/row.ts';
import { reasonText } from '../reasons/text.ts';
import { readFailureLog } from '../signals/log-errors.ts';
import { actionStep, type Proposal } from '../steps/proposal.ts';
import { rerunFailed } from '../steps/rerun.ts';
import type { Detection, Detector, Template } from './detector.ts';

type StepOnNode = { readonly step: StepState; readonly node: NodeName };

/** Says what follows from the step's problem, if no instance shows it: "and iam-initial-setup waits for it". */
const effectText = (
  waitingSteps: readonly StepState[],
  service: Service | undefined,
  cluster: ClusterHealth,
): string => {
  if (waitingSteps[0]) return `and ${waitingSteps[0].name} waits for it`;
  // A member that has not joined may pass all its checks, so the service is not called healthy.
  return service && cluster.services.get(service.name)?.verdict === 'ok'
    ? `but ${service.title} is running`
    : '';
};

/** Describes one step that has failed on these nodes. The finding is minor unless an instance lacks the step. */
const describeFailure = (failures: Group<StepOnNode>, cluster: ClusterHealth): Detection => {
  const [{ step, node }] = failures;
  const waitingSteps = cluster.nodes.get(node)?.steps.filter(({ by }) => by === step.unit) ?? [];
  const service = serviceByName(cluster.topology, step.service ?? '');
  // The number of attempts is left out, so that the headline does not change with each attempt.
  const failure = reasonText(step.reason.kind === 'step-failed' ? { ...step.reason, tries: 1 } : step.reason);
  const baseDetection: Detection = {
    subjects: failures.map((one) => stepSubject(one.step, one.node)),
    reason: step.reason,
    why: joinWithCommas(
      reasonText(step.reason),
      waitingSteps[0] && `blocks ${plural(waitingSteps.length, 'step')}`,
    ),
  };
  const isNeeded = failures.some(
    (one) => instanceAt(cluster, { service: service?.name ?? '', node: one.node })?.missingStep === step.unit,
  );
  if (service !== undefined && isNeeded) {
    const consequence = `${service.title} has not ${service.quorum ? 'joined' : 'been set up'}`;
    const summary: Template = ({ place }) => `${consequence} on ${place}: ${step.name} ${failure}.`;
    return { ...baseDetection, priority: 'not-joined', summary };
  }
  const effect = effectText(waitingSteps, service, cluster);
  const summary: Template = ({ place }) => `${step.name} on ${place} ${joinWithCommas(failure, effect)}.`;
  return { ...baseDetection, priority: 'minor', summary };
};

/** The steps in this state that are no symptom of their service. Those that log the same error form one group. */
const stepsIn = (cluster: ClusterHealth, state: StepState['state']): readonly Group<StepOnNode>[] => {
  const matchingSteps = [...cluster.nodes.values()].flatMap(({ name: node, steps }) =>
    steps
      .filter((step) => step.state === state && !isSymptomStep(cluster, node, step))
      .map((step) => ({ step, node })),
  );
  return groupsOf(matchingSteps, ({ step, node }) => {
    const { log = '' } = readFailureLog(stepSubject(step, node), cluster);
    return `${step.unit} ${templateOf(log)}`;
  });
};

/** Reports one cause for each failed step, on however many nodes. A step whose service is down is only a symptom. */
export const failedStep: Detector = {
  kind: 'boot-step-failed',
  title: 'Boot step failed',
  condition: 'A one-shot unit that sets up a service has failed.',
  hasUnitsDown: true,
  detect: (cluster) => stepsIn(cluster, 'failed').map((group) => describeFailure(group, cluster)),
  inspect: readFailureLog,
  steps: rerunFailed,
};

const describeLateness = (lateSteps: Group<StepOnNode>, { facts }: ClusterHealth): Detection => {
  const [{ step, node }] = lateSteps;
  const description = jobsOn(facts, node).find(({ unit }) => unit === step.unit)?.running?.description;
  return {
    ...(description && { why: `${reasonText(step.reason)}: ${description}` }),
    subjects: lateSteps.map((one) => stepSubject(one.step, one.node)),
    reason: step.reason,
    verdict: 'late',
    priority: 'minor',
    summary: ({ place }) => `${step.name} on ${place} has not finished, and may hang.`,
  };
};

/** Proposes a rerun of each late step. That is a last resort, because it ends a run that may still be working. */
const rerunIfHanging = (cause: Finding, cluster: Cluster): readonly Proposal[] =>
  cause.subjects.flatMap((subject) => {
    const rerun = actionStep(cause, cluster, 'rerun', subject);
    return rerun === undefined ? [] : { ...rerun, lastResort: true };
  });

/** Whether a step of some service has failed. Steps on other nodes may wait for that service without declaring it. */
const hasFailedStep = ({ nodes }: ClusterHealth): boolean =>
  [...nodes.values()].some(({ steps }) => steps.some(({ state, service }) => state === 'failed' && service));

/**
 * Reports the steps that have been running for a long time, unless they may only be waiting for one that has failed.
 */
export const lateStep: Detector = {
  kind: 'boot-step-late',
  title: 'Boot step is late',
  condition: 'A boot step has run for much longer than expected, and no step of a service has failed.',
  detect: (cluster) =>
    hasFailedStep(cluster) ? [] : stepsIn(cluster, 'late').map((group) => describeLateness(group, cluster)),
  inspect: readFailureLog,
  steps: rerunIfHanging,
};

/** The instances and steps that were left behind on a node, and those that are down only because of them. */
const leftBehindOn = ({ name: node, steps }: NodeState, cluster: ClusterHealth) => {
  const instances = suspectInstances(cluster).filter((instance) => instance.node === node);
  const unitOf = (service = ''): UnitName => serviceByName(cluster.topology, service)?.unit ?? '';
  const directlyStopped = [
    ...steps.flatMap(({ state, unit, by }) => (state === 'not-started' ? { unit, after: by } : [])),
    ...instances.flatMap(({ service, stoppedWith }) =>
      stoppedWith ? { unit: unitOf(service), after: stoppedWith.after } : [],
    ),
  ];
  // Add the steps and instances that wait for those units, directly or indirectly.
  const units = transitiveClosure(
    directlyStopped.map(({ unit }) => unit),
    (stoppedUnit) => [
      ...steps.flatMap(({ unit, by }) => (by === stoppedUnit ? unit : [])),
      ...instances.flatMap(({ service, unit, blockedBy }) =>
        unit && isIdle(unit) && unitOf(blockedBy?.service) === stoppedUnit ? unitOf(service) : [],
      ),
    ],
  );
  return {
    instances: instances.filter(({ service }) => units.includes(unitOf(service))),
    steps: steps.flatMap((step) => (units.includes(step.unit) ? stepSubject(step, node) : [])),
    /** The required units that were restarted without their dependents. */
    after: directlyStopped.flatMap(({ after }) => after ?? []),
    /** Only steps were left behind, and no instance needs them. */
    isHarmless: instances.every(
      ({ stoppedWith, missingStep = '' }) => stoppedWith === undefined && !units.includes(missingStep),
    ),
  };
};

/** Reports everything that was left behind as one cause, which a bring-up of each node repairs. */
export const stoppedWithDependency: Detector = {
  kind: 'stopped-with-dependency',
  title: 'Stopped with a dependency',
  condition: 'A unit was stopped with one that it requires, and only that one was started again.',
  isInferred: true,
  hasUnitsDown: true,
  needsOnlyStart: true,
  aftermath: 'stopped with another service, and not started again',
  detect: (cluster) => {
    const nodesWithStoppedInstances = new Set(
      suspectInstances(cluster).flatMap(({ stoppedWith, node }) => (stoppedWith ? node : [])),
    );
    const stoppedPerNode = [...cluster.nodes.values()]
      .filter(
        ({ name, steps }) =>
          nodesWithStoppedInstances.has(name) || steps.some(({ state }) => state === 'not-started'),
      )
      .map((node) => leftBehindOn(node, cluster));
    if (stoppedPerNode.length === 0) return [];
    const covers = stoppedPerNode.flatMap(({ instances }) => instances);
    const subjects = [...covers.map(instanceSubject), ...stoppedPerNode.flatMap(({ steps }) => steps)];
    const [firstName = '', ...otherNames] = new Set(subjects.map(subjectShortName));
    const restartedUnit = unanimous(stoppedPerNode.flatMap(({ after }) => after));
    const triggerText = restartedUnit === undefined ? '' : ` after ${unitLabel(restartedUnit)} restarted`;
    return [
      {
        subjects,
        covers,
        subjectLabel:
          otherNames.length === 0 ? firstName : `${firstName} and ${plural(otherNames.length, 'other unit')}`,
        reason: { kind: 'stopped-with-dependency', of: 'service' },
        priority: stoppedPerNode.every(({ isHarmless }) => isHarmless) ? 'minor' : 'instance-down',
        summary: ({ place }) =>
          subjects.length === 1
            ? `${firstName} on ${place} was not restarted${triggerText}.`
            : `${subjects.length} units on ${place} were not restarted${triggerText}: ${listNames([firstName, ...otherNames])}.`,
      },
    ];
  },
};
