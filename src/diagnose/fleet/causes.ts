/** Groups the faults of a large cluster by what explains them, and puts each explanation into a sentence. Pure. */

import { plural, sentenceList } from '../../model/text/durations.ts';
import { allNodes } from '../../model/text/name-lists.ts';
import { hardClosure } from '../../model/topology/graph.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';
import { asSentence } from '../impact/user-impact.ts';
import type { Fault, FaultKind, FleetCause, FleetService, NodeFault, Place } from './model.ts';
import { countOf, VAGUE_FAULTS } from './model.ts';

/** From this share of a group on, what its nodes have in common is the group: a rack, a switch, a release. */
const GROUP_SHARE = 0.5;
const GROUP_LEAST = 3;

type Conjugated = readonly [one: string, many: string];

export const FAULT_WORDS: Readonly<Record<FaultKind, Conjugated>> = {
  failed: ['failed', 'failed'],
  stopped: ['is stopped', 'are stopped'],
  starting: ['is starting', 'are starting'],
  stopping: ['is stopping', 'are stopping'],
  inactive: ['is not active', 'are not active'],
  'no-answer': ['does not answer', 'do not answer'],
  unprobed: ['has no probe result', 'have no probe result'],
  unreported: ['is not reported', 'are not reported'],
  stale: ['has no new data', 'have no new data'],
  'no-node': ['does not answer', 'do not answer'],
  'no-data': ['is unknown', 'are unknown'],
};

export const NODE_FAULT_WORDS: Readonly<Record<NodeFault['kind'], Conjugated>> = {
  silent: ['does not answer', 'do not answer'],
  exporter: ['has no exporter that answers', 'have no exporter that answers'],
  lost: ['is not scraped any more', 'are not scraped any more'],
  stale: ['has no new data', 'have no new data'],
};

/** "FlashDNS is stopped", "3 services are stopped". */
const services = (titles: readonly string[], kind: FaultKind): string => {
  const who = titles.length <= 3 ? sentenceList(titles) : `${titles.length} services`;
  return `${who} ${FAULT_WORDS[kind][titles.length === 1 ? 0 : 1]}`;
};

/** "node07", "all 40 nodes of r7", "12 of 40 nodes of r7", "57 nodes in 31 groups". `isFirst`: it begins a sentence. */
const placeText = (placed: readonly Place[], sizeOf: (group: string) => number, isFirst = false): string => {
  const nodes = placed.flatMap(({ node }) => node ?? []);
  const count = countOf(placed);
  if (nodes.length === count && count <= 3) return sentenceList(nodes);
  const groups = [...new Set(placed.map(({ group }) => group))];
  const [group = ''] = groups;
  const size = Math.max(
    count,
    groups.reduce((sum, one) => sum + sizeOf(one), 0),
  );
  const all = isFirst ? asSentence(allNodes(size)) : allNodes(size);
  const which = count === size ? all : `${count} of ${plural(size, 'node')}`;
  if (groups.length > 1) {
    return count === size
      ? `${which} of ${groups.length} groups`
      : `${plural(count, 'node')} in ${groups.length} groups`;
  }
  return group === '' ? which : `${which} of ${group}`;
};

/** More groups than these have something in common that is larger than a group. */
const GROUPS_ALONE = 2;

/** What has befallen a good part of a group is a matter of that group; the rest is together a matter of its own. */
const byPlace = <P extends Place>(
  placed: readonly P[],
  sizeOf: (group: string) => number,
): readonly (readonly P[])[] => {
  const groups = [...Map.groupBy(placed, ({ group }) => group)];
  const isShared = ([group, members]: (typeof groups)[number]): boolean =>
    countOf(members) >= Math.max(GROUP_LEAST, GROUP_SHARE * sizeOf(group));
  const shared = groups.filter(isShared).map(([, members]) => members);
  const rest = groups.filter((one) => !isShared(one)).flatMap(([, members]) => members);
  return [...(shared.length > GROUPS_ALONE ? [shared.flat()] : shared), ...(rest.length === 0 ? [] : [rest])];
};

/** What befell the node has a cause of its own. */
const EXPLAINED: readonly FaultKind[] = ['no-node', 'no-data', 'stale'];

/** Leaves out what a failed dependency on the same node explains. */
const withoutSymptoms = (faults: readonly Fault[], topology: Topology): readonly Fault[] => {
  const broken = new Set(
    faults.flatMap(({ service, node, kind }) =>
      node === undefined || EXPLAINED.includes(kind) ? [] : [`${service} ${node}`],
    ),
  );
  const needs = new Map(topology.services.map(({ name }) => [name, hardClosure(topology, name)]));
  return faults.filter(
    ({ service, node }) => !needs.get(service)?.some((other) => broken.has(`${other} ${node}`)),
  );
};

export const faultVerdict = (kind: FaultKind): FleetCause['verdict'] => {
  if (VAGUE_FAULTS.includes(kind)) return 'unknown';
  return kind === 'starting' ? kind : 'down';
};

const serviceCauses = (
  faults: readonly Fault[],
  topology: Topology,
  sizeOf: (service: ServiceName, group: string) => number,
): readonly FleetCause[] => {
  const own = withoutSymptoms(faults, topology).filter(({ kind }) => !EXPLAINED.includes(kind));
  const alike = [...Map.groupBy(own, ({ service, kind }) => `${service} ${kind}`).values()].flatMap((same) =>
    byPlace(same, (group) => sizeOf(same[0]?.service ?? '', group)),
  );
  // Services that have the same fault on the same nodes share its cause.
  const shared = Map.groupBy(alike, (same) =>
    [same[0]?.kind, ...same.map(({ group, node = '' }) => `${group} ${node}`).toSorted()].join(),
  );
  return [...shared.values()].flatMap((together): FleetCause | [] => {
    const [first = []] = together;
    const [fault] = first;
    if (fault === undefined) return [];
    const names = together.flatMap((same) => same[0]?.service ?? []);
    const titles = topology.services.flatMap(({ name, title }) => (names.includes(name) ? [title] : []));
    const place = placeText(first, (group) => sizeOf(fault.service, group));
    const sentence = `${services(titles, fault.kind)} on ${place}.`;
    return { sentence, verdict: faultVerdict(fault.kind), count: countOf(first), services: names };
  });
};

const nodeCauses = (faults: readonly NodeFault[], sizeOf: (group: string) => number): readonly FleetCause[] =>
  [...Map.groupBy(faults, ({ kind }) => kind)].flatMap(([kind, same]) =>
    byPlace(same, sizeOf).map((placed): FleetCause => {
      const count = countOf(placed);
      return {
        sentence: `${placeText(placed, sizeOf, true)} ${NODE_FAULT_WORDS[kind][count === 1 ? 0 : 1]}.`,
        verdict: kind === 'silent' ? 'down' : 'unknown',
        count,
        services: [],
      };
    }),
  );

const RANK = { down: 0, starting: 1, unknown: 2 } as const;

/** The worst first, and of those the one on most nodes. */
export const fleetCauses = (
  topology: Topology,
  faults: readonly Fault[],
  nodeFaults: readonly NodeFault[],
  sizes: { readonly nodes: ReadonlyMap<string, number>; readonly services: readonly FleetService[] },
): readonly FleetCause[] => {
  const sizeOf = (service: ServiceName, group: string): number =>
    sizes.services.find(({ name }) => name === service)?.byGroup.get(group)?.total ?? 0;
  return [
    ...nodeCauses(nodeFaults, (group) => sizes.nodes.get(group) ?? 0),
    ...serviceCauses(faults, topology, sizeOf),
  ].toSorted((one, other) => RANK[one.verdict] - RANK[other.verdict] || other.count - one.count);
};
