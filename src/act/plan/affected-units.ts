/**
 * Works out which units an action affects on its node: the ones it names and those that systemd stops or starts with
 * them. Pure.
 */

import { deadUnits, fileObstacle } from '../../diagnose/health/units-to-start.ts';
import type { ActionRequest, LeftDown, PendingJob, Plan, Verb } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { ClusterNode } from '../../model/inventory.ts';
import { loadFault } from '../../model/load-faults.ts';
import { instanceAt, isSystemdSilent } from '../../model/lookup.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import {
  closure,
  mainServices,
  ownerOfUnit,
  requiredBy,
  serviceByName,
  serviceByUnit,
  stepByName,
  watchedUnits,
} from '../../model/topology/graph.ts';
import { hasUnit, isPattern, isUserUnit, unitNames, unitsThere } from '../../model/topology/service-units.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import {
  hasJob,
  inService,
  isDisabled,
  isDownForGood,
  isFailing,
  isForgotten,
  isOnCall,
  unitIn,
} from '../../model/unit.ts';
import { isOffered } from './eligibility.ts';

/** An action, with what is known of the node on which it would run. */
export type ActionContext = ActionRequest & {
  readonly cluster: Cluster;
  /** The cluster's topology as it holds on that node. */
  readonly topology: Topology;
  /** Undefined when the inventory has no node of that name. */
  readonly known: ClusterNode | undefined;
  /** The newest systemd snapshot of that node. */
  readonly snapshot: NodeUnits | undefined;
};

/** The newest systemd data of a unit. For the name of a service, that is the unit which tells how the service is. */
export const newestFacts = (
  { cluster, topology, target, snapshot }: ActionContext,
  name: UnitName,
): UnitFacts | undefined => {
  const service = serviceByUnit(topology, name)?.name ?? '';
  return unitIn(snapshot, name) ?? instanceAt(cluster, { service, node: target.node })?.unit;
};

export type AffectedUnits = Pick<
  Plan,
  'units' | 'takesAlong' | 'leavesStopped' | 'starts' | 'leftDown' | 'pending'
>;

const isStopped = (unit: UnitFacts | undefined): boolean => unit !== undefined && isDownForGood(unit);

/** A timer or socket starts the unit when there is something to do. */
const isWaiting = (unit: UnitFacts | undefined): boolean => unit !== undefined && isOnCall(unit);

const watchedHere = ({ topology, known, snapshot }: ActionContext): readonly UnitName[] =>
  known === undefined ? [] : watchedUnits(topology, known, snapshot);

/** Leaves out the units of services that the node does not run. */
const onNode = ({ topology, known }: ActionContext, names: readonly UnitName[]): UnitName[] => {
  const runs = known?.services ?? [];
  return names.filter((name) => {
    const service = serviceByUnit(topology, name)?.name ?? stepByName(topology, name)?.service;
    return service === undefined || runs.includes(service);
  });
};

/** Why systemd would not start the unit at boot either; undefined when it would. */
const obstacle = (unit: UnitFacts): string | undefined =>
  fileObstacle(unit) ?? (isDisabled(unit) && isStopped(unit) ? 'is disabled' : undefined);

type FactsOf = (unit: UnitName) => UnitFacts | undefined;
type Named = { readonly units: readonly UnitName[]; readonly leftDown: readonly LeftDown[] };

/** The units that the verb applies to when the target is the whole node, in the topology's order. */
const namedOnNode = (input: ActionContext, factsOf: FactsOf): Named => {
  const { verb, topology } = input;
  const { onNode, needsHealth } = verbs[verb];
  if (onNode === 'boot-target') return { units: [topology.firstBoot.ready.unit], leftDown: [] };
  const units = watchedHere(input).filter(
    (unit) =>
      // The account's own systemd takes commands of its own.
      (verb === 'run' || !isUserUnit(unit)) &&
      // Who stops all services of a node does not mean its sshd.
      (onNode === 'units' || mainServices(topology).some((service) => hasUnit(service, unit))) &&
      isOffered(verb, factsOf(unit)),
  );
  const leftDown = units.flatMap((unit) => {
    const facts = needsHealth ? factsOf(unit) : undefined;
    const why = facts && obstacle(facts);
    return why === undefined ? [] : [{ unit, why }];
  });
  return { units: units.filter((name) => !leftDown.some(({ unit }) => unit === name)), leftDown };
};

/** Whether this one of several units is meant: a restart is for those that do not run. */
const isMeant = (verb: Verb, unit: UnitFacts | undefined): boolean => {
  if (unit === undefined) return false;
  if (verbs[verb].fits !== undefined) return isOffered(verb, unit);
  if (verb === 'cancel') return hasJob(unit);
  return isFailing(unit) || (verb === 'restart' && isDownForGood(unit));
};

/** A unit that is masked or does not exist must not keep the others from a start. All of them, if none can start. */
const startable = (units: readonly UnitName[], factsOf: FactsOf): readonly UnitName[] => {
  const found = units.filter((name) => {
    const unit = factsOf(name);
    return unit === undefined || loadFault(unit) === undefined;
  });
  return found.length === 0 ? units : found;
};

/** A start brings back what systemd has forgotten; other verbs leave it alone as long as there are other units. */
const remembered = (verb: Verb, units: readonly UnitName[], factsOf: FactsOf): readonly UnitName[] => {
  if (verbs[verb].fits === 'down') return units;
  const found = inService(units.flatMap((name) => factsOf(name) ?? []));
  return units.filter((name) => factsOf(name) === undefined || found.some(({ unit }) => unit === name));
};

/** The units of a service: of several, those that the verb is for, or all if it is for none of them. */
const namedOfService = (
  { topology, snapshot, verb }: ActionContext,
  name: string,
  factsOf: FactsOf,
): Named => {
  const service = serviceByName(topology, name);
  const there = service === undefined ? [`${name}.service`] : unitsThere(unitNames(service), snapshot);
  const all = remembered(verb, there, factsOf);
  const units = verbs[verb].needsHealth ? startable(all, factsOf) : all;
  const meant = units.length === 1 ? units : units.filter((unit) => isMeant(verb, factsOf(unit)));
  // Right before a job is cancelled, it is compared with the one that was shown; so there is one at a time.
  const chosen = verbs[verb].namesJobs ? meant.slice(0, 1) : meant;
  return { units: chosen.length === 0 ? units : chosen, leftDown: [] };
};

const namedBy = (input: ActionContext, factsOf: FactsOf): Named => {
  const { topology, target, known, snapshot } = input;
  const own = topology.services.filter(
    ({ name }) => input.own?.services.includes(name) && known?.services.includes(name),
  );
  // An own command may touch every unit of every service that it is for.
  if (own.length > 0) return { units: unitsThere(own.flatMap(unitNames), snapshot), leftDown: [] };
  switch (target.kind) {
    case 'instance':
      return namedOfService(input, target.service, factsOf);
    case 'step':
      return { units: [stepByName(topology, target.step)?.unit ?? `${target.step}.service`], leftDown: [] };
    case 'node':
      return namedOnNode(input, factsOf);
  }
};

/**
 * The units that systemd starts along with `units` through Requires= and Wants=, because they are down and not starting
 * yet.
 */
const pulledIn = (
  input: ActionContext,
  units: readonly UnitName[],
  factsOf: FactsOf,
): readonly UnitName[] => {
  const found = closure(units, (name) => {
    const { requires = [], wants = [] } = ownerOfUnit(input.topology, name) ?? {};
    // A unit that is up is left out: it already has what it needs, or does not get it through this start.
    return onNode(input, [...requires, ...wants]).filter((other) => isStopped(factsOf(other)));
  });
  return watchedHere(input).filter((unit) => found.includes(unit) && !units.includes(unit));
};

/** All units that the action starts beside those it names. A restart starts what its unit requires or wants, as a start does. */
export const startedBy = (input: ActionContext & AffectedUnits): readonly UnitName[] => [
  ...input.starts,
  ...(verbs[input.verb].needsHealth ? pulledIn(input, input.units, (unit) => newestFacts(input, unit)) : []),
];

/** The units that require any of `units`, nearest first. */
const dependants = (input: ActionContext, units: readonly UnitName[]): readonly UnitName[] => {
  const isThere = (unit: UnitName): boolean => onNode(input, [unit]).length > 0;
  const all = units.flatMap((unit) => requiredBy(input.topology, unit, isThere));
  return unitsThere([...new Set(all)], input.snapshot).filter((name) => {
    const unit = unitIn(input.snapshot, name);
    return !units.includes(name) && !(unit !== undefined && isForgotten(unit));
  });
};

const pendingOf = (snapshot: NodeUnits | undefined, units: readonly UnitName[]): readonly PendingJob[] =>
  units.flatMap((name): PendingJob[] => {
    const known = unitIn(snapshot, name);
    // The job list is as old as the snapshot, but a pushed event may have updated the unit itself since.
    const queued = snapshot?.jobs?.find((job) =>
      known === undefined ? job.unit === name : job.id === known.job && hasJob(known),
    );
    if (queued !== undefined) {
      return [{ unit: name, id: queued.id, type: queued.type, state: queued.state }];
    }
    return known?.job !== undefined && hasJob(known) ? [{ unit: name, id: known.job }] : [];
  });

/** What a bring-up starts, and what it leaves down. */
const deadBefore = (
  { cluster: { facts }, topology, verb, known, snapshot }: ActionContext,
  factsOf: FactsOf,
  { leftDown }: Named,
): Pick<AffectedUnits, 'starts' | 'leftDown'> => {
  if (verb !== 'bring-up' || known === undefined) return { starts: [], leftDown };
  // While systemd does not answer, the snapshot does not say what is down.
  if (!isSystemdSilent(facts.links.get(known.name)))
    return snapshot === undefined
      ? { starts: [], leftDown }
      : deadUnits(topology, known, snapshot, facts.conditions.get(known.name));
  const starts = watchedUnits(topology, known, snapshot).filter((unit) => {
    // Nobody could say later whether these are back.
    if (isUserUnit(unit) || isPattern(unit)) return false;
    const seen = factsOf(unit);
    return seen === undefined || obstacle(seen) === undefined;
  });
  return { starts, leftDown };
};

/** The units whose queued starts end with the start of `units`, because they require them. */
const startsBehind = (input: ActionContext, units: readonly UnitName[]): readonly UnitName[] => {
  const jobs = input.snapshot?.jobs ?? [];
  const isStarting = (name: UnitName): boolean =>
    jobs.some(({ unit, type }) => unit === name && type === 'start');
  return units.some(isStarting) ? dependants(input, units).filter(isStarting) : [];
};

/** Uses the newest snapshot of the node; without one, every unit counts as up. */
export const affectedUnitsOf = (input: ActionContext): AffectedUnits => {
  const { snapshot, verb } = input;
  const spec = verbs[verb];
  const factsOf: FactsOf = (name) => unitIn(snapshot, name);
  const named = namedBy(input, factsOf);
  const behind = spec.takesAlong || spec.pullsIn ? dependants(input, named.units) : [];
  const leavesStopped = spec.namesJobs
    ? startsBehind(input, named.units)
    : behind.filter((unit) => isStopped(factsOf(unit)));
  const runs = (unit: UnitName): boolean => !leavesStopped.includes(unit) && !isWaiting(factsOf(unit));
  const takesAlong = spec.takesAlong ? behind.filter(runs) : [];
  const dead = deadBefore(input, factsOf, named);
  const starts = spec.pullsIn ? pulledIn(input, named.units, factsOf) : dead.starts;
  return {
    units: named.units,
    takesAlong,
    leavesStopped: spec.leavesDown ? [] : leavesStopped,
    starts,
    leftDown: dead.leftDown,
    pending: pendingOf(snapshot, [...named.units, ...takesAlong, ...starts]),
  };
};
