/**
 * Says whether a fault is near enough to an effect, in the topology and in time, to explain it. This file also decides
 * whether a logged error names an instance. Pure.
 */

import { statesReason } from '../../logs/error-line.ts';
import { messageOf } from '../../logs/message.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { nodeAtAddress } from '../../model/lookup.ts';
import { isSystemOrJob, portsOf, serviceByName } from '../../model/topology/graph.ts';
import { dependencyPaths } from '../signals/dependencies.ts';
import type { NodeError } from '../signals/log-errors.ts';
import { explainingErrors, isAboutConnection } from '../signals/log-errors.ts';
import { waitStates } from '../signals/waits.ts';

/** A service that has worked for this long despite a fault does not fail because of that fault, ms. */
const UNRELATED_MS = 300_000;
/** A cause may be detected this long after its effect, because some collectors run rarely, ms. */
const DETECTION_LAG_MS = 60_000;

type Onset = Pick<Finding, 'sinceMs' | 'predatesConsole'>;

/** Whether the cause began long after the effect. What the first polls found may be of any age. */
export const isTooLate = (cause: Onset, effectMs: number, { facts }: ClusterHealth): boolean =>
  cause.sinceMs - (cause.predatesConsole ? effectMs : Math.max(effectMs, facts.startedAtMs)) >
  DETECTION_LAG_MS;

/**
 * Whether the cause began long before the effect. False if the first polls found the effect, whose age is then
 * unknown.
 */
export const isTooEarly = (cause: Onset, effectMs: number, { facts }: ClusterHealth): boolean => {
  const isAgeKnown = effectMs < facts.startedAtMs || effectMs > facts.startedAtMs + DETECTION_LAG_MS;
  return isAgeKnown && effectMs - cause.sinceMs >= UNRELATED_MS;
};

/** "db:5432" or "port 5432". */
const PORT = /(?:\w:|port )(\d{2,5})\b(?![:.]\d)/gu;
const IPV4_ADDRESS = /^\d+(?:\.\d+){3}$/u;

/** The names, ports and nodes that an error mentions. nginx's description of the client is left out. */
const mentionsIn = (error: NodeError, cluster: ClusterHealth) => {
  const message = messageOf(error.text).toLowerCase().split(', client: ')[0] ?? '';
  const ports = [...message.matchAll(PORT)].map(([, port]) => Number(port));
  const names = message.split(/[^\w.-]+/u).map((name) => name.replace(/\.sock(?:et)?$/u, ''));
  const nodes = names.flatMap((name) => {
    if (cluster.nodes.has(name)) return name;
    return IPV4_ADDRESS.test(name) ? (nodeAtAddress(cluster, name, error.node) ?? []) : [];
  });
  return { names, ports, nodes };
};

/**
 * Whether an error names an instance, by a port or the name of its service. The ports of a service that was never seen
 * running are unknown, so its node and a port that no other service has are enough then.
 */
export const namesInstance = (
  error: NodeError,
  { service, node }: InstanceState,
  cluster: ClusterHealth,
): boolean => {
  const { topology } = cluster;
  const { names, ports, nodes } = mentionsIn(error, cluster);
  if (nodes.length > 0 && !nodes.includes(node)) return false;
  const portOwners = topology.services.filter((one) => portsOf(one).some((port) => ports.includes(port)));
  if (names.includes(service) || portOwners.some(({ name }) => name === service)) return true;
  const definition = serviceByName(topology, service);
  const hasUnknownPorts =
    definition !== undefined && !isSystemOrJob(definition) && portsOf(definition).length === 0;
  return hasUnknownPorts && nodes.length > 0 && ports.length > 0 && portOwners.length === 0;
};

/** When the instance became slow, or else when it got its present verdict. */
export const effectOnsetMs = (instance: InstanceState, cluster: ClusterHealth): number =>
  waitStates(cluster).get(instance)?.delay.sinceMs ?? instance.sinceMs;

/** The errors that explain a failure of the instance, from its own log, its peers' and then its dependencies'. */
export const relatedErrors = (instance: InstanceState, cluster: ClusterHealth): readonly NodeError[] => {
  const paths = dependencyPaths(cluster, instance.service);
  const errors = explainingErrors(cluster, effectOnsetMs(instance, cluster));
  return [
    ...errors.filter((error) => error.instance === instance),
    ...errors.filter((error) => error.name === instance.service && instance.verdict === 'ok'),
    ...[...paths].flatMap(([service, { isLocal }]) =>
      errors.filter(({ name, node }) => name === service && (!isLocal || node === instance.node)),
    ),
  ];
};

/** Whether the instance's requests fail at once, for a reason that a dependency has logged. No wait explains that. */
export const isRejectedByDependency = (instance: InstanceState, cluster: ClusterHealth): boolean =>
  waitStates(cluster).get(instance)?.delay.source === 'errors' &&
  relatedErrors(instance, cluster).some(
    (error) => error.name !== instance.service && statesReason(error.text) && !isAboutConnection(error),
  );
