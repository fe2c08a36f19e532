/**
 * Collects what the services of a node write to their log files, and the requests that they log to the journal. Each
 * run lists the files, reads their new bytes, and passes the requests and the other lines to the analysis. Logs that
 * cannot be read are reported as blind spots.
 */

import { lastErrorMs, watchedLogsOf } from '../../analyse/log-history/watched-logs.ts';
import { INTERVAL_MS } from '../../analyse/request-series.ts';
import { fileEntries, unrotatedPath } from '../../logs/file-lines.ts';
import { isHttp } from '../../model/checks/kinds.ts';
import { pick } from '../../model/collections.ts';
import { isContainer } from '../../model/containers.ts';
import type { AccessLogPart } from '../../model/measurement-schema.ts';
import type { AccessLogSetting } from '../../model/server-configuration.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp, unitIn } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import {
  holdsOnlyErrors,
  type LogQuality,
  logBlindSpots,
  qualitiesOf,
  qualityAfter,
  type RunningServer,
} from './coverage.ts';
import { findByContent, isRecentlyWritten, type UnitWithoutRequests } from './find-by-content.ts';
import { type FoundLogs, type LogFinderCache, type LogOwners, listLogFiles, logOwners } from './finder.ts';
import {
  type FileRange,
  type LogFile,
  type Offsets,
  offsetsAfter,
  RANGE_BYTES,
  rangesToRead,
  readContents,
} from './follow.ts';
import { journalLogging, knownServer, runsApplications } from './log-formats.ts';
import { fileNamesOfUnit } from './owner.ts';
import { requestLogsOf } from './past-requests.ts';
import type { Range, RangeContent } from './read-ranges.ts';
import { noteUnreadLines, type SearchedLogs, searchKnownLines } from './search-known-lines.ts';
import { strayFiles } from './stray-files.ts';

/**
 * Logs without a request or an error for this long count as idle, ms. It is also the polling interval for a journal
 * without requests, for a node without log files, and for the configurations of servers.
 */
const IDLE_MS = 60_000;
/** How far back the first reading of a unit's journal goes, in seconds. */
const JOURNAL_PAST_S = 900;
/** An application on one of these ports is a web server itself. */
const WEB_PORTS = [80, 443];
const CONTAINERS_PER_READING = 6;
/** A journal range of more bytes than this has probably reached its limit, and left out some lines. */
const FULL_RANGE_BYTES = 0.99 * RANGE_BYTES;

/** Stands in for the entry in the list of known servers, for an application that serves users directly. */
const GENERIC_SERVER = { remedy: 'switch on its access log', loggedBy: undefined };
const TOO_SLOW = { why: 'the node did not read them in time', remedy: 'plasmatop retries automatically' };

type State = LogFinderCache & {
  offsets?: Offsets;
  /** The offsets in the files that belong to no unit. */
  strayOffsets?: Offsets;
  /** By unit: until when its journal has been read, in seconds on the node's wall clock. */
  readonly journalTimes: Map<UnitName, number>;
  /** By unit: when its journal last had a request that counts, on the same clock. */
  readonly lastVisits: Map<UnitName, number>;
  /** By log: the `unrotatedPath` of its files, or the name of a unit for its journal. */
  readonly qualities: Map<string, LogQuality>;
  readonly searched: SearchedLogs;
  /** The last range of each log whose requests have been counted, by the same keys. */
  readonly counted: Map<string, UnitRange>;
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

/**
 * A part of a file or, without `file`, of a journal. Its `age` is `new` (written since the last reading), `latest` (the
 * end of the log at its first reading) or `past` (an older sample). `skipped` counts the unread bytes before it.
 */
type UnitRange = Range &
  Pick<FileRange, 'age' | 'skipped'> & {
    readonly unit: UnitName;
    readonly file?: LogFile;
    readonly settings: readonly AccessLogSetting[];
  };
type RangeResult = { readonly range: UnitRange; readonly content: RangeContent };

const logKeyOf = ({ file, unit }: UnitRange): string => (file ? unrotatedPath(file.path) : unit);

/** The units that should log requests: known web servers and balancers, and applications on a web port. */
const runningServers = (
  { topology }: CollectorRun,
  { servers = new Map() }: State,
): readonly RunningServer[] =>
  [...servers].flatMap(([unit, { program, configuration }]): RunningServer | [] => {
    const service = serviceByUnit(topology, unit);
    const servesUsers =
      runsApplications(program) && service?.checks.some(({ port }) => WEB_PORTS.includes(port));
    const [, templateName = ''] = fileNamesOfUnit(unit);
    const serverInfo = knownServer([program, templateName]) ?? (servesUsers ? GENERIC_SERVER : undefined);
    if (serverInfo === undefined) return [];
    const loggers = [...servers].flatMap(([loggerUnit, server]) =>
      server.program === serverInfo.loggedBy ? loggerUnit : [],
    );
    const title = service?.title ?? unit;
    return { unit, title, serverInfo, configuration, writers: [unit, ...loggers] };
  });

const isDedicatedAccessLog = ({ settings, hasOtherLines }: LogFile): boolean =>
  settings.length > 0 && !hasOtherLines;

/** Whether the unit's requests are in a file. A file that syslog writes repeats the journal, so only one is read. */
const isCoveredByFiles = (
  unit: UnitName,
  files: readonly LogFile[],
  state: State,
  logsToJournal: boolean,
): boolean =>
  files.some((file) => {
    const hasRequests = (state.qualities.get(unrotatedPath(file.path))?.understood ?? 0) > 0;
    // A server that is configured with both an access log and the journal may send different requests to each.
    return file.unit === unit && (isDedicatedAccessLog(file) ? !logsToJournal : hasRequests);
  });

/** The range of a unit's journal that is due. Undefined if it is read only now and then, or if files cover it. */
const journalRange = (unit: UnitName, { files, nowMs }: FoundLogs, state: State): UnitRange | undefined => {
  const { settings, formats } = journalLogging(state.servers?.get(unit)?.configuration);
  const isShellSafeName = /^(?:docker\/)?\w[\w.@-]*$/u.test(unit);
  if (!isShellSafeName || isCoveredByFiles(unit, files, state, settings.length > 0)) {
    state.qualities.delete(unit);
    return undefined;
  }
  const lastReadSeconds = state.journalTimes.get(unit);
  const until = nowMs / 1000;
  // Each reading of a container costs a process, so the requests of health checks do not keep it at full speed.
  // The quality of a log is forgotten while its unit is down, but the requests after a restart must be counted at once.
  const hasRequests = isContainer(unit)
    ? until - (state.lastVisits.get(unit) ?? 0) < IDLE_MS / 1000
    : state.lastVisits.has(unit) || (state.qualities.get(unit)?.understood ?? 0) > 0;
  if (!hasRequests && settings.length === 0 && until - (lastReadSeconds ?? 0) < IDLE_MS / 1000)
    return undefined;
  const range = {
    unit,
    source: unit,
    from: lastReadSeconds ?? until - JOURNAL_PAST_S,
    until,
    bytes: RANGE_BYTES,
  };
  return {
    ...range,
    formats,
    settings,
    age: lastReadSeconds ? 'new' : 'latest',
    isDated: true,
    hidesText: true,
    skipped: 0,
  };
};

/** Limits the ranges of containers to those that have waited longest, which bounds the cost for the node. */
const withFewContainers = (ranges: readonly UnitRange[]): readonly UnitRange[] => {
  const { containers = [], others = [] } = Object.groupBy(ranges, ({ unit }) =>
    isContainer(unit) ? 'containers' : 'others',
  );
  return [...others, ...containers.toSorted((a, b) => a.from - b.from).slice(0, CONTAINERS_PER_READING)];
};

/** The running containers that publish a port for HTTP. */
const webContainers = ({ units, topology, snapshot }: CollectorRun): readonly UnitName[] =>
  units.filter(
    (unit) =>
      isContainer(unit) && isUp(unitIn(snapshot, unit)) && serviceByUnit(topology, unit)?.checks.some(isHttp),
  );

/** The units that may log requests to the journal, as HAProxy does on Debian. */
const journalUnits = (
  { proxies }: LogOwners,
  servers: readonly RunningServer[],
  run: CollectorRun,
  state: State,
) => {
  const hasChecks = (unit: UnitName): boolean => (serviceByUnit(run.topology, unit)?.checks.length ?? 0) > 0;
  const applications = [...(state.servers ?? [])].flatMap(([unit, { program }]) =>
    runsApplications(program) && hasChecks(unit) ? unit : [],
  );
  return [...new Set([...proxies, ...servers.flatMap(({ writers }) => writers), ...applications])];
};

/** Records how much of a range was understood, from which coverage.ts derives the blind spots of its log. */
const updateQuality = ({ qualities, searched }: State, { range, content }: RangeResult): void => {
  const { unit, file, age, skipped } = range;
  const { requests, text, textCount, bytes } = content;
  const hasSkippedRequests = requests.length > 0 && (skipped > 0 || (!file && bytes > FULL_RANGE_BYTES));
  const isSampled = age === 'new' && (hasSkippedRequests || textCount > text.length);
  if (file && age === 'new' && (skipped > 0 || textCount > text.length)) noteUnreadLines(searched, file);
  const isUndated =
    age === 'latest' && requests.length > 0 && requests.every(({ loggedMs }) => loggedMs === 0);
  const key = logKeyOf(range);
  const previous = qualities.get(key);
  // An old sample may have another format. It shows only whether the log holds successes.
  if (age === 'past' && previous) {
    qualities.set(key, { ...previous, hasSuccesses: previous.hasSuccesses || content.hasSuccesses });
    return;
  }
  const relevantContent = age === 'past' ? { ...content, unknown: 0 } : content;
  qualities.set(key, qualityAfter(previous, relevantContent, { unit, isSampled, isUndated }));
};

/**
 * Whether the log of this result may hold only errors, so that its requests say nothing about the share of failures.
 */
const mayHoldOnlyErrors = ({ qualities, servers }: State, { range, content }: RangeResult): boolean => {
  const serverSettings = servers?.get(range.unit)?.configuration?.accessLogs ?? [];
  const quality = qualities.get(logKeyOf(range));
  const formatMayOmitSuccesses =
    !quality?.hasSuccesses && content.requests.every(({ mayOmitSuccesses }) => mayOmitSuccesses);
  return (
    formatMayOmitSuccesses ||
    holdsOnlyErrors(range.settings, quality, {
      settings: serverSettings,
      qualities: qualitiesOf(range.unit, qualities),
    })
  );
};

const accessLogParts = (results: readonly RangeResult[]): readonly AccessLogPart[] =>
  results.map(({ range, content }) => ({
    ...pick(range, 'unit', 'age', 'bytes', 'skipped'),
    requests: content.requests.map(({ mayOmitSuccesses: _, ...request }) => request),
    lastLineMs: content.lastLineMs,
    writtenMs: range.file?.writtenMs,
    flushDelaysMs: range.settings.flatMap(({ flushMs }) => flushMs ?? []),
  }));

/** Passes on the lines that are not requests, with the time that they cover. */
const reportTextLines = (
  { analyse, snapshot }: CollectorRun,
  { files, nowMs }: Pick<FoundLogs, 'files' | 'nowMs'>,
  results: readonly { readonly range: Pick<UnitRange, 'file'>; readonly content: RangeContent }[],
): void => {
  for (const file of files.toReversed()) {
    const log = unrotatedPath(file.path);
    const fileResults = results.filter(({ range }) => range.file === file);
    const lines = fileResults.map(({ content }) => fileEntries(file, content.text).map(({ line }) => line));
    // A first reading may have two ranges, the beginning and the end of the file. Later readings have only `head`.
    const [head = [], tail = []] = lines;
    // Before its first line, a log was quiet since its last rotation, or else since the start of its unit.
    const upMs = (snapshot?.monotonicMs ?? 0) - (unitIn(snapshot, file.unit)?.activeEnterMs ?? 0);
    const fromMs = Math.min(file.path === log ? nowMs - upMs : file.writtenMs, head[0]?.atMs ?? nowMs);
    const unread = tail[0] ? [{ fromMs: head.at(-1)?.atMs ?? fromMs, toMs: tail[0].atMs }] : [];
    analyse({ kind: 'file-lines', log, lines: [...head, ...tail], coverage: { fromMs, unread } });
  }
};

/** Drops the qualities of logs that are no longer written, so that a log that has replaced them is searched for. */
const forgetInactiveLogs = (
  { qualities }: State,
  { files, nowMs }: FoundLogs,
  journals: readonly UnitName[],
): void => {
  const activeFiles = files.filter((file) => isRecentlyWritten(file, nowMs) || isDedicatedAccessLog(file));
  const activeLogs = new Set([...journals, ...activeFiles.map(({ path }) => unrotatedPath(path))]);
  for (const log of qualities.keys()) if (!activeLogs.has(log)) qualities.delete(log);
};

/**
 * Reads the new parts of the files, and then the journals of the units whose requests are in no file. Resolves with
 * undefined if the node does not answer.
 */
const readLogs = async (
  run: CollectorRun,
  state: State,
  foundLogs: FoundLogs,
  journals: readonly UnitName[],
) => {
  const fileRanges = rangesToRead(foundLogs.files, state.offsets).map((range): UnitRange => {
    return { ...range, unit: range.file.unit, settings: range.file.settings };
  });
  const [fileResults] = await Promise.all([
    readContents(run.shell, fileRanges),
    searchKnownLines(run, foundLogs, state.searched),
  ]);
  if (fileResults === undefined) return undefined;
  for (const result of fileResults) updateQuality(state, result);
  // The range at which the node ran out of time is skipped, so that it cannot block the others again.
  const timedOutRange = fileRanges.find((range) => !fileResults.some((result) => result.range === range));
  const rangesOfOtherFiles = fileRanges.filter(({ file }) => file !== timedOutRange?.file);
  state.offsets = offsetsAfter(foundLogs.files, rangesOfOtherFiles, fileResults, state.offsets);
  reportTextLines(run, foundLogs, fileResults);
  forgetInactiveLogs(state, foundLogs, journals);

  const journalRanges = withFewContainers(
    journals.flatMap((unit) => journalRange(unit, foundLogs, state) ?? []),
  );
  const journalResults = (await readContents(run.shell, journalRanges)) ?? [];
  for (const result of journalResults) {
    updateQuality(state, result);
    state.journalTimes.set(result.range.unit, foundLogs.nowMs / 1000);
    if (result.content.requests.length > 0) state.lastVisits.set(result.range.unit, foundLogs.nowMs / 1000);
  }
  const results = [...fileResults, ...journalResults];
  const unread = [...fileRanges, ...journalRanges].filter(
    (range) => !results.some((result) => result.range === range),
  );
  return { results, unread };
};

/**
 * The units of which no request has been found, although they may log some. Beside a web server whose requests are
 * counted, an application is left out, because a file with requests is then more likely a copy of the server's.
 */
const unitsWithoutRequests = (
  units: readonly UnitName[],
  servers: readonly RunningServer[],
  foundLogs: FoundLogs,
  state: State,
): readonly UnitWithoutRequests[] => {
  const hasRequests = (unit: UnitName): boolean =>
    qualitiesOf(unit, state.qualities).some(({ understood }) => understood > 0);
  const hasNamedLog = (unit: UnitName): boolean =>
    foundLogs.expectedLogs.some((log) => log.unit === unit && log.access);
  const serversWithoutLog = servers.filter(
    ({ unit, writers }) => !writers.some(hasRequests) && !hasNamedLog(unit),
  );
  const applications = servers.length === 0 ? units.filter((unit) => !hasRequests(unit)) : [];
  return [...serversWithoutLog.map(({ unit }) => unit), ...applications].map((unit) => {
    const { settings, formats } = journalLogging(state.servers?.get(unit)?.configuration);
    return { unit, formats, logsOverUdp: settings.some(({ destination }) => 'isUdp' in destination) };
  });
};

/**
 * Lists and reads the logs. Resolves without `reading` if the node refuses, and with undefined if it does not answer.
 */
const listAndRead = async (run: CollectorRun, state: State, owners: LogOwners) => {
  const { shell, clock } = run;
  const foundLogs = await listLogFiles(shell, owners, state);
  // The node's time is 0 if it has refused the listing.
  if (!foundLogs?.nowMs) return foundLogs && { foundLogs, reading: undefined };
  const nodeClockAheadMs = foundLogs.nowMs - clock.now();
  const servers = runningServers(run, state);
  const units = journalUnits(owners, servers, run, state);
  const reading = await readLogs(run, state, foundLogs, [...units, ...webContainers(run)]);
  return reading && { foundLogs, reading: { ...reading, nodeClockAheadMs, servers, units } };
};

/** Like `listAndRead`. Now and then it also searches for missing access logs, and reads those that it finds at once. */
const readAndSearch = async (run: CollectorRun, state: State, owners: LogOwners) => {
  const firstPass = await listAndRead(run, state, owners);
  const isDue = run.clock.monotonic() - (state.searchedAtMs ?? -Infinity) >= IDLE_MS;
  if (firstPass?.reading === undefined || !isDue) return firstPass;
  state.searchedAtMs = run.clock.monotonic();
  const { units, servers, results } = firstPass.reading;
  const discoveredPaths = await findByContent(
    run.shell,
    firstPass.foundLogs,
    unitsWithoutRequests(units, servers, firstPass.foundLogs, state),
  );
  if (discoveredPaths.size === 0) return firstPass;
  state.pathsByContent = new Map([...(state.pathsByContent ?? []), ...discoveredPaths]);
  const secondPass = await listAndRead(run, state, owners);
  if (secondPass?.reading === undefined) return firstPass;
  return {
    ...secondPass,
    reading: { ...secondPass.reading, results: [...results, ...secondPass.reading.results] },
  };
};

/** Reads the new lines of the active files that belong to no unit, and resolves with those files. */
const readStrayFiles = async (run: CollectorRun, state: State, foundLogs: FoundLogs) => {
  const files = strayFiles(foundLogs);
  const ranges = rangesToRead(files, state.strayOffsets);
  const results = await readContents(run.shell, ranges);
  if (results === undefined) return files;
  state.strayOffsets = offsetsAfter(files, ranges, results, state.strayOffsets);
  reportTextLines(run, { files, nowMs: foundLogs.nowMs }, results);
  return files;
};

/**
 * Lets `listLogFiles` read the servers again after a start or stop, and regularly, because a reload changes no state.
 */
const expireServers = ({ clock }: CollectorRun, state: State, runningUnits: string): void => {
  const hasConfiguration = [...(state.servers?.values() ?? [])].some(({ configuration }) => configuration);
  const isOld = hasConfiguration && clock.monotonic() - (state.serversRead?.atMs ?? 0) >= IDLE_MS;
  if (state.serversRead?.running === runningUnits && !isOld) return;
  state.servers = undefined;
  state.serversRead = { running: runningUnits, atMs: clock.monotonic() };
};

/** Whether any log of a unit has had a request or an error within the last `IDLE_MS`. */
const isBusy = ({ analysis, clock }: CollectorRun, { files, nowMs }: FoundLogs): boolean =>
  [...analysis.requests.values()].some(
    ({ recent, delayMs }) => clock.now() - (recent.at(-1)?.atMs ?? 0) < IDLE_MS + delayMs,
  ) ||
  watchedLogsOf(analysis.logs).some(
    (log) => nowMs - lastErrorMs(log) < IDLE_MS && files.some(({ path }) => unrotatedPath(path) === log.name),
  );

export const logFilesCollector = defineCollector({
  name: 'traffic',
  blindSpot: { subject: 'log files', hides: 'faults' },
  everyMs: INTERVAL_MS,
  // Real requests are the best evidence of health, and an error may be the first of many.
  maySlowDown: ({ needsFullSpeed }) => !needsFullSpeed,
  isDue: (_, previous) => previous === undefined,
  dueAt: ['outcome', 'request-logs'],
  isRoutine: () => true,
  suppliesCollector: 'logErrors',
  limits: { isShared: true },
  keepsState: true,
  newState: (): State => ({
    journalTimes: new Map(),
    lastVisits: new Map(),
    qualities: new Map(),
    searched: new Map(),
    counted: new Map(),
  }),
  read: async (run, state) => {
    const { shell, snapshot, topology, clock, analysis, analyse } = run;
    if (snapshot === undefined || topology.services.length === 0) return undefined;
    const owners = logOwners(topology, run.units);
    const runningUnits = owners.units.filter((unit) => isUp(unitIn(snapshot, unit))).join();
    const containers = webContainers(run);
    const unitList = `${owners.units} ${owners.proxies} ${runningUnits} ${containers}`;
    if (state.idle?.units === unitList && clock.monotonic() - state.idle.atMs < IDLE_MS)
      return analysis.results.traffic;

    expireServers(run, state, runningUnits);
    const logs = await readAndSearch(run, state, owners);
    if (logs === undefined) return undefined;
    if (logs.reading === undefined) return analyse({ kind: 'no-access-logs' }).traffic;
    const { foundLogs, reading } = logs;
    const { servers } = reading;
    const nowMs = clock.now();
    const previousMs = nowMs - (clock.monotonic() - (state.readAtMs ?? clock.monotonic()));
    state.readAtMs = clock.monotonic();

    const blindSpots = [
      ...logBlindSpots({ foundLogs, servers, qualities: state.qualities }),
      ...reading.unread.map(({ unit }) => ({ unit, ...TOO_SLOW })),
    ];
    for (const { unit: _, ...blindSpot } of blindSpots) shell.reportBlindSpot(blindSpot);
    // These logs show how many of their requests fail.
    const counted = reading.results.filter(
      (one) => one.content.requests.length > 0 && !mayHoldOnlyErrors(state, one),
    );
    for (const { range } of counted) state.counted.set(logKeyOf(range), range);
    run.onRequestLogs?.(requestLogsOf(state.counted.values(), foundLogs), reading.nodeClockAheadMs);
    const { traffic } = analyse({
      kind: 'requests',
      atMs: nowMs,
      nodeNowMs: nowMs + reading.nodeClockAheadMs,
      previousMs,
      parts: accessLogParts(counted),
      incompleteUnits: blindSpots.flatMap(({ unit }) => unit ?? []),
    });
    const strays = await readStrayFiles(run, state, foundLogs);
    state.needsFullSpeed = isBusy(run, foundLogs);
    const isIdle =
      analysis.requests.size === 0 &&
      [foundLogs.files, strays, servers, containers, blindSpots].every(({ length }) => length === 0);
    state.idle = isIdle ? { units: unitList, atMs: clock.monotonic() } : undefined;
    return traffic;
  },
});
