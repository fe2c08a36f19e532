/**
 * Reads which kinds of lines a node's whole journal has, and since when. The node sends only the first line of each
 * episode of a kind, so a long past is cheap, and a unit that logs much displaces no other.
 */

import { EPISODE_PAUSE_MS } from '../../analyse/log-history/kinds.ts';
import { type JournalRecord, parseRecord } from '../../logs/journal-record.ts';
import { templateOf } from '../../logs/line-kind.ts';
import { SUDO_SOURCE } from '../../logs/log-types.ts';
import { isFaultOfSshd, SSHD_SOURCE } from '../../logs/sshd-faults.ts';
import type { LineEpisode } from '../../model/measurement-schema.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { isSystemUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import type { CollectorRun } from '../collect/collector.ts';
import type { Lines } from '../collect/parts.ts';
import { isScriptArgument, SCRIPT_TIMEOUT_MS, scriptCommand } from '../collect/scripts.ts';
import { asOneLine, awkPrograms } from '../files/awk-programs.ts';
import { entryOf } from './journal-line.ts';

/** journalctl needs about half a second for this many entries. */
const MAX_ENTRIES = 20_000;
/** How far back the journal is read, ms. `short` applies after a reading that has failed, perhaps for lack of time. */
const PAST_MS = { long: 7 * 86_400_000, short: 3_600_000 };
/** A unit with this share of the entries is left out when the past of the others is read again. */
const TALKATIVE_SHARE = 0.1;
const MAX_UNITS = 100;
/** The longest name that systemd accepts. Any account may choose the name under which its lines are logged. */
const UNIT_CHARS = 255;
const LIMITS = { timeoutMs: SCRIPT_TIMEOUT_MS, maxBytes: 2 * 1024 ** 2 };

const FIELDS = [
  ...['MESSAGE', 'PRIORITY', 'SYSLOG_IDENTIFIER', '_PID', '_UID', '_TRANSPORT'],
  ...['_SYSTEMD_UNIT', '_SYSTEMD_USER_UNIT', 'UNIT', 'USER_UNIT', 'CONTAINER_NAME'],
];

/**
 * Takes a time in seconds since the epoch, and any number of units. Without units, it reads the whole journal. The filter
 * share/plasmatop-read-only knows this script by its hash.
 */
export const SUMMARY_SCRIPT = asOneLine(`
  since=$1; shift;
  for unit; do set -- "$@" "_SYSTEMD_UNIT=$unit"; shift; done;
  journalctl -q --reverse --output=json --lines=${MAX_ENTRIES} --output-fields=${FIELDS.join(',')}
    "--since=@$since" --until=now "$@" |
  LC_ALL=C awk -v pause=${EPISODE_PAUSE_MS / 1000} '${awkPrograms()['summarise-journal']}'`);

const EPISODE_LINE = /^(\d{1,9}) (\d{1,18}) (\{.*)$/u;
const LAST_LINE = /^read (\d{1,9}) (\d{1,18})$/u;
const SYSTEM_SERVICE = /^(?!user[@/]|user-runtime-dir@).*\.service$/u;
const SSHD_PROGRAMS: readonly unknown[] = ['sshd', 'sshd-session'];
const ANY_UNIT = { has: (): boolean => true };

/** Any account may log under sshd's name, but not as root. The uncut message is needed, because `[preauth]` is last. */
const reportsFaultOfSshd = ({ fields: { SYSLOG_IDENTIFIER, _UID, MESSAGE } }: JournalRecord): boolean =>
  SSHD_PROGRAMS.includes(SYSLOG_IDENTIFIER) &&
  _UID === '0' &&
  typeof MESSAGE === 'string' &&
  isFaultOfSshd(MESSAGE);

const parseEpisode = (text: string): LineEpisode | [] => {
  const [, count, lastUs, json = ''] = EPISODE_LINE.exec(text) ?? [];
  const record = parseRecord(json);
  const { line } = (record && entryOf(record, ANY_UNIT)) ?? {};
  if (line === undefined) return [];
  // cron logs each `crontab -l`, with which plasmatop reads the account's own jobs.
  if (record?.fields.SYSLOG_IDENTIFIER === 'crontab' && line.text.includes(') LIST (')) return [];
  const times = { count: Number(count), lastMs: Math.floor(Number(lastUs) / 1000) };
  if (record && reportsFaultOfSshd(record)) return { line: { ...line, unit: SSHD_SOURCE }, ...times };
  if (record?.fields.SYSLOG_IDENTIFIER !== 'sudo')
    return { line: { ...line, unit: sanitiseLine(line.unit, UNIT_CHARS) }, ...times };
  // Only the time of a call is kept, because its arguments may hold secrets, and its author has not been verified.
  return line.text.includes('COMMAND=') ? { line: { ...line, unit: SUDO_SOURCE, text: '' }, ...times } : [];
};

/**
 * The node counts a fault of sshd once for each unit that the journal has assigned it to. The history would take such
 * overlapping episodes for two readings of the same lines, so they are added up. `episodes` are oldest first.
 */
const withJoinedSshdFaults = (episodes: readonly LineEpisode[]): LineEpisode[] => {
  const joined: LineEpisode[] = [];
  for (const episode of episodes) {
    const { line, count, lastMs } = episode;
    const overlaps = (other: LineEpisode): boolean =>
      other.line.unit === SSHD_SOURCE &&
      other.lastMs >= line.atMs &&
      templateOf(other.line.text) === templateOf(line.text);
    const index = line.unit === SSHD_SOURCE ? joined.findIndex(overlaps) : -1;
    const earlier = joined[index];
    if (earlier === undefined) joined.push(episode);
    else
      joined[index] = { ...earlier, count: earlier.count + count, lastMs: Math.max(earlier.lastMs, lastMs) };
  }
  return joined;
};

/** Parses the output of `SUMMARY_SCRIPT`; undefined if it is incomplete. Times are on the node's wall clock, ms. */
export const parseSummary = (lines: Lines) => {
  const [, entries, oldestUs] = LAST_LINE.exec(lines.findLast(Boolean) ?? '') ?? [];
  if (entries === undefined) return undefined;
  return {
    episodes: withJoinedSshdFaults(
      lines.flatMap(parseEpisode).toSorted((one, other) => one.line.atMs - other.line.atMs),
    ),
    isFull: Number(entries) >= MAX_ENTRIES,
    oldestMs: Number(entries) === 0 ? undefined : Math.floor(Number(oldestUs) / 1000),
  };
};

const summarise = async ({ shell }: CollectorRun, sinceMs: number, units: readonly UnitName[] = []) => {
  const lines = await shell.lines(
    scriptCommand(SUMMARY_SCRIPT, [(sinceMs / 1000).toFixed(3), ...units]),
    LIMITS,
  );
  return lines && parseSummary(lines);
};

/** The units that have not filled the summary, beginning with the watched ones. */
const quietUnits = ({ units }: CollectorRun, episodes: readonly LineEpisode[]): readonly UnitName[] => {
  const byUnit = Map.groupBy(episodes, ({ line }) => line.unit);
  const entriesOf = (unit: UnitName): number =>
    (byUnit.get(unit) ?? []).reduce((sum, { count }) => sum + count, 0);
  return [...new Set([...units, ...byUnit.keys()])]
    .filter((unit) => unit.endsWith('.service') && isSystemUnit(unit) && isScriptArgument(unit))
    .filter((unit) => entriesOf(unit) < TALKATIVE_SHARE * MAX_ENTRIES)
    .slice(0, MAX_UNITS);
};

/**
 * Passes the kinds of lines since the last summary to the analysis, and at the first call those of the past week.
 * `nodeNowMs` is the node's wall clock. The lines of `streamedUnits` have been counted already. Resolves with
 * whether the journal could be read, and never rejects.
 */
export const readJournalSummary = async (
  run: CollectorRun,
  nodeNowMs: number,
  streamedUnits: readonly UnitName[],
  hasFailed: boolean,
): Promise<boolean> => {
  const { summarisedUntilMs } = run.analysis.logs;
  const earliestMs = nodeNowMs - (hasFailed ? PAST_MS.short : PAST_MS.long);
  // The node's clock may have been set back.
  const sinceMs = Math.min(nodeNowMs, Math.max(summarisedUntilMs ?? earliestMs, earliestMs) + 1);
  const summary = await summarise(run, sinceMs);
  if (summary === undefined || run.shell.signal.aborted) return false;
  const untilMs = Math.max(sinceMs - 1, ...summary.episodes.map(({ lastMs }) => lastMs));
  if (summarisedUntilMs !== undefined) {
    const episodes = summary.episodes.filter(({ line }) => !streamedUnits.includes(line.unit));
    run.analyse({ kind: 'journal-summary', untilMs, episodes });
    return true;
  }
  // An account without the right to read the system's journal still gets its own entries, which are no unit's past.
  const pastFromMs = summary.episodes.some(({ line }) => SYSTEM_SERVICE.test(line.unit))
    ? summary.oldestMs
    : undefined;
  run.analyse({ kind: 'journal-summary', untilMs, episodes: summary.episodes, pastFromMs });
  const units = summary.isFull ? quietUnits(run, summary.episodes) : [];
  const longer = units.length > 0 && (await summarise(run, sinceMs, units));
  if (longer)
    run.analyse({
      kind: 'journal-summary',
      untilMs,
      episodes: longer.episodes,
      pastFromMs: longer.oldestMs,
      units,
    });
  return true;
};
