/** Asks for the timers, sockets and paths that start other units: whether they are active, and when a timer elapses. */
import type { TriggerUnit, UnitFacts } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { UnitName } from '../../model/topology.ts';
import { linesOf } from '../collect/parts.ts';
import { blocksIn, pairsIn, spanMs } from './properties.ts';

const DATE_CHARS = 40;

const PROPERTIES = [
  ...['Id', 'ActiveState', 'SubState', 'LastTriggerUSecMonotonic'],
  ...['NextElapseUSecMonotonic', 'NextElapseUSecRealtime', 'TimersCalendar', 'TimersMonotonic'],
];

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/** Matches a calendar as systemd normalises it: `Mon..Fri *-*-* 06:00:00`, `*-*-* *:00/15:00 UTC`. */
const CALENDAR = /^TimersCalendar=\{ OnCalendar=(?:([A-Z]\S*) )?\*-\*-\* ([^\s:]+):([^\s:]+):/u;
const AFTER_START = /^TimersMonotonic=\{ OnUnitActiveUSec=(.+?) ; /u;
/**
 * `OnBootSec=`, `OnActiveSec=` and a calendar without a wildcard, a range, a list or a step are meant to elapse once.
 */
const REPEATS = /^Timers\w+=\{ (?:OnUnit|OnCalendar=(?:[A-Z]\S* )?[\d :~-]*[*.,/])/u;

/** The longest time between two runs by this setting of a timer, ms. */
const intervalsOf = (line: string): readonly number[] => {
  const ms = spanMs(AFTER_START.exec(line)?.[1]);
  if (ms !== undefined) return [ms];
  const [, weekdays, hours, minutes] = CALENDAR.exec(line) ?? [];
  if (hours === undefined || minutes === undefined) return [];
  if (weekdays !== undefined) return [7 * DAY_MS];
  if (hours !== '*') return [DAY_MS];
  return [minutes === '*' ? MINUTE_MS : HOUR_MS];
};

export const triggersCommand = (triggers: readonly UnitName[]): string[] => [
  ...['systemctl', 'show', '-p', PROPERTIES.join(','), '--'],
  ...triggers,
];

const triggerOf = (lines: readonly string[]): TriggerUnit | undefined => {
  const properties = new Map(pairsIn(lines));
  const [unit, active, sub = ''] = ['Id', 'ActiveState', 'SubState'].map((name) => properties.get(name));
  if (!unit || !active) return undefined;
  const intervalsMs = lines.flatMap(intervalsOf);
  const date = sanitiseLine(properties.get('NextElapseUSecRealtime') ?? '', DATE_CHARS);
  return {
    unit,
    active: sanitiseLine(active, DATE_CHARS),
    ...(lines.some((line) => REPEATS.test(line)) && { repeatingSub: sanitiseLine(sub, DATE_CHARS) }),
    // 0 and `infinity` mean never.
    lastMs: spanMs(properties.get('LastTriggerUSecMonotonic')) || undefined,
    nextMs: spanMs(properties.get('NextElapseUSecMonotonic')) || undefined,
    nextDate: /\d/u.test(date) ? date : undefined,
    ...(intervalsMs.length > 0 && { everyMs: Math.min(...intervalsMs) }),
  };
};

export const parseTriggers = (text: string): readonly TriggerUnit[] =>
  blocksIn(linesOf(text)).flatMap((lines) => triggerOf(lines) ?? []);

/** The names of the triggers of these units, all or those for which `isWanted` holds. */
export const triggerNames = (
  units: readonly UnitFacts[],
  isWanted: (trigger: TriggerUnit) => boolean = () => true,
): readonly UnitName[] => [
  ...new Set(units.flatMap(({ triggers = [] }) => triggers.filter(isWanted).map(({ unit }) => unit))),
];

/** Returns the units with each trigger replaced by its state from `triggerStates`, where there is one. */
export const withTriggers = (
  units: readonly UnitFacts[],
  triggerStates: readonly TriggerUnit[],
): readonly UnitFacts[] => {
  const byName = new Map(triggerStates.map((trigger) => [trigger.unit, trigger]));
  return units.map((unit) =>
    unit.triggers === undefined
      ? unit
      : { ...unit, triggers: unit.triggers.map((trigger) => byName.get(trigger.unit) ?? trigger) },
  );
};
