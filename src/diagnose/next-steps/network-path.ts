/** Steps for nodes that ssh reaches and no check does in time: measure the link, look for a firewall, wait longer. */

import type { RootCause } from '../../model/cause.ts';
import { formatLatency } from '../../model/text/durations.ts';
import { allNodes, listNodes } from '../../model/text/fit-line.ts';
import { hasNoCpu, hasNoMemory, isEverywhere, portsOf, portText } from '../causes/network-path.ts';
import type { Candidate, NextStepsInput } from './candidate.ts';

/**
 * Only the first step counts as bringing the instances back: measuring finds the fault, and the other steps follow from
 * it.
 */
export const pathCandidates = (
  { cluster, facts }: NextStepsInput,
  cause: RootCause,
): readonly Candidate[] => {
  const { nodes, overdue } = cause;
  const isAll = isEverywhere(nodes, cluster);
  const where = isAll ? allNodes(nodes.length) : listNodes(nodes);
  const targets = [...facts.checks.values()].flatMap(({ target }) =>
    nodes.includes(target.node) ? target : [],
  );
  const now = overdue === undefined ? '' : `, now ${formatLatency(overdue.withinMs)}`;
  const step = (id: string, words: string, why: string): Candidate => ({
    ...{ id: `path ${id} ${nodes[0] ?? ''}`, cause: cause.id, words, why, nodes },
    ...{ lastResort: false, place: 0, brings: [] },
  });
  const link = step(
    'link',
    `measure the link to ${where}: ping, mtr`,
    isAll
      ? 'every check starts on this host'
      : 'check its load and disks, too: a node that hangs looks the same',
  );
  const starved = nodes.filter((node) => hasNoMemory(node, cluster));
  const memory = step(
    'memory',
    `free memory on ${listNodes(starved)} (ps aux --sort -rss)`,
    'a node without memory answers nothing in time',
  );
  const busy = nodes.filter((node) => !starved.includes(node) && hasNoCpu(node, facts, cluster.atMs));
  const load = step(
    'load',
    `find what keeps ${listNodes(busy)} busy (ps aux --sort -pcpu)`,
    'a node without a free processor answers late',
  );
  const [first = link, ...others] = [
    ...(starved.length === 0 ? [] : [memory]),
    ...(busy.length === 0 ? [] : [load]),
    link,
  ];
  return [
    { ...first, brings: nodes.flatMap((node) => cluster.nodes.get(node)?.overdue?.instances ?? []) },
    ...others,
    step('ports', `check the firewall in front of ${where}`, `this host needs ${portText(portsOf(targets))}`),
    {
      ...step('limit', `raise poll.timeout${now}, if the link is always slow`, 'in the configuration'),
      lastResort: true,
    },
  ];
};
