/**
 * Works out which systemd units an action affects on its node: the units that its command names, and those that systemd
 * stops or starts with them because of their dependencies. The dependencies come from the topology, which is
 * plasmatop's description of the services and first-boot steps of the cluster. Pure.
 *
 * The flags of the verb select the rules. With `propagatesTo`, the dependants go down with the named units. With
 * `pullsIn`, their stopped dependencies start too. `needsHealth` marks every verb that starts units, and `leavesDown`
 * a verb after which they stay down.
 */

import { fileObstacle, predictBringUp } from '../../diagnose/health/units-to-start.ts';
import type { ActionRequest, PendingJob, Plan, UnitLeftDown, Verb } from '../../model/action.ts';
import { isAdHoc } from '../../model/actions/custom-command.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import { loadFault } from '../../model/load-faults.ts';
import { instanceAt, isSystemdSilent } from '../../model/lookup.ts';
import type { NodeUnits, UnitFacts, UnitSettings } from '../../model/observation.ts';
import {
  mainServices,
  ownerOfUnit,
  requiredBy,
  runsOn,
  serviceByName,
  serviceByUnit,
  stepByName,
  transitiveClosure,
  watchedUnits,
} from '../../model/topology/graph.ts';
import {
  expandUnitPatterns,
  hasUnit,
  isSystemUnit,
  isUnitGlob,
  unitNames,
} from '../../model/topology/service-units.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import {
  awaitsActivation,
  hasJob,
  isDisabled,
  isDownForGood,
  isFailing,
  isInRescueMode,
  isUnloadedAndIdle,
  unitIn,
  withoutUnloadedUnits,
} from '../../model/unit-state.ts';
import { isOffered } from './eligibility.ts';

/** A requested action, with what is known about the node on which it would run. */
export type ActionContext = ActionRequest & {
  readonly cluster: Cluster;
  /** The cluster's topology, with the unit names that this node uses. */
  readonly topology: Topology;
  /** The node's entry in the inventory; undefined if there is no node of that name. */
  readonly clusterNode: ClusterNode | undefined;
  /** The newest systemd snapshot of that node. */
  readonly snapshot: NodeUnits | undefined;
};

/** What is known about the node on which an action runs. */
export type NodeFacts = Pick<ActionContext, 'cluster' | 'topology' | 'clusterNode' | 'snapshot'> & {
  readonly node: NodeName;
  /**
   * The settings of the node's units. They are undefined until a plan is first shown, and are always read before a
   * command is sent. A unit whose settings could not be read is missing from the map.
   */
  readonly settings: ReadonlyMap<UnitName, UnitSettings> | undefined;
};

/** Returns the newest systemd state of a unit; for a service of several units, that of the one deciding its health. */
export const newestUnitFacts = (
  {
    cluster,
    topology,
    clusterNode,
    snapshot,
  }: Pick<ActionContext, 'cluster' | 'topology' | 'clusterNode' | 'snapshot'>,
  name: UnitName,
): UnitFacts | undefined => {
  const service = serviceByUnit(topology, name)?.name ?? '';
  return unitIn(snapshot, name) ?? instanceAt(cluster, { service, node: clusterNode?.name ?? '' })?.unit;
};

/**
 * The units of an action: `units` are named in the command, `propagatesTo` stop or restart with them, and `starts` are
 * started in addition. `leavesStopped` are dependants that are down and stay down, `leftDown` cannot start, and
 * `pending` are the jobs that systemd already has for the units.
 */
export type AffectedUnits = Pick<
  Plan,
  'units' | 'propagatesTo' | 'leavesStopped' | 'starts' | 'leftDown' | 'pending'
>;

const isStopped = (unit: UnitFacts | undefined): boolean => unit !== undefined && isDownForGood(unit);

/** Whether the unit is inactive until a timer or a socket starts it. */
const awaitsTrigger = (unit: UnitFacts | undefined): boolean => unit !== undefined && awaitsActivation(unit);

const watchedOnNode = ({ topology, clusterNode, snapshot }: ActionContext): readonly UnitName[] =>
  clusterNode === undefined ? [] : watchedUnits(topology, clusterNode, snapshot);

/** Leaves out the units of services and steps that the node does not run. */
const installedOnNode = ({ topology, clusterNode }: ActionContext, names: readonly UnitName[]): UnitName[] =>
  names.filter((name) => {
    const owner = ownerOfUnit(topology, name);
    return owner === undefined || (clusterNode !== undefined && runsOn(owner, clusterNode));
  });

/** Returns why systemd would not start the unit at boot either; undefined if it would. */
const startObstacle = (unit: UnitFacts): string | undefined =>
  fileObstacle(unit) ?? (isDisabled(unit) && isStopped(unit) ? 'is disabled' : undefined);

type FactsOf = (unit: UnitName) => UnitFacts | undefined;
/** The units that a command names, and those that it leaves down because they cannot start. */
type CommandUnits = { readonly units: readonly UnitName[]; readonly leftDown: readonly UnitLeftDown[] };

/**
 * Returns the boot target if the node is in rescue mode, and otherwise nothing. A start of that target also runs every
 * enabled one-shot unit that has failed or finished, and starts every unit that somebody has stopped.
 */
const bootTargetIfNeeded = ({ cluster, topology, target, snapshot }: ActionContext): readonly UnitName[] =>
  isSystemdSilent(cluster.facts.connections.get(target.node)) || (snapshot && isInRescueMode(snapshot))
    ? [topology.firstBoot.ready.unit]
    : [];

/** Returns the units that the verb applies to when the target is a whole node, in the topology's order. */
const commandUnitsForNode = (input: ActionContext, factsOf: FactsOf): CommandUnits => {
  const { verb, topology } = input;
  const { onNode, needsHealth, actsOnBalancer } = verbs[verb];
  if (onNode === 'boot-target') return { units: bootTargetIfNeeded(input), leftDown: [] };
  const units = watchedOnNode(input).filter(
    (unit) =>
      // Containers and the units of `systemctl --user` cannot share a command with system units.
      (verb === 'run' || actsOnBalancer || isSystemUnit(unit)) &&
      // An operator who stops all services of a node does not mean system services such as sshd.
      (onNode === 'units' || mainServices(topology).some((service) => hasUnit(service, unit))) &&
      isOffered(verb, factsOf(unit)),
  );
  const leftDown = units.flatMap((unit) => {
    const facts = needsHealth ? factsOf(unit) : undefined;
    const obstacle = facts && startObstacle(facts);
    return obstacle === undefined ? [] : [{ unit, why: obstacle }];
  });
  return { units: units.filter((name) => !leftDown.some(({ unit }) => unit === name)), leftDown };
};

/** Whether one of a service's several units needs the verb. A restart applies to the units that do not run. */
const needsVerb = (verb: Verb, unit: UnitFacts | undefined): boolean => {
  if (unit === undefined) return false;
  if (verbs[verb].requiredState !== undefined) return isOffered(verb, unit);
  return isFailing(unit) || (verb === 'restart' && isDownForGood(unit));
};

/** Leaves out masked or missing units, which would keep the others from starting. Returns all if none can start. */
const startableUnits = (units: readonly UnitName[], factsOf: FactsOf): readonly UnitName[] => {
  const loadableUnits = units.filter((name) => {
    const unit = factsOf(name);
    return unit === undefined || loadFault(unit) === undefined;
  });
  return loadableUnits.length === 0 ? units : loadableUnits;
};

/** Leaves out the units that systemd has unloaded, unless the verb starts them or no other unit is left. */
const withoutUnloaded = (verb: Verb, units: readonly UnitName[], factsOf: FactsOf): readonly UnitName[] => {
  if (verbs[verb].requiredState === 'down') return units;
  const loadedUnits = withoutUnloadedUnits(units.flatMap((name) => factsOf(name) ?? []));
  return units.filter((name) => factsOf(name) === undefined || loadedUnits.some(({ unit }) => unit === name));
};

/** Returns the units of a service that need the verb, or all of them if none does. */
const commandUnitsForService = (
  { topology, snapshot, verb }: ActionContext,
  name: string,
  factsOf: FactsOf,
): CommandUnits => {
  const service = serviceByName(topology, name);
  const existingUnits =
    service === undefined ? [`${name}.service`] : expandUnitPatterns(unitNames(service), snapshot);
  const loadedUnits = withoutUnloaded(verb, existingUnits, factsOf);
  const units = verbs[verb].needsHealth ? startableUnits(loadedUnits, factsOf) : loadedUnits;
  const unitsNeedingVerb =
    units.length === 1 ? units : units.filter((unit) => needsVerb(verb, factsOf(unit)));
  return { units: unitsNeedingVerb.length === 0 ? units : unitsNeedingVerb, leftDown: [] };
};

/** Returns the units that the action's command names, or that a custom command is assumed to touch. */
const commandUnitsOf = (input: ActionContext, factsOf: FactsOf): CommandUnits => {
  const { topology, target, clusterNode, snapshot } = input;
  if (isAdHoc(input.customCommand)) return { units: [], leftDown: [] };
  const commandServices = topology.services.filter(
    ({ name }) => input.customCommand?.services.includes(name) && clusterNode?.services.includes(name),
  );
  // A custom command may touch every unit of every service that it is for.
  if (commandServices.length > 0)
    return { units: expandUnitPatterns(commandServices.flatMap(unitNames), snapshot), leftDown: [] };
  switch (target.kind) {
    case 'instance':
      return commandUnitsForService(input, target.service, factsOf);
    case 'step':
      return { units: [stepByName(topology, target.step)?.unit ?? `${target.step}.service`], leftDown: [] };
    case 'node':
      return commandUnitsForNode(input, factsOf);
  }
};

/** Returns the stopped units that systemd starts along with `units`, through Requires= and Wants=. */
const pulledInUnits = (
  input: ActionContext,
  units: readonly UnitName[],
  factsOf: FactsOf,
): readonly UnitName[] => {
  const stoppedDependencies = transitiveClosure(units, (name) => {
    const { requires = [], wants = [] } = ownerOfUnit(input.topology, name) ?? {};
    // A unit that is up is left out: it already has what it needs, or does not get it through this start.
    return installedOnNode(input, [...requires, ...wants]).filter((other) => isStopped(factsOf(other)));
  });
  return watchedOnNode(input).filter((unit) => stoppedDependencies.includes(unit) && !units.includes(unit));
};

/**
 * Returns all units that the action starts in addition to those it names. A restart pulls in stopped dependencies as a
 * start does, but its plan does not list them in `starts`, because its success does not depend on them.
 */
export const unitsStartedBy = (input: ActionContext & AffectedUnits): readonly UnitName[] => [
  ...input.starts,
  ...(verbs[input.verb].needsHealth
    ? pulledInUnits(input, [...input.units, ...input.starts], (unit) => newestUnitFacts(input, unit))
    : []),
];

/** Whether the action must begin with a daemon-reload, because it would start or reload a unit by an outdated file. */
export const needsDaemonReload = (
  { verb, customCommand, snapshot }: ActionContext,
  { units, propagatesTo, starts }: AffectedUnits,
): boolean =>
  customCommand === undefined &&
  (verbs[verb].needsHealth === true || verb === 'reload') &&
  [...units, ...propagatesTo, ...starts].some((unit) => unitIn(snapshot, unit)?.needsReload);

/** Returns the units that require any of `units`, nearest first. */
const dependantsOf = (input: ActionContext, units: readonly UnitName[]): readonly UnitName[] => {
  const isOnNode = (unit: UnitName): boolean => installedOnNode(input, [unit]).length > 0;
  const requiringUnits = units.flatMap((unit) => requiredBy(input.topology, unit, isOnNode));
  return expandUnitPatterns([...new Set(requiringUnits)], input.snapshot).filter((name) => {
    const unit = unitIn(input.snapshot, name);
    return !units.includes(name) && !(unit !== undefined && isUnloadedAndIdle(unit));
  });
};

/** Returns the jobs that systemd has queued or running for these units. */
const pendingJobsOf = (snapshot: NodeUnits | undefined, units: readonly UnitName[]): readonly PendingJob[] =>
  units.flatMap((name): PendingJob[] => {
    const unitFacts = unitIn(snapshot, name);
    // The job list is as old as the snapshot, but a pushed event may have updated the unit itself since.
    const queuedJob = snapshot?.jobs?.find((job) =>
      unitFacts === undefined ? job.unit === name : job.id === unitFacts.job && hasJob(unitFacts),
    );
    if (queuedJob !== undefined) {
      return [{ unit: name, id: queuedJob.id, type: queuedJob.type, state: queuedJob.state }];
    }
    return unitFacts?.job !== undefined && hasJob(unitFacts) ? [{ unit: name, id: unitFacts.job }] : [];
  });

/** Returns the units that a bring-up of the whole node starts, and those that it leaves down. */
const bringUpUnits = (
  { cluster: { facts }, topology, clusterNode, snapshot }: ActionContext,
  factsOf: FactsOf,
): Pick<AffectedUnits, 'starts' | 'leftDown'> | undefined => {
  if (clusterNode === undefined) return undefined;
  if (!isSystemdSilent(facts.connections.get(clusterNode.name)))
    return (
      snapshot && predictBringUp(topology, clusterNode, snapshot, facts.conditions.get(clusterNode.name))
    );
  // While systemd does not answer, the snapshot does not say what is down, so every unit that can start is listed.
  const starts = watchedUnits(topology, clusterNode, snapshot).filter((unit) => {
    // The result could not be verified for user units and for name patterns.
    if (!isSystemUnit(unit) || isUnitGlob(unit)) return false;
    const unitFacts = factsOf(unit);
    return unitFacts === undefined || startObstacle(unitFacts) === undefined;
  });
  return { starts, leftDown: [] };
};

/** Returns the affected units by the newest snapshot of the node. Without a snapshot, every unit counts as running. */
export const affectedUnitsOf = (input: ActionContext): AffectedUnits => {
  const { snapshot, verb } = input;
  const spec = verbs[verb];
  const factsOf: FactsOf = (name) => unitIn(snapshot, name);
  const commandUnits = commandUnitsOf(input, factsOf);
  const dependantUnits = spec.propagatesTo || spec.pullsIn ? dependantsOf(input, commandUnits.units) : [];
  const stoppedDependants = dependantUnits.filter((unit) => isStopped(factsOf(unit)));
  const isActive = (unit: UnitName): boolean =>
    !stoppedDependants.includes(unit) && !awaitsTrigger(factsOf(unit));
  const propagatesTo = spec.propagatesTo ? dependantUnits.filter(isActive) : [];
  const bringUp = verb === 'bring-up' ? bringUpUnits(input, factsOf) : undefined;
  const broughtUp = (bringUp?.starts ?? []).filter((unit) => input.onlyUnits?.includes(unit) ?? true);
  const starts = spec.pullsIn ? pulledInUnits(input, commandUnits.units, factsOf) : broughtUp;
  return {
    units: commandUnits.units,
    propagatesTo,
    leavesStopped: spec.leavesDown ? [] : stoppedDependants,
    starts,
    leftDown: bringUp?.leftDown ?? commandUnits.leftDown,
    pending: pendingJobsOf(snapshot, [...commandUnits.units, ...propagatesTo, ...starts]),
  };
};
