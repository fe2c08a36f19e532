/** Renders what systemd reports about an instance's unit, or why that is not known. */

import { unitLabel } from '../../core/actions/action-name.ts';
import { lastStartNote } from '../../core/actions/start-limit.ts';
import { isThrottled, reachedLimit } from '../../core/facts/memory-limit.ts';
import { isMute } from '../../core/health/first-poll.ts';
import { inService, isDownForGood, isIdle } from '../../core/health/inactive-reason.ts';
import { skipAdvice, skippedBy } from '../../core/health/skipped-start.ts';
import { loadFault, unitNotes } from '../../core/health/unit-file-notes.ts';
import { contradiction, isFailing, wasDropped } from '../../core/health/unit-verdict.ts';
import type { InstanceState, StepState } from '../../core/model/cluster.ts';
import type { LinkState, NodeUnits, UnitFacts } from '../../core/model/observation.ts';
import { memoryItems } from '../../core/reason/memory-text.ts';
import { reasonText } from '../../core/reason/text.ts';
import { resultText } from '../../core/reason/unit-end.ts';
import { formatAge, plural } from '../../core/text/durations.ts';
import { serviceByName } from '../../core/topology/graph.ts';
import { unitsOf } from '../../core/topology/service-units.ts';
import { isUserUnit, systemctlText, userUnit } from '../../core/topology/user-units.ts';
import { type AppState, shown } from '../../store/state.ts';
import type { Line } from '../paint.ts';
import { labelled, labelledItems, paragraph, section } from './page.ts';

/** How long the unit has been in its state, by the node's monotonic clock: its wall clock may be wrong. */
const sinceText = (unit: UnitFacts, snapshot: NodeUnits, nowMs: number): string => {
  const { monotonicMs } = snapshot;
  const at = unit.stateChangeMs ?? unit.activeEnterMs;
  if (monotonicMs === undefined || at === undefined || at === 0) return '';
  return ` for ${formatAge(monotonicMs - at + (nowMs - snapshot.atMs))}`;
};

const exitText = (unit: UnitFacts): string => {
  const words = resultText(unit);
  return words === '' || words === unit.result ? words : `${words} (${unit.result})`;
};

const bootText = ({ unitFile }: UnitFacts): readonly string[] => {
  if (unitFile === undefined || unitFile === '') return [];
  return [unitFile === 'enabled' || unitFile === 'disabled' ? `${unitFile} at boot` : unitFile];
};

const isRunning = ({ active }: UnitFacts): boolean => active === 'active' || active === 'activating';

/** Why there are no facts about the unit, and what would help. */
export const linkLines = (link: LinkState | undefined, columns: number): readonly Line[] => {
  switch (link?.state) {
    case undefined:
    case 'none':
      return paragraph('No ssh to this node: no data from systemd.', columns, 'faint');
    case 'connecting':
      return paragraph('ssh is connecting.', columns, 'starting');
    case 'up':
      return [];
    case 'failed':
      return [
        ...paragraph(
          `${isMute(link) ? 'ssh works, but' : 'ssh fails:'} ${link.failure.detail}`,
          columns,
          'degraded',
        ),
        ...paragraph(link.failure.remedy, columns),
      ];
    default:
      return link satisfies never;
  }
};

/** What is wrong with a step: "exit 1 (exit-code) · 5 restarts", "left behind", "behind chainfire". */
const wrongText = (step: StepState, unit: UnitFacts): readonly string[] => {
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
      return step.by === undefined ? [] : [`behind ${step.by.replace(/\.service$/u, '')}`];
    default:
      return step.state satisfies never;
  }
};

const DROPPED =
  "journalctl -b | grep 'ordering cycle' shows whether systemd dropped its start; a start by hand brings it up";

/** How to bring up a unit that systemd cannot start or has not started. */
const adviceFor = (unit: UnitFacts): string => {
  const fault = loadFault(unit);
  if (fault !== undefined) return fault.advice(unit.unit);
  const [trigger] = unit.triggers ?? [];
  if (trigger !== undefined && isIdle(unit))
    return systemctlText('start', isUserUnit(unit.unit) ? userUnit(trigger.unit) : trigger.unit);
  if (skippedBy(unit) !== undefined) return skipAdvice(unit.unit);
  return wasDropped(unit) ? DROPPED : '';
};

/** The command that repairs a step; empty if something else must be repaired first, or if systemd retries by itself. */
const stepRepair = (state: AppState, step: StepState, unit: UnitFacts): string => {
  const advice = adviceFor(unit);
  if (advice !== '') return advice;
  if (step.state === 'left-behind') return `systemctl start ${state.topology.firstBoot.ready.unit}`;
  return unit.active === 'failed'
    ? `systemctl reset-failed ${step.unit}, then systemctl restart it once its cause is gone`
    : '';
};

/** The first-boot steps of the instance's service: without its join step, a member stays outside its cluster. */
const stepLines = (
  state: AppState,
  instance: InstanceState,
  snapshot: NodeUnits,
  columns: number,
): readonly Line[] =>
  state.topology.firstBoot.steps
    .filter((step) => step.service === instance.service)
    .flatMap((step, index) => {
      const unit = snapshot.units.find((other) => other.unit === step.unit);
      if (unit === undefined) return [];
      const wrong = shown(state)
        .cluster.nodes.get(instance.node)
        ?.steps.find((other) => other.unit === step.unit);
      const words = [
        step.unit.replace(/\.service$/u, ''),
        ...(unit.load === 'not-found'
          ? ['not on this node']
          : [`${unit.active} (${unit.sub})${sinceText(unit, snapshot, shown(state).nowMs)}`]),
        ...(wrong === undefined ? [] : wrongText(wrong, unit)),
      ];
      const tone = wrong === undefined ? 'plain' : wrong.state === 'failed' ? 'down' : 'degraded';
      return [
        ...labelledItems(index === 0 ? 'first boot' : '', words, columns, tone),
        ...labelled('repair', wrong === undefined ? '' : stepRepair(state, wrong, unit), columns, 'strong'),
      ];
    });

/** How to repair a unit that stayed down when its dependency came back, or that waits for a step that was not done. */
const repairLines = (state: AppState, instance: InstanceState, columns: number): readonly Line[] => {
  const { left } = instance;
  if (left === undefined) return [];
  const target = state.topology.firstBoot.ready.unit;
  const after = left.after.replace(/\.service$/u, '');
  return [
    ...labelled('why', `it stopped with ${after}, and was not started again with it`, columns, 'down'),
    ...labelled('repair', `systemctl start ${target}: starts everything that is down`, columns, 'strong'),
  ];
};

/** Faults that systemd reports for the unit's file, and contradictions to an endpoint that answers. */
const noteLines = (instance: InstanceState, unit: UnitFacts, columns: number): readonly Line[] => {
  const fault = loadFault(unit);
  const against = instance.verdict === 'ok' ? reasonText(contradiction(unit)) : '';
  return [
    ...labelled('load', fault === undefined ? '' : `${fault.kind}: ${fault.words}`, columns, 'down'),
    ...labelled('repair', adviceFor(unit), columns, 'strong'),
    ...labelled('note', against, columns, 'degraded'),
    ...(fault === undefined ? unitNotes(unit) : []).flatMap(({ advice }) =>
      labelled('note', advice, columns, 'degraded'),
    ),
  ];
};

const ago = (atMs: number | undefined, { monotonicMs, atMs: seenMs }: NodeUnits, nowMs: number): string =>
  atMs === undefined || monotonicMs === undefined
    ? ''
    : `${formatAge(Math.abs(monotonicMs + nowMs - seenMs - atMs))}`;

/** "shop-backup.timer, elapsed 3 h ago, next Fri 2026-12-25 02:00:00 UTC". */
const triggerLines = (
  unit: UnitFacts,
  snapshot: NodeUnits,
  nowMs: number,
  columns: number,
): readonly Line[] =>
  (unit.triggers ?? []).flatMap((trigger, index) => {
    const { active = 'active', lastMs, nextMs, nextDate } = trigger;
    const isActive = active === 'active';
    const [last, next] = [ago(lastMs, snapshot, nowMs), ago(nextMs, snapshot, nowMs)];
    const words = [
      trigger.unit,
      ...(isActive ? [] : [active]),
      ...(last === '' ? [] : [`last ${last} ago`]),
      ...(nextDate === undefined ? [] : [`next ${nextDate}`]),
      ...(next === '' || nextDate !== undefined ? [] : [`next in ${next}`]),
    ];
    return labelledItems(index === 0 ? 'started by' : '', words, columns, isActive ? 'plain' : 'down');
  });

/** What a unit uses that is not well: without memory it is slow, or it is killed. */
const memoryLines = ({ memory }: UnitFacts, columns: number): readonly Line[] => {
  if (memory === undefined) return [];
  const isShort = isThrottled(memory) || reachedLimit(memory) !== undefined;
  return labelledItems('memory', memoryItems(memory), columns, isShort ? 'degraded' : 'plain');
};

/** More units than this are only counted, if they run. */
const UNITS_SHOWN = 12;

/** "stopped and not enabled: worker@2, worker@3". */
const forgottenText = (names: readonly string[]): string => {
  const more = names.length > UNITS_SHOWN ? [`and ${names.length - UNITS_SHOWN} more`] : [];
  return `stopped and not enabled: ${[...names.slice(0, UNITS_SHOWN), ...more].join(', ')}`;
};

/** One line for each unit of an instance that has several, those that are down first. */
const eachUnitLines = (
  all: readonly UnitFacts[],
  snapshot: NodeUnits,
  nowMs: number,
  columns: number,
): readonly Line[] => {
  const isDown = (unit: UnitFacts): boolean => isFailing(unit) || isDownForGood(unit);
  const units = inService(all);
  const forgotten = all.filter((unit) => !units.includes(unit)).map(({ unit }) => unitLabel(unit));
  const listed = [...units.filter(isDown), ...units.filter((unit) => !isDown(unit))];
  const kept = listed.slice(0, Math.max(UNITS_SHOWN, units.filter(isDown).length));
  return [
    ...section(`${units.length} units`),
    ...kept.flatMap((unit) => {
      const state = `${unit.active} (${unit.sub})${sinceText(unit, snapshot, nowMs)}`;
      const words = [unitLabel(unit.unit), state, ...(isDown(unit) ? [exitText(unit)] : [])].filter(Boolean);
      return paragraph(words.join(' · '), columns, isDown(unit) ? 'down' : 'plain');
    }),
    ...(kept.length === units.length
      ? []
      : paragraph(`and ${units.length - kept.length} more that run`, columns, 'faint')),
    ...(forgotten.length === 0 ? [] : paragraph(forgottenText(forgotten), columns, 'faint')),
  ];
};

/** The section about the units of one instance; of several, the one that tells how the whole is comes in full. */
export const unitSection = (state: AppState, instance: InstanceState, columns: number): readonly Line[] => {
  const { facts, nowMs } = shown(state);
  const snapshot = facts.units.get(instance.node);
  const { unit } = instance;
  if (unit === undefined || snapshot === undefined) {
    const lines = linkLines(facts.links.get(instance.node), columns);
    return [
      ...section('Unit'),
      ...(lines.length > 0 ? lines : paragraph('No data from systemd yet.', columns, 'faint')),
    ];
  }
  const service = serviceByName(state.topology, instance.service);
  const units = service === undefined ? [] : unitsOf(service, snapshot);
  return [
    ...(units.length > 1 ? eachUnitLines(units, snapshot, nowMs, columns) : []),
    ...section(units.length > 1 ? unitLabel(unit.unit) : 'Unit'),
    ...labelledItems('unit', [unit.unit, ...bootText(unit)], columns),
    ...labelledItems(
      'state',
      [
        `${unit.active} (${unit.sub})${sinceText(unit, snapshot, nowMs)}`,
        ...(unit.restarts === undefined ? [] : [plural(unit.restarts, 'restart')]),
        ...(unit.mainPid === undefined || unit.mainPid === 0 ? [] : [`pid ${unit.mainPid}`]),
      ],
      columns,
    ),
    ...triggerLines(unit, snapshot, nowMs, columns),
    ...repairLines(state, instance, columns),
    ...noteLines(instance, unit, columns),
    ...labelled('note', lastStartNote(facts, instance.node, unit, nowMs) ?? '', columns, 'degraded'),
    ...labelled('result', exitText(unit), columns, 'down'),
    ...memoryLines(unit, columns),
    ...labelled(isRunning(unit) ? 'says' : 'last status', unit.statusText ?? '', columns),
    ...stepLines(state, instance, snapshot, columns),
    ...labelled('updated', `${formatAge(nowMs - snapshot.atMs)} ago`, columns, 'faint'),
  ];
};
