/** The events view: changes of verdicts, evidence, new log lines, and what operators did and changed, newest first. */

import { blindSpotSentence } from '../../diagnose/blind-spots.ts';
import { isOperatorActionEvent } from '../../history/incident/action-events.ts';
import { isIncidentEvent } from '../../history/incident/incident-events.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { isFromJournal } from '../../logs/log-types.ts';
import type { ClusterEvent } from '../../model/cluster.ts';
import { formatAge, formatClock } from '../../model/text/durations.ts';
import { isQueued } from '../../state/actions.ts';
import {
  eventLabel,
  eventRowId,
  eventRowsOf,
  eventSubject,
  eventText,
  selectedEvent,
  selectedRollout,
} from '../../state/rows.ts';
import { displayedData, isOneHost } from '../../state/state.ts';
import { ActionPage } from '../actions/action-details.tsx';
import { Region, Row, Rule, Stack } from '../parts/boxes.tsx';
import { type Columns, DataTable } from '../parts/data-table.tsx';
import { EmptyList } from '../parts/list.tsx';
import { Preview } from '../parts/page.tsx';
import { Glyph, Status } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';

/** Fits "lightningstor@node03". */
const SUBJECT_MIN_COLUMNS = 20;

const VERB_COLUMNS = 10;

/** The verb of an action, if it is too long for its column, as a typed command line is. It then precedes the result. */
const longCommandOf = (event: ClusterEvent): string | undefined =>
  isOperatorActionEvent(event) && event.action.verb.length > VERB_COLUMNS ? event.action.verb : undefined;

/** An event after the shown moment of the past has a negative age, which is written with a plus sign. */
const ageText = (ageMs: number): string => (ageMs < 0 ? `+${formatAge(-ageMs)}` : formatAge(ageMs));

/** The new verdict, and the old one if it differs. If they are equal, only the reason has changed. */
const Change = ({ event }: { readonly event: ClusterEvent }) => {
  const { into, arrow } = useTheme().symbols;
  if (isOperatorActionEvent(event))
    return <Label tone="key">{`${into} ${longCommandOf(event) ? 'run' : event.action.verb}`}</Label>;
  if (isQueued(event)) return <Label tone="faint">{`${into} ${event.job.type}`}</Label>;
  const label = eventLabel(event);
  if (isIncidentEvent(event)) return <Label tone={event.to}>{`${into} ${label}`}</Label>;
  if (label !== undefined) return <Label tone="key">{`${into} ${label}`}</Label>;
  const { to } = event;
  // A journal records only the state of units, so its events have no evaluated verdict.
  const hasVerdict = !isFromJournal(event);
  const from = hasVerdict && event.from !== to ? event.from : undefined;
  return (
    <>
      <Row width={1 + arrow.length}>
        {from && <Glyph verdict={from} />}
        {from && <Cell tone="faint">{arrow}</Cell>}
      </Row>
      {hasVerdict ? <Status verdict={to} /> : <Glyph verdict={to} />}
    </>
  );
};

const useEventColumns = (): Columns<ClusterEvent> => {
  const { arrow } = useTheme().symbols;
  const subjectColumns = Math.max(SUBJECT_MIN_COLUMNS, Math.floor(useViewport().columns / 5));
  const timeZone = useSelector((state) => state.timeZone);
  const nowMs = useSelector((state) => displayedData(state).nowMs);
  const hasOneHost = useSelector(isOneHost);
  const time = (event: ClusterEvent): string => (isQueued(event) ? 'now' : formatClock(event.atMs, timeZone));
  return [
    { title: 'TIME', width: 8, gap: 0, tone: 'faint', cell: time },
    {
      title: 'AGE',
      width: 7,
      gap: 2,
      align: 'right',
      tone: 'faint',
      cell: (event) => (isQueued(event) ? '' : ageText(nowMs - event.atMs)),
    },
    { title: 'WHAT', width: subjectColumns, cell: (event) => eventSubject(event, hasOneHost) },
    { title: 'CHANGE', width: 12 + arrow.length, gap: 0, cell: (event) => <Change event={event} /> },
    {
      title: 'WHY',
      tone: (event) => (isOperatorActionEvent(event) ? event.to : undefined),
      cell: (event) => [longCommandOf(event), eventText(event)].filter(Boolean).join(': '),
    },
  ];
};

export const EventsView = () => {
  const state = useAppState();
  const columns = useEventColumns();
  const event = selectedEvent(state);
  const isRolloutSelected = selectedRollout(state) !== undefined;
  const startTime = formatClock(displayedData(state).facts.startedAtMs, state.timeZone);
  const blindSpot = blindSpotSentence({ ...state, facts: displayedData(state).facts }, 'changes');
  return (
    <>
      {blindSpot && (
        <Row paddingLeft={1}>
          <Label tone="faint">{blindSpot}</Label>
        </Row>
      )}
      <DataTable columns={columns} items={eventRowsOf(state)} idOf={eventRowId}>
        <EmptyList>{`No change since the start at ${startTime}.`}</EmptyList>
      </DataTable>
      {!isRolloutSelected && event && isOperatorActionEvent(event) && (
        <Paragraph paddingX={1} flexShrink={0}>{`${event.action.description}: ${event.reason}`}</Paragraph>
      )}
      {event && isIncidentEvent(event) && (
        <Paragraph paddingX={1} flexShrink={0}>
          {event.reason}
        </Paragraph>
      )}
      {isRolloutSelected && (
        <Stack height="55%">
          <Rule />
          <Region>
            <Preview>
              <ActionPage />
            </Preview>
          </Region>
        </Stack>
      )}
    </>
  );
};
