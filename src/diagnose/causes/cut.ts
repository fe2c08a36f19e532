/** Network faults that the nodes report: they do not reach each other, or a link is slow. */

import { instanceSubject } from '../../model/cause.ts';
import type { InstanceState, JudgedCluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { explainedBy, instancesAmong } from '../../model/lookup.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isOpenAt, mayLackPartner, unitDiagnosticsOf, unreachedBy } from '../health/findings.ts';
import { manualStep, tryRestart } from '../next-steps/proposal.ts';
import { reasonText } from '../reasons/text.ts';
import { type CauseDraft, type CauseRule, ofNodes, oncePerCluster, RANK, ruleRoot } from './parts/rule.ts';
import { instancesHeadline } from './parts/sentences.ts';
import { earliestSince, nodeChange, pollBefore } from './parts/timing.ts';

/** Failing connections from a node to an instance. `isWholeNode`: all else on that node is silent, too. */
type Flow = {
  readonly from: NodeName;
  readonly to: InstanceState;
  readonly port: number;
  readonly isWholeNode: boolean;
};

/**
 * `node` is at one end of the flows. `isSingleService`: only one service is silent, so the rest of its nodes may well be
 * reached.
 */
type Cut = { readonly node: NodeName; readonly flows: readonly Flow[]; readonly isSingleService: boolean };

const endsOf = ({ from, to }: Flow): readonly NodeName[] => [to.node, from];

const isOneService = (flows: readonly Flow[]): boolean =>
  new Set(flows.map(({ to }) => to.service)).size === 1 && !flows.some(({ isWholeNode }) => isWholeNode);

/** Explains the flows with few nodes: first the one that has part in most. Of two ends, the silent one is taken. */
const cutsAmong = (flows: readonly Flow[]): readonly Cut[] => {
  const ends = [...flows.map(({ to }) => to.node), ...flows.map(({ from }) => from)];
  const [most] = [...Map.groupBy(ends, (node) => node)].toSorted(([, a], [, b]) => b.length - a.length);
  if (most === undefined) return [];
  const [node] = most;
  const own = flows.filter((flow) => endsOf(flow).includes(node));
  const rest = flows.filter((flow) => !own.includes(flow));
  if (rest.length > 0 && isOneService(flows)) return [{ node, flows, isSingleService: true }];
  const isBothWays = own.some(({ from }) => from === node) && own.some(({ to }) => to.node === node);
  return [{ node, flows: own, isSingleService: isOneService(own) && !isBothWays }, ...cutsAmong(rest)];
};

const isHostSilent = ({ facts: { processStats } }: JudgedCluster, from: NodeName, to: NodeName): boolean =>
  (processStats.get(from)?.unanswered ?? []).some(
    (one) => one.isHostSilent && processStats.get(to)?.addresses.includes(one.host),
  );

const cutsIn = oncePerCluster((cluster) =>
  cutsAmong(
    [...cluster.instances.values()].flatMap((one): readonly Flow[] => {
      const { reason, node, verdict } = one;
      if (verdict === 'ok') return [];
      return [
        ...(reason?.kind === 'unheard'
          ? reason.from.map((from) => ({
              from,
              to: one,
              port: reason.port,
              isWholeNode: isHostSilent(cluster, from, node),
            }))
          : []),
        ...unreachedBy(one, cluster).map((flow) => ({ ...flow, from: node, isWholeNode: true })),
      ];
    }),
  ),
);

const cutRoot = ({ node }: Cut) => ruleRoot('cut', node);

const waitsOn = ({ node, flows, isSingleService }: Cut, here: NodeName): boolean =>
  flows.some(({ from }) => from === here) || (!isSingleService && node === here);

const distinct = (nodes: readonly NodeName[]): readonly NodeName[] => [...new Set(nodes)].toSorted();

const draftCut = (cut: Cut, cluster: JudgedCluster): CauseDraft => {
  const { node, flows, isSingleService } = cut;
  const silent = [...new Set(flows.map(({ to }) => to))];
  const sinceMs = earliestSince(silent);
  const changed = pollBefore(sinceMs, cluster.options);
  const common = { sinceMs, roots: [cutRoot(cut)] };
  const isFiltered = flows.every(({ to, port }) => isOpenAt(unitDiagnosticsOf(to, cluster), port));
  if (isSingleService)
    return {
      ...common,
      subjects: silent.map(instanceSubject),
      instances: silent,
      nodes: new Map(silent.map((one) => [one.node, changed])),
      what: silent[0]?.service ?? '',
      reason: {
        kind: isFiltered ? 'filtered' : 'unheard',
        from: distinct(flows.map(({ from }) => from)),
        port: flows[0]?.port ?? 0,
      },
    };
  const from = distinct(flows.flatMap(endsOf)).filter((end) => end !== node);
  return { ...common, ...ofNodes([[node, changed]]), reason: { kind: 'cut-off', from } };
};

export const cut: CauseRule = {
  kind: 'cut',
  isOfNetwork: true,

  claims: {
    instance: (instance, cluster) => {
      const found = cutsIn(cluster).find(({ flows }) => flows.some(({ to }) => to === instance));
      return found && cutRoot(found);
    },
    unexplained: (instance, cluster) => {
      const found = cutsIn(cluster).find((one) => waitsOn(one, instance.node));
      return found && mayLackPartner(instance) ? cutRoot(found) : undefined;
    },
  },

  find: (cluster) => cutsIn(cluster).map((one) => draftCut(one, cluster)),

  inspect: ({ reason }) => (reason?.kind === 'filtered' ? { obstacle: reasonText(reason) } : {}),

  headline: (cause, cluster) => {
    const { reason, nodes } = cause;
    if (reason?.kind !== 'cut-off') return instancesHeadline(cause, cluster);
    return {
      rank: RANK.unreachable,
      sentence: `${listNodes(nodes)} is cut off from ${listNodes(reason.from)}.`,
    };
  },

  steps: (cause, cluster) => {
    const { reason } = cause;
    const from = (reason !== undefined && 'from' in reason && reason.from) || [];
    const ends = from.some((node) => cause.nodes.includes(node))
      ? `among ${listNodes(distinct([...cause.nodes, ...from]))}`
      : `between ${listNodes(cause.nodes)} and ${listNodes(from)}`;
    const subjects = instancesAmong(cluster, cause.subjects);
    const explained = explainedBy(cause, cluster);
    // A server that hangs with a full queue looks the same, until its node has been asked.
    const mayHang = subjects.filter(({ verdict }) => verdict === 'down' && reason?.kind === 'unheard');
    return [
      manualStep(cause, cluster, `check firewall and routes ${ends}`, [...explained, ...subjects]),
      ...tryRestart(cause, cluster, mayHang),
    ];
  },
};

const slowRoot = (node: NodeName) => ruleRoot('slow-link', node);

const slowFault = (node: NodeName, { nodes }: JudgedCluster) => {
  const { hostFaults, overdue } = nodes.get(node) ?? {};
  return overdue === undefined ? hostFaults?.find((fault) => fault.kind === 'slow-link') : undefined;
};

export const slowLink: CauseRule = {
  kind: 'slow-link',
  isOfNetwork: true,

  claims: {
    unexplained: (instance, cluster) =>
      slowFault(instance.node, cluster) && mayLackPartner(instance) ? slowRoot(instance.node) : undefined,
  },

  find: (cluster) =>
    [...cluster.nodes.values()].flatMap(({ name, sinceMs }) => {
      const reason = slowFault(name, cluster);
      if (reason === undefined) return [];
      // The kernel averages its round trips, so the checks date the fault better.
      const here = [...cluster.instances.values()].filter(
        ({ node, verdict }) => node === name && verdict !== 'ok',
      );
      const changed = nodeChange(sinceMs, here, cluster);
      return { ...ofNodes([[name, changed]]), reason, sinceMs, roots: [slowRoot(name)] };
    }),

  headline: ({ nodes }) => ({
    rank: RANK.degraded,
    sentence: `The link to ${listNodes(nodes)} is slow.`,
    users: 'What waits for that node may run out of time.',
  }),

  steps: (cause, cluster) => {
    const words = `measure the link to ${listNodes(cause.nodes)}: ping, mtr`;
    return [manualStep(cause, cluster, words, explainedBy(cause, cluster))];
  },
};
