/**
 * Finds what the shutdown of a node interrupts apart from its services: work in progress, the console itself, and the
 * console's connections to other nodes. Pure.
 */

import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type NodeName, THIS_HOST } from '../../model/inventory.ts';
import { nodeByName } from '../../model/lookup.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { unreadHazard } from './unchecked.ts';

/**
 * Whether another node sees our ssh connection come from this one. Unlike ssh_config, this evidence holds for any
 * ProxyCommand, and for a jump host that is known by another name.
 */
const isJumpHost = ({ facts, inventory }: Cluster, node: NodeName): boolean => {
  const nodeAddresses = [
    nodeByName(inventory, node)?.address,
    ...(facts.processStats.get(node)?.addresses ?? []),
  ];
  return [...facts.processStats].some(
    ([otherNode, { sshClient, addresses }]) =>
      // An address that both nodes have, such as that of Docker's bridge, identifies neither.
      otherNode !== node &&
      sshClient !== undefined &&
      nodeAddresses.includes(sshClient) &&
      !addresses.includes(sshClient),
  );
};

/** Returns how the console depends on the node; undefined if it keeps working while the node is down. */
export const hostRoleOf = (cluster: Cluster, node: NodeName): 'console-host' | 'jump-host' | undefined => {
  if (
    nodeByName(cluster.inventory, node)?.ssh === THIS_HOST ||
    cluster.facts.shutdown.get(node)?.isConsoleHost
  )
    return 'console-host';
  return isJumpHost(cluster, node) ? 'jump-host' : undefined;
};

const consoleHazards = (cluster: Cluster, node: NodeName): readonly string[] => {
  const role = hostRoleOf(cluster, node);
  if (role === undefined) return [];
  return role === 'console-host'
    ? [`the console runs on ${node} and would end with it, so it cannot check that the node comes back`]
    : [`${node} is the jump host for other nodes, which ssh cannot reach while it is down`];
};

const workHazards = (cluster: Cluster, node: NodeName): readonly string[] => {
  const facts = cluster.facts.shutdown.get(node);
  if (facts === undefined) return [`${node} has not been checked for running work yet`];
  const { inhibitors, packageManagers, jobs, unwatched } = facts;
  const unreadSubjects = [
    ...(inhibitors ? [] : ['shutdown inhibitors']),
    ...(packageManagers ? [] : ['package locks']),
    ...(jobs ? [] : ['running jobs']),
    ...(unwatched ? [] : ['other services']),
  ];
  return [
    ...(packageManagers ?? []).map(
      (name) => `${name} is at work on ${node}, and may leave packages half installed`,
    ),
    ...(inhibitors ?? []).map(
      ({ who, why }) => `"${who}" inhibits the shutdown of ${node}${why && ` (${why})`}`,
    ),
    ...(jobs ?? []).map((unit) => `the job ${unitLabel(unit)} is running on ${node}, and would be killed`),
    ...(unwatched?.running ?? [])
      .filter((unit) => !jobs?.includes(unit))
      .map((unit) => `${unitLabel(unit)} runs on ${node} and is not watched, so its purpose is not known`),
    ...(unwatched?.stopped ?? []).map(
      (unit) => `${unitLabel(unit)} on ${node} was stopped, and the boot would start it`,
    ),
    ...(unreadSubjects.length === 0 ? [] : [unreadHazard(`the ${sentenceList(unreadSubjects)} of ${node}`)]),
  ];
};

/**
 * Returns one sentence for each way in which a shutdown interrupts work; empty only if the node was read and is idle. Each
 * piece of work has its own sentence, so that the end of one does not make the others look new.
 */
export const shutdownHazards = (cluster: Cluster, node: NodeName): readonly string[] => [
  ...consoleHazards(cluster, node),
  ...workHazards(cluster, node),
];

/** Names those of the folders whose files exist only in the node's memory that are in /run, or else the others. */
export const memoryFolderHazards =
  (isRuntime: boolean): typeof shutdownHazards =>
  (cluster, node) =>
    (cluster.facts.shutdown.get(node)?.memoryFolders ?? [])
      .filter((path) => path.startsWith('/run/') === isRuntime)
      .map((path) => `the files in ${path} on ${node} do not outlast a reboot`);
