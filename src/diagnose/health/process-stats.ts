/** Judges an instance by what the kernels say: its own of its process, and those of other nodes of their connections to it. */

import type { ClusterFacts } from '../../model/cluster.ts';
import type { SlowLinkFault } from '../../model/host.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { portsOf } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';
import { hasLostMainProcess, hasProcesses, isUp } from '../../model/unit.ts';
import { type InstanceInput, type InstanceVerdict, type NodeContext, plainVerdict } from './judge-input.ts';

type Unheard = { readonly from: NodeName; readonly port: number };

/** The connections that get no answer, by the node that they are for. An address that several nodes have means none. */
export const unheardByNode = (
  processStats: ClusterFacts['processStats'],
): ReadonlyMap<NodeName, readonly Unheard[]> => {
  const all = [...processStats].flatMap(([from, { unanswered }]) =>
    unanswered.flatMap(({ host, port }) => {
      const [owner, ...others] = [...processStats].filter(([, { addresses }]) => addresses.includes(host));
      return owner === undefined || others.length > 0 || owner[0] === from
        ? []
        : [{ to: owner[0], from, port }];
    }),
  );
  return Map.groupBy(all, ({ to }) => to);
};

/** The unanswered connections to a node, by the service whose port they are for. */
export const unheardServices = (
  node: ClusterNode,
  services: readonly Service[],
  unheard: readonly Unheard[] = [],
): NodeContext['unheard'] =>
  (unheard.length === 0 ? [] : services).flatMap((service) => {
    const ports = portsOf(service).map((port) => node.ports.get(port) ?? port);
    const own = unheard.filter(({ port }) => ports.includes(port));
    const from = [...new Set(own.map((one) => one.from))].toSorted();
    const port = Math.min(...own.map((one) => one.port));
    return own.length === 0 ? [] : [{ service: service.name, from, port }];
  });

/** The nodes whose link is slow, with its round trip, ms. If most are slow, the route to this host is at fault. */
export const slowLinks = (
  processStats: ClusterFacts['processStats'],
): ReadonlyMap<NodeName, SlowLinkFault> => {
  const slow = [...processStats].flatMap(([node, { roundTripMs: ms }]) =>
    ms === undefined ? [] : [[node, { kind: 'slow-link', ms }] as const],
  );
  return new Map(2 * slow.length < processStats.size ? slow : []);
};

/** A process that cannot work is down, although the kernel accepts connections for it. Undefined for other units. */
export const judgeProcess = ({ processes }: NodeContext, unit: UnitFacts): InstanceVerdict | undefined => {
  if (hasLostMainProcess(unit)) return plainVerdict('down', { kind: 'process', fault: 'gone' });
  const found = processes.find((one) => one.unit === unit.unit && one.invocation === unit.invocation);
  if (found === undefined || !isUp(unit)) return undefined;
  const { fault, limit } = found;
  return plainVerdict('down', { kind: 'process', fault, ...(limit !== undefined && { limit }) });
};

/** The kernels tell more than a check does, which sees only a timeout, or nothing at all. */
export const withProcessStats = (
  { nodeContext, service }: InstanceInput,
  judged: InstanceVerdict,
  unit: UnitFacts | undefined,
): InstanceVerdict => {
  if (unit === undefined || !isUp(unit) || !nodeContext.reachable) return judged;
  const stuck = judgeProcess(nodeContext, unit);
  const { verdict } = judged;
  // Without file descriptors, it still serves those who are connected, and may still lead its group.
  const hasAnswers = verdict === 'ok' && service.checks.some(({ kind }) => kind !== 'tcp');
  if (stuck?.reason?.kind === 'process' && stuck.reason.fault === 'no-files' && hasAnswers)
    return { ...stuck, verdict: 'degraded' };
  // The processes that are left may do a part of its work.
  if (stuck && hasLostMainProcess(unit) && hasProcesses(unit) && verdict !== 'down')
    return { ...stuck, verdict: 'degraded' };
  const unheard = nodeContext.unheard.find((one) => one.service === service.name);
  if (stuck !== undefined || unheard === undefined || !['ok', 'degraded', 'down'].includes(verdict))
    return stuck ?? judged;
  const { from, port } = unheard;
  return plainVerdict(verdict === 'ok' ? 'degraded' : verdict, { kind: 'unheard', from, port });
};
