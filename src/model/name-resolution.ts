/** Answers the questions about a node's name resolution that both its collector and the diagnosis have. Pure. */

import type { NameServer, NodeNames } from './names.ts';

/** The address at which systemd-resolved takes the queries of its own node. */
export const RESOLVED_STUB = '127.0.0.53';

/** Whether a text is a host name that needs a resolver, and cannot be taken for an option. */
export const isHostName = (text: string): boolean =>
  /^[a-z\d][a-z\d_.-]{0,252}$/u.test(text) &&
  /[a-z]/u.test(text) &&
  !text.includes('..') &&
  text !== 'localhost';

/**
 * The servers of which none answers, so that no query can succeed: those in /etc/resolv.conf, or else those behind
 * systemd-resolved. Empty if DNS works, or is not used.
 */
export const silentServers = ({ servers }: Pick<NodeNames, 'servers'>): readonly NameServer[] =>
  [servers.filter(({ isUpstream }) => !isUpstream), servers.filter(({ isUpstream }) => isUpstream)].find(
    (group) => group.length > 0 && group.every(({ answers }) => answers === false),
  ) ?? [];
