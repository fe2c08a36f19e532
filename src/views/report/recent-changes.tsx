/** The list of recent changes below the tree, in the pictures of a report. */

import { isOperatorActionEvent } from '../../history/incident/action-events.ts';
import { isChange } from '../../history/incident/change-events.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { ClusterEvent } from '../../model/cluster-schema.ts';
import { formatClock } from '../../model/text/durations.ts';
import { oncePerState } from '../../state/derived.ts';
import { allEventsOf, eventSubject } from '../../state/rows.ts';
import { displayedData, isOneHost } from '../../state/state.ts';
import type { Columns } from '../parts/data-table.tsx';
import { StaticTable } from '../parts/data-table.tsx';
import { Label } from '../parts/text.tsx';
import { toneOf } from '../tree/tree-text.ts';

const DAY_MS = 86_400_000;

/** False for a first result, and for a change from unknown to healthy or unknown. */
const isNotable = ({ from, to }: ClusterEvent): boolean =>
  from !== undefined && !(from === 'unknown' && (to === 'ok' || to === 'unknown'));

/** Returns the actions, changes and notable events of the last 24 hours, newest first. */
export const recentChangesOf = oncePerState((state) =>
  allEventsOf(state).filter((event) => {
    const ageMs = displayedData(state).nowMs - event.atMs;
    return (
      ageMs >= 0 && ageMs < DAY_MS && (isOperatorActionEvent(event) || isChange(event) || isNotable(event))
    );
  }),
);

export const RecentChanges = ({ lines }: { readonly lines: number }) => {
  const { glyph } = useTheme();
  const timeZone = useSelector((state) => state.timeZone);
  const hasOneHost = useSelector(isOneHost);
  const descriptionOf = (event: ClusterEvent) => {
    if (isOperatorActionEvent(event)) return `${event.action.verb} ${eventSubject(event)}: ${event.reason}`;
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
