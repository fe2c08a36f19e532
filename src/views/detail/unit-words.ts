import { reasonText } from '../../diagnose/reasons/text.ts';
import { resultText } from '../../diagnose/reasons/unit-end.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { StepState } from '../../model/cluster.ts';
import { loadFault, skipAdvice } from '../../model/load-faults.ts';
import type { NodeUnits, TriggerUnit, UnitFacts } from '../../model/observation.ts';
import { formatAge, plural } from '../../model/text/durations.ts';
import { isUserUnit, systemctlText, userUnit } from '../../model/topology/service-units.ts';
import {
  elapsedOnNode,
  hasFailed,
  isArmed,
  isChosenAtBoot,
  isIdle,
  skippedBy,
  wasDropped,
} from '../../model/unit.ts';
import type { AppState } from '../../state/state.ts';

/** "active (running) for 3 h", by the node's monotonic clock: its wall clock may be wrong. */
export const activeText = (unit: UnitFacts, snapshot: NodeUnits, nowMs: number): string => {
  const ms = elapsedOnNode(snapshot, unit.stateChangeMs ?? unit.activeEnterMs, nowMs);
  return `${unit.active} (${unit.sub})${ms === undefined ? '' : ` for ${formatAge(ms)}`}`;
};

export const exitText = (unit: UnitFacts): string => {
  const words = resultText(unit);
  return words === '' || words === unit.result ? words : `${words} (${unit.result})`;
};

export const bootText = ({ unitFile }: UnitFacts): readonly string[] => {
  if (!unitFile) return [];
  return [isChosenAtBoot({ unitFile }) ? `${unitFile} at boot` : unitFile];
};

/** What is wrong with a step: "exit 1 (exit-code) · 5 restarts", "left behind", "behind chainfire". */
export const wrongText = (step: StepState, unit: UnitFacts): readonly string[] => {
  switch (step.state) {
    case 'failed': {
      const exit = exitText(unit);
      const restarts = unit.restarts ?? 0;
      return [
        exit === '' ? reasonText(step.reason) : exit,
        ...(restarts > 0 ? [plural(restarts, 'restart')] : []),
      ];
    }
    case 'left-behind':
      return [reasonText(step.reason)];
    case 'held':
      return step.by === undefined ? [] : [`behind ${unitLabel(step.by)}`];
    default:
      return step.state satisfies never;
  }
};

const DROPPED =
  "journalctl -b | grep 'ordering cycle' shows whether systemd dropped its start; a manual start brings it up";

/** How to bring up a unit that systemd cannot start or has not started. */
export const adviceFor = (unit: UnitFacts): string => {
  const fault = loadFault(unit);
  if (fault !== undefined) return fault.advice(unit.unit);
  const [trigger] = unit.triggers ?? [];
  if (trigger !== undefined && isIdle(unit))
    return systemctlText('start', isUserUnit(unit.unit) ? userUnit(trigger.unit) : trigger.unit);
  if (skippedBy(unit) !== undefined) return skipAdvice(unit.unit);
  return wasDropped(unit) ? DROPPED : '';
};

/** The command that repairs a step; empty if something else must be repaired first, or if systemd retries by itself. */
export const stepRepair = (state: AppState, step: StepState, unit: UnitFacts): string => {
  const advice = adviceFor(unit);
  if (advice !== '') return advice;
  if (step.state === 'left-behind') return `systemctl start ${state.topology.firstBoot.ready.unit}`;
  return hasFailed(unit)
    ? `systemctl reset-failed ${step.unit}, then systemctl restart it once its cause is gone`
    : '';
};

const ago = (atMs: number | undefined, { monotonicMs, atMs: seenMs }: NodeUnits, nowMs: number): string =>
  atMs === undefined || monotonicMs === undefined
    ? ''
    : `${formatAge(Math.abs(monotonicMs + nowMs - seenMs - atMs))}`;

/** "shop-backup.timer", "last 3 h ago", "next Fri 2026-12-25 02:00:00 UTC". */
export const triggerItems = (trigger: TriggerUnit, snapshot: NodeUnits, nowMs: number): readonly string[] => {
  const { active = '', lastMs, nextMs, nextDate } = trigger;
  const [last, next] = [ago(lastMs, snapshot, nowMs), ago(nextMs, snapshot, nowMs)];
  return [
    trigger.unit,
    ...(isArmed(trigger) ? [] : [active]),
    ...(last === '' ? [] : [`last ${last} ago`]),
    ...(nextDate === undefined ? [] : [`next ${nextDate}`]),
    ...(next === '' || nextDate !== undefined ? [] : [`next in ${next}`]),
  ];
};

/** More units than this are only counted, if they run. */
export const UNITS_SHOWN = 12;

/** "stopped and not enabled: worker@2, worker@3". */
export const forgottenText = (names: readonly string[]): string => {
  const more = names.length > UNITS_SHOWN ? [`and ${names.length - UNITS_SHOWN} more`] : [];
  return `stopped and not enabled: ${[...names.slice(0, UNITS_SHOWN), ...more].join(', ')}`;
};
