/** Writes the column USES of the tree. Pure. */

import { plural } from '../../model/text/phrases.ts';
import type { Need } from '../../state/tree/needs.ts';
import { width } from '../text.ts';

const labelOf = ({ service, strength }: Need): string => (strength === 'guess' ? `${service}?` : service);

const STRONGEST_FIRST: readonly Need['strength'][] = ['vital', 'optional', 'guess'];

/** The forms of the list, the shortest first: "pgbouncer +2", "pgbouncer, redis +1", "pgbouncer, redis, postfix?". */
export const needsForms = (needs: readonly Need[]): readonly string[] => {
  const labels = STRONGEST_FIRST.flatMap((strength) =>
    needs.filter((need) => need.strength === strength).map(labelOf),
  );
  return labels.map((_, index) => {
    const moreCount = labels.length - index - 1;
    return `${labels.slice(0, index + 1).join(', ')}${moreCount > 0 ? ` +${moreCount}` : ''}`;
  });
};

/** Returns the longest form that fits into `columns`, or else only the number. A name is never cut. */
export const needsText = (needs: readonly Need[], columns = Infinity): string =>
  needsForms(needs).findLast((form) => width(form) <= columns) ??
  (needs.length > 0 ? plural(needs.length, 'service') : '');
