/** Finds the line of a unit's log that says why it failed. Pure. */

import type { LogLine, UnitFacts } from '../../model/observation.ts';
import { exitedWithError, hasGivenUp, hasSucceeded } from '../../model/unit.ts';
import { ERROR, WARNING } from './model.ts';
import { failedRun, linesOfFailure } from './runs.ts';

/** What programs write to stderr has the priority of ordinary output, so the text has to tell. */
const ERROR_TEXT =
  /\b(?:errors?|exceptions?|fatal|panic(?:ked)?|fail(?:ed|ures?|s)?|cannot|can't|could not|unable|refused|denied|invalid|corrupt(?:ed)?|missing|mismatch|not found|not permitted|no such|in use|no space|too many|out of memory|timed out|bad|unknown|unrecogni[sz]ed|unexpected|unsupported|illegal|undefined)\b/iu;
/** `ENOENT`, `EADDRINUSE`, `KeyError`, `NullPointerException`. */
const ERROR_NAME = /\bE[A-Z]{4,}\b|[a-z](?:Error|Exception)\b/u;
/** Time, level and process, which many programs write before the message, in any order. */
const LEAD =
  /^(?:\[?\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| ?[+-]\d\d:?\d\d)?\]?|\d\d:\d\d:\d\d(?:[.,]\d+)?|[[(<]?(?:error|err|fatal|emerg|alert|critical|crit|panic|warning|warn|info|E|F)[\])>]?(?=[\s:])|\[\d+\]|\(\d+\))[\s:|-]*/iu;

/** The words with which systemd logs that a process gave up; undefined in any other line. */
export const endOfRun = (text: string): string | undefined =>
  /Failed with result '(?:exit-code|core-dump|protocol)'/u.exec(text)?.[0];

/** At each start systemd resets the result of the run before. After that only its log tells. */
const hadGivenUp = (unit: UnitFacts, run: string | undefined, lines: readonly LogLine[]): boolean =>
  hasSucceeded(unit) &&
  lines.some(
    ({ from, invocation, text }) => from === 'systemd' && invocation === run && endOfRun(text) !== undefined,
  );

/** What systemd writes before the program that it could not run, and why. */
const BEFORE_PROGRAM = /^\S+\.service: (?:Failed at step EXEC spawning )?/u;
/** The program itself is there. The line before tells what is missing. */
const OTHER_STEP = /^\S+\.service: Failed at step (?!EXEC)[A-Z_]+ spawning /u;

/** A log in JSON, or in pairs such as `level=error msg="cannot start" err="port in use"`. */
const IN_FIELDS = /^(?:\{"|[a-z]+=\S)/u;
const FIELDS = ['msg|message', 'err|error'].map(
  (names) => new RegExp(`\\b(?:${names})"?[=:] ?"((?:[^"\\\\]|\\\\.)+)"`, 'u'),
);

/** "cannot start: port in use" */
const fieldsIn = (text: string): string =>
  IN_FIELDS.test(text)
    ? FIELDS.flatMap((field) => field.exec(text)?.[1]?.replaceAll(/\\(["\\])/gu, '$1') ?? []).join(': ')
    : '';

/** The message without the time and the level before it. */
const withoutLead = (text: string): string => {
  const fields = fieldsIn(text);
  if (fields !== '') return fields;
  let rest = text.replace(BEFORE_PROGRAM, '');
  for (let left = LEAD.exec(rest); left !== null; left = LEAD.exec(rest)) rest = rest.slice(left[0].length);
  return rest === '' ? text : rest;
};

/** What Node.js prints below an error: where it was thrown, and its properties, such as `code: 'ENOSPC',`. */
const BELOW_ERROR = /^\s*(?:at |Emitted '|(?!error)[a-z]\w*: (?:'[^']*'|-?\d+),?$)/u;

export const isBelowError = (text: string): boolean => BELOW_ERROR.test(text);

export const isErrorText = (text: string): boolean =>
  !isBelowError(text) && (ERROR_TEXT.test(text) || ERROR_NAME.test(text));

/** Only counts or repeats the errors before it: "configuration file … test failed". */
const SUMMARY =
  /\b(?:(?:test|check) failed|errors?(?:\(s\))? found in|contains errors|terminated abnormally)\b/iu;

const isError = ({ priority, text }: LogLine): boolean => priority <= ERROR || isErrorText(text);

/** The line may tell why something failed. */
export const mayExplain = (line: LogLine): boolean => line.priority <= WARNING || isError(line);

/** Its processes gave up, or systemd did before them. What was logged before a kill is not its reason. */
export const gaveUp = (unit: UnitFacts, lines: readonly LogLine[]): boolean =>
  hasGivenUp(unit) || hadGivenUp(unit, failedRun(unit, lines), lines);

/** At a daemon-reload systemd forgets how the commands beside the main process ended. Its journal still tells. */
const controlEnd = (unit: UnitFacts, lines: readonly LogLine[]): string | undefined => {
  if (!exitedWithError(unit) || unit.failedCommand !== undefined || (unit.exitHow === 1 && unit.exitCode))
    return undefined;
  const run = failedRun(unit, lines);
  const [status] = lines
    .filter(({ from, invocation }) => from === 'systemd' && invocation === run)
    .flatMap(
      ({ text }) => /: Control process exited, code=exited, status=(\d{1,3})\//u.exec(text)?.[1] ?? [],
    );
  return status && `a command beside its main process ended with exit ${status}`;
};

/**
 * The last error in the log of a failed run, or the last that `isKnown` by its text and the lines before it; undefined if
 * there is none, or if the run was killed.
 */
export const errorLine = (
  unit: UnitFacts,
  lines: readonly LogLine[],
  isKnown: (text: string, before: readonly LogLine[]) => boolean = () => false,
): string | undefined => {
  if (!gaveUp(unit, lines)) return undefined;
  const run = linesOfFailure(unit, lines);
  const mayBe = (line: LogLine): boolean =>
    line.invocation !== undefined && isError(line) && !OTHER_STEP.test(line.text);
  const found =
    run.findLast((line, at) => mayBe(line) && isKnown(line.text, run.slice(0, at))) ??
    run.findLast((line) => mayBe(line) && !SUMMARY.test(line.text)) ??
    run.findLast(mayBe);
  return found === undefined ? controlEnd(unit, lines) : withoutLead(found.text);
};
