/** Forecasts a stop: the units that systemd stops on each node, and the state of the cluster meanwhile. Pure. */

import type { Cluster } from '../../model/cluster.ts';
import type { ClusterNode } from '../../model/inventory.ts';
import { isOutOfReach } from '../../model/lookup.ts';
import { serviceByName, watchedUnits } from '../../model/topology/graph.ts';
import { unitNames, unitsThere } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { cascadeOn } from './cascade.ts';
import { whileOut } from './consequences.ts';
import type { Stop, WhatIf } from './model.ts';
import { sentenceOf, weightOf } from './sentence.ts';

/** The affected nodes, each with the units to stop there. */
const targetsOf = (
  { topology, inventory, facts }: Cluster,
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
export const whatIf = (cluster: Cluster, stop: Stop): WhatIf => {
  const cascades = targetsOf(cluster, stop).flatMap(([node, units]) =>
    isOutOfReach(cluster, node.name) ? [] : (cascadeOn(cluster, node, units) ?? []),
  );
  const out = new Map(cascades.map(({ node, stops }) => [node, stops.map(({ unit }) => unit)]));
  const found = { stop, cascades, ...whileOut(cluster, out) };
  const weight = weightOf(found);
  return { ...found, weight, sentence: sentenceOf(cluster, found, weight) };
};
