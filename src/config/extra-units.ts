/** Adds the units that the operator has acted on to the watched units, until the console ends. Pure. */
import type { NodeName } from '../model/inventory.ts';
import { watchedUnits } from '../model/topology/graph.ts';
import { unitSet } from '../model/topology/service-units.ts';
import { isUnitName } from '../model/topology/unit-name.ts';
import { type Service, SYSTEM_LEVEL, type Topology, type UnitName } from '../model/topology.ts';
import { OPERATING_SYSTEM_LEVEL } from './topology/load.ts';
import type { Config } from './types.ts';

export type ExtraWatchedUnit = { readonly unit: UnitName; readonly nodes: readonly NodeName[] };

const MAX_NAME_LENGTH = 56;
const START_MS = 10_000;

const uniqueServiceName = (unit: UnitName, { services, firstBoot }: Topology): string => {
  const parts = unit
    .replace(/\.service$/u, '')
    .toLowerCase()
    .match(/[a-z0-9][a-z0-9_.-]*/gu);
  const stem = (parts?.join('-') ?? 'unit').slice(0, MAX_NAME_LENGTH);
  const takenNames = new Set([...services, ...firstBoot.steps].map(({ name }) => name));
  let name = stem;
  for (let count = 2; takenNames.has(name); count += 1) name = `${stem}-${count}`;
  return name;
};

/** An added unit is modelled as a job, because nothing says that it must run. Only its failure is a fault. */
const serviceFor = (unit: UnitName, name: string): Service => ({
  name,
  title: name,
  unit,
  purpose: '',
  level: SYSTEM_LEVEL,
  system: true,
  job: true,
  critical: { value: false },
  startMs: START_MS,
  after: [],
  requires: [],
  wants: [],
  needs: [],
  ports: [],
  checks: [],
  impact: [],
  mitigations: [],
});

/** Returns the configuration with the unit watched on `nodes`, or the same object if nothing changes. */
export const withWatchedUnit = (config: Config, { unit, nodes }: ExtraWatchedUnit): Config => {
  const { topology, inventory } = config;
  const nodesToExtend = inventory.nodes.filter(
    (node) => nodes.includes(node.name) && !unitSet(watchedUnits(topology, node)).has(unit),
  );
  if (nodesToExtend.length === 0 || !isUnitName(unit)) return config;
  // Only a job is reused. Any other service would be required to run on the node, and would add its checks and vote.
  const existingJob = topology.services.find((one) => one.unit === unit && one.job);
  const service = existingJob ?? serviceFor(unit, uniqueServiceName(unit, topology));
  const hasLevel = topology.levels.some(({ number }) => number === service.level);
  const levels = hasLevel ? topology.levels : [...topology.levels, OPERATING_SYSTEM_LEVEL];
  const services = existingJob ? topology.services : [...topology.services, service];
  const updatedNodes = inventory.nodes.map((node) => {
    if (!nodesToExtend.includes(node)) return node;
    const nodeServices = new Set([...node.services, service.name]);
    return { ...node, services: services.map(({ name }) => name).filter((name) => nodeServices.has(name)) };
  });
  return {
    ...config,
    topology: { ...topology, levels, services },
    inventory: { ...inventory, nodes: updatedNodes },
  };
};
