/** The lists in the panes of the home view: nodes, recent changes and the next timers. */

import { isAct } from '../../history/incident/act-events.ts';
import { isChange } from '../../history/incident/change-events.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { ClusterEvent, NodeState } from '../../model/cluster.ts';
import { formatAge, formatClock } from '../../model/text/durations.ts';
import { nodeRanges } from '../../model/text/name-lists.ts';
import { oncePerState } from '../../state/derived.ts';
import { HOST_FIGURES, hostFigures } from '../../state/figures.ts';
import { allEventsOf, eventSubject } from '../../state/rows.ts';
import { isOneHost, shown } from '../../state/state.ts';
import { nextTimersOf } from '../../state/units.ts';
import { hostColumn } from '../nodes/node-cells.tsx';
import { type Columns, StaticTable } from '../parts/data-table.tsx';
import { Label } from '../parts/text.tsx';
import { width } from '../text.ts';
import { toneOf } from './tree-words.ts';

const DAY_MS = 86_400_000;
const NAME_MAX = 12;

/** Sorts unhealthy nodes first, then by memory or disk usage. CPU usage changes too often to sort by. */
const fullestNodesOf = oncePerState((state) => {
  const rank = ({ name, verdict }: NodeState): number => {
    const { memory = 0, disk = 0 } = hostFigures(state, name);
    return verdict === 'ok' ? Math.max(memory, disk) : Number.MAX_VALUE;
  };
  return [...shown(state).cluster.nodes.values()].toSorted((one, other) => rank(other) - rank(one));
});

export const NodeBars = () => {
  const { columns, rows } = useViewport();
  const nodes = useSelector(fullestNodesOf)
    .slice(0, rows - 1)
    .toSorted((one, other) => one.name.localeCompare(other.name));
  const name = Math.min(NAME_MAX, Math.max(0, ...nodes.map((node) => width(node.name))));
  const table: Columns<{ node: NodeState }> = [
    { width: name, cell: ({ node }) => <Label wrap="truncate-middle">{node.name}</Label> },
    hostColumn(Math.floor((columns - name - 1) / HOST_FIGURES.length)),
  ];
  return <StaticTable columns={table} items={nodes.map((node) => ({ node }))} />;
};

/** False for a first result, and for a change from unknown to healthy or unknown. */
const isNotable = ({ from, to }: ClusterEvent): boolean =>
  from !== undefined && !(from === 'unknown' && (to === 'ok' || to === 'unknown'));

/** Returns the actions, changes and notable events of the last 24 hours, newest first. */
export const recentChangesOf = oncePerState((state) =>
  allEventsOf(state).filter((event) => {
    const ageMs = shown(state).nowMs - event.atMs;
    return ageMs >= 0 && ageMs < DAY_MS && (isAct(event) || isChange(event) || isNotable(event));
  }),
);

export const RecentChanges = ({ lines }: { readonly lines: number }) => {
  const { glyph } = useTheme();
  const timeZone = useSelector((state) => state.timeZone);
  const hasOneHost = useSelector(isOneHost);
  const descriptionOf = (event: ClusterEvent) => {
    if (isAct(event)) return `${event.act.verb} ${eventSubject(event)}: ${event.reason}`;
    if (isChange(event)) return `${event.reason} on ${eventSubject(event)}`;
    return (
      <Label>
        {eventSubject(event, hasOneHost)}{' '}
        <Label tone={toneOf(event.to)}>{`${glyph(event.to)} ${event.to}`}</Label> {event.reason}
      </Label>
    );
  };
  const table: Columns<ClusterEvent> = [
    { width: 5, gap: 2, tone: 'faint', cell: ({ atMs }) => formatClock(atMs, timeZone).slice(0, 5) },
    { gap: 1, cell: descriptionOf },
  ];
  return <StaticTable columns={table} items={useSelector(recentChangesOf).slice(0, lines)} />;
};

export const NextTimers = () => {
  const timers = useSelector(nextTimersOf).slice(0, useViewport().rows);
  const nowMs = useSelector((state) => shown(state).nowMs);
  // Seconds would change with every frame.
  const when = (atMs: number): string => (atMs - nowMs < 60_000 ? 'due' : `in ${formatAge(atMs - nowMs)}`);
  const table: Columns<(typeof timers)[number]> = [
    { width: 'fit', gap: 2, tone: 'faint', cell: ({ nextMs }) => when(nextMs) },
    { width: 'fit', maxWidth: 22, gap: 2, cell: ({ unit }) => unit.replace(/\.timer$/u, '') },
    { gap: 1, tone: 'faint', cell: ({ nodes }) => nodeRanges(nodes) },
  ];
  return <StaticTable columns={table} items={timers} />;
};
