/** The services in a node's row: a column for each if their names fit as headings, and otherwise a list of names. */

import type { Theme, Tone } from '../../hooks/screen/theme.ts';
import type { InstanceState, NodeState } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import { causeOf } from '../../model/lookup.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { mainServices, serviceByName } from '../../model/topology/graph.ts';
import { roleText } from '../../state/roles.ts';
import { shownHealthOf } from '../../state/shown-health.ts';
import { type AppState, displayedData, topFrame } from '../../state/state.ts';
import type { Column, Columns } from '../parts/data-table.tsx';
import { Cell, Span, Spans } from '../parts/text.tsx';
import { clip, width } from '../text.ts';
import { displayedVerdict, instanceCell, isNodeDead } from '../verdict-labels.ts';

export type NodeItem = { readonly node: NodeState; readonly isSelected: boolean };
export type Note = { readonly text: string; readonly tone: Tone };

const selectionMarkOf = (state: AppState, { id }: InstanceState, theme: Theme): string =>
  state.ui.marks.has(id) ? theme.symbols.mark : '';

/** The text of a service's cell: the instance's mark and, if there is room, its short status or its role. */
const cellText = (state: AppState, instance: InstanceState, columns: number, theme: Theme): string => {
  const { cluster } = displayedData(state);
  const { mark, label } = instanceCell(instance, cluster, theme, columns);
  const marks = `${mark}${selectionMarkOf(state, instance, theme)}`;
  const isLeader = instance.verdict === 'ok' && instance.memberRole === 'leader';
  const role = (isLeader && roleText(state.topology, instance)) || '';
  const status = label || (width(`${marks} ${role}`) <= columns ? role : '');
  return clip(`${marks} ${isNodeDead(cluster, instance.node) ? '' : status}`.trimEnd(), columns);
};

/** Returns one column for each service, as wide as its name, and at least `minWidth` with its gap. */
export const serviceColumns = (state: AppState, minWidth: number, theme: Theme): Columns<NodeItem> => {
  const { cluster } = displayedData(state);
  const { instances } = shownHealthOf(state);
  const { column: selectedService } = topFrame(state.ui);
  return mainServices(state.topology).map(({ name }): Column<NodeItem> => {
    const instanceOn = (node: NodeState) => instances.get(instanceId(name, node.name));
    const columns = Math.max(minWidth - 1, width(name));
    return {
      title: <Cell tone={name === selectedService ? 'key' : 'column'}>{name}</Cell>,
      width: columns,
      gap: 1,
      tone: ({ node, isSelected }) => {
        if (isSelected && name === selectedService) return 'cursor';
        const instance = instanceOn(node);
        return instance ? displayedVerdict(instance, cluster) : 'faint';
      },
      cell: ({ node }) => {
        const instance = instanceOn(node);
        return instance ? cellText(state, instance, columns, theme) : theme.symbols.dot;
      },
    };
  });
};

const GAP = 2;

/** The services of a node: the one under the cursor, then the causes, the other faults, and the nearest to the users. */
const serviceNotes = (state: AppState, { node, isSelected }: NodeItem, theme: Theme): readonly Note[] => {
  const { cluster } = displayedData(state);
  const selectedService = isSelected ? topFrame(state.ui).column : undefined;
  const instances = mainServices(state.topology).flatMap(
    ({ name }) => shownHealthOf(state).instances.get(instanceId(name, node.name)) ?? [],
  );
  const levelOf = ({ service }: InstanceState): number =>
    state.topology.isDiscovered ? (serviceByName(state.topology, service)?.level ?? 0) : 0;
  return sortByScores(instances, (instance) => [
    instance.service === selectedService,
    causeOf(cluster, instance) !== undefined,
    instance.verdict !== 'ok',
    levelOf(instance),
  ]).map((instance) => {
    const verdict = displayedVerdict(instance, cluster);
    const marks = `${verdict === 'ok' ? '' : theme.glyph(verdict)}${selectionMarkOf(state, instance, theme)}`;
    const tone = verdict === 'ok' ? 'plain' : verdict;
    return {
      text: `${marks} ${instance.service}`.trimStart(),
      tone: instance.service === selectedService ? 'cursor' : tone,
    };
  });
};

/** Keeps the whole notes that fit, and counts the others. The first one is clipped if it must be. */
const fitting = (notes: readonly Note[], columns: number): readonly Note[] => {
  const withCount = (count: number): readonly Note[] => [
    ...notes.slice(0, count),
    ...(count < notes.length ? [{ text: `+${notes.length - count}`, tone: 'faint' } as const] : []),
  ];
  const fits = (shown: readonly Note[]): boolean =>
    shown.reduce((sum, { text }) => sum + width(text) + GAP, -GAP) <= columns;
  return notes.map((_, index) => withCount(index + 1)).findLast(fits) ?? notes.slice(0, 1);
};

/** Returns the column that names the services of each node, after the note about the node itself. */
export const serviceListColumn = (
  state: AppState,
  columns: number,
  theme: Theme,
  noteOf: (item: NodeItem) => Note | undefined,
): Column<NodeItem> => ({
  title: 'SERVICES',
  cell: (item) => (
    <Spans>
      {fitting([...[noteOf(item) ?? []].flat(), ...serviceNotes(state, item, theme)], columns).map(
        ({ text, tone }, index, all) => (
          <Span key={text} tone={tone} gap={index < all.length - 1 ? GAP : 0} text={text} />
        ),
      )}
    </Spans>
  ),
});
