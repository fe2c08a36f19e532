/**
 * Detects what holds a service back: a limit of its unit, a file lock, a slow network path, or a client that holds most
 * of its connections. Healthy services meet these too, so each counts only if the causal graph traces slowness to it. A
 * flow is the set of connections between one unit and one server port. Its `host` is the address of the other end, or
 * '' for clients outside the cluster and for several together.
 */

import { messageOf } from '../../logs/message.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { Group } from '../../model/collections.ts';
import { groupsOf } from '../../model/collections.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isUnhealthy, nodeAtAddress, oncePerCluster } from '../../model/lookup.ts';
import { formatLatency } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isSystemOrJob, serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import type { Flow, FlowLevel, NodeWaits, UnitLimit } from '../../model/traffic.ts';
import { diagnosedFaults } from '../health/diagnostics.ts';
import { asSentence } from '../impact/user-impact.ts';
import { delaysOf, hasBaseline, instanceOfUnit, withInstances } from '../signals/delays.ts';
import { dependencyPaths } from '../signals/dependencies.ts';
import type { NodeError } from '../signals/log-errors.ts';
import { logErrorsOf } from '../signals/log-errors.ts';
import { isFallingSilent } from '../signals/silent-nodes.ts';
import { hopsByAwaitedInstance, waitStates } from '../signals/waits.ts';
import type { Detection, Detector, DetectorDescription } from './detector.ts';

const SLOWDOWN_FLAGS = { isCandidate: true, delaysCallers: true } as const;

/** A slowdown may have begun this long before it was first measured, ms. */
const ONSET_UNCERTAINTY_MS = 30_000;

/** The fields that all these detections share. `label` is the text for a table cell. */
const slowdownOf = (
  instances: readonly InstanceState[],
  problemText: string,
  label: string,
  sinceMs: number,
): Detection => ({
  subjects: instances.map(instanceSubject),
  coversUnexplained: instances,
  why: problemText,
  obstacle: problemText,
  reason: { kind: 'warning', text: problemText, label },
  priority: 'instance-down',
  impact: 'Requests are delayed, or fail.',
  sinceMs,
  changeInterval: { fromMs: sinceMs - ONSET_UNCERTAINTY_MS, toMs: sinceMs },
});

/** A limit's `owner` is the unit, slice or container that has the limit, holds the lock or is suspended. */
const ownerText = ({ owner }: UnitLimit): string =>
  owner?.replace(/^docker-(\w{12})\w*\.scope$/u, 'container $1') ?? 'another process';

const ownerSuffix = (limit: UnitLimit): string =>
  limit.owner === limit.unit ? '' : ` of ${ownerText(limit)}`;

/** For a lock or a suspended process, `value` is a process id. */
const pidText = ({ value }: UnitLimit): string => (value === undefined ? '' : ` (process ${value})`);

type LimitDescription = DetectorDescription & {
  readonly label: string;
  /** Continues the name of the service. */
  readonly predicate: (limit: UnitLimit) => string;
  readonly remedy: (limit: UnitLimit) => string;
};

const LIMITS: Readonly<Record<UnitLimit['kind'], LimitDescription>> = {
  cpu: {
    kind: 'cpu-limit',
    title: 'CPU quota reached',
    condition: 'A slow unit or its slice is throttled by CPUQuota.',
    label: 'throttled',
    predicate: (limit) => `is throttled by CPUQuota=${limit.value}%${ownerSuffix(limit)}`,
    remedy: (limit) => `raise CPUQuota= of ${ownerText(limit)}, or find what uses the CPU time`,
  },
  memory: {
    kind: 'memory-limit',
    title: 'Memory limit reached',
    condition: 'A slow unit or its slice keeps exceeding MemoryHigh.',
    label: 'throttled',
    predicate: (limit) =>
      `is throttled by MemoryHigh=${Math.round((limit.value ?? 0) / 1024 ** 2)}M${ownerSuffix(limit)}`,
    remedy: (limit) => `raise MemoryHigh= of ${ownerText(limit)}, or find what uses the memory`,
  },
  tasks: {
    kind: 'task-limit',
    title: 'Task limit reached',
    condition: 'A slow or failing unit has as many tasks as TasksMax allows, or the kernel refuses new ones.',
    label: 'task limit',
    predicate: (limit) => `has reached TasksMax=${limit.value}${ownerSuffix(limit)}`,
    remedy: (limit) => `raise TasksMax= of ${ownerText(limit)}, or find what uses the tasks`,
  },
  disk: {
    kind: 'disk-wait',
    title: 'Waiting for a disk',
    condition: 'A slow unit spends most of its time waiting for a disk.',
    label: 'slow disk',
    predicate: () => 'waits for a disk most of the time',
    remedy: () => 'find what keeps the disk busy (iostat -x 1)',
  },
  lock: {
    kind: 'file-lock',
    title: 'Waiting for a file lock',
    condition: 'A slow unit waits for a file lock that a process outside the unit holds.',
    label: 'file lock',
    predicate: (limit) => `waits for a file lock that ${ownerText(limit)} holds`,
    remedy: (limit) => `let ${ownerText(limit)}${pidText(limit)} finish, or stop it; lslocks names the file`,
  },
  suspended: {
    kind: 'suspended-worker',
    title: 'Worker or container suspended',
    condition: 'A process or a container of a slow unit is stopped by a signal, or frozen.',
    label: 'suspended',
    predicate: (limit) => `has a suspended process${ownerSuffix(limit)}`,
    remedy: (limit) => `find out why ${ownerText(limit)}${pidText(limit)} was suspended, and resume it`,
  },
};

/** The limits that the kernel has just enforced, and the task limits that failing units are seen to have used up. */
const unitLimits = oncePerCluster((cluster) => {
  const enforced = withInstances(cluster, cluster.facts.limits, (limits) => limits);
  const usedUp = [...diagnosedFaults(cluster)].flatMap(([instance, fault]) => {
    if (fault?.kind !== 'task-limit') return [];
    if (enforced.some((one) => one.instance === instance && one.kind === 'tasks')) return [];
    const { unit = '' } = instance.unit ?? {};
    return {
      instance,
      unit,
      owner: unit,
      kind: 'tasks' as const,
      value: fault.limit,
      sinceMs: instance.sinceMs,
    };
  });
  return [...enforced, ...usedUp];
});

const limitDetector = (
  limitKind: string,
  { label, predicate, remedy, ...description }: LimitDescription,
): Detector => ({
  ...description,
  ...SLOWDOWN_FLAGS,
  // A refused task can make a service fail. The other limits only slow it down.
  ...(limitKind !== 'tasks' && { onlyDelays: true }),
  detect: (cluster) => {
    const limits = unitLimits(cluster).filter(({ kind }) => kind === limitKind);
    return groupsOf(limits, (one) => `${one.instance.service} ${predicate(one)}`).map((group) => {
      const [first] = group;
      const instances = group.map(({ instance }) => instance);
      const title = serviceTitle(cluster.topology, first.instance.service);
      return {
        ...slowdownOf(
          instances,
          `it ${predicate(first)}`,
          label,
          Math.min(...group.map(({ sinceMs }) => sinceMs)),
        ),
        summary: ({ place }) => `${title} on ${place} ${predicate(first)}.`,
        // A process id is valid on one node only.
        advice: ({ nodes }) =>
          `on ${nodes}, ${remedy(group.length > 1 ? { ...first, value: undefined } : first)}`,
      };
    });
  },
});

/**
 * The slow connections between one unit and one port. `peer` is the node at their other end, if that is in the
 * cluster.
 */
type SlowFlow = FlowLevel & { readonly instance: InstanceState; readonly peer: NodeName | undefined };

const nodesOf = ({ instance, peer }: SlowFlow): readonly NodeName[] =>
  peer ? [instance.node, peer] : [instance.node];

const peerText = ({ host, port }: SlowFlow): string => (host === '' ? `the clients of port ${port}` : host);

/** "to node02", or "between node01 and node02". */
const pathText = (flow: SlowFlow, nodes: readonly NodeName[]): string => {
  if (flow.peer === undefined) return `between ${listNodes(nodes)} and ${peerText(flow)}`;
  if (nodes.length === 1) return `to ${nodes[0]}`;
  return `between ${nodes.length > 2 ? listNodes(nodes) : nodes.join(' and ')}`;
};

/** Describes slow flows by the nodes that all of them have in common. */
const describePath = (flows: Group<SlowFlow>): Detection => {
  const [first] = flows;
  const involvedNodes = [...new Set(flows.flatMap(nodesOf))].toSorted();
  const commonNodes = involvedNodes.filter((node) => flows.every((flow) => nodesOf(flow).includes(node)));
  const nodes = commonNodes.length > 0 ? commonNodes : involvedNodes;
  const path = pathText(first, nodes);
  const roundTripMs = Math.max(...flows.map((flow) => flow.ms));
  const problemText =
    roundTripMs > 0
      ? `a round trip takes up to ${formatLatency(roundTripMs)}`
      : 'packets are lost and retransmitted';
  const sinceMs = Math.min(...flows.map((flow) => flow.sinceMs));
  return {
    ...slowdownOf(
      flows.map(({ instance }) => instance),
      problemText,
      'slow path',
      sinceMs,
    ),
    subjects: nodes.map(nodeSubject),
    summary: `The network ${path} is slow: ${problemText}.`,
    advice: `check the network ${path}: ping, mtr, tc qdisc, the MTU`,
  };
};

/**
 * Whether the slow flow can explain slow requests. A flow to an outside host cannot if its instance is seen to wait for
 * another host.
 */
const isOnRequestPath = ({ instance, host, peer }: SlowFlow, cluster: ClusterHealth): boolean =>
  peer !== undefined ||
  (waitStates(cluster).get(instance)?.hops ?? []).every(({ wait }) => wait.host === host);

/** Reports one detection for all slow flows within the cluster, and one for each peer outside it. */
const slowPaths = (cluster: ClusterHealth): readonly Detection[] => {
  const flows = withInstances(cluster, cluster.facts.waits, (facts) => facts.slowPaths)
    .filter(({ instance }) => !isSystemOrJob(serviceByName(cluster.topology, instance.service)))
    .map((flow) => ({ ...flow, peer: nodeAtAddress(cluster, flow.host, flow.instance.node) }))
    .filter(({ peer, instance }) => peer !== instance.node && !(peer && isFallingSilent(peer, cluster)))
    .filter((flow) => isOnRequestPath(flow, cluster));
  return groupsOf(flows, (flow) => (flow.peer ? 'within the cluster' : peerText(flow))).map(describePath);
};

/** Matches the log messages of servers that have run out of connections. */
const CONNECTION_LIMIT = new RegExp(
  [
    /too many (?:\w+ )?(?:connections|clients|open files)/u,
    /max[\w ]{0,16}(?:conn|clients)/u,
    /connection (?:slots|limit)/u,
    /connections are not enough/u,
  ]
    .map(({ source }) => source)
    .join('|'),
  'iu',
);

/** The server fails its checks, or keeps its clients waiting. */
const isStruggling = (server: InstanceState, cluster: ClusterHealth): boolean =>
  isUnhealthy(server) ||
  hopsByAwaitedInstance(cluster).has(server) ||
  delaysOf(cluster).some(({ instance, source }) => instance === server && source !== 'errors');

const mainClients = oncePerCluster((cluster) =>
  withInstances(cluster, cluster.facts.waits, (facts) => facts.mainClients),
);

/** A client host that holds most of the connections to the server `instance`. */
type MainClient = NonNullable<NodeWaits['mainClients']>[number] & { readonly instance: InstanceState };

/**
 * The unit behind a main client's connections; undefined if they belong to several, or to a host that is not watched.
 */
const clientUnitOf = ({ instance, host, port, count }: MainClient, cluster: ClusterHealth) => {
  const node = nodeAtAddress(cluster, host, instance.node) ?? '';
  const { pools = [], waits = [] } = cluster.facts.waits.get(node) ?? {};
  const isToServer = (flow: Flow): boolean =>
    flow.port === port && nodeAtAddress(cluster, flow.host, node) === instance.node;
  const pool = pools.find((one) => isToServer(one) && one.count > count / 2);
  const waitingCount = waits.find((one) => isToServer(one) && one.unit === pool?.unit)?.count ?? 0;
  return pool && { ...pool, node, awaitsAnswers: waitingCount > pool.count / 3 };
};

/** Names a main client. A proxy that has a main client itself only passes that one's connections on. */
const clientText = (client: MainClient, cluster: ClusterHealth, { followsProxy = true } = {}): string => {
  const pool = clientUnitOf(client, cluster);
  if (pool === undefined) return 'one host outside the cluster';
  const name = `${unitLabel(pool.unit)} on ${pool.node}`;
  const origin =
    followsProxy &&
    mainClients(cluster).find(
      ({ unit, instance, count }) =>
        unit === pool.unit && instance.node === pool.node && count >= pool.count / 2,
    );
  return origin ? `${clientText(origin, cluster, { followsProxy: false })} (through ${name})` : name;
};

/**
 * Whether there is evidence that the client's connections keep others from being served. Many connections are no fault
 * by themselves: a pool has them, and so do the callers of a server that hangs.
 */
const crowdsOutOthers = (client: MainClient, cluster: ClusterHealth): boolean => {
  const { instance, host } = client;
  const pool = clientUnitOf(client, cluster);
  // A client that waits for answers is a victim of the server.
  if (pool?.awaitsAnswers) return false;
  // On a watched node, only a single unit can be blamed.
  if (pool === undefined && nodeAtAddress(cluster, host, instance.node)) return false;
  const reportsLimit = ({ name, text, isNew }: NodeError): boolean =>
    isNew &&
    CONNECTION_LIMIT.test(text) &&
    (name === instance.service || dependencyPaths(cluster, name).has(instance.service));
  if (logErrorsOf(cluster).some(reportsLimit)) return true;
  // A load balancer outside the cluster always has most connections, so others must be seen in the accept queue.
  if (pool === undefined)
    return delaysOf(cluster).some((delay) => delay.instance === instance && delay.source === 'queue');
  // A watched service may always hold this many, so it is blamed only once the node's usual numbers are known.
  const holder = instanceOfUnit(cluster, pool.node, pool.unit);
  // A load balancer or web server holds most connections of the servers behind it, because that is its job.
  if (holder && serviceByName(cluster.topology, holder.service)?.proxySyntax) return false;
  return isStruggling(instance, cluster) && (hasBaseline(cluster, instance) || holder === undefined);
};

const describeMainClient = (client: MainClient, cluster: ClusterHealth): Detection => {
  const { instance, port, count, total, sinceMs } = client;
  const clientName = clientText(client, cluster);
  const holdingText = `${clientName} holds ${Math.min(clientUnitOf(client, cluster)?.count ?? count, count)} of the ${total} connections`;
  const limitError = logErrorsOf(cluster).find(
    (error) => error.instance === instance && CONNECTION_LIMIT.test(error.text),
  );
  return {
    // The limit that the server has reached may be what needs to change.
    log: limitError && messageOf(limitError.text),
    ...slowdownOf([instance], `${holdingText} to port ${port}`, 'connections', sinceMs),
    summary: `${client.host === '' ? asSentence(holdingText) : holdingText} to ${serviceTitle(cluster.topology, instance.service)} on ${instance.node}.`,
    advice: `find out why ${clientName} keeps so many connections open (ss -tn sport :${port} on ${instance.node})`,
  };
};

export const LIMIT_DETECTORS: readonly Detector[] = [
  ...Object.entries(LIMITS).map(([kind, description]) => limitDetector(kind, description)),
  {
    kind: 'slow-network',
    title: 'Slow network path',
    condition: 'The connections between a slow service and a peer lose packets, or have a long round trip.',
    ...SLOWDOWN_FLAGS,
    isNetworkFault: true,
    onlyDelays: true,
    detect: slowPaths,
  },
  {
    kind: 'connection-hog',
    title: 'One client holds most connections',
    condition: 'One client holds unusually many of the connections to a slow or failing server.',
    ...SLOWDOWN_FLAGS,
    isInferred: true,
    detect: (cluster) =>
      mainClients(cluster)
        .filter((client) => crowdsOutOthers(client, cluster))
        .map((client) => describeMainClient(client, cluster)),
  },
];
