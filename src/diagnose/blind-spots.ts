/**
 * Describes blind spots to the operator. A blind spot is a subject, such as disks or logs, that the console could not
 * read on a node, for example for lack of permission. Each has a reason and a remedy.
 */
import type { BlindSpot } from '../model/blind-spot.ts';
import type { ClusterFacts } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { onNodes } from '../model/text/name-lists.ts';

type Facts = Pick<ClusterFacts, 'blindSpots' | 'links'>;

const subjectsOf = (spots: readonly BlindSpot[]): string =>
  [...new Set(spots.map(({ subject }) => subject))].join(', ');

/** The blind spots of a node. Empty while its ssh connection is down, because that failure is reported by itself. */
const spotsOn = ({ blindSpots, links }: Facts, node: NodeName): readonly BlindSpot[] =>
  (links.get(node)?.state === 'up' && blindSpots.get(node)) || [];

/** Describes a node's blind spots, one entry per reason: "disks and memory: the node refuses the command". */
export const blindSpotsOn = (facts: Facts, node: NodeName) =>
  [...Map.groupBy(spotsOn(facts, node), ({ why }) => why)].map(([why, same]) => ({
    words: `${subjectsOf(same)}: ${why}`,
    remedy: same[0]?.remedy ?? '',
  }));

/**
 * "Cannot read on node02: errors in the logs (no permission to read the journal)." Only the blind spots that hide the given
 * kind of information count. Undefined if there is none.
 */
export const blindSpotSentence = (facts: Facts, hides: BlindSpot['hides']): string | undefined => {
  const hiding = (node: NodeName) => spotsOn(facts, node).filter((spot) => spot.hides === hides);
  const nodes = [...facts.links.keys()].filter((node) => hiding(node).length > 0);
  const spots = nodes.flatMap(hiding);
  const [why, secondReason] = new Set(spots.map((spot) => spot.why));
  const subjects = `${subjectsOf(spots)}${secondReason === undefined ? ` (${why})` : ''}`;
  return why && `Cannot read on ${onNodes(nodes, facts.links.size)}: ${subjects}.`;
};
