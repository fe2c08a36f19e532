/** Assembles the first draft of a post-mortem: the recorded incidents, and the journals for the rest of the time. Pure. */

import { type Incident, plannedActionOf } from '../../history/incident/incident.ts';
import type { JournalEvent } from '../../logs/log-types.ts';
import type { NodeName } from '../../model/inventory.ts';
import { formatClock, formatDateTime, formatZone } from '../../model/text/durations.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { offsetAt, type TimeZone } from '../../model/text/time-zone.ts';
import { eventSubject } from '../../state/rows.ts';
import { type Block, heading, paragraph, type TimeFormatter, table } from './document.ts';
import { actionText, type IncidentReport, incidentSections, lengthText } from './incident-sections.ts';

/** The contents of the nodes' journals for the times that no console recorded. */
export type JournalHistory = {
  /** Oldest first. */
  readonly events: readonly JournalEvent[];
  /** The nodes whose journal could not be read. */
  readonly unreadable: readonly NodeName[];
};

/** Later journal events are omitted, because the first ones show how a problem began. */
const JOURNAL_ROWS_MAX = 500;

/** Keeps a start only if it ended a failure, because every boot starts all units. */
const withoutRoutineStarts = (events: readonly JournalEvent[]): readonly JournalEvent[] => {
  const failedUnits = new Set<string>();
  return events.filter((event) => {
    const key = `${eventSubject(event)} ${event.unit}`;
    if (event.to === 'ok') return failedUnits.delete(key) || event.change === 'booted';
    failedUnits.add(key);
    return true;
  });
};

const journalSection = ({ events, unreadable }: JournalHistory, clock: TimeFormatter): readonly Block[] => {
  const rows = withoutRoutineStarts(events).map((event) => [
    clock(event.atMs),
    eventSubject(event),
    event.description,
  ]);
  const notes = [
    rows.length > 0 &&
      'These events come from the journals of the nodes, which do not show whether a service was healthy. The clocks of two nodes may differ by 2 seconds.',
    rows.length > JOURNAL_ROWS_MAX && `The last ${rows.length - JOURNAL_ROWS_MAX} events are omitted.`,
    unreadable.length > 0 &&
      `The journal of ${sentenceList(unreadable)} could not be read, so events may be missing.`,
  ].filter(Boolean);
  if (notes.length === 0) return [];
  return [
    heading(2, 'Times without a recording'),
    paragraph(notes.join(' ')),
    ...table(['time', 'where', 'event'], rows.slice(0, JOURNAL_ROWS_MAX)),
  ];
};

/** Lists the interruptions that belong to routine actions, in one row for each action. They are no incidents. */
const plannedSection = (interruptions: readonly Incident[], clock: TimeFormatter): readonly Block[] => {
  const byAction = Map.groupBy(interruptions, (incident) => plannedActionOf(incident)?.id);
  const rows = [...byAction.values()].flatMap((group) => {
    const action = group[0] && plannedActionOf(group[0]);
    if (action === undefined) return [];
    const effects = group.flatMap(({ worst, losses }) => [
      worst.sentence,
      ...(losses.length > 0 && worst.users ? [worst.users] : []),
    ]);
    const cells = [actionText(action), lengthText(group), [...new Set(effects)].join(' ')];
    return [[clock(action.atMs), ...cells, action.end?.detail ?? '']];
  });
  const head = ['time', 'action', 'interruption', 'meanwhile', 'result'];
  return rows.length === 0 ? [] : [heading(2, 'Planned interruptions'), ...table(head, rows)];
};

/** These headings are left empty, because only people can answer them. */
const OPEN_QUESTIONS: readonly Block[] = [
  heading(2, 'Open questions'),
  paragraph('More actions may be in the audit log of another host or account, or in the sudo log of a node.'),
  heading(3, 'Why did it happen?'),
  heading(3, 'What would have shown it earlier?'),
  heading(3, 'What do we change, who does it, and by when?'),
];

const sourceText = (incidentCount: number, plannedCount: number): string => {
  if (incidentCount > 0)
    return 'plasmatop wrote this first draft from its recording. Check it, and answer the open questions.';
  return plannedCount > 0
    ? 'The recording has no incident, only planned interruptions.'
    : 'plasmatop wrote this report from the journals of the nodes, because no incident was recorded.';
};

const HOUR_MS = 3_600_000;

/** Chooses a format that tells these times apart: with the date if they span days, and with the offset if it changes. */
const timeFormatFor = (times: readonly number[], zone: TimeZone) => {
  const days = new Set(times.map((atMs) => formatDateTime(atMs, zone).slice(0, 10)));
  // The hours before and after the end of summer time have the same local times.
  const offsets = new Set(
    times.flatMap((atMs) => [offsetAt(atMs - HOUR_MS, zone), offsetAt(atMs + HOUR_MS, zone)]),
  );
  const format = days.size > 1 ? formatDateTime : formatClock;
  const offsetText = (atMs: number): string => formatZone(offsetAt(atMs, zone));
  return offsets.size > 1
    ? {
        clock: (atMs: number) => `${format(atMs, zone)} ${offsetText(atMs)}`,
        note: 'The clocks were changed, so each time has its offset from UTC.',
      }
    : { clock: (atMs: number) => format(atMs, zone), note: `All times are in ${offsetText(times[0] ?? 0)}.` };
};

/** Returns the whole document. `allReports` are oldest first, and all times are written in `zone`. */
export const reportBlocks = (
  title: string,
  allReports: readonly IncidentReport[],
  zone: TimeZone,
  unrecorded: JournalHistory = { events: [], unreadable: [] },
  unreadableData: readonly string[] = [],
): readonly Block[] => {
  const { reports = [], planned = [] } = Object.groupBy(allReports, ({ incident }) =>
    plannedActionOf(incident) ? 'planned' : 'reports',
  );
  const incidents = reports.map(({ incident }) => incident);
  const interruptions = planned.map(({ incident }) => incident);
  const times = [
    ...[...incidents, ...interruptions].flatMap(({ fromMs, toMs, changes, faults }) => [
      fromMs,
      toMs,
      changes[0]?.atMs ?? fromMs,
      ...faults.flatMap(({ onset }) => onset?.fromMs ?? []),
    ]),
    ...unrecorded.events.map(({ atMs }) => atMs),
  ];
  const { clock, note } = timeFormatFor(times, zone);
  const overview = incidents.map((incident) => [
    clock(incident.fromMs),
    lengthText([incident]),
    incident.worst.sentence,
  ]);
  return [
    heading(1, title),
    paragraph(`${sourceText(reports.length, planned.length)} ${note}`),
    ...unreadableData.map((sentence) => paragraph(`This report may be incomplete, because ${sentence}`)),
    ...(overview.length > 1 ? table(['began', 'duration', 'incident'], overview) : []),
    ...reports.flatMap((report, index) => incidentSections(report, clock, incidents[index - 1])),
    ...plannedSection(interruptions, clock),
    ...journalSection(unrecorded, clock),
    ...(reports.length > 0 ? OPEN_QUESTIONS : []),
  ];
};
