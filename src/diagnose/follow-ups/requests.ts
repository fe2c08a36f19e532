/** Chooses the follow-ups for a node: the things that the errors of its units name, and its full disks. Pure. */

import { errorTopicOf, unexecutedProgram } from '../../logs/known-errors.ts';
import { finalRecordsOf, mayHaveHadClients } from '../../logs/runs.ts';
import { newLinesOn } from '../../logs/unusual-lines.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { isContainer } from '../../model/containers.ts';
import {
  addressesIn,
  type FollowUpRequest,
  type FollowUpRequests,
  portsInMessage,
} from '../../model/follow-ups.ts';
import type { NodeName } from '../../model/inventory.ts';
import { oncePerCluster } from '../../model/lookup.ts';
import type { LogLine, UnitFacts } from '../../model/observation.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import {
  elapsedOnNode,
  exitedAtOnce,
  failedBeforeProgram,
  hasBrokenFile,
  isActivating,
  isFailing,
  isMissing,
  isUp,
  wasStartJobDropped,
} from '../../model/unit-state.ts';
import { nearlyFullDisks, usedUpDisks } from '../health/host-faults.ts';
import { hasDependencyFailed } from './requirements.ts';
import { missingServerOf } from './servers.ts';

/**
 * What the error of the unit's last start names. A client may have chosen the text of a later error, and the paths and
 * ports inside a container are not those of its node.
 */
const namedByError = (unit: UnitFacts, lines: readonly LogLine[], servicePorts: readonly number[]) => {
  if (mayHaveHadClients(unit) || (isContainer(unit.unit) && !failedBeforeProgram(unit))) return { paths: [] };
  const records = finalRecordsOf(unit, lines);
  const { topic, text = '', path } = errorTopicOf(records) ?? {};
  const namedPorts = portsInMessage(text);
  const paths = isContainer(unit.unit) && topic !== 'mount' ? [] : [unexecutedProgram(records), path];
  return {
    paths: paths.filter((one) => one !== undefined),
    ...(topic === 'port' &&
      !/\bunix\b|\.sock\b/iu.test(text) && { ports: namedPorts.length > 0 ? namedPorts : servicePorts }),
    ...(topic === 'address' && { addresses: addressesIn(text) }),
  };
};

const verificationOf = (unit: UnitFacts): FollowUpRequest['verify'] => {
  if (isContainer(unit.unit)) return undefined;
  if (hasBrokenFile(unit)) return 'unit-file';
  if (isMissing(unit)) return 'quadlet';
  return wasStartJobDropped(unit) ? 'boot' : undefined;
};

/** A program that answers while its start has taken this long may never do what systemd waits for, ms. */
const LONG_START_MS = 15_000;

const isStartOverdue = (
  { node, verdict }: InstanceState,
  unit: UnitFacts,
  { facts, atMs }: ClusterHealth,
): boolean => {
  const snapshot = facts.units.get(node);
  const startMs = (snapshot && elapsedOnNode(snapshot, unit.inactiveExitMs, atMs)) ?? 0;
  return verdict === 'late' || Boolean(unit.restarts) || (verdict !== 'starting' && startMs > LONG_START_MS);
};

const requestFor = (instance: InstanceState, cluster: ClusterHealth): FollowUpRequest | [] => {
  const { facts, topology } = cluster;
  const { node, service, unit } = instance;
  if (unit === undefined) return [];
  if (isUp(unit) && !isFailing(unit)) {
    const server = missingServerOf(instance, cluster);
    return server === undefined ? [] : { unit: unit.unit, paths: [], server };
  }
  const verify = verificationOf(unit);
  const doesNotStart =
    isFailing(unit) ||
    (isActivating(unit) && !unit.triggers && !unit.container && isStartOverdue(instance, unit, cluster)) ||
    (exitedAtOnce(unit) && !isContainer(unit.unit)) ||
    hasDependencyFailed(facts, node, unit);
  if (!doesNotStart && verify === undefined) return [];
  const { ports = [], checks = [] } = serviceByName(topology, service) ?? {};
  const servicePorts = [...new Set([...checks, ...ports].flatMap(({ port }) => port || []))];
  return {
    unit: unit.unit,
    ...namedByError(unit, newLinesOn(facts, node, unit.unit).lines, servicePorts),
    ...(verify && { verify }),
    ...(instance.verdict === 'ok' && !isActivating(unit) && !isFailing(unit) && { isOnce: true }),
  };
};

const requestsByNode = oncePerCluster((cluster: ClusterHealth) => {
  const requests = [...cluster.instances.values()].flatMap((instance) =>
    [requestFor(instance, cluster)].flat().map((request) => ({ node: instance.node, request })),
  );
  return Map.groupBy(requests, ({ node }) => node);
});

const fullMounts = ({ facts, atMs }: ClusterHealth, node: NodeName): readonly string[] => {
  const host = facts.hosts.get(node);
  const usedUp = host === undefined ? [] : usedUpDisks(host.now).map(({ mount }) => mount);
  return [
    ...new Set([...usedUp, ...nearlyFullDisks(host, atMs).flatMap(({ mounts }) => mounts.slice(0, 1))]),
  ];
};

export const followUpRequests = (
  cluster: ClusterHealth,
  node: NodeName,
): Omit<FollowUpRequests, 'ports'> => ({
  units: (requestsByNode(cluster).get(node) ?? []).map(({ request }) => request),
  mounts: fullMounts(cluster, node),
});
