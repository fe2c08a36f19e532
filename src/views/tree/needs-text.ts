/** Writes the column NEEDS of the tree, and the legend of the marks beside it. Pure. */

import type { Theme } from '../../hooks/screen/theme.ts';
import type { Need, Relatives } from '../../state/tree/needs.ts';
import { clip, width } from '../text.ts';

const labelOf = ({ service, strength }: Need): string =>
  ({ vital: service, optional: `wants ${service}`, guess: `maybe ${service}` })[strength];

const STRONGEST_FIRST: readonly Need['strength'][] = ['vital', 'optional', 'guess'];

/** Returns "pgbouncer, redis, wants postfix". The needs that do not fit into `columns` are counted: "pgbouncer +2". */
export const needsText = (needs: readonly Need[], columns = Infinity): string => {
  const labels = STRONGEST_FIRST.flatMap((strength) =>
    needs
      .filter((need) => need.strength === strength)
      // "wants iam, flaredb" has its verb only once.
      .map((need, index) => (index === 0 ? labelOf(need) : need.service)),
  );
  const moreText = (listedCount: number): string =>
    listedCount < labels.length ? ` +${labels.length - listedCount}` : '';
  const forms = labels.map((_, index) => `${labels.slice(0, index + 1).join(', ')}${moreText(index + 1)}`);
  const fittingForm = forms.findLast((form) => width(form) <= columns);
  return fittingForm ?? `${clip(labels[0] ?? '', columns - width(moreText(1)))}${moreText(1)}`;
};

/** Returns "▲ needed by php-fpm  ▼ needs php-fpm", without the half for a mark that no row has. */
export const relativesLegend = (relatives: Relatives | undefined, { symbols }: Theme): string => {
  if (relatives === undefined) return '';
  const { service, needed, dependants } = relatives;
  return [
    needed.length > 0 && `${symbols.needed} needed by ${service}`,
    dependants.length > 0 && `${symbols.dependant} needs ${service}`,
  ]
    .filter(Boolean)
    .join('  ');
};
