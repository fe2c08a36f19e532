/** Compares what was found on the nodes with the topology in use. Pure. */

import type { Config } from '../../config/types.ts';
import type { DraftService } from '../../discovery/draft.ts';
import type { DiscoveryResult } from '../../discovery/write-files.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { dependenciesOf, isSystemOrJob, portsOf, stepByName } from '../../model/topology/graph.ts';
import { topologyOn } from '../../model/topology/same-unit.ts';
import { fits, hasUnit, unitNames } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';

/** Returns one line for each new or missing service, moved port, and new or missing connection. */
export const differences = (
  { topology, inventory }: Pick<Config, 'topology' | 'inventory'>,
  { draft, nodes }: DiscoveryResult,
): readonly string[] => {
  const nodesRead = new Set(nodes.map(({ node }) => node));
  /** A discovered service may be one of several units of a service, or all instances of a template. */
  const isOf = (service: Service, { unit: { unit } }: DraftService): boolean =>
    hasUnit(service, unit) || unitNames(service).some((name) => fits(unit, name));
  /** Several services may have the unit, on different nodes. */
  const describedBy = (found: DraftService): readonly Service[] =>
    topology.services.filter((service) => isOf(service, found));
  const describedNames = (name: string): readonly string[] =>
    draft.services
      .filter((one) => one.name === name)
      .flatMap((found) => describedBy(found).map((one) => one.name));

  const changesOf = (service: Service, found: DraftService): readonly string[] => {
    const all = draft.services.filter((one) => isOf(service, one));
    if (all[0] !== found) return [];
    const describedNeeds = dependenciesOf(topology, service.name).map((one) => one.service);
    const seenNeeds = [...new Set(all.flatMap((one) => [...one.needs.keys()]))].map(describedNames);
    const needs = seenNeeds.flat();
    return [
      ...inventory.nodes.flatMap((node): string[] => {
        if (!nodesRead.has(node.name) || !topologyOn(topology, node).services.includes(service)) return [];
        const isDescribed = node.services.includes(service.name);
        const own = all.flatMap((one) => one.ports.get(node.name) ?? []);
        if (!all.some((one) => one.ports.has(node.name)))
          return isDescribed ? [`gone: ${service.name} on ${node.name}`] : [];
        if (!isDescribed) return [`new: ${service.name} on ${node.name}`];
        const closed = portsOf(service)
          .map((port) => node.ports.get(port) ?? port)
          .filter((port) => own.length > 0 && !own.includes(port));
        return closed.map(
          (port) =>
            `moved: ${service.name} on ${node.name} no longer listens on port ${port}, but on ${own.join(', ')}`,
        );
      }),
      ...seenNeeds
        .filter((others) => others.length > 0 && !others.some((other) => describedNeeds.includes(other)))
        .map((others) => `new: ${service.name} connects to ${sentenceList(others, 'or')}`),
      ...service.needs
        .filter((other) =>
          topology.services.some(
            (one) => one.name === other && draft.services.some((each) => isOf(one, each)),
          ),
        )
        .filter((other) => !needs.includes(other))
        .map((other) => `gone: no connection from ${service.name} to ${other} was seen`),
    ];
  };
  const changes = draft.services.flatMap((found): readonly string[] => {
    if (stepByName(topology, found.unit.unit) !== undefined) return [];
    const services = describedBy(found);
    const added = `new: ${found.name} (${found.unit.unit}) on ${[...found.ports.keys()].join(', ')}`;
    return services.length === 0 ? [added] : services.flatMap((service) => changesOf(service, found));
  });
  const missing = topology.services.filter(
    (service) => !isSystemOrJob(service) && !draft.services.some((found) => isOf(service, found)),
  );
  return [...changes, ...missing.map(({ name, unit }) => `gone: ${name} (${unit}) runs on no node`)];
};
