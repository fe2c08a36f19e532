/** Groups the roots that a person would call one problem into one cause: alike on several nodes, or alike on one node. */

import { type ChangeInterval, causeId, type RootCause, type SharedTag } from '../../../model/cause.ts';
import type { InstanceState, JudgedCluster } from '../../../model/cluster.ts';
import type { Inventory, NodeName } from '../../../model/inventory.ts';
import { instanceAt, isOutOfReach, membersOf } from '../../../model/lookup.ts';
import { listNames, listNodes } from '../../../model/text/name-lists.ts';
import { isSystemOrJob, serviceByName } from '../../../model/topology/graph.ts';
import { recoversAfter } from '../../health/blocked.ts';
import { taggedNodes } from '../../reasons/cause-text.ts';
import type { CauseDraft, CauseRule, FaultyInstance, Root } from '../parts/rule.ts';
import { draftInstances, steadyReason, unanimous } from '../parts/rule.ts';
import { dateChange, firstChange, instanceChange, pollBefore, stoppedAt } from '../parts/timing.ts';
import { RULES } from '../rules.ts';
import type { Tracer } from './trace.ts';

export type RuledDraft = CauseDraft & { readonly rule: CauseRule };

/** What is wrong with an instance whose failure nothing else explains. */
const recognise = (instance: InstanceState, cluster: JudgedCluster): FaultyInstance | undefined => {
  const { verdict, unit, node } = instance;
  for (const rule of RULES) {
    const fault = rule.fault?.(instance, cluster);
    if (fault === undefined) continue;
    const notedMs = fault.brokeAtMs ?? (verdict === 'down' ? stoppedAt(unit, node, cluster) : undefined);
    return { instance, rule, fault, ...dateChange(notedMs, instanceChange(instance, cluster), cluster) };
  }
  return undefined;
};

const kindKey = ({ rule, fault }: FaultyInstance): string => `${rule.kind} ${fault.variant ?? ''}`;

/** The same for equal faults. It leaves out digits, because numbers change at every poll. */
const faultKey = (one: FaultyInstance): string =>
  `${kindKey(one)} ${JSON.stringify(one.fault.reason ?? steadyReason(one.instance) ?? '').replaceAll(/\d+/gu, '#')}`;

/** Groups a service that fails alike on several nodes; what is left is grouped by node, if it fails alike there. */
const groupInstances = (
  all: readonly FaultyInstance[],
  { topology }: JudgedCluster,
): readonly RuledDraft[] => {
  const byService = Map.groupBy(
    all,
    (one) => `${one.instance.service} ${one.instance.verdict === 'degraded' ? faultKey(one) : kindKey(one)}`,
  );
  const groups = [...byService.values()];
  const alone = groups.flatMap((group) => (group.length === 1 ? group : []));
  const byNode = Map.groupBy(alone, (one) => {
    const { node, verdict, service } = one.instance;
    return `${node} ${verdict} ${isSystemOrJob(serviceByName(topology, service))} ${faultKey(one)}`;
  });
  const byFirst = new Map(
    [...groups.filter((group) => group.length > 1), ...byNode.values()].map((group) => [group[0], group]),
  );
  return all.flatMap((first) => {
    const group = byFirst.get(first);
    if (group === undefined) return [];
    const names = [...new Set(group.map(({ instance }) => instance.service))];
    return { ...draftInstances(group, listNames(names)), rule: first.rule };
  });
};

/** A group that does not work, although none of its members is at fault. */
const draftGroup = (root: Root, cluster: JudgedCluster): readonly RuledDraft[] => {
  const { subject } = root;
  const service = subject?.kind === 'service' ? cluster.services.get(subject.service) : undefined;
  const rule = service && RULES.find((one) => one.groupFault?.(service));
  if (subject === undefined || service === undefined || rule === undefined) return [];
  const { name, reason, sinceMs } = service;
  const instances = membersOf(cluster, name);
  return [
    { rule, subjects: [subject], instances, nodes: new Map(), what: name, reason, sinceMs, roots: [root] },
  ];
};

/** The causes that the rules find in their own way come first. The engine groups the roots that those leave. */
export const draftCauses = (
  cluster: JudgedCluster,
  { rootOf }: Tracer,
  roots: readonly Root[],
): readonly RuledDraft[] => {
  const faulty = new Map<string, FaultyInstance>();
  for (const { key, subject } of roots) {
    const instance = subject?.kind === 'instance' ? instanceAt(cluster, subject) : undefined;
    const found =
      instance && !isOutOfReach(cluster, instance.node) ? recognise(instance, cluster) : undefined;
    if (found !== undefined) faulty.set(key, found);
  }
  const byRule = Map.groupBy(faulty.values(), ({ rule }) => rule);
  const own = RULES.flatMap((rule) => {
    const drafts = rule.find?.(cluster, { roots, rootOf, faulty: byRule.get(rule) ?? [] }) ?? [];
    return drafts.map((draft) => ({ ...draft, rule }));
  });
  const taken = new Set(own.flatMap((draft) => draft.roots.map(({ key }) => key)));
  const rest = roots.filter(({ key }) => !taken.has(key));
  return [
    ...own,
    ...rest.flatMap((root) => draftGroup(root, cluster)),
    ...groupInstances(
      rest.flatMap(({ key }) => faulty.get(key) ?? []),
      cluster,
    ),
  ];
};

/** Changes that are further apart do not count as one event. */
const TOGETHER_MS = 10_000;

/**
 * The tag, such as a rack or a switch, that all of `nodes` have and some other node has not, if they changed together. Of
 * several, the one with the fewest nodes.
 */
const sharedTag = (
  nodes: ReadonlyMap<NodeName, ChangeInterval>,
  inventory: Inventory,
): SharedTag | undefined => {
  if (nodes.size < 2) return undefined;
  const changes = [...nodes.values()];
  const withinMs =
    Math.max(...changes.map(({ toMs }) => toMs)) - Math.min(...changes.map(({ fromMs }) => fromMs));
  if (withinMs > TOGETHER_MS) return undefined;
  const tagged = Map.groupBy(
    inventory.nodes.flatMap(({ name, tags }) => tags.map((tag) => ({ name, tag }))),
    ({ tag }) => tag,
  );
  const [closest] = [...tagged]
    .filter(
      ([, found]) =>
        found.length < inventory.nodes.length &&
        found.filter(({ name }) => nodes.has(name)).length === nodes.size,
    )
    .toSorted(([, a], [, b]) => a.length - b.length);
  return closest && { tag: closest[0], all: closest[1].length === nodes.size, withinMs };
};

/** The cause of a draft, with its effects. */
export const finishCause = (
  draft: RuledDraft,
  cluster: JudgedCluster,
  effects: Pick<RootCause, 'verdict' | 'explains'>,
): RootCause => {
  const { topology, inventory, options } = cluster;
  const { rule, subjects, what, preposition = 'on', beforeStartMs } = draft;
  const nodes = inventory.nodes.flatMap(({ name }) => (draft.nodes.has(name) ? [name] : []));
  const concerned = new Set(draft.instances.map(({ service }) => service));
  const services = topology.services.flatMap(({ name }) => (concerned.has(name) ? [name] : []));
  const shared = sharedTag(draft.nodes, inventory);
  const place = shared === undefined ? (draft.place ?? listNodes(nodes)) : taggedNodes(shared, nodes.length);
  const after = rule.passes && unanimous(services.map((name) => recoversAfter(cluster.services.get(name))));
  return {
    id: causeId({ kind: rule.kind, subjects }),
    kind: rule.kind,
    subjects,
    nodes,
    services,
    where: [what, place].filter((part) => part !== '').join(` ${preposition} `),
    reason: draft.reason,
    sinceMs: beforeStartMs ?? draft.sinceMs,
    ...(beforeStartMs !== undefined && { isOlder: true }),
    changed: nodes.length > 0 ? firstChange([...draft.nodes.values()]) : pollBefore(draft.sinceMs, options),
    shared,
    after,
    details: draft.details,
    ...rule.inspect?.(draft, cluster),
    ...effects,
  };
};
