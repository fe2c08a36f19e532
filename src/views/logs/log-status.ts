/** Describes the state of a log: what is read, what is filtered, and what is missing. */

import type { Tone } from '../../hooks/screen/theme.ts';
import { shedOf } from '../../logs/buffer.ts';
import { EVERY_PRIORITY, filterRows } from '../../logs/filter-rows.ts';
import { SEARCH_HOURS } from '../../logs/model.ts';
import { priorityLabel } from '../../logs/text.ts';
import { plural } from '../../model/text/durations.ts';
import { footIndex, type LogsState, logRows, newSince } from '../../state/logs/state.ts';
import type { AppState } from '../../state/state.ts';
import { clockNotes, type LogNote } from '../log-words.ts';
import { dayOf } from './log-page.ts';

const NODES_NOTED = 3;
const CUT = 'too many matches: the older ones are left out';

const MODES: Readonly<Record<LogsState['mode'], string>> = {
  boot: '',
  previous: 'previous boot',
  earlier: 'journal at an earlier time',
  run: 'current run',
  search: `last ${SEARCH_HOURS} h`,
};

type LogFlag = { readonly text: string; readonly tone: Tone };

const foundIn = ({ buffer }: LogsState): number => buffer.rows.filter(({ kind }) => kind === 'line').length;

const followFlag = (logs: LogsState): LogFlag => {
  const states = [...logs.sources.values()].map(({ state }) => state);
  const isRead = states.every((state) => state === 'read');
  const live = states.filter((state) => state === 'live').length;
  const newLines = newSince(logs);
  if (logs.mode === 'search') {
    const read = states.filter((state) => state === 'read').length;
    if (isRead) return { text: states.length === 0 ? '' : plural(foundIn(logs), 'line'), tone: 'strong' };
    const searching = states.filter((state) => state === 'opening').length;
    const progress = searching > 0 ? `searching on ${searching}` : `incomplete on ${states.length - read}`;
    const text = `${plural(foundIn(logs), 'line')}, ${progress} of ${plural(states.length, 'node')}`;
    return { text, tone: 'degraded' };
  }
  if (logs.held !== undefined && !isRead) {
    return { text: newLines > 0 ? `paused, ${newLines} new` : 'paused', tone: 'degraded' };
  }
  if (logs.mode === 'previous' || logs.mode === 'earlier') {
    if (states.includes('opening')) return { text: 'reading', tone: 'faint' };
    return isRead
      ? { text: 'not following', tone: 'faint' }
      : { text: 'could not be read', tone: 'degraded' };
  }
  if (live === 0) return { text: states.includes('opening') ? 'opening' : 'not followed', tone: 'degraded' };
  return live === states.length
    ? { text: 'following', tone: 'ok' }
    : { text: `following ${live} of ${states.length}`, tone: 'degraded' };
};

const searchText = ({ subject, search, held, buffer, priority, onlyFound }: LogsState): string => {
  if (search.text === '' || search.text === subject.text) return '';
  const { rows } = held ?? buffer;
  const { length } = filterRows(rows, { priority, search: search.text, isOnly: true });
  return `${onlyFound ? 'only ' : ''}/${search.text}: ${plural(length, 'line')}`;
};

/** Returns the flags in the log's title row. The date of the last visible row is included unless it is today. */
export const logFlags = ({ nowMs, timeZone }: AppState, logs: LogsState): readonly LogFlag[] => {
  const { priority } = logs;
  const dropped = shedOf(logs.buffer);
  const last = logRows(logs)[footIndex(logs) - 1];
  const day = last?.kind === 'line' ? dayOf(last.line.atMs, timeZone) : '';
  const level = priority >= EVERY_PRIORITY ? '' : `${priorityLabel(priority)}${priority === 0 ? '' : '+'}`;
  const flags: readonly LogFlag[] = [
    { text: day === dayOf(nowMs, timeZone) ? '' : day, tone: 'strong' },
    { text: MODES[logs.mode], tone: 'strong' },
    { text: level, tone: 'strong' },
    { text: searchText(logs), tone: 'strong' },
    { text: dropped === 0 ? '' : `${dropped} dropped`, tone: 'degraded' },
    followFlag(logs),
  ];
  return flags.filter(({ text }) => text !== '');
};

/** Returns notes on nodes whose log is missing, whose clock is off, or whose search results were truncated. */
export const logNotes = ({ subject, sources, buffer }: LogsState): readonly LogNote[] => {
  const failed = [...sources].flatMap(([about, source]): LogNote[] => {
    if (source.state !== 'failed') return [];
    const remedy = source.remedy === '' ? '' : `; ${source.remedy}`;
    return [{ about, words: `${source.detail}${remedy}`, tone: 'degraded' }];
  });
  const without = subject.without.map((about): LogNote => ({ about, words: subject.why, tone: 'faint' }));
  const skewed = [...buffer.tallies].flatMap(([about, { skewMs }]) => clockNotes(about, skewMs));
  const cut = [...sources]
    .filter(([, source]) => source.state === 'read' && source.isCut)
    .map(([node]) => node);
  const about = cut.length > 1 ? plural(cut.length, 'node') : cut[0];
  const all = [...failed, ...without, ...skewed];
  const more = all.length - NODES_NOTED;
  return [
    ...all.slice(0, more === 1 ? NODES_NOTED + 1 : NODES_NOTED),
    ...(more > 1 ? [{ about: `+${more}`, words: 'more nodes like these', tone: 'faint' as const }] : []),
    ...(about === undefined ? [] : [{ about, words: CUT, tone: 'degraded' as const }]),
  ];
};

export const emptyText = (logs: LogsState): string => {
  const { rows } = logs.held ?? logs.buffer;
  if (rows.length > 0 && logRows(logs).length === 0) {
    return `The level and the search hide all ${plural(rows.length, 'line')}.`;
  }
  const states = [...logs.sources.values()].map(({ state }) => state);
  if (logs.subject.text === '')
    return 'Type a text or a regular expression. Each node searches the logs of all its units and of its kernel.';
  if (logs.mode === 'search') {
    if (states.includes('opening')) return 'The nodes are searching …';
    if (!states.includes('read')) return 'No journal was searched in full.';
    const isWhole = !states.includes('failed') && logs.subject.without.length === 0;
    return isWhole ? 'No line matches.' : 'No line matches on the other nodes.';
  }
  if (states.includes('opening')) return 'Opening the journal …';
  if (states.includes('live')) return 'No lines yet.';
  const when = logs.mode === 'earlier' ? 'up to that time' : 'from the previous boot';
  return states.includes('read') ? `No log lines ${when}.` : 'No log lines.';
};
