/** Finds facts that contradict each other. They are shown as such, and are not failures by themselves. */

import type { Contradiction } from '../../model/cause.ts';
import type { ClusterFacts, InstanceState } from '../../model/cluster.ts';
import { type Inventory, instanceId, type NodeName } from '../../model/inventory.ts';
import { membersOf } from '../../model/lookup.ts';
import { plural, sentenceList } from '../../model/text/durations.ts';
import { dependenciesOf } from '../../model/topology/graph.ts';
import type { Service, ServiceName, Topology } from '../../model/topology.ts';
import { isFailing, isUp } from '../../model/unit.ts';
import { nodeTimeAt } from '../facts/node-clock.ts';
import { contradiction as unitContradiction } from '../health/unit-verdict.ts';
import { reasonText } from '../reasons/text.ts';
import { identityContradictions, mayBeAnother } from './identity.ts';
import { isOverdue, type Judged } from './judgement.ts';

export type ContradictionInput = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly facts: ClusterFacts;
  readonly state: Judged;
};

/** When one of its checks last passed, by our clock; -Infinity if none ever did. */
const lastHealthyMs = ({ checks }: InstanceState, { facts }: ContradictionInput): number =>
  Math.max(...checks.map(({ id }) => facts.checks.get(id)?.lastOk?.atMs ?? Number.NEGATIVE_INFINITY));

/** Shared, because almost no instance has a contradiction. */
const NONE: readonly Contradiction[] = [];

/** A service, and its instances that are down. */
type DownOn = { readonly name: ServiceName; readonly byNode: ReadonlyMap<NodeName, InstanceState> };

/** The services that this one requires and that are down on some node. */
const parentsDown = ({ topology, state }: ContradictionInput, service: ServiceName): readonly DownOn[] =>
  dependenciesOf(topology, service).flatMap(({ service: name, by }): DownOn[] => {
    if (by !== 'requires' || state.services.get(name)?.verdict === 'ok') return [];
    const down = membersOf(state, name).filter(({ verdict }) => verdict === 'down');
    return down.length === 0 ? [] : [{ name, byNode: new Map(down.map((one) => [one.node, one])) }];
  });

const withoutParent = (
  instance: InstanceState,
  parents: readonly DownOn[],
  input: ContradictionInput,
): readonly Contradiction[] => {
  if (instance.verdict !== 'ok' || parents.length === 0) return NONE;
  return parents.flatMap(({ name, byNode }): Contradiction[] => {
    const other = byNode.get(instance.node);
    if (other === undefined) return [];
    // If the instance was last seen healthy before the other went down, it merely was not polled since.
    if (lastHealthyMs(instance, input) <= other.sinceMs) return [];
    return [
      {
        id: `child-without-parent:${instance.id}:${name}`,
        kind: 'child-without-parent',
        words: `${instance.id} is healthy, but requires ${name}, which is down`,
        instances: [instance.id, other.id],
      },
    ];
  });
};

/** Not down, and its unit is loaded and active if it is known: nothing can contradict. */
const isPlain = ({ unit, verdict }: InstanceState): boolean =>
  verdict !== 'down' && (unit === undefined || (isUp(unit) && unit.load === 'loaded'));

/** systemd and the endpoint contradict each other. */
const withUnit = (instance: InstanceState, input: ContradictionInput): readonly Contradiction[] => {
  const { id, unit, verdict, reason, checks } = instance;
  if (unit === undefined) return NONE;
  if (isPlain(instance)) return NONE;
  // An answer from before the unit went down is no contradiction.
  const clock = input.facts.clocks.get(instance.node) ?? [];
  const answeredMs = nodeTimeAt(clock, lastHealthyMs(instance, input));
  const isSince = answeredMs === undefined || answeredMs > (unit.stateChangeMs ?? unit.inactiveEnterMs ?? 0);
  const isAnswering = isSince && checks.some((check) => check.verdict === 'ok');
  const yet = isAnswering ? unitContradiction(unit) : undefined;
  if (yet !== undefined) {
    return [
      {
        id: `answers-but-stopped:${id}`,
        kind: 'answers-but-stopped',
        words: `${id} ${reasonText(yet)}`,
        instances: [id],
      },
    ];
  }
  // If this is true for everything on the node, it is one cause (see `network-path.ts`) and not a contradiction.
  if (verdict !== 'down' || !isUp(unit) || isFailing(unit) || isOverdue(input.state, instance)) return [];
  const words = `systemd reports ${id} as active, but its health check fails: ${reasonText(reason)}`;
  return [{ id: `active-but-silent:${id}`, kind: 'active-but-silent', words, instances: [id] }];
};

const ofGroup = (service: Service, state: Judged): Contradiction[] =>
  (state.services.get(service.name)?.quorum?.faults ?? []).flatMap((fault): Contradiction[] => {
    if (fault.kind === 'two-leaders') {
      const words = `${service.title} has ${plural(fault.nodes.length, 'leader')}: ${sentenceList(fault.nodes)}`;
      const instances = fault.nodes.map((node) => instanceId(service.name, node));
      return [{ id: `two-leaders:${service.name}`, kind: 'two-leaders', words, instances }];
    }
    if (fault.kind !== 'size-disagreement') return [];
    const reports = [...fault.sizes].map(([node, size]) => `${node} says ${size}`);
    const words = `members of ${service.title} report different cluster sizes: ${sentenceList(reports.slice(0, 5))}`;
    const instances = [...fault.sizes.keys()].map((node) => instanceId(service.name, node));
    return [{ id: `sizes:${service.name}`, kind: 'sizes', words, instances }];
  });

/** All contradictions in the topology's order; endpoints that answer with the certificate of another host come last. */
export const findContradictions = (input: ContradictionInput): readonly Contradiction[] => {
  const doubtful: InstanceState[] = [];
  const found = input.topology.services.flatMap((service) => {
    const parents = parentsDown(input, service.name);
    const found = [...ofGroup(service, input.state)];
    for (const instance of membersOf(input.state, service.name)) {
      if (mayBeAnother(instance)) doubtful.push(instance);
      if (parents.length === 0 && isPlain(instance)) continue;
      for (const one of withoutParent(instance, parents, input)) found.push(one);
      for (const one of withUnit(instance, input)) found.push(one);
    }
    return found;
  });
  return doubtful.length === 0 ? found : [...found, ...identityContradictions(doubtful, input)];
};
