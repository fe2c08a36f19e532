/**
 * Translates an action into its list of planned changes. The verb matters only up to here: the hazards, the forecast
 * and the safety rules get the list, and so treat a start alike whether a command, a dependency or a boot causes it.
 * Pure.
 */

import { reasonText } from '../../diagnose/reasons/text.ts';
import { predictedRestartFailure } from '../../diagnose/steps/start-warnings.ts';
import type { CustomCommand } from '../../model/action.ts';
import { isBuiltInReboot, isPatch, isTyped } from '../../model/actions/custom-command.ts';
import { isReadingLine } from '../../model/actions/reading-commands.ts';
import { verbs } from '../../model/actions/verbs.ts';
import { isSystemdSilent } from '../../model/lookup.ts';
import {
  changedUnits,
  changesOfKind,
  type PlannedChange,
  type UnitChange,
} from '../../model/planned-change.ts';
import { isJobType, propagate } from '../../model/propagation.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { awaitsActivation, isDownForGood, unitIn, withWatchedAlias } from '../../model/unit-state.ts';
import {
  type ActionContext,
  type AffectedUnits,
  type NodeFacts,
  needsDaemonReload,
  unitsStartedBy,
} from './affected-units.ts';
import { configTestOf } from './config-tests.ts';
import { touchedUnits } from './conflicts.ts';
import { rebootChanges } from './reboot.ts';
import { unreadHazard } from './unchecked.ts';
import { unitList } from './unit-names.ts';

export const UNKNOWN_EFFECT = 'The effect of this command is unknown.';

/** The input of all safety checks. It deliberately has neither the verb nor the target of the action. */
export type ChangeSet = NodeFacts & { readonly changes: readonly PlannedChange[] };

/** Returns the settings by the names under which the units are polled, with their state from the newer snapshot. */
const currentSettings = ({ cluster, target, snapshot, verb }: ActionContext): NodeFacts['settings'] => {
  const storedSettings = cluster.facts.unitSettings.get(target.node);
  // Without D-Bus, the settings cannot be read, and a bring-up is the action that starts D-Bus again.
  const startsBus = verb === 'bring-up' && isSystemdSilent(cluster.facts.connections.get(target.node));
  if (storedSettings === undefined || startsBus) return undefined;
  const watchedName = (unit: string): UnitName => withWatchedAlias(snapshot, { unit }).unit;
  // A restart does not follow `PropagatesStopTo=` in systemd 252. It does in 257.
  const ignoresStopPropagation =
    verbs[verb].change === 'restart' && Number.parseInt(snapshot?.systemdVersion ?? '', 10) <= 252;
  return new Map(
    storedSettings
      .filter(({ unit }) => watchedName(unit) === unit)
      .map((unitSettings) => {
        const facts = unitIn(snapshot, unitSettings.unit);
        const isActive =
          facts === undefined ? unitSettings.isActive : !isDownForGood(facts) && !awaitsActivation(facts);
        const values = new Map(
          [...unitSettings.values].map(([name, items]) => [name, items.map(watchedName)]),
        );
        if (ignoresStopPropagation) values.delete('PropagatesStopTo');
        return [unitSettings.unit, { ...unitSettings, isActive, values }];
      }),
  );
};

/** Returns the changes that follow from the command and the topology. */
const topologyChanges = (context: ActionContext, affected: AffectedUnits): readonly UnitChange[] => {
  const { change } = verbs[context.verb];
  const changesOf = (units: readonly UnitName[], kind: UnitChange['kind'], origin: UnitChange['origin']) =>
    [...new Set(units)].map((unit): UnitChange => ({ kind, node: context.target.node, unit, origin }));
  return [
    ...changesOf(affected.units, change, 'named'),
    ...changesOf(affected.propagatesTo, change === 'kill' ? 'stop' : change, 'topology'),
    ...changesOf(unitsStartedBy({ ...context, ...affected }), 'start', 'topology'),
  ];
};

/** Adds the jobs that systemd would derive from the units' settings, and an unknown change for unreadable units. */
const withSystemdJobs = (
  { node, settings }: NodeFacts,
  expectedChanges: readonly UnitChange[],
  roots: readonly UnitName[],
  type: UnitChange['kind'],
): readonly PlannedChange[] => {
  if (settings === undefined || !isJobType(type)) return expectedChanges;
  const { jobs, unread } = propagate(
    roots.map((unit) => ({ unit, type })),
    (unit) => settings.get(unit),
  );
  const derivedChanges = jobs
    .filter((job) => !expectedChanges.some(({ unit, kind }) => unit === job.unit && kind === job.type))
    .map(({ unit, type: kind, from }): UnitChange => ({ kind, node, unit, origin: 'systemd', from }));
  const description = unreadHazard(`the settings of ${unitList(unread)}`);
  return [
    ...expectedChanges,
    ...derivedChanges,
    ...(unread.length === 0 ? [] : [{ kind: 'unknown', node, description } as const]),
  ];
};

/** Returns a change for each other unit whose file was edited, because a daemon-reload applies all of them. */
const otherChangedUnits = (
  { snapshot, node }: NodeFacts,
  units: readonly UnitName[],
): readonly UnitChange[] =>
  (snapshot?.units ?? [])
    .filter(({ unit, needsReload }) => needsReload && !units.includes(unit))
    .map(({ unit }) => ({ kind: 'daemon-reload', node, unit, origin: 'systemd' }));

/** Returns the changes of a systemctl verb: those that the topology predicts, and those that systemd adds. */
const systemctlChanges = (
  context: ActionContext,
  affected: AffectedUnits,
  facts: NodeFacts,
): readonly PlannedChange[] => {
  if (context.verb === 'daemon-reload')
    return [...topologyChanges(context, affected), ...otherChangedUnits(facts, affected.units)];
  // The settings of the boot target are read only for a bring-up, so they are missing until its plan is shown.
  const roots =
    context.verb === 'bring-up'
      ? [...affected.starts, ...affected.units.filter((unit) => facts.settings?.has(unit))]
      : affected.units;
  return [
    ...withSystemdJobs(facts, topologyChanges(context, affected), roots, verbs[context.verb].change),
    ...(needsDaemonReload(context, affected) ? otherChangedUnits(facts, touchedUnits(affected)) : []),
  ];
};

/**
 * Returns the changes of a reboot or a custom command. A custom command may do anything, so it has an unknown change.
 * If it is configured rather than typed ad hoc, it also counts as a reboot or as a restart of its services. A typed
 * command that is known to only read has no changes. A patch counts as a reboot and nothing else, so that the name
 * which confirms its command does not also accept a change that becomes unsafe later.
 */
const commandChanges = (
  command: CustomCommand,
  { units, propagatesTo }: AffectedUnits,
  facts: NodeFacts,
): readonly PlannedChange[] => {
  if (isBuiltInReboot(command) || isPatch(command)) return rebootChanges(facts);
  const { node } = facts;
  if (isTyped(command))
    return isReadingLine(command.adHocLine) ? [] : [{ kind: 'unknown', node, description: UNKNOWN_EFFECT }];
  const assumedChanges = command.reboots
    ? rebootChanges(facts)
    : [...units, ...propagatesTo].map(
        (unit): UnitChange => ({ kind: 'restart', node, unit, origin: 'custom-command' }),
      );
  const description = `${command.name} is a custom command, whose effect is not predicted`;
  return [{ kind: 'unknown', node, description }, ...assumedChanges];
};

/** Marks the restart of a unit whose next start would be skipped, or is expected to fail. */
const withStartObstacle = ({ cluster, topology, node }: NodeFacts, change: PlannedChange): PlannedChange => {
  if (change.kind !== 'restart' || change.staysDown !== undefined) return change;
  // The condition of a first-boot step usually says that its work is done.
  const isMeantToRun = change.origin === 'named' || serviceByUnit(topology, change.unit) !== undefined;
  const condition = isMeantToRun && cluster.facts.conditions.get(node)?.get(change.unit);
  if (condition) return { ...change, staysDown: `${condition} is not met` };
  const test = change.origin === 'reboot' ? configTestOf(cluster, change) : undefined;
  if (test?.state === 'failed')
    return { ...change, staysDown: `its configuration has an error: ${test.detail}` };
  const failure = predictedRestartFailure(cluster, node, change.unit);
  return failure === undefined ? change : { ...change, staysDown: `it ${reasonText(failure)}` };
};

/** Returns everything that the action changes. `affected` has the units that the topology ties to it. */
export const changeSetOf = (context: ActionContext, affected: AffectedUnits): ChangeSet => {
  const { cluster, topology, clusterNode, snapshot, target, customCommand } = context;
  const facts = {
    cluster,
    topology,
    clusterNode,
    snapshot,
    node: target.node,
    settings: currentSettings(context),
  };
  const changes = customCommand
    ? commandChanges(customCommand, affected, facts)
    : systemctlChanges(context, affected, facts);
  return { ...facts, changes: changes.map((change) => withStartObstacle(facts, change)) };
};

/**
 * Adds the polled units that systemd changes in the same way as the named ones, so that their result is verified too.
 */
export const withUnitsToVerify = (
  { verb }: ActionContext,
  affected: AffectedUnits,
  { changes, snapshot, topology }: ChangeSet,
): AffectedUnits => {
  const polledUnits = (kind: UnitChange['kind']): readonly UnitName[] =>
    changedUnits(changesOfKind(changes, kind).filter(({ origin }) => origin === 'systemd')).filter(
      (unit) => unitIn(snapshot, unit) !== undefined && !affected.units.includes(unit),
    );
  const startedServiceUnits =
    verb === 'start' ? polledUnits('start').filter((unit) => serviceByUnit(topology, unit)) : [];
  return {
    ...affected,
    propagatesTo: [...affected.propagatesTo, ...polledUnits(verbs[verb].leavesDown ? 'stop' : 'restart')],
    starts: [...affected.starts, ...startedServiceUnits],
  };
};
