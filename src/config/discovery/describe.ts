/** Makes the configuration that a discovery leads to, through the same text that `plasmatop discover` writes. */

import { formatProblems } from '../../model/problem.ts';
import type { Topology } from '../../model/topology.ts';
import type { NodeEntry } from '../schema.ts';
import { loadTopology } from '../topology/load.ts';
import { type Found, gapsIn, modelNode, nodeEntries, topologyText } from './write-files.ts';

export type Discovered = { readonly topology: Topology; readonly nodes: readonly NodeEntry[] };

/** The name of a cluster for which nobody has chosen one. */
export const UNNAMED = 'cluster';

/** Before the first answer. */
export const NOTHING_YET: Discovered = {
  topology: {
    ...{
      name: UNNAMED,
      title: UNNAMED,
      levels: [],
      capabilities: [],
      services: [],
      bootTargets: [],
      flow: [],
    },
    firstBoot: { chain: [], steps: [], ready: { unit: 'multi-user.target', title: 'Ready' } },
  },
  nodes: [],
};

const isAsking = ({ draft, checks }: Found): boolean =>
  draft.services.some((service) => modelNode(service) !== undefined && !checks.has(service.name));

/** Throws if what was found makes no valid topology: that is a mistake of this program. */
export const describe = (found: Found): Discovered => {
  if (found.draft.services.length === 0) return { ...NOTHING_YET, nodes: nodeEntries(found) };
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
