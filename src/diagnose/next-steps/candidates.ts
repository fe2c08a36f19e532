/** Collects what could be done about each cause, and what each step would bring back. The result is not sorted yet. */

import type { ActionRequest } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { CauseKind, RootCause } from '../../model/cause.ts';
import { type ClusterNode, type InstanceId, instanceId, type NodeName } from '../../model/inventory.ts';
import { loadFault, SKIP_SETTING } from '../../model/load-faults.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { partsOf } from '../../model/resource-ref.ts';
import { listNodes } from '../../model/text/fit-line.ts';
import {
  expectedMs,
  requiredBy,
  serviceByName,
  serviceByUnit,
  stepByName,
} from '../../model/topology/graph.ts';
import { topologyAt, topologyOn } from '../../model/topology/same-unit.ts';
import { unitsThere } from '../../model/topology/service-units.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import { isUp, skippedBy, unmetNow } from '../../model/unit.ts';
import { isVoting } from '../../model/votes.ts';
import { unitOfInstance } from '../causes/judgement.ts';
import { tlsFailureOf } from '../causes/kind.ts';
import { causeText } from '../causes/words.ts';
import { concurrentLeadersOf } from '../health/split.ts';
import { deadUnits } from '../health/units-to-start.ts';
import { reasonText } from '../reasons/text.ts';
import { CUT_FIRST, findCut, LONE_LEADER, loneLeader } from './alternatives.ts';
import { awaitedMembers, readLog } from './awaited-members.ts';
import { type Candidate, type NextStepsInput, unitOf } from './candidate.ts';
import { pathCandidates } from './network-path.ts';
import { withObstacles } from './obstacles-first.ts';
import { thisEndCandidates } from './this-end.ts';

/** The position of a unit in the order of starts: services as they are documented, each step after what it needs. */
const placeOf = (
  input: NextStepsInput,
  unit: UnitName,
  node: NodeName,
  seen: readonly UnitName[] = [],
): number => {
  const service = serviceByUnit(topologyAt(input, node), unit);
  if (service !== undefined) return input.topology.services.indexOf(service);
  const step = stepByName(input.topology, unit);
  if (step === undefined || seen.includes(unit)) return 0;
  const needs = [...step.requires, ...step.after];
  return Math.max(0, ...needs.map((name) => placeOf(input, name, node, [...seen, unit]))) + 0.01;
};

/** The unit, and the running units that systemd restarts with it. */
const withDependants = (
  topology: Topology,
  { facts }: NextStepsInput,
  unit: UnitName,
  node: NodeName,
): readonly UnitName[] => {
  const up = new Set(
    facts.units
      .get(node)
      ?.units.filter(isUp)
      .map((one) => one.unit),
  );
  const dependants = unitsThere(requiredBy(topology, unit), facts.units.get(node));
  return [unit, ...dependants.filter((other) => up.has(other))];
};

type Doing = {
  readonly input: NextStepsInput;
  readonly cause: RootCause;
  readonly lastResort?: true;
};

/** The cause's reason, unless this one of its instances has another: a disk may be full on one node only. */
const reasonFor = ({ input, cause }: Doing, id: InstanceId): string => {
  const own = input.cluster.instances.get(id)?.reason;
  return own === undefined || own.kind === cause.reason?.kind ? causeText(cause) : reasonText(own);
};

const WORDS = { restart: 'restart', rerun: 'rerun', 'bring-up': 'bring up' } as const;

const onUnit = (doing: Doing, verb: 'restart' | 'rerun', subject: string): Candidate | undefined => {
  const { input, cause, lastResort } = doing;
  const { name, node } = partsOf(subject);
  const topology = topologyAt(input, node);
  const service = serviceByName(topology, name);
  const step = service === undefined ? stepByName(topology, `${name}.service`) : undefined;
  const unit = service === undefined ? step?.unit : unitOfInstance(topology, input.cluster, name, node);
  if (unit === undefined) return undefined;
  const action: ActionRequest =
    step === undefined
      ? { verb, target: { kind: 'instance', service: name, node } }
      : { verb, target: { kind: 'step', step: step.name, node } };
  return {
    id: `${verb} ${subject}`,
    cause: cause.id,
    action,
    words: `${WORDS[verb]} ${name} on ${node}`,
    why: service === undefined ? causeText(cause) : reasonFor(doing, instanceId(name, node)),
    lastResort: lastResort === true,
    nodes: [node],
    expectedMs: expectedMs(topology, withDependants(topology, input, unit, node)),
    place: placeOf(input, unit, node),
    brings: service === undefined ? [] : [instanceId(name, node)],
  };
};

const byHand = (
  { input, cause }: Doing,
  words: string,
  nodes: readonly NodeName[],
  brings: readonly InstanceId[],
): Candidate => {
  const services = brings.map((id) => partsOf(id).name);
  const places = services.map((name) => input.topology.services.findIndex((one) => one.name === name));
  return {
    id: `${cause.kind} ${nodes.join(' ')} ${brings[0] ?? cause.subjects[0] ?? ''}`,
    cause: cause.id,
    words,
    why: causeText(cause),
    lastResort: false,
    nodes,
    place: Math.max(0, Math.min(...places)),
    brings,
  };
};

/**
 * Steps for a group whose members contradict each other.
 * Two leaders are usually the two sides of a network cut. The cut is looked for before anything is restarted, because
 * the side that gives way loses the changes that only it has accepted. If one of the leaders counts fewer members,
 * restarting that one is the last resort.
 * If the members report different group sizes, the one with the smallest is restarted.
 */
const ofSplit = (
  doing: Doing,
  tried: (ids: readonly string[]) => readonly Candidate[],
): readonly Candidate[] => {
  const { input, cause } = doing;
  const { cluster } = input;
  const [service = ''] = cause.services;
  const concurrentLeaders = concurrentLeadersOf(cluster.services.get(service) ?? {});
  if (concurrentLeaders.length > 0) {
    const members = concurrentLeaders.map((node) => instanceId(service, node));
    const cut = { ...byHand(doing, findCut(concurrentLeaders), concurrentLeaders, members), why: CUT_FIRST };
    const lone = loneLeader(service, cluster);
    return [
      cut,
      ...(lone === undefined
        ? []
        : tried([lone.id]).map((one) => ({ ...one, why: LONE_LEADER, brings: [] }))),
    ];
  }
  const [odd] = cause.subjects
    .flatMap((id) => cluster.instances.get(id as InstanceId) ?? [])
    .toSorted(
      (a, b) => (a.clusterSize ?? 0) - (b.clusterSize ?? 0) || (a.raftSinceMs ?? 0) - (b.raftSinceMs ?? 0),
    );
  return odd === undefined ? [] : tried([odd.id]);
};

const unitFacts = ({ topology, facts, cluster }: NextStepsInput, subject: string): UnitFacts | undefined => {
  const { name, node } = partsOf(subject);
  const unit = unitOfInstance(topology, cluster, name, node) ?? `${name}.service`;
  return facts.units.get(node)?.units.find((one) => one.unit === unit);
};

/** What to do about a unit whose next start systemd would skip, too. Undefined for other units. */
const meet = (doing: Doing, subject: string): Candidate | undefined => {
  const { name, node } = partsOf(subject);
  const { topology, facts } = doing.input;
  const found = unitFacts(doing.input, subject);
  const unmet = found && unmetNow(found, facts.conditions.get(node));
  if (unmet === undefined) return undefined;
  const brings = serviceByName(topology, name) === undefined ? [] : [instanceId(name, node)];
  const cause = { ...doing.cause, subjects: [subject] };
  return byHand({ ...doing, cause }, `${name} on ${node}: meet ${unmet}`, [node], brings);
};

/** A start of a stopped service or of what triggers it, unless systemd would skip it. */
const restartStopped = (doing: Doing, subject: string): Candidate | undefined => {
  if (meet(doing, subject) !== undefined) return undefined;
  const found = unitFacts(doing.input, subject);
  const [trigger] = found?.triggers ?? [];
  if (trigger !== undefined) {
    const { name, node } = partsOf(subject);
    return byHand(doing, `start ${trigger.unit} on ${node}`, [node], [instanceId(name, node)]);
  }
  const restart = onUnit(doing, 'restart', subject);
  const by = found && skippedBy(found);
  return restart && by
    ? { ...restart, why: `its ${SKIP_SETTING[by]} was not met; systemd checks it again at each start` }
    : restart;
};

/** Only its log tells whether a job hangs or has much to do. */
const stopOverrun = (doing: Doing): readonly Candidate[] =>
  doing.cause.subjects.map((subject) => {
    const { name, node } = partsOf(subject);
    const words = `stop ${name} on ${node} if its log says nothing new`;
    return byHand(doing, words, [node], [instanceId(name, node)]);
  });

/** Steps for the cause itself. Units that are stopped or left behind are handled node by node, in `onNode`. */
const ofCause = (doing: Doing): readonly Candidate[] => {
  const { input, cause } = doing;
  const { cluster, inventory } = input;
  const tried = (ids: readonly string[]): readonly Candidate[] =>
    ids.flatMap((id) => onUnit({ ...doing, lastResort: true }, 'restart', id) ?? []);
  switch (cause.kind) {
    case 'failed':
    case 'step':
      return withObstacles(
        input,
        cause.subjects.flatMap((subject) => meet(doing, subject) ?? onUnit(doing, 'rerun', subject) ?? []),
      );
    case 'unreachable': {
      const hidden = inventory.nodes.flatMap(({ name, services }) =>
        cause.nodes.includes(name) ? services.map((service) => instanceId(service, name)) : [],
      );
      return [byHand(doing, `check power and network of ${listNodes(cause.nodes)}`, cause.nodes, hidden)];
    }
    case 'booting':
      // The node comes back by itself, or turns out to be down.
      return [];
    case 'path':
      return pathCandidates(input, cause);
    case 'this-end':
      return thisEndCandidates(input, cause);
    case 'certificate': {
      const own = cause.subjects.filter((id) => cluster.instances.has(id as InstanceId)) as InstanceId[];
      const what = (cause.certificates ?? cause.nodes.length) === 1 ? 'certificate' : 'certificates';
      const whose = own.length === 0 ? listNodes(cause.nodes) : cause.where;
      const verb = tlsFailureOf(cause) === 'tls-expired' ? 'renew' : 'replace';
      return [byHand(doing, `${verb} the ${what} of ${whose}`, cause.nodes, [...own, ...cause.explains])];
    }
    case 'no-unit':
      return cause.subjects.flatMap((subject) => {
        const unit = cluster.instances.get(subject as InstanceId)?.unit;
        const { name, node } = partsOf(subject);
        const remedy = unit === undefined ? undefined : loadFault(unit)?.remedy;
        const words = `unit of ${name} on ${node}: ${remedy ?? 'fix it'}`;
        return [
          byHand(
            { ...doing, cause: { ...cause, subjects: [subject] } },
            words,
            [node],
            [subject as InstanceId],
          ),
        ];
      });
    case 'skipped':
      return cause.subjects.flatMap((subject) => meet(doing, subject) ?? []);
    case 'split':
      return ofSplit(doing, tried);
    case 'no-leader': {
      const member = cause.services
        .flatMap((name) => cluster.services.get(name)?.instances ?? [])
        .find((id) => isVoting(cluster.instances.get(id) ?? {}));
      return member === undefined ? [] : tried([member]);
    }
    case 'unhealthy':
    case 'slow':
      return cause.reason?.kind === 'overrun'
        ? stopOverrun(doing)
        : withObstacles(input, tried(cause.subjects));
    case 'late':
      return [byHand(doing, readLog(cause.subjects), cause.nodes, cause.subjects as InstanceId[])];
    case 'stopped':
    case 'left-behind':
    // There is nothing to do but wait.
    case 'starting':
      return [];
    default:
      return cause.kind satisfies never;
  }
};

/** The snapshot as it will be when these units run. */
const withUp = (snapshot: NodeUnits, up: readonly UnitName[]): NodeUnits => ({
  ...snapshot,
  units: snapshot.units.map((unit) =>
    up.includes(unit.unit) ? { ...unit, active: 'active', sub: 'running', result: 'success', job: 0 } : unit,
  ),
});

const STOPPING: ReadonlySet<CauseKind> = new Set(['failed', 'step', 'stopped', 'skipped', 'left-behind']);

/** Groups by node, and keeps the order. */
const byNode = <T extends { readonly nodes: readonly NodeName[] }>(
  all: readonly T[],
): ReadonlyMap<NodeName, readonly T[]> => {
  const found = new Map<NodeName, T[]>();
  for (const one of all) {
    for (const node of one.nodes) {
      const here = found.get(node);
      if (here === undefined) found.set(node, [one]);
      else here.push(one);
    }
  }
  return found;
};

/**
 * Steps for what is still down on a node once everything that failed there runs again. A start of the boot target
 * brings all of it back at once; a single stopped unit is started alone.
 */
const onNode = (
  input: NextStepsInput,
  node: ClusterNode,
  causes: readonly RootCause[],
  reruns: readonly Candidate[],
): readonly Candidate[] => {
  const { facts } = input;
  const topology = topologyOn(input.topology, node);
  const snapshot = facts.units.get(node.name);
  const [cause] = causes;
  if (snapshot === undefined || cause === undefined) return [];
  const up = reruns.flatMap((one) => unitOf(input, one) ?? []);
  const { starts } = deadUnits(topology, node, withUp(snapshot, up), facts.conditions.get(node.name));
  const stopped = causes.flatMap((one) =>
    one.kind !== 'stopped' && one.kind !== 'skipped'
      ? []
      : one.subjects
          .filter((subject) => partsOf(subject).node === node.name)
          .flatMap((subject) => restartStopped({ input, cause: one }, subject) ?? []),
  );
  const alone = stopped.map((one) => unitOf(input, one));
  if (starts.every((unit) => alone.includes(unit))) return withObstacles(input, stopped);
  const first = causes.find(({ kind }) => kind === 'stopped' || kind === 'left-behind') ?? cause;
  const names = starts.map(unitLabel);
  const bringUp: Candidate = {
    id: `bring-up ${node.name}`,
    cause: first.id,
    action: { verb: 'bring-up', target: { kind: 'node', node: node.name } },
    words: `${WORDS['bring-up']} ${node.name}`,
    why: `starts ${names.length <= 3 ? names.join(', ') : `${names.slice(0, 2).join(', ')} +${names.length - 2}`}`,
    lastResort: false,
    nodes: [node.name],
    expectedMs: expectedMs(topology, starts),
    place: Math.min(...starts.map((unit) => placeOf(input, unit, node.name))),
    brings: starts.flatMap((unit) => {
      const service = serviceByUnit(topology, unit);
      return service === undefined ? [] : [instanceId(service.name, node.name)];
    }),
  };
  const others = withObstacles(input, stopped).flatMap((one): Candidate[] => {
    // Without what it requires, a unit stays down whatever starts it.
    if (!stopped.includes(one)) return [{ ...one, place: Math.min(one.place, bringUp.place - 0.01) }];
    return starts.includes(unitOf(input, one) ?? '') ? [] : [one];
  });
  return [bringUp, ...others];
};

/** Everything that could be done, now or after another of these steps. */
export const candidatesOf = (input: NextStepsInput): readonly Candidate[] => {
  const direct = input.cluster.causes.flatMap((cause) => ofCause({ input, cause }));
  const reruns = byNode(direct.filter(({ action }) => action?.verb === 'rerun'));
  const causes = byNode(input.cluster.causes.filter(({ kind }) => STOPPING.has(kind)));
  return [
    ...direct,
    ...awaitedMembers(input),
    ...input.inventory.nodes.flatMap((node) =>
      onNode(input, node, causes.get(node.name) ?? [], reruns.get(node.name) ?? []),
    ),
  ];
};
