/** Derives systemd's dependencies among the discovered services and boot steps, and the order of their boot. Pure. */

import { transitiveClosure } from '../model/topology/graph.ts';
import { isUnitGlob } from '../model/topology/service-units.ts';
import type { UnitName } from '../model/topology.ts';
import type { Draft } from './draft.ts';

export type UnitRelations = Readonly<Record<'requires' | 'wants' | 'after', readonly UnitName[]>>;

type Edge = { readonly from: UnitName; readonly to: UnitName; readonly relation: keyof UnitRelations };

/** Drops duplicates, and each edge that would close a cycle with earlier ones. */
const withoutCycles = (edges: readonly Edge[]): readonly Edge[] => {
  const targets = new Map<UnitName, readonly UnitName[]>();
  const targetsOf = (unit: UnitName) => targets.get(unit) ?? [];
  return edges.filter(({ from, to }) => {
    if (targetsOf(from).includes(to) || transitiveClosure([to], targetsOf).includes(from)) return false;
    targets.set(from, [...targetsOf(from), to]);
    return true;
  });
};

/**
 * Returns a lookup of Requires=, Wants= and After= between the watched units. systemd accepts cycles and a topology
 * does not, so of two units that require each other, only the one that starts later keeps its dependency.
 */
export const relationsIn = ({
  services,
  steps = [],
  minor = [],
}: Draft): ((unit: UnitName) => UnitRelations) => {
  const sources = [...services, ...steps].map(({ unit }) => unit);
  const serviceAndStepUnits = new Set(sources.map(({ unit }) => unit));
  const watchedUnits = serviceAndStepUnits.union(
    new Set(minor.flatMap(({ unit, isJob }) => (isJob ? [] : unit.unit))),
  );
  const edgesOf = (relation: Edge['relation'], allowedTargets: ReadonlySet<UnitName>): readonly Edge[] =>
    sources.flatMap((unit) =>
      unit[relation].flatMap((to) => (allowedTargets.has(to) ? { from: unit.unit, to, relation } : [])),
    );
  const ordering = withoutCycles(edgesOf('after', serviceAndStepUnits));
  const isOrdered = ({ from, to }: Edge): boolean =>
    ordering.some((edge) => edge.from === from && edge.to === to);
  const requirements = edgesOf('requires', watchedUnits);
  // Earlier edges win, so the requirements that agree with After= come first. Their duplicates are dropped.
  const pullInEdges = withoutCycles([
    ...requirements.filter(isOrdered),
    ...requirements,
    ...edgesOf('wants', watchedUnits),
  ]);
  const byUnit = Map.groupBy([...ordering, ...pullInEdges], ({ from }) => from);
  return (unit) => {
    const targets = (wantedRelation: Edge['relation']) =>
      (byUnit.get(unit) ?? []).flatMap(({ to, relation }) => (relation === wantedRelation ? to : []));
    return { requires: targets('requires'), wants: targets('wants'), after: targets('after') };
  };
};

/** Lists the steps and the services that they prepare, each after the units that it waits for. */
export const bootChain = (
  { services, steps = [] }: Draft,
  relationsOf: (unit: UnitName) => UnitRelations,
): readonly UnitName[] => {
  const stepsOf = (service: string | undefined) => steps.filter((step) => step.service === service);
  const servicesWithSteps = services.filter(
    ({ name, unit }) => stepsOf(name).length > 0 && !isUnitGlob(unit.unit),
  );
  const members = new Set(
    [...servicesWithSteps.flatMap((service) => [service, ...stepsOf(service.name)]), ...steps].map(
      ({ unit }) => unit.unit,
    ),
  );
  const visited = new Set<UnitName>();
  const withPredecessors = (unit: UnitName): readonly UnitName[] => {
    if (visited.has(unit)) return [];
    visited.add(unit);
    return [...relationsOf(unit).after.flatMap(withPredecessors), unit];
  };
  return [...members].flatMap(withPredecessors).filter((unit) => members.has(unit));
};
