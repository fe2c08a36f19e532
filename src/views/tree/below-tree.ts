/** Fills the space below the tree: the hosts and the log of the selected row, the next steps, and recent changes. */
import type { InstanceState } from '../../core/model/cluster.ts';
import type { NodeName } from '../../core/model/inventory.ts';
import { refOf } from '../../core/model/resource-ref.ts';
import { isTrouble } from '../../core/report/trouble.ts';
import { formatClock } from '../../core/text/durations.ts';
import { needsRecording } from '../../keys/conditions.ts';
import { selectedRow } from '../../store/rows.ts';
import { type AppState, shown } from '../../store/state.ts';
import { keyHint } from '../empty.ts';
import { isLinkUp } from '../log-words.ts';
import { missingLog } from '../old-detail/log-section.ts';
import { recentLines } from '../old-events.ts';
import { hourTable } from '../old-host-hour.ts';
import { logTail } from '../old-log-tail.ts';
import { nextLines } from '../old-steps.ts';
import { clipLine, type Line, spacer, span, spread } from '../paint.ts';
import type { Viewport } from '../renderer.ts';
import type { Theme } from '../theme.ts';

/** If fewer rows than this are free, recent events are left out. */
const RECENT_FROM_ROWS = 6;
const RECENT_MAX = 14;
const NEXT_MAX = 3;
/** With fewer rows, a log says too little. */
const LOG_FROM_ROWS = 5;
/** Next steps and some recent events. */
const NEWS_ROWS = 10;
const NODES_MAX = 5;

const blanks = (count: number): readonly Line[] => Array.from({ length: Math.max(0, count) }, () => []);

/** Recent events, in at most `free` rows. */
export const recentBlock = (
  state: AppState,
  free: number,
  viewport: Viewport,
  isWide: boolean,
  theme: Theme,
): readonly Line[] => {
  if (free < RECENT_FROM_ROWS) return [];
  const rows = Math.min(free - 2, RECENT_MAX);
  const recent = recentLines(state, { ...viewport, rows }, theme);
  const hasBegun = isTrouble(shown(state).cluster.verdict) && needsRecording(state) === true;
  const hint: Line = [
    ...(hasBegun ? [...keyHint(state, 'beginning', ': how it began', theme), spacer(2)] : []),
    ...keyHint(state, 'view-events', ': all events ', theme),
  ];
  const title = spread([spacer(1), span('RECENT CHANGES', 'column')], hint, viewport.columns);
  if (!isWide) return recent.length === 0 ? [] : [title, ...recent];
  const since = formatClock(shown(state).facts.startedAtMs, state.utcOffsetMinutes);
  const none: Line = [spacer(1), span(`None since the start at ${since}.`, 'faint')];
  // The title stays where it is when a first event arrives.
  return [title, ...(recent.length === 0 ? [none] : recent), ...blanks(rows - Math.max(1, recent.length))];
};

/** Attached to the bottom: recent events and, above them, the next steps. */
const newsBlock = (state: AppState, viewport: Viewport, isWide: boolean, theme: Theme): readonly Line[] => {
  const free = viewport.rows;
  const next = nextLines(state, viewport, Math.min(NEXT_MAX, free - 1), theme);
  const recent = recentBlock(
    state,
    free - (next.length === 0 ? 0 : next.length + 1),
    viewport,
    isWide,
    theme,
  );
  const between: readonly Line[] = next.length > 0 && recent.length > 0 ? [[]] : [];
  const block = [...next, ...between, ...recent];
  return block.length === 0 ? [] : [...blanks(free - block.length), ...block];
};

/** The instances that the selected row is about: those of its level or service, or all. */
const instancesOf = (state: AppState): readonly InstanceState[] => {
  const ref = refOf(selectedRow(state));
  const { topology } = state;
  const isMeant = (service: string): boolean =>
    ref?.kind === 'service' || ref?.kind === 'instance'
      ? ref.service === service
      : ref?.kind !== 'level' ||
        topology.services.some(({ name, level }) => name === service && level === ref.level);
  return [...shown(state).cluster.instances.values()].filter(({ service }) => isMeant(service));
};

/** The nodes to show: if there are many, the selected one and the broken ones come first. */
const nodesOf = (state: AppState, instances: readonly InstanceState[]): readonly NodeName[] => {
  const selected = refOf(selectedRow(state));
  const healthy = new Map<NodeName, boolean>();
  for (const { node, verdict } of instances)
    healthy.set(node, verdict === 'ok' && healthy.get(node) !== false);
  const rank = (name: NodeName): number =>
    selected?.kind === 'instance' && selected.node === name ? 0 : healthy.get(name) === false ? 1 : 2;
  const chosen = [...healthy.keys()].toSorted((one, other) => rank(one) - rank(other)).slice(0, NODES_MAX);
  return state.inventory.nodes.flatMap(({ name }) => (chosen.includes(name) ? [name] : []));
};

/** The log of the selected row in exactly `rows` rows, so that new lines move nothing else. */
const logBlock = (
  state: AppState,
  instances: readonly InstanceState[],
  { columns, rows }: Viewport,
  theme: Theme,
): readonly Line[] => {
  // A level has no log of its own to open.
  const isLevel = refOf(selectedRow(state))?.kind === 'level';
  const hint = isLevel ? [] : keyHint(state, 'logs', ': all lines ', theme);
  const title = spread([spacer(1), span('LAST LOG LINES', 'column')], hint, columns);
  const lines = logTail(state, instances, rows - 2).map((line) => clipLine(line, columns - 1));
  const shownLines = lines.length > 0 ? lines : missingLog(state, instances[0]?.node ?? '', columns);
  const block = [[], title, ...shownLines.slice(0, rows - 2)];
  return [...block, ...blanks(rows - block.length)];
};

/**
 * What fills the rows below the tree. How many rows each part gets depends on the free rows, not on how much there is
 * to show. Beside a narrow tree, there is space for news alone.
 */
export const belowTree = (
  state: AppState,
  viewport: Viewport,
  isWide: boolean,
  theme: Theme,
): readonly Line[] => {
  if (viewport.compact) return [];
  if (!isWide || viewport.rows < RECENT_FROM_ROWS) return newsBlock(state, viewport, isWide, theme);
  const instances = instancesOf(state);
  const nodes = nodesOf(state, instances);
  // Without ssh, nothing is known of a host or its logs.
  if (!nodes.some((node) => isLinkUp(state, node) || shown(state).facts.hosts.has(node)))
    return newsBlock(state, viewport, isWide, theme);
  const table = hourTable(state, nodes, viewport.columns, theme);
  const hosts = table.length === 0 || viewport.rows < table.length + NEWS_ROWS ? [] : [[], ...table];
  const free = viewport.rows - hosts.length;
  const logRows = Math.min(free - NEWS_ROWS, Math.ceil(free / 2));
  const near = instances.filter(({ node }) => nodes.includes(node));
  const log =
    logRows < LOG_FROM_ROWS || near.length === 0
      ? []
      : logBlock(state, near, { ...viewport, rows: logRows }, theme);
  const news = newsBlock(state, { ...viewport, rows: free - log.length }, isWide, theme);
  return [...hosts, ...log, ...news];
};
