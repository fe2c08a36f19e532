/** Texts about members of a group that contradict each other. */

import type { NodeName } from '../../model/inventory.ts';
import { plural, sentenceList } from '../../model/text/durations.ts';

/** The group size that each member reports. */
export type Sizes = ReadonlyMap<NodeName, number>;

/** At most this many different sizes are listed. */
export const SIZES_SHOWN = 3;

/** "two leaders", "3 leaders". */
export const leadersLabel = ({ length }: readonly NodeName[]): string =>
  `${length === 2 ? 'two' : length} leaders`;

/** "two leaders: node01, node03". */
export const concurrentLeadersText = (nodes: readonly NodeName[]): string =>
  `${leadersLabel(nodes)}: ${nodes.join(', ')}`;

/** The different sizes, largest first. */
export const distinctSizes = (sizes: Iterable<number>): readonly number[] =>
  [...new Set(sizes)].sort((a, b) => b - a);

const sizeList = (sizes: readonly number[]): string => sentenceList(sizes.slice(0, SIZES_SHOWN).map(String));

/** The group size that `nodes` report, and the one that the other members report: "says 4 members, most say 5". */
export const sizeText = (nodes: readonly NodeName[], sizes: Sizes): string => {
  const own = distinctSizes(nodes.flatMap((node) => sizes.get(node) ?? []));
  const [first = 0] = own;
  const members = own.length < 2 ? plural(first, 'member') : `${sizeList(own)} members`;
  const reported = `${nodes.length === 1 ? 'says' : 'say'} ${members}`;
  const others = distinctSizes(sizes.values()).filter((size) => !own.includes(size));
  if (others.length === 0) return reported;
  const all = [...sizes.values()];
  const most = others.find((size) => 2 * all.filter((other) => other === size).length > all.length);
  return most === undefined ? `${reported}, others say ${sizeList(others)}` : `${reported}, most say ${most}`;
};
