/** Makes the configuration that a discovery leads to, through the same text that `plasmatop discover` writes. */

import { unreadText } from '../../diagnose/facts/readable.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { NodeName } from '../../model/inventory.ts';
import { formatProblems } from '../../model/problem.ts';
import type { Topology } from '../../model/topology.ts';
import type { NodeEntry } from '../schema.ts';
import { loadTopology } from '../topology/load.ts';
import type { NodeFindings } from './draft.ts';
import { isCandidate, isNotable } from './intent.ts';
import { type Found, gapsIn, modelNode, nodeEntries, topologyText } from './write-files.ts';

export type Discovered = { readonly topology: Topology; readonly nodes: readonly NodeEntry[] };

/** The name of a cluster for which nobody has chosen one. */
export const UNNAMED = 'cluster';

/** Before the first answer. */
export const NOTHING_YET: Discovered = {
  topology: {
    name: UNNAMED,
    title: UNNAMED,
    levels: [],
    capabilities: [],
    services: [],
    bootTargets: [],
    flow: [],
    firstBoot: { chain: [], steps: [], ready: { unit: 'multi-user.target', title: 'Ready' } },
  },
  nodes: [],
};

export const isAsking = ({ draft, checks }: Found): boolean =>
  draft.services.some((service) => modelNode(service) !== undefined && !checks.has(service.name));

/** Throws if what was found makes no valid topology: that is a mistake of this program. */
export const describe = (found: Found): Discovered => {
  if (found.draft.services.length === 0)
    return { ...NOTHING_YET, nodes: nodeEntries({ ...found, draft: { ...found.draft, minor: [] } }) };
  const loaded = loadTopology({ text: topologyText(found, UNNAMED) });
  if (!loaded.ok)
    throw new Error(`the services that were found cannot be described:\n${formatProblems(loaded.problems)}`);
  const [missing] = gapsIn(found);
  return {
    topology: {
      ...loaded.topology,
      isFound: true,
      ...(isAsking(found) && { isAsking: true }),
      ...(found.silent.length > 0 && { unreadNodes: found.silent.map(({ name }) => name) }),
      ...(missing !== undefined && { missing }),
    },
    nodes: nodeEntries(found),
  };
};

/** Each service is compared with all others. */
const SERVICES_MAX = 1000;

/** Why nodes were left out, by their names. */
type OddNodes = ReadonlyMap<NodeName, string>;

/**
 * The nodes at which `conclude` throws, or comes to what cannot be described: without them, the others can still be
 * described. Throws if no single node is at fault.
 */
export const oddNodes = (
  nodes: readonly NodeFindings[],
  conclude: (nodes: readonly NodeFindings[]) => Found,
): OddNodes => {
  const odd = new Map<NodeName, string>();
  for (const { node, units } of nodes)
    if (units.filter((unit) => isCandidate(unit) || isNotable(unit)).length > SERVICES_MAX)
      odd.set(node, `it has more than ${SERVICES_MAX}`);
  const attempt = (some: readonly NodeFindings[]) => tryRead(() => describe(conclude(some)));
  const rest = (): readonly NodeFindings[] => nodes.filter(({ node }) => !odd.has(node));
  if (attempt(rest()).ok) return odd;
  for (const one of rest()) {
    const alone = attempt([one]);
    if (!alone.ok) odd.set(one.node, unreadText(alone.why));
  }
  const together = attempt(rest());
  if (together.ok) return odd;
  const culprit = rest().findLast((one) => attempt(rest().filter((other) => other !== one)).ok);
  if (culprit === undefined) throw new Error(together.why);
  return odd.set(culprit.node, unreadText(together.why));
};
