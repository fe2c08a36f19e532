/** Says what the console cannot see on the nodes, why, and what would help. */
import type { BlindSpot } from '../model/blind-spot.ts';
import type { ClusterFacts } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { onNodes } from '../model/text/name-lists.ts';

type Facts = Pick<ClusterFacts, 'blindSpots' | 'links'>;

const subjectsOf = (spots: readonly BlindSpot[]): string =>
  [...new Set(spots.map(({ subject }) => subject))].join(', ');

/** A node without ssh has one large blind spot, which its link tells. */
const spotsOn = ({ blindSpots, links }: Facts, node: NodeName): readonly BlindSpot[] =>
  (links.get(node)?.state === 'up' && blindSpots.get(node)) || [];

/** One entry for each reason: "disks and memory: the node refuses the command". */
export const blindSpotsOn = (facts: Facts, node: NodeName) =>
  [...Map.groupBy(spotsOn(facts, node), ({ why }) => why)].map(([why, same]) => ({
    words: `${subjectsOf(same)}: ${why}`,
    remedy: same[0]?.remedy ?? '',
  }));

/** "Not seen on node02: errors in the logs (no right to read the journal)." Undefined if no blind spot hides this. */
export const blindSpotSentence = (facts: Facts, hides: BlindSpot['hides']): string | undefined => {
  const hiding = (node: NodeName) => spotsOn(facts, node).filter((spot) => spot.hides === hides);
  const nodes = [...facts.links.keys()].filter((node) => hiding(node).length > 0);
  const spots = nodes.flatMap(hiding);
  const [why, other] = new Set(spots.map((spot) => spot.why));
  const what = `${subjectsOf(spots)}${other === undefined ? ` (${why})` : ''}`;
  return why && `Not seen on ${onNodes(nodes, facts.links.size)}: ${what}.`;
};
