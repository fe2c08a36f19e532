/** Renders warnings about units whose dependencies in systemd differ from the topology. */
import { driftLine, driftText } from '../../core/drift/words.ts';
import type { NodeName } from '../../core/model/inventory.ts';
import type { UnitName } from '../../core/model/topology.ts';
import { plural } from '../../core/text/durations.ts';
import { driftOf } from '../../store/drift.ts';
import type { AppState } from '../../store/state.ts';
import type { Line } from '../paint.ts';
import { labelled } from './page.ts';

/** The differences of one unit, on one node or on all. */
export const unitDriftLines = (
  state: AppState,
  unit: UnitName,
  node: NodeName | undefined,
  columns: number,
): readonly Line[] =>
  driftOf(state)
    .filter((drift) => drift.unit === unit && (node === undefined || drift.nodes.includes(node)))
    .flatMap((drift, index) =>
      labelled(
        index === 0 ? 'drift' : '',
        node === undefined ? driftLine(drift) : driftText(drift),
        columns,
        'degraded',
      ),
    );

const countText = (count: number): string =>
  `${plural(count, 'dependency', 'dependencies')} different from the topology`;

/** A short warning for the top of a page; the details are in the section on dependencies. */
export const driftNote = (
  state: AppState,
  unit: UnitName | undefined,
  node: NodeName | undefined,
  columns: number,
): readonly Line[] => {
  const found = driftOf(state).filter(
    (drift) => drift.unit === unit && (node === undefined || drift.nodes.includes(node)),
  );
  return found.length === 0
    ? []
    : labelled('drift', `${countText(found.length)}, see Depends`, columns, 'degraded');
};

/** The number of differences on a node, and each of them. */
export const nodeDriftLines = (state: AppState, node: NodeName, columns: number): readonly Line[] => {
  const here = driftOf(state).filter(({ nodes }) => nodes.includes(node));
  if (here.length === 0) return [];
  return [
    ...labelled('drift', countText(here.length), columns, 'degraded'),
    ...here.flatMap((drift) => labelled('', driftText(drift), columns)),
  ];
};
