/** Leaves out a node whose answers make no valid topology, so that the others are still described. */
import { unreadText } from '../../diagnose/facts/readable.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { NodeName } from '../../model/inventory.ts';
import { describe } from './describe.ts';
import { isCandidate, type NodeFindings } from './draft.ts';
import type { Found } from './write-files.ts';

/** Each service is compared with all others. */
const SERVICES_MAX = 1000;

/** Why nodes were left out, by their names. */
export type OddNodes = ReadonlyMap<NodeName, string>;

/** The nodes at which `conclude` throws, or comes to what cannot be described. Throws if no single node is at fault. */
export const oddNodes = (
  nodes: readonly NodeFindings[],
  conclude: (nodes: readonly NodeFindings[]) => Found,
): OddNodes => {
  const odd = new Map<NodeName, string>();
  for (const { node, units } of nodes)
    if (units.filter(isCandidate).length > SERVICES_MAX) odd.set(node, `it has more than ${SERVICES_MAX}`);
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
