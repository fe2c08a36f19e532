/** The cause where nodes do not reach each other, although this host reaches them: a firewall, or a cut in the network. */

import { instanceSubject, nodeSubject } from '../../model/cause.ts';
import type { InstanceState, JudgedCluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isUp } from '../../model/unit.ts';
import { byHand } from '../next-steps/proposal.ts';
import { commonReason } from './parts/instances.ts';
import { type CauseDraft, type CauseRule, oncePerCluster, RANK, ruleRoot } from './parts/rule.ts';
import { instancesHeadline } from './parts/sentences.ts';
import { earliestSince, pollBefore } from './parts/timing.ts';

/** The connections of one node to an instance on another. */
type Flow = { readonly from: NodeName; readonly to: InstanceState; readonly port: number };

/**
 * `node` is at one end of the flows. `isOfService`: only one service is silent, so the rest of its nodes may well be
 * reached.
 */
type Cut = { readonly node: NodeName; readonly flows: readonly Flow[]; readonly isOfService: boolean };

const endsOf = ({ from, to }: Flow): readonly NodeName[] => [to.node, from];

const isOneService = (flows: readonly Flow[]): boolean =>
  new Set(flows.map(({ to }) => to.service)).size === 1;

/** Explains the flows with few nodes: first the one that has part in most. Of two ends, the silent one is taken. */
const cutsAmong = (flows: readonly Flow[]): readonly Cut[] => {
  const ends = [...flows.map(({ to }) => to.node), ...flows.map(({ from }) => from)];
  const [most] = [...Map.groupBy(ends, (node) => node)].toSorted(([, a], [, b]) => b.length - a.length);
  if (most === undefined) return [];
  const [node] = most;
  const own = flows.filter((flow) => endsOf(flow).includes(node));
  const rest = flows.filter((flow) => !own.includes(flow));
  if (rest.length > 0 && isOneService(flows)) return [{ node, flows, isOfService: true }];
  const isBothWays = own.some(({ from }) => from === node) && own.some(({ to }) => to.node === node);
  return [{ node, flows: own, isOfService: isOneService(own) && !isBothWays }, ...cutsAmong(rest)];
};

const cutsIn = oncePerCluster(({ instances }) =>
  cutsAmong(
    [...instances.values()].flatMap((to) => {
      const { reason } = to;
      return reason?.kind === 'unheard' ? reason.from.map((from) => ({ from, to, port: reason.port })) : [];
    }),
  ),
);

const cutRoot = ({ node }: Cut) => ruleRoot('cut', node);

/** It runs, and only its checks complain: they may do so for want of the other side. */
const onlyComplains = ({ unit, checks, reason }: InstanceState): boolean =>
  isUp(unit) && reason?.kind !== 'process' && checks.some(({ verdict }) => verdict !== 'ok');

const draftCut = (cut: Cut, cluster: JudgedCluster): CauseDraft => {
  const { node, flows, isOfService } = cut;
  const silent = [...new Set(flows.map(({ to }) => to))];
  const sinceMs = earliestSince(silent);
  const changed = pollBefore(sinceMs, cluster.options);
  const common = { sinceMs, roots: [cutRoot(cut)] };
  if (isOfService)
    return {
      ...common,
      subjects: silent.map(instanceSubject),
      instances: silent,
      nodes: new Map(silent.map((one) => [one.node, changed])),
      what: silent[0]?.service ?? '',
      reason: commonReason(silent),
    };
  const from = [...new Set(flows.flatMap(endsOf))].filter((end) => end !== node).toSorted();
  const nodes = new Map([[node, changed]]);
  return {
    ...common,
    subjects: [nodeSubject(node)],
    instances: [],
    nodes,
    what: '',
    reason: { kind: 'cut-off', from },
  };
};

export const cut: CauseRule = {
  kind: 'cut',

  claims: {
    instance: (instance, cluster) => {
      const found = cutsIn(cluster).find(({ flows }) => flows.some(({ to }) => to === instance));
      return found && cutRoot(found);
    },
    unexplained: (instance, cluster) => {
      const found = cutsIn(cluster).find(({ flows }) =>
        flows.some((flow) => endsOf(flow).includes(instance.node)),
      );
      return found && onlyComplains(instance) ? cutRoot(found) : undefined;
    },
  },

  find: (cluster) => cutsIn(cluster).map((one) => draftCut(one, cluster)),

  headline: (cause, cluster) => {
    const { reason, nodes } = cause;
    if (reason?.kind !== 'cut-off') return instancesHeadline(cause, cluster);
    return {
      rank: RANK.unreachable,
      sentence: `${listNodes(nodes)} is cut off from ${listNodes(reason.from)}.`,
    };
  },

  steps: (cause, cluster) => {
    const from =
      cause.reason?.kind === 'cut-off' || cause.reason?.kind === 'unheard' ? cause.reason.from : [];
    const words = `check firewall and routes between ${listNodes(cause.nodes)} and ${listNodes(from)}`;
    const brings = [
      ...cause.explains.flatMap((id) => cluster.instances.get(id) ?? []),
      ...instancesAmong(cluster, cause.subjects),
    ];
    return [byHand(cause, cluster, words, brings)];
  },
};
