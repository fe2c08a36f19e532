/** Finds the nodes with new facts. Unchanged facts are the same objects as before, so references are compared. */
import { ANSWER_NAMES } from '../../model/answers.ts';
import type { ClusterFacts } from '../../model/cluster.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';

/** Walks both maps side by side, because they usually hold the same checks in the same order. */
const checksThatDiffer = (before: ClusterFacts, facts: ClusterFacts, found: Set<NodeName>): void => {
  const others = before.checks.values();
  for (const known of facts.checks.values()) {
    const { value: other } = others.next();
    if (other === known) continue;
    found.add(known.target.node);
    if (other !== undefined) found.add(other.target.node);
  }
  for (const other of others) found.add(other.target.node);
};

/** Every node whose checks, snapshot, clock readings, link or answers changed. The result may contain unchanged nodes, too. */
export const nodesWithNewFacts = (
  { nodes }: Inventory,
  before: ClusterFacts,
  facts: ClusterFacts,
): ReadonlySet<NodeName> => {
  const found = new Set<NodeName>();
  if (before.startedAtMs !== facts.startedAtMs) return new Set(nodes.map(({ name }) => name));
  if (before.checks !== facts.checks) checksThatDiffer(before, facts, found);
  const compare = <T>(old: ReadonlyMap<NodeName, T>, now: ReadonlyMap<NodeName, T>): void => {
    if (old === now) return;
    for (const { name } of nodes) if (old.get(name) !== now.get(name)) found.add(name);
  };
  compare(before.units, facts.units);
  compare(before.clocks, facts.clocks);
  compare(before.links, facts.links);
  compare(before.hosts, facts.hosts);
  for (const name of ANSWER_NAMES) compare<unknown>(before[name], facts[name]);
  return found;
};
