/**
 * Evaluates an instance (one service on one node) by statistics from the nodes' kernels, which show faults that a
 * health check misses: a main process that is gone, suspended or out of file descriptors, connection attempts from
 * other nodes that get no answer, and a slow network link. Pure.
 */

import type { ClusterFacts } from '../../model/cluster.ts';
import type { SlowNetworkFault } from '../../model/host.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { portsOf } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';
import { hasLostMainProcess, hasProcesses, isUp } from '../../model/unit-state.ts';
import { type Assessor, type InstanceVerdict, type NodeContext, plainVerdict } from './evaluation-input.ts';

type UnansweredConnection = { readonly from: NodeName; readonly port: number };

/** The unanswered connection attempts, by destination node. An address that several nodes have is ignored. */
export const unansweredByNode = (
  processStats: ClusterFacts['processStats'],
): ReadonlyMap<NodeName, readonly UnansweredConnection[]> => {
  const attempts = [...processStats].flatMap(([from, { unanswered }]) =>
    unanswered.flatMap(({ host, port }) => {
      const [to, ...otherOwners] = [...processStats].flatMap(([node, { addresses }]) =>
        addresses.includes(host) ? [node] : [],
      );
      return to === undefined || otherOwners.length > 0 || to === from ? [] : [{ to, from, port }];
    }),
  );
  return Map.groupBy(attempts, ({ to }) => to);
};

/** The unanswered connections to a node, by the service whose port they are for. */
export const unansweredServices = (
  node: ClusterNode,
  services: readonly Service[],
  connections: readonly UnansweredConnection[] = [],
): NodeContext['unanswered'] =>
  (connections.length === 0 ? [] : services).flatMap((service) => {
    const ports = portsOf(service).map((port) => node.ports.get(port) ?? port);
    const toService = connections.filter(({ port }) => ports.includes(port));
    const from = [...new Set(toService.map((one) => one.from))].toSorted();
    const port = Math.min(...toService.map((one) => one.port));
    return toService.length === 0 ? [] : [{ service: service.name, from, port }];
  });

/** The nodes with a slow network link. Empty if half or more are slow, which points to this host's own network. */
export const slowLinks = (
  processStats: ClusterFacts['processStats'],
): ReadonlyMap<NodeName, SlowNetworkFault> => {
  const slowNodes = [...processStats].flatMap(([node, { roundTripMs: ms }]) =>
    ms === undefined ? [] : [[node, { kind: 'slow-link', ms }] as const],
  );
  return new Map(2 * slowNodes.length < processStats.size ? slowNodes : []);
};

/**
 * Returns `down` if the unit's main process cannot work, although the kernel may accept connections for it; else
 * undefined.
 */
export const evaluateProcess = ({ processes }: NodeContext, unit: UnitFacts): InstanceVerdict | undefined => {
  if (hasLostMainProcess(unit)) return plainVerdict('down', { kind: 'process', fault: 'gone' });
  const processFault = processes.find((one) => one.unit === unit.unit && one.invocation === unit.invocation);
  if (processFault === undefined || !isUp(unit)) return undefined;
  const { fault, limit } = processFault;
  return plainVerdict('down', { kind: 'process', fault, ...(limit !== undefined && { limit }) });
};

/** Whether the unit still does a part of its work, although its main process has the fault in `processVerdict`. */
const worksInPart = (
  service: Service,
  unit: UnitFacts,
  processVerdict: InstanceVerdict,
  verdictFromChecks: InstanceVerdict['verdict'],
): boolean => {
  const { reason } = processVerdict;
  const isOutOfFiles = reason?.kind === 'process' && reason.fault === 'no-files';
  // The kernel alone can pass a TCP check.
  const isResponding = verdictFromChecks === 'ok' && service.checks.some(({ kind }) => kind !== 'tcp');
  // A process without free file descriptors still serves its existing connections, and may still lead its group.
  if (isOutOfFiles && isResponding) return true;
  return hasLostMainProcess(unit) && hasProcesses(unit) && verdictFromChecks !== 'down';
};

export const assessProcess: Assessor = ({ nodeContext, service }, unit, checks) => {
  const fault = unit && isUp(unit) ? evaluateProcess(nodeContext, unit) : undefined;
  return unit && fault && worksInPart(service, unit, fault, checks.verdict)
    ? { ...fault, verdict: 'degraded' }
    : fault;
};

export const assessPeers: Assessor = ({ nodeContext, service }, unit) => {
  const unanswered = nodeContext.unanswered.find((one) => one.service === service.name);
  if (unanswered === undefined || !isUp(unit)) return undefined;
  return plainVerdict('degraded', {
    kind: 'unreachable-from-peers',
    from: unanswered.from,
    port: unanswered.port,
  });
};
