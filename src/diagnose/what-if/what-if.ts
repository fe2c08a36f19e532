/** Forecasts a stop: the units that systemd stops on each node, and the state of the cluster meanwhile. Pure. */

import type { ClusterNode } from '../../model/inventory.ts';
import { serviceByName, watchedUnits } from '../../model/topology/graph.ts';
import { unitNames, unitsThere } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { cascadeOn } from './cascade.ts';
import { isUnreachable, whileOut } from './consequences.ts';
import type { Stop, WhatIf, WhatIfInput } from './model.ts';
import { sentenceOf, weightOf } from './sentence.ts';

/** The affected nodes, each with the units to stop there. */
const targetsOf = (
  { topology, inventory, facts }: WhatIfInput,
  stop: Stop,
): readonly (readonly [ClusterNode, readonly UnitName[]])[] => {
  if (stop.kind === 'node') {
    return inventory.nodes
      .filter((node) => node.name === stop.node)
      .map((node) => [node, watchedUnits(topology, node, facts.units.get(node.name))]);
  }
  const service = serviceByName(topology, stop.service);
  if (service === undefined) return [];
  return inventory.nodes
    .filter((node) => node.services.includes(stop.service))
    .filter((node) => stop.kind === 'service' || node.name === stop.node)
    .map((node) => [node, unitsThere(unitNames(service), facts.units.get(node.name))]);
};

/** The forecast from the current facts; no node is asked. */
export const whatIf = (input: WhatIfInput, stop: Stop): WhatIf => {
  const cascades = targetsOf(input, stop).flatMap(([node, units]) =>
    isUnreachable(input.cluster, node.name) ? [] : (cascadeOn(input, node, units) ?? []),
  );
  const out = new Map(cascades.map(({ node, stops }) => [node, stops.map(({ unit }) => unit)]));
  const found = { stop, cascades, ...whileOut(input, out) };
  const weight = weightOf(found);
  return { ...found, weight, sentence: sentenceOf(input, found, weight) };
};
