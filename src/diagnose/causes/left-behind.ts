/**
 * The cause where units stay down on a node because a unit that they require went down and came back alone. They are one
 * cause, and its repair is the bring-up of the node.
 */

import { instanceSubject, stepSubject } from '../../model/cause.ts';
import type { InstanceState, JudgedCluster, NodeState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt } from '../../model/lookup.ts';
import { plural } from '../../model/text/durations.ts';
import { onNodes } from '../../model/text/name-lists.ts';
import type { Service, ServiceName, Step, UnitName } from '../../model/topology.ts';
import { isIdle } from '../../model/unit.ts';
import { type CauseRule, oncePerCluster, RANK, ruleRoot } from './parts/rule.ts';
import { noImpactText, placedService, remainingServiceText, withoutSuffix } from './parts/sentences.ts';
import { earliestSince, pollBefore } from './parts/timing.ts';

/** Everything that was left behind on one node. */
type LeftOnNode = {
  readonly node: NodeName;
  /** `instances` and `steps` are in the topology's order. */
  readonly instances: readonly InstanceState[];
  readonly steps: readonly Step[];
  readonly after: readonly UnitName[];
  readonly sinceMs: number;
  /** Services that are down because of this; if there are none, the services that the steps are for. */
  readonly about: readonly ServiceName[];
  /** No service is down or lacks a member because of this. */
  readonly harmless: boolean;
};

type NodeInstances = readonly (readonly [Service, InstanceState])[];

const ROOT = ruleRoot('left');

/** The instance is down because one of `units` is: not at fault itself, but nothing will start it either. */
const isStoppedWith = (
  instance: InstanceState,
  units: ReadonlySet<UnitName>,
  here: NodeInstances,
): boolean => {
  const { blockedBy, unit } = instance;
  const blocker = here.find(([service]) => service.name === blockedBy?.service)?.[0];
  return unit !== undefined && isIdle(unit) && blocker !== undefined && units.has(blocker.unit);
};

const leftOn = ({ name: node, steps }: NodeState, cluster: JudgedCluster): LeftOnNode => {
  const { topology } = cluster;
  const here: NodeInstances = topology.services.flatMap((service) => {
    const instance = instanceAt(cluster, { service: service.name, node });
    return instance === undefined ? [] : [[service, instance] as const];
  });
  const leftSteps = steps.filter((step) => step.state === 'left-behind');
  const down = here.filter(([, { left }]) => left !== undefined);

  const units = new Set([...leftSteps.map((step) => step.unit), ...down.map(([service]) => service.unit)]);
  let size: number;
  do {
    size = units.size;
    for (const [{ unit }, instance] of here) if (isStoppedWith(instance, units, here)) units.add(unit);
    for (const step of steps) if (step.by !== undefined && units.has(step.by)) units.add(step.unit);
  } while (units.size > size);

  return {
    node,
    instances: here.flatMap(([{ unit }, instance]) => (units.has(unit) ? [instance] : [])),
    steps: topology.firstBoot.steps.filter(({ unit }) => units.has(unit)),
    after: [...down.flatMap(([, { left }]) => left?.after ?? []), ...leftSteps.flatMap(({ by }) => by ?? [])],
    sinceMs: earliestSince([...down.map(([, instance]) => instance), ...leftSteps]),
    about:
      down.length > 0 ? down.map(([{ name }]) => name) : leftSteps.flatMap(({ service }) => service ?? []),
    harmless: here.every(([, { left, unmet }]) => left === undefined && (!unmet || !units.has(unmet))),
  };
};

/** What was left behind, for each reachable node where something was. */
const leftByNode = oncePerCluster((cluster): ReadonlyMap<NodeName, LeftOnNode> => {
  const concerned = new Set<NodeName>();
  for (const { left, node } of cluster.instances.values()) if (left !== undefined) concerned.add(node);
  const found = new Map<NodeName, LeftOnNode>();
  for (const node of cluster.nodes.values()) {
    const hasLeft = concerned.has(node.name) || node.steps.some((step) => step.state === 'left-behind');
    if (hasLeft && node.reachable) found.set(node.name, leftOn(node, cluster));
  }
  return found;
});

/** The names of the services and of the steps, each once. */
const namesIn = (all: readonly LeftOnNode[]): { services: readonly string[]; steps: readonly string[] } => ({
  services: [...new Set(all.flatMap(({ instances }) => instances.map(({ service }) => service)))],
  steps: [...new Set(all.flatMap(({ steps }) => steps.map(({ name }) => name)))],
});

export const leftBehind: CauseRule = {
  kind: 'left-behind',
  hasUnitsDown: true,
  needsOnlyStart: true,
  aftermath: 'stopped with another service, and not started again',

  claims: {
    instance: (instance, cluster) =>
      leftByNode(cluster).get(instance.node)?.instances.includes(instance) ? ROOT : undefined,
    step: ({ state }) => (state === 'left-behind' ? ROOT : undefined),
  },

  find: (cluster) => {
    const all = [...leftByNode(cluster).values()];
    if (all.length === 0) return [];
    const instances = all.flatMap((left) => left.instances);
    const { services, steps } = namesIn(all);
    const [first = '', ...others] = [...services, ...steps];
    return [
      {
        subjects: [
          ...instances.map(instanceSubject),
          ...all.flatMap((left) => left.steps.map((step) => stepSubject(step, left.node))),
        ],
        instances,
        nodes: new Map(all.map(({ node, sinceMs }) => [node, pollBefore(sinceMs, cluster.options)])),
        what: others.length === 0 ? first : `${first} and ${plural(others.length, 'other unit')}`,
        reason: { kind: 'left-behind', of: 'service' },
        sinceMs: earliestSince(all),
        roots: [ROOT],
      },
    ];
  },

  headline: ({ nodes, subjects }, cluster) => {
    const all = [...leftByNode(cluster).values()];
    const { services, steps } = namesIn(all);
    const harmless = all.every((left) => left.harmless);
    const about = all.flatMap((left) => left.about);
    const [service] = cluster.topology.services.flatMap(({ name }) =>
      about.includes(name) ? (placedService(cluster, name) ?? []) : [],
    );
    // "flaredb, iam, 3 steps"
    const list = [...services, ...(steps.length > 1 ? [plural(steps.length, 'step')] : steps)].join(', ');
    const where = onNodes(nodes, cluster.nodes.size);
    const who =
      subjects.length === 1 ? `${list} on ${where} was` : `${subjects.length} units on ${where} were`;
    const [after, ...others] = new Set(all.flatMap((left) => left.after));
    const then = after === undefined || others.length > 0 ? '' : ` after ${withoutSuffix(after)} restarted`;
    return {
      rank: harmless ? RANK.warning : RANK.partlyDown,
      sentence: [
        ...(subjects.length === 1 ? [] : [`${who} not restarted${then}: ${list}.`]),
        `${who} not restarted${then}.`,
        `${who} not restarted.`,
      ],
      users:
        harmless || service === undefined
          ? noImpactText(service, cluster)
          : remainingServiceText(service, cluster),
    };
  },
};
