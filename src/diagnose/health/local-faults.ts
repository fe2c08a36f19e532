/**
 * Finds health checks that fail because of the console's own side (its host, its network path or its configuration), so
 * that an operator does not restart services that work. The evidence is that all checks fail alike while systemd
 * reports the units as fine, or that the dependents of a failing service stay healthy. An instance is one service on
 * one node, and its `Placement` holds its index and its checks. Pure.
 */

import { isRejectingConnections } from '../../facts/health-response.ts';
import { isDatesCheck } from '../../model/checks/certificates.ts';
import type { ClusterFacts } from '../../model/cluster.ts';
import { type Group, groupsOf } from '../../model/collections.ts';
import type { Condition } from '../../model/health-conditions.ts';
import { loadFault } from '../../model/load-faults.ts';
import type { ProbeFailureKind } from '../../model/observation.ts';
import type { LocalFaultKind } from '../../model/reason.ts';
import { checksOn, dependentsOf, isHardDependency } from '../../model/topology/graph.ts';
import type { Placement } from '../../model/topology/placements.ts';
import type { CheckSpec, ServiceName, Topology } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import type { NodeContext } from './evaluation-input.ts';

type Input = {
  readonly topology: Topology;
  readonly facts: ClusterFacts;
  readonly places: readonly Placement[];
  /** By placement index. */
  readonly instances: readonly EvaluatedInstance[];
  /** By node index. */
  readonly contexts: readonly NodeContext[];
};

/** An instance that fails although systemd, where it could be asked, finds nothing wrong with its unit. */
type FailingInstance = {
  readonly place: Placement;
  readonly instance: EvaluatedInstance;
  /** How all of its failing checks fail; undefined when they fail differently, or when one answers. */
  readonly failure: ProbeFailureKind | 'slow' | undefined;
};

/** How long dependents of a failed service may stay healthy on what they have cached, ms. */
const CACHE_GRACE_MS = 10_000;
/** Fewer slow services than this may be slow for reasons of their own. */
const MIN_SLOW_SERVICES = 3;

const isUnitFine = ({ unit }: EvaluatedInstance): boolean =>
  unit === undefined || (isUp(unit) && loadFault(unit) === undefined);

const commonFailureOf = ({ checks }: EvaluatedInstance, facts: ClusterFacts): FailingInstance['failure'] => {
  const failures = new Set(
    checks.flatMap(({ id, verdict, reason }): readonly FailingInstance['failure'][] => {
      if (verdict === 'ok') return [];
      if (verdict === 'degraded') return [reason?.kind === 'slow' ? 'slow' : undefined];
      const last = facts.checks.get(id)?.last;
      return [last === undefined || last.ok || verdict === 'unknown' ? undefined : last.failure.kind];
    }),
  );
  const [failure] = failures;
  return failures.size === 1 ? failure : undefined;
};

const failingInstancesOf = ({ facts, places, instances }: Input): readonly FailingInstance[] =>
  places.flatMap((place) => {
    const instance = instances[place.index];
    if (instance === undefined || (instance.verdict !== 'down' && instance.verdict !== 'degraded')) return [];
    return isUnitFine(instance) ? [{ place, instance, failure: commonFailureOf(instance, facts) }] : [];
  });

const TLS_FAULTS: Readonly<Partial<Record<ProbeFailureKind | 'slow', LocalFaultKind>>> = {
  'no-tls': 'no-tls',
  'tls-untrusted': 'authority',
  'tls-name': 'server-name',
  protocol: 'handshake',
};

/** Why the instance's HTTPS checks fail in TLS; undefined when one gets through, or fails for another reason. */
const tlsFaultOf = (
  { service, node, checks }: Placement,
  facts: ClusterFacts,
): LocalFaultKind | undefined => {
  const faults = checks.flatMap((id, index): readonly (LocalFaultKind | undefined)[] => {
    if (checksOn(service, node)[index]?.kind.startsWith('https') !== true) return [];
    const last = facts.checks.get(id)?.last;
    return [last === undefined || last.ok ? undefined : TLS_FAULTS[last.failure.kind]];
  });
  return faults.includes(undefined) ? undefined : faults[0];
};

const usesTls = ({ service, node }: Placement): boolean =>
  checksOn(service, node).some(({ kind }) => kind.startsWith('https'));

/** No HTTPS check on any node gets through TLS: what the checks have in common is this host. */
const failsTlsEverywhere = (
  { places, facts, instances }: Input,
  failing: readonly FailingInstance[],
): boolean => {
  const failingIndexes = new Set(failing.map(({ place }) => place.index));
  const checkedPlacements = places.filter((place) => {
    const instance = instances[place.index];
    return usesTls(place) && instance !== undefined && isUnitFine(instance) && !instance.unreachable;
  });
  return (
    new Set(checkedPlacements.map(({ service }) => service)).size > 1 &&
    checkedPlacements.every(
      (place) => failingIndexes.has(place.index) && tlsFaultOf(place, facts) !== undefined,
    )
  );
};

/**
 * Whether the certificate of some node has ever been verified. Until then, an unknown CA is only missing from the
 * configuration. A site does not count: its CA is usually a public one, and discovery remembers whether it was trusted.
 */
const knowsCaOfNodes = ({ facts }: Input): boolean =>
  facts.checks
    .values()
    .some(
      ({ target: { spec }, lastOk, lastResponse }) =>
        (lastOk ?? lastResponse) !== undefined && verifiesNode(spec),
    );

/** Whether the check passes only if this host trusts the CA of the node. */
const verifiesNode = (spec: CheckSpec): boolean =>
  (spec.kind === 'https' || ('tls' in spec && spec.tls === true)) &&
  !(spec.site || spec.allowUnknownCa || isDatesCheck(spec));

/** Whether the instance fails only because this host does not trust its CA. */
const hasUnknownCa = ({ place, failure }: FailingInstance, { facts }: Input): boolean =>
  failure === 'tls-untrusted' &&
  place.checks
    .flatMap((id) => facts.checks.get(id) ?? [])
    .every(({ target, last }) => last?.ok !== false || verifiesNode(target.spec));

/** Every node with checks is reachable over ssh, and none of its checks gets an answer. */
const isSilentEverywhere = ({ places, contexts }: Input): boolean => {
  const checkedNodeIndexes = new Set(
    places.flatMap(({ nodeIndex, checks }) => (checks.length > 0 ? [nodeIndex] : [])),
  );
  return (
    checkedNodeIndexes.size > 1 &&
    [...checkedNodeIndexes].every(
      (at) => contexts[at]?.reachable === true && contexts[at]?.areAllChecksSilent === true,
    )
  );
};

/** True if all checked instances of several services refuse connections, although their units are active. */
const isRefusedEverywhere = ({ places }: Input, failing: readonly FailingInstance[]): boolean => {
  const refused = failing.filter(
    ({ failure, instance }) => failure === 'refused' && instance.unit !== undefined,
  );
  return (
    new Set(refused.map(({ place }) => place.service)).size > 1 &&
    refused.length === places.filter(({ checks }) => checks.length > 0).length
  );
};

/** On every node, at least half of the instances with checks answer, but too slowly. */
const isSlowEverywhere = ({ places }: Input, failing: readonly FailingInstance[]): boolean => {
  const slow = failing.filter(({ failure }) => failure === 'slow');
  if (new Set(slow.map(({ place }) => place.service)).size < MIN_SLOW_SERVICES) return false;
  const checkedPlacements = places.filter(({ checks }) => checks.length > 0);
  const byNode = groupsOf(checkedPlacements, ({ nodeIndex }) => nodeIndex);
  const slowCountAt = (at: number): number => slow.filter(({ place }) => place.nodeIndex === at).length;
  return byNode.length > 1 && byNode.every((onNode) => 2 * slowCountAt(onNode[0].nodeIndex) >= onNode.length);
};

/**
 * True when all instances of a service fail alike, but most instances that require it are healthy and none reports it
 * as disconnected. If the service passed before, the dependents must have passed CACHE_GRACE_MS or more after it began
 * to fail. An active unit alone proves nothing.
 */
const isContradictedByDependents = (input: Input, members: Group<FailingInstance>): boolean => {
  const { topology, facts, places, instances } = input;
  const [first] = members;
  const { service } = first.place;
  const reachable = places.filter(
    (place) => place.service === service && instances[place.index]?.unreachable !== true,
  );
  if (members.length !== reachable.length) return false;
  const dependentNames = new Set<ServiceName>(
    dependentsOf(topology, service.name).flatMap((one) => (isHardDependency(one) ? one.service : [])),
  );
  const dependants = places.filter((place) => dependentNames.has(place.service.name));
  const checks = members.flatMap(({ place }) => place.checks.flatMap((id) => facts.checks.get(id) ?? []));
  const failureTimes = checks.flatMap((one) => (one.failuresInRow > 0 ? (one.firstFailure?.atMs ?? []) : []));
  const hasPassed = checks.some(({ lastOk }) => lastOk !== undefined);
  // A service that answered before and now times out is hanging, since its port was right. If only new connections
  // fail, healthy dependents prove nothing, because they use their existing connections.
  if (hasPassed && (first.failure === 'timeout' || isRejectingConnections(first.failure))) return false;
  const fromMs = hasPassed ? Math.min(...failureTimes) + CACHE_GRACE_MS : Number.NEGATIVE_INFINITY;
  const isHealthy = (place: Placement): boolean =>
    instances[place.index]?.verdict === 'ok' &&
    place.checks.every((id) => (facts.checks.get(id)?.lastOk?.atMs ?? Number.NEGATIVE_INFINITY) >= fromMs);
  const reportsDisconnected = ({ index }: Placement): boolean =>
    instances[index]?.disconnectedServices.includes(service.name) === true;
  return !dependants.some(reportsDisconnected) && 2 * dependants.filter(isHealthy).length > dependants.length;
};

/** The fault of an instance whose check never reached its node: name resolution, ssh or routing failed. */
const unsentRequestFault = (
  { failure, place }: FailingInstance,
  { contexts, facts }: Input,
): LocalFaultKind | undefined => {
  if (failure === 'dns') return 'name';
  // While ssh is down, a refusal or a timeout comes from sshd or a jump host, and not from the service.
  const isOverSsh = place.checks.every((id) => {
    const { last } = facts.checks.get(id) ?? {};
    return last?.ok !== false || last.fromNode !== undefined;
  });
  const hasNoResponse = failure === 'refused' || failure === 'timeout' || failure === 'unreachable';
  if (failure === 'ssh' || (hasNoResponse && isOverSsh && facts.connections.get(place.node)?.state !== 'up'))
    return 'ssh';
  const nodeContext = contexts[place.nodeIndex];
  // The node answers over ssh. If another check got through, there is a route, and a firewall on the node rejects this
  // one.
  return failure === 'unreachable' && nodeContext?.reachable === true && nodeContext.areAllChecksSilent
    ? 'route'
    : undefined;
};

/** Failures that a wrong port or TLS setting on our side does not explain. */
const SERVER_SIDE_FAILURES: readonly FailingInstance['failure'][] = [
  'slow',
  'hung',
  'tls-expired',
  'too-large',
];

/** The setting of ours that would explain why a service's members all fail alike; undefined if there is none. */
const suspectedSettingOf = (members: Group<FailingInstance>): LocalFaultKind | undefined => {
  const [{ failure }] = members;
  if (!failure || members.some((member) => member.failure !== failure)) return undefined;
  return SERVER_SIDE_FAILURES.includes(failure) ? undefined : (TLS_FAULTS[failure] ?? 'port');
};

/**
 * The fault on our side for each affected instance, by its placement index; usually empty. The first match wins:
 * 1. One instance: its request never reached the node.
 * 2. The whole cluster: the checks time out, fail in TLS, are refused (a wrong `port`) or are slow everywhere.
 * 3. One service: all its instances fail alike, but its dependents are healthy.
 */
export const localFaultsByPlacement = (input: Input): ReadonlyMap<number, LocalFaultKind> => {
  const failing = failingInstancesOf(input);
  const faultByIndex = new Map<number, LocalFaultKind>();
  if (failing.length === 0) return faultByIndex;
  const assignFaults = (
    instances: readonly FailingInstance[],
    faultOf: (candidate: FailingInstance) => LocalFaultKind | undefined,
  ): void => {
    for (const candidate of instances) {
      const fault = faultByIndex.has(candidate.place.index) ? undefined : faultOf(candidate);
      if (fault !== undefined) faultByIndex.set(candidate.place.index, fault);
    }
  };

  assignFaults(failing, (candidate) => unsentRequestFault(candidate, input));
  if (isSilentEverywhere(input))
    assignFaults(failing, ({ failure }) => (failure === 'timeout' ? 'silence' : undefined));
  if (failsTlsEverywhere(input, failing))
    assignFaults(failing, ({ place }) => tlsFaultOf(place, input.facts));
  // During a first boot, only one service may be up so far.
  if (!knowsCaOfNodes(input))
    assignFaults(failing, (candidate) => (hasUnknownCa(candidate, input) ? 'authority' : undefined));
  if (isRefusedEverywhere(input, failing)) assignFaults(failing, () => 'port');
  if (isSlowEverywhere(input, failing))
    assignFaults(failing, ({ failure }) => (failure === 'slow' ? 'slow' : undefined));
  for (const members of groupsOf(failing, ({ place }) => place.service)) {
    if (faultByIndex.has(members[0].place.index)) continue;
    const fault = suspectedSettingOf(members);
    if (fault !== undefined && isContradictedByDependents(input, members)) assignFaults(members, () => fault);
  }
  return faultByIndex;
};

/** With a fault on our side, an instance is `ok` if its answers are merely slow, and otherwise `unknown`. */
export const localFaultCondition = ({ reason }: EvaluatedInstance, fault: LocalFaultKind): Condition => ({
  verdict: fault === 'slow' ? 'ok' : 'unknown',
  reason: { kind: 'local-fault', fault, because: reason },
});
