/**
 * Shows what systemd reports about an instance's unit, or why that is not known. A step is a one-shot unit that sets
 * the service up at the first boot.
 */

import { Fragment, type ReactElement } from 'react';
import { unitContradictionOf } from '../../diagnose/health/unit-verdict.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { memoryItems, resultText } from '../../diagnose/reasons/unit-end.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { InstanceState, StepState } from '../../model/cluster.ts';
import { loadFault, skipAdvice, unitNotes } from '../../model/load-faults.ts';
import { isSystemdSilent } from '../../model/lookup.ts';
import { isThrottled, reachedLimit } from '../../model/memory-limit.ts';
import type { NodeUnits, SshState, TriggerUnit, UnitFacts } from '../../model/observation.ts';
import { formatAge } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { formatCpu, formatSize } from '../../model/text/quantities.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { isUserUnit, systemctlText, unitsOf, userUnit } from '../../model/topology/service-units.ts';
import {
  CLD_EXITED,
  elapsedOnNode,
  hasFailed,
  isActivating,
  isEnabledOrDisabled,
  isIdle,
  isInactive,
  isMissing,
  isRunning,
  isTriggerActive,
  isUp,
  skippedBy,
  staysDown,
  unitIn,
  wasStartJobDropped,
  withoutUnloadedUnits,
} from '../../model/unit-state.ts';
import { jobSummariesOf } from '../../state/job-summaries.ts';
import { displayedData } from '../../state/state.ts';
import { Field, Section } from '../parts/page.tsx';
import { ItemsField, Note } from './fields.tsx';

/** "active (running) for 3 h", by the node's monotonic clock: its wall clock may be wrong. */
const activeText = (unit: UnitFacts, snapshot: NodeUnits, nowMs: number): string => {
  const ms = elapsedOnNode(snapshot, unit.stateChangeMs ?? unit.activeEnterMs, nowMs);
  return `${unit.active} (${unit.sub})${ms === undefined ? '' : ` for ${formatAge(ms)}`}`;
};

const exitText = (unit: UnitFacts): string => {
  const description = resultText(unit);
  return description === '' || description === unit.result ? description : `${description} (${unit.result})`;
};

const bootText = ({ unitFile }: UnitFacts): readonly string[] => {
  if (!unitFile) return [];
  return [isEnabledOrDisabled({ unitFile }) ? `${unitFile} at boot` : unitFile];
};

/** Describes a step's fault: "exit 1 (exit-code)" and "5 restarts", or "waits for chainfire". */
const stepFaultItems = (step: StepState, unit: UnitFacts): readonly string[] => {
  switch (step.state) {
    case 'failed': {
      const restarts = unit.restarts ?? 0;
      const result = exitText(unit) || reasonText(step.reason);
      return restarts > 0 ? [result, plural(restarts, 'restart')] : [result];
    }
    case 'late':
    case 'not-started':
      return [reasonText(step.reason)];
    case 'held':
      return step.by === undefined ? [] : [`waits for ${unitLabel(step.by)}`];
  }
};

const DROPPED_START_ADVICE =
  "journalctl -b | grep 'ordering cycle' shows whether systemd dropped its start; a manual start brings it up";

/** How to bring up a unit that systemd cannot start or has not started. */
const adviceFor = (unit: UnitFacts): string => {
  const fault = loadFault(unit);
  if (fault !== undefined) return fault.advice(unit.unit);
  const [trigger] = unit.triggers ?? [];
  if (trigger !== undefined && isIdle(unit))
    return systemctlText('start', isUserUnit(unit.unit) ? userUnit(trigger.unit) : trigger.unit);
  if (skippedBy(unit) !== undefined) return skipAdvice(unit.unit);
  return wasStartJobDropped(unit) ? DROPPED_START_ADVICE : '';
};

/** The command that repairs a step; empty if something else must be repaired first, or if systemd retries by itself. */
const stepRepair = (step: StepState, unit: UnitFacts): string => {
  const advice = adviceFor(unit);
  if (advice !== '') return advice;
  if (step.state === 'not-started') return `systemctl start ${step.unit}`;
  return hasFailed(unit)
    ? `systemctl reset-failed ${step.unit}, then systemctl restart it once its cause is gone`
    : '';
};

/** Formats how far `atMs`, on the node's monotonic clock, is from now in either direction; empty if unknown. */
const distanceFromNow = (
  atMs: number | undefined,
  { monotonicMs, atMs: seenMs }: NodeUnits,
  nowMs: number,
): string =>
  atMs === undefined || monotonicMs === undefined
    ? ''
    : formatAge(Math.abs(monotonicMs + nowMs - seenMs - atMs));

/** "shop-backup.timer", "last 3 h ago", "next Fri 2026-12-25 02:00:00 UTC". */
const triggerItems = (trigger: TriggerUnit, snapshot: NodeUnits, nowMs: number): readonly string[] => {
  const { active = '', lastMs, nextMs, nextDate } = trigger;
  const last = distanceFromNow(lastMs, snapshot, nowMs);
  const next = distanceFromNow(nextMs, snapshot, nowMs);
  return [
    trigger.unit,
    ...(isTriggerActive(trigger) ? [] : [active]),
    ...(last === '' ? [] : [`last ${last} ago`]),
    ...(nextDate === undefined ? [] : [`next ${nextDate}`]),
    ...(next === '' || nextDate !== undefined ? [] : [`next in ${next}`]),
  ];
};

/** "ended 3 h ago with exit 0"; empty if the job runs, has failed, or has not run since the boot. */
const lastRunText = (unit: UnitFacts, snapshot: NodeUnits, nowMs: number): string => {
  const age = distanceFromNow(unit.inactiveEnterMs || undefined, snapshot, nowMs);
  const hasEnded = isInactive(unit) && unit.execMainCode === CLD_EXITED && age !== '';
  return hasEnded ? `ended ${age} ago with exit ${unit.exitCode ?? 0}` : '';
};

/** Running units beyond this number are only counted. */
const LISTED_UNITS_MAX = 12;

/** "stopped and not enabled: worker@2, worker@3". */
const unusedUnitsText = (names: readonly string[]): string => {
  const more = names.length > LISTED_UNITS_MAX ? [`and ${names.length - LISTED_UNITS_MAX} more`] : [];
  return `stopped and not enabled: ${[...names.slice(0, LISTED_UNITS_MAX), ...more].join(', ')}`;
};

const useNow = (): number => useSelector((state) => displayedData(state).nowMs);

/** Why ssh gives no facts, and what would help. */
export const SshProblem = ({ connection }: { readonly connection: SshState | undefined }): ReactElement => {
  switch (connection?.state) {
    case undefined:
    case 'none':
      return <Note tone="faint">No ssh to this node: no data from systemd.</Note>;
    case 'connecting':
      return <Note tone="starting">ssh is connecting.</Note>;
    case 'up':
      return <Note tone="faint">No data from systemd yet.</Note>;
    case 'failed':
      return (
        <>
          <Note tone="degraded">{`${isSystemdSilent(connection) ? 'ssh works, but' : 'ssh fails:'} ${connection.failure.detail}`}</Note>
          <Note>{connection.failure.remedy}</Note>
        </>
      );
  }
};

type Props = { readonly instance: InstanceState; readonly unit: UnitFacts; readonly snapshot: NodeUnits };

/** The first-boot steps of the instance's service: without its join step, a member stays outside its cluster. */
const BootSteps = ({ instance, snapshot }: Omit<Props, 'unit'>) => {
  const state = useAppState();
  const unfinishedSteps = useCluster().nodes.get(instance.node)?.steps ?? [];
  return state.topology.firstBoot.steps
    .filter(({ service }) => service === instance.service)
    .flatMap((step) => unitIn(snapshot, step.unit) ?? [])
    .map((unit, index) => {
      const faultyStep = unfinishedSteps.find((step) => step.unit === unit.unit);
      const active = isMissing(unit)
        ? 'not on this node'
        : activeText(unit, snapshot, displayedData(state).nowMs);
      return (
        <Fragment key={unit.unit}>
          <ItemsField
            label={index === 0 ? 'first boot' : ''}
            items={[unitLabel(unit.unit), active, ...(faultyStep ? stepFaultItems(faultyStep, unit) : [])]}
            tone={faultyStep && (faultyStep.state === 'failed' ? 'down' : 'degraded')}
          />
          <Field label="repair" tone="strong">
            {faultyStep && stepRepair(faultyStep, unit)}
          </Field>
        </Fragment>
      );
    });
};

/** The programs or containers that run inside the unit, those with a problem first. */
const Programs = ({ instance, unit }: Omit<Props, 'snapshot'>) => {
  const programs = useCluster().facts.programs.get(instance.node) ?? [];
  const items = programs
    .filter((program) => program.unit === unit.unit)
    .toSorted((a, b) => Number(a.state === 'running') - Number(b.state === 'running'))
    .map(({ name, state }) => `${name} ${state}`);
  return items.length > 0 && <ItemsField label="contains" items={items} />;
};

/** What keeps the unit from running, now or after a reboot, and how to repair it. */
const Faults = ({ instance, unit }: Omit<Props, 'snapshot'>) => {
  const stoppedWith = instance.stoppedWith?.after;
  const fault = loadFault(unit);
  const notes = [
    instance.verdict === 'ok' ? reasonText(unitContradictionOf(unit)) : '',
    ...(fault === undefined ? unitNotes(unit) : []).map(({ advice }) => advice),
  ];
  return (
    <>
      <Field label="why" tone="down">
        {stoppedWith && `it stopped with ${unitLabel(stoppedWith)}, and was not started again with it`}
      </Field>
      <Field label="repair" tone="strong">
        {stoppedWith && ':bring up starts the stopped services of this node'}
      </Field>
      <Field label="load" tone="down">
        {fault && `${fault.kind}: ${fault.message}`}
      </Field>
      <Field label="repair" tone="strong">
        {adviceFor(unit)}
      </Field>
      {notes.filter(Boolean).map((note) => (
        <Field key={note} label="note" tone="degraded">
          {note}
        </Field>
      ))}
    </>
  );
};

const UnitFields = ({ instance, unit, snapshot }: Props) => {
  const nowMs = useNow();
  const { memory, restarts, mainPid, triggers = [] } = unit;
  const hasJobSection = jobSummariesOf(useCluster()).some(({ service }) => service === instance.service);
  const usage = isUp(unit) ? snapshot.usage?.find((one) => one.unit === unit.unit) : undefined;
  const usageItems = [
    ...(usage?.memory === undefined || memory ? [] : [formatSize(usage.memory)]),
    ...(usage?.cpu === undefined ? [] : [`${formatCpu(usage.cpu)} CPU`]),
  ];
  return (
    <>
      <ItemsField label="unit" items={[unit.unit, ...bootText(unit)]} />
      <ItemsField
        label="state"
        items={[
          activeText(unit, snapshot, nowMs),
          ...(restarts === undefined ? [] : [plural(restarts, 'restart')]),
          ...(mainPid ? [`pid ${mainPid}`] : []),
        ]}
      />
      {usageItems.length > 0 && <ItemsField label="uses" items={usageItems} />}
      {triggers.map((trigger, index) => (
        <ItemsField
          key={trigger.unit}
          label={index === 0 ? 'started by' : ''}
          items={triggerItems(trigger, snapshot, nowMs)}
          tone={isTriggerActive(trigger) ? 'plain' : 'down'}
        />
      ))}
      <Field label="last run">
        {triggers.length > 0 && !hasJobSection && lastRunText(unit, snapshot, nowMs)}
      </Field>
      <Faults instance={instance} unit={unit} />
      <Field label="result" tone="down">
        {exitText(unit)}
      </Field>
      {memory && (
        <ItemsField
          label="memory"
          items={memoryItems(memory)}
          tone={isThrottled(memory) || reachedLimit(memory) !== undefined ? 'degraded' : 'plain'}
        />
      )}
      <Field label={isRunning(unit) || isActivating(unit) ? 'status' : 'last status'}>
        {unit.statusText}
      </Field>
      <Programs instance={instance} unit={unit} />
      <BootSteps instance={instance} snapshot={snapshot} />
      <Field label="updated" tone="faint">{`${formatAge(nowMs - snapshot.atMs)} ago`}</Field>
    </>
  );
};

type UnitListProps = { readonly all: readonly UnitFacts[]; readonly snapshot: NodeUnits };

/** One line for each unit of an instance that has several, those that are down first. */
const UnitList = ({ all, snapshot }: UnitListProps) => {
  const nowMs = useNow();
  const units = withoutUnloadedUnits(all);
  const unusedNames = all.filter((unit) => !units.includes(unit)).map(({ unit }) => unitLabel(unit));
  const downUnits = units.filter(staysDown);
  const listedUnits = [...downUnits, ...units.filter((unit) => !staysDown(unit))].slice(
    0,
    Math.max(LISTED_UNITS_MAX, downUnits.length),
  );
  return (
    <Section title={`${units.length} units`}>
      {listedUnits.map((unit) => (
        <Note key={unit.unit} tone={staysDown(unit) ? 'down' : 'plain'}>
          {[unitLabel(unit.unit), activeText(unit, snapshot, nowMs), staysDown(unit) && exitText(unit)]
            .filter(Boolean)
            .join(' · ')}
        </Note>
      ))}
      {listedUnits.length < units.length && (
        <Note tone="faint">{`and ${units.length - listedUnits.length} more that are running`}</Note>
      )}
      {unusedNames.length > 0 && <Note tone="faint">{unusedUnitsText(unusedNames)}</Note>}
    </Section>
  );
};

/** Shows the instance's unit. Several units are listed, and the one that decides the verdict is shown in full. */
export const UnitSection = ({ instance }: { readonly instance: InstanceState }) => {
  const state = useAppState();
  const { facts } = displayedData(state);
  const snapshot = facts.units.get(instance.node);
  const { unit } = instance;
  if (unit === undefined || snapshot === undefined) {
    return (
      <Section title="Unit">
        <SshProblem connection={facts.connections.get(instance.node)} />
      </Section>
    );
  }
  const service = serviceByName(state.topology, instance.service);
  const units = service === undefined ? [] : unitsOf(service, snapshot);
  return (
    <>
      {units.length > 1 && <UnitList all={units} snapshot={snapshot} />}
      <Section title={units.length > 1 ? unitLabel(unit.unit) : 'Unit'}>
        <UnitFields instance={instance} unit={unit} snapshot={snapshot} />
      </Section>
    </>
  );
};
