/**
 * Recognises the log lines that plasmatop causes itself, and lists the paths that discovery probes for a health page.
 * An echo is a line with which a service rejects one of our requests. Only the log is used, so the requests of other
 * consoles are recognised too. A client that imitates them hides only its own requests. No I/O.
 */

import type { LogLine } from '../model/observation.ts';
import { ACCESS_STATUS } from './error-line.ts';

/** The common paths of health pages, the most informative first. A page that only says "alive" hides faults. */
export const HEALTH_PATHS = [
  '/health',
  '/actuator/health',
  '/api/health',
  '/api/healthz',
  '/_cluster/health',
  '/q/health',
  '/healthcheck',
  '/_health',
  '/health/ready',
  '/-/ready',
  '/readyz',
  '/healthz',
  '/-/healthy',
  '/ready',
  '/livez',
];
/** These paths may be any other page of a program, so they count only if the answer is about health. */
export const AMBIGUOUS_HEALTH_PATHS = ['/up', '/status', '/ping'];
/** The first path that a search for a health page requests. A program that answers it with 200 accepts any path. */
export const NONEXISTENT_PATH = '/no-such-page-of-plasmatop';

/** Whether a page with this status reports a fault of the service. Gitea's health page uses 424, Failed Dependency. */
export const isFailureStatus = (status: number): boolean => status >= 500 || status === 424;

/** The first digit of the HTTP status in an access log line. The pattern has one group for each log format. */
const statusClassOf = (text: string): string | undefined => ACCESS_STATUS.exec(text)?.slice(1).join('');

const CLIENT_ERROR = /(?<=[ ="]|":)40[0-5](?![\w.])/u;
const SERVER_ERROR = /(?:status|code)"?[=:] ?"?5\d\d\b/iu;
const REJECTION =
  /not found|no route matches|no such file|does not exist|denied|forbidden|pg_hba|authentication failed/iu;
/** Our user name or user agent, or a missing front page, which the checks of some web servers request at each poll. */
const CONSOLE_REQUEST = /["']plasmatop["']|"GET \/ HTTP\/1\.1" 4|Not Found: \/$|matches \[GET\] "\/"/u;
const PROBED_PATH = new RegExp(
  `(?:${[NONEXISTENT_PATH, ...HEALTH_PATHS, ...AMBIGUOUS_HEALTH_PATHS].join('|')})(?![\\w./-])`,
  'u',
);
/** A search for a health page begins with `NONEXISTENT_PATH`, and takes at most this long. */
const SEARCH_MS = 10_000;
/** A server with a binary protocol reads "GET " or the start of a TLS handshake as a length, and logs that number. */
const MISREAD_LENGTH = /\b(?:1195725856|542393671|3692956\d\d|0x47455420)\b/u;
/** The messages of PostgreSQL, Mosquitto, Go and OpenSSL for a client that starts with another protocol. */
const WRONG_PROTOCOL =
  /invalid length of startup packet|<unknown> disconnected due to protocol error|HTTP request to an HTTPS|:http request\b/u;
/**
 * Discovery sends a port at most one HTTP request and one TLS handshake in this time, so that further complaints are
 * about a real client.
 */
const COMPLAINTS = { max: 2, withinMs: 15 * 60_000 };

/** Returns a function that tells for consecutive lines whether each is a complaint about discovery's protocol. */
const createComplaintTest = () => {
  const complaintsByUnit = new Map<string, { readonly lastMs: number; readonly count: number }>();
  return ({ unit, atMs, text }: LogLine): boolean => {
    if (!MISREAD_LENGTH.test(text) && !WRONG_PROTOCOL.test(text)) return false;
    const previous = complaintsByUnit.get(unit);
    const count = previous && atMs - previous.lastMs < COMPLAINTS.withinMs ? previous.count + 1 : 1;
    complaintsByUnit.set(unit, { lastMs: atMs, count });
    return count <= COMPLAINTS.max;
  };
};

/** How far a request's line may follow the line with the reason for its rejection. */
const LOOKAHEAD = { lines: 3, ms: 100 };

/**
 * Whether the line gives the reason for an echo that follows it: "code 404, message File not found". `nextEchoes` has
 * the next lines, with undefined in place of those that are no echoes.
 */
const announcesEcho = (
  { unit, atMs, text }: LogLine,
  nextEchoes: readonly (LogLine | undefined)[],
): boolean => {
  const echo = nextEchoes.find((next) => next?.unit === unit && next.atMs - atMs < LOOKAHEAD.ms);
  if (echo === undefined || ACCESS_STATUS.test(text)) return false;
  const status = CLIENT_ERROR.exec(text)?.[0];
  return status !== undefined && echo.text.includes(` ${status} `);
};

/**
 * Returns a filter for consecutive batches of one node's lines, oldest first, which remembers when each search began.
 */
export const createEchoFilter = () => {
  const searchStartByUnit = new Map<string, number>();
  const isComplaint = createComplaintTest();
  const isEcho = ({ unit, atMs, text }: LogLine): boolean => {
    if (text.includes(NONEXISTENT_PATH)) searchStartByUnit.set(unit, atMs);
    const isSearching = Math.abs(atMs - (searchStartByUnit.get(unit) ?? -Infinity)) < SEARCH_MS;
    if (!CONSOLE_REQUEST.test(text) && !(isSearching && PROBED_PATH.test(text))) return false;
    // A server error is kept as evidence, even if our own request caused it.
    const status = SERVER_ERROR.test(text) ? '5' : statusClassOf(text);
    return status === undefined ? CLIENT_ERROR.test(text) || REJECTION.test(text) : status === '4';
  };
  return (lines: readonly LogLine[]): readonly LogLine[] => {
    const echoes = lines.map((line) => (isComplaint(line) || isEcho(line) ? line : undefined));
    return lines.filter((line, index) => {
      if (echoes[index] !== undefined) return false;
      return !announcesEcho(line, echoes.slice(index + 1, index + 1 + LOOKAHEAD.lines));
    });
  };
};

/**
 * Whether the line logs a successful request for the page of a health check. `paths` are those of the
 * checks. Without a user agent in the log, a visitor's request for the same page looks alike.
 */
export const isHealthCheckLine = ({ text }: LogLine, paths: readonly string[]): boolean => {
  const status = statusClassOf(text);
  if ((status !== '2' && status !== '3') || text.includes('Mozilla/')) return false;
  // The text after a question mark has been masked.
  const [, path] = /"GET (?:https?:\/\/[^/ ]+)?([^ ?]+\??)/u.exec(text) ?? [];
  return paths.some((one) => one.replace(/\?.*/u, '?') === path);
};
