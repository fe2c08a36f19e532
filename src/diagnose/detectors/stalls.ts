/**
 * Detects where slow requests spend their time: in an instance that waits for nobody, or at a peer outside the
 * cluster. A hop is the observed wait of one instance for a peer. `signals/waits.ts` follows the hops from each slow
 * instance, and the end of such a chain is the bottleneck.
 */

import { statusFaultOf } from '../../facts/health-response.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { Group } from '../../model/collections.ts';
import { groupsOf } from '../../model/collections.ts';
import { instanceSubject } from '../../model/finding.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import { mayHaveUnreachablePartner } from '../health/diagnostics.ts';
import { type Delay, delaysOf } from '../signals/delays.ts';
import { readRunningLog } from '../signals/log-errors.ts';
import { newFailuresByNode } from '../signals/silent-nodes.ts';
import {
  awaitedPeerText,
  DNS_PORT,
  type Hop,
  hopsByAwaitedInstance,
  hopsText,
  localBackends,
  runsContainers,
  waitStates,
} from '../signals/waits.ts';
import { lastResortRestarts } from '../steps/proposal.ts';
import type { Detection, Detector } from './detector.ts';

/** A stall may have begun this long before it was first measured, ms. */
const ONSET_UNCERTAINTY_MS = 30_000;

/** The signs of slowness at these instances that have a description, such as a long accept queue. */
const describedDelaysAt = (instances: readonly InstanceState[], cluster: ClusterHealth): readonly Delay[] =>
  delaysOf(cluster).filter(({ instance, text }) => text !== undefined && instances.includes(instance));

/** "PHP-FPM on node01, node02", for the service of the first instance. */
const titleOf = (instances: readonly InstanceState[], { topology }: ClusterHealth): string => {
  const service = instances[0]?.service ?? '';
  const nodes = new Set(instances.flatMap((one) => (one.service === service ? one.node : [])));
  return `${serviceTitle(topology, service)} on ${listNodes([...nodes].toSorted())}`;
};

const baseDetection = (instances: readonly InstanceState[], cluster: ClusterHealth): Detection => {
  const sinceMs = Math.min(
    ...instances.map((one) => waitStates(cluster).get(one)?.delay.sinceMs ?? cluster.atMs),
  );
  return {
    subjects: instances.toSorted((a, b) => a.node.localeCompare(b.node)).map(instanceSubject),
    coversUnexplained: instances,
    reason: { kind: 'warning', text: 'requests are waiting', label: 'waiting' },
    priority: 'instance-down',
    impact: 'Requests wait, and may time out.',
    sinceMs,
    changeInterval: { fromMs: sinceMs - ONSET_UNCERTAINTY_MS, toMs: sinceMs },
  };
};

const adviceFor = ({ from, to, wait }: Hop, peerText: string): string => {
  if (to !== undefined) return `find out why ${peerText} does not answer in time`;
  return wait.port === DNS_PORT
    ? `check ${peerText}, and /etc/resolv.conf on ${from.node}`
    : `check ${peerText}, which is outside the watched services; a restart will not help`;
};

/**
 * Whether the time may be lost elsewhere than in the awaited instance: behind a Unix socket, which has no timers, or on
 * the way to a node whose checks have just begun to fail.
 */
const mayBeInnocent = (instance: InstanceState, cluster: ClusterHealth): boolean =>
  (localBackends(instance, cluster).length > 0 && !runsContainers(cluster, instance)) ||
  (newFailuresByNode(cluster).get(instance.node) ?? []).some(
    ({ target }) => target.service !== instance.service,
  );

/** Describes waits for one peer. The subject is that peer or, if it is not watched, its callers. */
const describeWait = (hops: Group<Hop>, cluster: ClusterHealth): Detection => {
  const [first] = hops;
  const callers = hops.map(({ from }) => from);
  const peerText = awaitedPeerText(first, cluster);
  const instances = first.to ? [first.to] : callers;
  return {
    ...baseDetection(instances, cluster),
    why: [hopsText(hops, cluster), describedDelaysAt(instances, cluster)[0]?.text]
      .filter(Boolean)
      .join(', and '),
    summary: `${serviceTitle(cluster.topology, first.from.service)} is waiting for ${peerText}.`,
    isUnexplained: first.to !== undefined && mayBeInnocent(first.to, cluster),
    advice: adviceFor(first, peerText),
  };
};

const PREDICATES: Readonly<Partial<Record<Delay['source'], string>>> = {
  queue: 'does not keep up with its requests',
  abandoned: 'leaves requests unanswered',
};

/** Describes instances of one service that are slow although they are not seen to wait for anybody. */
const describeSlowInstances = (delays: Group<Delay>, cluster: ClusterHealth): Detection => {
  const instances = [...new Set(delays.map(({ instance }) => instance))];
  const [{ source, text }] = delays;
  return {
    ...baseDetection(instances, cluster),
    why: text,
    summary: `${titleOf(instances, cluster)} ${PREDICATES[source] ?? 'is slower than usual'}.`,
    isUnexplained: true,
  };
};

/**
 * Whether the instance is healthy, or its checks fail in a way that a wait could explain. An instance that refuses
 * connections or names its fault is described better by its checks.
 */
const onlyHangs = (instance: InstanceState): boolean =>
  instance.verdict === 'ok' || (mayHaveUnreachablePartner(instance) && !statusFaultOf(instance.reason));

/** The same service is seen to wait on another node, so the readings have probably only missed its wait here. */
const waitsElsewhere = (bottleneck: InstanceState, cluster: ClusterHealth): boolean => {
  const services = [bottleneck, ...localBackends(bottleneck, cluster)].map(({ service }) => service);
  return (
    bottleneck.verdict === 'ok' &&
    describedDelaysAt([bottleneck], cluster).length === 0 &&
    [...waitStates(cluster)].some(
      ([{ service, node }, { hops }]) =>
        hops.length > 0 && node !== bottleneck.node && services.includes(service),
    )
  );
};

/** Reports each bottleneck or outside peer that is waited for, then the slow services for which nobody waits. */
const presentStalls = (cluster: ClusterHealth): readonly Detection[] => {
  const hopsByTarget = hopsByAwaitedInstance(cluster);
  const bottlenecks = [...waitStates(cluster)].flatMap(([instance, { hops }]) =>
    hops.length === 0 && onlyHangs(instance) ? instance : [],
  );
  const hopsToOutside = hopsByTarget.get(undefined) ?? [];
  const hopsToBottlenecks = bottlenecks
    .filter((bottleneck) => !waitsElsewhere(bottleneck, cluster))
    .flatMap((bottleneck) => hopsByTarget.get(bottleneck) ?? []);
  const waits = [
    ...groupsOf(hopsToOutside, ({ from, wait }) => `${from.service} ${wait.host} ${wait.port}`),
    ...groupsOf(hopsToBottlenecks, ({ to }) => to),
  ];
  const delays = describedDelaysAt(
    bottlenecks.filter((bottleneck) => !hopsByTarget.has(bottleneck)),
    cluster,
  );
  return [
    ...waits.map((hops) => describeWait(hops, cluster)),
    ...groupsOf(delays, ({ instance }) => instance.service).map((group) =>
      describeSlowInstances(group, cluster),
    ),
  ];
};

export const stalledService: Detector = {
  kind: 'stalled',
  title: 'Requests wait',
  condition: 'Slow requests end at an instance or an outside host that does not answer in time.',
  isInferred: true,
  isTransient: true,
  isCandidate: true,
  delaysCallers: true,
  detect: presentStalls,
  inspect: readRunningLog,
  steps: (cause, cluster) =>
    cause.advice ? [] : lastResortRestarts(cause, cluster, instancesAmong(cluster, cause.subjects)),
};
