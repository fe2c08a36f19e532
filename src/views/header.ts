/** Renders the top of the screen: the cluster, what is wrong, what it means for users, and why. */
import { causeLine, wholeReason } from '../core/causes/words.ts';
import { driftSummary } from '../core/drift/words.ts';
import type { FleetReport } from '../core/fleet/headline.ts';
import { usersBrief } from '../core/headline/user-impact.ts';
import { formatAge, formatClock, formatDateTime, plural } from '../core/text/durations.ts';
import { fitLine } from '../core/text/fit-line.ts';
import { anySignalEveryMs } from '../core/topology/check-schedule.ts';
import { keyLabel } from '../keys/bindings.ts';
import { driftOf } from '../store/drift.ts';
import { type AppState, shown } from '../store/state.ts';
import { bannerLine } from './banner.ts';
import type { Frame } from './layout.ts';
import { clipLine, type Line, lineWidth, spacer, span, spread } from './paint.ts';
import { clip, width, wrap } from './text.ts';
import type { Theme, Tone } from './theme.ts';
import { countsLine } from './verdict-words.ts';

/** Data older than this many intervals is not called live. */
const LIVE_INTERVALS = 3;

/** The header's lines, exactly `frame.headerRows` of them. */
export const headerLines = (state: AppState, frame: Frame, theme: Theme): readonly Line[] => {
  const lines =
    frame.kind === 'full'
      ? [
          titleLine(state, frame.columns, theme, hereInBrief(state)),
          ...answerLines(state, frame.columns, theme),
        ]
      : [titleLine(state, frame.columns, theme), ...compactAnswer(state, frame, theme)];
  const blank: Line = [];
  return Array.from({ length: frame.headerRows }, (_, index) => lines[index] ?? blank);
};

/**
 * A problem at this end, in the title in brief: "This host is too busy". Undefined while the rows below have space for
 * the whole sentence beside the problem of the cluster, its effect on users and the cause.
 */
const hereInBrief = (state: AppState): string | undefined => {
  const { here, users, cause } = shown(state).cluster.headline;
  return users === undefined || cause === undefined ? undefined : here?.split(/[:,]/u)[0];
};

/** Flags that change what a key or a number means. If they need the space, the cluster's name is left out. */
const flagsOf = (state: AppState, isNarrow: boolean): readonly (readonly [string, Tone])[] => {
  const flags: [string, Tone][] = [];
  const isPast = state.mode.source === 'past';
  if (state.held !== undefined) {
    flags.push(
      isPast ? ['PAUSED', 'flag'] : [`PAUSED ${formatAge(state.nowMs - state.held.nowMs)}`, 'alarm'],
    );
  }
  if (shown(state).cluster.insecure) flags.push([isNarrow ? 'INSECURE' : 'INSECURE TLS', 'alarm']);
  if (state.mode.readOnly && !isPast) flags.push(['READ-ONLY', 'flag']);
  if (state.mode.source === 'demo') flags.push(['DEMO', 'flag']);
  return flags;
};

const fleetAge = ({ dataMs, trouble }: FleetReport, nowMs: number): readonly [string, Tone] =>
  dataMs === undefined
    ? ['no data yet', 'faint']
    : [`Prometheus ${formatAge(nowMs - dataMs)} ago`, trouble === undefined ? 'plain' : 'down'];

/** The age of the newest data. It is called "live" only while it is young enough to support every verdict. */
const ageOf = (state: AppState): readonly [string, Tone] => {
  if (state.fleet !== undefined) return fleetAge(state.fleet, state.nowMs);
  const { dataAgeMs } = state.cluster;
  if (dataAgeMs === undefined) return ['no data yet', 'faint'];
  const isSshWatched = state.inventory.nodes.some(({ ssh }) => ssh !== undefined);
  const everyMs = anySignalEveryMs(state.topology, state.options, isSshWatched);
  return dataAgeMs <= LIVE_INTERVALS * everyMs + (state.options.lag?.slackMs ?? 0)
    ? [`live ${formatAge(dataAgeMs)}`, 'plain']
    : [`stale ${formatAge(dataAgeMs)}`, 'down'];
};

/** The time, and how old the data are. A recording shows which moment it is. */
const timeOf = (state: AppState, isNarrow: boolean): Line => {
  const { nowMs, utcOffsetMinutes } = state;
  if (state.mode.source === 'past') {
    const time = isNarrow ? formatClock(nowMs, utcOffsetMinutes) : formatDateTime(nowMs, utcOffsetMinutes);
    return [span(` PAST ${time} `, 'past')];
  }
  const [age, ageTone] = ageOf(state);
  return isNarrow
    ? [span(age, ageTone), spacer(1)]
    : [span(formatClock(nowMs, utcOffsetMinutes), 'faint'), spacer(2), span(age, ageTone), spacer(1)];
};

const titleLine = (state: AppState, columns: number, theme: Theme, here?: string): Line => {
  const right = timeOf(state, columns < 60);
  const isNarrow = columns < 60;
  const all = [...(here === undefined ? [] : [[here, 'alarm'] as const]), ...flagsOf(state, isNarrow)];
  const flags = all.flatMap(([text, tone]): Line => [span(text, tone), spacer(isNarrow ? 1 : 2)]);
  // The banner always stays. If space is short, it is cut first; then the cluster's name goes, then the last flag.
  const banner = bannerLine(state, columns - lineWidth(right) - lineWidth(flags) - 2, theme);
  const lead: Line = banner.length === 0 ? [spacer(1)] : [spacer(1), ...banner, spacer(1)];
  const named: Line = [...lead, span(state.inventory.cluster, 'strong'), spacer(2)];
  const hasSpace = lineWidth(named) + lineWidth(flags) + lineWidth(right) <= columns;
  const name: Line = hasSpace || (flags.length === 0 && banner.length === 0) ? named : lead;
  const optional: Line[] = [
    [span(plural(state.fleet?.fleet?.nodes ?? state.inventory.nodes.length, 'node')), spacer(2)],
    countsLine(shown(state).cluster.counts, theme),
  ];
  const parts: Line[] = [];
  let space = columns - lineWidth(right) - lineWidth(name) - lineWidth(flags);
  for (const part of optional) {
    if (lineWidth(part) > space) continue;
    parts.push(part);
    space -= lineWidth(part);
  }
  return spread([...name, ...(parts[0] ?? []), ...flags, ...parts.slice(1).flat()], right, columns);
};

/** In fewer characters, the beginning of a sentence says nothing. */
const LEAST_SENTENCE = 20;

/** Most operators come when it is over: what it was, how long it took, and the key that shows it. */
const earlierText = (state: AppState, columns: number): string => {
  const { earlier, utcOffsetMinutes } = state;
  if (earlier === undefined) return '';
  const { fromMs, toMs, sentence } = earlier;
  const clock = formatClock(fromMs, utcOffsetMinutes);
  const lasted = formatAge(toMs - fromMs);
  const when = `${clock} for ${lasted}: `;
  const key = keyLabel(state, 'beginning');
  const way = key === undefined ? '' : ` ${key} shows it.`;
  const space = columns - when.length - way.length;
  if (space < LEAST_SENTENCE) return `trouble ${clock.slice(0, 5)} for ${lasted}.${way}`;
  return `${when}${fitLine(sentence, space)}${way}`;
};

/**
 * The cause; or, while everything is healthy, a note, where systemd's dependencies differ from the topology, or what was
 * wrong before. `rowColumns`: the width of one row, if the text may take several.
 */
const whyOf = (
  state: AppState,
  columns: number,
  rowColumns = columns,
): readonly [label: string, text: string] | undefined => {
  const { verdict, headline } = shown(state).cluster;
  const { cause, causeParts } = headline;
  if (cause !== undefined) {
    const line = causeParts === undefined ? cause : causeLine(causeParts, columns);
    // The core counts characters, and some take two columns.
    const tooWide = width(line) - columns;
    const fits = causeParts === undefined || tooWide <= 0 ? line : causeLine(causeParts, columns - tooWide);
    return [verdict === 'ok' ? 'note' : 'cause', clip(fits, columns)];
  }
  const drift = verdict === 'ok' ? driftSummary(driftOf(state)) : '';
  if (drift !== '') return ['drift', drift];
  const earlier = verdict === 'ok' ? earlierText(state, rowColumns) : '';
  return earlier === '' ? undefined : ['past', earlier];
};

/** On two rows, if one would cut the reason. */
const whyLines = (state: AppState, columns: number, rows: 1 | 2): readonly Line[] => {
  const why = whyOf(state, columns - 11);
  if (why === undefined) return [[]];
  const [label, text] = why;
  const { causeParts } = shown(state).cluster.headline;
  const lead: Line = [spacer(3), span(label, 'faint'), spacer(2)];
  const isWhole = causeParts === undefined || text.includes(wholeReason(causeParts));
  if (rows === 1 || isWhole) return [[...lead, span(text)]];
  const [first = '', ...rest] = wrap(causeLine(causeParts, 2 * (columns - 11)), columns - 11);
  return [
    [...lead, span(first)],
    [spacer(lineWidth(lead)), span(clip(rest.join(' '), columns - 11))],
  ];
};

/** An empty tree has space for the whole remedy, and shows it. */
const remedyOf = (state: AppState): string | undefined =>
  state.topology.services.length === 0 ? undefined : shown(state).cluster.headline.remedy;

const answerLines = (state: AppState, columns: number, theme: Theme): readonly Line[] => {
  const { here, verdict, sentence, users } = shown(state).cluster.headline;
  const remedy = remedyOf(state);
  const isRoomy = here === undefined && users === undefined && remedy === undefined;
  const why = whyLines(state, columns, isRoomy ? 2 : 1);
  return [
    ...(here === undefined || hereInBrief(state) !== undefined
      ? []
      : [[spacer(3), span(clip(here, columns - 4), 'alarm')]]),
    [spacer(1), span(theme.glyph(verdict), verdict), spacer(1), span(sentence, 'strong')],
    ...(users === undefined ? [] : [[spacer(3), span(users)]]),
    // Right above the rows, as the last line of the header.
    ...(isRoomy && why.length === 1 ? [[]] : []),
    ...why,
    ...(remedy === undefined
      ? []
      : [[spacer(3), span('next', 'faint'), spacer(3), span(clip(remedy, columns - 11))]]),
  ];
};

/** The effect on users, in a shorter text if the full one takes more than `rows` lines. */
const fewWords = (state: AppState, users: string, columns: number, rows: number): readonly string[] => {
  const whole = wrap(users, columns);
  const brief = usersBrief(state.topology, shown(state).cluster.capabilities);
  return whole.length <= rows || brief === undefined ? whole : wrap(brief, columns);
};

/** The header of a narrow terminal: the wrapped sentence, the effect on users, and the cause, as far as the rows go. */
const compactAnswer = (state: AppState, { columns, headerRows }: Frame, theme: Theme): readonly Line[] => {
  const { here, verdict, sentence, users } = shown(state).cluster.headline;
  const rows = headerRows - 1;
  const lead: Line = [spacer(1), span(theme.glyph(verdict), verdict), spacer(1)];
  const body = wrap(sentence, columns - 4).map(
    (text, index): Line => [...(index === 0 ? lead : [spacer(3)]), span(text, 'strong')],
  );
  const why = whyOf(state, Number.POSITIVE_INFINITY, columns - 4)?.[1];
  const below = (texts: readonly string[], tone: Tone = 'plain'): readonly Line[] =>
    texts.map((text): Line => [spacer(3), span(text, tone)]);
  const lines = [
    ...body,
    ...below(users === undefined ? [] : fewWords(state, users, columns - 4, Math.max(1, rows - body.length))),
    ...below(here === undefined ? [] : wrap(here, columns - 4), 'alarm'),
    ...[why, remedyOf(state)].flatMap((text) => below(text === undefined ? [] : wrap(text, columns - 4))),
  ];
  if (lines.length <= rows) return lines;
  const last = lines[rows - 1] ?? [];
  return [...lines.slice(0, rows - 1), clipLine([...last, span(' …')], columns - 1)];
};

/** For a terminal that is too small: the verdict, and one line that says so. */
export const tinyLines = (state: AppState, frame: Frame, theme: Theme): readonly Line[] => {
  const { here = '', verdict, sentence } = shown(state).cluster.headline;
  const words = [
    ...(here === '' ? [] : wrap(here, frame.columns)),
    ...wrap(`${theme.glyph(verdict)} ${sentence}`, frame.columns),
  ];
  const verdictLines = words.map((text): Line => [span(text, verdict === 'ok' ? 'ok' : 'strong')]);
  const banner = bannerLine(state, frame.columns, theme);
  return [
    ...verdictLines,
    ...(banner.length === 0 ? [] : [banner]),
    [span(`${frame.columns}x${frame.rows} is too small: 40x15 at least`, 'faint')],
  ].slice(0, Math.max(1, frame.rows));
};
