/** Adds the units that the operator has acted on to the watched units, until the console ends. Pure. */
import type { NodeName } from '../model/inventory.ts';
import { watchedUnits } from '../model/topology/graph.ts';
import { unitSet } from '../model/topology/service-units.ts';
import { isUnitName } from '../model/topology/unit-name.ts';
import { type Service, SYSTEM_LEVEL, type Topology, type UnitName } from '../model/topology.ts';
import { SYSTEM } from './topology/load.ts';
import type { Config } from './types.ts';

export type MoreUnit = { readonly unit: UnitName; readonly nodes: readonly NodeName[] };

const NAME_CHARS = 56;
const START_MS = 10_000;

const nameFor = (unit: UnitName, { services, firstBoot }: Topology): string => {
  const parts = unit
    .replace(/\.service$/u, '')
    .toLowerCase()
    .match(/[a-z0-9][a-z0-9_.-]*/gu);
  const stem = (parts?.join('-') ?? 'unit').slice(0, NAME_CHARS);
  const taken = new Set([...services, ...firstBoot.steps].map(({ name }) => name));
  let name = stem;
  for (let count = 2; taken.has(name); count += 1) name = `${stem}-${count}`;
  return name;
};

/** An added unit is modelled as a job, because nothing says that it must run. Only its failure is a fault. */
const serviceFor = (unit: UnitName, name: string): Service => ({
  ...{ name, title: name, unit, purpose: '', level: SYSTEM_LEVEL, system: true, job: true },
  ...{ critical: { value: false }, startMs: START_MS },
  ...{ after: [], requires: [], wants: [], needs: [], ports: [], checks: [], impact: [], mitigations: [] },
});

/** Returns the configuration with the unit watched on `nodes`, or the same object if nothing changes. */
export const withUnit = (config: Config, { unit, nodes }: MoreUnit): Config => {
  const { topology, inventory } = config;
  const lacking = inventory.nodes.filter(
    (node) => nodes.includes(node.name) && !unitSet(watchedUnits(topology, node)).has(unit),
  );
  if (lacking.length === 0 || !isUnitName(unit)) return config;
  // Only a job is reused. Any other service would be required to run on the node, and would add its checks and vote.
  const known = topology.services.find((one) => one.unit === unit && one.job);
  const service = known ?? serviceFor(unit, nameFor(unit, topology));
  const hasLevel = topology.levels.some(({ number }) => number === service.level);
  const levels = hasLevel ? topology.levels : [...topology.levels, SYSTEM];
  const services = known ? topology.services : [...topology.services, service];
  const placed = inventory.nodes.map((node) => {
    if (!lacking.includes(node)) return node;
    const here = new Set([...node.services, service.name]);
    return { ...node, services: services.map(({ name }) => name).filter((name) => here.has(name)) };
  });
  return {
    ...config,
    topology: { ...topology, levels, services },
    inventory: { ...inventory, nodes: placed },
  };
};
