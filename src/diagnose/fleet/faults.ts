/**
 * Turns Prometheus's answers about a fleet (a cluster too large to poll over ssh) into faults of nodes and of services.
 * Unit states come from node_exporter, and probe results from a blackbox exporter. A fault's `FaultLocation` is one
 * named node or, if there are too many to list (`isCounted`), a number of nodes in a group such as a rack. Pure.
 *
 * A node is `silent` if neither its exporter nor its probes answer; its services are then down (`no-node`). Its other
 * faults are a dead `exporter`, `lost` (no longer scraped) and `stale`; its missing units are then unknown (`no-data`).
 * A service's faults are added in order of precedence: stale units, inactive units, missing units, and then probes
 * that fail (`no-answer`) or have no result (`unprobed`).
 */

import type { Fault, FaultKind, FaultLocation, FleetInput, NodeFault, Sample } from '../../model/fleet.ts';
import { FAULT_KINDS, nodeCountOf, placeOf, probedNode, probedService } from '../../model/fleet.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { ServiceName } from '../../model/topology.ts';
import { phaseOf, type UnitPhase } from '../../model/unit-state.ts';

/** The faults of whole nodes, regardless of their services. */
export const nodeFaults = (input: FleetInput): readonly NodeFault[] => {
  const { labels, results } = input;
  const nodesIn = (probes: readonly Sample[]) => new Set(probes.map((sample) => probedNode(sample, labels)));
  const failingNodes = nodesIn(results.failedProbeList);
  const respondingNodes = nodesIn(results.passingProbeList);
  /** The nodes of a group on which the same service fails its probe; only known while nodes are counted. */
  const failingCountIn = (group: string): number => {
    const places = results.failedProbeList.map((sample) => placeOf(sample, input));
    return Math.max(0, ...places.filter((place) => place.group === group).map(({ count }) => count));
  };
  const exporterFaults = results.silentNodeList.map((sample): NodeFault => {
    const place = placeOf(sample, input);
    // A dead exporter alone does not prove that its node is down. The node's probes must fail, too.
    const isSilent =
      place.node === undefined
        ? results.isCounted && failingCountIn(place.group) >= place.count
        : failingNodes.has(place.node) && !respondingNodes.has(place.node);
    return { ...place, kind: isSilent ? 'silent' : 'exporter' };
  });
  const reportedNodes = new Set(exporterFaults.map(({ node }) => node));
  const furtherFaults = (samples: readonly Sample[], kind: NodeFault['kind']): readonly NodeFault[] =>
    samples
      .map((sample) => ({ ...placeOf(sample, input), kind }))
      .filter(({ node }) => node === undefined || !reportedNodes.has(node));
  return [
    ...exporterFaults,
    ...furtherFaults(results.lostNodeList, 'lost'),
    ...furtherFaults(results.staleNodeList, 'stale'),
  ];
};

const FAULT_BY_PHASE: Readonly<Partial<Record<UnitPhase, FaultKind>>> = {
  failed: 'failed',
  inactive: 'stopped',
  starting: 'starting',
  stopping: 'stopping',
};

/** The kind of a service's fault if its node has the given fault; `otherwise` if the node has none. */
const kindOnNode = (fault: NodeFault['kind'] | undefined, otherwise: FaultKind): FaultKind => {
  if (fault === undefined) return otherwise;
  return fault === 'silent' ? 'no-node' : 'no-data';
};

/** A failing probe replaces an unknown state. */
const replaces = (kind: FaultKind, existing: Fault): boolean =>
  kind === 'no-answer' && FAULT_KINDS[existing.kind].verdict === 'unknown';

/** Collects faults. The first one per service and node wins, unless a later one `replaces` it. */
const createFaultList = () => {
  const faultsByKey = new Map<string, Fault>();
  return {
    all: (): readonly Fault[] => [...faultsByKey.values()].filter(({ count }) => count > 0),
    /** Counted faults of the same service, group and kind are added up. A negative count subtracts. */
    add: (service: ServiceName, place: FaultLocation, kind: FaultKind | undefined): void => {
      if (kind === undefined || place.count === 0) return;
      const key = `${service} ${place.node ?? `${place.group} ${kind}`}`;
      const existing = faultsByKey.get(key);
      if (place.node === undefined) {
        faultsByKey.set(key, { service, ...place, kind, count: place.count + (existing?.count ?? 0) });
      } else if (existing === undefined || replaces(kind, existing)) {
        faultsByKey.set(key, { service, ...place, kind });
      }
    },
  };
};
type FaultList = ReturnType<typeof createFaultList>;

/** Returns a function that gives the fault of a unit that is not active: `inactive` if its state was not queried. */
const stateReader = ({ labels, results }: FleetInput): ((sample: Sample) => FaultKind | undefined) => {
  const keyOf = ({ labels: { name, ...otherLabels } }: Sample): string =>
    `${name} ${otherLabels[labels.node]}`;
  const states = new Map(results.states.map((sample) => [keyOf(sample), sample.labels.state]));
  return (sample) => {
    const node = sample.labels[labels.node];
    // A reloading unit has no sample in `states`, and so has no fault.
    return node === undefined || !results.queriedNodes.has(node)
      ? 'inactive'
      : FAULT_BY_PHASE[phaseOf({ active: states.get(keyOf(sample)) })];
  };
};

/** Adds a counted group's missing units. Each faulty node of the group is assumed to explain one of them. */
const addMissingUnits = (
  faultList: FaultList,
  service: ServiceName,
  place: FaultLocation,
  faultyNodes: readonly NodeFault[],
): void => {
  const inGroup = faultyNodes.filter(({ group }) => group === place.group);
  const silentCount = Math.min(place.count, nodeCountOf(inGroup.filter(({ kind }) => kind === 'silent')));
  const noDataCount = Math.min(
    place.count - silentCount,
    nodeCountOf(inGroup.filter(({ kind }) => kind !== 'silent')),
  );
  faultList.add(service, { ...place, count: silentCount }, 'no-node');
  faultList.add(service, { ...place, count: noDataCount }, 'no-data');
  faultList.add(service, { ...place, count: place.count - silentCount - noDataCount }, 'unreported');
};

/** Adds a counted group's probe faults, less the nodes that keep another fault of this service. */
const addProbeFaults = (
  faultList: FaultList,
  service: ServiceName,
  place: FaultLocation,
  kind: FaultKind,
): void => {
  const existingFaults = faultList
    .all()
    .filter((fault) => fault.service === service && fault.group === place.group);
  const { replaceable = [], kept = [] } = Object.groupBy(existingFaults, (fault) =>
    fault.node === undefined && replaces(kind, fault) ? 'replaceable' : 'kept',
  );
  const count = Math.max(0, place.count - nodeCountOf(kept));
  faultList.add(service, { ...place, count }, kind);
  let remainingCount = count;
  for (const fault of replaceable) {
    const replacedCount = Math.min(remainingCount, fault.count);
    faultList.add(service, { group: fault.group, count: -replacedCount }, fault.kind);
    remainingCount -= replacedCount;
  }
};

/** The faults of all services. A unit's state takes precedence over the result of its probe. */
export const serviceFaults = (input: FleetInput, faultyNodes: readonly NodeFault[]): readonly Fault[] => {
  const { topology, labels, results } = input;
  const faultList = createFaultList();
  const stateOf = stateReader(input);
  const faultByNode = new Map<NodeName | undefined, NodeFault['kind']>(
    faultyNodes.flatMap(({ node, kind }) => (node === undefined ? [] : [[node, kind]])),
  );
  const withServices = (samples: readonly Sample[]) =>
    samples.flatMap((sample) => {
      const service = topology.services.find(({ unit }) => unit === sample.labels.name)?.name;
      return service === undefined ? [] : [{ service, sample, place: placeOf(sample, input) }];
    });
  for (const { service, place } of withServices(results.staleUnitList))
    faultList.add(service, place, 'stale');
  for (const { service, place, sample } of withServices(results.inactiveUnitList)) {
    faultList.add(service, place, stateOf(sample));
  }
  for (const { service, place } of withServices(results.lostUnitList)) {
    if (place.node === undefined) addMissingUnits(faultList, service, place, faultyNodes);
    else faultList.add(service, place, kindOnNode(faultByNode.get(place.node), 'unreported'));
  }
  const probes = [
    ...results.failedProbeList.map((sample) => [sample, 'no-answer'] as const),
    ...results.silentProbeList.map((sample) => [sample, 'unprobed'] as const),
  ];
  for (const [sample, probeFault] of probes) {
    const service = probedService(topology.services, sample.labels);
    if (service === undefined) continue;
    const place = placeOf(sample, input);
    const node = probedNode(sample, labels);
    if (results.isCounted || node === undefined) {
      addProbeFaults(faultList, service, place, probeFault);
      continue;
    }
    const fault = faultByNode.get(node);
    // A dead exporter does not explain why a service does not answer.
    const kind = kindOnNode(fault === 'exporter' ? undefined : fault, probeFault);
    faultList.add(service, { group: place.group, node, count: 1 }, kind);
  }
  return faultList.all();
};
