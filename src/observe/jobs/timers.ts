/** Parses a node's timers, and the runs of their units from systemd's entries in the journal. Pure. */

import { type JournalRecord, parseRecord } from '../../logs/journal-record.ts';
import type { JobFacts, JobRun } from '../../model/job-schema.ts';
import { sanitiseLine, sanitiseMessage } from '../../model/text/sanitise.ts';
import { isUnitName } from '../../model/topology/unit-name.ts';
import type { UnitName } from '../../model/topology.ts';
import { isEnabled, isRunning } from '../../model/unit-state.ts';
import { capturesIn, type Lines } from '../collect/parts.ts';
import { blocksIn, pairsIn } from '../systemd/properties.ts';
import { EXIT_HOW } from '../systemd/unit-details.ts';
import { MESSAGE_IDS } from './script.ts';

const TEXT_CHARS = 160;
const MAX_TIMERS = 200;

const CALENDAR = /^TimersCalendar=\{ OnCalendar=(.+?) ; /u;
const REPETITION = /^TimersMonotonic=\{ OnUnit\w+=(.+?) ; /u;
const DELAY = /^TimersMonotonic=\{ On(?:Boot|Startup|Active)USec=(.+?) ; /u;
const ADMIN_FOLDER = /^\/(?:etc|usr\/local\/lib)\//u;

/** Shortens a calendar as systemd normalises it: `*-*-* 02:00:00` is "daily 02:00". */
const calendarText = (calendar: string): string =>
  calendar
    .replace(/(?<=:[^\s:]{1,40}):00(?= |$)/u, '')
    .replace(/^\*-\*-\* (?=\d\d:\d\d(?: |$))/u, 'daily ')
    .replace(/^\*-\*-\* \*:\*$/u, 'minutely')
    .replace(/^\*-\*-\* \*:00$/u, 'hourly')
    .replace('*-*-* ', '');

const scheduleOf = (lines: Lines): string => {
  const repeating = [
    ...capturesIn(lines, CALENDAR).map(calendarText),
    ...capturesIn(lines, REPETITION).map((span) => `every ${span}`),
  ];
  const once = capturesIn(lines, DELAY).map((span) => `once after ${span}`);
  return sanitiseLine((repeating.length > 0 ? repeating : once).join(', '), TEXT_CHARS);
};

export type TimerJob = Omit<JobFacts, 'runs'> & { readonly timer: NonNullable<JobFacts['timer']> };

const timerJobOf = (lines: Lines): TimerJob | [] => {
  const {
    Id = '',
    Unit = '',
    ActiveState = '',
    FragmentPath = '',
    UnitFileState,
  } = Object.fromEntries(pairsIn(lines));
  const isActive = isRunning({ active: ActiveState });
  // `systemd-run` and podman's health checks create transient timers. A stopped timer that is not enabled is retired.
  const isScheduled = UnitFileState !== 'transient' && (isActive || isEnabled({ unitFile: UnitFileState }));
  if (!isScheduled || !isUnitName(Id) || !isUnitName(Unit)) return [];
  return {
    name: Unit.replace(/\.service$/u, ''),
    source: Id,
    schedule: scheduleOf(lines),
    ...(!ADMIN_FOLDER.test(FragmentPath) && { isPackaged: true }),
    timer: { unit: Unit, ...(!isActive && { isStopped: true }) },
  };
};

/** Returns one job for each unit that timers start. */
export const parseTimers = (lines: Lines): readonly TimerJob[] => {
  const byUnit = Map.groupBy(
    blocksIn(lines).flatMap(timerJobOf).slice(0, MAX_TIMERS),
    ({ timer }) => timer.unit,
  );
  return [...byUnit.values()].flatMap((timers) => {
    const job = timers.find(({ timer }) => !timer.isStopped) ?? timers[0];
    return job ? { ...job, schedule: timers.map(({ schedule }) => schedule).join(', ') } : [];
  });
};

/** systemd does not translate these messages. */
const FAILED = /: Failed with result '([a-z-]{1,40})'\.$/u;
const EXITED = / process exited, code=(exited|killed|dumped), status=(\d{1,3})\//u;
const SKIPPED = /^Condition check resulted in |\bskipped(?:,| because)/u;
/** Versions from 250 to 257 put the condition into parentheses, and older ones do not name it. */
const CONDITION = /\((Condition\w{1,64}=.{0,500})\)\.$|(Condition\w{1,64}=.{0,500})$/u;

type Entry = JournalRecord & { readonly id: unknown; readonly text: string };

/** The exit of a process belongs to a failure that follows within this time, which includes `ExecStopPost=`, ms. */
const EXIT_BEFORE_FAILURE_MS = 120_000;

const failureOf = ({ text, atUs }: Entry, entries: readonly Entry[]): JobRun['end'] => {
  const exit = entries.find(
    (entry) =>
      entry.id === MESSAGE_IDS.exited &&
      entry.atUs <= atUs &&
      atUs - entry.atUs < EXIT_BEFORE_FAILURE_MS * 1000,
  );
  const [, how = '', status] = EXITED.exec(exit?.text ?? '') ?? [];
  const result = FAILED.exec(text)?.[1] ?? 'failed';
  return status === undefined
    ? { result }
    : { result, exitCode: Number(status), execMainCode: EXIT_HOW[how] };
};

type Outcome = Pick<JobRun, 'outcome' | 'end' | 'condition' | 'invocation'>;

const outcomeOfStart = (text: string): Outcome => {
  if (!SKIPPED.test(text)) return { outcome: text.startsWith('Finished ') ? 'ok' : 'running' };
  const [, inParentheses, condition = inParentheses] = CONDITION.exec(text) ?? [];
  return { outcome: 'skipped', ...(condition && { condition: sanitiseMessage(condition, TEXT_CHARS) }) };
};

const outcomeOf = (entry: Entry, entries: readonly Entry[]): Outcome | undefined => {
  const { JOB_RESULT: jobResult, INVOCATION_ID: id } = entry.fields;
  const invocation = /^[0-9a-f]{32}$/u.exec(`${id}`)?.[0];
  switch (entry.id) {
    case MESSAGE_IDS.succeeded:
      return { outcome: 'ok', ...(invocation && { invocation }) };
    case MESSAGE_IDS.failed:
      return { outcome: 'failed', end: failureOf(entry, entries), ...(invocation && { invocation }) };
    case MESSAGE_IDS.startDone:
      return { ...outcomeOfStart(entry.text), ...(invocation && { invocation }) };
    case MESSAGE_IDS.startFailed:
      // systemd does not mark the unit as failed in these cases, although its work is not done.
      return jobResult === 'dependency' || jobResult === 'assert'
        ? { outcome: 'failed', end: { result: jobResult } }
        : undefined;
    default:
      return undefined;
  }
};

/** Before version 245, systemd logs "Started" also when a one-shot unit has ended, right after its result, µs. */
const SAME_MOMENT_US = 50_000;

const runsOf = (entries: readonly Entry[]): readonly JobRun[] =>
  entries.flatMap((entry): JobRun | [] => {
    const { atMs, atUs, boot, monotonicUs = 0 } = entry;
    const outcome = outcomeOf(entry, entries);
    const followsSuccess = entries.some(
      (other) =>
        other.id === MESSAGE_IDS.succeeded && other.atUs < atUs && atUs - other.atUs < SAME_MOMENT_US,
    );
    if (outcome === undefined || (followsSuccess && entry.id === MESSAGE_IDS.startDone)) return [];
    return { atMs, ...outcome, ...(boot && { boot }), monotonicMs: Math.floor(monotonicUs / 1000) };
  });

/** The runs of each unit by the node's clock. Both they and `lines` are newest first. */
export const parseTimerRuns = (lines: Lines): ReadonlyMap<UnitName, readonly JobRun[]> => {
  const entries = lines
    .flatMap((line) => parseRecord(line) ?? [])
    .map((record): Entry => {
      const { MESSAGE: text, MESSAGE_ID: id } = record.fields;
      return { ...record, id, text: typeof text === 'string' ? text.slice(0, 1000) : '' };
    });
  const byUnit = Map.groupBy(entries, ({ fields }) => `${fields.UNIT}`);
  return new Map([...byUnit].map(([unit, group]) => [unit, runsOf(group)]));
};
