/**
 * Groups the faults of a fleet (a large cluster that is evaluated from Prometheus) into causes, each with one sentence
 * for the headline. Faults of one kind form a cause per node group, such as a rack, if they affect much of that group;
 * the scattered rest forms one more. Faults that a failed dependency or node explains are left out. Pure.
 */

import { groupsOf } from '../../model/collections.ts';
import type {
  Fault,
  FaultKind,
  FaultLocation,
  FleetCause,
  FleetService,
  NodeFault,
} from '../../model/fleet.ts';
import { FAULT_KINDS, NODE_FAULT_KINDS, nodeCountOf } from '../../model/fleet.ts';
import { allNodesPhrase } from '../../model/text/name-lists.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';
import { asSentence } from '../impact/user-impact.ts';
import { explainedFaults } from './findings.ts';

/** A fault on this share of a group's nodes, and on at least GROUP_MIN_NODES, is attributed to the group. */
const GROUP_SHARE = 0.5;
const GROUP_MIN_NODES = 3;

/** "FlashDNS is stopped", "3 services are stopped". */
const servicesText = (titles: readonly string[], kind: FaultKind): string => {
  const subject = titles.length <= 3 ? sentenceList(titles) : `${titles.length} services`;
  return `${subject} ${FAULT_KINDS[kind][titles.length === 1 ? 'one' : 'many']}`;
};

/** "node07", "12 of 40 nodes of r7", "57 nodes in 31 groups". `startsSentence` capitalises the text. */
const placeText = (
  places: readonly FaultLocation[],
  sizeOf: (group: string) => number,
  { startsSentence = false } = {},
): string => {
  const nodes = places.flatMap(({ node }) => node ?? []);
  const count = nodeCountOf(places);
  if (nodes.length === count && count <= 3) return sentenceList(nodes);
  const groups = [...new Set(places.map(({ group }) => group))];
  const [group = ''] = groups;
  const nodesInGroups = groups.reduce((sum, name) => sum + sizeOf(name), 0);
  const size = Math.max(count, nodesInGroups);
  const allNodesText = startsSentence ? asSentence(allNodesPhrase(size)) : allNodesPhrase(size);
  const nodesText = count === size ? allNodesText : `${count} of ${plural(size, 'node')}`;
  if (groups.length > 1) {
    return count === size
      ? `${nodesText} of ${groups.length} groups`
      : `${plural(count, 'node')} in ${groups.length} groups`;
  }
  // Without a group label, all nodes are in one group with an empty name.
  return group === '' ? nodesText : `${nodesText} of ${group}`;
};

/** If more groups than this have the same fault, its cause is larger than a group, and they are reported together. */
const MAX_SEPARATE_GROUPS = 2;

/** Partitions faults of one kind: one part for each widely affected group, and one for all others. */
const partitionByGroup = <P extends FaultLocation>(
  places: readonly P[],
  sizeOf: (group: string) => number,
): readonly (readonly P[])[] => {
  const groups = [...Map.groupBy(places, ({ group }) => group)];
  const isWidelyAffected = ([group, members]: (typeof groups)[number]): boolean =>
    nodeCountOf(members) >= Math.max(GROUP_MIN_NODES, GROUP_SHARE * sizeOf(group));
  const widespreadFaults = groups.filter(isWidelyAffected).map(([, members]) => members);
  const scatteredFaults = groups
    .filter((entry) => !isWidelyAffected(entry))
    .flatMap(([, members]) => members);
  return [
    ...(widespreadFaults.length > MAX_SEPARATE_GROUPS ? [widespreadFaults.flat()] : widespreadFaults),
    ...(scatteredFaults.length === 0 ? [] : [scatteredFaults]),
  ];
};

/** These faults of a service follow from a fault of its node, which is a cause of its own. */
const NODE_LEVEL_KINDS: readonly FaultKind[] = ['no-node', 'no-data', 'stale'];

const serviceCauses = (
  faults: readonly Fault[],
  topology: Topology,
  sizeOf: (service: ServiceName, group: string) => number,
): readonly FleetCause[] => {
  const rootFaults = faults.filter(({ kind }) => !NODE_LEVEL_KINDS.includes(kind));
  const faultSets = groupsOf(rootFaults, ({ service, kind }) => `${service} ${kind}`).flatMap((faultSet) =>
    partitionByGroup(faultSet, (group) => sizeOf(faultSet[0].service, group)),
  );
  // Services that have the same fault on the same nodes share its cause.
  const setsByCause = groupsOf(faultSets, (faultSet) =>
    [faultSet[0]?.kind, ...faultSet.map(({ group, node = '' }) => `${group} ${node}`).toSorted()].join(),
  );
  return setsByCause.flatMap((setsOfCause): FleetCause | [] => {
    const [firstSet] = setsOfCause;
    const [fault] = firstSet;
    if (fault === undefined) return [];
    const names = setsOfCause.flatMap((faultSet) => faultSet[0]?.service ?? []);
    const titles = topology.services.flatMap(({ name, title }) => (names.includes(name) ? [title] : []));
    const place = placeText(firstSet, (group) => sizeOf(fault.service, group));
    const sentence = `${servicesText(titles, fault.kind)} on ${place}.`;
    return {
      sentence,
      verdict: FAULT_KINDS[fault.kind].verdict,
      count: nodeCountOf(firstSet),
      services: names,
    };
  });
};

const nodeCauses = (faults: readonly NodeFault[], sizeOf: (group: string) => number): readonly FleetCause[] =>
  [...Map.groupBy(faults, ({ kind }) => kind)].flatMap(([kind, faultsOfKind]) =>
    partitionByGroup(faultsOfKind, sizeOf).map((places): FleetCause => {
      const count = nodeCountOf(places);
      return {
        sentence: `${placeText(places, sizeOf, { startsSentence: true })} ${NODE_FAULT_KINDS[kind][count === 1 ? 'one' : 'many']}.`,
        verdict: NODE_FAULT_KINDS[kind].verdict,
        count,
        services: [],
      };
    }),
  );

const SEVERITY_RANK = { down: 0, starting: 1, unknown: 2 } as const;

/** The causes, ordered by severity and then by the number of affected nodes. `sizes` gives the size of each group. */
export const fleetCauses = (
  topology: Topology,
  faults: readonly Fault[],
  nodeFaults: readonly NodeFault[],
  sizes: { readonly nodes: ReadonlyMap<string, number>; readonly services: readonly FleetService[] },
): readonly FleetCause[] => {
  const sizeOf = (service: ServiceName, group: string): number =>
    sizes.services.find(({ name }) => name === service)?.byGroup.get(group)?.total ?? 0;
  const symptoms = explainedFaults(topology, faults, sizes.services);
  return [
    ...nodeCauses(nodeFaults, (group) => sizes.nodes.get(group) ?? 0),
    ...serviceCauses(
      faults.filter((fault) => !symptoms.has(fault)),
      topology,
      sizeOf,
    ),
  ].toSorted((a, b) => SEVERITY_RANK[a.verdict] - SEVERITY_RANK[b.verdict] || b.count - a.count);
};
