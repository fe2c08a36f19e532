/**
 * Compares the logs that should be visible on a node with those that are read. Each log that is named, and the requests
 * of each web server, are either observed or a blind spot with a reason and a remedy. Pure.
 */

import { hasStatus } from '../../logs/access/layout.ts';
import { parseFormat } from '../../logs/access/notations.ts';
import type { OutcomeRule } from '../../logs/access/outcome.ts';
import { unrotatedPath } from '../../logs/file-lines.ts';
import type { AccessLogSetting } from '../../model/server-configuration.ts';
import { formatAge } from '../../model/text/durations.ts';
import type { UnitName } from '../../model/topology.ts';
import type { BlindSpotReason } from '../collect/blind-spots.ts';
import type { ServerConfiguration } from '../servers/types.ts';
import { type FoundLogs, isNamedBy } from './finder.ts';
import type { LogFile } from './follow.ts';
import { FOREIGN_LINK, isSafePath } from './listing.ts';
import type { KnownServer } from './log-formats.ts';
import type { RangeContent } from './read-ranges.ts';

/** What the latest readings have shown about one log, which is a family of files or the journal of a unit. */
export type LogQuality = {
  readonly unit: UnitName;
  /** The numbers of request lines that were and were not understood. Older readings count less. */
  readonly understood: number;
  readonly unknown: number;
  /** The rule of the log format by which the outcome of some requests is unknown. */
  readonly unknownBy?: OutcomeRule | undefined;
  /** A successful request has been logged at some time. */
  readonly hasSuccesses: boolean;
  /** At the last reading, only a sample of the log was read. */
  readonly isSampled: boolean;
  /** The last reading was the first, and its lines had no time. Later lines are dated by their arrival. */
  readonly isUndated: boolean;
};

/** The weight of the earlier lines is halved after this many new ones. */
const HALF_LIFE_LINES = 20;
/** Any log has a few malformed lines. From this share and number on, they may hide an outage. */
const MANY_UNKNOWN = { share: 0.1, lines: 3 };
/** A server that holds its lines for longer than this may hide an outage, ms. */
const LONG_BUFFER_MS = 60_000;

export const qualitiesOf = (
  unit: UnitName,
  qualities: ReadonlyMap<string, LogQuality>,
): readonly LogQuality[] => [...qualities.values()].filter((quality) => quality.unit === unit);

/** Adds a reading to the quality of its log. */
export const qualityAfter = (
  previous: LogQuality | undefined,
  content: RangeContent,
  reading: Pick<LogQuality, 'unit' | 'isSampled' | 'isUndated'>,
): LogQuality => {
  const weight = 0.5 ** ((content.understood + content.unknown) / HALF_LIFE_LINES);
  return {
    ...reading,
    understood: (previous?.understood ?? 0) * weight + content.understood,
    unknown: (previous?.unknown ?? 0) * weight + content.unknown,
    unknownBy: content.unknown > 0 ? content.unknownBy : previous?.unknownBy,
    hasSuccesses: previous?.hasSuccesses === true || content.hasSuccesses,
  };
};

/**
 * Whether a log with these `settings` leaves out the successful requests, so that the share of failures cannot be told.
 * `server` has the settings and qualities of all logs of the same server. Conditions may also divide the
 * requests among several logs, which together have them all.
 */
export const holdsOnlyErrors = (
  settings: readonly AccessLogSetting[],
  quality: LogQuality | undefined,
  server: { readonly settings: readonly AccessLogSetting[]; readonly qualities: readonly LogQuality[] },
): boolean => {
  const areSuccessesInOtherLog = ({ site }: AccessLogSetting): boolean =>
    server.settings.every((other) => other.site !== site || other.isConditional) &&
    server.qualities.some(({ hasSuccesses }) => hasSuccesses);
  const omitsSuccesses = (setting: AccessLogSetting) =>
    setting.hasOnlyErrors ||
    (setting.isConditional && !quality?.hasSuccesses && !areSuccessesInOtherLog(setting));
  return settings.length > 0 && settings.every(omitsSuccesses);
};

/** A web server or load balancer that runs on the node. */
export type RunningServer = {
  readonly unit: UnitName;
  readonly title: string;
  readonly serverInfo: Pick<KnownServer, 'remedy'>;
  readonly configuration: ServerConfiguration | undefined;
  /** The units that may write its access log: itself, and a separate logger. */
  readonly writers: readonly UnitName[];
};

export type Coverage = {
  readonly foundLogs: FoundLogs;
  readonly servers: readonly RunningServer[];
  /** Keyed by the `unrotatedPath` of a file, or by the name of a unit for its journal. */
  readonly qualities: ReadonlyMap<string, LogQuality>;
};

/** A blind spot. With `unit`, it hides some requests of that unit. */
export type LogBlindSpot = BlindSpotReason & { readonly unit?: UnitName | undefined };

const USE_KNOWN_FORMAT = 'log in the combined format, or as JSON with the fields status and uri';

/** Names the first of several logs. Without a count, the header can merge the subjects of several nodes. */
const subjectOf = (paths: readonly string[]): string => {
  const [first = '', second] = [...new Set(paths.map(unrotatedPath))].toSorted();
  return `${first.replace('/var/log/', '')}${second === undefined ? '' : ' and other logs'}`;
};

/** The files that the ssh account may not read, with one blind spot for each group that it would have to join. */
const unreadableFiles = ({ files }: FoundLogs): readonly LogBlindSpot[] =>
  [
    ...Map.groupBy(
      files.filter(({ isReadable }) => !isReadable),
      ({ readerGroup }) => readerGroup,
    ),
  ].map(([group, groupFiles]) => ({
    unit: groupFiles.find(({ isAccessLog }) => isAccessLog)?.unit,
    subject: subjectOf(groupFiles.map(({ path }) => path)),
    why: group ? `only the group ${group} may read it` : 'only its owner may read it',
    remedy: group
      ? `add the ssh account to the group ${group}`
      : 'let the ssh account read it; see docs/rights.md',
  }));

const whyMissing = (path: string, errors: FoundLogs['errors']): Omit<BlindSpotReason, 'subject'> => {
  if (!isSafePath(path.replaceAll('*', 'x')))
    return { why: 'its name has unusual characters', remedy: 'rename it' };
  const [, error = ''] = [...errors].find(([start]) => path.startsWith(start)) ?? [];
  if (/denied/iu.test(error))
    return {
      why: 'the account may not open its folder',
      remedy: 'let the ssh account read it; see docs/rights.md',
    };
  if (/symbolic links/iu.test(error)) return { why: 'its links form a loop', remedy: 'correct the link' };
  if (error === FOREIGN_LINK) return { why: error, remedy: 'name the file to which it leads instead' };
  const remedy = 'check the path; if the configuration has changed, reload the service';
  return { why: error === '' ? 'no such file was written lately' : error.toLowerCase(), remedy };
};

/** A folder that the account may not open is listed like an unreadable file. */
const isInClosedFolder = (path: string, { files }: FoundLogs): boolean =>
  files.some((folder) => path.startsWith(`${folder.path}/`));

/** The named logs that were not found. A server may create its error log only with the first error. */
const missingFiles = (foundLogs: FoundLogs): readonly LogBlindSpot[] =>
  foundLogs.expectedLogs
    .filter(({ by, access }) => by === 'topology' || access)
    .filter(
      ({ path }) =>
        !foundLogs.files.some((file) => isNamedBy(path, file.path)) && !isInClosedFolder(path, foundLogs),
    )
    .map(({ path, unit }) => ({ unit, subject: path, ...whyMissing(path, foundLogs.errors) }));

/** What the listing itself has skipped. */
const skippedFiles = ({
  unsafePaths,
  unownedAccessLog,
  isTruncated,
  errors,
}: FoundLogs): readonly LogBlindSpot[] => {
  const loopingLink = [...errors].find(([, error]) => /symbolic links/iu.test(error))?.[0];
  const blindSpots: LogBlindSpot[] = [];
  const add = (subject: string | undefined, why: string, remedy: string): void => {
    if (subject) blindSpots.push({ subject, why, remedy });
  };
  if (unsafePaths.length > 0) add(subjectOf(unsafePaths), 'its name has unusual characters', 'rename it');
  add(loopingLink, 'its links form a loop', 'correct the link');
  add(unownedAccessLog, 'it belongs to no known service', 'name it under logs: in the topology');
  if (isTruncated)
    add(
      'some log files',
      'only the most recently written ones are read',
      'name those that matter under logs: in the topology',
    );
  return blindSpots;
};

const whyNotUnderstood = (quality: LogQuality): Omit<BlindSpotReason, 'subject'> | undefined => {
  const { understood, unknown, unknownBy, isUndated } = quality;
  const hasManyUnknown =
    unknown >= MANY_UNKNOWN.share * (understood + unknown) && unknown >= MANY_UNKNOWN.lines;
  if (hasManyUnknown && unknownBy?.why) return { why: unknownBy.why, remedy: unknownBy.remedy ?? '' };
  if (hasManyUnknown) return { why: 'their format is not known', remedy: USE_KNOWN_FORMAT };
  if (isUndated)
    return {
      why: 'they have no time in a known format',
      remedy: 'open the console, which counts new lines as they arrive',
    };
  return undefined;
};

/** The blind spots of logs that are read, but are not understood or only sampled. */
const partlyReadLogs = ({ qualities }: Coverage): readonly LogBlindSpot[] =>
  [...qualities].flatMap(([source, quality]): LogBlindSpot | [] => {
    const place = source.startsWith('/') ? source : `the journal of ${source}`;
    const why = whyNotUnderstood(quality);
    if (why) return { unit: quality.unit, subject: `the requests in ${place}`, ...why };
    const sample = {
      why: 'only a sample of a busy log is read',
      remedy: 'none is needed; a rare failure may be missed',
    };
    return quality.isSampled ? { subject: `some lines in ${place}`, ...sample } : [];
  });

/** Why the requests to which a setting applies are not counted, as far as the setting itself shows that. */
const whyNotCounted = (
  setting: AccessLogSetting,
  server: RunningServer,
  file: LogFile | undefined,
  nowMs: number,
) => {
  const { destination, format, flushMs = 0 } = setting;
  const { remedy } = server.serverInfo;
  if (destination.kind === 'off') return { why: 'they are not logged', remedy };
  if (destination.kind === 'elsewhere')
    return { why: `they are logged to ${destination.description}`, remedy };
  const syntax = server.configuration?.syntax;
  if (format && syntax && !hasStatus(parseFormat(syntax, format)))
    return { why: 'their log format has no status', remedy: 'add the status to the log format' };
  const ageMs = nowMs - (file?.writtenMs ?? nowMs);
  if (Math.min(flushMs, ageMs) <= LONG_BUFFER_MS) return undefined;
  const time = flushMs === Infinity ? 'until it is full' : `for ${formatAge(flushMs)}`;
  return {
    why: `their lines stay in a buffer ${time}`,
    remedy: 'set flush=5s in nginx, or BufferedLogs Off in Apache',
  };
};

/** The settings for logs of HTTP requests. A TCP listener of a load balancer logs only sessions. */
const requestLogsOf = ({ accessLogs, listeners = [] }: ServerConfiguration): readonly AccessLogSetting[] =>
  accessLogs.filter(({ site }) => !listeners.some(({ name, mode }) => name === site && mode === 'tcp'));

/** The blind spots of a server's sites for which no configured access log is usable. */
const siteBlindSpots = (
  server: RunningServer,
  { foundLogs, qualities }: Coverage,
): readonly LogBlindSpot[] => {
  const { unit, title, configuration } = server;
  const settings = configuration ? requestLogsOf(configuration) : [];
  const problems = settings.flatMap((setting) => {
    const { destination, site } = setting;
    const file = foundLogs.files.find(
      ({ path }) => destination.kind === 'file' && isNamedBy(destination.path, path),
    );
    const hasOnlyErrors = holdsOnlyErrors([setting], qualities.get(file ? unrotatedPath(file.path) : unit), {
      settings,
      qualities: qualitiesOf(unit, qualities),
    });
    const onlyErrors = {
      why: 'the log shows no successful request, so the share of failures is unknown',
      remedy: 'log all requests',
    };
    const why =
      whyNotCounted(setting, server, file, foundLogs.nowMs) ?? (hasOnlyErrors ? onlyErrors : undefined);
    return why ? { site, ...why } : [];
  });
  // A second log, such as a copy on another host, hides nothing if the same site also has a good one.
  const countFor = (
    items: readonly { readonly site?: string | undefined }[],
    site: string | undefined,
  ): number => items.filter((item) => item.site === site).length;
  return problems
    .filter(({ site }) => countFor(problems, site) === countFor(settings, site))
    .map(({ site, ...why }) => ({
      unit,
      subject: `the requests of ${title}${site ? ` for ${site}` : ''}`,
      ...why,
    }));
};

/** A server's requests count as observed if some were read, or if its configuration names a log that can be read. */
const isAccountedFor = (
  { writers, configuration }: RunningServer,
  { foundLogs, qualities }: Coverage,
): boolean => {
  const hasRequestLines = [...qualities.values()].some(
    ({ unit, understood, unknown }) => writers.includes(unit) && understood + unknown > 0,
  );
  const hasAccessLog = foundLogs.files.some(
    ({ unit, settings }) => writers.includes(unit) && settings.length > 0,
  );
  const hasLogInClosedFolder = foundLogs.expectedLogs.some(
    ({ unit, path, access }) => access && writers.includes(unit) && isInClosedFolder(path, foundLogs),
  );
  if (hasRequestLines || hasAccessLog || hasLogInClosedFolder) return true;
  if (configuration === undefined) return false;
  // A syslog server on UDP may be missing, but the journal gets whatever is sent to it.
  const logsToJournal = configuration.accessLogs.some(
    ({ destination }) => destination.kind === 'journal' && !destination.isUdp,
  );
  // A load balancer may have only TCP listeners.
  const servesNoHttp = requestLogsOf(configuration).length === 0 && configuration.problems.length === 0;
  return logsToJournal || servesNoHttp;
};

/** The blind spots of one server. A missing access log is reported only if no other blind spot explains it. */
const serverBlindSpots = (server: RunningServer, coverage: Coverage, logSpots: readonly LogBlindSpot[]) => {
  const { unit, title, serverInfo, configuration } = server;
  const files = (configuration?.problems ?? []).map(({ path, ...why }) => ({ subject: path, ...why }));
  const settings = siteBlindSpots(server, coverage);
  const isExplained = [...logSpots, ...settings].some((spot) => spot.unit === unit);
  if (isExplained || isAccountedFor(server, coverage)) return [...files, ...settings];
  const remedy = `${serverInfo.remedy}; if it has a log, name that under logs: in the topology`;
  const why = 'no current access log was found for it';
  return [...files, { unit, subject: `the requests of ${title}`, why, remedy }];
};

/** All blind spots of a node's logs, each once. */
export const logBlindSpots = (coverage: Coverage): readonly LogBlindSpot[] => {
  const { foundLogs, servers } = coverage;
  const logSpots = [...missingFiles(foundLogs), ...partlyReadLogs(coverage)];
  const serverSpots = servers.flatMap((server) => serverBlindSpots(server, coverage, logSpots));
  const blindSpots = [...serverSpots, ...logSpots, ...unreadableFiles(foundLogs), ...skippedFiles(foundLogs)];
  return [...new Map(blindSpots.map((spot) => [spot.subject, spot])).values()];
};
