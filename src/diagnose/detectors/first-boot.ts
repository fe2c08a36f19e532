/**
 * Detects the causes in the chain of units that a node starts at boot. A first-boot step, such as the one-shot unit
 * that joins a cluster, may have failed or may hang. Or units were left behind: systemd stopped them together with a unit that they
 * require, and did not start them again when that unit came back.
 */

import { templateOf } from '../../logs/new-lines.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster, ClusterHealth, NodeState, StepState } from '../../model/cluster.ts';
import { type Finding, instanceSubject, stepSubject, subjectWord } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, isSymptomStep, suspectInstances } from '../../model/lookup.ts';
import { type Group, groupsOf, unanimous } from '../../model/pick.ts';
import { plural } from '../../model/text/durations.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { closure, serviceByName } from '../../model/topology/graph.ts';
import type { Service, UnitName } from '../../model/topology.ts';
import { isIdle } from '../../model/unit.ts';
import { joined } from '../reasons/row.ts';
import { reasonText } from '../reasons/text.ts';
import { readFailureLog } from '../signals/log-errors.ts';
import { actionStep, type Proposal } from '../steps/proposal.ts';
import { rerunFailed } from '../steps/rerun.ts';
import type { Detection, Detector, Template } from './detector.ts';

type StepOnNode = { readonly step: StepState; readonly node: NodeName };

/** Says what follows from the step's problem, if no instance shows it: "and iam-initial-setup waits for it". */
const effectText = (
  waiting: readonly StepState[],
  service: Service | undefined,
  cluster: ClusterHealth,
): string => {
  if (waiting[0]) return `and ${waiting[0].name} waits for it`;
  // A member that has not joined may pass all its checks, so the service is not called healthy.
  return service && cluster.services.get(service.name)?.verdict === 'ok'
    ? `but ${service.title} is running`
    : '';
};

const describeFailure = (failures: Group<StepOnNode>, cluster: ClusterHealth): Detection => {
  const [{ step, node }] = failures;
  const waiting = cluster.nodes.get(node)?.steps.filter(({ by }) => by === step.unit) ?? [];
  const service = serviceByName(cluster.topology, step.service ?? '');
  // The number of attempts is left out, so that the headline does not change with each attempt.
  const failure = reasonText(step.reason.kind === 'step-failed' ? { ...step.reason, tries: 1 } : step.reason);
  const common: Detection = {
    subjects: failures.map((one) => stepSubject(one.step, one.node)),
    reason: step.reason,
    why: joined(reasonText(step.reason), waiting[0] && `blocks ${plural(waiting.length, 'step')}`),
  };
  const isNeeded = failures.some(
    (one) => instanceAt(cluster, { service: service?.name ?? '', node: one.node })?.unmet === step.unit,
  );
  if (service !== undefined && isNeeded) {
    const lacks = `${service.title} has not ${service.quorum ? 'joined' : 'been set up'}`;
    const summary: Template = ({ place }) => `${lacks} on ${place}: ${step.name} ${failure}.`;
    return { ...common, priority: 'not-joined', summary };
  }
  const effect = effectText(waiting, service, cluster);
  const summary: Template = ({ place }) => `${step.name} on ${place} ${joined(failure, effect)}.`;
  return { ...common, priority: 'minor', summary };
};

/** The steps in this state that are no symptom of their service. Those that log the same error form one group. */
const stepsIn = (cluster: ClusterHealth, state: StepState['state']): readonly Group<StepOnNode>[] => {
  const found = [...cluster.nodes.values()].flatMap(({ name: node, steps }) =>
    steps
      .filter((step) => step.state === state && !isSymptomStep(cluster, node, step))
      .map((step) => ({ step, node })),
  );
  return groupsOf(found, ({ step, node }) => {
    const { log = '' } = readFailureLog(stepSubject(step, node), cluster);
    return `${step.unit} ${templateOf(log)}`;
  });
};

/** Reports one cause for each failed step, on however many nodes. A step whose service is down is only a symptom. */
export const failedStep: Detector = {
  kind: 'step',
  title: 'Boot step failed',
  condition: 'A one-shot unit that sets up a service has failed.',
  hasUnitsDown: true,
  detect: (cluster) => stepsIn(cluster, 'failed').map((same) => describeFailure(same, cluster)),
  inspect: readFailureLog,
  steps: rerunFailed,
};

const describeLateness = (late: Group<StepOnNode>): Detection => {
  const [{ step }] = late;
  return {
    subjects: late.map((one) => stepSubject(one.step, one.node)),
    reason: step.reason,
    verdict: 'late',
    priority: 'minor',
    summary: ({ place }) => `${step.name} on ${place} has not finished, and may hang.`,
  };
};

/** A new run ends the present one, which may still be working, so only the operator can decide on it. */
const rerunIfHanging = (cause: Finding, cluster: Cluster): readonly Proposal[] =>
  cause.subjects.flatMap((subject) => {
    const rerun = actionStep(cause, cluster, 'rerun', subject);
    return rerun === undefined ? [] : { ...rerun, lastResort: true };
  });

/** Whether a step of some service has failed. Steps on other nodes may wait for that service without declaring it. */
const hasFailedStep = ({ nodes }: ClusterHealth): boolean =>
  [...nodes.values()].some(({ steps }) => steps.some(({ state, service }) => state === 'failed' && service));

/** Reports the steps that have been running for a long time, unless they may only be waiting for one that has failed. */
export const lateStep: Detector = {
  kind: 'late-step',
  title: 'Boot step is late',
  condition: 'A boot step has run for much longer than expected, and no step of a service has failed.',
  detect: (cluster) => (hasFailedStep(cluster) ? [] : stepsIn(cluster, 'late').map(describeLateness)),
  inspect: readFailureLog,
  steps: rerunIfHanging,
};

/** The instances and steps that were left behind on a node, and those that are down only because of them. */
const leftBehindOn = ({ name: node, steps }: NodeState, cluster: ClusterHealth) => {
  const instances = suspectInstances(cluster).filter((instance) => instance.node === node);
  const unitOf = (service = ''): UnitName => serviceByName(cluster.topology, service)?.unit ?? '';
  const directlyLeft = [
    ...steps.flatMap(({ state, unit, by }) => (state === 'left-behind' ? { unit, after: by } : [])),
    ...instances.flatMap(({ service, left }) => (left ? { unit: unitOf(service), after: left.after } : [])),
  ];
  const units = closure(
    directlyLeft.map(({ unit }) => unit),
    (stopped) => [
      ...steps.flatMap(({ unit, by }) => (by === stopped ? unit : [])),
      ...instances.flatMap(({ service, unit, blockedBy }) =>
        unit && isIdle(unit) && unitOf(blockedBy?.service) === stopped ? unitOf(service) : [],
      ),
    ],
  );
  return {
    instances: instances.filter(({ service }) => units.includes(unitOf(service))),
    steps: steps.flatMap((step) => (units.includes(step.unit) ? stepSubject(step, node) : [])),
    /** The required units that were restarted without their dependents. */
    after: directlyLeft.flatMap(({ after }) => after ?? []),
    isHarmless: instances.every(({ left, unmet = '' }) => left === undefined && !units.includes(unmet)),
  };
};

/** Reports everything that was left behind as one cause, which a start of each node's boot target repairs. */
export const leftBehind: Detector = {
  kind: 'left-behind',
  title: 'Stopped with a dependency',
  condition: 'A unit was stopped with one that it requires, and only that one was started again.',
  isInferred: true,
  hasUnitsDown: true,
  needsOnlyStart: true,
  aftermath: 'stopped with another service, and not started again',
  detect: (cluster) => {
    const withInstances = new Set(suspectInstances(cluster).flatMap(({ left, node }) => (left ? node : [])));
    const all = [...cluster.nodes.values()]
      .filter(
        ({ name, steps }) => withInstances.has(name) || steps.some(({ state }) => state === 'left-behind'),
      )
      .map((node) => leftBehindOn(node, cluster));
    if (all.length === 0) return [];
    const covers = all.flatMap(({ instances }) => instances);
    const subjects = [...covers.map(instanceSubject), ...all.flatMap(({ steps }) => steps)];
    const [first = '', ...others] = new Set(subjects.map(subjectWord));
    const restarted = unanimous(all.flatMap(({ after }) => after));
    const when = restarted === undefined ? '' : ` after ${unitLabel(restarted)} restarted`;
    return [
      {
        subjects,
        covers,
        what: others.length === 0 ? first : `${first} and ${plural(others.length, 'other unit')}`,
        reason: { kind: 'left-behind', of: 'service' },
        priority: all.every(({ isHarmless }) => isHarmless) ? 'minor' : 'instance-down',
        summary: ({ place }) =>
          subjects.length === 1
            ? `${first} on ${place} was not restarted${when}.`
            : `${subjects.length} units on ${place} were not restarted${when}: ${listNames([first, ...others])}.`,
      },
    ];
  },
};
