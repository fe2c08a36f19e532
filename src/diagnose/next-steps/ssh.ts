/**
 * Puts the repair of ssh before all other steps on a node that ssh does not reach. Without ssh the reason of a failure
 * is not known, and no action can run. Restarts that would only be a guess are left out.
 */

import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { nodeByName, sshFailureOf } from '../../model/lookup.ts';
import type { SshFailure } from '../../model/observation.ts';
import { onNodes } from '../../model/text/name-lists.ts';
import type { Proposal } from './proposal.ts';

type Barred = 'off' | SshFailure;

/** Why no action can run on a node; undefined if it can, or while its connection is being made. */
const barredOn = (cluster: Cluster, node: NodeName): Barred | undefined => {
  if (nodeByName(cluster.inventory, node)?.ssh === undefined) return 'off';
  const link = cluster.nodes.get(node)?.link;
  return sshFailureOf(link);
};

const wordsOf = (
  why: Barred,
  where: string,
  [node = '']: readonly NodeName[],
): Pick<Proposal, 'words' | 'why' | 'action'> => {
  if (why !== 'off' && why.kind === 'no-systemd') {
    const action = { verb: 'bring-up', target: { kind: 'node', node } } as const;
    return { words: `bring up ${node}`, why: why.detail, action };
  }
  if (why === 'off')
    return { words: `turn on ssh to ${where}`, why: 'systemd then reports the cause, and actions work' };
  const hop = why.atJump === true ? 'the jump host' : `ssh to ${where}`;
  return { words: `fix ${hop}: ${why.remedy}`, why: why.detail };
};

/** A last resort would be a guess, and a bring-up starts everything that is down. */
const isReplaced = ({ one, why }: { readonly one: Proposal; readonly why: Barred }): boolean =>
  one.lastResort || (why !== 'off' && why.kind === 'no-systemd');

/** Adds the steps that repair ssh, and removes the last resorts on those nodes. */
export const withSshFirst = (cluster: Cluster, proposals: readonly Proposal[]): readonly Proposal[] => {
  const barred = proposals.flatMap((one) => {
    const [node = ''] = one.nodes;
    const why = one.action === undefined ? undefined : barredOn(cluster, node);
    return why === undefined ? [] : [{ one, why }];
  });
  if (barred.length === 0) return proposals;
  const ways = Map.groupBy(barred, ({ one, why }) => {
    if (why === 'off') return why;
    if (why.kind === 'no-systemd') return `${why.kind} ${one.nodes[0]}`;
    return `${why.kind}${why.atJump ? ' jump-host' : ''}`;
  });
  const first = [...ways].flatMap(([key, found]): Proposal[] => {
    const [{ one, why } = {}] = found;
    if (one === undefined || why === undefined) return [];
    const concerned = new Set(found.flatMap((each) => each.one.nodes));
    const nodes = cluster.inventory.nodes.flatMap(({ name }) => (concerned.has(name) ? [name] : []));
    return [
      {
        id: `ssh ${key}`,
        cause: one.cause,
        nodes,
        lastResort: false,
        ...wordsOf(why, onNodes(nodes, cluster.inventory.nodes.length), nodes),
        // All other steps on the node need ssh.
        place: -1,
        brings: found.flatMap((each) => (isReplaced(each) ? each.one.brings : [])),
      },
    ];
  });
  const replaced = new Set(barred.filter(isReplaced).map(({ one }) => one));
  return [...first, ...proposals.filter((one) => !replaced.has(one))];
};
