/**
 * Formats the reasons that come from systemd's state of a unit: failed, stopped, starting and so on. Each kind of
 * reason has a one-line text, a label for a table cell, and sometimes a shorter text for the headline. A step is a
 * one-shot unit that sets a service up at the first boot.
 */

import { unitLabel } from '../../model/actions/action-name.ts';
import { LOAD_FAULTS, loadFault } from '../../model/load-faults.ts';
import type { UnitEnd, UnitFacts } from '../../model/observation.ts';
import type { ReasonOf, StartProgress, UnitNoteKind, UnitReason, WaitingReason } from '../../model/reason.ts';
import { formatAge, formatElapsed, formatProgress } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { exitedWithError, failedBeforeProgram, isUp } from '../../model/unit-state.ts';
import { joinWithCommas, type ReasonRows } from './row.ts';
import { resultText } from './unit-end.ts';

const waitingText = ({ unit }: WaitingReason): string =>
  unit === undefined ? 'queued by systemd' : `waits for ${unitLabel(unit)}`;

export const UNIT_NOTES: Readonly<Record<UnitNoteKind, string>> = {
  'reload-failed': 'reload failed: a restart may fail, too',
  'changed-on-disk': 'unit file changed on disk: needs daemon-reload',
  disabled: 'disabled: will not start at boot (:enable)',
  unreadable: 'systemctl cannot show its unit',
  'no-docker': 'Docker does not answer, or the account may not use it',
  'until-logout': 'runs only while its account is logged in',
};

/** Warns that restarting a running unit may fail, or would not use the unit file on disk. Usually undefined. */
export const restartWarning = (unit: UnitFacts | undefined): string | undefined => {
  if (unit === undefined || !isUp(unit)) return undefined;
  const fault = loadFault(unit);
  if (fault !== undefined) return `${fault.message}: it cannot start again`;
  if (unit.hasFailedReload) return UNIT_NOTES['reload-failed'];
  return unit.needsReload ? UNIT_NOTES['changed-on-disk'] : undefined;
};

/** "0:07 of about 0:10". */
const startText = ({ elapsedMs, expectedMs }: StartProgress): string => formatProgress(elapsedMs, expectedMs);

/** A policy is of no use while Docker cannot start the container at all. */
const policyText = (end: UnitEnd | undefined): string =>
  end?.hasNoRestartPolicy && !failedBeforeProgram(end) ? 'no restart policy' : '';

/** Describes a failing unit: "failed, exit 3, 5 restarts". Without `withState`, the word "failed" is left out. */
export const failedText = (
  { state, end, restarts, nextTryMs, waits, start, crashes }: ReasonOf<'failed'>,
  withState = true,
): string => {
  const lastRun = resultText(end);
  const restartCount = restarts === 0 ? '' : plural(restarts, 'restart');
  const nextTry = nextTryMs === undefined ? '' : `next try in ${nextTryMs / 1000} s`;
  switch (state) {
    case 'failed':
      return joinWithCommas(withState ? 'failed' : '', lastRun, restartCount, policyText(end));
    case 'restarting':
      return joinWithCommas('keeps restarting', restartCount, start && startText(start));
    case 'crashing': {
      const within = crashes?.withinMs === undefined ? '' : ` in ${formatAge(crashes.withinMs)}`;
      return joinWithCommas(
        'keeps crashing',
        crashes && `${plural(crashes.count, 'time')}${within}`,
        lastRun,
        nextTry,
      );
    }
    case 'held':
      return joinWithCommas(lastRun, restartCount, waits && waitingText(waits));
    case 'between-tries':
      return joinWithCommas(lastRun === '' ? 'keeps restarting' : lastRun, restartCount, nextTry);
  }
};

const failedCell = ({ state, end }: ReasonOf<'failed'>): string => {
  if (state === 'restarting') return 'retrying';
  if (state === 'crashing') return 'crashing';
  const { result, failedCommand, ...main } = end;
  const exit = exitedWithError(end) ? resultText({ result, ...(failedCommand ?? main) }) : '';
  return state === 'failed' || exit === '' ? 'failed' : exit;
};

const stoppedText = ({ how, end, by, manager }: ReasonOf<'stopped'>): string => {
  switch (how) {
    case 'disabled':
      return 'stopped, disabled at boot';
    case 'not-since-boot':
      return 'not started since boot';
    case 'dropped':
      return 'enabled, but left out of this boot';
    case 'untriggered':
      return `${by} is stopped`;
    case 'removed':
      return 'its container was removed';
    case 'no-daemon':
      return 'Docker does not run';
    case 'unplaced':
      return `${manager} runs it on no node`;
    case 'stopped':
      return joinWithCommas('stopped', end && resultText(end), policyText(end));
  }
};

export const UNIT_ROWS: ReasonRows<UnitReason> = {
  failed: {
    text: (reason) => failedText(reason),
    cell: failedCell,
  },
  'step-failed': {
    text: ({ final, end, tries }) =>
      joinWithCommas(
        final ? 'failed' : 'fails',
        resultText(end),
        tries > 1 ? plural(tries, 'try', 'tries') : '',
      ),
    cell: 'failed',
  },
  'step-late': {
    text: ({ limitMs }) => `running for over ${formatAge(limitMs)}`,
    short: 'has not finished',
    cell: 'late',
  },
  'awaits-boot': {
    text: ({ because }, format) => joinWithCommas('waits for the rest of the boot', format.text(because)),
    cell: 'waiting',
  },
  unusable: {
    text: ({ load }) => `${LOAD_FAULTS[load].message}: ${LOAD_FAULTS[load].remedy}`,
    short: ({ load }) => LOAD_FAULTS[load].message,
    cell: ({ load }) => LOAD_FAULTS[load].label,
  },
  stopped: {
    text: stoppedText,
    short: (reason) => (reason.how === 'dropped' ? 'never started in this boot' : stoppedText(reason)),
    cell: ({ how, by }) => {
      if (how === 'untriggered') return `no ${by?.replace(/^.*\./u, '')}`;
      return how === 'dropped' || how === 'not-since-boot' ? 'not run' : 'stopped';
    },
  },
  'stopped-with-dependency': {
    text: ({ of }) => (of === 'step' ? 'not restarted' : 'stopped, and not restarted'),
    short: 'not restarted',
    cell: 'not up',
  },
  skipped: {
    text: ({ by }) =>
      `systemd skipped its start: ${by === 'condition' ? 'a Condition' : 'an Assert'} of the unit was not met`,
    short: 'systemd skipped its start',
    cell: 'skipped',
  },
  stopping: {
    text: ({ elapsedMs }) => (elapsedMs === undefined ? 'stopping' : `stopping ${formatElapsed(elapsedMs)}`),
    cell: 'stopping',
  },
  overrun: { text: 'still runs though its next run is due', cell: 'hangs?' },
  stalled: { text: ({ timer }) => `${timer} will not fire again`, cell: 'stalled' },
  waiting: { text: waitingText, cell: 'waiting' },
  starting: {
    text: ({ start, because }, format) =>
      joinWithCommas(start === undefined ? 'starting' : startText(start), format.text(because)),
    cell: ({ start }) => (start === undefined ? 'starting' : formatElapsed(start.elapsedMs)),
  },
  'unit-note': {
    text: ({ how }) => UNIT_NOTES[how],
    cell: ({ how }) => (how === 'unreadable' || how === 'no-docker' ? 'not shown' : ''),
  },
  'next-start': {
    text: ({ path, peer }) => {
      const name = path.slice(path.lastIndexOf('/') + 1);
      return `will not start again: ${peer === undefined ? `${path} is gone` : `${peer} fails with the same new ${name}`}`;
    },
    short: 'will not start again',
    cell: '',
  },
  contradicted: {
    text: ({ unit }) => {
      if (unit === 'restarting') return 'answers, but systemd says it keeps restarting';
      return unit === 'failed' || unit === 'stopped'
        ? `answers, but systemd says ${unit}`
        : LOAD_FAULTS[unit].textWhileRunning;
    },
    cell: 'unit down',
  },
};
