/** Finds the nodes that do not answer Prometheus, and the services that are not known to work, and why. Pure. */

import type { NodeName } from '../../model/inventory.ts';
import type { ServiceName } from '../../model/topology.ts';
import { phaseOf, type UnitPhase } from '../../model/unit.ts';
import type { Fault, FaultKind, FleetInput, NodeFault, Place, Sample } from './model.ts';
import { countOf, placeOf, probedNode, probedService, VAGUE_FAULTS } from './model.ts';

/** What is wrong with nodes, whatever runs there. */
export const nodeFaults = (input: FleetInput): readonly NodeFault[] => {
  const { labels, answers } = input;
  const nodesIn = (probes: readonly Sample[]) => new Set(probes.map((sample) => probedNode(sample, labels)));
  const [failing, answering] = [nodesIn(answers.failedProbeList), nodesIn(answers.answeringProbeList)];
  /** The nodes of a group on which the same service fails its probe; only known while nodes are counted. */
  const failingIn = (group: string): number => {
    const places = answers.failedProbeList.map((sample) => placeOf(sample, input));
    return Math.max(0, ...places.filter((place) => place.group === group).map(({ count }) => count));
  };
  const silent = answers.silentNodeList.map((sample): NodeFault => {
    const place = placeOf(sample, input);
    // A dead exporter alone says nothing of its node.
    const isSilent =
      place.node === undefined
        ? answers.isCounted && failingIn(place.group) >= place.count
        : failing.has(place.node) && !answering.has(place.node);
    return { ...place, kind: isSilent ? 'silent' : 'exporter' };
  });
  const known = new Set(silent.map(({ node }) => node));
  const others = (samples: readonly Sample[], kind: NodeFault['kind']): readonly NodeFault[] =>
    samples
      .map((sample) => ({ ...placeOf(sample, input), kind }))
      .filter(({ node }) => node === undefined || !known.has(node));
  return [...silent, ...others(answers.lostNodeList, 'lost'), ...others(answers.staleNodeList, 'stale')];
};

const BY_PHASE: Readonly<Partial<Record<UnitPhase, FaultKind>>> = {
  failed: 'failed',
  inactive: 'stopped',
  starting: 'starting',
  stopping: 'stopping',
};

const kindOnNode = (fault: NodeFault['kind'] | undefined, otherwise: FaultKind): FaultKind => {
  if (fault === undefined) return otherwise;
  return fault === 'silent' ? 'no-node' : 'no-data';
};

/** The faults found so far. */
const createFaultList = () => {
  const found = new Map<string, Fault>();
  return {
    all: (): readonly Fault[] => [...found.values()],
    /** A node has one fault for each service; where nodes are only counted, each kind is counted. */
    add: (service: ServiceName, place: Place, kind: FaultKind | undefined): void => {
      if (kind === undefined || place.count === 0) return;
      const key = `${service} ${place.node ?? `${place.group} ${kind}`}`;
      const before = found.get(key);
      if (place.node === undefined) {
        found.set(key, { service, ...place, kind, count: place.count + (before?.count ?? 0) });
      } else if (before === undefined || (VAGUE_FAULTS.includes(before.kind) && kind === 'no-answer')) {
        found.set(key, { service, ...place, kind });
      }
    },
  };
};
type FaultList = ReturnType<typeof createFaultList>;

/** What systemd says of a unit that is not active. */
const stateReader = ({ labels, answers }: FleetInput): ((sample: Sample) => FaultKind | undefined) => {
  const keyOf = ({ labels: { name, ...rest } }: Sample): string => `${name} ${rest[labels.node]}`;
  const states = new Map(answers.states.map((sample) => [keyOf(sample), sample.labels.state]));
  return (sample) => {
    const node = sample.labels[labels.node];
    // While a unit reloads, none of its states holds.
    return node === undefined || !answers.asked.has(node)
      ? 'inactive'
      : BY_PHASE[phaseOf({ active: states.get(keyOf(sample)) })];
  };
};

/** Where nodes are only counted, the faulty nodes of a group explain as many of its missing units. */
const addMissing = (
  found: FaultList,
  service: ServiceName,
  place: Place,
  ofNodes: readonly NodeFault[],
): void => {
  const here = ofNodes.filter(({ group }) => group === place.group);
  const silent = Math.min(place.count, countOf(here.filter(({ kind }) => kind === 'silent')));
  const dark = Math.min(place.count - silent, countOf(here.filter(({ kind }) => kind !== 'silent')));
  found.add(service, { ...place, count: silent }, 'no-node');
  found.add(service, { ...place, count: dark }, 'no-data');
  found.add(service, { ...place, count: place.count - silent - dark }, 'unreported');
};

/** Where nodes are only counted, those with another fault of this service most likely fail its probe, too. */
const addFailing = (found: FaultList, service: ServiceName, place: Place, kind: FaultKind): void => {
  const same = found.all().filter((one) => one.service === service && one.group === place.group);
  found.add(service, { ...place, count: Math.max(0, place.count - countOf(same)) }, kind);
};

/** What systemd says of a unit comes before what a probe says of its service. */
export const serviceFaults = (input: FleetInput, ofNodes: readonly NodeFault[]): readonly Fault[] => {
  const { topology, labels, answers } = input;
  const found = createFaultList();
  const stateOf = stateReader(input);
  const onNode = new Map<NodeName | undefined, NodeFault['kind']>(
    ofNodes.flatMap(({ node, kind }) => (node === undefined ? [] : [[node, kind]])),
  );
  const ofUnits = (samples: readonly Sample[]) =>
    samples.flatMap((sample) => {
      const service = topology.services.find(({ unit }) => unit === sample.labels.name)?.name;
      return service === undefined ? [] : [{ service, sample, place: placeOf(sample, input) }];
    });
  for (const { service, place } of ofUnits(answers.staleUnitList)) found.add(service, place, 'stale');
  for (const { service, place, sample } of ofUnits(answers.inactiveUnitList)) {
    found.add(service, place, stateOf(sample));
  }
  for (const { service, place } of ofUnits(answers.lostUnitList)) {
    if (place.node === undefined) addMissing(found, service, place, ofNodes);
    else found.add(service, place, kindOnNode(onNode.get(place.node), 'unreported'));
  }
  const probes = [
    ...answers.failedProbeList.map((sample) => [sample, 'no-answer'] as const),
    ...answers.silentProbeList.map((sample) => [sample, 'unprobed'] as const),
  ];
  for (const [sample, own] of probes) {
    const service = probedService(topology.services, sample.labels);
    if (service === undefined) continue;
    const place = placeOf(sample, input);
    const node = probedNode(sample, labels);
    if (answers.isCounted || node === undefined) {
      addFailing(found, service, place, own);
      continue;
    }
    const fault = onNode.get(node);
    // A dead exporter does not explain why a service does not answer.
    const kind = kindOnNode(fault === 'exporter' ? undefined : fault, own);
    found.add(service, { group: place.group, node, count: 1 }, kind);
  }
  return found.all();
};
