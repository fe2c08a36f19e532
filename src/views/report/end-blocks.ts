/** Reports what was done, how each part of an incident ended, and how long that took. Pure. */

import {
  type Act,
  actBehind,
  actsBehind,
  isAimedAt,
  unknownStarts,
  wholeOf,
} from '../../history/incident/acts.ts';
import { ONSET_MS, sentencesOf } from '../../history/incident/headlines.ts';
import type { Incident } from '../../history/incident/incident.ts';
import type { Ending, SeenCause } from '../../history/incident/seen-causes.ts';
import { isSameSubject, subjectName } from '../../model/cause.ts';
import type { Block } from './document.ts';
import { actText, type Clock, durationText, listSome, text } from './words.ts';

/** So long after an action the next polls have shown its effect. */
const SETTLED_MS = 5000;
/** What the cluster was said to be at this time. */
const saidAt = ({ headlines, worst }: Incident, atMs: number): string =>
  sentencesOf(headlines, worst).findLast((one) => one.fromMs <= atMs)?.sentence ?? '';

/** When the effect of an action has been seen, and not yet that of the next one. */
const settledAt = (endMs: number, acts: readonly Act[]): number => {
  const nextMs = acts.find(({ atMs }) => atMs > endMs)?.atMs ?? Number.POSITIVE_INFINITY;
  return Math.min(endMs + SETTLED_MS, nextMs - 1);
};

/** The steps of a rollout tell what became of each, and the rollout what the cluster was like after all of them. */
const actRow = (act: Act, acts: readonly Act[], incident: Incident, clock: Clock): readonly string[] => {
  const { id, atMs, who, what, why, end } = act;
  const lead = [clock(atMs), who, what, why];
  if (end === undefined) return [...lead, 'no result was recorded', ''];
  const hasSteps = acts.some(({ partOf }) => partOf === id);
  return [
    ...lead,
    hasSteps && end.brief !== 'done' ? end.brief : end.words,
    // The result of an action tells whether its target works, and not whether it has helped.
    wholeOf(acts, act) === act ? saidAt(incident, settledAt(end.atMs, acts)) : '',
  ];
};

const ELSEWHERE =
  'may be in the audit of plasmatop on another host or account, or in the sudo log of the node.';

export const actionBlocks = (incident: Incident, acts: readonly Act[], clock: Clock): readonly Block[] => {
  if (acts.length === 0) return [text(`No action is known here. One ${ELSEWHERE}`)];
  const isWhole = incident.causes.every((cause) => unknownStarts(cause, acts).length === 0);
  return [
    {
      kind: 'table',
      head: ['time', 'who', 'what', 'why', 'result', 'the cluster after it'],
      rows: acts.map((act) => actRow(act, acts, incident, clock)),
    },
    ...(isWhole ? [] : [text(`More was started than this. Who did it ${ELSEWHERE}`)]),
  ];
};

/** The action was done on the node itself, or from another host or account: plasmatop has an audit on each. */
const UNKNOWN = 'who did it is not known here';

const endingText = (ending: Ending, acts: readonly Act[]): string => {
  const { how, subject } = ending;
  const act = actBehind(acts, 'starts', ending);
  const isNode = subject.kind === 'node' || subject.kind === 'service';
  switch (how) {
    case 'booted':
      return 'booted';
    case 'restarted':
      return 'systemd started it again';
    case 'started':
      return act === undefined ? `started; ${UNKNOWN}` : actText(act);
    case 'unchanged':
    case 'unknown':
      // What else was done there need not have to do with it.
      if (act !== undefined && isAimedAt(act, subject)) return actText(act);
      return how === 'unknown' ? 'not known' : isNode ? 'without a reboot' : 'without a restart';
    default:
      return how satisfies never;
  }
};

const isSameEnding = (one: Ending, other: Ending): boolean =>
  isSameSubject(one.subject, other.subject) && one.atMs === other.atMs;

type EndingRow = { readonly atMs: number; readonly cells: readonly string[] };

/** The parts of a cause that ended in the same way have one row. `endings`: those that no other cause tells. */
const endingRows = (
  { where, endings: all }: SeenCause,
  endings: readonly Ending[],
  acts: readonly Act[],
): readonly EndingRow[] => {
  const groups = [...Map.groupBy(endings, (ending) => endingText(ending, acts))];
  const isWhole = groups.length === 1 && endings.length === all.length;
  return groups.map(([how, same]) => ({
    atMs: Math.max(...same.map(({ atMs }) => atMs)),
    cells: [isWhole ? where : listSome(same.map(({ subject }) => subjectName(subject))), how],
  }));
};

export const endBlocks = (
  { causes, toMs }: Incident,
  acts: readonly Act[],
  clock: Clock,
): readonly Block[] => {
  const isFirst = (ending: Ending, index: number): boolean =>
    !causes.slice(0, index).some(({ endings }) => endings.some((one) => isSameEnding(one, ending)));
  const rows = causes
    .flatMap((cause, index) =>
      endingRows(
        cause,
        cause.endings.filter((ending) => isFirst(ending, index)),
        acts,
      ),
    )
    .toSorted((one, other) => one.atMs - other.atMs)
    .map(({ atMs, cells }) => [clock(atMs), ...cells]);
  return rows.length === 0
    ? [text(toMs === undefined ? 'It was not over when the recording ended.' : 'That is not known.')]
    : [{ kind: 'table', head: ['time', 'what was well again', 'how'], rows }];
};

/** When a start began that no known action explains. */
const unknownStartMs = (cause: SeenCause, acts: readonly Act[]): number =>
  Math.min(...unknownStarts(cause, acts).map(({ begunMs, atMs }) => begunMs ?? atMs));

/** How long it took until somebody acted, whoever did. */
const actedText = (
  cause: SeenCause | undefined,
  fromMs: number,
  acts: readonly Act[],
  since: (atMs: number) => string,
): string => {
  const stopped = cause && actsBehind(cause, acts);
  // What was done before may have caused it, but is no answer to it.
  const acted = acts.find(
    (act) => act.atMs >= (cause?.began?.toMs ?? fromMs) && !stopped?.has(wholeOf(acts, act)),
  );
  const unknownMs = cause === undefined ? Number.POSITIVE_INFINITY : unknownStartMs(cause, acts);
  if (acted !== undefined && acted.atMs <= unknownMs) return since(acted.atMs);
  return Number.isFinite(unknownMs) ? `${since(unknownMs)}; ${UNKNOWN}` : 'no action is known';
};

export const timeBlocks = (incident: Incident, acts: readonly Act[]): readonly Block[] => {
  const {
    causes: [first],
    fromMs,
    toMs,
    wellMs,
  } = incident;
  // A part of the cause may have been there long before, such as a member that was stopped as planned.
  const isLater = first !== undefined && first.fromMs < fromMs - ONSET_MS;
  const cause = isLater ? { ...first, began: { fromMs, toMs: fromMs } } : first;
  const begunMs = cause?.began?.fromMs ?? fromMs;
  const isSince = cause === undefined || cause.began !== undefined;
  const since = (atMs: number): string => `${isSince ? '' : 'more than '}${durationText(atMs - begunMs)}`;
  const shown = cause?.isOld ? 'not known: nobody watched when it began' : since(cause?.fromMs ?? fromMs);
  const rows = [
    ...(isLater ? [] : [['until plasmatop showed it', shown]]),
    ['until somebody acted', actedText(cause, fromMs, acts, since)],
    ...(toMs === undefined || toMs === wellMs ? [] : [['until it was over', since(toMs)]]),
    ['until the cluster was well', wellMs === undefined ? 'not yet' : since(wellMs)],
  ];
  return [
    {
      kind: 'table',
      head: [isLater ? 'from when it became worse' : 'from the change that caused it', 'time'],
      rows,
    },
  ];
};
