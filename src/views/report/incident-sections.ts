/** Renders the history of one incident as the sections of a report. Pure. */

import { changeText } from '../../diagnose/clues/changes.ts';
import type { Clue } from '../../diagnose/clues/clues.ts';
import { byService, evidenceName } from '../../diagnose/reasons/cause-text.ts';
import { type Fault, SPREAD_MS, TRANSIENT_MS } from '../../history/incident/findings.ts';
import {
  CHANGES_BEFORE_MS,
  type Incident,
  type Loss,
  type Recovery,
} from '../../history/incident/incident.ts';
import { type OperatorAction, wasRunningOn } from '../../history/incident/operator-actions.ts';
import { enclosingPeriod, type TrackedPeriod, totalMs } from '../../history/incident/tracker.ts';
import type { NewsEntry } from '../../history/news-entry.ts';
import { topNews } from '../../history/what-is-new.ts';
import type { Evidence } from '../../model/finding.ts';
import { shortList } from '../../model/text/phrases.ts';
import { newsRows, plainCells } from '../news-text.ts';
import { type Block, heading, paragraph, type Screen, type TimeFormatter, table } from './document.ts';
import { timelineOf } from './timeline.ts';

export type IncidentReport = {
  readonly incident: Incident;
  /** The list of what is new at the end of the incident, the most important first. */
  readonly news: readonly NewsEntry[];
  /** The chain from a symptom to the main fault, at the worst moment. */
  readonly evidence: readonly Evidence[];
  /** Pictures of the console at the key moments. */
  readonly screens: readonly { readonly atMs: number; readonly caption: string; readonly screen: Screen }[];
};

const NAMES_MAX = 4;

/** "42 s", "5 min 12 s", "2 h 5 min". */
const durationText = (ms: number): string => {
  if (ms < 1000) return 'less than 1 s';
  const seconds = Math.round(ms / 1000);
  const hours = Math.floor(seconds / 3600);
  const minutes = Math.floor(seconds / 60) % 60;
  if (hours > 0) return `${hours} h ${minutes} min`;
  return minutes > 0 ? `${minutes} min ${seconds % 60} s` : `${seconds} s`;
};

/** The total length of the periods. It is a lower bound if the end of one of them was not recorded. */
export const lengthText = (periods: readonly TrackedPeriod[]): string =>
  `${periods.some(({ isOpen }) => isOpen) ? 'at least ' : ''}${durationText(totalMs(periods))}`;

const olderFaultText = (fault: Fault, incidentFromMs: number): string =>
  incidentFromMs < fault.fromMs
    ? "The fault is older than the recording. Its start comes from the node's own records, and the durations below count only the recorded time."
    : 'The fault is older than the recording, so all durations are lower bounds.';

const summarySection = (incident: Incident, clock: TimeFormatter): readonly Block[] => {
  const { fromMs, toMs, isOpen, healthyMs, worst, faults, actions } = incident;
  const [mainFault] = faults;
  const firstAction = actions.find(({ atMs, partOf }) => atMs >= fromMs && partOf === undefined);
  const milestoneTime = (atMs: number): string => `${clock(atMs)}, after ${durationText(atMs - fromMs)}`;
  const end = isOpen ? `and had not ended at ${clock(toMs)}` : `to ${clock(toMs)}`;
  return [
    heading(2, worst.sentence),
    ...(worst.users ? [paragraph(`Impact at the worst moment: ${worst.users}`)] : []),
    paragraph(`The incident lasted ${lengthText([incident])}, from ${clock(fromMs)} ${end}.`),
    ...(mainFault?.isOlder ? [paragraph(olderFaultText(mainFault, fromMs))] : []),
    ...table(
      ['milestone', 'time'],
      [
        ['First known action', firstAction ? milestoneTime(firstAction.atMs) : 'none'],
        ['Cluster healthy again', healthyMs === undefined ? 'not recorded' : milestoneTime(healthyMs)],
      ],
    ),
    { kind: 'screen', title: 'Overview', screen: timelineOf(incident, clock) },
  ];
};

const lossText = ({ state, isEffect, isGuess, isMeasured }: Loss): string => {
  if (isMeasured) return 'some failed or were slow';
  if (isEffect) return isGuess ? 'may have occurred' : 'occurred';
  return state === 'lost' ? 'did not work' : 'was degraded';
};

const impactSection = ({ losses, isHarmless }: Incident, clock: TimeFormatter): readonly Block[] => {
  if (losses.length === 0) {
    return isHarmless
      ? [paragraph('According to the topology, users were not affected.')]
      : [paragraph('No loss was detected, but it is not known whether users noticed.')];
  }
  const rows = [...Map.groupBy(losses, ({ title, state }) => `${state} ${title}`).values()].flatMap(
    (periods) => {
      const { fromMs, toMs, isOpen } = enclosingPeriod(periods);
      const duration = `${lengthText(periods)}${periods.length > 1 ? ` in ${periods.length} periods` : ''}`;
      return periods
        .slice(0, 1)
        .map((loss) => [loss.title, lossText(loss), clock(fromMs), isOpen ? '' : clock(toMs), duration]);
    },
  );
  return table(['what', 'impact', 'from', 'to', 'duration'], rows);
};

const CLUE_LABELS: Readonly<Record<Clue['label'], string>> = {
  change: 'Last change',
  log: 'New errors',
  disk: 'Disk usage',
  port: 'Port of a peer',
  peers: 'Errors of its peers',
  unread: 'Unreadable log',
  status: 'Status text',
  before: 'Shortly before, possibly unrelated',
  guess: 'Possible explanation',
  differs: 'Difference',
  warning: 'Warning',
};

const detailsOf = ({ log, clues }: Fault): readonly string[] => [
  ...(log === undefined ? [] : [`Log: ${log}`]),
  ...clues.map(({ label, text }) => `${CLUE_LABELS[label]}: ${text}`),
];

/** "between 03:09:58 and 03:10:01", because polls only show that a fault began between two of them. */
const onsetText = ({ onset }: Fault, clock: TimeFormatter): string => {
  if (onset === undefined) return 'before the recording';
  const from = clock(onset.fromMs);
  const to = clock(onset.toMs);
  return from === to ? `at ${from}` : `between ${from} and ${to}`;
};

export const actionText = ({ description, operator }: OperatorAction): string =>
  operator === '' ? description : `${description}, by ${operator}`;

const causeSection = ({ incident, evidence }: IncidentReport, clock: TimeFormatter): readonly Block[] => {
  const [mainFault, ...otherFaults] = incident.faults;
  if (mainFault === undefined) return [paragraph('No cause was found.')];
  const { onset, nodes } = mainFault;
  const affected = shortList(byService(mainFault.affected), NAMES_MAX);
  const effect = mainFault.hidesInstances
    ? `The state of ${affected} was unknown.`
    : `The fault also affected ${affected}.`;
  const precedingActions = incident.actions.filter(
    (action) =>
      onset &&
      !action.partOf &&
      nodes.some((node) => wasRunningOn(action, node, onset.fromMs - SPREAD_MS, onset.toMs)),
  );
  const chain = evidence.length < 2 ? [] : evidence.map((step) => [evidenceName(step), step.message]);
  const otherRows = otherFaults.map((fault) => [
    onsetText(fault, clock),
    [fault.summary, ...detailsOf(fault)].join(' '),
  ]);
  return [
    ...(mainFault.claim === 'cause'
      ? []
      : [paragraph(`The cause is not known. The following is only a ${mainFault.claim}.`)]),
    paragraph(
      `${mainFault.summary} The fault began ${onsetText(mainFault, clock)}. ${affected && effect}`.trimEnd(),
    ),
    ...precedingActions.map((action) =>
      paragraph(`Action on the same node just before: ${actionText(action)}.`),
    ),
    ...detailsOf(mainFault).map(paragraph),
    ...table(['from symptom to cause', 'observation'], chain),
    ...table(['began', 'other fault'], otherRows),
  ];
};

const NEWS_MAX = 25;

const newsSection = ({ news }: IncidentReport, clock: TimeFormatter): readonly Block[] =>
  table(['time', 'node', 'source', 'observation'], newsRows(topNews(news, NEWS_MAX), clock).map(plainCells));

/** The limit applies both before and after the start of the incident. One upgrade can have hundreds of changes. */
const CHANGES_MAX = 20;

const changesSection = (
  { changes: allChanges, changeSources, fromMs }: Incident,
  clock: TimeFormatter,
  previous: Incident | undefined,
): readonly Block[] => {
  // Incidents that follow each other share most of the hour before them.
  const sinceMs = previous?.fromMs ?? -Infinity;
  const changes = allChanges.filter(({ atMs }) => atMs >= sinceMs);
  if (changeSources.length === 0) return [paragraph('No node has reported its changes.')];
  const names = (sources: Incident['changeSources']): string =>
    shortList(sources.map(({ node }) => node).toSorted(), NAMES_MAX);
  const withoutJournal = names(changeSources.filter(({ hasJournal }) => !hasJournal));
  const countBefore = changes.filter(({ atMs }) => atMs < fromMs).length;
  const listedChanges = changes.slice(Math.max(0, countBefore - CHANGES_MAX), countBefore + CHANGES_MAX);
  const sentences = [
    `${names(changeSources)} reported ${changes.length === 0 ? 'no' : 'these'} changes,`,
    changes.length < allChanges.length
      ? 'since the previous incident began. Earlier ones are listed there.'
      : `starting ${CHANGES_BEFORE_MS / 60_000} minutes before the fault.`,
    withoutJournal &&
      `The journal of ${withoutJournal} was unreadable, so boots, reloads and sudo are missing.`,
    listedChanges.length < changes.length &&
      `${changes.length - listedChanges.length} earlier or later changes are omitted.`,
  ];
  const rows = listedChanges.map((change) => [clock(change.atMs), change.node, changeText(change)]);
  return [paragraph(sentences.filter(Boolean).join(' ')), ...table(['time', 'node', 'change'], rows)];
};

const RECOVERY_TEXTS: Readonly<Record<Recovery, string>> = {
  reboot: 'Resolved after a reboot',
  'automatic-restart': 'Resolved after a restart by systemd',
  start: 'Resolved after a start',
  'no-restart': 'Resolved without a restart',
};

type TimelineEntry = { readonly atMs: number; readonly text: string };

/** A headline that appeared more often is listed once, with its count. */
const REPEATS_MAX = 2;

/** The changes of the headline, without transient ones and without the wait for the first data. */
const headlineEntries = ({ headlines, worst }: Incident, clock: TimeFormatter): readonly TimelineEntry[] => {
  const changes = headlines
    .filter(({ verdict }, index) => index > 0 || verdict !== 'unknown')
    .filter(
      (period) => period.isOpen || period.sentence === worst.sentence || totalMs([period]) >= TRANSIENT_MS,
    )
    .filter(({ sentence }, index, periods) => sentence !== periods[index - 1]?.sentence);
  return [...Map.groupBy(changes, ({ sentence }) => sentence)].flatMap(([sentence, periods]) => {
    if (periods.length <= REPEATS_MAX) return periods.map(({ fromMs }) => ({ atMs: fromMs, text: sentence }));
    const { fromMs, toMs } = enclosingPeriod(periods);
    return [{ atMs: fromMs, text: `${sentence} (${periods.length} times until ${clock(toMs)})` }];
  });
};

const timelineSection = (incident: Incident, clock: TimeFormatter): readonly Block[] => {
  const { faults, actions, headlines } = incident;
  const entries: TimelineEntry[] = [];
  for (const { summary, fromMs, toMs, isOpen, recovery } of faults) {
    entries.push({ atMs: fromMs, text: `Detected: ${summary}` });
    if (!isOpen)
      entries.push({ atMs: toMs, text: `${recovery ? RECOVERY_TEXTS[recovery] : 'Resolved'}: ${summary}` });
  }
  for (const action of actions.filter(({ partOf }) => partOf === undefined)) {
    entries.push({ atMs: action.atMs, text: `Action: ${actionText(action)}` });
    if (action.end)
      entries.push({ atMs: action.end.atMs, text: `Result of ${action.description}: ${action.end.outcome}` });
  }
  for (const [index, { isOpen, toMs }] of headlines.entries()) {
    const next = headlines[index + 1];
    if (isOpen && next)
      entries.push({ atMs: toMs, text: `Nothing was recorded until ${clock(next.fromMs)}.` });
  }
  const sorted = [...entries, ...headlineEntries(incident, clock)].toSorted((a, b) => a.atMs - b.atMs);
  const rows = sorted.map(({ atMs, text }) => [clock(atMs), text]);
  return table(['time', 'event'], rows);
};

const actionsSection = ({ actions }: Incident, clock: TimeFormatter): readonly Block[] => {
  const rows = actions.map(({ id, atMs, operator, description, reason = '', end }) => {
    // The steps of a rollout have their own rows, which already explain a failure.
    const hasSteps = actions.some(({ partOf }) => partOf === id);
    return [
      clock(atMs),
      operator,
      description,
      reason,
      (hasSteps ? end?.outcome : end?.detail) ?? 'not recorded',
    ];
  });
  return table(['time', 'who', 'action', 'reason', 'result'], rows);
};

/** `previous` is the incident before this one in the same document. */
export const incidentSections = (
  report: IncidentReport,
  clock: TimeFormatter,
  previous?: Incident,
): readonly Block[] => {
  const { incident, screens } = report;
  const pictures = screens.map(
    ({ atMs, caption, screen }): Block => ({ kind: 'screen', title: `${clock(atMs)}, ${caption}`, screen }),
  );
  const sections = {
    'Impact on users': impactSection(incident, clock),
    Cause: causeSection(report, clock),
    'What was new': newsSection(report, clock),
    'What changed': changesSection(incident, clock, previous),
    Timeline: timelineSection(incident, clock),
    Actions: actionsSection(incident, clock),
    Screenshots: pictures,
  };
  return [
    ...summarySection(incident, clock),
    ...Object.entries(sections).flatMap(([title, blocks]) =>
      blocks.length > 0 ? [heading(3, title), ...blocks] : [],
    ),
  ];
};
