/**
 * Formats the reason why the console's ssh connection to a node fails, for warnings and the headline. Each text follows
 * the name of the node, so "it" means the node.
 */
import type { NodeState } from '../../model/cluster.ts';
import { sshFailureOf } from '../../model/lookup.ts';
import type { SshFailure, SshFailureKind } from '../../model/observation.ts';

const TEXTS: Readonly<Record<SshFailureKind, string>> = {
  'host-key-changed': 'its host key changed',
  'host-key-unknown': 'its host key is not known',
  auth: 'login refused',
  'interactive-auth': 'wants a code or password',
  agent: 'your ssh agent refuses to sign',
  unsupported: 'tinyssh is not supported',
  approval: 'the login waits for your approval',
  'no-commands': 'it runs no commands',
  'no-fork': 'it cannot start processes',
  expired: 'the account or its certificate has expired',
  refused: 'connection refused',
  timeout: 'no answer',
  unreachable: 'no route',
  dns: 'its name does not resolve',
  config: 'a setting prevents it',
  busy: 'too many connections',
  closed: 'connection closed',
  'no-client': 'ssh is not installed on this host',
  'no-systemd': 'systemd does not answer over it',
  cancelled: 'cancelled',
};

/** "login refused at the jump host". */
export const sshFailureText = ({ kind, summary, isGoingDown, atJump }: SshFailure): string =>
  `${isGoingDown ? 'it is about to shut down' : (summary ?? TEXTS[kind])}${atJump ? ' at the jump host' : ''}`;

export const sshFailures = (nodes: readonly NodeState[]) =>
  nodes.flatMap(({ name, connection }) => {
    const failure = sshFailureOf(connection);
    return failure === undefined ? [] : [{ name, failure }];
  });
