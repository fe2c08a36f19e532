/**
 * Looks at a failed connection between two nodes from its other end: at the port that an error names, and at what the
 * peers log about the failing node. A node that cannot join is seldom told why. Pure.
 */

import { blamesPeer, levelOf, statesReason } from '../../logs/error-line.ts';
import { templateOf } from '../../logs/line-kind.ts';
import { ERROR } from '../../logs/log-types.ts';
import { messageOf } from '../../logs/message.ts';
import type { Cluster, ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesAmong, isSshUp, oncePerCluster, suspectInstances } from '../../model/lookup.ts';
import { isLoopback } from '../../model/partners.ts';
import { reportedValues } from '../health/group-reports.ts';
import { contradictsHealth, logErrorsOf, type NodeError } from './log-errors.ts';
import { peersNamedIn } from './named-peers.ts';

const REFUSED = /connection refused|ECONNREFUSED/iu;
const UNANSWERED = /\b(?:connect\w{0,8}|dial)\b.{0,80}time(?:d )?out|no route to host|EHOSTUNREACH/iu;
/** A timeout with one of these words belongs to an established connection, or to the lookup of a name. */
const OTHER_TIMEOUT = /\b(?:read|writ|handshake|lost|closed|idle|lookup)/iu;

/** A connection from the service on the node `from` that an error reports as failed. */
type FailedConnection = {
  readonly service: string;
  readonly from: NodeName;
  readonly to: NodeName;
  readonly port: number;
  /** `unanswered`: not even a refusal has arrived. */
  readonly outcome: 'refused' | 'unanswered' | 'unknown';
};

/** How the TCP connection in an error has failed; undefined if the error is about something else. */
const outcomeIn = (text: string): FailedConnection['outcome'] | undefined => {
  if (/\budp/iu.test(text)) return undefined;
  if (REFUSED.test(text)) return 'refused';
  return UNANSWERED.test(text) && !OTHER_TIMEOUT.test(text) ? 'unanswered' : undefined;
};

const connectionsIn = (
  { name, node, text }: Pick<NodeError, 'name' | 'node' | 'text'>,
  cluster: ClusterHealth,
): readonly FailedConnection[] => {
  const outcome = outcomeIn(text);
  if (outcome === undefined) return [];
  return peersNamedIn(text, node, cluster).flatMap(({ node: to, port }) =>
    port === undefined ? [] : { service: name, from: node, to, port, outcome },
  );
};

/** The connection of a replica to the primary that it names, if it reports that this link is down. */
const lostReplicationOf = (replica: InstanceState, cluster: ClusterHealth): FailedConnection | [] => {
  if (replica.memberRole !== 'candidate') return [];
  const [host] = reportedValues(replica, cluster.facts, 'primary-host');
  const [port] = reportedValues(replica, cluster.facts, 'primary-port');
  const [peer] = peersNamedIn(`${host}:${port}`, replica.node, cluster);
  return peer?.port === undefined
    ? []
    : { service: replica.service, from: replica.node, to: peer.node, port: peer.port, outcome: 'unknown' };
};

/** The failed connections of replicas, and those in the errors that the causes quote or that services keep logging. */
const failedConnections = oncePerCluster((cluster: Cluster): readonly FailedConnection[] => {
  const quotedErrors = cluster.causes.flatMap(({ subjects, log }) => {
    const [first] = instancesAmong(cluster, subjects);
    return first && log ? { name: first.service, node: first.node, text: log } : [];
  });
  const repeatedErrors = logErrorsOf(cluster).filter(
    (error) => error.instance?.verdict !== 'ok' || contradictsHealth(error, cluster),
  );
  return [
    ...repeatedErrors.flatMap((error) => connectionsIn(error, cluster)),
    // The peer may have been off when a unit gave up, so only an error that goes on shows that packets are dropped.
    ...quotedErrors
      .flatMap((error) => connectionsIn(error, cluster))
      .filter(({ outcome }) => outcome === 'refused'),
    ...suspectInstances(cluster).flatMap((instance) => lostReplicationOf(instance, cluster)),
  ];
});

/** The TCP ports of this node to which other nodes fail to connect, in ascending order. */
export const portsToFollowUp = (cluster: Cluster, node: NodeName): readonly number[] =>
  [...new Set(failedConnections(cluster).flatMap(({ to, port }) => (to === node ? port : [])))].toSorted(
    (one, other) => one - other,
  );

/** What the sockets of the peer say about a failed connection; undefined if they explain nothing, or were not read. */
const portText = ({ from, to, port, outcome }: FailedConnection, cluster: Cluster): string | undefined => {
  const { sockets } = cluster.facts.followUps.get(to)?.ports?.find((one) => one.port === port) ?? {};
  if (sockets === undefined || !isSshUp(cluster, to)) return undefined;
  // A port that is forwarded by NAT has no socket, but would not refuse connections.
  if (sockets.length === 0)
    return outcome === 'unanswered'
      ? undefined
      : `${from} connects to port ${port} of ${to}, where nothing listens`;
  if (sockets.every(isLoopback)) return `${to} listens on port ${port}, but only on loopback`;
  // A server that hangs would have connections in its accept queue. A refusal may be from before its start.
  return outcome === 'unanswered' && sockets.every(({ waiting }) => waiting === 0)
    ? `${to} listens on port ${port}, but connections get no answer: check the firewall`
    : undefined;
};

/** Describes the port of a peer to which a service of the finding cannot connect; undefined if there is none. */
export const peerPortText = ({ services, nodes }: Finding, cluster: Cluster): string | undefined =>
  failedConnections(cluster)
    .filter(({ service, from }) => services.includes(service) && nodes.includes(from))
    .flatMap((connection) => portText(connection, cluster) ?? [])[0];

/** The errors in which the other members of a service say why they reject a failing node. */
export const errorsOfPeersAbout = (cause: Finding, cluster: Cluster): readonly NodeError[] =>
  logErrorsOf(cluster).filter(
    ({ name, node, text }) =>
      cause.role === 'cause' &&
      cause.services.includes(name) &&
      !cause.nodes.includes(node) &&
      (statesReason(text) || levelOf(text) === ERROR) &&
      !blamesPeer({ text }) &&
      templateOf(messageOf(text)) !== templateOf(cause.log ?? '') &&
      peersNamedIn(text, node, cluster).some((peer) => cause.nodes.includes(peer.node)),
  );
