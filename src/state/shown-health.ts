/**
 * Decides how loud each row is. Checks judge an instance by itself, so a database that holds a lock is only degraded,
 * the web server in front of it is down, and the pooler between them is ok. The screen instead follows the causal graph:
 * the cause gets the loudest mark, and everything between it and the users says what it waits for. The tables of
 * `status` do the same. Plans, events, metrics and the cluster's JSON have the evaluated states, so that one fault raises one alert. Pure.
 */

import { detectorOf } from '../diagnose/detectors/list.ts';
import { isWorse, worst } from '../diagnose/health/rollup.ts';
import { reasonCell } from '../diagnose/reasons/text.ts';
import { dependencyPaths } from '../diagnose/signals/dependencies.ts';
import { failureReason, servicesWithFailures } from '../diagnose/signals/requests.ts';
import type {
  Cluster,
  InstanceState,
  LevelState,
  NodeState,
  ServiceState,
  Verdict,
} from '../model/cluster.ts';
import { type CausalEdge, causesOf, type Finding, type Subject, subjectName } from '../model/finding.ts';
import { type InstanceId, instanceId } from '../model/inventory.ts';
import { explainedBy, instancesAmong, isStandby, membersOf } from '../model/lookup.ts';
import { note, type Reason } from '../model/reason.ts';
import type { ServiceName } from '../model/topology.ts';
import { isUp } from '../model/unit-state.ts';
import { displayedCluster, oncePer } from './derived.ts';

/** A state as the screen shows it. `mark` sets the symbol and the colour, if they are louder than the verdict. */
export type Shown<State> = State & { readonly mark?: Verdict };

export const markOf = ({ mark, verdict }: Shown<{ readonly verdict: Verdict }>): Verdict => mark ?? verdict;

/** The word beside the mark. A cause with the mark of an outage still runs, so it is neither "down" nor "degraded". */
export const wordOf = ({ mark, verdict }: Shown<{ readonly verdict: Verdict }>): string =>
  mark === undefined ? verdict : 'faulty';

export type ShownHealth = {
  readonly instances: ReadonlyMap<InstanceId, Shown<InstanceState>>;
  readonly services: ReadonlyMap<string, Shown<ServiceState>>;
  readonly nodes: ReadonlyMap<string, Shown<NodeState>>;
  readonly levels: readonly LevelState[];
};

/** The causes that are present now. The subject of a recovery has been repaired. */
export const activeCauses = ({ causes }: Cluster): readonly Finding[] =>
  causes.filter(
    (cause) =>
      !cause.inMaintenance &&
      !detectorOf(cause).isRecovery &&
      (cause.verdict === 'down' || cause.verdict === 'degraded'),
  );

/** An instance that suffers because of the service `upstream`. */
type Victim = { readonly instance: InstanceState; readonly upstream: ServiceName; readonly verb: string };

/** The effect of an edge that leads to another service, and the members of the services between the two. */
const victimsOn = (edge: CausalEdge, cause: Finding, cluster: Cluster): readonly Victim[] => {
  const [instance] = instancesAmong(cluster, [edge.effect]);
  const [target] = edge.cause ? [edge.cause] : cause.subjects;
  const upstream = target?.kind === 'instance' || target?.kind === 'service' ? target.service : undefined;
  if (instance === undefined || upstream === undefined || cause.services.includes(instance.service))
    return [];
  if (upstream === instance.service || edge.basis === 'direct' || edge.basis === 'same-node') return [];
  if (edge.basis === 'observed-wait') return [{ instance, upstream, verb: 'waits for' }];
  const { through = [] } = dependencyPaths(cluster, instance.service).get(upstream) ?? {};
  const between = through.flatMap((name) => membersOf(cluster, name)).filter((one) => one.verdict === 'ok');
  return [instance, ...between].map((one) => ({ instance: one, upstream, verb: 'needs' }));
};

const withReason = (
  instance: InstanceState,
  verdict: Verdict,
  reason: Reason,
  sinceMs: number,
): InstanceState => ({
  ...instance,
  verdict,
  reason,
  sinceMs,
  label: reasonCell(reason),
});

/** A victim is not ok, and is not down either while its unit runs. Undefined if its own state says that already. */
const shownVictim = (
  { instance, upstream, verb }: Victim,
  { sinceMs }: Finding,
): InstanceState | undefined => {
  if (instance.verdict === 'ok' && !isStandby(instance))
    return withReason(
      instance,
      'degraded',
      note(`${verb} ${upstream}`, { short: `needs ${upstream}`, label: 'affected' }),
      sinceMs,
    );
  const isOnlyHeldUp = instance.verdict === 'down' && isUp(instance.unit);
  return isOnlyHeldUp
    ? withReason(instance, 'blocked', { kind: 'blocked', by: upstream }, instance.sinceMs)
    : undefined;
};

/** The proxies that pass their checks while they hand the failures of another service on to the users. */
const relayingInstances = (cluster: Cluster): readonly InstanceState[] =>
  (cluster.findings.some((one) => detectorOf(one).measuresUsers)
    ? servicesWithFailures(cluster)
    : []
  ).flatMap((failing) =>
    failing.failures.flatMap(({ instance }) =>
      instance.verdict === 'ok'
        ? withReason(instance, 'degraded', failureReason(failing), failing.sinceMs)
        : [],
    ),
  );

const isRunningAndNotDown = ({ unit, verdict }: InstanceState): boolean => isUp(unit) && verdict !== 'down';

const reasonOf = ({ why }: Finding): Reason => note(why);

/** The running services that still suffer from a repaired cause. None of them is red, as it would look like a new one. */
const recoveringServices = (cluster: Cluster): readonly ServiceState[] => {
  const recoveries = cluster.causes.filter((cause) => detectorOf(cause).isRecovery);
  const names = new Set(recoveries.flatMap((one) => explainedBy(one, cluster)).map(({ service }) => service));
  return [...names]
    .flatMap((name) => cluster.services.get(name) ?? [])
    .filter(({ name, verdict }) => verdict === 'down' && membersOf(cluster, name).every(isRunningAndNotDown))
    .map((service) => ({ ...service, verdict: 'degraded' }));
};

/** The instances whose shown verdict differs from the evaluated one. A later entry replaces an earlier one. */
const changedInstances = (cluster: Cluster): ReadonlyMap<InstanceId, InstanceState> => {
  const causes = activeCauses(cluster);
  const subjects = causes.flatMap((cause) =>
    instancesAmong(cluster, cause.subjects).map((instance) => ({ instance, cause })),
  );
  const subjectIds = new Set(subjects.map(({ instance }) => instance.id));
  const victims = causes.flatMap((cause) =>
    (cause.edges ?? [])
      .flatMap((edge) => victimsOn(edge, cause, cluster))
      .flatMap((victim) => (subjectIds.has(victim.instance.id) ? [] : (shownVictim(victim, cause) ?? []))),
  );
  const healthySubjects = subjects.flatMap(({ instance, cause }) =>
    instance.verdict === 'ok' && !isStandby(instance)
      ? withReason(instance, 'degraded', reasonOf(cause), cause.sinceMs)
      : [],
  );
  return new Map([...relayingInstances(cluster), ...victims, ...healthySubjects].map((one) => [one.id, one]));
};

/** A service follows its changed members: it is no longer ok, or is blocked if none of them is down any more. */
const shownService = (service: ServiceState, members: readonly InstanceState[], changed: InstanceState) => {
  const isBlocked =
    service.verdict === 'down' &&
    changed.verdict === 'blocked' &&
    members.every(({ verdict }) => verdict !== 'down');
  return service.verdict === 'ok' || isBlocked
    ? { ...service, verdict: changed.verdict, reason: changed.reason, sinceMs: changed.sinceMs }
    : service;
};

/** A node follows its instances, if they are all that its verdict rests on. */
const shownNode = (node: NodeState, members: readonly InstanceState[]): NodeState => {
  const verdict = worst(members.map((one) => one.verdict));
  const isLouder = node.verdict === 'ok' && verdict === 'degraded';
  const hasOwnFault = !node.reachable || node.hostFaults.length > 0 || Boolean(node.failedUnits?.length);
  const isMilder = node.verdict === 'down' && !hasOwnFault && verdict !== 'down';
  if (!isLouder && !isMilder) return node;
  const affected = members.filter((one) => one.verdict !== 'ok');
  const reason = note(affected.map((one) => `${one.service} ${one.verdict}`).join(', '));
  return { ...node, verdict, reason, sinceMs: Math.min(...affected.map(({ sinceMs }) => sinceMs)) };
};

/** Whether users or another row are red because of the cause. */
const hasRedEffect = (cause: Finding, cluster: Cluster, shown: ShownHealth): boolean => {
  const { headline, findings } = cluster;
  const explainsHeadline = findings
    .slice(0, 1)
    .some((first) => causesOf(first).some(({ id }) => id === cause.id));
  const isRed = ({ id, service }: InstanceState): boolean =>
    shown.instances.get(id)?.verdict === 'down' || shown.services.get(service)?.verdict === 'down';
  return (headline.verdict === 'down' && explainsHeadline) || explainedBy(cause, cluster).some(isRed);
};

/** The states as rows show them. A healthy cluster is returned as it is. */
export const shownHealthIn = (cluster: Cluster): ShownHealth => {
  const causes = activeCauses(cluster);
  const findings = [...causes, ...cluster.warnings.filter(({ verdict }) => verdict === 'degraded')];
  const changed = changedInstances(cluster);
  const recovering = recoveringServices(cluster);
  if (findings.length + changed.size + recovering.length === 0) return cluster;
  const instances = new Map<InstanceId, Shown<InstanceState>>([...cluster.instances, ...changed]);
  const services = new Map<string, Shown<ServiceState>>(cluster.services);
  for (const service of recovering) services.set(service.name, service);
  const nodes = new Map<string, Shown<NodeState>>(cluster.nodes);
  const update = <Key, State>(states: Map<Key, State>, key: Key, change: (state: State) => State): void => {
    const state = states.get(key);
    if (state !== undefined) states.set(key, change(state));
  };
  const degrade =
    (reason: Reason, sinceMs: number) =>
    <State extends { readonly verdict: Verdict }>(state: State): State =>
      state.verdict === 'ok' ? { ...state, verdict: 'degraded', reason, sinceMs } : state;
  const raise = <State extends { readonly verdict: Verdict }>(state: State): State =>
    state.verdict === 'degraded' ? { ...state, mark: 'down' } : state;

  for (const [name, [first]] of Map.groupBy(changed.values(), ({ service }) => service))
    update(services, name, (service) => {
      const members = service.instances.flatMap((id) => instances.get(id) ?? []);
      return first ? shownService(service, members, first) : service;
    });
  for (const finding of findings)
    for (const node of finding.subjects.filter(({ kind }) => kind === 'node').map(subjectName))
      update(nodes, node, degrade(reasonOf(finding), finding.sinceMs));
  for (const [name, members] of Map.groupBy(instances.values(), ({ node }) => node))
    update(nodes, name, (node) => shownNode(node, members));

  const shown = { instances, services, nodes, levels: cluster.levels };
  const raiseSubject = (subject: Subject): void => {
    if (subject.kind === 'instance') update(instances, instanceId(subject.service, subject.node), raise);
    if (subject.kind === 'instance' || subject.kind === 'service') update(services, subject.service, raise);
    if (subject.kind !== 'service') update(nodes, subject.node, raise);
  };
  for (const cause of causes.filter((one) => hasRedEffect(one, cluster, shown)))
    for (const subject of cause.subjects) raiseSubject(subject);

  const levels = cluster.levels.map((level) => {
    const members = level.services.flatMap((name) => services.get(name) ?? []);
    const isChanged = members.some((one) => one !== cluster.services.get(one.name));
    const verdict = worst(members.flatMap((one) => (one.instances.length > 0 ? markOf(one) : [])));
    return isChanged && isWorse(verdict, 'ok') ? { ...level, verdict } : level;
  });
  return { ...shown, levels };
};

/** The states of the displayed cluster as its rows show them. */
export const shownHealthOf = oncePer(displayedCluster, (state) => shownHealthIn(displayedCluster(state)));
