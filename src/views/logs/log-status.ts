/** Describes the state of a log: what is read, what is filtered, and what is missing. */

import type { Tone } from '../../hooks/screen/theme.ts';
import { droppedLineCount } from '../../logs/buffer.ts';
import { filterRows } from '../../logs/filter-rows.ts';
import { EVERY_PRIORITY, type LogBuffer, SEARCH_HOURS } from '../../logs/log-types.ts';
import { priorityLabel, unreadFilesProblem } from '../../logs/text.ts';
import { plural } from '../../model/text/phrases.ts';
import { keyLabel } from '../../state/keys/bindings.ts';
import {
  bottomRowIndex,
  hiddenCheckCount,
  isSearchingOlder,
  type LogsState,
  linesSincePause,
  logRows,
  olderMatchesOf,
  unfilteredRows,
} from '../../state/logs/state.ts';
import type { AppState } from '../../state/state.ts';
import { clockNotes, type LogNote } from '../log-format.ts';
import { dayOf } from './log-page.ts';

const NODE_NOTES_MAX = 3;
const TRUNCATED_NOTE = 'too many matches: the older ones are left out';

const MODE_LABELS: Readonly<Record<LogsState['mode'], string>> = {
  latest: '',
  previous: 'previous boot',
  earlier: 'at an earlier time',
  run: 'current run',
  search: `last ${SEARCH_HOURS} h`,
};

type LogFlag = { readonly text: string; readonly tone: Tone };

const lineCountOf = ({ buffer }: LogsState): number =>
  buffer.rows.filter(({ kind }) => kind === 'line').length;

/** The state of each node's journal reader: `opening`, `live` (following), `read` (to its end) or `failed`. */
const sourceStates = ({ sources }: LogsState) => [...sources.values()].map(({ state }) => state);

/** The number of matches, and the number of nodes on which the search is not complete. */
const searchProgressFlag = (logs: LogsState): LogFlag => {
  const states = sourceStates(logs);
  const matches = plural(lineCountOf(logs), 'line');
  const incompleteCount = states.filter((state) => state !== 'read').length;
  if (incompleteCount === 0) return { text: states.length === 0 ? '' : matches, tone: 'strong' };
  const searchingCount = states.filter((state) => state === 'opening').length;
  const progress = searchingCount > 0 ? `searching on ${searchingCount}` : `incomplete on ${incompleteCount}`;
  return { text: `${matches}, ${progress} of ${plural(states.length, 'node')}`, tone: 'degraded' };
};

/** Says from how many nodes new lines are streamed. */
const followingFlag = (logs: LogsState): LogFlag => {
  const states = sourceStates(logs);
  const liveCount = states.filter((state) => state === 'live').length;
  if (liveCount === 0)
    return { text: states.includes('opening') ? 'opening' : 'not followed', tone: 'degraded' };
  return liveCount === states.length
    ? { text: 'following', tone: 'ok' }
    : { text: `following ${liveCount} of ${states.length}`, tone: 'degraded' };
};

/** Says whether the log is being searched, paused, read once or followed. */
const readingStatusFlag = (logs: LogsState): LogFlag => {
  if (logs.mode === 'search') return searchProgressFlag(logs);
  const states = sourceStates(logs);
  const isComplete = states.every((state) => state === 'read');
  if (logs.pausedBuffer !== undefined && !isComplete) {
    const newLines = linesSincePause(logs);
    return { text: newLines > 0 ? `paused, ${newLines} new` : 'paused', tone: 'degraded' };
  }
  if (logs.mode !== 'previous' && logs.mode !== 'earlier') return followingFlag(logs);
  if (states.includes('opening')) return { text: 'reading', tone: 'faint' };
  return isComplete
    ? { text: 'not following', tone: 'faint' }
    : { text: 'could not be read', tone: 'degraded' };
};

const searchText = (logs: LogsState): string => {
  const { subject, search, priority, onlyMatches } = logs;
  if (search.text === '' || search.text === subject.text) return '';
  const { length } = filterRows(unfilteredRows(logs), { priority, search: search.text, isOnly: true });
  const progress = isSearchingOlder(logs) ? ' so far' : '';
  return `${onlyMatches ? 'only ' : ''}/${search.text}: ${plural(length, 'line')}${progress}`;
};

/** Names the lowest level that is shown, and the key that shows the others. */
const levelText = (state: AppState, { priority }: LogsState): string =>
  priority >= EVERY_PRIORITY ? '' : `${priorityLabel(priority)}+ (${keyLabel(state, 'logs-level')})`;

const hiddenChecksText = (state: AppState, logs: LogsState): string => {
  const count = hiddenCheckCount(logs);
  return count === 0 ? '' : `${plural(count, 'check')} hidden (${keyLabel(state, 'logs-raw')})`;
};

/** Returns the flags in the log's title row. The date of the last visible row is included unless it is today. */
export const logFlags = (state: AppState, logs: LogsState): readonly LogFlag[] => {
  const { nowMs, timeZone } = state;
  const dropped = droppedLineCount(logs.buffer);
  const lastVisibleRow = logRows(logs)[bottomRowIndex(logs) - 1];
  const day = lastVisibleRow?.kind === 'line' ? dayOf(lastVisibleRow.line.atMs, timeZone) : '';
  const flags: readonly LogFlag[] = [
    { text: day === dayOf(nowMs, timeZone) ? '' : day, tone: 'strong' },
    { text: MODE_LABELS[logs.mode], tone: 'strong' },
    { text: levelText(state, logs), tone: 'strong' },
    { text: searchText(logs), tone: 'strong' },
    { text: hiddenChecksText(state, logs), tone: 'faint' },
    { text: dropped === 0 ? '' : `${dropped} dropped`, tone: 'degraded' },
    readingStatusFlag(logs),
  ];
  return flags.filter(({ text }) => text !== '');
};

const unreadFileNotes = ({ tallies }: LogBuffer): readonly LogNote[] =>
  [...tallies].flatMap(([subject, { unreadable = [] }]): LogNote | [] => {
    const problem = unreadFilesProblem(unreadable);
    return problem ? { subject, message: `${problem.detail}; ${problem.remedy}`, tone: 'degraded' } : [];
  });

/** Returns notes on nodes whose log is missing, whose clock is off, or whose search results were truncated. */
export const logNotes = (logs: LogsState): readonly LogNote[] => {
  const { subject, buffer } = logs;
  // The failure to read a node says more than the failure to search it.
  const searches = [...(olderMatchesOf(logs)?.sources ?? [])].filter(
    ([node]) => logs.sources.get(node)?.state !== 'failed',
  );
  const sources = [...logs.sources, ...searches];
  const failureNotes = sources.flatMap(([subject, source]): LogNote[] => {
    if (source.state !== 'failed') return [];
    const remedy = source.remedy === '' ? '' : `; ${source.remedy}`;
    return [{ subject, message: `${source.detail}${remedy}`, tone: 'degraded' }];
  });
  const noLogNotes = subject.skippedNodes.map(
    (nodeLabel): LogNote => ({ subject: nodeLabel, message: subject.why, tone: 'faint' }),
  );
  const clockSkewNotes = [...buffer.tallies].flatMap(([subject, { skewMs }]) => clockNotes(subject, skewMs));
  const truncatedNodes = sources
    .filter(([, source]) => 'isTruncated' in source && source.isTruncated)
    .map(([node]) => node);
  const nodeLabel = truncatedNodes.length > 1 ? plural(truncatedNodes.length, 'node') : truncatedNodes[0];
  const nodeNotes = [...failureNotes, ...unreadFileNotes(buffer), ...noLogNotes, ...clockSkewNotes];
  const omittedCount = nodeNotes.length - NODE_NOTES_MAX;
  return [
    ...nodeNotes.slice(0, omittedCount === 1 ? NODE_NOTES_MAX + 1 : NODE_NOTES_MAX),
    ...(omittedCount > 1
      ? [{ subject: `+${omittedCount}`, message: 'more nodes like these', tone: 'faint' as const }]
      : []),
    ...(nodeLabel === undefined
      ? []
      : [{ subject: nodeLabel, message: TRUNCATED_NOTE, tone: 'degraded' as const }]),
  ];
};

export const emptyText = (logs: LogsState): string => {
  const rows = unfilteredRows(logs);
  if (rows.length > 0 && hiddenCheckCount(logs) === rows.length)
    return "All lines are plasmatop's own checks.";
  if (rows.length > 0 && logRows(logs).length === 0) {
    return `The level and the search hide all ${plural(rows.length, 'line')}.`;
  }
  const states = sourceStates(logs);
  // Only a search of all journals has a `text`, which is empty until the operator enters it.
  if (logs.subject.text === '')
    return 'Type a text or a regular expression. Each node searches the logs of all its units and of its kernel.';
  if (logs.mode === 'search') {
    if (states.includes('opening')) return 'The nodes are searching …';
    if (!states.includes('read')) return 'No journal was searched in full.';
    const isComplete = !states.includes('failed') && logs.subject.skippedNodes.length === 0;
    return isComplete ? 'No line matches.' : 'No line matches on the other nodes.';
  }
  if (states.includes('opening')) return 'Opening the journal …';
  if (states.includes('live')) return 'No lines yet.';
  const when = logs.mode === 'earlier' ? 'up to that time' : 'from the previous boot';
  return states.includes('read') ? `No log lines ${when}.` : 'No log lines.';
};
