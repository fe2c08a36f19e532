/**
 * Reads parts of log files on a node. An awk program counts the lines that record a request, so that client addresses and
 * query strings never leave the node, and passes on the last of the other lines. It knows the common and combined
 * formats, HAProxy's format and JSON lines, and runs with mawk, gawk and busybox.
 */

import { INTERVAL_MS, type RequestCount } from '../../logs/request-history.ts';
import { killedAfter } from '../../model/text/shell-quote.ts';
import { type Command, marker, splitAtMarkers } from '../systemd/parts.ts';

/** A part of a file, or of the journal of a unit. */
export type Range = {
  /** An absolute path, or the name of a system unit. */
  readonly source: string;
  /** The offset in a file. For the journal, the first and the last time, in seconds on the node's wall clock. */
  readonly from: number;
  readonly until?: number;
  /** The maximum number of bytes to read. */
  readonly bytes: number;
  /** `from` may be in the middle of a line. */
  readonly isMidLine?: boolean;
  /** The requests are counted by the times in their lines. */
  readonly isDated?: boolean;
  /** Lines that record no request stay on the node. */
  readonly hidesText?: boolean;
  /** Requests with a server error are passed on as text, with the client's address. This is only for a viewer. */
  readonly showsFailures?: boolean;
};

export type RangeContent = {
  /** The size of the complete lines in the range. */
  readonly bytes: number;
  /** The number of lines that record no request, of which `text` has the last ones, not sanitised. */
  readonly textCount: number;
  readonly text: readonly string[];
  /** `time` is the timestamp as logged, or `-` without `isDated`. `loggedMsOf` parses it. */
  readonly requests: readonly (RequestCount & { readonly time: string })[];
};

const TEXT_LINES = 200;
const LINE_CHARS = 2000;
const PATHS_MAX = 200;
/** A successful request that takes this long has the outcome `slow`. */
const SLOW_SECONDS = 5;

/** Each statement ends with a semicolon or a brace, because the lines are joined. A `#` line is a comment. */
const PROGRAM = String.raw`
  function found() { return substr($0, RSTART, RLENGTH) }
  function value(  text) { text = found(); sub(/^[^:=]*[:=] ?"?/, "", text); return text }
  # Only the first distinctive segment of a path is kept, and not even that if it may be an id.
  function section(  part, count, at, path) {
    sub(/^https?:\/\/[^\/]*/, "", target); sub(/[?#;].*/, "", target);
    count = split(target, part, "/");
    for (at = 2; at <= count && at < 6; at++) {
      if (part[at] !~ /^[A-Za-z0-9._-]*$/ || part[at] ~ /[0-9].*[0-9]/ || length(part[at]) > 24) return path "/*";
      path = path "/" part[at];
      if (part[at] !~ /^(api|rest|v[0-9]|[a-z][a-z])$/) break;
    }
    return at < count && part[at + 1] != "" ? path "/*" : path == "" ? "/" : path;
  }
  bytes + length($0) >= limit + 0 { exit }
  { bytes += length($0) + 1; $0 = substr($0, 1, 8000); status = target = seconds = "" }
  NR == 1 && flags ~ /m/ { next }
  # The common and combined formats. Without the size after it, the status might itself be a size.
  match($0, /"[A-Z]+ [^ "]+ HTTP\/[0-9.]+" [1-5][0-9][0-9] [0-9-]/) {
    split(found(), word, " "); target = word[2]; status = word[4];
    if (match($0, / (rt|request_time)="?[0-9.]+/)) seconds = value();
  }
  # HAProxy's format, whose timers come before any text of the client.
  # It has no user agent, so the requests of the console are known by its address.
  !status && match($0, / [-0-9]+\/[-0-9]+\/[-0-9]+\/[-0-9]+\/[+0-9]+ -?[0-9]+ /) && RSTART < index($0, "\"") {
    split(found(), word, " "); status = word[2] < 100 ? 499 : word[2];
    split(word[1], word, "/"); seconds = word[4] / 1000;
    if (!match($0, /"[A-Z]+ [^ "]+/)) next;
    split(found(), word, " "); target = word[2];
    if (index($0, "/<STATS> ") || target == "/" && index($0, " " console ":") + index($0, " 127.0.0.1:")) next;
  }
  # JSON lines.
  !status && match($0, /"(uri|request_uri|path|url|RequestPath|request)": ?"([A-Z]+ )?\/[^ "]*/) {
    target = value(); sub(/^[A-Z]+ /, "", target);
    if (match($0, /"(status|statusCode|status_code|DownstreamStatus)": ?"?[1-5][0-9][0-9]/)) status = value();
    if (match($0, /"(duration|request_time)": ?"?[0-9.]+/)) seconds = value();
  }
  !status && flags ~ /h/ && flags ~ /e/ { next }
  # A line with the date of an access log is a malformed request or a TCP session, and names a client.
  !status { if (flags ~ /h/ || $0 !~ /\[[0-9][0-9]\/[A-Z][a-z][a-z]\/[0-9]+:/) text[texts++ % ${TEXT_LINES}] = $0; next }
  # Requests of the console, load balancers and other monitors are not counted.
  /plasmatop|"OPTIONS / || target ~ /^\/([-_]\/?)?(health|ready|live|ping|metrics|stats)(z|[-_]?check|\.php)?\/?([;?]|$)/ { next }
  flags ~ /e/ { if (status + 0 >= 500) text[texts++ % ${TEXT_LINES}] = $0; next }
  {
    path = section(); time = "-";
    if (!(path in paths)) { if (pathCount++ < ${PATHS_MAX}) paths[path]; else path = "/*" }
    if (status + 0 < 300 || status + 0 == 304) status = seconds + 0 >= ${SLOW_SECONDS} ? "slow" : "ok";
    if (flags ~ /d/ && match($0, /^1[0-9][0-9][0-9]+\.|"ts": ?1[0-9]+|[0-9]+\/[A-Z][a-z][a-z]\/[0-9]+:[0-9:]+|2[0-9-]+T[0-9:]+/)) {
      time = found(); gsub(/"ts": ?|\./, "", time); sub(/[0-4]$/, "0", time); sub(/[5-9]$/, "5", time);
      $0 = substr($0, RSTART + RLENGTH, 20); sub(/^\.[0-9]+/, ""); sub(/^ /, "");
      if (match($0, /^(Z|[+-][0-9][0-9]:?[0-9][0-9])/)) time = time "," found();
    }
    requests[time " " path " " status]++;
  }
  END {
    for (key in requests) print "requests", key, requests[key];
    if (flags !~ /h/ || flags ~ /e/) for (at = texts > ${TEXT_LINES} ? texts - ${TEXT_LINES} : 0; at < texts; at++)
      print "text", substr(text[at % ${TEXT_LINES}], 1, ${LINE_CHARS});
    print "read", bytes + 0, texts + 0;
  }`;

const oneLine = (code: string): string =>
  code
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .join(' ');

/** Takes five arguments for each range. The filter share/plasmatop-read-only knows this script by its hash. */
export const READ_SCRIPT = oneLine(`
  while [ $# -ge 5 ]; do
    echo ${marker('range')};
    case $1 in
      /*) dd "if=$1" iflag=skip_bytes,count_bytes "skip=$2" "count=$4" bs=65536 status=none ;;
      *) journalctl -q -r -o short-unix -u "$1" --since "@$2" --until "@$3" | head -c "$4" ;;
    esac | LC_ALL=C awk -v "limit=$4" -v "flags=$5" -v "console=\${SSH_CLIENT%% *}" '${PROGRAM}';
    shift 5;
  done`);

const KILL_AFTER_S = 5;

/** The command that reads the ranges. The caller has checked that each source is a plain path or name. */
export const readCommand = (ranges: readonly Range[]): Command => [
  ...killedAfter(KILL_AFTER_S, 'sh', '-c', READ_SCRIPT, 'sh'),
  ...ranges.flatMap(({ source, from, until = 0, bytes, isMidLine, isDated, hidesText, showsFailures }) => {
    const flags = `_${isMidLine ? 'm' : ''}${isDated ? 'd' : ''}${hidesText ? 'h' : ''}${showsFailures ? 'e' : ''}`;
    return [source, `${from}`, `${until}`, `${bytes}`, flags];
  }),
];

/**
 * The middle of the interval that begins at `1798566580`, `29/Dec/2026:17:49:40,+0100` or `2026-12-29T17:49:40`, in ms;
 * NaN for any other text. `nodeZone`, such as `+0100`, applies to a time without a zone.
 */
export const loggedMsOf = (text: string, nodeZone: string): number => {
  const [time = '', zone = nodeZone] = text.split(',');
  const date = time.includes('/') ? `${time.replace(':', ' ')} ${zone}` : `${time}${zone}`;
  if (time === '-') return Number.NaN;
  return (/^\d{10}$/u.test(time) ? Number(time) * 1000 : Date.parse(date)) + INTERVAL_MS / 2;
};

const REQUESTS = /^requests (\S{1,40}) (\/[\w./*-]{0,100}) (ok|slow|[345]\d\d) (\d{1,9})$/u;

/** Parses the output of `readCommand`, with one element for each range; undefined for a range that was cut off. */
export const parseRanges = (stdout: string): readonly (RangeContent | undefined)[] =>
  splitAtMarkers(stdout, ['range'])
    .slice(1)
    .map(({ lines }) => {
      const [, bytes, textCount] = /^read (\d{1,9}) (\d{1,9})$/u.exec(lines.findLast(Boolean) ?? '') ?? [];
      if (bytes === undefined) return undefined;
      const requests = lines.flatMap((line) => {
        const [, time = '', path, outcome = '', count] = REQUESTS.exec(line) ?? [];
        return path === undefined ? [] : { path, outcome, count: Number(count), time };
      });
      const text = lines.flatMap((line) => (line.startsWith('text ') ? line.slice('text '.length) : []));
      return { bytes: Number(bytes), textCount: Number(textCount), text, requests };
    });
