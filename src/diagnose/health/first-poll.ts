/** Tells whether a silent node still waits for its first systemd snapshot, which takes longer than any health check. */

import type { CheckFacts, ClusterFacts, JudgeOptions } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { LinkState, SshFailure } from '../../model/observation.ts';
import { isAnswer } from '../facts/answer.ts';

/** Why ssh to a node fails; while it reconnects, why the previous attempt failed. */
export const sshFailureOf = (link: LinkState | undefined): SshFailure | undefined => {
  switch (link?.state) {
    case 'failed':
      return link.failure;
    case 'connecting':
      return link.after;
    case 'none':
    case 'up':
    case undefined:
      return undefined;
    default:
      return link satisfies never;
  }
};

/** A password, a code, a passphrase or the confirmation of a host key may help, or somebody has to repair the login. */
export const needsPerson = (link: LinkState | undefined): boolean =>
  link?.state === 'failed' && ['auth', 'asks', 'expired', 'host-key-unknown'].includes(link.failure.kind);

/** ssh works, but systemd does not answer over it: in rescue mode it has stopped everything, also its own bus. */
export const isMute = (link: LinkState | undefined): boolean =>
  link?.state === 'failed' && link.failure.kind === 'no-systemd';

/** Commands reach the node, whether or not its systemd answers. */
export const isConnected = (link: LinkState | undefined): boolean => link?.state === 'up' || isMute(link);

/** One of its checks was answered at the first poll, so the node was not booting then. */
const wasUp = (checks: Iterable<CheckFacts>): boolean => {
  for (const { history } of checks) {
    const [first] = history;
    if (first !== undefined && (first.ok || isAnswer(first.failure))) return true;
  }
  return false;
};

/**
 * True until the node's first systemd snapshot, for at most `firstPollMs` after the start, while ssh to it connects or
 * is up. Also true while the node refuses ssh and answered none of its first checks: it may be booting, and ssh is
 * retried.
 */
export const awaitsFirstPoll = (
  node: NodeName,
  checks: Iterable<CheckFacts>,
  facts: ClusterFacts,
  options: JudgeOptions,
  nowMs: number,
): boolean => {
  if (facts.units.has(node) || nowMs - facts.startedAtMs >= options.firstPollMs) return false;
  const link = facts.links.get(node);
  if (link === undefined || link.state === 'none') return false;
  const failure = sshFailureOf(link);
  return failure === undefined || (failure.kind === 'refused' && !wasUp(checks));
};
