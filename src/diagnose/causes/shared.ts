/** Finds the tag that nodes which changed together have in common, such as a rack or a switch. */
import type { Changed, Shared } from '../../model/cause.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';

/** Changes that are further apart do not count as one event. */
const TOGETHER_MS = 10_000;

/**
 * The tag that all of `nodes` have and some other node has not; if there are several, the one with the fewest nodes.
 */
export const sharedTag = (
  nodes: ReadonlyMap<NodeName, Changed>,
  inventory: Inventory,
): Shared | undefined => {
  if (nodes.size < 2) return undefined;
  const changes = [...nodes.values()];
  const withinMs =
    Math.max(...changes.map(({ toMs }) => toMs)) - Math.min(...changes.map(({ fromMs }) => fromMs));
  if (withinMs > TOGETHER_MS) return undefined;
  const tagged = Map.groupBy(
    inventory.nodes.flatMap(({ name, tags }) => tags.map((tag) => ({ name, tag }))),
    ({ tag }) => tag,
  );
  const [closest] = [...tagged]
    .filter(
      ([, found]) =>
        found.length < inventory.nodes.length &&
        found.filter(({ name }) => nodes.has(name)).length === nodes.size,
    )
    .toSorted(([, a], [, b]) => a.length - b.length);
  return closest === undefined
    ? undefined
    : { tag: closest[0], all: closest[1].length === nodes.size, withinMs };
};
