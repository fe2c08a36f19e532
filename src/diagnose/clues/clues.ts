/** What may have led to a cause. A clue is no proof, so it says "before" and "only", never "because". Pure. */

import type { RootCause } from '../../model/cause.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { ruleFor } from '../causes/rules.ts';
import { peersWarning } from '../next-steps/start-warnings.ts';
import { lastChangeText } from './changes.ts';
import { differenceText } from './differences.ts';

export type Clue = { readonly label: 'change' | 'odd' | 'warning'; readonly text: string };

export const cluesOf = (cause: RootCause, cluster: Cluster): readonly Clue[] =>
  (
    [
      ['change', lastChangeText(cause, cluster)],
      ['odd', differenceText(cause, cluster)],
      ['warning', peersWarning(cause, cluster)],
    ] as const
  ).flatMap(([label, text]) => (text === undefined ? [] : [{ label, text }]));

/** How many failing and how many healthy nodes are asked: a fault of a thousand nodes costs no more than one of ten. */
const SAMPLE_NODES = 5;

const choose = ({ nodes, services }: RootCause, { instances }: Cluster): readonly NodeName[] => {
  const own = new Set(nodes);
  const peers = [...instances.values()]
    .filter(({ service, node }) => services.includes(service) && !own.has(node))
    .toSorted((one, other) => Number(other.verdict === 'ok') - Number(one.verdict === 'ok'));
  return [
    ...nodes.slice(0, SAMPLE_NODES),
    ...[...new Set(peers.map(({ node }) => node))].slice(0, SAMPLE_NODES),
  ];
};

/** Cached, because each node's collector needs the choice, which looks at all instances. */
const chosen = new WeakMap<Cluster, Map<RootCause, readonly NodeName[]>>();

/** Some nodes of each cause, and some on which its services work. What only starts is no fault. */
export const nodesToDiagnose = (causes: readonly RootCause[], cluster: Cluster): ReadonlySet<NodeName> => {
  const known = chosen.get(cluster) ?? new Map<RootCause, readonly NodeName[]>();
  chosen.set(cluster, known);
  for (const cause of causes)
    if (!known.has(cause)) known.set(cause, ruleFor(cause).isUnderWay ? [] : choose(cause, cluster));
  return new Set(causes.flatMap((cause) => known.get(cause) ?? []));
};
