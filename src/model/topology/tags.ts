/** Selects and groups nodes by their tags: a rack, a role, a group of the configuration. */
import type { Inventory, NodeName } from '../inventory.ts';

/** The tag in `@storage`, which means all nodes with the tag `storage`; undefined for any other word. */
export const tagInWord = (word: string): string | undefined =>
  word.startsWith('@') ? word.slice(1) : undefined;

export const nodesTagged = ({ nodes }: Pick<Inventory, 'nodes'>, tag: string): readonly NodeName[] =>
  nodes.filter(({ tags }) => tags.includes(tag)).map(({ name }) => name);

/** Every tag once, written as `@tag`. */
export const tagText = ({ nodes }: Pick<Inventory, 'nodes'>): readonly string[] => [
  ...new Set(nodes.flatMap(({ tags }) => tags.map((tag) => `@${tag}`))),
];

/** Nodes that share their first tag; `tag` is undefined for nodes without tags. */
export type TagGroup<Node> = { readonly tag: string | undefined; readonly nodes: readonly Node[] };

/** Groups in the order in which their tags first appear, nodes in the given order; nodes without tags come last. */
export const nodesByTag = <Node extends { readonly tags: readonly string[] }>(
  nodes: readonly Node[],
): readonly TagGroup<Node>[] => {
  const groups = Map.groupBy(nodes, ({ tags }) => tags[0]);
  return [...groups]
    .map(([tag, members]) => ({ tag, nodes: members }))
    .toSorted((one, other) => Number(one.tag === undefined) - Number(other.tag === undefined));
};

export const isTagged = ({ nodes }: Pick<Inventory, 'nodes'>): boolean =>
  nodes.some(({ tags }) => tags.length > 0);
