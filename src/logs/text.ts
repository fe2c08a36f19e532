/** Formats log rows as plain lines for the screen, a file, a pager or a pipe. */

import { parseJson } from '../model/json.ts';
import type { LogLine } from '../model/observation.ts';
import { plural } from '../model/text/phrases.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';
import { levelOf } from './error-line.ts';
import { INFO, type LogMark, type LogRow, type UnreadFile, WARNING } from './log-types.ts';
import { hasFields } from './message.ts';

const PRIORITIES = ['emergency', 'alert', 'critical', 'error', 'warning', 'notice', 'info', 'debug'] as const;

/** syslog's name for a priority. */
export const priorityLabel = (priority: number): string => PRIORITIES[priority] ?? `priority ${priority}`;

const MESSAGE_FIELD = /^(?:msg|message|event)$/iu;
/** The time has a column of its own. */
const HIDDEN_FIELD = /^(?:@?timestamp|time|ts|t|level(?:_?name)?|lvl|severity)$/iu;
const readableTexts = new WeakMap<LogLine, string>();

type Fields = readonly (readonly [name: string, value: unknown])[];

/** Matches `name=value` or `name="value"`. The closing quote is missing if the line was cut. */
const LOGFMT_PAIR = /([\w.@-]+)=(?:"((?:[^"\\]|\\.)*)(?:"|$)|(\S*))(?: +|$)/guy;

/** The fields of a line in logfmt; none if any part of the line is not a pair, so that no text is lost. */
const logfmtFields = (text: string): Fields => {
  const pairs = [...text.matchAll(LOGFMT_PAIR)];
  if (pairs.reduce((length, [pair]) => length + pair.length, 0) < text.length) return [];
  return pairs.map(([, name = '', quoted, unquoted]) => [
    name,
    quoted?.replaceAll(/\\(["\\])/gu, '$1') ?? unquoted,
  ]);
};

/** Rewrites a structured line as `LEVEL message  name=value …`. A line without a message field stays as it is. */
const withMessageFirst = (text: string): string => {
  const fields: Fields = text.startsWith('{') ? Object.entries(parseJson(text) ?? {}) : logfmtFields(text);
  const message = fields.find(([name, value]) => MESSAGE_FIELD.test(name) && typeof value === 'string');
  if (message === undefined) return text;
  const [, level] = fields.find(([name]) => /^(?:level|lvl|severity)/iu.test(name)) ?? [];
  const levelName = typeof level === 'string' ? level : '';
  const label = typeof level === 'number' ? priorityLabel(levelOf(text) ?? INFO) : levelName;
  const otherFields = fields
    .filter((field) => field !== message && !HIDDEN_FIELD.test(field[0]))
    .map(([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`);
  // JSON's escapes may stand for control characters.
  return sanitiseLine(
    `${label.toUpperCase()} ${message[1]}  ${otherFields.join(' ')}`.trim(),
    2 * text.length,
  );
};

/**
 * The text for the screen. A line in JSON or logfmt becomes its level and message, and then its other fields as
 * `name=value`.
 */
export const readableText = (line: LogLine): string => {
  if (!line.text.startsWith('{') && !hasFields(line.text)) return line.text;
  const text = readableTexts.get(line) ?? withMessageFirst(line.text);
  readableTexts.set(line, text);
  return text;
};

export const markText = (node: string, mark: LogMark): string => {
  switch (mark.kind) {
    case 'rebooted':
      return `${node} rebooted`;
    case 'gap':
      return `log of ${node} interrupted: lines may be missing`;
    case 'cut':
      return `older lines of ${mark.path} on ${node} were not read`;
    case 'dropped':
      return `${plural(mark.count, 'line')} of ${node} dropped: too many at once`;
  }
};

/** Says which files were not read, and what to do; undefined if there are none. */
export const unreadFilesProblem = ([first, ...others]: readonly UnreadFile[]) => {
  if (first === undefined) return undefined;
  const files = others.length === 0 ? first.path : `${first.path} and ${plural(others.length, 'other file')}`;
  return first.isDenied
    ? {
        detail: `no permission to read ${files}`,
        remedy: 'let the ssh account read it; see docs/rights.md',
      }
    : { detail: `${files} could not be read`, remedy: 'try again' };
};

/** `2026-11-23T09:41:06.123Z node02 chainfire.service error: text`, or `-- node02 rebooted --`. */
export const rowLine = (row: LogRow): string => {
  if (row.kind === 'mark') return `-- ${markText(row.node, row.mark)} --`;
  const { atMs, unit, priority, text, from } = row.line;
  const level = priority <= WARNING ? ` ${priorityLabel(priority)}:` : '';
  const writer = from === 'systemd' ? ' systemd:' : '';
  return `${new Date(atMs).toISOString()} ${row.node} ${unit}${level}${writer} ${text}`;
};
