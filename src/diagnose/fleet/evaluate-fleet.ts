/**
 * Evaluates a fleet, a cluster too large to poll over ssh, from Prometheus's answers. For each service and each group
 * of nodes, such as a rack, a tally counts the instances and how many of them are down, starting or unknown. The
 * verdicts and the headline's sentences follow from the tallies and the faults. Pure.
 */

import type { Verdict } from '../../model/cluster.ts';
import {
  FAULT_KINDS,
  type Fault,
  type FaultKind,
  type Fleet,
  type FleetInput,
  type FleetLabels,
  type FleetService,
  groupOf,
  type NodeFault,
  nodeCountOf,
  probedService,
  type Sample,
  type Tally,
} from '../../model/fleet.ts';
import { plural } from '../../model/text/phrases.ts';
import { byUnitName } from '../../model/topology/service-units.ts';
import type { Service, Topology } from '../../model/topology.ts';
import { worst } from '../health/rollup.ts';
import { fleetCauses } from './causes.ts';
import { nodeFaults, serviceFaults } from './faults.ts';

/** Combines the values of the samples within each group; by default, adds them. */
const aggregateByGroup = (
  samples: readonly Sample[],
  labels: FleetLabels,
  combine: (a: number, b: number) => number = (a, b) => a + b,
): ReadonlyMap<string, number> => {
  const values = new Map<string, number>();
  for (const sample of samples) {
    const group = groupOf(sample, labels);
    values.set(group, combine(values.get(group) ?? 0, sample.value));
  }
  return values;
};

const EMPTY_TALLY: Tally = { total: 0, down: 0, starting: 0, unknown: 0 };

const addTallies = (a: Tally, b: Tally): Tally => ({
  total: a.total + b.total,
  down: a.down + b.down,
  starting: a.starting + b.starting,
  unknown: a.unknown + b.unknown,
});

const verdictOf = ({ total, down, starting, unknown }: Tally): Verdict => {
  if (total === 0 || unknown === total) return 'unknown';
  if (down > 0) return down + unknown === total ? 'down' : 'degraded';
  if (starting > 0) return 'starting';
  return unknown > 0 ? 'unknown' : 'ok';
};

const UNIT_NOT_REPORTED: readonly FaultKind[] = ['unreported', 'no-node', 'no-data'];

/**
 * Counts a service's instances in one group. Of the group's `nodes`, `reporting` report its unit, `probed` have a probe
 * for it, and `dead` have no exporter that answers.
 */
const tallyOf = (
  faults: readonly Fault[],
  nodeCounts: Readonly<Record<'reporting' | 'probed' | 'nodes' | 'dead', number>>,
): Tally => {
  const unreportedCount = nodeCountOf(faults.filter(({ kind }) => UNIT_NOT_REPORTED.includes(kind)));
  // The queries look back one hour, so they miss the units of a node that has been dead for longer. A service that runs
  // on all other nodes most likely ran there, too.
  const runsEverywhere =
    nodeCounts.reporting > 0 && nodeCounts.reporting === nodeCounts.nodes - nodeCounts.dead;
  const unlistedDeadCount = Math.min(
    nodeCounts.dead - unreportedCount,
    nodeCounts.nodes - nodeCountOf(faults),
  );
  const longDeadCount = runsEverywhere ? Math.max(0, unlistedDeadCount) : 0;
  const count = (verdict: Verdict): number =>
    nodeCountOf(faults.filter(({ kind }) => FAULT_KINDS[kind].verdict === verdict));
  const sum = { down: count('down'), starting: count('starting'), unknown: count('unknown') + longDeadCount };
  const faulty = sum.down + sum.starting + sum.unknown;
  return {
    ...sum,
    total: Math.max(nodeCounts.reporting + unreportedCount + longDeadCount, nodeCounts.probed, faulty),
  };
};

const serviceOf = (
  service: Service,
  faults: readonly Fault[],
  { nodes, dead }: Readonly<Record<'nodes' | 'dead', ReadonlyMap<string, number>>>,
  { topology, results, labels }: FleetInput,
): FleetService => {
  const { name, title, unit } = service;
  const reporting = aggregateByGroup(
    results.units.filter((sample) => sample.labels.name === unit),
    labels,
  );
  // Several probes of a service may have ports of their own.
  const probed = aggregateByGroup(
    results.probes.filter((sample) => probedService(topology.services, sample.labels) === name),
    labels,
    Math.max,
  );
  const faultsByGroup = Map.groupBy(
    faults.filter((fault) => fault.service === name),
    ({ group }) => group,
  );
  const groups = new Set([...reporting.keys(), ...probed.keys(), ...faultsByGroup.keys()]);
  const tallies = new Map(
    [...groups].map((group) => {
      const nodeCounts = {
        reporting: reporting.get(group) ?? 0,
        probed: probed.get(group) ?? 0,
        nodes: nodes.get(group) ?? 0,
        dead: dead.get(group) ?? 0,
      };
      return [group, tallyOf(faultsByGroup.get(group) ?? [], nodeCounts)];
    }),
  );
  const sum = [...tallies.values()].reduce(addTallies, EMPTY_TALLY);
  return { name, title, ...sum, verdict: verdictOf(sum), byGroup: tallies };
};

/** How many nodes of each group have no exporter that answers. */
const deadByGroup = (faultyNodes: readonly NodeFault[]): ReadonlyMap<string, number> => {
  const dead = faultyNodes.filter(({ kind }) => kind === 'silent' || kind === 'exporter');
  return new Map(
    [...Map.groupBy(dead, ({ group }) => group)].map(([group, faults]) => [group, nodeCountOf(faults)]),
  );
};

const sentenceWithoutCause = (
  nodes: number,
  services: readonly FleetService[],
  topology: Topology,
): string => {
  if (nodes === 0) return 'Prometheus knows no node of this cluster.';
  if (services.length === 0)
    return `Prometheus knows no service of ${topology.title} on ${plural(nodes, 'node')}.`;
  if (services.some(({ verdict }) => verdict !== 'ok')) return 'Not all services are known to work.';
  return `All ${services.length} services on ${plural(nodes, 'node')} work.`;
};

/** "FlashDNS works on 9960 of 10000 nodes." for the first failing service; undefined if none fails. */
const userImpactText = (services: readonly FleetService[]): string | undefined => {
  const [service, ...otherServices] = services.filter(
    ({ verdict }) => verdict === 'down' || verdict === 'degraded',
  );
  if (service === undefined) return undefined;
  const workingCount = service.total - service.down - service.starting - service.unknown;
  const text =
    workingCount === 0
      ? `${service.title} works nowhere`
      : `${service.title} works on ${workingCount} of ${plural(service.total, 'node')}`;
  return otherServices.length === 0
    ? `${text}.`
    : `${text}; ${plural(otherServices.length, 'other service')} also lost instances.`;
};

/** Evaluates the fleet from one complete set of answers. Services that Prometheus sees on no node are left out. */
export const evaluateFleet = (input: FleetInput): Fleet => {
  const { topology, labels, results } = input;
  const faultyNodes = nodeFaults(input);
  const faults = serviceFaults(input, faultyNodes);
  const nodes = aggregateByGroup(results.nodes, labels);
  const sizes = { nodes, dead: deadByGroup(faultyNodes) };
  const services = topology.services
    .map((service) => serviceOf(service, faults, sizes, input))
    .filter(({ total }) => total > 0);
  const causes = fleetCauses(topology, faults, faultyNodes, { nodes, services });
  const nodeCount = [...nodes.values()].reduce((sum, count) => sum + count, 0);
  const [worstCause] = causes;
  const worstFirst = services.toSorted(
    (a, b) => Number(worstCause?.services.includes(b.name)) - Number(worstCause?.services.includes(a.name)),
  );
  return {
    nodes: nodeCount,
    groups: [...nodes.keys()].toSorted(byUnitName),
    services,
    faults: faults.toSorted((a, b) => byUnitName(a.group, b.group) || byUnitName(a.node ?? '', b.node ?? '')),
    nodeFaults: faultyNodes,
    causes,
    verdict: worst([
      ...services.map(({ verdict }) => verdict),
      ...(faultyNodes.length > 0 ? (['degraded'] as const) : []),
    ]),
    sentence: worstCause?.sentence ?? sentenceWithoutCause(nodeCount, services, topology),
    users: userImpactText(worstFirst),
  };
};
