/** Chooses the one line of a unit's log that best explains its fault. Pure. */

import type { LogLine, UnitFacts } from '../model/observation.ts';
import { exitedWithError } from '../model/unit.ts';
import { isAboutRequest, isError, mayExplain, withoutLead } from './error-line.ts';
import { knownLine } from './known-errors.ts';
import { failedRun, gaveUp, lastWords } from './runs.ts';

/**
 * The message of a known error, or else of the first error, from which the later ones follow. `lines`: oldest first.
 */
export const mostRelevantLine = (lines: readonly LogLine[]): string | undefined => {
  const errors = lines.filter(isError);
  const found = knownLine(lines) ?? errors.find(({ text }) => !isAboutRequest(text)) ?? errors[0];
  if (found === undefined) return undefined;
  // A program may print the location of an error on a line of its own, after the message.
  const message = found.text.startsWith('in ') ? lines[lines.indexOf(found) - 1] : undefined;
  return withoutLead(message === undefined ? found.text : `${message.text} ${found.text}`);
};

/** At a daemon-reload, systemd forgets the exit status of control processes, but the journal still has it. */
const controlProcessExit = (unit: UnitFacts, lines: readonly LogLine[]): string | undefined => {
  if (!exitedWithError(unit) || unit.failedCommand !== undefined || (unit.exitHow === 1 && unit.exitCode))
    return undefined;
  const run = failedRun(unit, lines);
  const [status] = lines
    .filter(({ from, invocation }) => from === 'systemd' && invocation === run)
    .flatMap(
      ({ text }) => /: Control process exited, code=exited, status=(\d{1,3})\//u.exec(text)?.[1] ?? [],
    );
  return status && `a helper command of the unit ended with exit ${status}`;
};

/**
 * The message that best explains a failed run; undefined if there is none, or if the run was killed. `isCompared` means
 * that the unit's usual lines were removed, so that the last warning counts even if it does not read like an error.
 */
export const errorLine = (unit: UnitFacts, lines: readonly LogLine[], isCompared = false) => {
  if (!gaveUp(unit, lines)) return undefined;
  const ofRun = lastWords(unit, lines).filter(({ invocation }) => invocation !== undefined);
  const warning = isCompared ? ofRun.findLast(mayExplain) : undefined;
  return mostRelevantLine(ofRun) ?? (warning && withoutLead(warning.text)) ?? controlProcessExit(unit, lines);
};
