/**
 * Defines a repair step, such as "restart etcd on node02", and the functions with which detectors build their steps. A
 * "proposal" is a step that has not been sorted among the others yet. No step is ever run without a confirmation.
 */

import type { ActionRequest, ActionTarget } from '../../model/action.ts';
import { displayedVerb, targetName, targetPhrase, unitLabel } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import {
  type Finding,
  type FindingId,
  instanceSubject,
  type Subject,
  subjectName,
} from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesAmong, subjectUnitName } from '../../model/lookup.ts';
import { listNames, listNodes } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { expectedStartupMs, requiredBy, stepByName } from '../../model/topology/graph.ts';
import { expandUnitPatterns } from '../../model/topology/service-units.ts';
import { serviceAt, topologyAt } from '../../model/topology/shared-unit-names.ts';
import type { ServiceName, Topology, UnitName } from '../../model/topology.ts';
import { isUp, unitIn } from '../../model/unit-state.ts';
import { causeText } from '../reasons/cause-text.ts';
import { reasonText } from '../reasons/text.ts';

export type NextStep = {
  /** Stays the same while the step is about the same thing. */
  readonly id: string;
  readonly cause: FindingId;
  /** The action that the console can run; absent if a person has to do it. */
  readonly action?: ActionRequest;
  /** The target of a manual step, so that the console can open its log. */
  readonly manualTarget?: ActionTarget;
  /** The step is manual only because the console would refuse to run its action. */
  readonly isRefused?: true;
  /** The step is manual because this action has just failed. The action runs only if the operator asks for it. */
  readonly retry?: ActionRequest;
  /** The step only says to read the log. */
  readonly isVague?: boolean;
  /** The instruction: "restart chainfire on node02", "renew the certificate of node02". */
  readonly message: string;
  /** The reason for the step: "failed, exit 3". */
  readonly why: string;
  /** Not certain to help: to be tried when nothing else is left. */
  readonly lastResort: boolean;
  /** In the inventory's order. */
  readonly nodes: readonly NodeName[];
  /** Expected time until everything that it starts is back, ms; absent if that is not known. */
  readonly expectedMs?: number;
  /** The step is only to wait: something starts or recovers by itself. */
  readonly isWait?: true;
  /** Services that have their quorum again after this step. */
  readonly regains: readonly ServiceName[];
};

/**
 * The order of the steps for one unit: undo a change, remove what keeps the unit from starting, act on it, and wait for
 * it. Waiting comes last because a group may wait in vain while some of its members are stopped.
 */
const PHASES = ['undo', 'prepare', 'act', 'wait'] as const;

/** Where a step belongs in the order in which units start. */
type StartPosition = {
  /** The index of its service in the topology; -1 before all services, Infinity after all. */
  readonly service: number;
  /** 0 for the service itself; for a first-boot step, how many steps lead from that service to it. */
  readonly depth: number;
  readonly phase: (typeof PHASES)[number];
};

export const servicePosition = (service: number): StartPosition => ({ service, depth: 0, phase: 'act' });

/** Negative if `a` comes before `b`. */
export const byPosition = (a: StartPosition, b: StartPosition): number =>
  a.service - b.service || a.depth - b.depth || PHASES.indexOf(a.phase) - PHASES.indexOf(b.phase);

export const earliestPosition = (positions: readonly StartPosition[]): StartPosition =>
  positions.toSorted(byPosition)[0] ?? servicePosition(Infinity);

const latestPosition = (positions: readonly StartPosition[]): StartPosition =>
  positions.toSorted(byPosition).at(-1) ?? servicePosition(0);

/** The position of a step that must come before all of `steps`. */
export const positionBefore = (
  steps: readonly Proposal[],
  phase: 'undo' | 'prepare' = 'prepare',
): StartPosition => ({
  ...earliestPosition(steps.map(({ position }) => position)),
  phase,
});

/** A step before it is sorted among the others. */
export type Proposal = Omit<NextStep, 'regains'> & {
  readonly position: StartPosition;
  /** Instances that the step should bring back. */
  readonly restoredInstances: readonly InstanceState[];
};

/** The unit that the action is about; undefined for a whole node, and for steps that a person does. */
export const proposedUnit = (cluster: Cluster, { action }: Proposal): UnitName | undefined =>
  action && subjectUnitName(cluster, action.target);

/**
 * The position of a unit in the start order: services in the topology's order, but each unit after the steps that it
 * waits for, and each step after its services.
 */
export const startPosition = (
  cluster: Cluster,
  unit: UnitName,
  node: NodeName,
  visitedUnits: readonly UnitName[] = [],
): StartPosition => {
  const { topology } = cluster;
  const service = serviceAt(cluster, node, unit);
  const owner = service ?? stepByName(topology, unit);
  if (owner === undefined || visitedUnits.includes(unit)) return servicePosition(0);
  const afterPredecessors = [...new Set([...owner.requires, ...owner.after])]
    .filter((name) => service === undefined || stepByName(topology, name) !== undefined)
    .map((name) => startPosition(cluster, name, node, [...visitedUnits, unit]))
    .map((position) => ({ ...position, depth: position.depth + 1 }));
  const basePosition = service
    ? servicePosition(topology.services.indexOf(service))
    : { ...servicePosition(0), depth: 1 };
  return latestPosition([basePosition, ...afterPredecessors]);
};

/** An action on an instance or a first-boot step; undefined for other subjects. */
export const actionStep = (
  cause: Finding,
  cluster: Cluster,
  verb: 'restart' | 'reload' | 'rerun' | 'thaw' | 'kill' | 'daemon-reload',
  target: Subject,
): Proposal | undefined => {
  const unit = subjectUnitName(cluster, target);
  if (unit === undefined || target.kind === 'service') return undefined;
  const { node } = target;
  const topology = topologyAt(cluster, node);
  const snapshot = cluster.facts.units.get(node);
  // systemd also restarts the running units that require this one.
  const dependents = expandUnitPatterns(requiredBy(topology, unit), snapshot).filter((one) =>
    isUp(unitIn(snapshot, one)),
  );
  const restoredInstances = instancesAmong(cluster, [target]);
  // One instance may have another reason than the cause: a disk may be full on one node only.
  const instanceReason = restoredInstances[0]?.reason;
  const usesNewFile = verbs[verb].needsHealth && unitIn(snapshot, unit)?.needsReload;
  return {
    id: `${verb} ${targetName(target)}`,
    cause: cause.id,
    action: { verb, target },
    message: `${displayedVerb({ verb, target })} ${verbs[verb].takesNoUnits ? 'for ' : ''}${targetPhrase(target)}${usesNewFile ? ' with its changed unit file' : ''}`,
    why:
      instanceReason === undefined || instanceReason.kind === cause.reason?.kind
        ? causeText(cause)
        : reasonText(instanceReason),
    lastResort: false,
    nodes: [node],
    ...(verbs[verb].needsHealth && { expectedMs: expectedStartupMs(topology, [unit, ...dependents]) }),
    position: startPosition(cluster, unit, node),
    restoredInstances,
  };
};

/** A restart of each instance, as a last resort. */
export const lastResortRestarts = (
  cause: Finding,
  cluster: Cluster,
  instances: readonly InstanceState[],
): readonly Proposal[] =>
  instances.flatMap((instance) => {
    const restart = actionStep(cause, cluster, 'restart', instanceSubject(instance));
    return restart === undefined ? [] : [{ ...restart, lastResort: true }];
  });

/** A manual step on all nodes of the cause, with its instruction and the instances that it repairs. */
export const manualStep = (
  cause: Finding,
  { topology }: Cluster,
  instruction: string,
  restoredInstances: readonly InstanceState[],
): Proposal => {
  const services = new Set(restoredInstances.map(({ service }) => service));
  const [first = ''] =
    restoredInstances.length > 0 ? restoredInstances.map(({ id }) => id) : cause.subjects.map(subjectName);
  return {
    id: `${cause.kind} ${cause.nodes.join(' ')} ${first}`,
    cause: cause.id,
    message: instruction,
    why: causeText(cause),
    lastResort: false,
    nodes: cause.nodes,
    // A step that brings nothing back comes last.
    position: servicePosition(
      services.size === 0 ? Infinity : topology.services.findIndex(({ name }) => services.has(name)),
    ),
    restoredInstances,
  };
};

/** A manual step for one subject of the cause. */
export const manualStepOn = (
  cause: Finding,
  cluster: Cluster,
  subject: ActionTarget,
  instruction: string,
): Proposal =>
  manualStep(
    { ...cause, subjects: [subject], nodes: [subject.node] },
    cluster,
    instruction,
    instancesAmong(cluster, [subject]),
  );

/** "etcd on node02 and node03", or "etcd on node02 and 4 more instances" if they are of several services. */
export const instancesText = (instances: readonly Pick<InstanceState, 'service' | 'node'>[]): string => {
  const [first, ...otherInstances] = instances;
  if (otherInstances.every(({ service }) => service === first?.service))
    return `${first?.service} on ${listNodes(instances.map(({ node }) => node))}`;
  return `${first?.service} on ${first?.node} and ${plural(otherInstances.length, 'more instance')}`;
};

export const READ_LOG = 'read the log of';

export const readLogAdvice = (instances: readonly InstanceState[]): string =>
  `${READ_LOG} ${instancesText(instances)}`;

/** "start flaredb, iam on node02": what a bring-up starts. First-boot steps are named only if no service is. */
export const startText = (topology: Topology, units: readonly UnitName[], node: NodeName): string => {
  const services = units.filter((unit) => stepByName(topology, unit) === undefined);
  const names = (services.length > 0 ? services : units).map(unitLabel);
  return `start ${names.length > 0 ? listNames(names) : 'all services'} on ${node}`;
};
