/** Draws what the console showed at a moment, as a picture for people who have no console. */
import { BINDINGS } from '../../keys/bindings.ts';
import type { Moment } from '../../recording/moment.ts';
import { initialState } from '../../store/initial.ts';
import { withRoom } from '../../store/room.ts';
import { treeRowsOf } from '../../store/rows.ts';
import type { AppState, KeyMap } from '../../store/state.ts';
import { headerLines } from '../../views/header.ts';
import { frameFor, roomOf } from '../../views/layout.ts';
import { type Line, shownLine } from '../../views/paint.ts';
import type { Screen } from '../../views/report/screen.ts';
import { ruleLine } from '../../views/rule.ts';
import { sayHeadline } from '../../views/screen-reader/announce.ts';
import { sayRows } from '../../views/screen-reader/say-view.tsx';
import { createTheme } from '../../views/theme.ts';
import { recentBlock } from '../../views/tree/below-tree.ts';
import { treeLines } from '../../views/tree/tree-lines.ts';

/** Fits a page, and a phone. */
const [WIDE, NARROW] = [100, 40];
/** A picture is as high as what it shows, and needs no scrolling. */
const ROWS_MAX = 300;
const NARROW_HEADER_ROWS = 12;
const RECENT_ROWS = 10;

/** Nobody can press a key in a picture, so none is shown. */
const NO_KEYS: KeyMap = new Map(BINDINGS.map(({ command }) => [command, []]));

const plain = createTheme({ ascii: false, color: 'none' });
/** Nothing is selected in a picture, and nothing unfolds. */
const THEME = { ...plain, symbols: { ...plain.symbols, cursor: ' ', folded: ' ' } };

const withoutCursor = (line: Line): Line =>
  line.map((part) => (part.tone === 'cursor' ? { ...part, tone: 'plain' } : part));

/** The top of the screen, the services and the last changes. Next steps and keys are for who can still act. */
const linesOf = (moment: AppState, columns: number): readonly Line[] => {
  const size = { columns, rows: ROWS_MAX };
  const state = withRoom(moment, roomOf(frameFor(size)));
  const frame = frameFor(size);
  const isNarrow = frame.kind === 'compact';
  const header = headerLines(state, isNarrow ? { ...frame, headerRows: NARROW_HEADER_ROWS } : frame, THEME);
  const rows = treeRowsOf(state).length + (isNarrow ? 0 : 1);
  const recent = isNarrow
    ? []
    : recentBlock(state, RECENT_ROWS, { columns, rows: RECENT_ROWS, compact: false }, false, THEME);
  return [
    ...header.slice(0, header.findLastIndex((line) => line.length > 0) + 1),
    ruleLine(state, columns, THEME),
    ...treeLines(state, { columns, rows, compact: isNarrow }, THEME),
    ...(recent.length === 0 ? [] : [[], ...recent]),
  ].map((line) => withoutCursor(shownLine(line, columns, THEME)));
};

type Shown = Pick<
  Moment,
  'topology' | 'inventory' | 'options' | 'nowMs' | 'utcOffsetMinutes' | 'facts' | 'cluster' | 'events'
>;

/** The home view as it was at this moment. */
export const screenOf = (moment: Shown): Screen => {
  const { topology, inventory, options, nowMs, utcOffsetMinutes, facts, cluster, events } = moment;
  const blank = initialState({
    ...{ topology, inventory, options, nowMs, utcOffsetMinutes },
    mode: { readOnly: true, source: 'past', keys: NO_KEYS },
  });
  const state = { ...blank, facts, cluster, events };
  return {
    lines: linesOf(state, WIDE),
    narrow: linesOf(state, NARROW),
    spoken: [...sayHeadline(state), ...sayRows(state)],
  };
};
