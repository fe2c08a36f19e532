/** Common lookups and predicates on the units, nodes and services of a cluster. */

import { isWithheld } from './checks/failures.ts';
import type {
  CheckFacts,
  Cluster,
  ClusterFacts,
  ClusterHealth,
  InstanceState,
  ObservedCluster,
  StepState,
  Verdict,
} from './cluster.ts';
import { type Finding, type Subject, subjectName } from './finding.ts';
import type { IdentifiedIncident } from './incident.ts';
import { type ClusterNode, type Inventory, instanceId, type NodeName } from './inventory.ts';
import type { Change } from './node-changes.ts';
import type { LogLine, SshFailure, SshState, UnitFacts } from './observation.ts';
import { mayBeReplacementGap } from './replacement-gap.ts';
import { serviceByName, stepByName } from './topology/graph.ts';
import { hasUnit } from './topology/service-units.ts';
import type { ServiceName, UnitName } from './topology.ts';
import { isLoopbackAddress } from './traffic.ts';
import { unitIn } from './unit-state.ts';

type WithFacts = Pick<ObservedCluster, 'facts'>;
type WithInstances = Pick<ClusterHealth, 'instances'>;

/** One service on one node. */
type InstanceRef = { readonly service: ServiceName; readonly node: NodeName };

export const nodeByName = ({ nodes }: Pick<Inventory, 'nodes'>, name: NodeName): ClusterNode | undefined =>
  nodes.find((node) => node.name === name);

export const isSshUp = ({ facts }: WithFacts, node: NodeName): boolean =>
  facts.connections.get(node)?.state === 'up';

/** Whether neither the checks nor ssh reach the node. */
export const isNodeUnreachable = ({ nodes }: Pick<ClusterHealth, 'nodes'>, node: NodeName): boolean =>
  nodes.get(node)?.reachable === false;

/** The newest facts of a unit on a node, however old. */
export const unitOn = ({ facts }: WithFacts, node: NodeName, unit: UnitName): UnitFacts | undefined =>
  unitIn(facts.units.get(node), unit);

/** The newest lines of a unit's log that the node has pushed, oldest first. */
export const logLinesOn = ({ facts }: WithFacts, node: NodeName, unit: UnitName): readonly LogLine[] =>
  facts.pushed.get(node)?.logs.get(unit) ?? [];

export const instanceAt = (
  { instances }: WithInstances,
  { service, node }: InstanceRef,
): InstanceState | undefined => instances.get(instanceId(service, node));

/** The unit that decides an instance's health, the worst of several; without data from systemd, the configured one. */
export const unitNameAt = (
  cluster: Pick<ClusterHealth, 'topology' | 'instances'>,
  instance: InstanceRef,
): UnitName | undefined =>
  instanceAt(cluster, instance)?.unit?.unit ?? serviceByName(cluster.topology, instance.service)?.unit;

/** A first-boot step on a node; undefined unless it has a problem. */
export const stepOn = (
  { nodes }: Pick<ClusterHealth, 'nodes'>,
  node: NodeName,
  unit: UnitName,
): StepState | undefined => nodes.get(node)?.steps.find((step) => step.unit === unit);

/** Whether a step's failure is only a symptom: the step cannot succeed while the service that it sets up is down. */
export const isSymptomStep = (
  cluster: Pick<ClusterHealth, 'instances' | 'topology'>,
  node: NodeName,
  { service = '', unit }: StepState,
): boolean => {
  // A step without a service looks up the empty name, which finds no instance.
  const { verdict, missingStep } = instanceAt(cluster, { service, node }) ?? {};
  if (missingStep !== undefined || (verdict !== 'down' && verdict !== 'blocked')) return false;
  // A step that runs before its service cannot fail for want of it.
  const step = stepByName(cluster.topology, unit);
  const preparedService = serviceByName(cluster.topology, service);
  return [...(step?.after ?? []), ...(step?.requires ?? [])].some(
    (name) => preparedService && hasUnit(preparedService, name),
  );
};

/** Whether the instance runs, but no check on its node is answered in time. */
export const isOverdue = ({ nodes }: Pick<ClusterHealth, 'nodes'>, { id, node }: InstanceState): boolean =>
  nodes.get(node)?.overdue?.instances.includes(id) === true;

export const instancesAmong = (
  cluster: WithInstances,
  subjects: readonly Subject[],
): readonly InstanceState[] =>
  subjects.flatMap((subject) => (subject.kind === 'instance' ? (instanceAt(cluster, subject) ?? []) : []));

/** The instances that fail because of a cause, without its subjects. */
export const explainedBy = ({ explains }: Finding, { instances }: WithInstances): readonly InstanceState[] =>
  explains.flatMap((id) => instances.get(id) ?? []);

const causesByInstance = new WeakMap<Cluster['causes'], ReadonlyMap<string, Finding>>();

/** The cause that has the instance as a subject, or that explains it; undefined for a healthy instance. */
export const causeOf = (
  { causes }: Pick<Cluster, 'causes'>,
  instance: InstanceState,
): Finding | undefined => {
  const causeById =
    causesByInstance.get(causes) ??
    new Map(
      causes
        .filter(({ isRestartSeries }) => !isRestartSeries)
        .flatMap((cause) => [...cause.subjects.map(subjectName), ...cause.explains].map((id) => [id, cause])),
    );
  causesByInstance.set(causes, causeById);
  return instance.verdict === 'ok' ? undefined : causeById.get(instance.id);
};

/** The cause that the header lists first; undefined if it lists none. */
export const leadingCause = ({ causes, headline }: Cluster): Finding | undefined =>
  causes.find(({ id }) => id === headline.causes?.[0]?.id);

/** Whether the instance has checks and all of them pass, whatever systemd says about its unit. */
export const answersAllChecks = ({ checks }: InstanceState): boolean =>
  checks.length > 0 && checks.every(({ verdict }) => verdict === 'ok');

/** Since when an instance has its problem, ms since the epoch. Failed attempts to start do not reset this. */
export const unhealthySince = ({ verdict, sinceMs, downSinceMs }: InstanceState): number =>
  verdict === 'down' ? (downSinceMs ?? sinceMs) : sinceMs;

/** The instances on a node, in the order of its services. */
export const instancesOn = (cluster: ClusterHealth, node: NodeName): readonly InstanceState[] =>
  nodeByName(cluster.inventory, node)?.services.flatMap(
    (service) => instanceAt(cluster, { service, node }) ?? [],
  ) ?? [];

/** The instances that an action on the target is about: all those of a node, one, or none for a first-boot step. */
export const instancesOfTarget = (cluster: ClusterHealth, target: Subject): readonly InstanceState[] =>
  target.kind === 'node' ? instancesOn(cluster, target.node) : instancesAmong(cluster, [target]);

/** Whether the instance fails, by itself or because of a dependency. */
export const isUnhealthy = ({ verdict }: InstanceState): boolean =>
  verdict === 'down' || verdict === 'degraded' || verdict === 'late' || verdict === 'blocked';

/** Caches a value for each evaluation, because several detectors or views need it. */
export const oncePerCluster = <T, Evaluation extends ClusterHealth = ClusterHealth>(
  compute: (cluster: Evaluation) => T,
): ((cluster: Evaluation) => T) => {
  const cache = new WeakMap<Evaluation, T>();
  return (cluster) => cache.getOrInsertComputed(cluster, compute);
};

/** The state of a first-boot step; undefined for other subjects, and for a step without a problem. */
export const subjectStep = (
  { nodes }: Pick<ClusterHealth, 'nodes'>,
  subject: Subject,
): StepState | undefined =>
  subject.kind === 'step'
    ? nodes.get(subject.node)?.steps.find(({ name }) => name === subject.step)
    : undefined;

/** The unit of an instance or of a first-boot step; undefined for other subjects. */
export const subjectUnitName = (cluster: ClusterHealth, subject: Subject): UnitName | undefined => {
  if (subject.kind === 'step') return stepByName(cluster.topology, subject.step)?.unit;
  return subject.kind === 'instance' ? unitNameAt(cluster, subject) : undefined;
};

/** The newest facts of the unit of an instance or a first-boot step; undefined for other subjects. */
export const subjectUnit = (cluster: ClusterHealth, subject: Subject): UnitFacts | undefined => {
  const unit = subjectUnitName(cluster, subject);
  return unit === undefined || subject.kind === 'service' ? undefined : unitOn(cluster, subject.node, unit);
};

/** Whether the instance is meant not to run: its service is placed on another node, or was retired from this one. */
export const isStandby = (instance: Pick<InstanceState, 'reason'> | undefined): boolean =>
  instance?.reason?.kind === 'standby' || instance?.reason?.kind === 'retired';

const instancesByServiceCache = new WeakMap<
  ClusterHealth['instances'],
  ReadonlyMap<ServiceName, readonly InstanceState[]>
>();

const NO_INSTANCES: readonly InstanceState[] = [];

/** The instances of a service, in the inventory's order; the same list as long as no instance changes. */
export const instancesOf = ({ instances }: WithInstances, service: ServiceName): readonly InstanceState[] => {
  const byService =
    instancesByServiceCache.get(instances) ?? Map.groupBy(instances.values(), (instance) => instance.service);
  instancesByServiceCache.set(instances, byService);
  return byService.get(service) ?? NO_INSTANCES;
};

/** The instances that should do the work of a service: a standby is healthy, but serves nobody. */
export const membersOf = (cluster: WithInstances, service: ServiceName): readonly InstanceState[] => {
  const instances = instancesOf(cluster, service);
  return instances.some(isStandby) ? instances.filter((instance) => !isStandby(instance)) : instances;
};

/** The route of a node's last checks, ignoring those with their own `host`; undefined before the first. */
export const checkRouteOf = (
  node: NodeName,
  { checks }: Pick<ClusterFacts, 'checks'>,
): ClusterNode['via'] => {
  for (const { target, last } of checks.values())
    if (target.node === node && target.spec.host === undefined && last !== undefined)
      return last.fromNode === undefined ? 'direct' : 'ssh';
  return undefined;
};

/** Why ssh to a node fails; while it reconnects, why the previous attempt failed. */
export const sshFailureOf = (ssh: SshState | undefined): SshFailure | undefined => {
  if (ssh?.state === 'failed') return ssh.failure;
  return ssh?.state === 'connecting' ? ssh.after : undefined;
};

/** Whether ssh needs the operator: to enter a password, code or passphrase, confirm a host key, or fix the login. */
export const needsOperator = (ssh: SshState | undefined): boolean =>
  ssh?.state === 'failed' &&
  ['auth', 'interactive-auth', 'agent', 'expired', 'host-key-unknown'].includes(ssh.failure.kind);

/** Whether `:log in` starts another attempt: the login needs the operator, or its next attempt may be far away. */
export const canLogInAgain = (ssh: SshState | undefined): boolean =>
  needsOperator(ssh) || (ssh?.state === 'failed' && ssh.failure.mayAwaitSignOn === true);

/** Whether ssh works but systemd does not answer, as in rescue mode, where even D-Bus is stopped. */
export const isSystemdSilent = (ssh: SshState | undefined): boolean =>
  ssh?.state === 'failed' && ssh.failure.kind === 'no-systemd';

/** Whether commands reach the node, even if its systemd does not answer. */
export const isConnected = (ssh: SshState | undefined): boolean =>
  ssh?.state === 'up' || isSystemdSilent(ssh);

/** The changes that a node has listed, followed by changed files of its units in places that the list omits. */
export const changesOn = ({ changes, manifest }: ClusterFacts, node: NodeName): readonly Change[] => [
  ...(changes.get(node)?.changes ?? []),
  ...(manifest.get(node)?.units ?? [])
    .flatMap(({ parts }) => parts)
    .flatMap(({ path, changedMs }): Change[] => (changedMs ? [{ kind: 'file', path, atMs: changedMs }] : [])),
];

/** Whether only one node is watched, and the service may have group members elsewhere. No forecast is possible then. */
export const hasUnseenPeers = (cluster: ClusterHealth, name: ServiceName): boolean => {
  if (cluster.nodes.size > 1) return false;
  const { memberRole, clusterSize } = membersOf(cluster, name)[0] ?? {};
  const isMember = cluster.services.get(name)?.quorum !== undefined || memberRole === 'follower';
  return clusterSize === undefined ? isMember : clusterSize > 1;
};

/** The nodes that may run the service unobserved: their services are not known yet, or `--nodes` leaves them out. */
export const unreadNodes = (
  { inventory, facts, topology }: ClusterHealth,
  service: ServiceName,
): readonly NodeName[] => {
  // systemd may answer long before discovery has listed the node's services.
  const isUnread = (node: NodeName): boolean =>
    !facts.units.has(node) || topology.unreadNodes?.includes(node) === true;
  return [
    ...inventory.nodes.filter(({ name, services }) => services.length === 0 && isUnread(name)),
    ...(inventory.omittedNodes ?? []).filter(
      ({ services }) => services.length === 0 || services.includes(service),
    ),
  ].map(({ name }) => name);
};

/** The instances that can be a cause: they fail or are starting, and their node answers. */
export const suspectInstances = oncePerCluster((cluster) =>
  [...cluster.instances.values()].filter(
    (instance) =>
      (isUnhealthy(instance) || instance.verdict === 'starting') &&
      !isNodeUnreachable(cluster, instance.node),
  ),
);

/** The node that has an IP address, as seen from the node `from`. */
export const nodeAtAddress = (
  { inventory, facts }: Pick<ClusterHealth, 'inventory' | 'facts'>,
  host: string,
  from: NodeName,
): NodeName | undefined => {
  const hasAddress = (node: NodeName) => facts.processStats.get(node)?.addresses.includes(host);
  if (isLoopbackAddress(host) || hasAddress(from)) return from;
  const { nodes } = inventory;
  return (nodes.find(({ address }) => address === host) ?? nodes.find(({ name }) => hasAddress(name)))?.name;
};

/** A service that is too slow passes some of its checks, so one good answer after a short hang proves little, ms. */
const AFTER_HANG_MS = 8000;

const hasJustHung = ({ firstFailure, lastFailure }: CheckFacts, nowMs: number): boolean =>
  lastFailure?.ok === false &&
  lastFailure.failure.kind === 'timeout' &&
  nowMs - (firstFailure?.atMs ?? 0) < 2 * AFTER_HANG_MS &&
  nowMs - lastFailure.atMs < AFTER_HANG_MS;

/** Whether the instance is healthy, and this check counts for that. The checks of a standby do not, and fail for good. */
export const countsForHealthyInstance = (
  { target }: CheckFacts,
  instance: InstanceState | undefined,
): boolean => instance?.verdict === 'ok' && instance.checks.some(({ id }) => id === target.id);

/** The checks that fail or have just timed out, although their instances still count as healthy. Usually empty. */
export const unconfirmedFailures = oncePerCluster(({ facts, instances, atMs }) => [
  ...facts.checks
    .values()
    .filter(
      (check) =>
        (check.failuresInRow > 0 || hasJustHung(check, atMs)) &&
        check.lastOk &&
        !isWithheld(check.last) &&
        countsForHealthyInstance(check, instances.get(check.target.instance)) &&
        !mayBeReplacementGap(
          check,
          instances.get(check.target.instance)?.unit,
          facts.units.get(check.target.node),
        ),
    ),
]);

/** The cluster's incident, unless that has ended. */
export const activeIncidentOf = ({ incident }: Pick<Cluster, 'incident'>): IdentifiedIncident | undefined =>
  incident?.phase === 'closed' || incident?.phase === 'past' ? undefined : incident;

const PROBLEM_VERDICTS: readonly Verdict[] = ['down', 'degraded', 'late', 'blocked'];

/** True if the verdict says that something is wrong. A start or a lack of data does not. */
export const isProblemVerdict = (verdict: Verdict): boolean => PROBLEM_VERDICTS.includes(verdict);
