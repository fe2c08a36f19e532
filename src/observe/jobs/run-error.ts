/** Finds the error of a job's last run in the lines of its output. Times are by the node's clock. Pure. */

import { errorLogOf } from '../../analyse/log-history/error-patterns.ts';
import { reportsFailure, severityOf } from '../../logs/error-line.ts';
import { redactLogLine } from '../../logs/file-lines.ts';
import { templateOf } from '../../logs/line-kind.ts';
import { outcomeOf } from '../../logs/line-outcome.ts';
import { ERROR, INFO } from '../../logs/log-types.ts';
import { messageOf } from '../../logs/message.ts';
import { recordsOf } from '../../logs/records.ts';
import type { LogLine } from '../../model/observation.ts';

/** A time in a log may lack its fraction of a second, ms. */
export const ROUNDING_MS = 1000;
/** An error that comes this much earlier or later in another run is still in the same place, ms. */
export const JITTER_MS = 30_000;
/** A program may follow its error with this many lines of advice. */
const LINES_AFTER_ERROR = 3;
/** A script prints such a line at its end, whether or not its commands have succeeded. */
const CLOSING = /\b(?:ok|done|success\w{0,5}|succeeded|finished|completed?|end(?:ed)?)\b/iu;

/** The common texts of strerror(3) and gai_strerror(3). */
const STRERROR =
  /\b(?:no such (?:file or directory|device)|permission denied|operation not (?:permitted|supported)|no space left on device|disk quota exceeded|read-only file system|input\/output error|(?:is|not) a directory|file too large|too many open files|cannot allocate memory|device or resource busy|stale file handle|transport endpoint is not connected|connection (?:refused|timed out)|no route to host|network is unreachable|host is down|name or service not known|temporary failure in name resolution)\b/iu;
/** The level after a program's name, as in `pg_dump: error:` and `rsync error:`, or a shell's missing command. */
const TOOL_ERROR = /^\S{1,100} (?:error|fatal): |: (?:command )?not found$/iu;
/** The line says that the work itself has failed, and does not count or name failed items. */
const ADMISSION = /^failed to |[a-z:] failed(?:[.!]?$|: | with | to )|\bexiting with failure\b/iu;
/** A job that tidies up names what it has found: "Deleted 12 expired sessions". */
const TIDYING = /^(?:checked|cleaned|cleared|deleted|dropped|pruned|purged|removed)\b/iu;

/** Whether more than its choice of words makes the line an error. */
const isDefinite = (text: string): boolean =>
  severityOf({ text, priority: INFO }) <= ERROR || STRERROR.test(text) || TOOL_ERROR.test(messageOf(text));

/** Whether a line with the words of an error counts as one. `isExcused`: there is a reason to doubt mere words. */
const counts = (text: string, isExcused: boolean): boolean =>
  isDefinite(text) || !(isExcused || (TIDYING.test(messageOf(text)) && !ADMISSION.test(text)));

const isSuccess = (line: LogLine): boolean => outcomeOf(line, false) === 'success';

/** Whether the lines after the error at `index` show that a later run went well, or that the error is routine. */
const isOver = (records: readonly LogLine[], templates: readonly string[], index: number): boolean => {
  const [error = '', ...followingKinds] = templates.slice(index);
  const following = records.slice(index + 1);
  const firstIndex = templates.indexOf(error);
  const usualKinds = templates.slice(0, firstIndex);
  const isUsual = ({ text }: LogLine): boolean => usualKinds.includes(templateOf(text));
  const lastKind = templates.at(-1);
  const countOfLast = (kinds: readonly string[]): number => kinds.filter((kind) => kind === lastKind).length;
  // A run has only one first line and one last line.
  const hasLaterRun =
    countOfLast(followingKinds) > 1 ||
    followingKinds.some((kind) => kind === usualKinds[0] && kind !== lastKind);
  const hasUsualResult = following.some(
    (line) => isUsual(line) && isSuccess(line) && !CLOSING.test(line.text),
  );
  if (hasLaterRun || hasUsualResult) return true;
  if (firstIndex === index) return false;
  // Whole runs went without the error, and the last line has followed it before. So that line proves nothing.
  const sincePrevious = templates.slice(templates.lastIndexOf(error, index - 1), index);
  if (countOfLast(usualKinds) > 1 && countOfLast(sincePrevious) === 1) return false;
  return following.some((line) => isSuccess(line) || isUsual(line));
};

/** The error with which the output ends, apart from a few lines of advice or a script's closing line. */
const finalError = (lines: readonly LogLine[], isOk: boolean): LogLine | undefined => {
  const records = recordsOf(lines);
  const templates = records.map(({ text }) => templateOf(text));
  const errorIndex = records.findLastIndex((record) => {
    const kind = templateOf(record.text);
    const isUsual = templates.indexOf(kind) < templates.lastIndexOf(kind) && !ADMISSION.test(record.text);
    return reportsFailure(record) && counts(record.text, isOk || isUsual);
  });
  const isNearEnd = errorIndex >= 0 && records.length - 1 - errorIndex <= LINES_AFTER_ERROR;
  return isNearEnd && !isOver(records, templates, errorIndex) ? records[errorIndex] : undefined;
};

/** `isOk`: cron or systemd has logged that the run has succeeded. */
type Run = { readonly startMs: number; readonly untilMs?: number; readonly isOk?: boolean };

/**
 * The message of an error that the run has logged, if the log's first run did not have it or if the output ends with
 * it. Lines without a date all have the time of the last write, so only the second rule applies.
 */
export const errorOfRun = (
  lines: readonly LogLine[],
  { startMs, untilMs = Infinity, isOk = false }: Run,
): string | undefined => {
  const isOfRun = (atMs: number): boolean => atMs >= startMs - ROUNDING_MS && atMs < untilMs;
  const logStartMs = lines[0]?.atMs ?? 0;
  const isNew = (firstMs: number, lastMs: number): boolean =>
    firstMs - logStartMs > lastMs - startMs + JITTER_MS;
  // The text of a kind lacks its level.
  const hasLevel = (text: string): boolean =>
    lines.some(
      (line) => isOfRun(line.atMs) && isDefinite(line.text) && messageOf(redactLogLine(line).text) === text,
    );
  const newError = errorLogOf(lines).errors.find(
    ({ text, firstMs, lastMs }) =>
      isOfRun(lastMs) && isNew(firstMs, lastMs) && (counts(text, isOk) || hasLevel(text)),
  );
  const final = finalError(lines, isOk);
  return newError?.text ?? (final && isOfRun(final.atMs) ? messageOf(redactLogLine(final).text) : undefined);
};
