/**
 * Finds the causes of everything that fails: each failing instance is a subject of one cause, or explained by one. At
 * the start, a member of a group has none until the others have been polled.
 */

import type { CauseId, RootCause } from '../../model/cause.ts';
import type { InstanceId } from '../../model/inventory.ts';
import { isMute, membersOf } from '../../model/lookup.ts';
import type { LogLine } from '../../model/observation.ts';
import { partsOf } from '../../model/resource-ref.ts';
import { isFunctionLost } from '../health/rollup.ts';
import { errorLine, gaveUp } from '../logs/error-line.ts';
import { knownSign } from '../logs/known-errors.ts';
import { endFaultOf } from '../reasons/our-side.ts';
import type { CauseInput } from './draft.ts';
import { type Folded, groupCauses } from './group-causes.ts';
import { isSymptomStep, isUnreachable, type Judged, unitOfInstance } from './judgement.ts';
import { knownFailure, missingUnit } from './obstacle.ts';
import { awaitsOthers, type CauseTracer, isFailing, type Root, rootKey, tracerOf } from './trace-cause.ts';

export type Found = {
  /** Nodes, certificates and steps first, the rest in the topology's order. */
  readonly causes: readonly RootCause[];
  /** For each instance with a problem: the cause that it is a subject of, or that explains it. */
  readonly because: ReadonlyMap<InstanceId, CauseId>;
  readonly tracer: CauseTracer;
};

/** The group has a problem, although each of its members is healthy and it lacks nothing that it needs. */
const isGroupFault = (state: Judged, service: string): boolean => {
  const { verdict, lacks } = state.services.get(service) ?? {};
  if (lacks !== undefined) return false;
  if (verdict !== 'down' && verdict !== 'degraded') return false;
  return membersOf(state, service).every((member) => !isFailing(member) && !isUnreachable(state, member));
};

/** All that a lost quorum lacks is members that are starting. */
const awaitedBy = (state: Judged, tracer: CauseTracer, service: string): readonly InstanceId[] => {
  if (state.services.get(service)?.quorum?.standing !== 'lost') return [];
  const missing = tracer.culprits(service);
  return missing.every((id) => state.instances.get(id)?.verdict === 'starting') ? missing : [];
};

const rootsOf = (state: Judged, tracer: CauseTracer, roots: readonly Root[]): readonly Root[] => {
  const found = new Map(roots.map((root) => [rootKey(root), root]));
  for (const node of state.nodes.values()) {
    if (!node.reachable) continue;
    for (const step of node.steps) {
      if (step.state !== 'failed' || isSymptomStep(state, node.name, step)) continue;
      const root: Root = { kind: 'step', unit: step.unit, node: node.name };
      found.set(rootKey(root), root);
    }
  }
  for (const { name: service } of state.services.values()) {
    const isSplit = tracer.splits.some((split) => split.service === service);
    const awaited = isSplit ? [] : awaitedBy(state, tracer, service);
    for (const id of awaited) found.set(id, { kind: 'instance', id });
    if (!isSplit && awaited.length === 0 && isGroupFault(state, service))
      found.set(`service ${service}`, { kind: 'service', service });
  }
  return [...found.values()];
};

/** The service serves nobody: its quorum is lost, it has two leaders, or none of its instances works. */
const isLost = (state: Judged, service: string): boolean => {
  const { quorum, verdict: sum } = state.services.get(service) ?? {};
  if (sum !== 'down' && sum !== 'blocked') return false;
  if (quorum?.faults.some(({ kind }) => kind === 'two-leaders')) return true;
  const members = membersOf(state, service);
  return isFunctionLost(
    members.map((member) => ({ ...member, unreachable: state.nodes.get(member.node)?.reachable === false })),
    quorum,
  );
};

const verdictOf = ({ kind, fault }: Folded, isGrave: boolean): RootCause['verdict'] => {
  if (fault !== undefined) return 'unknown';
  if (isGrave) return 'down';
  return kind === 'late' || kind === 'starting' ? kind : 'degraded';
};

const common = <T>([first, ...others]: readonly T[]): T | undefined =>
  others.every((one) => one === first) ? first : undefined;

/** In rescue mode systemd has stopped everything, itself included: each service only refuses its connections. */
const muteObstacle = (state: Judged, subjects: RootCause['subjects']): string | undefined => {
  // A single service may as well have failed by itself on a host that has no systemd.
  if (subjects.length < 2) return undefined;
  return common(
    subjects.map((subject) => {
      const link = state.nodes.get(partsOf(subject).node)?.link;
      return link?.state === 'failed' && isMute(link) ? link.failure.detail : undefined;
    }),
  );
};

/** A process that still runs may log errors that have nothing to do with the cause, so only failed units count. */
const loggedError = (
  { topology, facts, state }: CauseInput,
  { kind, subjects, reason }: Pick<RootCause, 'kind' | 'subjects' | 'reason'>,
): Pick<RootCause, 'log' | 'obstacle'> => {
  if (kind === 'stopped') {
    const missing = subjects.map((subject) => {
      const { name, node } = partsOf(subject);
      return missingUnit(facts, node, unitOfInstance(topology, state, name, node) ?? `${name}.service`)?.why;
    });
    const obstacle = common(missing);
    return obstacle === undefined ? {} : { obstacle };
  }
  if (kind === 'unhealthy') {
    const obstacle = muteObstacle(state, subjects);
    return obstacle === undefined ? {} : { obstacle };
  }
  if (kind !== 'failed' && kind !== 'step') return {};
  const found = subjects.map((subject) => {
    const { name, node } = partsOf(subject);
    const unitName = unitOfInstance(topology, state, name, node) ?? `${name}.service`;
    const unit = facts.units.get(node)?.units.find((one) => one.unit === unitName);
    const lines = facts.pushed.get(node)?.logs.get(unitName) ?? [];
    if (unit === undefined || !gaveUp(unit, lines)) return undefined;
    const known = knownFailure(unit, lines, facts.hosts.get(node), facts.hosts.values());
    const isKnown = (text: string, before: readonly LogLine[]): boolean =>
      known !== undefined && knownSign(text, before) !== undefined;
    return { error: errorLine(unit, lines, isKnown), known };
  });
  const log = common(found.map((one) => one?.error));
  // What is known of its disk tells more than "no space left on device".
  const obstacle = reason?.kind === 'host' ? undefined : common(found.map((one) => one?.known?.why));
  return { log, ...(obstacle && { obstacle }) };
};

/** Finds the causes in a judged state. Pure. */
export const findCauses = (input: CauseInput): Found => {
  const { state, topology } = input;
  const tracer = tracerOf(topology, state);
  const rooted = new Map<InstanceId, string>();
  const roots: Root[] = [];
  const unreachableNodes = new Set(
    [...state.nodes.values()].flatMap(({ name, reachable }) => (reachable ? [] : [name])),
  );
  // The first answers come one by one: a member that has lost the others would be blamed if it answers first.
  const isBeginning = state.atMs - input.facts.startedAtMs < input.options.firstPollMs;
  for (const instance of state.instances.values()) {
    const isUntold = instance.verdict === 'unknown' && endFaultOf(instance.reason) !== undefined;
    if (!isFailing(instance) && !isUntold && !unreachableNodes.has(instance.node)) continue;
    if (isBeginning && awaitsOthers(instance, state)) continue;
    const root = tracer.rootOf(instance.id);
    roots.push(root);
    rooted.set(instance.id, rootKey(root));
  }
  const found: readonly Folded[] = groupCauses(input, tracer, rootsOf(state, tracer, roots));
  const byRoot = new Map(found.flatMap((cause) => cause.roots.map((root) => [root, cause] as const)));

  const grave = new Set<CauseId>();
  const isBad = state.verdict === 'down' || state.verdict === 'degraded';
  for (const { name } of topology.services) {
    if (!isBad || !isLost(state, name)) continue;
    const behind = tracer.culprits(name).map((id) => rootKey(tracer.rootOf(id)));
    for (const root of [...behind, `split ${name}`, `service ${name}`]) {
      const cause = byRoot.get(root);
      if (cause !== undefined) grave.add(cause.id);
    }
  }

  const because = new Map<InstanceId, CauseId>();
  for (const [id, root] of rooted) {
    const cause = byRoot.get(root);
    if (cause !== undefined) because.set(id, cause.id);
  }
  const explained = Map.groupBy([...because], ([, cause]) => cause);
  const causes = found.map((one): RootCause => {
    const { roots: _roots, ...cause } = one;
    const subjects = new Set(cause.subjects);
    const ids = (explained.get(cause.id) ?? []).map(([id]) => id);
    return {
      ...cause,
      ...loggedError(input, cause),
      verdict: verdictOf(one, grave.has(cause.id)),
      explains: ids.filter((id) => !subjects.has(id)),
    };
  });
  return { causes, because, tracer };
};
