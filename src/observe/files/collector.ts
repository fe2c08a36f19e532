/** Collects what the services of a node write to their log files, and the requests that they log to the journal. */

import { arrivalOf, DELAY_MAX_MS } from '../../logs/access/arrival.ts';
import type { RequestCount } from '../../logs/access/outcome.ts';
import { countLines, lastErrorMs, type Tally } from '../../logs/error-tally.ts';
import { fileEntries } from '../../logs/file-lines.ts';
import { createEchoFilter } from '../../logs/own-requests.ts';
import {
  addRequests,
  INTERVAL_MS,
  newRequestHistory,
  type RequestHistory,
  trafficOf,
} from '../../logs/request-history.ts';
import { pick } from '../../model/pick.ts';
import type { AccessLogSetting } from '../../model/server-configuration.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp, unitIn } from '../../model/unit.ts';
import { type CollectorRun, defineCollector } from '../systemd/collector.ts';
import { findByContent, isActive, type Seeker } from './adopt.ts';
import {
  holdsOnlyErrors,
  type LogQuality,
  logBlindSpots,
  qualitiesOf,
  qualityAfter,
  type RunningServer,
} from './coverage.ts';
import { type FoundLogs, type HintCache, type LogOwners, listFiles, logOwners } from './finder.ts';
import {
  type FileRange,
  familyOf,
  type LogFile,
  type Offsets,
  offsetsAfter,
  RANGE_BYTES,
  rangesToRead,
  readContents,
} from './follow.ts';
import { configuredFormats, knownServer, runsApplications } from './log-formats.ts';
import { namesOf } from './owner.ts';
import type { Range, RangeContent } from './read-ranges.ts';

/**
 * Logs without a request or an error for this long count as idle, ms. It is also the polling interval for a journal
 * without requests, for a node without log files, and for the configurations of servers.
 */
const IDLE_MS = 60_000;
const JOURNAL_PAST_S = 900;
/** The share of a log's delay that remains after each reading in which its lines came sooner. */
const DELAY_FADING = 0.9;
/** An application on one of these ports is a web server itself. */
const WEB_PORTS = [80, 443];
const APPLICATION = { remedy: 'switch on its access log', loggedBy: undefined };
const TOO_SLOW = { why: 'the node did not read them in time', remedy: 'plasmatop retries automatically' };

type State = HintCache & {
  offsets?: Offsets;
  /** By unit: until when its journal has been read, in seconds on the node's wall clock. */
  readonly journalTimes: Map<UnitName, number>;
  readonly histories: Map<UnitName, RequestHistory>;
  /** By log: the `familyOf` its files, or the name of a unit for its journal. */
  readonly qualities: Map<string, LogQuality>;
  /** Whether any log has had a request or an error within the last `IDLE_MS`. */
  needsFullSpeed?: boolean;
  /** When the logs were last read, monotonic ms. */
  readAtMs?: number;
  /** When files were last searched for missing requests, monotonic ms. */
  searchedAtMs?: number;
  /** The units that ran when `servers` was read, and that time in monotonic ms. */
  serversRead?: { readonly running: string; readonly atMs: number };
  /** Set while the node has no logs to read: its running units at that time, and the time in monotonic ms. */
  idle?: { readonly units: string; readonly atMs: number };
};

type UnitRange = Range &
  Pick<FileRange, 'age' | 'skipped'> & {
    readonly unit: UnitName;
    readonly file?: LogFile;
    readonly settings: readonly AccessLogSetting[];
  };
type Result = { readonly range: UnitRange; readonly content: RangeContent };

const logOf = ({ file, unit }: UnitRange): string => (file ? familyOf(file.path) : unit);

const runningServers = (
  { topology }: CollectorRun,
  { servers = new Map() }: State,
): readonly RunningServer[] =>
  [...servers].flatMap(([unit, { program, configuration }]): RunningServer | [] => {
    const service = serviceByUnit(topology, unit);
    const servesUsers =
      runsApplications(program) && service?.checks.some(({ port }) => WEB_PORTS.includes(port));
    const known = knownServer([program, namesOf(unit)[1] ?? '']) ?? (servesUsers ? APPLICATION : undefined);
    if (known === undefined) return [];
    const loggers = [...servers].flatMap(([other, server]) =>
      server.program === known.loggedBy ? other : [],
    );
    const title = service?.title ?? unit;
    return { unit, title, known, configuration, writers: [unit, ...loggers] };
  });

/** Whether the unit's requests are in a file. A file that syslog writes repeats the journal, so only one is read. */
const isCoveredByFiles = (
  unit: UnitName,
  files: readonly LogFile[],
  state: State,
  logsToJournal: boolean,
): boolean =>
  files.some((file) => {
    const hasRequests = (state.qualities.get(familyOf(file.path))?.understood ?? 0) > 0;
    return (
      file.unit === unit && (file.settings.length > 0 && !file.hasOtherLines ? !logsToJournal : hasRequests)
    );
  });

/** The settings with which a unit logs to the journal or to syslog, and their formats. */
const journalLogging = (unit: UnitName, { servers }: State) => {
  const configuration = servers?.get(unit)?.configuration;
  const settings =
    configuration?.accessLogs.filter(({ destination }) => destination.kind === 'journal') ?? [];
  const written = [...new Set(settings.flatMap(({ format }) => format ?? []))];
  const formats = configuration
    ? written.flatMap((format) => configuredFormats(configuration.syntax, format))
    : [];
  return { settings, formats };
};

/** The range of a unit's journal that is due. Undefined if it is read only now and then, or if files cover it. */
const journalRange = (unit: UnitName, { files, nowMs }: FoundLogs, state: State): UnitRange | undefined => {
  const { settings, formats } = journalLogging(unit, state);
  if (!/^\w[\w.@-]*$/u.test(unit) || isCoveredByFiles(unit, files, state, settings.length > 0)) {
    state.qualities.delete(unit);
    return undefined;
  }
  const [last, until] = [state.journalTimes.get(unit), nowMs / 1000];
  const hasRequests = (state.qualities.get(unit)?.understood ?? 0) > 0;
  if (!hasRequests && settings.length === 0 && until - (last ?? 0) < IDLE_MS / 1000) return undefined;
  const range = { unit, source: unit, from: last ?? until - JOURNAL_PAST_S, until, bytes: RANGE_BYTES };
  return {
    ...range,
    formats,
    settings,
    age: last ? 'new' : 'latest',
    isDated: true,
    hidesText: true,
    skipped: 0,
  };
};

/** The units that may log requests to the journal, as HAProxy does on Debian. */
const journalUnits = (
  { proxies }: LogOwners,
  servers: readonly RunningServer[],
  run: CollectorRun,
  state: State,
) => {
  const hasPort = (unit: UnitName): boolean => (serviceByUnit(run.topology, unit)?.checks.length ?? 0) > 0;
  const applications = [...(state.servers ?? [])].flatMap(([unit, { program }]) =>
    runsApplications(program) && hasPort(unit) ? unit : [],
  );
  return [...new Set([...proxies, ...servers.flatMap(({ writers }) => writers), ...applications])];
};

const noteQuality = ({ qualities }: State, { range, content }: Result): void => {
  const { unit, file, age, skipped } = range;
  const { requests, text, textCount, bytes } = content;
  const hasSkippedRequests = requests.length > 0 && (skipped > 0 || (!file && bytes > 0.99 * RANGE_BYTES));
  const isSampled = age === 'new' && (hasSkippedRequests || textCount > text.length);
  const isUndated =
    age === 'latest' && requests.length > 0 && requests.every(({ loggedMs }) => loggedMs === 0);
  const before = qualities.get(logOf(range));
  // An old sample may have another format. It shows only whether the log holds successes.
  if (age === 'past' && before)
    qualities.set(logOf(range), { ...before, hasSuccesses: before.hasSuccesses || content.hasSuccesses });
  else
    qualities.set(
      logOf(range),
      qualityAfter(before, age === 'past' ? { ...content, unknown: 0 } : content, {
        unit,
        isSampled,
        isUndated,
      }),
    );
};

/** The times of a reading, ms: on the node's wall clock and on ours, and of the reading before on ours. */
type ReadingTimes = { readonly nodeNowMs: number; readonly nowMs: number; readonly previousMs: number };

/** The requests of a range with their times on our clock, and how late its lines are. */
const datedRequests = ({ range, content }: Result, times: ReadingTimes) => {
  const { age, file, bytes, skipped, settings } = range;
  const arrival = arrivalOf({ ...times, ...content, age, writtenMs: file?.writtenMs });
  // The end of a file that grows too fast is a sample of all that was written, unless we have paused.
  const weight = times.nowMs - times.previousMs > 4 * INTERVAL_MS ? 1 : 1 + skipped / bytes;
  const requests = content.requests.map((request) => ({
    ...pick(request, 'path', 'outcome', 'othersServed', 'meanMs', 'histogram'),
    count: request.count * weight,
    atMs: arrival.atMsOf(request.loggedMs),
  }));
  const flushes = settings.map(({ flushMs = 0 }) => (flushMs <= DELAY_MAX_MS ? flushMs : 0));
  return { requests, delayMs: Math.max(arrival.delayMs, ...flushes) };
};

const addToHistory = (
  history: RequestHistory,
  requests: readonly (RequestCount & { readonly atMs: number })[],
) => {
  // Requests within the same few seconds belong to one interval, even if they are from different files.
  const intervals = Map.groupBy(requests, ({ atMs }) => Math.ceil(atMs / INTERVAL_MS));
  for (const [, counts] of [...intervals].toSorted(([a], [b]) => a - b))
    addRequests(history, Math.max(counts[0]?.atMs ?? 0, history.recent.at(-1)?.atMs ?? 0), counts);
};

/** Whether the log of this result may hold only errors, so that its requests say nothing about the share of failures. */
const mayHoldOnlyErrors = ({ qualities, servers }: State, { range, content }: Result): boolean => {
  const all = servers?.get(range.unit)?.configuration?.accessLogs ?? [];
  const quality = qualities.get(logOf(range));
  const isUnproven =
    !quality?.hasSuccesses && content.requests.every(({ mayOmitSuccesses }) => mayOmitSuccesses);
  return (
    isUnproven ||
    holdsOnlyErrors(range.settings, quality, { all, qualities: qualitiesOf(range.unit, qualities) })
  );
};

/** Adds the requests of a reading to the histories of their units. */
const countRequests = (state: State, results: readonly Result[], times: ReadingTimes): void => {
  const counted = results.filter(
    (result) => result.content.requests.length > 0 && !mayHoldOnlyErrors(state, result),
  );
  for (const [unit, unitResults] of Map.groupBy(counted, ({ range }) => range.unit)) {
    const dated = unitResults.map((result) => datedRequests(result, times));
    const known = state.histories.get(unit);
    // If our clock was set back, the history would stay in the future.
    const history = known && (known.recent.at(-1)?.atMs ?? 0) <= times.nowMs ? known : newRequestHistory();
    history.delayMs = Math.max(
      Math.floor(history.delayMs * DELAY_FADING),
      ...dated.map(({ delayMs }) => delayMs),
    );
    state.histories.set(unit, history);
    addToHistory(
      history,
      dated.flatMap(({ requests }) => requests),
    );
  }
};

/** Adds the lines that are not requests to the tally of their log. The first reading supplies the tally's `past`. */
const countText = (
  { fileTallies, snapshot }: CollectorRun,
  { files, nowMs }: FoundLogs,
  results: readonly Result[],
): void => {
  for (const file of files.toReversed()) {
    const [log, fileResults] = [familyOf(file.path), results.filter(({ range }) => range.file === file)];
    const lines = fileResults.map(({ content }) => fileEntries(file, content.text).map(({ line }) => line));
    const [head = [], tail = []] = lines;
    // Before its first line, a log was quiet since its last rotation, or else since the start of its unit.
    const upMs = (snapshot?.monotonicMs ?? 0) - (unitIn(snapshot, file.unit)?.activeEnterMs ?? 0);
    const fromMs = Math.min(file.path === log ? nowMs - upMs : file.writtenMs, head[0]?.atMs ?? nowMs);
    const unread = tail[0] ? [{ fromMs: head.at(-1)?.atMs ?? fromMs, toMs: tail[0].atMs }] : [];
    const tally: Tally = fileTallies.get(log) ?? { series: new Map(), ordinary: new Map() };
    const past = { fromMs: tally.past?.fromMs ?? fromMs, unread: [...(tally.past?.unread ?? []), ...unread] };
    fileTallies.set(log, { ...tally, past });
    countLines(tally, createEchoFilter()([...head, ...tail]));
  }
};

/**
 * Reads the new parts of the files, and then the journals of the units whose requests are in no file. Resolves with
 * undefined if the node does not answer.
 */
const readLogs = async (run: CollectorRun, state: State, found: FoundLogs, journals: readonly UnitName[]) => {
  const fileRanges = rangesToRead(found.files, state.offsets).map((range): UnitRange => {
    return { ...range, unit: range.file.unit, settings: range.file.settings };
  });
  const ofFiles = await readContents(run.shell, fileRanges);
  if (ofFiles === undefined) return undefined;
  for (const result of ofFiles) noteQuality(state, result);
  // The range at which the node ran out of time is skipped, so that it cannot block the others again.
  const tooSlow = fileRanges.find((range) => !ofFiles.some((result) => result.range === range));
  const tried = fileRanges.filter(({ file }) => file !== tooSlow?.file);
  state.offsets = offsetsAfter(found.files, tried, ofFiles, state.offsets);
  countText(run, found, ofFiles);
  // A file that is no longer written may have been replaced by another log, which must then be searched for.
  const current = found.files.filter(
    (file) => isActive(file, found.nowMs) || (file.settings.length > 0 && !file.hasOtherLines),
  );
  const logs = new Set([...journals, ...current.map(({ path }) => familyOf(path))]);
  for (const log of state.qualities.keys()) if (!logs.has(log)) state.qualities.delete(log);

  const journalRanges = journals.flatMap((unit) => journalRange(unit, found, state) ?? []);
  const ofJournals = (await readContents(run.shell, journalRanges)) ?? [];
  for (const result of ofJournals) {
    noteQuality(state, result);
    state.journalTimes.set(result.range.unit, found.nowMs / 1000);
  }
  const results = [...ofFiles, ...ofJournals];
  const unread = [...fileRanges, ...journalRanges].filter(
    (range) => !results.some((result) => result.range === range),
  );
  return { results, unread };
};

/**
 * The units of which no request has been found, although they may log some. Beside a web server whose requests are
 * counted, an application is left out, because a file with requests is then more likely a copy of the server's.
 */
const seekersAmong = (
  units: readonly UnitName[],
  servers: readonly RunningServer[],
  found: FoundLogs,
  state: State,
): readonly Seeker[] => {
  const hasRequests = (unit: UnitName): boolean =>
    qualitiesOf(unit, state.qualities).some(({ understood }) => understood > 0);
  const hasNamedLog = (unit: UnitName): boolean => found.named.some((log) => log.unit === unit && log.access);
  const silent = servers.filter(({ unit, writers }) => !writers.some(hasRequests) && !hasNamedLog(unit));
  const applications = servers.length === 0 ? units.filter((unit) => !hasRequests(unit)) : [];
  return [...silent.map(({ unit }) => unit), ...applications].map((unit) => {
    const { settings, formats } = journalLogging(unit, state);
    return { unit, formats, logsOverUdp: settings.some(({ destination }) => 'isUdp' in destination) };
  });
};

/** Lists and reads the logs. Resolves without `reading` if the node refuses, and with undefined if it does not answer. */
const listAndRead = async (run: CollectorRun, state: State, owners: LogOwners) => {
  const { shell, clock } = run;
  const found = await listFiles(shell, owners, state);
  if (!found?.nowMs) return found && { found, reading: undefined };
  const aheadMs = found.nowMs - clock.now();
  const servers = runningServers(run, state);
  const units = journalUnits(owners, servers, run, state);
  const reading = await readLogs(run, state, found, units);
  return reading && { found, reading: { ...reading, aheadMs, servers, units } };
};

/** Like `listAndRead`. Now and then it also searches for missing access logs, and reads those that it finds at once. */
const readAll = async (run: CollectorRun, state: State, owners: LogOwners) => {
  const first = await listAndRead(run, state, owners);
  const isDue = run.clock.monotonic() - (state.searchedAtMs ?? -Infinity) >= IDLE_MS;
  if (first?.reading === undefined || !isDue) return first;
  state.searchedAtMs = run.clock.monotonic();
  const { units, servers, results } = first.reading;
  const adopted = await findByContent(
    run.shell,
    first.found,
    seekersAmong(units, servers, first.found, state),
  );
  if (adopted.size === 0) return first;
  state.adopted = new Map([...(state.adopted ?? []), ...adopted]);
  const second = await listAndRead(run, state, owners);
  if (second?.reading === undefined) return first;
  return { ...second, reading: { ...second.reading, results: [...results, ...second.reading.results] } };
};

/** Lets `listFiles` read the servers again after a start or stop, and regularly, because a reload changes no state. */
const expireServers = ({ clock }: CollectorRun, state: State, running: string): void => {
  const isConfigured = [...(state.servers?.values() ?? [])].some(({ configuration }) => configuration);
  const isOld = isConfigured && clock.monotonic() - (state.serversRead?.atMs ?? 0) >= IDLE_MS;
  if (state.serversRead?.running === running && !isOld) return;
  Object.assign(state, { servers: undefined, serversRead: { running, atMs: clock.monotonic() } });
};

const isBusy = ({ fileTallies, clock }: CollectorRun, { histories }: State, { nowMs }: FoundLogs): boolean =>
  [...histories.values()].some(
    ({ recent, delayMs }) => clock.now() - (recent.at(-1)?.atMs ?? 0) < IDLE_MS + delayMs,
  ) || [...fileTallies.values()].some((tally) => nowMs - lastErrorMs(tally) < IDLE_MS);

export const logFilesCollector = defineCollector({
  name: 'traffic',
  sees: { subject: 'log files', hides: 'faults' },
  everyMs: INTERVAL_MS,
  // Real requests are the best evidence of health, and an error may be the first of many.
  maySlowDown: ({ needsFullSpeed }) => !needsFullSpeed,
  isDue: (_, before) => before === undefined,
  isRoutine: () => true,
  feeds: 'logErrors',
  keepsState: true,
  newState: (): State => ({ journalTimes: new Map(), histories: new Map(), qualities: new Map() }),
  read: async (run, state) => {
    const { shell, snapshot, topology, clock } = run;
    if (snapshot === undefined || topology.services.length === 0) return undefined;
    const owners = logOwners(topology, run.units);
    const running = owners.units.filter((unit) => isUp(unitIn(snapshot, unit))).join();
    const unitList = `${owners.units} ${owners.proxies} ${running}`;
    if (state.idle?.units === unitList && clock.monotonic() - state.idle.atMs < IDLE_MS) return [];

    expireServers(run, state, running);
    const all = await readAll(run, state, owners);
    if (all?.reading === undefined) return all && [];
    const { found, reading } = all;
    const { servers } = reading;
    const nowMs = clock.now();
    const previousMs = nowMs - (clock.monotonic() - (state.readAtMs ?? clock.monotonic()));
    countRequests(state, reading.results, { nodeNowMs: nowMs + reading.aheadMs, nowMs, previousMs });
    state.readAtMs = clock.monotonic();

    const blindSpots = [
      ...logBlindSpots({ found, servers, qualities: state.qualities }),
      ...reading.unread.map(({ unit }) => ({ unit, ...TOO_SLOW })),
    ];
    for (const { unit: _, ...blindSpot } of blindSpots) shell.cannotSee(blindSpot);
    state.needsFullSpeed = isBusy(run, state, found);
    const isIdle = found.files.length + state.histories.size + servers.length + blindSpots.length === 0;
    state.idle = isIdle ? { units: unitList, atMs: clock.monotonic() } : undefined;
    return [...state.histories].map(([unit, history]) => {
      const isIncomplete = blindSpots.some((blindSpot) => blindSpot.unit === unit);
      return { unit, ...trafficOf(history, nowMs), ...(isIncomplete && { isIncomplete }) };
    });
  },
});
