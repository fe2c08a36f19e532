/**
 * Plans one action, which is one verb on one target, before the operator is asked to confirm it. The plan is plain
 * data: the commands, the planned changes, the forecast for quorums and users, the hazards, and any reasons for a
 * refusal. Pure.
 *
 * These sets of units overlap:
 * - `affected.units`: the units of the target itself, which the commands name.
 * - `affected.propagatesTo`: further units that stop or restart with them.
 * - `affected.starts`: further units that are down and start with them.
 * - `allUnits`: those three together.
 * - `startingUnits`: `allUnits` if the verb must leave them healthy, otherwise none; used for the expected duration.
 * - `changeSet.changes`: what happens to each unit, even one that is not polled; used for the forecast and hazards.
 */

import type { Action, ActionRequest, ConcurrentAction, Plan, SkippedUnit } from '../../model/action.ts';
import { targetShortName } from '../../model/actions/action-name.ts';
import {
  type CustomCommand,
  isBuiltInReboot,
  isPatch,
  timeLimitedArgv,
} from '../../model/actions/custom-command.ts';
import { isLimitedToNamedUnits, isRoot, resettableUnitGroups } from '../../model/actions/permissions.ts';
import {
  manualCommandLine,
  RESUME,
  SUDO_ARGV,
  type SudoMode,
  verbCommands,
  verbs,
} from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { isContainer } from '../../model/containers.ts';
import type { InstanceId } from '../../model/inventory.ts';
import { isSystemdSilent, nodeByName } from '../../model/lookup.ts';
import type { NodeRights, UnitFacts } from '../../model/observation.ts';
import { changedUnits, interruptedUnits, startedUnits } from '../../model/planned-change.ts';
import { settingValues } from '../../model/propagation.ts';
import type { SshLineSettings } from '../../model/text/shell-quote.ts';
import { expectedStartupMs, serviceByUnit } from '../../model/topology/graph.ts';
import { isUserUnit } from '../../model/topology/service-units.ts';
import { isSameService, topologyOn } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import { isRunnableJob } from '../../model/unit-state.ts';
import {
  type ActionContext,
  type AffectedUnits,
  affectedUnitsOf,
  needsDaemonReload,
  newestUnitFacts,
} from './affected-units.ts';
import { projectAfterAttempt } from './attempts.ts';
import { uncheckedServerEffects } from './balancer-reload.ts';
import { changedInstances } from './changed-instances.ts';
import type { ChangeSet } from './changes.ts';
import { changeSetOf, withUnitsToVerify } from './changes.ts';
import { configTestRefusals, configTestsOf } from './config-tests.ts';
import { resolveConflicts, touchedUnits } from './conflicts.ts';
import { balancerRefusals, cutConnectionEffects, drainsOf } from './drains.ts';
import { estimateMs } from './estimate.ts';
import { type ForecastScope, forecastChanges } from './forecast.ts';
import { refusalsFor } from './guard.ts';
import { hazardsOf } from './hazards.ts';
import { highestOfRisks, residualRisk } from './risk.ts';
import { assessChanges } from './safety.ts';
import { sideEffectsOf } from './side-effects.ts';
import { killedStops } from './stuck-stops.ts';
import { stopAuthorEffects } from './undone-stops.ts';

export type PlanInput = ActionRequest & {
  readonly cluster: Cluster;
  readonly sudo: boolean;
  /** sudo on the nodes asks for a password. */
  readonly sudoNeedsPassword?: boolean;
  /** ssh settings for the command line that is shown; by default plain ssh. */
  readonly ssh?: SshLineSettings;
  /** Unfinished actions; none by default. */
  readonly running?: readonly Action[];
  /** Plans that will have stopped units on the same node by then; none by default. */
  readonly stoppedBefore?: readonly Plan[];
  /** Earlier steps of the same rollout, which must have succeeded by then; none by default. */
  readonly doneBefore?: readonly Plan[];
};

/**
 * Returns the unfinished actions that this console is not running, if they affect the same units on this node or
 * interrupt the same service elsewhere.
 */
const concurrentActionsOf = (
  input: PlanInput,
  interrupts: boolean,
  units: readonly UnitName[],
): readonly ConcurrentAction[] => {
  const { running = [], target } = input;
  return running.flatMap(({ id, from, plan, phase, startedAtMs, hasTimedOut }) => {
    if (from === undefined || phase === 'done') return [];
    const isOnSameNode = plan.target.node === target.node;
    // systemd orders the jobs of a unit, but a custom command runs at the same time as anything else.
    const mayRetry = hasTimedOut && plan.verb !== 'run' && input.verb !== 'run';
    const mayConflict = isOnSameNode ? !mayRetry : interrupts && verbs[plan.verb].interrupts;
    const isShared = [...plan.units, ...plan.propagatesTo].some(
      (unit) => units.includes(unit) && isSameService(input.cluster, unit, plan.target.node, target.node),
    );
    return mayConflict && isShared
      ? [
          {
            id,
            from,
            verb: plan.verb,
            target: plan.target,
            sinceMs: startedAtMs,
            ...(hasTimedOut && { hasTimedOut }),
          },
        ]
      : [];
  });
};

/**
 * Returns the units that systemd would not start, because a `Condition…=` is not met. First-boot steps that are not
 * among the `namedUnits` do not count, because their condition usually says that their work is done.
 */
const skippedUnits = (
  { cluster, target }: PlanInput,
  namedUnits: readonly UnitName[],
  units: readonly UnitName[],
): readonly SkippedUnit[] =>
  units.flatMap((unit) => {
    const condition = cluster.facts.conditions.get(target.node)?.get(unit);
    const isRelevant = namedUnits.includes(unit) || serviceByUnit(cluster.topology, unit) !== undefined;
    return condition !== undefined && isRelevant ? [{ unit, condition }] : [];
  });

/**
 * Returns the units that the main command names, and as `separately` those that need a command each because sudo allows
 * only single units. A bring-up (the start of a whole node) names each unit that it starts.
 */
const commandUnits = (
  { verb, cluster, target }: ActionContext,
  { units, starts }: AffectedUnits,
  { settings }: ChangeSet,
  rights: NodeRights | undefined,
) => {
  // While systemd does not answer, it is not known which of the units exist.
  if (verb !== 'bring-up' || isSystemdSilent(cluster.facts.connections.get(target.node)))
    return { names: units };
  const startableUnits = starts.filter(
    (unit) => settingValues(settings?.get(unit), 'RefuseManualStart').length === 0,
  );
  // If no other unit would pull them in, systemd gets to state its refusal.
  const names = [...units, ...(startableUnits.length > 0 ? startableUnits : starts)];
  if (!isLimitedToNamedUnits(rights, verb)) return { names };
  const permittedUnits = [...resettableUnitGroups(rights, startableUnits).flat(), ...units];
  const sequence = permittedUnits.length > 0 ? permittedUnits : names;
  return { names: sequence.slice(-1), separately: sequence.slice(0, -1) };
};

/** How the commands of an action get their permissions on the node. */
type Privileges = {
  readonly mode: SudoMode;
  /** What the account may do with the system's systemctl; undefined if that is unknown or irrelevant. */
  readonly rights?: NodeRights;
  /** Set for the units of `systemctl --user`. */
  readonly account?: UnitFacts['account'];
};

/** Decides whether the commands use sudo: not at all (`none`), with a password (`asks`) or without (`silent`). */
const privilegesFor = (
  request: PlanInput,
  context: ActionContext,
  units: readonly UnitName[],
): Privileges => {
  const { cluster, target, customCommand, sudo, sudoNeedsPassword } = request;
  // A custom command runs as it is written, and `systemctl --user` needs no sudo.
  if (customCommand !== undefined && !isBuiltInReboot(customCommand)) return { mode: 'none' };
  if (customCommand === undefined && units.some(isUserUnit))
    return { mode: 'none', account: newestUnitFacts(context, units[0] ?? '')?.account ?? { lingers: false } };
  // A container is watched only where the account itself may use Docker.
  if (customCommand === undefined && units.some(isContainer)) return { mode: 'none' };
  const rights = cluster.facts.rights.get(target.node);
  if (!sudo || isRoot(rights)) return { mode: 'none', rights };
  return { mode: sudoNeedsPassword ? 'asks' : 'silent', rights };
};

const customCommandArgv = (command: CustomCommand, mode: SudoMode) =>
  isBuiltInReboot(command) ? [...SUDO_ARGV[mode], ...command.run] : timeLimitedArgv(command);

/** Whether a signal has stopped the unit's main process, as opposed to systemd's freezer. */
const isOnlySuspended = (unit: UnitFacts | undefined): boolean =>
  unit?.isSuspended === true && !unit.isFrozen;

/** Returns the systemctl commands for the verb, including those that clear the start limits first. */
const systemctlCommands = (
  context: ActionContext,
  affected: AffectedUnits,
  changeSet: ChangeSet,
  { mode, rights, account }: Privileges,
) => {
  const spec = verbs[context.verb];
  // Targets have no start limit.
  const startLimitedUnits = spec.needsHealth
    ? touchedUnits(affected).filter((unit) => !unit.endsWith('.target'))
    : [];
  const needsResume =
    context.verb === 'thaw' &&
    affected.units.every((unit) => isOnlySuspended(newestUnitFacts(context, unit)));
  return verbCommands(needsResume ? RESUME : spec, {
    ...commandUnits(context, affected, changeSet, rights), // names, separately
    resetGroups: resettableUnitGroups(rights, startLimitedUnits),
    needsDaemonReload: needsDaemonReload(context, affected),
    sudo: mode,
    account,
  });
};

/** Returns the cheap part of a plan, which needs no forecast: the units, the commands, and the refusals. */
export const guardedAction = (request: PlanInput) => {
  const { verb, target, customCommand, onlyUnits, running = [] } = request;
  const cluster = projectAfterAttempt(request.cluster, request);
  const { node } = target;
  const spec = verbs[verb];
  const clusterNode = nodeByName(cluster.inventory, node);
  const topology = topologyOn(cluster.topology, clusterNode);
  const snapshot = cluster.facts.units.get(node);
  const context: ActionContext = {
    verb,
    target,
    customCommand,
    onlyUnits,
    cluster,
    topology,
    clusterNode,
    snapshot,
  };
  const affectedByTopology = affectedUnitsOf(context);
  const changeSet = changeSetOf(context, affectedByTopology);
  const affected = withUnitsToVerify(context, affectedByTopology, changeSet);
  const { effects: systemdEffects, refusals: systemdRefusals } = sideEffectsOf(changeSet);
  const effects = [
    ...systemdEffects,
    ...uncheckedServerEffects(changeSet),
    ...cutConnectionEffects(changeSet),
    ...stopAuthorEffects(changeSet),
  ];
  const allUnits = touchedUnits(affected);
  const startingUnits = spec.needsHealth ? allUnits : [];
  const privileges = privilegesFor(request, context, affected.units);
  const { mode, rights } = privileges;
  const commands = customCommand
    ? [customCommandArgv(customCommand, mode)]
    : systemctlCommands(context, affected, changeSet, privileges);
  // `context` contributes the request and the node's facts, and `affected` the sets of units and their pending jobs.
  const refusals = [
    ...refusalsFor({ ...context, ...affected, commands, rights, running }),
    ...systemdRefusals,
    ...configTestRefusals(cluster, changeSet.changes),
  ];
  return { context, affected, changeSet, effects, allUnits, startingUnits, commands, refusals };
};

/** Returns the instances on other nodes that earlier steps start or restart. */
const repairedInstances = ({ cluster, target, doneBefore = [] }: PlanInput): ReadonlySet<InstanceId> =>
  new Set(
    doneBefore
      .filter((plan) => plan.target.node !== target.node)
      .flatMap((plan) => changedInstances(cluster, plan.changes, startedUnits))
      .map(({ id }) => id),
  );

/** Forecasts and assesses the changes while the `running` actions are under way. */
const assess = (request: PlanInput, changeSet: ChangeSet, running: readonly Action[]) => {
  const { cluster, target, stoppedBefore = [] } = request;
  const repairedBefore = repairedInstances(request);
  const scope: ForecastScope = { cluster, node: target.node, running, stoppedBefore, repairedBefore };
  const forecast = forecastChanges(scope, changeSet.changes);
  // `changeSet` contributes the changes and the units' facts and settings, and `scope` the other actions and steps.
  const changes = assessChanges({ ...changeSet, ...scope, quorum: forecast.quorum });
  // The residual risk, here a change that is not proved safe, is needed already: `resolveConflicts` compares the risks
  // with and without waiting. `forecast` contributes `quorum`, `users` and `loss`.
  return { ...forecast, changes, risk: forecast.risk ?? residualRisk({ target, changes }) };
};

/** Plans one action. The action may run only if the plan's `refusals` are empty. */
export const planAction = (request: PlanInput): Plan => {
  const { verb, target, ssh, cluster } = request;
  const spec = verbs[verb];
  const { context, affected, changeSet, effects, allUnits, startingUnits, commands, refusals } =
    guardedAction(request);
  const { topology } = context;
  const { units } = affected;
  const skips = spec.needsHealth ? skippedUnits(request, units, allUnits) : [];
  // The action may be queued behind others of this console. If that lowers its risk, the assessment assumes the wait.
  const { costs: assessment, behind: actionsToAwait } = resolveConflicts(
    request,
    { verb, target, ...affected },
    (running) => assess(request, changeSet, running),
  );
  const firstUnit = newestUnitFacts(context, units[0] ?? '');
  const harms = hazardsOf({
    ...changeSet,
    running: request.running,
    expectsNewFiles: isPatch(request.customCommand),
  });
  const hazards = [...harms.keys()];
  const concurrentActions = concurrentActionsOf(
    request,
    interruptedUnits(changeSet.changes).length > 0,
    changedUnits(changeSet.changes),
  );
  const { risk: assessedRisk, loss, ...forecast } = assessment;
  // `residualRisk` runs again because `assess` saw neither the hazards nor the concurrent actions.
  // Of the assessment, it reads only `changes`.
  const risk = highestOfRisks([
    assessedRisk,
    residualRisk({ ...assessment, target, hazards, concurrentActions }),
  ]);

  const isJob = verb === 'rerun' && firstUnit !== undefined && isRunnableJob(firstUnit);
  const expectedMs = expectedStartupMs(topology, startingUnits);
  const configTests = configTestsOf(cluster, changeSet.changes);
  const draining = drainsOf({ ...changeSet, running: request.running ?? [] });

  return {
    verb,
    target,
    ...(request.customCommand && { customCommand: request.customCommand }),
    ...(request.onlyUnits && { onlyUnits: request.onlyUnits }),
    ...(isJob && { isJob }),
    ...(killedStops(changeSet).length > 0 && { endsStop: true }),
    unit: units[0] ?? topology.firstBoot.ready.unit,
    ...affected, // units, propagatesTo, starts, leavesStopped, leftDown, pending
    commands,
    commandLines: commands.map((command) =>
      manualCommandLine(context.clusterNode ?? { name: target.node }, [command], ssh),
    ),
    expectedMs,
    estimatedMs: estimateMs(cluster, { verb, target, ...affected, ...draining, expectedMs, isJob }),
    ...forecast, // quorum, users, changes
    ...(loss && { loss }),
    refusals: [...refusals, ...balancerRefusals(changeSet, request, draining)],
    ...(configTests.length === 0 ? {} : { configTests }),
    ...draining, // drains, undrained
    ...(skips.length === 0 ? {} : { skips }),
    ...(effects.length === 0 ? {} : { effects }),
    ...(hazards.length === 0 ? {} : { hazards, harms: [...harms.values()] }),
    ...(risk === undefined ? {} : { risk, confirmationText: targetShortName(target) }),
    ...(actionsToAwait.length === 0
      ? {}
      : {
          precedingActions: actionsToAwait.map(({ id, plan }) => ({
            id,
            verb: plan.verb,
            target: plan.target,
          })),
        }),
    ...(concurrentActions.length === 0 ? {} : { concurrentActions }),
  };
};
