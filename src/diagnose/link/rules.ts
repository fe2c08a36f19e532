/**
 * The rules of the causal graph, which decide whether one problem explains another. A rule needs a dependency, an
 * observed wait, a shared node or group, or a log record. Time can only rule an edge out. Each rule is a function that
 * takes an effect and returns its "leads": the vertices that may explain it. `graph.ts` follows the leads until it
 * reaches a detection, which is then a root cause. The tables near the end of this file give the order in which the
 * rules are tried. Pure.
 *
 * Three traits of a detector matter here. `delaysCallers`: it measures a wait or a limit. `onlyDelays`: its fault,
 * such as throttling, makes no request fail at once. `isTransient`: its fault may be the effect of another one.
 * `waitStates` holds the instances on the way of slow or failing requests, and their `hops` are the observed waits.
 */

import { isCausedByPeer } from '../../facts/health-response.ts';
import { messageOf } from '../../logs/message.ts';
import type { ClusterHealth, InstanceState, ServiceState } from '../../model/cluster.ts';
import type { Basis } from '../../model/finding.ts';
import { instanceSubject, stepSubject, subjectName } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, isNodeUnreachable, isUnhealthy, membersOf } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { allHardDependencies } from '../../model/topology/graph.ts';
import type { ServiceName, UnitName } from '../../model/topology.ts';
import { exitedWithError, isTriggeredOneshot } from '../../model/unit-state.ts';
import type { Detected } from '../detectors/detector.ts';
import { isServing } from '../health/blocked.ts';
import { mayHaveUnreachablePartner } from '../health/diagnostics.ts';
import { failingFronts } from '../health/front-checks.ts';
import { runsOnFaultyDisk } from '../health/host-faults.ts';
import { instanceOfUnit } from '../signals/delays.ts';
import type { DependencyPath } from '../signals/dependencies.ts';
import { dependencyPaths } from '../signals/dependencies.ts';
import { isAboutConnection } from '../signals/log-errors.ts';
import { failedResolvers, nameFaults } from '../signals/names.ts';
import { hopsByAwaitedInstance, hopsText, waitStates } from '../signals/waits.ts';
import { createGraph, type Lead, type Rule } from './graph.ts';
import { culpritsOf, hasTooFewPeers, mostCommonCause, needsCause } from './members.ts';
import { onsetOf } from './onset.ts';
import {
  effectOnsetMs,
  isRejectedByDependency,
  isTooEarly,
  isTooLate,
  namesInstance,
  relatedErrors,
} from './relations.ts';
import { isDetection, isInstance, isService, isStepVertex, type StepVertex, type Vertex } from './vertex.ts';

type Leads = readonly Lead<Vertex>[];

type Context = {
  readonly cluster: ClusterHealth;
  readonly causes: readonly Detected[];
  /** The causes that explain an instance in any case (`Detection.covers`). */
  readonly overridingCauses: ReadonlyMap<InstanceState, readonly Detected[]>;
  /** The causes that explain an instance unless a dependency does (`Detection.coversUnexplained`). */
  readonly fallbackCauses: ReadonlyMap<InstanceState, readonly Detected[]>;
  /** The causes by the names of the steps and services among their subjects. */
  readonly causesBySubject: ReadonlyMap<string, readonly Detected[]>;
  /** The instances that fail, wait or have a detection, by service. No other instance can explain anything. */
  readonly suspectsByService: ReadonlyMap<ServiceName, readonly InstanceState[]>;
  readonly steps: readonly StepVertex[];
  /** The members whose failure keeps the service from working. */
  readonly culpritsIn: (service: ServiceName) => readonly InstanceState[];
  readonly rootsOf: (vertex: Vertex) => readonly Detected[];
};

/** This many errors are compared with as many failing members of each service, which bounds the cost. */
const MAX_COMPARED = 3;

type LeadFinder<Effect> = (effect: Effect, context: Context) => Leads;

const leadsTo = (...vertices: readonly (Vertex | undefined)[]): Leads =>
  vertices.flatMap((to) => (to ? { to } : []));

const isFailingOrUnreachable = (instance: InstanceState, cluster: ClusterHealth): boolean =>
  isUnhealthy(instance) || isNodeUnreachable(cluster, instance.node);

/** The instance is seen to be slow, as opposed to failing at once. */
const isDelayed = (instance: InstanceState, cluster: ClusterHealth): boolean =>
  (waitStates(cluster).get(instance)?.delay.source ?? 'errors') !== 'errors' ||
  hopsByAwaitedInstance(cluster).has(instance);

/** The first detection about the instance itself. Throttling does not explain requests that fail at once. */
const detectionAt = (instance: InstanceState, { fallbackCauses, cluster }: Context): Detected | undefined =>
  fallbackCauses
    .get(instance)
    ?.find(
      ({ detector }) =>
        !detector.onlyDelays || !waitStates(cluster).has(instance) || isDelayed(instance, cluster),
    );

/** Whether a cause of the vertex began at a fitting time. A limit is measured now, so it is never too old. */
const hasPlausibleOnset = (vertex: Vertex, effectMs: number, { cluster, rootsOf }: Context): boolean =>
  rootsOf(vertex).some((root) => {
    const { delaysCallers, isTransient } = root.detector;
    const onset = onsetOf(root.subjects[0], root, cluster);
    // A wait is the slowness itself, seen further along the way of the requests, so its time always fits.
    const isWait = delaysCallers && isTransient;
    if (isWait) return true;
    return !isTooLate(onset, effectMs, cluster) && (delaysCallers || !isTooEarly(onset, effectMs, cluster));
  });

/** The member whose cause is the most common among these members of a service. */
const typicalMember = (
  members: readonly InstanceState[],
  { rootsOf }: Context,
): InstanceState | undefined => {
  const cause = mostCommonCause(
    members.map((member) => rootsOf(member)[0]),
    members[0]?.service ?? '',
  );
  return members.find((member) => rootsOf(member)[0] === cause);
};

/** The boot step or the instance that a unit belongs to. */
const vertexOfUnit = (unit: UnitName, node: NodeName, { cluster, steps }: Context): Vertex | undefined =>
  steps.find((one) => one.node === node && one.step.unit === unit) ?? instanceOfUnit(cluster, node, unit);

/** A fault that would break even a sound instance, such as the loss of its node. */
const overridingFault: LeadFinder<InstanceState> = (instance, { overridingCauses }) =>
  leadsTo(overridingCauses.get(instance)?.[0]);

/** The dependency that blocks the instance, or the boot step that it still needs. Both come with its verdict. */
const unavailableDependency: LeadFinder<InstanceState> = ({ blockedBy, missingStep, node }, context) => {
  const { cluster } = context;
  if (blockedBy?.node)
    return leadsTo(instanceAt(cluster, { service: blockedBy.service, node: blockedBy.node }));
  if (blockedBy) return leadsTo(cluster.services.get(blockedBy.service));
  return missingStep === undefined ? [] : leadsTo(vertexOfUnit(missingStep, node, context));
};

/** Another member of the service, if the instance only reports that a peer fails. */
const failingPeer: LeadFinder<InstanceState> = (instance, context) => {
  const blamesPeer = (one: InstanceState) =>
    isCausedByPeer(one) || (one.lacksPrimary && one.memberRole === 'candidate');
  const peers = blamesPeer(instance) ? membersOf(context.cluster, instance.service) : [];
  return leadsTo(
    typicalMember(
      peers.filter((one) => !blamesPeer(one) && isFailingOrUnreachable(one, context.cluster)),
      context,
    ),
  );
};

/** The service as a whole, if the instance fails only because too few members can vote. */
const missingQuorum: LeadFinder<InstanceState> = (instance, { cluster, culpritsIn, causesBySubject }) => {
  const service = cluster.services.get(instance.service);
  if (service?.quorum === undefined || !hasTooFewPeers(instance, service.quorum, cluster)) return [];
  const culprits = culpritsIn(service.name);
  if (culprits.length > 0 && !culprits.includes(instance)) return leadsTo(service);
  return service.quorum.status === 'forming' ? leadsTo(causesBySubject.get(service.name)?.[0]) : [];
};

/** A network fault that hinders the outgoing connections of the instance's node. */
const networkOfNode: LeadFinder<InstanceState> = (instance, { causes }) =>
  mayHaveUnreachablePartner(instance)
    ? leadsTo(causes.find(({ disconnects }) => disconnects?.includes(instance.node)))
    : [];

/** The failed name server of the instance's node, if the instance lacks a name. */
const failedNameServer: LeadFinder<InstanceState> = (instance, { cluster }) => {
  const fault = nameFaults(cluster).find(({ users }) => users.includes(instance));
  return leadsTo(...(fault ? failedResolvers(fault, cluster) : []).filter((one) => one !== instance));
};

/** A dependency on a faulty disk: the member on the same node, the leader, or any if all are affected. */
const diskOfDependency: LeadFinder<InstanceState> = (
  { service, node, verdict, unit },
  { cluster, suspectsByService },
) => {
  // The disk of another service neither kills nor stops a unit.
  if (verdict !== 'degraded' && !(unit && exitedWithError(unit))) return [];
  const [dependency] = allHardDependencies(cluster.topology, service).flatMap((name) => {
    const affectedMembers = (suspectsByService.get(name) ?? []).filter(runsOnFaultyDisk);
    const isEverywhere = affectedMembers.length === membersOf(cluster, name).length;
    return affectedMembers.filter((one) => one.node === node || one.memberRole === 'leader' || isEverywhere);
  });
  return leadsTo(dependency);
};

/** The instances for which this one's connections are seen to wait. */
const observedWaits: LeadFinder<InstanceState> = (instance, { cluster }) => {
  const { hops = [] } = waitStates(cluster).get(instance) ?? {};
  if (hops.length === 0 || isRejectedByDependency(instance, cluster)) return [];
  return hops.flatMap((hop) => (hop.to ? { to: hop.to, evidence: hopsText([hop], cluster) } : []));
};

/** The suspect instances that an instance may call, the nearest first. */
const suspectDependencies = ({ service, node }: InstanceState, { cluster, suspectsByService }: Context) =>
  [...dependencyPaths(cluster, service)].flatMap(([name, path]) =>
    (suspectsByService.get(name) ?? [])
      .filter((one) => !path.isLocal || one.node === node)
      .map((to) => ({ to, path })),
  );

/** Keeps the leads to the first service, and names the services between the effect and that one. */
const leadsToNearestService = (dependencies: ReturnType<typeof suspectDependencies>): Leads =>
  dependencies
    .filter(({ to }) => to.service === dependencies[0]?.to.service)
    .map(({ to, path: { through } }) => ({
      to,
      evidence: `it needs ${to.service}${through.length > 0 ? `, through ${sentenceList(through)}` : ''}`,
    }));

/** The instance runs, and the way in which it fails may come from a service that it calls. */
const mayBeHurtByDependency = (instance: InstanceState, cluster: ClusterHealth): boolean =>
  instance.verdict === 'ok'
    ? waitStates(cluster).has(instance)
    : mayHaveUnreachablePartner(instance) || failingFronts(instance).length > 0;

/** A dependency that runs, but holds up its callers: it waits, has reached a limit, or has a fault inside. */
const slowDependency: LeadFinder<InstanceState> = (instance, context) => {
  const { cluster } = context;
  if (!mayBeHurtByDependency(instance, cluster)) return [];
  const isRejected = isRejectedByDependency(instance, cluster);
  const delaysInstance = (dependency: InstanceState): boolean => {
    const { delaysCallers, onlyDelays, isTransient } = detectionAt(dependency, context)?.detector ?? {};
    if (dependency.reason?.kind === 'internal-fault') return true;
    const isOnlyWait = waitStates(cluster).get(dependency)?.hops.length || (delaysCallers && isTransient);
    if (isOnlyWait) return !isRejected;
    return (
      delaysCallers === true &&
      (!onlyDelays || isDelayed(instance, cluster) || isDelayed(dependency, cluster))
    );
  };
  const effectMs = effectOnsetMs(instance, cluster);
  return leadsToNearestService(
    suspectDependencies(instance, context).filter(
      ({ to }) => delaysInstance(to) && hasPlausibleOnset(to, effectMs, context),
    ),
  );
};

/** A failing member of a dependency, for an instance that passes its checks while its requests fail. */
const failingDependency: LeadFinder<InstanceState> = (instance, context) => {
  const { cluster } = context;
  if (instance.verdict !== 'ok' || !waitStates(cluster).get(instance)?.delay.isHarmful) return [];
  const errors = relatedErrors(instance, cluster);
  // The application's own reason counts for more than a fault that it may not even notice.
  const hasOtherReason = errors.length > 0 && !errors.some(isAboutConnection);
  const affectsCaller = (dependency: InstanceState, { isGuess }: DependencyPath): boolean => {
    const service = cluster.services.get(dependency.service);
    // A dependency that is wholly unavailable is blamed, unless it is only guessed and the log gives another reason.
    if (!isServing(service)) return !isGuess || !hasOtherReason;
    // No other member does the work of a primary, so its callers' errors are symptoms of its fault.
    if (dependency.fixedRole === 'primary') return true;
    // The service still works. One failing member is not blamed if a quorum covers for it, or if its stop is planned.
    return (
      !hasOtherReason &&
      service?.quorum?.status !== 'held' &&
      !maintenanceFor(cluster, instanceSubject(dependency))
    );
  };
  const effectMs = effectOnsetMs(instance, cluster);
  return leadsToNearestService(
    suspectDependencies(instance, context).filter(
      ({ to, path }) =>
        isFailingOrUnreachable(to, cluster) &&
        affectsCaller(to, path) &&
        hasPlausibleOnset(to, effectMs, context),
    ),
  );
};

/** A failing service that an error about a connection names. This finds dependencies that the topology lacks. */
const serviceInLog: LeadFinder<InstanceState> = (instance, context) => {
  const { cluster, suspectsByService } = context;
  const errors = mayBeHurtByDependency(instance, cluster)
    ? relatedErrors(instance, cluster).filter(isAboutConnection)
    : [];
  for (const error of errors.slice(0, MAX_COMPARED)) {
    const to = [...suspectsByService.values()]
      .flatMap((members) =>
        members.filter((one) => isFailingOrUnreachable(one, cluster)).slice(0, MAX_COMPARED),
      )
      .filter((one) => ![error.name, instance.service].includes(one.service))
      .filter(({ unit }) => !(unit && isTriggeredOneshot(unit)))
      .find(
        (one) =>
          namesInstance(error, one, cluster) &&
          hasPlausibleOnset(one, effectOnsetMs(instance, cluster), context),
      );
    if (to) return [{ to, evidence: `${error.name} logs: ${messageOf(error.text)}` }];
  }
  return [];
};

/** An error in the log. An instance that has a detection of its own quotes its errors there. */
const errorInLog: LeadFinder<InstanceState> = (instance, context) => {
  const { cluster, causes } = context;
  const [error] = mayBeHurtByDependency(instance, cluster) ? relatedErrors(instance, cluster) : [];
  // A dependency that rejects a request does not make it slow.
  if (error?.instance === undefined || (error.instance !== instance && isDelayed(instance, cluster)))
    return [];
  if (detectionAt(error.instance, context)) return error.instance === instance ? [] : leadsTo(error.instance);
  return leadsTo(
    causes.find(({ detector, services }) => detector.onlyQuotesLog && services?.includes(error.name)),
  );
};

const ownDetection: LeadFinder<InstanceState> = (instance, context) =>
  leadsTo(detectionAt(instance, context));

const typicalCulprit: LeadFinder<ServiceState> = ({ name }, context) =>
  leadsTo(typicalMember(context.culpritsIn(name), context));

const missingService: LeadFinder<ServiceState> = ({ missingDependency = '' }, { cluster }) =>
  leadsTo(cluster.services.get(missingDependency));

const groupFault: LeadFinder<ServiceState> = ({ name }, { causesBySubject }) =>
  leadsTo(causesBySubject.get(name)?.[0]);

const holdingUnit: LeadFinder<StepVertex> = ({ step, node }, context) =>
  step.state === 'held' ? leadsTo(vertexOfUnit(step.by ?? '', node, context)) : [];

const stepFault: LeadFinder<StepVertex> = ({ step, node }, { causesBySubject }) =>
  leadsTo(causesBySubject.get(subjectName(stepSubject(step, node)))?.[0]);

const instanceOfStep: LeadFinder<StepVertex> = ({ step: { service = '' }, node }, { cluster }) =>
  leadsTo(instanceAt(cluster, { service, node }));

/** For a symptom about a whole service: the members that are to blame, or else the service itself. */
const failingMembers: LeadFinder<Detected> = ({ subjects: [subject] }, { cluster, culpritsIn }) => {
  const service = subject?.kind === 'service' ? cluster.services.get(subject.service) : undefined;
  if (service === undefined) return [];
  const { name, verdict, quorum, missingDependency } = service;
  const isGroupLost = quorum !== undefined && (verdict === 'down' || quorum.status === 'lost');
  if (isGroupLost && culpritsIn(name).length > 0) return leadsTo(...culpritsIn(name));
  const members = membersOf(cluster, name);
  // A group can fail although each of its members is healthy and it lacks nothing that it needs.
  if (missingDependency === undefined && !members.some((one) => isFailingOrUnreachable(one, cluster)))
    return leadsTo(service);
  return leadsTo(...members.filter((one) => needsCause(one, cluster)));
};

/** For a symptom such as failing requests: the instances that should serve them. */
const servingInstances: LeadFinder<Detected> = ({ servedBy = [], sinceMs = 0 }, context) =>
  leadsTo(...servedBy.filter((one) => hasPlausibleOnset(one, sinceMs, context)));

const entryPointFault: LeadFinder<Detected> = ({ entryPoint }, { causes }) =>
  leadsTo(causes.find((one) => entryPoint && one.entryPoint === entryPoint));

type RuleTable<Effect> = readonly (readonly [Basis, LeadFinder<Effect>])[];

/**
 * In each table, the first rule that leads to a cause decides. For an instance, outside faults that would break even a
 * sound one come first, then observed waits and logged names, then inferences from the topology. Its logged errors and
 * its own detection are the fallbacks.
 */
const INSTANCE_RULES: RuleTable<InstanceState> = [
  ['same-node', overridingFault],
  ['dependency', unavailableDependency],
  ['same-group', failingPeer],
  ['same-group', missingQuorum],
  ['same-node', networkOfNode],
  ['dependency', failedNameServer],
  ['dependency', diskOfDependency],
  ['observed-wait', observedWaits],
  ['log-record', serviceInLog],
  ['dependency', slowDependency],
  ['dependency', failingDependency],
  ['log-record', errorInLog],
  ['direct', ownDetection],
];

const SERVICE_RULES: RuleTable<ServiceState> = [
  ['same-group', typicalCulprit],
  ['dependency', missingService],
  ['direct', groupFault],
];

const STEP_RULES: RuleTable<StepVertex> = [
  ['dependency', holdingUnit],
  ['direct', stepFault],
  ['dependency', instanceOfStep],
];

const SYMPTOM_RULES: RuleTable<Detected> = [
  ['same-group', failingMembers],
  ['dependency', servingInstances],
  ['direct', entryPointFault],
];

/** The tables by the kind of effect that they explain. `npm run score -- --ablate` switches their rules off in turn. */
export const RULE_TABLES = {
  instance: INSTANCE_RULES,
  service: SERVICE_RULES,
  step: STEP_RULES,
  symptom: SYMPTOM_RULES,
};

const indexBy = <Key>(causes: readonly Detected[], keysOf: (one: Detected) => readonly Key[] | undefined) => {
  const index = new Map<Key, readonly Detected[]>();
  for (const cause of causes)
    for (const key of keysOf(cause) ?? []) index.set(key, [...(index.get(key) ?? []), cause]);
  return index;
};

const contextOf = (
  causes: readonly Detected[],
  cluster: ClusterHealth,
  rootsOf: Context['rootsOf'],
): Context => {
  const fallbackCauses = indexBy(causes, ({ coversUnexplained }) => coversUnexplained);
  const isSuspect = (instance: InstanceState): boolean =>
    isFailingOrUnreachable(instance, cluster) ||
    fallbackCauses.has(instance) ||
    waitStates(cluster).has(instance);
  const culprits = new Map<ServiceName, readonly InstanceState[]>();
  return {
    cluster,
    causes,
    fallbackCauses,
    rootsOf,
    overridingCauses: indexBy(causes, ({ covers }) => covers),
    causesBySubject: indexBy(causes, ({ subjects }) =>
      subjects.filter(({ kind }) => kind === 'step' || kind === 'service').map(subjectName),
    ),
    suspectsByService: Map.groupBy(
      causes.length > 0 ? [...cluster.instances.values()].filter(isSuspect) : [],
      ({ service }) => service,
    ),
    steps: [...cluster.nodes.values()].flatMap(({ name: node, steps }) =>
      steps.map((step) => ({ step, node })),
    ),
    culpritsIn: (service) => {
      const members = culprits.get(service) ?? culpritsOf(cluster, service);
      culprits.set(service, members);
      return members;
    },
  };
};

/**
 * Builds the graph of one evaluation. `causes` are the detections that may be roots, in the order of their detectors.
 */
export const causalGraph = (causes: readonly Detected[], cluster: ClusterHealth) => {
  const context: Context = contextOf(causes, cluster, (vertex) => graph.rootsOf(vertex));
  const rulesFor = <Effect extends Vertex>(
    applies: (vertex: Vertex) => vertex is Effect,
    table: RuleTable<Effect>,
  ) =>
    table.map(
      ([basis, find]): Rule<Vertex> => ({
        basis,
        find: (effect) => (applies(effect) ? find(effect, context) : []),
      }),
    );
  const roots = new Set<Vertex>(causes);
  const graph = createGraph<Vertex, Detected>({
    rules: [
      ...rulesFor(isInstance, RULE_TABLES.instance),
      ...rulesFor(isService, RULE_TABLES.service),
      ...rulesFor(isStepVertex, RULE_TABLES.step),
      ...rulesFor(isDetection, RULE_TABLES.symptom),
    ],
    isRoot: (vertex): vertex is Detected => roots.has(vertex),
    rootsInCycle: (vertex) => (isInstance(vertex) ? [detectionAt(vertex, context) ?? []].flat() : []),
  });
  return graph;
};

export type CausalGraph = ReturnType<typeof causalGraph>;
