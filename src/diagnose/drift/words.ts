/** Describes a dependency difference in one line. */
import { unitLabel } from '../../model/actions/action-name.ts';
import { onNodes } from '../../model/text/fit-line.ts';
import type { Drift, Relation } from './model.ts';

/** How to fix any difference. */
export const DRIFT_REMEDY = 'correct the unit file or the topology; then systemctl daemon-reload on the node';

const SAYS: Readonly<Record<Relation, string>> = {
  wants: 'wants',
  'part-of': 'is part of',
  requires: 'requires',
  requisite: 'requires beforehand',
  'binds-to': 'binds to',
  after: 'starts after',
};

const relationText = ({ unit, on }: Drift, relation: Relation | undefined): string =>
  [unitLabel(unit), relation === undefined ? 'depends on' : SAYS[relation], unitLabel(on)].join(' ');

/**
 * "flaredb requires chainfire: missing on node02"; `where` is "on node02", or empty when the context already names the
 * node.
 */
export const driftText = (drift: Drift, where = ''): string => {
  const { kind, expected, found } = drift;
  const place = where === '' ? '' : ` ${where}`;
  const says = found === undefined ? '' : SAYS[found];
  switch (kind) {
    case 'missing':
      return `${relationText(drift, expected)}: missing${place}`;
    case 'extra':
      return `${relationText(drift, found)}${place}: not in the topology`;
    case 'weaker':
      return `${relationText(drift, expected)}: only ${says} it${place}`;
    case 'stronger':
      return `${relationText(drift, expected)}: ${says} it${place}`;
    default:
      return kind satisfies never;
  }
};

/** The same with its nodes: "iam requires flaredb: only wants it on all 3 nodes". */
export const driftLine = (drift: Drift): string => driftText(drift, `on ${onNodes(drift.nodes, drift.of)}`);

/** The first difference and how many more there are; empty when there is none. */
export const driftSummary = (drifts: readonly Drift[]): string => {
  const [first, ...others] = drifts;
  if (first === undefined) return '';
  return others.length === 0 ? driftLine(first) : `${driftLine(first)} · +${others.length} more`;
};
