/**
 * Describes problems at this end (this host, the path to the nodes) while the services are healthy. The notes appear
 * beside the headline and do not count as failures.
 */

import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { sshFailureOf } from '../../model/lookup.ts';
import type { SshFailure, SshFailureKind } from '../../model/observation.ts';
import { formatLatency } from '../../model/text/durations.ts';
import { onNodes } from '../../model/text/name-lists.ts';
import { ourSideFaultOf } from '../reasons/our-side.ts';

const SSH_WORDS: Readonly<Record<SshFailureKind, string>> = {
  'host-key-changed': 'its key changed',
  'host-key-unknown': 'its key is not known',
  auth: 'login refused',
  asks: 'wants a code or password',
  approval: 'the login waits for your approval',
  'no-commands': 'it runs no commands',
  expired: 'the account or its certificate has expired',
  refused: 'connection refused',
  timeout: 'no answer',
  unreachable: 'no route',
  dns: 'its name does not resolve',
  config: 'ssh_config is wrong',
  busy: 'too many connections',
  closed: 'connection closed',
  'no-client': 'ssh is not installed on this host',
  'no-systemd': 'systemd does not answer over it',
  cancelled: 'cancelled',
};

const failureWords = ({ kind, isGoingDown }: SshFailure): string =>
  isGoingDown ? 'it is about to shut down' : SSH_WORDS[kind];

/** Why ssh fails, in a few words: "login refused at the jump host". */
export const sshWords = (failure: SshFailure): string =>
  `${failureWords(failure)}${failure.atJump === true ? ' at the jump host' : ''}`;

/** Undefined unless everything that answers is slow. Shown before any other text. */
export const slowNote = (instances: readonly InstanceState[]): string | undefined => {
  const slow = instances.filter(({ reason }) => ourSideFaultOf(reason) === 'slow');
  const mostMs = Math.max(0, ...slow.map(({ latencyMs = 0 }) => latencyMs));
  return slow.length === 0
    ? undefined
    : `Everything is slow from here, up to ${formatLatency(mostMs)}: measure the link.`;
};

/**
 * One line; undefined while no connection fails. Without ssh to a node, nobody sees its disks, and no action can run there.
 * The reason that most nodes have comes first.
 */
export const sshNote = ({ nodes }: Pick<Cluster, 'nodes'>): string | undefined => {
  const failing = [...nodes.values()].flatMap(({ name, link }) => {
    const failure = sshFailureOf(link);
    return failure === undefined ? [] : [{ name, failure }];
  });
  const [found] = [...Map.groupBy(failing, ({ failure }) => sshWords(failure)).values()].toSorted(
    (one, other) => other.length - one.length,
  );
  const failure = found?.[0]?.failure;
  if (found === undefined || failure === undefined) return undefined;
  const names = found.map(({ name }) => name);
  const where = nodes.size === 1 ? 'the node' : onNodes(names, nodes.size);
  return `ssh to ${where} fails${failure.atJump === true ? ' at the jump host' : ''} · ${failureWords(failure)}`;
};
