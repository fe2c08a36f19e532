/** Says whether a fault is near enough to an effect, in the topology and in time, to explain it. Pure. */

import { messageOf } from '../../logs/message.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { isSystemOrJob, portsOf, serviceByName } from '../../model/topology/graph.ts';
import type { NodeError } from '../signals/log-errors.ts';
import { nodeAtAddress } from '../signals/waits.ts';

/** A service that has worked for this long despite a fault does not fail because of that fault, ms. */
const UNRELATED_MS = 300_000;
/** A cause may be detected this long after its effect, because some collectors run rarely, ms. */
const DETECTION_LAG_MS = 60_000;

type Timed = Pick<Finding, 'sinceMs' | 'isOlder'>;

/** Whether the cause began long after the effect. What the first polls found may be of any age. */
export const isTooLate = (cause: Timed, effectMs: number, { facts }: ClusterHealth): boolean =>
  cause.sinceMs - (cause.isOlder ? effectMs : Math.max(effectMs, facts.startedAtMs)) > DETECTION_LAG_MS;

export const isTooEarly = (cause: Timed, effectMs: number, { facts }: ClusterHealth): boolean => {
  const isAgeKnown = effectMs < facts.startedAtMs || effectMs > facts.startedAtMs + DETECTION_LAG_MS;
  return isAgeKnown && effectMs - cause.sinceMs >= UNRELATED_MS;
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
  const message = messageOf(error.text).toLowerCase().split(', client: ')[0] ?? '';
  const ports = [...message.matchAll(/(?:\w:|port )(\d{2,5})\b(?![:.]\d)/gu)].map(([, port]) => Number(port));
  const names = message.split(/[^\w.-]+/u).map((name) => name.replace(/\.sock(?:et)?$/u, ''));
  const nodes = names
    .filter((name) => cluster.nodes.has(name) || /^\d+(?:\.\d+){3}$/u.test(name))
    .flatMap((name) => (cluster.nodes.has(name) ? name : (nodeAtAddress(cluster, name, error.node) ?? [])));
  if (nodes.length > 0 && !nodes.includes(node)) return false;
  const owners = topology.services.filter((one) => portsOf(one).some((port) => ports.includes(port)));
  if (names.includes(service) || owners.some(({ name }) => name === service)) return true;
  const described = serviceByName(topology, service);
  const hasUnknownPorts =
    described !== undefined && !isSystemOrJob(described) && portsOf(described).length === 0;
  return hasUnknownPorts && nodes.length > 0 && ports.length > 0 && owners.length === 0;
};
