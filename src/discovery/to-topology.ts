/**
 * Converts the result of service discovery to a topology. It renders the same YAML that `plasmatop discover` writes,
 * and loads that text, so both always agree. It also isolates nodes whose data would make the topology invalid.
 */

import type { NodeEntry } from '../config/schema.ts';
import { inheritedTraitsOf } from '../config/topology/known-software.ts';
import { type LoadedTopology, loadTopology } from '../config/topology/load.ts';
import { unreadText } from '../facts/unreadable-observations.ts';
import { tryRead } from '../lib/try-read.ts';
import { formatProblems } from '../model/config-problem.ts';
import { isContainer } from '../model/containers.ts';
import { DEFAULT_CLUSTER_NAME, type NodeName } from '../model/inventory.ts';
import type { Topology } from '../model/topology.ts';
import { isNotable, isServiceCandidate, mayBeBootStep } from './classify-units.ts';
import { type DiscoveryResult, discoveryGaps, nodeEntries, referenceNode } from './discovery-result.ts';
import { discoveredEntryPoints } from './entry-points.ts';
import type { FoundUnit } from './found-unit.ts';
import type { NodeFindings } from './node-findings.ts';
import { topologyText } from './render-yaml.ts';

export type DiscoveredTopology = { readonly topology: Topology; readonly nodes: readonly NodeEntry[] };

/** The empty result that is used until a node has answered. */
export const EMPTY_DISCOVERY: DiscoveredTopology = {
  topology: {
    name: DEFAULT_CLUSTER_NAME,
    title: DEFAULT_CLUSTER_NAME,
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
export const hasUnprobedServices = ({ draft, checks }: DiscoveryResult): boolean =>
  draft.services.some((service) => referenceNode(service) !== undefined && !checks.has(service.name));

/** The size of the LRU cache of loaded topologies. Most rounds of discovery produce the same text as the one before. */
const CACHE_SIZE = 4;
const topologyCache = new Map<string, LoadedTopology>();

const loadTopologyCached = (text: string): LoadedTopology => {
  const loaded = topologyCache.get(text) ?? loadTopology({ text });
  topologyCache.delete(text);
  topologyCache.set(text, loaded);
  for (const [oldestText] of topologyCache)
    if (topologyCache.size > CACHE_SIZE) topologyCache.delete(oldestText);
  return loaded;
};

/** The loader recognises software only by the name of its unit, whereas discovery has also seen its program. */
const withInheritedTraits = ({ services }: Topology, { draft }: DiscoveryResult): Topology['services'] => {
  const softwareByName = new Map(draft.services.map(({ name, software }) => [name, software]));
  return services.map((service) => {
    const software = softwareByName.get(service.name);
    const traits = inheritedTraitsOf(software);
    if (!isContainer(service.unit)) return { ...traits, ...service };
    // The files of a container cannot be read or tested from its node, but its processes can be seen.
    const { proxySyntax: _syntax, configTest: _test, inspections: _inspections, ...containerTraits } = traits;
    return { ...containerTraits, ...(software?.titles && { titles: software.titles }), ...service };
  });
};

/** Throws if the result gives no valid topology, which is a bug in plasmatop. */
export const toDiscoveredTopology = (discovery: DiscoveryResult): DiscoveredTopology => {
  const { services, steps = [], minor = [] } = discovery.draft;
  // A new host may have only a failed boot step. A topology must list a service, but a minor unit such as sshd will do.
  const hasContent = services.length > 0 || (steps.length > 0 && minor.length > 0);
  if (!hasContent)
    return {
      ...EMPTY_DISCOVERY,
      nodes: nodeEntries({ ...discovery, draft: { ...discovery.draft, minor: [] } }),
    };
  const loaded = loadTopologyCached(topologyText(discovery, DEFAULT_CLUSTER_NAME));
  if (!loaded.ok)
    throw new Error(`the services that were found cannot be described:\n${formatProblems(loaded.problems)}`);
  const [firstGap] = discoveryGaps(discovery);
  const entryPoints = discoveredEntryPoints(discovery);
  return {
    topology: {
      ...loaded.topology,
      services: withInheritedTraits(loaded.topology, discovery),
      isDiscovered: true,
      ...(entryPoints.length > 0 && { entryPoints }),
      ...(hasUnprobedServices(discovery) && { isProbingPorts: true }),
      ...(discovery.silent.length > 0 && { unreadNodes: discovery.silent.map(({ name }) => name) }),
      ...(firstGap !== undefined && { missing: firstGap }),
    },
    nodes: nodeEntries(discovery),
  };
};

/** The limit for one node. Each service is compared with all others, so the cost is quadratic. */
const SERVICES_MAX = 1000;

const mayBeWatched = (unit: FoundUnit): boolean =>
  isServiceCandidate(unit) || isNotable(unit) || mayBeBootStep(unit);

/**
 * Calls `buildResult` with as many nodes as possible, so that one node with bad data cannot break discovery. A node
 * that makes it throw, or leads to an invalid topology, is left out and reported in `draft.gaps`, the list of what
 * could not be discovered. Throws if no single node is at fault.
 */
export const buildWithoutInvalidNodes = (
  nodes: readonly NodeFindings[],
  buildResult: (nodes: readonly NodeFindings[]) => DiscoveryResult,
): DiscoveryResult => {
  const exclusionReasons = new Map<NodeName, string>();
  for (const { node, units } of nodes)
    if (units.filter(mayBeWatched).length > SERVICES_MAX)
      exclusionReasons.set(node, `it has more than ${SERVICES_MAX}`);
  const tryBuild = (subset: readonly NodeFindings[]) =>
    tryRead(() => {
      const discovery = buildResult(subset);
      toDiscoveredTopology(discovery);
      return discovery;
    });
  const remainingNodes = (): readonly NodeFindings[] =>
    nodes.filter(({ node }) => !exclusionReasons.has(node));
  const withExclusionNotes = ({ draft, ...discovery }: DiscoveryResult): DiscoveryResult => {
    const gaps = [...exclusionReasons].map(([node, reason]) => `the services of ${node}: ${reason}`);
    return { ...discovery, draft: { ...draft, gaps: [...gaps, ...draft.gaps] } };
  };

  const firstAttempt = tryBuild(remainingNodes());
  if (firstAttempt.ok) return withExclusionNotes(firstAttempt.value);

  // First exclude the nodes that fail on their own.
  for (const findings of remainingNodes()) {
    const singleNodeAttempt = tryBuild([findings]);
    if (!singleNodeAttempt.ok) exclusionReasons.set(findings.node, unreadText(singleNodeAttempt.why));
  }
  const secondAttempt = tryBuild(remainingNodes());
  if (secondAttempt.ok) return withExclusionNotes(secondAttempt.value);

  // The remaining nodes conflict with each other, so find one whose removal resolves that.
  const culprit = remainingNodes().findLast(
    (findings) => tryBuild(remainingNodes().filter((other) => other !== findings)).ok,
  );
  if (culprit === undefined) throw new Error(secondAttempt.why);
  exclusionReasons.set(culprit.node, unreadText(secondAttempt.why));
  return withExclusionNotes(buildResult(remainingNodes()));
};
