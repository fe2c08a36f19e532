/**
 * Chooses the one log record that best explains a fault. Every quotation of a failure comes from here. Pure. A record
 * is a line or a whole stack trace, and a run is one invocation of a unit by systemd.
 *
 * `errorLine` selects the records to look at: the final ones of a run that has exited (`recordOfExit`), or the last
 * attempt of a start that hangs (`recordOfHang`). `rankOf` classifies one record, and `bestError` compares several.
 */

import type { Cluster } from '../model/cluster.ts';
import { groupsOf } from '../model/collections.ts';
import type { NodeName } from '../model/inventory.ts';
import { unitOn } from '../model/lookup.ts';
import type { LogLine, UnitFacts } from '../model/observation.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import type { UnitName } from '../model/topology.ts';
import { exitedWithError, hasTimedOut, isActivating, isInRestartDelay } from '../model/unit-state.ts';
import {
  blamesPeer,
  isAboutRequest,
  isError,
  isRemarkOfSystemd,
  levelOf,
  mayExplain,
  statesReason,
} from './error-line.ts';
import { isTolerated, knownRecord } from './known-errors.ts';
import { templateOf } from './line-kind.ts';
import { ERROR, WARNING } from './log-types.ts';
import { hasErrorField, hasFields, messageOf } from './message.ts';
import { type LogRecord, recordsOf } from './records.ts';
import { endedByItself, failedRun, finalRecordsOf, hasWorked, recordsOfFailure } from './runs.ts';
import { newLinesOn } from './unusual-lines.ts';

/** Words that say only that something has failed, ends or is tried again, and the small words between them. */
const OUTCOME_WORD =
  /^(?:errors?|fatal|fail\w*|abort\w*|exit\w*|terminat\w*|killed|giv\w+|gave|retr\w+|tr(?:y|ies|ying)|attempts?|again|still|times|sleep\w*|seconds?|status|code|command|could|cannot|can|unable|after|with|\w{1,3})$/iu;
/** A script reports on its retry loop. */
const RETRY_LOOP = /\b(?:giving up|gave up|retry(?:ing)?|trying again|attempts?|tries|retries)\b/iu;
/** A detail after a colon or an exception, an error code, a quoted name or a path. A program's own name before a colon is none. */
const DETAIL = /(?: .{0,200}|^\w{1,80}(?:Error|Exception)): \S|\(\d+\)|["'`]\S{1,200}["'`]|\s\/\w/u;

/** A `vague` message says only that something has failed, a `plain` one says what, and a `detailed` one also why. */
const specificityOf = ({ text, isTrace }: LogRecord): 'vague' | 'plain' | 'detailed' => {
  const message = messageOf(text);
  const isStructuredError = hasErrorField(text) || (hasFields(text) && levelOf(text) === ERROR);
  if (isTrace || isStructuredError || statesReason(message)) return 'detailed';
  const words = templateOf(message).split(' ');
  if (RETRY_LOOP.test(message) || words.every((word) => word === '' || OUTCOME_WORD.test(word)))
    return 'vague';
  return DETAIL.test(message) ? 'detailed' : 'plain';
};

/** The classes of records, the best explanation last. */
const RANK = {
  none: 0,
  warning: 1,
  vagueError: 2,
  warningWithReason: 3,
  error: 4,
  /** A client library logs the error of a call as a warning, and its program then reports only a timeout. */
  warningWithErrorField: 5,
  detailedError: 6,
};

const ERROR_RANKS = { vague: RANK.vagueError, plain: RANK.error, detailed: RANK.detailedError };

const rankOf = (record: LogRecord): number => {
  const { text, priority, isTrace } = record;
  const hasReason = statesReason(messageOf(text));
  const level = priority <= ERROR ? ERROR : levelOf(text);
  const reportsProblem = isError(record) || isTrace || (hasReason && level === undefined);
  if (!reportsProblem) return RANK.none;
  // A tool's error on stderr has no level, so only a stated level makes a line a warning.
  const isMilderThanError = (level ?? ERROR) > ERROR;
  if (isMilderThanError) {
    if (level === WARNING && hasErrorField(text)) return RANK.warningWithErrorField;
    return hasReason ? RANK.warningWithReason : RANK.warning;
  }
  if (isTolerated(record.lines[0]?.text ?? text)) return RANK.warning;
  return ERROR_RANKS[specificityOf(record)];
};

/** `template` is the message without its numbers and ids, by which repetitions are recognised. */
type Candidate = { readonly record: LogRecord; readonly rank: number; readonly template: string };

const candidateOf = (record: LogRecord): Candidate => ({
  record,
  rank: rankOf(record),
  template: templateOf(messageOf(record.text)),
});

/** Lines that are closer than this belong to one attempt, because a retry loop pauses for longer, ms. */
const PAUSE_MS = 500;

/** Whether the program retried after this error, got past it, and later met a new error that is as specific. */
const wasOvercome = ({ record, rank, template }: Candidate, candidates: readonly Candidate[]): boolean => {
  const repetitions = candidates.filter((other) => other.template === template);
  // Programs usually retry when a peer does not answer, even if they log that only once. A stack trace ends the work.
  const wasRetried = repetitions.length !== 1 || (blamesPeer(record) && !record.isTrace);
  if (!wasRetried) return false;
  const retriesEndMs = (repetitions.at(-1)?.record.atMs ?? 0) + PAUSE_MS;
  const earlierTemplates = new Set(
    candidates.flatMap((other) => (other.record.atMs < retriesEndMs ? other.template : [])),
  );
  // A warning with an error field is specific enough to supersede even a detailed error.
  const rankToSupersede = Math.min(rank, RANK.warningWithErrorField);
  return candidates.some((other) => other.rank >= rankToSupersede && !earlierTemplates.has(other.template));
};

/**
 * The best error; undefined if there is none. An error that known-errors.ts recognises always wins. Otherwise each
 * score below breaks the ties of the one above it. Among equals the first wins, because the later ones follow from it.
 */
const bestError = (records: readonly LogRecord[]): Candidate | undefined => {
  const recognisedRecord = knownRecord(records);
  if (recognisedRecord !== undefined) return { ...candidateOf(recognisedRecord), rank: RANK.detailedError };
  const errors = records.map(candidateOf).filter(({ rank }) => rank > RANK.none);
  return sortByScores(errors, (error) => [
    error.rank >= RANK.error,
    !wasOvercome(error, errors),
    error.rank === RANK.detailedError && !isAboutRequest(error.record.text),
    error.rank,
  ])[0];
};

/** The message of the record that best explains a fault; undefined if none reads like an error. Oldest first. */
export const bestErrorMessage = (records: readonly LogRecord[]): string | undefined => {
  const best = bestError(records);
  return best && messageOf(best.record.text);
};

/**
 * The record that shows where a run stands or has ended: the error of its last attempt, or else its last record that
 * says more than "retrying". Earlier errors do not count, because the run has got past them.
 */
const lastUsefulRecord = (records: readonly LogRecord[]): LogRecord | undefined => {
  const informative = records.filter((record) => specificityOf(record) !== 'vague').map(candidateOf);
  const last = informative.at(-1);
  if (last === undefined) return records.at(-1);
  const previousIndex = informative.slice(0, -1).findLastIndex(({ template }) => template === last.template);
  // The last attempt begins after the previous occurrence of its last message, or else shortly before that message.
  const attempt = informative
    .filter(({ record }, index) =>
      previousIndex === -1 ? last.record.atMs - record.atMs < PAUSE_MS : index > previousIndex,
    )
    .map(({ record }) => record);
  const error = bestError(attempt);
  return error !== undefined && error.rank >= RANK.warningWithReason ? error.record : last.record;
};

/** An error counts as repeated from this many occurrences on. */
const REPETITIONS = 3;

/**
 * The best of the errors that a run still repeats, which does not change with each line of a talkative program. An error
 * has stopped if the run has gone on for twice its longest pause.
 */
const repeatedError = (records: readonly LogRecord[]): LogRecord | undefined => {
  const endMs = records.at(-1)?.atMs ?? 0;
  const errors = records.map(candidateOf).filter(({ rank }) => rank >= RANK.warningWithReason);
  const ongoing = groupsOf(errors, ({ template }) => template).filter((repetitions) => {
    const timesMs = repetitions.map(({ record }) => record.atMs);
    const longestPauseMs = Math.max(...timesMs.map((ms, index) => ms - (timesMs[index - 1] ?? ms)));
    const isRepeated = timesMs.length >= REPETITIONS && longestPauseMs > PAUSE_MS;
    return isRepeated && endMs - Math.max(...timesMs) <= 2 * longestPauseMs;
  });
  return sortByScores(ongoing, (repetitions) => [repetitions[0].rank, repetitions.length])[0]?.[0].record;
};

/** The record that shows what a start is waiting for. */
const recordOfHang = (records: readonly LogRecord[]): LogRecord | undefined =>
  repeatedError(records) ?? lastUsefulRecord(records);

/** The record that explains why a run has exited. */
const recordOfExit = (unit: UnitFacts, lines: readonly LogLine[], areUsualLinesRemoved = false) => {
  const finalRecords = finalRecordsOf(unit, lines).filter(({ invocation }) => invocation !== undefined);
  const best = bestError(finalRecords);
  if (best !== undefined && best.rank >= RANK.error) return best.record;
  // A server that fails to start may log many lines while it shuts down.
  const runRecords = hasWorked(unit) ? [] : recordsOfFailure(unit, lines);
  const earlierError = bestError(
    runRecords.filter(({ text, invocation }) => invocation && levelOf(text) === ERROR),
  );
  if (earlierError !== undefined && earlierError.rank >= RANK.error) return earlierError.record;
  // A script ends at the command that has failed, however that command words its error.
  if (unit.type === 'oneshot') return lastUsefulRecord(finalRecords);
  return best?.record ?? (areUsualLinesRemoved ? finalRecords.findLast(mayExplain) : undefined);
};

/** systemd's `ExecMainCode` for a process that exited and was not killed. */
const CLD_EXITED = 1;

/**
 * Describes the failure of a helper command such as ExecStartPre=, if only the journal has it. systemd forgets that
 * exit status at a daemon-reload.
 */
const controlProcessExit = (unit: UnitFacts, lines: readonly LogLine[]): string | undefined => {
  if (
    !exitedWithError(unit) ||
    unit.failedCommand !== undefined ||
    (unit.execMainCode === CLD_EXITED && unit.exitCode)
  )
    return undefined;
  const run = failedRun(unit, lines);
  const [status] = lines
    .filter(({ from, invocation }) => from === 'systemd' && invocation === run)
    .flatMap(
      ({ text }) => /: Control process exited, code=exited, status=(\d{1,3})\//u.exec(text)?.[1] ?? [],
    );
  return status && `a helper command of the unit ended with exit ${status}`;
};

const isOfProgram = (line: LogLine): boolean => line.from === 'unit' && !isRemarkOfSystemd(line);

/** The records of a start that is still going on, or that systemd has ended at its timeout; otherwise empty. */
const recordsOfHang = (unit: UnitFacts, lines: readonly LogLine[]): readonly LogRecord[] => {
  if (isActivating(unit) && !isInRestartDelay(unit))
    return recordsOf(lines.filter((line) => isOfProgram(line) && line.invocation === unit.invocation));
  if (!hasTimedOut(unit) || hasWorked(unit)) return [];
  // The lines after the timeout are about the shutdown.
  const run = failedRun(unit, lines);
  const timeout = lines.find(
    ({ from, invocation, text }) => from === 'systemd' && invocation === run && text.includes('timed out'),
  );
  return recordsOfFailure(unit, lines).filter(({ atMs }) => atMs <= (timeout?.atMs ?? Infinity));
};

/**
 * The message that best explains a failed run, or a start that hangs. Undefined if there is none, or if the run was
 * killed for another reason than its start timeout. `lines` are oldest first. With `areUsualLinesRemoved`, the last
 * warning counts even if it does not read like an error.
 */
export const errorLine = (unit: UnitFacts, lines: readonly LogLine[], areUsualLinesRemoved = false) => {
  const hasExited = endedByItself(unit, lines);
  const record = hasExited
    ? recordOfExit(unit, lines, areUsualLinesRemoved)
    : recordOfHang(recordsOfHang(unit, lines));
  if (record !== undefined) return messageOf(record.text);
  return hasExited ? controlProcessExit(unit, lines) : undefined;
};

/**
 * The record to show for a unit in any state: the one that explains its failure, or else the last useful one of its
 * newest run. Undefined if the unit's processes have logged nothing in that run.
 */
export const recordToShow = (
  unit: UnitFacts | undefined,
  lines: readonly LogLine[],
): LogRecord | undefined => {
  const newestRun = lines.findLast(({ invocation }) => invocation !== undefined)?.invocation;
  const runLines = lines.filter((line) => isOfProgram(line) && (!newestRun || line.invocation === newestRun));
  const exitRecord = unit && endedByItself(unit, lines) ? recordOfExit(unit, lines) : undefined;
  return exitRecord ?? recordOfHang(recordsOf(runLines));
};

/** The message of `recordToShow` for a unit on a node, among the lines that the unit does not usually log. */
export const messageOn = (cluster: Cluster, node: NodeName, unit: UnitName): string | undefined => {
  const record = recordToShow(unitOn(cluster, node, unit), newLinesOn(cluster.facts, node, unit).lines);
  return record && messageOf(record.text);
};
