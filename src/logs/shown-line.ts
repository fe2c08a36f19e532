/** Decides how a log line is shown: its message without the prefixes that every line repeats, and its level. Pure. */

import type { LogLine } from '../model/observation.ts';
import { formatLatency } from '../model/text/durations.ts';
import { levelOf, reportsFailure } from './error-line.ts';
import { ERROR, EVERY_PRIORITY, INFO, WARNING } from './log-types.ts';
import { withoutPrefix } from './message.ts';
import { type LoggedRequest, requestIn } from './request-line.ts';
import { priorityLabel, readableText } from './text.ts';

export type ShownLine = {
  /** A syslog priority. Most programs log all lines at one priority, so their text and a request's status count too. */
  readonly severity: number;
  /** For a request, the priority whose colour it gets: a slow one matters more than a scanner's 404. */
  readonly prominence?: number;
  /** The level that the line states, such as "error ", so that colour is not its only sign; empty below warnings. */
  readonly label: string;
  readonly text: string;
};

/** Paths up to this length are padded, so that the durations stand in a column. */
const TARGET_COLUMNS = 28;
const DURATION_COLUMNS = 6;

/** A person notices a response that takes this long, ms. */
const SLOW_MS = 1000;
/** The request timed out, was throttled, or its client gave up. Any other 4xx is the client's own fault. */
const UNSERVED_STATUSES = [408, 429, 499];
/** The duration of a WebSocket is that of its whole connection. */
const SWITCHING_PROTOCOLS = 101;

const severityOfStatus = (status: number): number => {
  if (status >= 500) return ERROR;
  return status >= 400 ? WARNING : INFO;
};

const prominenceOfRequest = ({ status, durationMs = 0 }: LoggedRequest): number => {
  if (status >= 500) return ERROR;
  const isSlow = durationMs >= SLOW_MS && status !== SWITCHING_PROTOCOLS;
  return isSlow || UNSERVED_STATUSES.includes(status) ? WARNING : INFO;
};

const shownRequest = (request: LoggedRequest): ShownLine => {
  const { status, target, durationMs, details } = request;
  const duration = durationMs === undefined ? '' : formatLatency(durationMs).padStart(DURATION_COLUMNS);
  const parts = [`${status}`, target.padEnd(TARGET_COLUMNS), duration, ...details];
  return {
    severity: severityOfStatus(status),
    prominence: prominenceOfRequest(request),
    label: '',
    text: parts.filter(Boolean).join('  ').trimEnd(),
  };
};

/** The start of a line of a stack trace is no prefix. */
const PART_OF_TRACE = /^(?:\s|Caused by:|Exception in thread)/u;

/** The diagnosis also takes weaker words, such as "unknown", for errors. They would colour too many ordinary lines. */
const PLAIN_FAILURE = /error|exception|fatal|fail|cannot|can't|could not|unable|refused|denied/iu;

const statedLevelOf = ({ priority, text }: LogLine): number => Math.min(priority, levelOf(text) ?? priority);

const shownMessage = (line: LogLine): ShownLine => {
  const statedLevel = statedLevelOf(line);
  const text = readableText(line);
  // The priority debug is never a default, so the program has chosen it.
  const mayHideError = statedLevel > WARNING && statedLevel <= INFO;
  return {
    severity: mayHideError && PLAIN_FAILURE.test(line.text) && reportsFailure(line) ? ERROR : statedLevel,
    label: statedLevel <= WARNING ? `${priorityLabel(statedLevel)} ` : '',
    text: PART_OF_TRACE.test(text) ? text : withoutPrefix(text) || text,
  };
};

/** The rows of a log are filtered again with each new batch. */
const shownLines = new WeakMap<LogLine, ShownLine>();

/** A request is shown as "502  POST /checkout  3.0 s  web/node02", and any other line as its message. */
export const shownLine = (line: LogLine): ShownLine => {
  const cached = shownLines.get(line);
  if (cached !== undefined) return cached;
  const request = requestIn(line.text);
  // An error that quotes a successful request is still an error.
  const isAboutRequest = request && (request.status >= 400 || statedLevelOf(line) > WARNING);
  const shown = isAboutRequest ? shownRequest(request) : shownMessage(line);
  shownLines.set(line, shown);
  return shown;
};

/** Whether the line has this syslog level or a worse one, by its priority or by its text. */
export const hasLevel = (line: LogLine, level: number | undefined): boolean =>
  level === undefined || level >= EVERY_PRIORITY || shownLine(line).severity <= level;

/** The label and the text together. */
export const shownText = (line: LogLine): string => `${shownLine(line).label}${shownLine(line).text}`;
