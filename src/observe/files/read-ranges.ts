/**
 * Reads parts of logs on a node. The program count-requests.awk counts the lines that record a request, so that client
 * addresses and query strings never leave the node, and passes on the last of the other lines.
 */

import { INTERVAL_MS } from '../../analyse/request-series.ts';
import { classify, type OutcomeRule } from '../../logs/access/outcome.ts';
import type { RequestCount } from '../../model/measurement-schema.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import { type Command, type Lines, marker, splitAtMarkers } from '../collect/parts.ts';
import { DOCKER, DOCKER_RUNS } from '../containers/docker.ts';
import { asOneLine, awkPrograms } from './awk-programs.ts';
import { defaultFormats, type LogFormat } from './log-formats.ts';

/** A part of a file, or of the journal of a unit. */
export type Range = {
  /** An absolute path, or the name of a system unit or a container. */
  readonly source: string;
  /** The offset in a file. For the journal, the first and the last time, in seconds on the node's wall clock. */
  readonly from: number;
  readonly until?: number;
  /** The maximum number of bytes to read. */
  readonly bytes: number;
  /** The formats that the server's configuration gives for this log. They are tried before the default formats. */
  readonly formats?: readonly LogFormat[] | undefined;
  /** `from` may be in the middle of a line. */
  readonly isMidLine?: boolean;
  /** The requests are counted by the times in their lines. */
  readonly isDated?: boolean;
  /** Lines that record no request stay on the node. */
  readonly hidesText?: boolean;
  /** Every line that fits no format is a request of an unknown format. Otherwise it must resemble one. */
  readonly hasOnlyRequests?: boolean;
  /** Every line is passed on as text, with the addresses of clients. Such lines are never recorded. */
  readonly isForViewer?: boolean;
};

export type LoggedRequests = RequestCount & {
  /** The middle of the interval in which the lines were logged, on the node's wall clock; 0 if it is not known. */
  readonly loggedMs: number;
  /** The mean duration; absent if the format has none, or does not say its unit. */
  readonly meanMs?: number | undefined;
  /** Set if the lines are in a format in which programs also log nothing but their errors. */
  readonly mayOmitSuccesses?: boolean | undefined;
};

export type RangeContent = {
  /** The size of the complete lines in the range. */
  readonly bytes: number;
  /** The number of lines that record no request, of which `text` has the last ones, not sanitised. */
  readonly textCount: number;
  readonly text: readonly string[];
  readonly requests: readonly LoggedRequests[];
  /** The number of request lines that were understood, including those that are not counted, such as health checks. */
  readonly understood: number;
  /** The number of request lines whose format or outcome is not known. */
  readonly unknown: number;
  /** The rule by which the outcome of some lines is not known, if there is one. */
  readonly unknownBy?: OutcomeRule | undefined;
  /** Some request has a status of 2xx or 3xx, even if it is not counted. */
  readonly hasSuccesses: boolean;
  /** The time of the last line on the node's wall clock, ms; 0 unless that line is a dated request. */
  readonly lastLineMs: number;
};

/** Docker looks at this many of a container's newest lines. */
const CONTAINER_LINES = 3000;

/**
 * Takes the table of layouts, and then six arguments for each range. The lines of a container get the prefix of syslog,
 * with Docker's time. The filter share/plasmatop-read-only knows this
 * script by its hash.
 */
export const READ_SCRIPT = asOneLine(`
  table=$1; shift;
  while [ $# -ge 6 ]; do
    echo ${marker('range')};
    case $1 in
      /*) exec dd "if=$1" iflag=skip_bytes,count_bytes "skip=$2" "count=$4" bs=65536 status=none ;;
      docker/*) ${DOCKER_RUNS} && ${DOCKER} logs -t "--since=$2" "--until=$3" --tail=${CONTAINER_LINES} -- "\${1#*/}" 2>&1 |
        sed 's/ / - -: /' | tail -c "$4" ;;
      *) journalctl -q -r -o short-unix -u "$1" --since "@$2" --until "@$3" | head -c "$4" ;;
    esac | LC_ALL=C awk -v "limit=$4" -v "flags=$5" -v "table=$table" -v "layouts=$6"
      -v "console=\${SSH_CLIENT%% *}" '${awkPrograms()['count-requests']}';
    shift 6;
  done`);

const KILL_AFTER_S = 5;

const formatsOf = ({ formats = [] }: Range): readonly LogFormat[] => [...formats, ...defaultFormats()];

/**
 * Encodes the options of a range as letters for the awk program. The underscore keeps the argument from being empty.
 */
const flagsOf = ({ source, isMidLine, isDated, hidesText, hasOnlyRequests, isForViewer }: Range): string => {
  const flags = {
    m: isMidLine,
    d: isDated,
    h: hidesText,
    a: hasOnlyRequests,
    v: isForViewer,
    j: !source.includes('/'),
  };
  return `_${Object.entries(flags)
    .flatMap(([letter, isSet]) => (isSet ? letter : []))
    .join('')}`;
};

/** The command that reads the ranges. The caller has checked that each source is a plain path or name. */
export const readCommand = (ranges: readonly Range[]): Command => {
  const table = [...new Set(ranges.flatMap(formatsOf).map(({ layout }) => layout))];
  const argumentsOf = (range: Range): readonly string[] => {
    const { source, from, until = 0, bytes } = range;
    const layouts = formatsOf(range).map(({ layout }) => table.indexOf(layout));
    return [source, `${from}`, `${until}`, `${bytes}`, flagsOf(range), layouts.join(':')];
  };
  const script = withKillTimeout(KILL_AFTER_S, 'sh', '-c', READ_SCRIPT, 'sh');
  return [...script, table.join('+') || '-', ...ranges.flatMap(argumentsOf)];
};

/**
 * Matches `requests TIME LAYOUT PATH STATUS FLAGS CLIENTS COUNT MEAN_MS`, followed by `MS:COUNT` for each histogram
 * bucket.
 */
const REQUESTS_LINE =
  /^requests (\d{1,10}) (\d{1,4}) (\/[\w./*-]{0,100}) (\d{1,3}) ([\w-]{1,2}) (path|log|-) (\d{1,9}) (\d{1,12}|-)((?: \d{1,9}:\d{1,9}){0,700})$/u;
/** Matches the last line of a range: `read BYTES TEXT_LINES PARSED UNPARSED SUCCESSES LAST_TIME`. */
const SUMMARY_LINE = /^read (\d{1,9}) (\d{1,9}) (\d{1,9}) (\d{1,9}) (\d{1,9}) (\d{1,10})$/u;
const OTHERS_SERVED = { path: 'same-path', log: 'other-paths' } as const;

/** Parses one line of counts, and classifies its requests by the rules of their format. */
const parseCounts = (line: string, formats: readonly LogFormat[]) => {
  const [, seconds, layout, path, status, flags = '', clients, count, mean, buckets = ''] =
    REQUESTS_LINE.exec(line) ?? [];
  if (path === undefined) return [];
  const meanMs = mean === '-' ? undefined : Number(mean);
  const { outcomes = [], mayOmitSuccesses } = formats[Number(layout) - 1] ?? {};
  return {
    result: classify({ status: Number(status), flags, ms: meanMs }, outcomes),
    path,
    count: Number(count),
    meanMs,
    histogram: [...buckets.matchAll(/(\d{1,20}):(\d{1,20})/gu)].map(([, ms, times]) => ({
      ms: Number(ms),
      share: Number(times) / (Number(count) || 1),
    })),
    mayOmitSuccesses,
    loggedMs: Number(seconds) && Number(seconds) * 1000 + INTERVAL_MS / 2,
    othersServed: clients === 'path' || clients === 'log' ? OTHERS_SERVED[clients] : undefined,
  };
};

const parseRange = (lines: Lines, range: Range): RangeContent | undefined => {
  const [bytes, textCount = 0, parsedCount = 0, unparsedCount = 0, successes = 0, lastSeconds = 0] =
    SUMMARY_LINE.exec(lines.findLast(Boolean) ?? '')
      ?.slice(1)
      .map(Number) ?? [];
  if (bytes === undefined) return undefined;
  const formats = formatsOf(range);
  const counts = lines.flatMap((line) => parseCounts(line, formats));
  const unclassified = counts.flatMap(({ result, count }) =>
    result.kind === 'unknown' ? { ...result, count } : [],
  );
  const unknownCount = unclassified.reduce((sum, { count }) => sum + count, 0);
  return {
    bytes,
    textCount,
    text: lines.flatMap((line) => (line.startsWith('text ') ? line.slice('text '.length) : [])),
    requests: counts.flatMap(({ result, ...fields }) =>
      result.kind === 'counted' ? { ...fields, outcome: result.outcome } : [],
    ),
    understood: Math.max(0, parsedCount - unknownCount),
    unknown: unparsedCount + unknownCount,
    unknownBy: unclassified.find(({ rule }) => rule)?.rule,
    hasSuccesses: successes > 0,
    lastLineMs: lastSeconds * 1000,
  };
};

/**
 * Parses the output of `readCommand(ranges)`, with one element for each range; undefined for a range that was cut off.
 */
export const parseRanges = (
  stdout: string,
  ranges: readonly Range[],
): readonly (RangeContent | undefined)[] => {
  const [, ...sections] = splitAtMarkers(stdout, ['range']);
  return ranges.map((range, index) => parseRange(sections[index]?.lines ?? [], range));
};
