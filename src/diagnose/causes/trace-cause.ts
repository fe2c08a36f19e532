/**
 * Follows each failing instance, link by link, to its root cause. Everything that separates symptoms from causes uses
 * this.
 */

import type { InstanceState, QuorumState } from '../../model/cluster.ts';
import { type InstanceId, instanceId, type NodeName } from '../../model/inventory.ts';
import { membersOf, stepOn } from '../../model/lookup.ts';
import type { EndFault } from '../../model/reason.ts';
import { partsOf } from '../../model/resource-ref.ts';
import type { ServiceName, Topology, UnitName } from '../../model/topology.ts';
import { isLed, isVoter } from '../../model/votes.ts';
import { isWorking } from '../health/quorum.ts';
import { type Split, splitIn } from '../health/split.ts';
import { endFaultOf } from '../reasons/our-side.ts';
import { isOverdue, isSymptomStep, isUnreachable, type Judged, unique } from './judgement.ts';
import { type Left, leftBehind } from './not-restarted.ts';

/** Where a chain ends. `service`: none of its members is at fault, but the group does not work. */
export type Root =
  | { readonly kind: 'node'; readonly node: NodeName }
  | { readonly kind: 'path'; readonly node: NodeName }
  | { readonly kind: 'left' }
  | { readonly kind: 'this-end'; readonly fault: EndFault }
  | { readonly kind: 'step'; readonly unit: UnitName; readonly node: NodeName }
  | { readonly kind: 'split'; readonly service: ServiceName }
  | { readonly kind: 'service'; readonly service: ServiceName }
  | { readonly kind: 'instance'; readonly id: InstanceId };

/** The next link of a chain. `members`: the service lacks working members; `ids` are those that do not work. */
export type TracedCause =
  | { readonly kind: 'root'; readonly root: Root }
  | { readonly kind: 'instance'; readonly id: InstanceId }
  | { readonly kind: 'step'; readonly unit: UnitName; readonly node: NodeName; readonly then: TracedCause }
  | { readonly kind: 'members'; readonly service: ServiceName; readonly ids: readonly InstanceId[] };

/** Members of one group that contradict each other. */
export type SplitGroup = {
  readonly service: ServiceName;
  readonly split: Split;
  readonly members: readonly InstanceId[];
};

export type CauseTracer = {
  readonly left: readonly Left[];
  readonly splits: readonly SplitGroup[];
  readonly traceInstance: (instance: InstanceState) => TracedCause;
  readonly rootOf: (id: InstanceId) => Root;
  /** The members whose failure keeps a service from working; empty if there are none, or if none can be named. */
  readonly culprits: (service: ServiceName) => readonly InstanceId[];
};

const FAILING: ReadonlySet<InstanceState['verdict']> = new Set(['down', 'degraded', 'late', 'blocked']);

export const isFailing = ({ verdict }: InstanceState): boolean => FAILING.has(verdict);

/** True if the member is known to have no vote at present, and not merely without data. */
const isMute = (instance: InstanceState, state: Judged): boolean =>
  instance.raft === undefined &&
  !isWorking(instance) &&
  (instance.verdict !== 'unknown' || isUnreachable(state, instance));

/**
 * It works, but says that it is not healthy or has no leader, as any member does that hears too few others. One that
 * contradicts its group has another fault.
 */
const isAlone = ({ verdict, raft, checks, split }: InstanceState): boolean =>
  verdict === 'degraded' &&
  split === undefined &&
  (raft === 'candidate' ||
    checks.every((check) => check.verdict !== 'failing' || check.reason?.kind === 'answer'));

/** Whether it is at fault is open until the other members of its group have been polled. */
export const awaitsOthers = (instance: InstanceState, state: Judged): boolean =>
  state.services.get(instance.service)?.quorum?.standing === 'unknown' && isAlone(instance);

const idsOf = (instances: readonly InstanceState[]): readonly InstanceId[] => instances.map(({ id }) => id);

const culpritsOf = (state: Judged, service: ServiceName): readonly InstanceId[] => {
  const members = membersOf(state, service);
  const { quorum } = state.services.get(service) ?? {};
  if (quorum !== undefined) {
    const voters = members.filter(isVoter);
    const mute = voters.filter((member) => isMute(member, state));
    // A member that answers, but only that it has no quorum, is no reason for the loss if the others are.
    const silent = mute.filter((member) => !isAlone(member));
    if (voters.length - silent.length < quorum.needed) return idsOf(silent);
    if (mute.length > 0) return idsOf(mute);
    const leaderless = voters.filter((member) => !isLed(member));
    // All answer. Those that have just started took the leader with them, and will elect the next one.
    const starting = leaderless.filter(({ verdict }) => verdict === 'starting');
    return idsOf(starting.length > 0 ? starting : leaderless.filter(isFailing));
  }
  const gone = members.filter(
    (member) => member.verdict === 'down' || member.verdict === 'blocked' || isUnreachable(state, member),
  );
  return idsOf(gone.length > 0 ? gone : members.filter(isFailing));
};

/** The member only lacks partners: too few members have a leader for this one to have one. */
const lacksPartners = (instance: InstanceState, quorum: QuorumState | undefined, state: Judged): boolean => {
  if (quorum === undefined || instance.verdict !== 'degraded') return false;
  const isCutOff = quorum.standing === 'lost' && isAlone(instance);
  if (!isCutOff && instance.raft !== 'candidate' && instance.raft !== 'learner') return false;
  return membersOf(state, quorum.service).filter(isLed).length < quorum.needed;
};

const splitsOf = (state: Judged): readonly SplitGroup[] =>
  [...state.services.values()].flatMap((service): SplitGroup[] => {
    const split = splitIn(service);
    if (split === undefined) return [];
    const members = split.nodes.map((node) => instanceId(service.name, node));
    return [{ service: service.name, split, members }];
  });

/** A key for the root: equal roots have the same. */
export const rootKey = (root: Root): string => {
  switch (root.kind) {
    case 'node':
    case 'path':
      return `${root.kind} ${root.node}`;
    case 'left':
      return 'left';
    case 'this-end':
      return `this-end ${root.fault}`;
    case 'step':
      return `step ${root.unit}@${root.node}`;
    case 'split':
    case 'service':
      return `${root.kind} ${root.service}`;
    case 'instance':
      return root.id;
    default: {
      const never: never = root;
      return never;
    }
  }
};

/** A key for counting: roots of the same sort have the same. */
const placeOf = (root: Root): string => {
  switch (root.kind) {
    case 'node':
    case 'path':
    case 'left':
    case 'this-end':
      return root.kind;
    case 'step':
      return root.unit;
    case 'split':
    case 'service':
      return root.service;
    case 'instance':
      return partsOf(root.id).name;
    default: {
      const never: never = root;
      return never;
    }
  }
};

/** The most common root; if several are equally common, one of the service itself, else the first. */
const mostOf = (roots: readonly Root[], service: ServiceName): Root => {
  const groups = [...Map.groupBy(roots, placeOf)].toSorted(
    ([one, a], [other, b]) => b.length - a.length || Number(other === service) - Number(one === service),
  );
  return groups[0]?.[1][0] ?? { kind: 'service', service };
};

/** Creates the functions that follow failures to their root causes. */
export const tracerOf = (topology: Topology, state: Judged): CauseTracer => {
  const left = leftBehind(topology, state);
  const splits = splitsOf(state);
  const abandoned = new Set(
    left.flatMap(({ node, services }) => services.map(({ name }) => instanceId(name, node))),
  );
  const splitOf = new Map(splits.flatMap((split) => split.members.map((id) => [id, split] as const)));
  const culpritsBy = new Map<ServiceName, readonly InstanceId[]>();
  const culprits = (service: ServiceName): readonly InstanceId[] => {
    const known = culpritsBy.get(service) ?? culpritsOf(state, service);
    culpritsBy.set(service, known);
    return known;
  };
  const rooted = (root: Root): TracedCause => ({ kind: 'root', root });

  const traceService = (service: ServiceName): TracedCause => {
    // A service that lost its quorum serves nobody, whoever claims to lead.
    const isLost = state.services.get(service)?.quorum?.standing === 'lost';
    const isSplit = splits.some((one) => one.service === service && one.split.kind === 'two-leaders');
    if (isSplit && !isLost) return rooted({ kind: 'split', service });
    const ids = culprits(service);
    if (ids.length > 0) return { kind: 'members', service, ids };
    const lacks = state.services.get(service)?.lacks;
    return lacks === undefined ? rooted({ kind: 'service', service }) : traceService(lacks);
  };

  /** Follows a step that is held to what holds it. */
  const traceStep = (
    node: NodeName,
    unit: UnitName,
    self: TracedCause,
    seen: readonly UnitName[],
  ): TracedCause => {
    const step = stepOn(state, node, unit);
    if (step === undefined || seen.includes(unit)) return self;
    if (step.state === 'left-behind') return rooted({ kind: 'left' });
    if (step.state === 'failed') {
      return isSymptomStep(state, node, step)
        ? { kind: 'instance', id: instanceId(step.service ?? '', node) }
        : rooted({ kind: 'step', unit, node });
    }
    const then = traceStep(node, step.by ?? '', self, [...seen, unit]);
    return then === self ? self : { kind: 'step', unit, node, then };
  };

  const traceInstance = (instance: InstanceState): TracedCause => {
    const { id, node, service, blockedBy, unmet } = instance;
    const self = rooted({ kind: 'instance', id });
    if (isUnreachable(state, instance)) return rooted({ kind: 'node', node });
    if (isOverdue(state, instance)) return rooted({ kind: 'path', node });
    const fault = endFaultOf(instance.reason);
    if (fault !== undefined) return rooted({ kind: 'this-end', fault });
    if (abandoned.has(id)) return rooted({ kind: 'left' });
    if (blockedBy !== undefined) {
      return blockedBy.node === undefined
        ? traceService(blockedBy.service)
        : { kind: 'instance', id: instanceId(blockedBy.service, blockedBy.node) };
    }
    if (unmet !== undefined) return traceStep(node, unmet, self, []);
    if (lacksPartners(instance, state.services.get(service)?.quorum, state)) {
      const ids = culprits(service).filter((other) => other !== id);
      if (ids.length > 0 && !culprits(service).includes(id)) return { kind: 'members', service, ids };
      if (state.services.get(service)?.quorum?.standing === 'forming') {
        return rooted({ kind: 'service', service });
      }
    }
    const split = splitOf.get(id);
    return split === undefined ? self : rooted({ kind: 'split', service });
  };

  const roots = new Map<InstanceId, Root>();
  const rootOf = (id: InstanceId): Root => {
    const known = roots.get(id);
    if (known !== undefined) return known;
    const self: Root = { kind: 'instance', id };
    // If failures explain each other in a circle, the one that was asked about first is the root.
    roots.set(id, self);
    const instance = state.instances.get(id);
    const root = instance === undefined ? self : follow(traceInstance(instance));
    roots.set(id, root);
    return root;
  };
  const follow = (traced: TracedCause): Root => {
    switch (traced.kind) {
      case 'root':
        return traced.root;
      case 'instance':
        return rootOf(traced.id);
      case 'step':
        return follow(traced.then);
      case 'members':
        return mostOf(unique(traced.ids).map(rootOf), traced.service);
      default: {
        const never: never = traced;
        return never;
      }
    }
  };
  return { left, splits, traceInstance, rootOf, culprits };
};
