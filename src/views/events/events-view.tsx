/** The events view: every change of a verdict, and what operators did, newest first. */

import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { formatClock } from '../../model/text/durations.ts';
import { eventRowId, eventRowsOf } from '../../state/rows.ts';
import { type AppState, shown } from '../../state/state.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { EmptyList, List } from '../parts/list.tsx';
import { Label } from '../parts/text.tsx';
import { EventHeading, EventRow } from './event-row.tsx';
import { recentEvents } from './recent.ts';

const startTime = (state: AppState): string =>
  formatClock(shown(state).facts.startedAtMs, state.utcOffsetMinutes);

export const EventsView = () => {
  const state = useAppState();
  const { compact } = useViewport();
  const events = eventRowsOf(state);
  return (
    <>
      {!compact && <EventHeading />}
      {events.length === 0 ? (
        <EmptyList>{`No change since the start at ${startTime(state)}.`}</EmptyList>
      ) : (
        <List items={events} idOf={eventRowId}>
          {(event) => <EventRow event={event} hasAge />}
        </List>
      )}
    </>
  );
};

/** At most `rows` of the newest events, for a space beside another view: without a cursor and without ages. */
export const RecentEvents = ({ rows }: { readonly rows: number }) => {
  const state = useAppState();
  const events = recentEvents(state);
  return (
    <Stack paddingLeft={1}>
      {events.length === 0 && <Label tone="faint">None since the start at {startTime(state)}.</Label>}
      {events.slice(0, Math.max(0, rows)).map((event) => (
        <Row key={eventRowId(event)}>
          <EventRow event={event} />
        </Row>
      ))}
    </Stack>
  );
};
