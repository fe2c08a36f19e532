/**
 * The rows of the key table for the logs view, and the key that opens it. A row's `enabled` returns true or the reason
 * why the key is disabled, and a row without `chords` is only in the command palette.
 */

import { nextPriority } from '../../../logs/filter-rows.ts';
import { SEARCH_HOURS } from '../../../logs/log-types.ts';
import { rowLine } from '../../../logs/text.ts';
import { plural } from '../../../model/text/phrases.ts';
import { withHistoryEntry } from '../../input-history.ts';
import {
  clearLogSearch,
  findMatch,
  openLogs,
  runParts,
  searchNodes,
  startReading,
  submitSearch,
  withLogs,
} from '../../logs/reduce.ts';
import { type LogsState, logRows, selectedRecord, selectedRowIndex } from '../../logs/state.ts';
import { logSubjectOf } from '../../logs/subject.ts';
import { type StateChange, withTerminalHandover } from '../../outcome.ts';
import type { AppState } from '../../state.ts';
import { commandWithTarget, type KeyRow, LIST_VIEWS, type Scope } from '../binding.ts';

const needsSearch = (state: AppState): true | string =>
  state.logs === undefined || state.logs.search.text !== '' ? true : 'search for something first';

const isUnitLog = ({ logs }: AppState): boolean => logs?.mode !== 'search';

const needsUnitLog = (state: AppState): true | string =>
  isUnitLog(state) || 'this does not apply to a search of all journals';

const needsKnownRuns = (state: AppState): true | string => {
  const { logs } = state;
  if (logs === undefined || logs.mode === 'run' || logs.mode === 'search') return needsUnitLog(state);
  return (
    runParts(state, logs.subject).length > 0 ||
    'the current run is not known, because there is no data from systemd'
  );
};

type LogsKey<Name extends string> = Omit<KeyRow, 'command' | 'scopes' | 'run'> & {
  readonly command: Name;
  readonly run: (state: AppState, logs: LogsState) => StateChange;
};

const logsKey = <const Name extends string>(key: LogsKey<Name>, scope: Scope = 'logs'): KeyRow<Name> => ({
  ...key,
  scopes: [scope],
  run: (state) => (state.logs === undefined ? state : key.run(state, state.logs)),
});

const searchKey = <const Name extends string>(key: LogsKey<Name>) => logsKey(key, 'logs-search');

export const LOGS_KEYS = [
  {
    chords: ['L'],
    command: 'logs',
    scopes: [...LIST_VIEWS, 'first-boot', 'steps', 'detail', 'action'],
    title: 'logs',
    synonyms: ['journalctl', 'tail'],
    help: 'Follow the journal and the log files of the selected service, step or node. On the row of a service: of all its nodes together.',
    footer: true,
    ...commandWithTarget(logSubjectOf, openLogs),
  },
  {
    chords: [],
    command: 'search-journals',
    scopes: ['view'],
    title: 'search all journals',
    synonyms: ['grep'],
    help: `Search the last ${SEARCH_HOURS} hours of the journals of all nodes for a text: all units, and the kernel.`,
    run: (state) => searchNodes(state, ''),
  },
  logsKey({
    chords: ['v'],
    command: 'logs-level',
    title: 'level',
    help: 'Change the lowest level shown: all, info, notice, warning, error; then all again.',
    footer: true,
    run: (state, logs) => withLogs(state, { priority: nextPriority(logs.priority) }),
  }),
  logsKey({
    chords: ['/'],
    command: 'filter',
    title: 'search',
    help: `Search with a regular expression, and go to the last match. The nodes add the older matches of the last ${SEARCH_HOURS} hours. A part that begins with ! hides the lines that match it, as in \`5\\d\\d !health\`. \`@03:10\` goes to that time.`,
    footer: true,
    run: (state, { search }) =>
      withLogs(withHistoryEntry(state, 'search', search.text), { search: { text: '', typing: true } }),
  }),
  logsKey({
    chords: ['n'],
    command: 'next-problem',
    title: 'older match',
    help: 'Go to the next match above (older).',
    footer: true,
    enabled: needsSearch,
    run: (state) => findMatch(state, -1),
  }),
  logsKey({
    chords: ['N'],
    command: 'logs-newer-match',
    title: 'newer match',
    help: 'Go to the next match below (newer).',
    enabled: needsSearch,
    run: (state) => findMatch(state, 1),
  }),
  logsKey({
    chords: ['&'],
    command: 'logs-matches-only',
    title: 'only matches',
    help: 'Show only the lines that match the search, or all lines again.',
    footer: true,
    enabled: needsSearch,
    titleNow: ({ logs }) => logs?.onlyMatches && 'all lines',
    run: (state, logs) => withLogs(state, { onlyMatches: !logs.onlyMatches }),
  }),
  logsKey({
    chords: ['w'],
    command: 'logs-raw',
    title: 'raw',
    help: "Show the raw lines, with every prefix after the time and with plasmatop's own checks, and wrap long ones; or only their messages again.",
    footer: true,
    titleNow: ({ logs }) => logs?.isRaw && 'messages',
    run: (state, logs) => withLogs(state, { isRaw: !logs.isRaw }),
  }),
  logsKey({
    chords: ['c'],
    command: 'copy',
    title: 'copy',
    help: 'Copy the selected record, with its stack trace, to the clipboard.',
    footer: true,
    enabled: ({ logs }) =>
      logs === undefined || logRows(logs)[selectedRowIndex(logs)]?.kind === 'line' || 'no line is selected',
    run: (state, logs) => {
      const lines = selectedRecord(logs).map(rowLine);
      const notice = `Copied ${plural(lines.length, 'line')}: ${lines[0]}`;
      return { state, effects: [{ kind: 'copy', text: lines.join('\n') }], notice };
    },
  }),
  logsKey({
    chords: [],
    command: 'logs-previous-boot',
    title: 'previous boot',
    help: 'Show the end of the previous boot, or follow the latest lines again.',
    footer: true,
    when: isUnitLog,
    enabled: needsUnitLog,
    titleNow: ({ logs }) => logs?.mode === 'previous' && 'latest lines',
    run: (state, { subject, mode }) =>
      startReading(state, subject, mode === 'previous' ? 'latest' : 'previous'),
  }),
  logsKey({
    chords: [],
    command: 'logs-current-run',
    title: 'this run',
    help: "Show only the current run of each unit, with systemd's messages about it, or the whole log again.",
    footer: true,
    when: isUnitLog,
    enabled: needsKnownRuns,
    titleNow: ({ logs }) => logs?.mode === 'run' && 'whole log',
    run: (state, { subject, mode }) => startReading(state, subject, mode === 'run' ? 'latest' : 'run'),
  }),
  logsKey({
    chords: [],
    command: 'pager',
    title: 'pager',
    help: 'Open the shown lines, uncut, in $PAGER.',
    footer: true,
    enabled: ({ logs }) => logs === undefined || logRows(logs).length > 0 || 'no line is shown',
    run: (state, logs) => {
      const lines = logRows(logs).map((row) => `${rowLine(row)}\n`);
      return withTerminalHandover(state, { kind: 'page', title: logs.subject.title, text: lines.join('') });
    },
  }),
  searchKey({
    chords: ['enter'],
    command: 'search-keep',
    title: 'find',
    help: 'Go to the last line that matches.',
    footer: true,
    titleNow: ({ logs }) => logs?.mode === 'search' && 'search all journals',
    run: submitSearch,
  }),
  searchKey({
    chords: ['tab'],
    command: 'search-nodes',
    title: 'all journals',
    help: `Search the last ${SEARCH_HOURS} hours of the journals of all nodes for this text: all units, and the kernel.`,
    footer: true,
    when: isUnitLog,
    run: (state, logs) => searchNodes(state, logs.search.text),
  }),
  searchKey({
    chords: ['esc'],
    command: 'search-drop',
    title: 'clear',
    help: 'Clear the search.',
    footer: true,
    run: clearLogSearch,
  }),
] as const satisfies readonly KeyRow[];
