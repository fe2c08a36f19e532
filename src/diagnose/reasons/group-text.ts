/**
 * Formats contradictions within a replicated group, for rows and headlines: several members claim to be the
 * leader, or the members report different sizes of the group.
 */

import type { NodeName } from '../../model/inventory.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';

/** The group size that each member reports. */
export type Sizes = ReadonlyMap<NodeName, number>;

/** At most this many different sizes are listed. */
export const MAX_LISTED_SIZES = 3;

/** "two leaders", "3 primaries". */
export const leadersLabel = ({ length }: readonly NodeName[], arePrimaries = false): string =>
  `${length === 2 ? 'two' : length} ${arePrimaries ? 'primaries' : 'leaders'}`;

/** "two leaders: node01, node03". */
export const concurrentLeadersText = (nodes: readonly NodeName[], arePrimaries = false): string =>
  `${leadersLabel(nodes, arePrimaries)}: ${nodes.join(', ')}`;

/** "PostgreSQL has two primaries: node02 and node03." */
export const concurrentLeadersSentence = (
  title: string,
  nodes: readonly NodeName[],
  arePrimaries = false,
): string => `${title} has ${leadersLabel(nodes, arePrimaries)}: ${sentenceList(nodes)}.`;

/** The different sizes, largest first. */
export const distinctSizes = (sizes: Iterable<number>): readonly number[] =>
  [...new Set(sizes)].sort((a, b) => b - a);

const sizeList = (sizes: readonly number[]): string =>
  sentenceList(sizes.slice(0, MAX_LISTED_SIZES).map(String));

/** The group size that `nodes` report, and the one that the other members report: "says 4 members, most say 5". */
export const sizeText = (nodes: readonly NodeName[], sizes: Sizes): string => {
  const reportedSizes = distinctSizes(nodes.flatMap((node) => sizes.get(node) ?? []));
  const [first = 0] = reportedSizes;
  const members = reportedSizes.length < 2 ? plural(first, 'member') : `${sizeList(reportedSizes)} members`;
  const reported = `${nodes.length === 1 ? 'says' : 'say'} ${members}`;
  const otherSizes = distinctSizes(sizes.values()).filter((size) => !reportedSizes.includes(size));
  if (otherSizes.length === 0) return reported;
  const allSizes = [...sizes.values()];
  const majoritySize = otherSizes.find(
    (size) => 2 * allSizes.filter((other) => other === size).length > allSizes.length,
  );
  return majoritySize === undefined
    ? `${reported}, others say ${sizeList(otherSizes)}`
    : `${reported}, most say ${majoritySize}`;
};

const MAX_LISTED_CLUSTERS = 3;

/** "2 separate clusters: one on node01 and node02, one on node03". */
export const separateClustersText = (clusters: readonly (readonly NodeName[])[]): string => {
  const places = clusters.slice(0, MAX_LISTED_CLUSTERS).map((nodes) => `one on ${sentenceList(nodes)}`);
  return `${clusters.length} separate clusters: ${places.join(', ')}${clusters.length > places.length ? ', …' : ''}`;
};

export const separateClustersSentence = (title: string, clusters: readonly (readonly NodeName[])[]): string =>
  `${title} runs as ${separateClustersText(clusters)}.`;
