/**
 * Detects the causes that concern whole nodes: a node is unreachable, it refuses every connection while it boots or
 * shuts down, or it answers ssh but none of its health checks. All nodes with the same problem form one cause. A node's
 * `power` is set in the second case, and its `overdue` in the third. `overridesMatrix` hides the impact that the
 * topology predicts, where that would be a guess.
 */

import { checkKindOf } from '../../model/checks/kinds.ts';
import type { CheckFacts, Cluster, ClusterHealth, InstanceState, NodeState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { nodeSubject } from '../../model/finding.ts';
import type { ScarceResource } from '../../model/host.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesOn, isOverdue } from '../../model/lookup.ts';
import { formatLatency } from '../../model/text/durations.ts';
import { allNodesPhrase, nodesPhrase } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { shortestTimeoutMs } from '../../model/topology/check-schedule.ts';
import { isOverloaded } from '../health/host-faults.ts';
import { tightestQuorum } from '../health/rollup.ts';
import { hostFaultText, SLOW_LINK, UNOBSERVABLE_IMPACT_TEXT } from '../reasons/host-text.ts';
import { ownRebootOf } from '../signals/own-changes.ts';
import type { Proposal } from '../steps/proposal.ts';
import { manualStep } from '../steps/proposal.ts';
import type { Detection, Detector } from './detector.ts';

/** The part of a detection that blames these nodes for the state of everything on them. */
const blameNodes = (nodes: readonly NodeState[], cluster: ClusterHealth) => ({
  subjects: nodes.map(({ name }) => nodeSubject(name)),
  covers: nodes.flatMap(({ name }) => instancesOn(cluster, name)),
});

/** The nodes whose absence plasmatop's own reboot does not explain. */
const otherNodes = (cluster: ClusterHealth): readonly NodeState[] =>
  [...cluster.nodes.values()].filter(({ name }) => ownRebootOf(cluster, name) === undefined);

/** The action reports whether the node comes back in time, so there is nothing to check or repair until then. */
const rebootingNodes = (cluster: ClusterHealth): readonly Detection[] =>
  [...cluster.nodes.values()].flatMap((node): Detection | [] => {
    const reboot = ownRebootOf(cluster, node.name);
    if (reboot === undefined) return [];
    return {
      ...blameNodes([node], cluster),
      verdict: 'degraded',
      priority: 'node-lost',
      variant: 'reboot',
      why: `${reboot.by} is rebooting it`,
      summary: `${node.name} is rebooting.`,
    };
  });

const unreachableNodes = (cluster: ClusterHealth): readonly Detection[] => {
  const nodes = otherNodes(cluster).filter(({ reachable, power }) => !reachable && !power);
  if (nodes.length === 0) return [];
  const blame = blameNodes(nodes, cluster);
  const instanceCount = blame.covers.length;
  const baseDetection: Detection = {
    ...blame,
    priority: 'node-lost',
    why: blame.covers.some(({ checks }) => checks.length > 0) ? 'no answer to any check' : 'no answer to ssh',
    advice: ({ nodes: names }) => `check power and network of ${names}`,
  };
  if (nodes.length === cluster.nodes.size) {
    const summary =
      nodes.length === 1
        ? `${nodes[0]?.name} is unreachable, and it is the only node.`
        : `All ${nodes.length} nodes are unreachable.`;
    return [
      {
        ...baseDetection,
        priority: 'no-contact',
        summary,
        impact: UNOBSERVABLE_IMPACT_TEXT,
        overridesMatrix: true,
      },
    ];
  }
  const quorum = tightestQuorum(cluster);
  const affectedText = instanceCount === 0 ? '' : `, which affects ${plural(instanceCount, 'instance')}`;
  const quorumText = quorum === undefined ? '' : ` Quorum holds, ${quorum.votes} of ${quorum.expected}.`;
  // The node was lost before its services could be discovered, and it may have been the only one to run some.
  const isUndiscovered = instanceCount === 0 && cluster.topology.isDiscovered;
  return [
    {
      ...baseDetection,
      summary: ({ subject }) =>
        `${subject} ${nodes.length === 1 ? 'is' : 'are'} unreachable${affectedText}.${quorumText}`,
      ...(isUndiscovered && {
        impact: 'The services there and the impact on users are not known.',
        overridesMatrix: true,
      }),
    },
  ];
};

/** Reports the nodes that boot or shut down. No repair is proposed: they come back, or turn out to be unreachable. */
const bootingOrStoppingNodes = (cluster: ClusterHealth): readonly Detection[] => {
  const nodes = otherNodes(cluster).filter(({ reachable, power }) => !reachable && power);
  if (nodes.length === 0) return [];
  const isWholeCluster = nodes.length === cluster.nodes.size;
  const stoppingCount = nodes.filter(({ power }) => power === 'stopping').length;
  const predicate =
    stoppingCount === nodes.length
      ? `${stoppingCount === 1 ? 'shuts' : 'shut'} down`
      : 'may be booting: no data from systemd yet';
  return [
    {
      ...blameNodes(nodes, cluster),
      verdict: stoppingCount > 0 ? 'degraded' : 'starting',
      priority: isWholeCluster ? 'no-contact' : 'node-lost',
      why:
        stoppingCount === nodes.length
          ? 'a shutdown has begun'
          : 'refuses all connections, no systemd data yet',
      summary: ({ subject }) => `${subject} ${predicate}.`,
      overridesMatrix: isWholeCluster,
    },
  ];
};

/**
 * Returns `memory` if all nodes lack memory, and `cpu` if all those that do not are overloaded. A shortage explains
 * late answers as well as a slow link does.
 */
const commonShortage = (
  nodes: readonly NodeState[],
  { facts, atMs }: ClusterHealth,
): ScarceResource | undefined => {
  const nodesWithEnoughMemory = nodes.filter(({ hostFaults }) =>
    hostFaults.every(({ kind }) => kind !== 'memory'),
  );
  if (nodesWithEnoughMemory.length === 0) return 'memory';
  return nodesWithEnoughMemory.every(({ name }) => isOverloaded(facts.hosts.get(name), atMs))
    ? 'cpu'
    : undefined;
};

const SHORTAGE_TEXTS: Readonly<Record<ScarceResource, Partial<Detection>>> = {
  memory: {
    why: hostFaultText({ kind: 'memory' }),
    advice: ({ nodes }) => `free up memory on ${nodes} (ps aux --sort -rss)`,
    adviceReason: 'a lack of memory delays all answers',
  },
  cpu: {
    why: 'the CPU is overloaded',
    advice: ({ nodes }) => `find what keeps ${nodes} busy (ps aux --sort -pcpu)`,
    adviceReason: 'an overloaded CPU delays all answers',
  },
};

/** The checks of these nodes whose last poll has failed. */
const failingChecksOn = (nodes: readonly NodeName[], { facts }: ClusterHealth): readonly CheckFacts[] =>
  [...facts.checks.values()].filter(({ target, last }) => nodes.includes(target.node) && last?.ok === false);

/** The ports of these checks as a firewall rule names them: "tcp 2379, 8080, udp 5353". */
const portsText = (checks: readonly CheckFacts[]): string =>
  [...Map.groupBy(checks, ({ target }) => checkKindOf(target.spec).protocol)]
    .map(([protocol, group]) => {
      const ports = [...new Set(group.map(({ target }) => target.port))].toSorted((a, b) => a - b);
      return `${protocol} ${ports.join(', ')}`;
    })
    .toSorted()
    .join(', ');

/** Describes the checks of these nodes that time out: their number, their timeout, and what else was observed. */
const timeoutTexts = (
  nodes: readonly NodeState[],
  instances: readonly InstanceState[],
  cluster: ClusterHealth,
) => {
  const nodeNames = nodes.map(({ name }) => name);
  const failingChecks = failingChecksOn(nodeNames, cluster);
  const overdueCount = nodes.reduce((sum, { overdue }) => sum + (overdue?.checks ?? 0), 0);
  const checkCount = plural(overdueCount, 'check');
  const instanceChecks = instances.flatMap(({ checks }) => checks);
  const timeout = formatLatency(shortestTimeoutMs(instanceChecks, cluster.facts, cluster.options));
  // A node's kernel accepts a connection even if the service does not answer.
  const connectedCount = failingChecks.filter(({ last }) => last?.phases.connectMs !== undefined).length;
  const evidence = [
    `ssh answers, and systemd reports ${plural(instances.length, 'unit')} active`,
    `${checkCount} without an answer within ${timeout}, on ${portsText(failingChecks)}; ${connectedCount || 'not one'} got a connection`,
  ];
  return { checkCount, timeout, evidence };
};

/**
 * Reports the nodes on which all checks time out. ssh works and systemd reports the units as active, so the network
 * path or the node as a whole is at fault.
 */
const timedOutNodes = (cluster: ClusterHealth): readonly Detection[] => {
  const nodes = otherNodes(cluster).filter(({ overdue }) => overdue !== undefined);
  if (nodes.length === 0) return [];
  const names = nodes.map(({ name }) => name);
  const covers = names.flatMap((name) => instancesOn(cluster, name)).filter((one) => isOverdue(cluster, one));
  const { checkCount, timeout, evidence } = timeoutTexts(nodes, covers, cluster);
  const shortage = commonShortage(nodes, cluster);
  // If every node is affected, the likely fault is on this host, which all checks have in common.
  const isEverywhere =
    nodes.length > 1 &&
    [...cluster.instances.values()].every((one) => one.checks.length === 0 || names.includes(one.node));
  const isFaultOfThisHost = isEverywhere && shortage === undefined;
  const [verb, pronoun] = nodes.length === 1 ? ['answers', 'its'] : ['answer', 'their'];
  return [
    {
      subjects: names.map(nodeSubject),
      covers,
      priority: 'node-lost',
      mayBeLocal: true,
      why: 'slow link, filtered ports, or the node hangs',
      summary: isEverywhere
        ? `All ${nodes.length} nodes answer ssh, but no health check answers in time.`
        : ({ subject }) => `${subject} ${verb} ssh, but none of ${pronoun} ${checkCount} within ${timeout}.`,
      evidence,
      advice: ({ place }) => `measure the link to ${place}: ping, mtr`,
      adviceReason: 'check its load and disks, too: a node that hangs looks the same',
      ...(shortage && SHORTAGE_TEXTS[shortage]),
      ...(isFaultOfThisHost && {
        verdict: 'unknown',
        variant: 'silence',
        where: allNodesPhrase(nodes.length),
        why: SLOW_LINK,
        impact: UNOBSERVABLE_IMPACT_TEXT,
        adviceReason: 'every check starts on this host',
      }),
    },
  ];
};

const timeoutSteps = (cause: Finding, cluster: Cluster): readonly Proposal[] => {
  const nodesText = nodesPhrase(cause.nodes, cluster.nodes.size);
  const firewall = manualStep(cause, cluster, `check the firewall in front of ${nodesText}`, []);
  const timeout = manualStep(cause, cluster, 'raise poll.timeout, if the link is always slow', []);
  return [
    {
      ...firewall,
      id: 'firewall',
      why: `this host needs ${portsText(failingChecksOn(cause.nodes, cluster))}`,
    },
    { ...timeout, id: 'timeout', why: 'in the configuration', lastResort: true },
  ];
};

export const NODE_DETECTORS: readonly Detector[] = [
  {
    kind: 'unreachable',
    title: 'Node unreachable',
    condition: 'Neither the checks nor ssh get any response from a node.',
    hidesInstances: true,
    isLostNode: true,
    notifyAfterMs: 5000,
    detect: unreachableNodes,
  },
  {
    kind: 'booting',
    title: 'Node booting or shutting down',
    condition:
      'plasmatop is rebooting a node, or no service of a node answers. In the second case, either systemd reports a shutdown, or ssh is down and checks have been refused for less than a minute.',
    isStarting: true,
    isInferred: true,
    detect: (cluster) => [...rebootingNodes(cluster), ...bootingOrStoppingNodes(cluster)],
  },
  {
    kind: 'checks-timing-out',
    title: 'No check answered in time',
    condition: 'A node answers ssh and its units are active, but all its checks time out.',
    isAmbiguous: true,
    isNetworkFault: true,
    isInferred: true,
    detect: timedOutNodes,
    steps: timeoutSteps,
  },
];
