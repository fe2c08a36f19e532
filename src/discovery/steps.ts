/** Finds the boot steps of a cluster, and the service that each of them prepares. Pure. */

import { groupsOf } from '../model/collections.ts';
import type { NodeName } from '../model/inventory.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import { transitiveClosure } from '../model/topology/graph.ts';
import { matchesUnitPattern } from '../model/topology/service-units.ts';
import { isWrittenByAdmin, mayBeBootStep } from './classify-units.ts';
import type { FoundUnit } from './found-unit.ts';

/** A one-shot unit that the boot runs to set a service up, or to join it to its group. */
export type DraftStep = {
  readonly name: string;
  /** The unit, with the dependencies that it has on any of its nodes. */
  readonly unit: FoundUnit;
  readonly nodes: readonly NodeName[];
  /** The name of the service that the step prepares; absent if nothing ties it to one. */
  readonly service?: string;
};

type NodeUnits = { readonly node: NodeName; readonly units: readonly FoundUnit[] };
type Service = {
  readonly name: string;
  readonly unit: FoundUnit;
  readonly ports: ReadonlyMap<NodeName, unknown>;
};

const RELATIONS = ['requires', 'wants', 'after'] as const;
type Relation = (typeof RELATIONS)[number];

/**
 * Returns `unit` with the dependencies of all its `copies`. A join step, for example, may be absent on the first node.
 */
export const withRelationsOf = (unit: FoundUnit, copies: readonly FoundUnit[]): FoundUnit => {
  const unionOf = (relation: Relation) => [...new Set(copies.flatMap((copy) => copy[relation]))].toSorted();
  return { ...unit, requires: unionOf('requires'), wants: unionOf('wants'), after: unionOf('after') };
};

const refersTo = (from: FoundUnit, to: FoundUnit, relations: readonly Relation[]): boolean =>
  relations.some((relation) => from[relation].some((name) => matchesUnitPattern(to.unit, name)));

const areRelated = (unit: FoundUnit, other: FoundUnit, relations: readonly Relation[] = RELATIONS): boolean =>
  refersTo(unit, other, relations) || refersTo(other, unit, relations);

/**
 * Whether a one-shot unit is a boot step of the cluster: an administrator wrote it, it pulls in a service, or a service
 * pulls it in. Packages bring many others that have nothing to do with the cluster.
 */
const belongsToCluster = (unit: FoundUnit, services: readonly Service[]): boolean =>
  isWrittenByAdmin(unit) || services.some((service) => areRelated(unit, service.unit, ['requires', 'wants']));

const nameParts = ({ unit }: FoundUnit): readonly string[] =>
  unit.replace(/\.service$/u, '').split(/[-_.@]/u);

/** Counts the words with which both unit names begin: 1 for `rabbitmq-join` and `rabbitmq-server`. */
const commonPrefixLength = (unit: FoundUnit, other: FoundUnit): number => {
  const otherParts = nameParts(other);
  const firstDifferent = nameParts(unit).findIndex((part, index) => part !== otherParts[index]);
  return firstDifferent === -1 ? nameParts(unit).length : firstDifferent;
};

/**
 * Chooses the service that a step prepares. Dependencies alone cannot decide that: a migration requires the database
 * and prepares the application, while a join requires the service that it prepares. So a similar name counts first.
 */
const preparedService = (
  { unit, nodes }: DraftStep,
  steps: readonly DraftStep[],
  services: readonly Service[],
): Service | undefined => {
  const stepAndSuccessors = transitiveClosure([unit], (earlierUnit) =>
    steps.flatMap((other) => (refersTo(other.unit, earlierUnit, ['after']) ? other.unit : [])),
  );
  /** Scores the signs that the step prepares this service, the strongest first. */
  const evidenceFor = (service: Service): readonly number[] => [
    commonPrefixLength(unit, service.unit),
    Number(refersTo(service.unit, unit, ['requires', 'wants'])),
    Number(refersTo(service.unit, unit, ['after'])),
    // The list includes the step itself, so a length of 1 means that no step follows it.
    Number(refersTo(unit, service.unit, ['requires']) && stepAndSuccessors.length === 1),
    Number(stepAndSuccessors.some((step) => refersTo(service.unit, step, RELATIONS))),
    Number(areRelated(unit, service.unit)),
  ];
  const candidates = services.filter(
    (service) => nodes.some((node) => service.ports.has(node)) && evidenceFor(service).some(Boolean),
  );
  return sortByScores(candidates, evidenceFor)[0];
};

/** Returns the steps, sorted by unit name. `namesFor` gives each of their units a name that no service has. */
export const stepsIn = (
  nodes: readonly NodeUnits[],
  services: readonly Service[],
  namesFor: (units: readonly string[]) => ReadonlyMap<string, string>,
): readonly DraftStep[] => {
  const isService = ({ unit }: FoundUnit): boolean =>
    services.some((one) => matchesUnitPattern(one.unit.unit, unit));
  // A unit that is enabled only for the next boot or for the shutdown is no step. Otherwise the fix would run it.
  const instances = nodes.flatMap(({ node, units }) =>
    units
      .filter((unit) => mayBeBootStep(unit) && unit.wasRequested && !isService(unit))
      .map((unit) => ({ node, unit })),
  );
  const merged = groupsOf(instances, ({ unit }) => unit.unit)
    .map((copies) => ({
      unit: withRelationsOf(
        copies[0].unit,
        copies.map(({ unit }) => unit),
      ),
      nodes: copies.map(({ node }) => node),
    }))
    .filter(({ unit }) => belongsToCluster(unit, services))
    .toSorted((a, b) => a.unit.unit.localeCompare(b.unit.unit));
  const names = namesFor(merged.map(({ unit }) => unit.unit));
  const steps = merged.map((step) => ({ ...step, name: names.get(step.unit.unit) ?? step.unit.unit }));
  return steps.map((step) => {
    const service = preparedService(step, steps, services)?.name;
    return service === undefined ? step : { ...step, service };
  });
};
