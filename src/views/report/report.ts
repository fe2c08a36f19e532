/** Writes the first draft of a post-mortem. Pure. */

import { ruleFor } from '../../diagnose/causes/rules.ts';
import { byService, evidenceName } from '../../diagnose/reasons/cause-text.ts';
import { type Act, actsBehind, wholeOf } from '../../history/incident/acts.ts';
import type { Incident, Loss } from '../../history/incident/incident.ts';
import type { SeenCause } from '../../history/incident/seen-causes.ts';
import type { Span } from '../../history/incident/tracker.ts';
import type { Evidence } from '../../model/cause.ts';
import { subjectName } from '../../model/cause.ts';
import { formatClock, formatDateTime, formatZone } from '../../model/text/durations.ts';
import type { Block, Screen } from './document.ts';
import { actionBlocks, endBlocks, timeBlocks } from './end-blocks.ts';
import { journalBlocks, type Unrecorded } from './journal-blocks.ts';
import { actText, type Clock, durationText, heading, listSome, text } from './words.ts';

export type Told = {
  readonly incident: Incident;
  /** What operators did in this time, and shortly before, oldest first. */
  readonly acts: readonly Act[];
  /** From what users noticed to the cause, as it was at the worst moment. */
  readonly evidence: readonly Evidence[];
  readonly screens: readonly KeyMoment[];
};

/** `what`: why this moment is shown. */
export type KeyMoment = { readonly atMs: number; readonly what: string; readonly screen: Screen };

/** A sentence that was said more often comes and goes. */
const OFTEN = 2;

/** `seenMs`: the last moment that is known. */
const lasted = ({ fromMs, toMs, isCut }: Span, seenMs: number): string => {
  if (toMs === undefined) return `${durationText(seenMs - fromMs)}, until the recording ended`;
  return `${durationText(toMs - fromMs)}${isCut ? ', then nothing was recorded' : ''}`;
};

/** What is still wrong when the worst is over. */
const restText = ({ causes, isMended }: Incident): string => {
  if (isMended) return '';
  const open = causes.filter(({ toMs }) => toMs === undefined).map(({ where, why }) => `${where} (${why})`);
  return open.length === 0
    ? ' A part of the cluster was still not well then.'
    : ` Less serious, and not over by then: ${listSome(open)}.`;
};

const spanText = (incident: Incident, clock: Clock): string => {
  const { fromMs, toMs, seenMs } = incident;
  return toMs === undefined
    ? `plasmatop showed it from ${clock(fromMs)} on. It was not over at ${clock(seenMs)}, where the recording ends.`
    : `plasmatop showed it for ${durationText(toMs - fromMs)}, from ${clock(fromMs)} to ${clock(toMs)}.${restText(incident)}`;
};

/** "at 03:09:58", or "between 03:09:58 and 03:10:01": polls see a change only afterwards. */
const beganText = ({ began }: SeenCause, clock: Clock): string =>
  began === undefined
    ? 'before plasmatop watched'
    : clock(began.fromMs) === clock(began.toMs)
      ? `at ${clock(began.toMs)}`
      : `between ${clock(began.fromMs)} and ${clock(began.toMs)}`;

/** The row begins with the earliest time. */
const startText = ({ began, where }: SeenCause, clock: Clock): string => {
  const isExact = began === undefined || clock(began.fromMs) === clock(began.toMs);
  return `The cause began${isExact ? '' : `, at ${clock(began.toMs)} at the latest`}: ${where}`;
};

/** "50 s in all, 5 times until 10:38:45": what comes and goes is one row. */
const lossRow = (losses: readonly Loss[], seenMs: number, clock: Clock): readonly string[] => {
  const [first] = losses;
  const last = losses.at(-1);
  if (first === undefined || last === undefined) return [];
  const totalMs = losses.reduce((sum, { fromMs, toMs = seenMs }) => sum + toMs - fromMs, 0);
  const until = last.toMs === undefined ? 'and not over' : `until ${clock(last.toMs)}`;
  const isCut = losses.some((one) => one.isCut);
  return [
    first.title,
    first.isSentence ? 'was the case' : first.state === 'lost' ? 'did not work' : 'worked in part',
    `${first.isOld ? 'before ' : ''}${clock(first.fromMs)}`,
    losses.length === 1
      ? `${first.isOld ? 'at least ' : ''}${lasted(first, seenMs)}`
      : `${durationText(totalMs)} in all, ${losses.length} times, ${until}${isCut ? '; a part was not recorded' : ''}`,
  ];
};

const usersBlocks = ({ losses, seenMs, isHarmless }: Incident, clock: Clock): readonly Block[] =>
  losses.length === 0
    ? [
        text(
          isHarmless
            ? 'Nothing that users need was lost, as far as the topology tells.'
            : 'No loss was seen, but it is not known whether users noticed.',
        ),
      ]
    : [
        {
          kind: 'table',
          head: ['what', 'how', 'from', 'for'],
          rows: [...Map.groupBy(losses, ({ title, state }) => `${state} ${title}`).values()].map((same) =>
            lossRow(same, seenMs, clock),
          ),
        },
      ];

const causeBlocks = ({ incident: { causes }, acts, evidence }: Told, clock: Clock): readonly Block[] => {
  const [first, ...others] = causes;
  if (first === undefined) return [text('No cause was found.')];
  const taken = listSome(byService(first.explains));
  const along =
    taken === ''
      ? ''
      : // What runs on a node that does not answer may have worked all the time.
        ruleFor(first).hidesInstances
        ? ` Meanwhile, nothing was known of ${taken}.`
        : ` Because of it, ${taken} did not work either.`;
  return [
    text(`${first.where}: ${first.why}. It began ${beganText(first, clock)}.${along}`),
    ...[...actsBehind(first, acts)].map(([act, subjects]) =>
      text(
        `An action stopped ${listSome(subjects.map(subjectName))}: ${actText(act)}, begun at ${clock(act.atMs)}.`,
      ),
    ),
    ...(first.log === undefined ? [] : [text(`Its log said: ${first.log}`)]),
    ...(evidence.length < 2
      ? []
      : [
          text('From a symptom to the cause:'),
          {
            kind: 'table' as const,
            head: ['where', 'what was seen'],
            rows: evidence.map((link) => [evidenceName(link), link.words]),
          },
        ]),
    ...(others.length === 0
      ? []
      : [
          text('There were also:'),
          {
            kind: 'table' as const,
            head: ['began', 'where', 'what'],
            rows: others.map((cause) => [beganText(cause, clock), cause.where, cause.why]),
          },
        ]),
  ];
};

/** What only people can know. */
const OPEN = [
  'Why did it happen?',
  'What would have shown it earlier?',
  'What do we change, who does it, and until when?',
];

/** What was said again and again is told once, with its last time. */
const saidOnce = (said: Incident['said'], clock: Clock): readonly { atMs: number; what: string }[] =>
  [...Map.groupBy(said, ({ sentence }) => sentence)].flatMap(([sentence, same]) => {
    if (same.length <= OFTEN) return same.map(({ atMs }) => ({ atMs, what: sentence }));
    const last = same.at(-1)?.atMs ?? 0;
    const again = `(${same.length} times, the last time at ${clock(last)})`;
    return same.slice(0, 1).map(({ atMs }) => ({ atMs, what: `${sentence} ${again}` }));
  });

const incidentBlocks = (told: Told, clock: Clock): readonly Block[] => {
  const { incident, acts, screens } = told;
  const [cause] = incident.causes;
  const happened = [
    ...(cause?.began === undefined ? [] : [{ atMs: cause.began.fromMs, what: startText(cause, clock) }]),
    ...saidOnce(incident.said, clock),
    ...acts
      .filter((act) => wholeOf(acts, act) === act)
      .flatMap(({ atMs, who, what, end }) => [
        { atMs, what: who === '' ? what : `${who}: ${what}` },
        ...(end === undefined ? [] : [{ atMs: end.atMs, what: `${what}: ${end.brief}` }]),
      ]),
    ...incident.gaps.map(({ fromMs, toMs }) => ({
      atMs: fromMs,
      what: `Nothing was recorded until ${clock(toMs)}`,
    })),
  ].toSorted((one, other) => one.atMs - other.atMs);
  return [
    heading(2, incident.sentence),
    ...(incident.users === '' ? [] : [text(`The effect on users at that time: "${incident.users}"`)]),
    text(spanText(incident, clock)),
    ...(incident.gaps.length === 0
      ? []
      : [text('For a part of this time nothing was recorded: it may have ended earlier.')]),
    heading(3, 'What users lost'),
    ...usersBlocks(incident, clock),
    heading(3, 'The cause'),
    ...causeBlocks(told, clock),
    heading(3, 'How it ended'),
    ...endBlocks(incident, acts, clock),
    heading(3, 'What happened'),
    { kind: 'table', head: ['time', 'what'], rows: happened.map(({ atMs, what }) => [clock(atMs), what]) },
    heading(3, 'What was done'),
    ...actionBlocks(incident, acts, clock),
    heading(3, 'Times'),
    ...timeBlocks(incident, acts),
    ...(screens.length === 0 ? [] : [heading(3, 'What plasmatop showed')]),
    ...screens.map(
      ({ atMs, what, screen }): Block => ({ kind: 'screen', title: `${clock(atMs)}, ${what}`, screen }),
    ),
    ...OPEN.map((question) => heading(3, question)),
  ];
};

export const reportTitle = (cluster: string, fromMs: number, offsetMinutes: number): string =>
  `Incident report of ${cluster}, ${formatDateTime(fromMs, offsetMinutes)}`;

/** Times are local, and to the second. */
export const reportBlocks = (
  title: string,
  all: readonly Told[],
  offsetMinutes: number,
  unrecorded: Unrecorded = { events: [], unread: [] },
): readonly Block[] => {
  const dayOf = (atMs: number): string => formatDateTime(atMs, offsetMinutes).slice(0, 10);
  const days = [
    ...all.flatMap(({ incident: { fromMs, toMs = fromMs } }) => [dayOf(fromMs), dayOf(toMs)]),
    ...unrecorded.events.map(({ atMs }) => dayOf(atMs)),
  ];
  const format = new Set(days).size > 1 ? formatDateTime : formatClock;
  const clock: Clock = (atMs) => format(atMs, offsetMinutes);
  const origin =
    all.length === 0
      ? 'Written by plasmatop from the journals of the nodes: nobody recorded any trouble.'
      : 'A first draft, written by plasmatop from its recording. Check it, and answer its questions.';
  return [
    { kind: 'heading', level: 1, text: title },
    text(`${origin} All times are in ${formatZone(offsetMinutes)}.`),
    ...(all.length > 1
      ? [
          {
            kind: 'table' as const,
            head: ['began', 'lasted', 'what'],
            rows: all.map(({ incident }) => [
              clock(incident.fromMs),
              lasted(incident, incident.seenMs),
              incident.sentence,
            ]),
          },
        ]
      : []),
    ...all.flatMap((told) => incidentBlocks(told, clock)),
    ...journalBlocks(unrecorded, clock),
  ];
};
