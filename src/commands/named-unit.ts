/** Finds the service or first-boot step that a word of the command line names. Pure. */
import type { Config } from '../config/types.ts';
import type { NodeName } from '../model/inventory.ts';
import { sentenceList } from '../model/text/durations.ts';
import { serviceByName, stepByName } from '../model/topology/graph.ts';
import { topologyAt } from '../model/topology/same-unit.ts';
import type { Service, Step, Topology, UnitName } from '../model/topology.ts';

/** Services and steps by short name or unit name. Of several services with this unit, the one on `node`. */
export const unitNamed = (
  config: Pick<Config, 'topology' | 'inventory'>,
  name: string,
  node: NodeName | undefined,
): Service | Step | undefined => {
  const here = node === undefined ? config.topology : topologyAt(config, node);
  return (
    serviceByName(config.topology, name) ??
    here.services.find(({ unit }) => unit === name) ??
    stepByName(config.topology, name)
  );
};

/** Says which services have this unit, if there are several. */
export const severalWithUnit = (
  { services }: Topology,
  name: UnitName,
): { readonly message: string; readonly remedy: string } | undefined => {
  const names = services.filter(({ unit }) => unit === name).map((service) => service.name);
  return names.length < 2
    ? undefined
    : {
        message: `${name} is the unit of ${sentenceList(names)}`,
        remedy: `Name one of them, or its node: ${name}@NODE.`,
      };
};
