/** Converts a discovery result to a topology, by loading the same text that `plasmatop discover` writes. */

import type { NodeEntry } from '../config/schema.ts';
import { type LoadedTopology, loadTopology } from '../config/topology/load.ts';
import { unreadText } from '../facts/readable.ts';
import { tryRead } from '../lib/try-read.ts';
import { type NodeName, UNNAMED } from '../model/inventory.ts';
import { formatProblems } from '../model/problem.ts';
import type { Topology } from '../model/topology.ts';
import { doorsOf } from './doors.ts';
import type { NodeFindings } from './draft.ts';
import { isCandidate, isNotable, mayBeStep } from './intent.ts';
import { type DiscoveryResult, gapsIn, modelNode, nodeEntries, topologyText } from './write-files.ts';

export type Discovered = { readonly topology: Topology; readonly nodes: readonly NodeEntry[] };

/** The empty result that is used until a node has answered. */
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

/** Returns true while the checks of some service have not been chosen yet. */
export const isAsking = ({ draft, checks }: DiscoveryResult): boolean =>
  draft.services.some((service) => modelNode(service) !== undefined && !checks.has(service.name));

/** The size of the LRU cache of loaded topologies. Most rounds of discovery produce the same text as the one before. */
const TEXTS_KEPT = 4;
const loadedTexts = new Map<string, LoadedTopology>();

const loadText = (text: string): LoadedTopology => {
  const loaded = loadedTexts.get(text) ?? loadTopology({ text });
  loadedTexts.delete(text);
  loadedTexts.set(text, loaded);
  for (const [old] of loadedTexts) if (loadedTexts.size > TEXTS_KEPT) loadedTexts.delete(old);
  return loaded;
};

/** Throws if the result gives no valid topology, which is a bug in plasmatop. */
export const describe = (found: DiscoveryResult): Discovered => {
  const { services, steps = [], minor = [] } = found.draft;
  // A failed step may be all that a new host has. A topology needs some service, if only one of the operating system.
  if (services.length === 0 && (steps.length === 0 || minor.length === 0))
    return { ...NOTHING_YET, nodes: nodeEntries({ ...found, draft: { ...found.draft, minor: [] } }) };
  const loaded = loadText(topologyText(found, UNNAMED));
  if (!loaded.ok)
    throw new Error(`the services that were found cannot be described:\n${formatProblems(loaded.problems)}`);
  const [missing] = gapsIn(found);
  const doors = doorsOf(found);
  return {
    topology: {
      ...loaded.topology,
      isFound: true,
      ...(doors.length > 0 && { doors }),
      ...(isAsking(found) && { isAsking: true }),
      ...(found.silent.length > 0 && { unreadNodes: found.silent.map(({ name }) => name) }),
      ...(missing !== undefined && { missing }),
    },
    nodes: nodeEntries(found),
  };
};

/** The limit for one node. Each service is compared with all others, so the cost is quadratic. */
const SERVICES_MAX = 1000;

/**
 * Returns the result of `conclude`. Nodes that make it throw, or lead to an invalid topology, are left out and
 * named among the gaps. Throws if no single node is at fault.
 */
export const withoutOddNodes = (
  nodes: readonly NodeFindings[],
  conclude: (nodes: readonly NodeFindings[]) => DiscoveryResult,
): DiscoveryResult => {
  const excluded = new Map<NodeName, string>();
  for (const { node, units } of nodes)
    if (units.filter((unit) => isCandidate(unit) || isNotable(unit) || mayBeStep(unit)).length > SERVICES_MAX)
      excluded.set(node, `it has more than ${SERVICES_MAX}`);
  const attempt = (some: readonly NodeFindings[]) =>
    tryRead(() => {
      const found = conclude(some);
      describe(found);
      return found;
    });
  const rest = (): readonly NodeFindings[] => nodes.filter(({ node }) => !excluded.has(node));
  const withGaps = ({ draft, ...found }: DiscoveryResult): DiscoveryResult => {
    const gaps = [...excluded].map(([node, why]) => `the services of ${node}: ${why}`);
    return { ...found, draft: { ...draft, gaps: [...gaps, ...draft.gaps] } };
  };
  const all = attempt(rest());
  if (all.ok) return withGaps(all.value);
  for (const one of rest()) {
    const alone = attempt([one]);
    if (!alone.ok) excluded.set(one.node, unreadText(alone.why));
  }
  const together = attempt(rest());
  if (together.ok) return withGaps(together.value);
  const culprit = rest().findLast((one) => attempt(rest().filter((other) => other !== one)).ok);
  if (culprit === undefined) throw new Error(together.why);
  excluded.set(culprit.node, unreadText(together.why));
  return withGaps(conclude(rest()));
};
