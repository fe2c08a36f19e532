/** Detects the network faults that the nodes report themselves: they cannot reach each other, or one link is slow. */

import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, instancesAmong, suspectInstances } from '../../model/lookup.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isOpenAt, unitDiagnosticsOf, unreachablePartnersOf } from '../health/diagnostics.ts';
import { filteredText, hostFaultText } from '../reasons/host-text.ts';
import { isFallingSilent } from '../signals/silent-nodes.ts';
import { lastResortRestarts } from '../steps/proposal.ts';
import type { Detection, Detector } from './detector.ts';

/** Connections from a node to an instance that get no answer. */
type FailingFlow = {
  readonly from: NodeName;
  readonly to: InstanceState;
  readonly port: number;
  /** No other port of the instance's node answers either. */
  readonly isWholeNode: boolean;
};

/** A network partition: failing flows that have one explanation. */
type Partition = {
  /** The node at one end of the flows. */
  readonly node: NodeName;
  readonly flows: readonly FailingFlow[];
  /** Only one service is silent, so the other ports of its nodes may well be reachable. */
  readonly isSingleService: boolean;
};

/** Whether the node `from` reports that an address of the node `to` answers on no port. */
const isHostSilent = ({ facts: { processStats } }: ClusterHealth, from: NodeName, to: NodeName): boolean =>
  (processStats.get(from)?.unanswered ?? []).some(
    (one) => one.isHostSilent && processStats.get(to)?.addresses.includes(one.host),
  );

/** The failing flows to the instance, from other nodes' socket tables, and from it, from its node's diagnostics. */
const failingFlowsOf = (instance: InstanceState, cluster: ClusterHealth): readonly FailingFlow[] => {
  const { reason, node } = instance;
  const outgoing = unreachablePartnersOf(instance, cluster).map((flow) => ({
    ...flow,
    from: node,
    isWholeNode: true,
  }));
  if (reason?.kind !== 'unreachable-from-peers') return outgoing;
  const incoming = reason.from.map((from) => ({
    from,
    to: instance,
    port: reason.port,
    isWholeNode: isHostSilent(cluster, from, node),
  }));
  return [...incoming, ...outgoing];
};

const endsOf = ({ from, to }: FailingFlow): readonly NodeName[] => [to.node, from];

const isOneService = (flows: readonly FailingFlow[]): boolean =>
  new Set(flows.map(({ to }) => to.service)).size === 1 && !flows.some(({ isWholeNode }) => isWholeNode);

/** One member of a group cannot reach several others, which do reach each other. */
const isIsolatedMember = (node: NodeName, flows: readonly FailingFlow[], cluster: ClusterHealth): boolean =>
  new Set(flows.map(({ to }) => to.node)).size > 1 &&
  flows.every(({ from, to: { service } }) => from === node && instanceAt(cluster, { service, node }));

/** Groups the flows greedily by the node that occurs in most of them. In a tie, the destination is blamed. */
const partitionsAmong = (flows: readonly FailingFlow[], cluster: ClusterHealth): readonly Partition[] => {
  const ends = [...flows.map(({ to }) => to.node), ...flows.map(({ from }) => from)];
  const [commonest] = [...Map.groupBy(ends, (node) => node)].toSorted(([, a], [, b]) => b.length - a.length);
  if (commonest === undefined) return [];
  const [node] = commonest;
  const nodeFlows = flows.filter((flow) => endsOf(flow).includes(node));
  const remainingFlows = flows.filter((flow) => !nodeFlows.includes(flow));
  if (remainingFlows.length > 0 && isOneService(flows)) return [{ node, flows, isSingleService: true }];
  const isBothWays =
    nodeFlows.some(({ from }) => from === node) && nodeFlows.some(({ to }) => to.node === node);
  return [
    {
      node,
      flows: nodeFlows,
      isSingleService: isOneService(nodeFlows) && !isBothWays && !isIsolatedMember(node, nodeFlows, cluster),
    },
    ...partitionsAmong(remainingFlows, cluster),
  ];
};

const sortedDistinct = (nodes: readonly NodeName[]): readonly NodeName[] => [...new Set(nodes)].toSorted();

const firewallAdvice = (blamedNodes: readonly NodeName[], otherNodes: readonly NodeName[]): string =>
  otherNodes.some((node) => blamedNodes.includes(node))
    ? `check firewall and routes among ${listNodes(sortedDistinct([...blamedNodes, ...otherNodes]))}`
    : `check firewall and routes between ${listNodes(blamedNodes)} and ${listNodes(otherNodes)}`;

/** Blames the partition's node or, if only one service is silent, the instances of that service. */
const describePartition = (
  { node, flows, isSingleService }: Partition,
  cluster: ClusterHealth,
): Detection => {
  const covers = [...new Set(flows.map(({ to }) => to))];
  const callers = sortedDistinct(flows.map(({ from }) => from));
  if (!isSingleService) {
    const otherNodes = sortedDistinct(flows.flatMap(endsOf)).filter((end) => end !== node);
    return {
      subjects: [nodeSubject(node)],
      covers,
      disconnects: [node, ...callers],
      sinceMs: Math.min(...covers.map(({ sinceMs }) => sinceMs)),
      priority: 'node-lost',
      why: `no connections between it and ${listNodes(otherNodes)}`,
      summary: `${node} is cut off from ${listNodes(otherNodes)}.`,
      advice: firewallAdvice([node], otherNodes),
    };
  }
  const port = flows[0]?.port ?? 0;
  const isFiltered = flows.every((flow) => isOpenAt(unitDiagnosticsOf(flow.to, cluster), flow.port));
  return {
    subjects: covers.map(instanceSubject),
    covers,
    disconnects: callers,
    advice: firewallAdvice(sortedDistinct(covers.map((instance) => instance.node)), callers),
    ...(isFiltered
      ? { why: filteredText(port), obstacle: filteredText(port) }
      : { reason: { kind: 'unreachable-from-peers', from: callers, port } }),
  };
};

const slowLinks = (cluster: ClusterHealth): readonly Detection[] =>
  [...cluster.nodes.values()].flatMap(({ name, hostFaults, overdue }) => {
    const fault = hostFaults.find(({ kind }) => kind === 'slow-link');
    // A node that answers no check in time is a cause of its own.
    if (fault === undefined || overdue !== undefined) return [];
    return {
      subjects: [nodeSubject(name)],
      disconnects: [name],
      why: hostFaultText(fault),
      summary: `The link to ${name} is slow.`,
      impact: 'Requests to that node may time out.',
      advice: `measure the link to ${name}: ping, mtr`,
    };
  });

export const NETWORK_DETECTORS: readonly Detector[] = [
  {
    kind: 'network-partition',
    title: 'Network partition',
    condition: 'Connections from one node to a service on another get no response.',
    isNetworkFault: true,
    isInferred: true,
    detect: (cluster) =>
      partitionsAmong(
        suspectInstances(cluster)
          .flatMap((instance) => failingFlowsOf(instance, cluster))
          .filter((flow) => !isFallingSilent(flow.to.node, cluster)),
        cluster,
      ).map((partition) => describePartition(partition, cluster)),
    // A hung server with a full accept queue looks like a firewall until its node's diagnostics arrive.
    steps: (cause, cluster) =>
      lastResortRestarts(
        cause,
        cluster,
        instancesAmong(cluster, cause.subjects).filter(
          ({ verdict }) => verdict === 'down' && cause.reason?.kind === 'unreachable-from-peers',
        ),
      ),
  },
  {
    kind: 'slow-link',
    title: 'Slow link',
    condition: 'The ssh connections of a node have a long round trip.',
    isNetworkFault: true,
    detect: slowLinks,
  },
];
