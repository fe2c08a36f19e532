/** Draws an incident as lanes on one line of time, with the letters of a screen. Pure. */
import type { Act } from '../../history/incident/acts.ts';
import type { HeadlineSpan } from '../../history/incident/headlines.ts';
import type { Incident } from '../../history/incident/incident.ts';
import { PALETTES } from '../../hooks/screen/palettes.ts';
import type { Verdict } from '../../model/cluster.ts';
import { FOREGROUND, type Run } from '../svg.ts';
import { clip, width } from '../text.ts';
import { NARROW, type Screen, WIDE } from './document.ts';
import type { Clock } from './words.ts';

const { hues, muted: [MUTED = FOREGROUND] = [] } = PALETTES['colour-blind'];

type Mark = { readonly glyph: string; readonly word: string; readonly fill: string };

/** The worst first: a column shows the worst of its time. */
const VERDICTS: Readonly<Record<Verdict, Mark>> = {
  down: { glyph: '█', word: 'down', fill: hues.down[0] },
  blocked: { glyph: '░', word: 'blocked', fill: hues.down[0] },
  degraded: { glyph: '▒', word: 'degraded', fill: hues.degraded[0] },
  late: { glyph: '!', word: 'late', fill: hues.late[0] },
  starting: { glyph: '+', word: 'starting', fill: hues.starting[0] },
  unknown: { glyph: '?', word: 'unknown', fill: MUTED },
  ok: { glyph: '─', word: 'healthy', fill: hues.ok[0] },
};
const CHANGE: Mark = { glyph: '◆', word: 'change', fill: FOREGROUND };
const EARLIER: Mark = { glyph: '«', word: 'earlier change', fill: FOREGROUND };
const ACTION: Mark = { glyph: '▲', word: 'action', fill: FOREGROUND };
const MARKS = [...Object.values(VERDICTS), CHANGE, EARLIER, ACTION];

type Lane = {
  readonly name: string;
  readonly parts: readonly { readonly fromMs: number; readonly toMs: number; readonly mark: Mark }[];
};

const SERVICES_MAX = 16;
const NAME_COLUMNS = 14;

const run = (text: string, fill = FOREGROUND): Run => ({ text, columns: width(text), fill });

const lanesOf = ({ headlines, changes }: Incident, acts: readonly Act[], fromMs: number): readonly Lane[] => {
  const lane = (name: string, verdictOf: (said: HeadlineSpan) => Verdict): Lane => ({
    name,
    parts: headlines.map((said) => ({ ...said, mark: VERDICTS[verdictOf(said)] })),
  });
  const point = (atMs: number, mark: Mark) => ({ fromMs: atMs, toMs: atMs, mark });
  // Before the first answers, nothing is known of any service.
  const names = new Set(
    headlines.flatMap(({ services }) => Object.keys(services).filter((name) => services[name] !== 'unknown')),
  );
  return [
    lane('cluster', ({ verdict }) => verdict),
    ...[...names]
      .slice(0, SERVICES_MAX)
      .map((name) => lane(name, ({ services }) => (Object.hasOwn(services, name) && services[name]) || 'ok')),
    ...(names.size > SERVICES_MAX ? [{ name: `+${names.size - SERVICES_MAX} more`, parts: [] }] : []),
    ...[
      { name: 'changes', parts: changes.map(({ atMs }) => point(atMs, atMs < fromMs ? EARLIER : CHANGE)) },
      { name: 'actions', parts: acts.map(({ atMs }) => point(atMs, ACTION)) },
    ].filter(({ parts }) => parts.length > 0),
  ];
};

const draw = (lanes: readonly Lane[], fromMs: number, toMs: number, clock: Clock, columns: number) => {
  const indent = Math.min(NAME_COLUMNS, Math.max(...lanes.map(({ name }) => width(name)))) + 1;
  const count = columns - indent;
  const stepMs = Math.max(1, toMs - fromMs) / count;
  const columnAt = (atMs: number): number =>
    Math.max(0, Math.min(count - 1, Math.floor((atMs - fromMs) / stepMs)));
  const shown = new Set<Mark>();
  const rows = lanes.map(({ name, parts }) => {
    const cells = new Array<Mark | undefined>(count).fill(undefined);
    for (const { mark, ...part } of parts.toSorted((a, b) => MARKS.indexOf(b.mark) - MARKS.indexOf(a.mark)))
      cells.fill(mark, columnAt(part.fromMs), columnAt(part.toMs) + 1);
    const label = clip(name, indent - 1);
    const starts = cells.flatMap((mark, at) => (at > 0 && cells[at - 1] === mark ? [] : [{ mark, at }]));
    for (const { mark } of starts) if (mark !== undefined) shown.add(mark);
    return [
      run(label + ' '.repeat(indent - width(label))),
      ...starts.map(({ mark, at }, index) =>
        run((mark?.glyph ?? ' ').repeat((starts[index + 1]?.at ?? count) - at), mark?.fill),
      ),
    ];
  });
  const tick = (column: number): string => `└${clock(fromMs + column * stepMs)}`;
  const every = tick(0).length + 5;
  const ticks = Array.from({ length: Math.floor((count + 5) / every) }, (_, at) =>
    tick(at * every).padEnd(every),
  );
  const legend = MARKS.filter((mark) => shown.has(mark)).map(({ glyph, word, fill }) => [
    run(glyph, fill),
    run(` ${word}  `, MUTED),
  ]);
  const perLine = columns < WIDE ? 2 : 7;
  return [
    ...rows,
    [run(`${' '.repeat(indent)}${ticks.join('')}`.trimEnd(), MUTED)],
    [],
    ...[...Map.groupBy(legend, (_, at) => Math.floor(at / perLine)).values()].map((line) => line.flat(2)),
  ];
};

/** A lane is blank where nothing was recorded. */
export const timelineOf = (incident: Incident, acts: readonly Act[], clock: Clock): Screen => {
  const { headlines, changes, seenMs } = incident;
  const firstMs = headlines[0]?.fromMs ?? incident.fromMs;
  // Earlier changes would leave the incident less than half of the picture.
  const near = changes.filter(({ atMs }) => firstMs - atMs <= seenMs - firstMs);
  const fromMs = Math.min(firstMs, near[0]?.atMs ?? firstMs);
  const lanes = lanesOf(incident, acts, fromMs);
  return {
    lines: draw(lanes, fromMs, seenMs, clock, WIDE),
    narrow: draw(lanes, fromMs, seenMs, clock, NARROW),
    spoken: [
      `A timeline from ${clock(fromMs)} to ${clock(seenMs)}`,
      'The tables of this report tell the same',
    ],
  };
};
