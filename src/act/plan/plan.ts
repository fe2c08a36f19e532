/**
 * Plans one action, which is one verb on one target, before the operator is asked to confirm it. The plan is plain
 * data: the commands, the planned changes, the forecast for quorums and users, the hazards, and any reasons for a
 * refusal. Pure.
 */

import type { Action, ActionRequest, ForeignAction, Plan, Skipped } from '../../model/action.ts';
import { targetWord } from '../../model/actions/action-name.ts';
import { isBuiltInReboot, type OwnCommand, ownCommandWords } from '../../model/actions/own-command.ts';
import { clearable, isLimitedToNamedUnits, isRoot } from '../../model/actions/permissions.ts';
import { RESUME, SUDO_WORDS, type SudoMode, verbCommands, verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { InstanceId } from '../../model/inventory.ts';
import { isSystemdSilent, nodeByName } from '../../model/lookup.ts';
import type { NodeRights, UnitFacts } from '../../model/observation.ts';
import { changedUnits, interruptedUnits, startedUnits } from '../../model/planned-change.ts';
import { valuesOf } from '../../model/propagation.ts';
import { type SshLineSettings, sshCommandLine } from '../../model/text/shell-quote.ts';
import { expectedMs, serviceByUnit } from '../../model/topology/graph.ts';
import { instancesWith, isSameService, topologyOn } from '../../model/topology/same-unit.ts';
import { isUserUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { isRunnableJob } from '../../model/unit.ts';
import { type ActionContext, type AffectedUnits, affectedUnitsOf, newestFacts } from './affected-units.ts';
import type { ChangeSet } from './changes.ts';
import { changeSetOf, withUnitsToVerify } from './changes.ts';
import { type ForecastScope, forecastChanges } from './forecast.ts';
import { refusalsFor } from './guard.ts';
import { hazardsOf } from './hazards.ts';
import { highestOf, residualRisk } from './risk.ts';
import { assessChanges } from './safety.ts';
import { sideEffectsOf } from './side-effects.ts';
import { touchedUnits, turnOf } from './turn.ts';

export type PlanInput = ActionRequest & {
  readonly cluster: Cluster;
  readonly sudo: boolean;
  /** sudo on the nodes asks for a password. */
  readonly sudoAsks?: boolean;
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
 * Returns the unfinished actions of other consoles that affect the same units on this node, or interrupt the same
 * service elsewhere.
 */
const foreignActionsOf = (
  input: PlanInput,
  interrupts: boolean,
  units: readonly UnitName[],
): readonly ForeignAction[] => {
  const { running = [], target } = input;
  return running.flatMap(({ id, from, plan, phase, startedAtMs }) => {
    if (from === undefined || phase === 'done') return [];
    const isOnSameNode = plan.target.node === target.node;
    const mayConflict = isOnSameNode || (interrupts && verbs[plan.verb].interrupts);
    const isShared = [...plan.units, ...plan.takesAlong].some(
      (unit) => units.includes(unit) && isSameService(input.cluster, unit, plan.target.node, target.node),
    );
    return mayConflict && isShared
      ? [{ id, from, verb: plan.verb, target: plan.target, sinceMs: startedAtMs }]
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
): readonly Skipped[] =>
  units.flatMap((unit) => {
    const condition = cluster.facts.conditions.get(target.node)?.get(unit);
    const isRelevant = namedUnits.includes(unit) || serviceByUnit(cluster.topology, unit) !== undefined;
    return condition !== undefined && isRelevant ? [{ unit, condition }] : [];
  });

/**
 * Returns the units that the commands name. A bring-up names each unit as well as the boot target, because a start of the
 * target does not reach the units behind one that is already active.
 */
const commandUnits = (
  { verb, cluster, target }: ActionContext,
  { units, starts }: AffectedUnits,
  { settings }: ChangeSet,
  rights: NodeRights | undefined,
) => {
  // While systemd does not answer, it is not known which of the units exist.
  if (verb !== 'bring-up' || isSystemdSilent(cluster.facts.links.get(target.node))) return { names: units };
  const startableUnits = starts.filter(
    (unit) => valuesOf(settings?.get(unit), 'RefuseManualStart').length === 0,
  );
  return isLimitedToNamedUnits(rights, verb)
    ? { names: units, separately: clearable(rights, startableUnits).flat() }
    : { names: [...units, ...startableUnits] };
};

/** How the commands of an action get their permissions on the node. */
type Privileges = {
  readonly mode: SudoMode;
  /** What the account may do with the system's systemctl; undefined if that is unknown or irrelevant. */
  readonly rights?: NodeRights;
  /** Set for the units of `systemctl --user`. */
  readonly account?: UnitFacts['account'];
};

const privilegesFor = (
  request: PlanInput,
  context: ActionContext,
  units: readonly UnitName[],
): Privileges => {
  const { cluster, target, own, sudo, sudoAsks } = request;
  // A custom command runs as it is written, and `systemctl --user` needs no sudo.
  if (own !== undefined && !isBuiltInReboot(own)) return { mode: 'none' };
  if (own === undefined && units.some(isUserUnit))
    return { mode: 'none', account: newestFacts(context, units[0] ?? '')?.account ?? { lingers: false } };
  const rights = cluster.facts.rights.get(target.node);
  if (!sudo || isRoot(rights)) return { mode: 'none', rights };
  return { mode: sudoAsks ? 'asks' : 'silent', rights };
};

const customCommandArgv = (command: OwnCommand, mode: SudoMode) =>
  isBuiltInReboot(command) ? [...SUDO_WORDS[mode], ...command.run] : ownCommandWords(command);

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
    context.verb === 'thaw' && affected.units.every((unit) => isOnlySuspended(newestFacts(context, unit)));
  return verbCommands(needsResume ? RESUME : spec, {
    ...commandUnits(context, affected, changeSet, rights),
    cleared: clearable(rights, startLimitedUnits),
    sudo: mode,
    account,
  });
};

/** Returns the cheap part of a plan, which needs no forecast: the units, the commands, and the refusals. */
export const guardedAction = (request: PlanInput) => {
  const { cluster, verb, target, own, running = [] } = request;
  const { node } = target;
  const spec = verbs[verb];
  const clusterNode = nodeByName(cluster.inventory, node);
  const topology = topologyOn(cluster.topology, clusterNode);
  const snapshot = cluster.facts.units.get(node);
  const context: ActionContext = { verb, target, own, cluster, topology, known: clusterNode, snapshot };
  const byTopology = affectedUnitsOf(context);
  const changeSet = changeSetOf(context, byTopology);
  const affected = withUnitsToVerify(context, byTopology, changeSet);
  const { effects, refusals: systemdRefusals } = sideEffectsOf(changeSet);
  const allUnits = touchedUnits(affected);
  const startingUnits = spec.needsHealth ? allUnits : [];
  const privileges = privilegesFor(request, context, affected.units);
  const { mode, rights } = privileges;
  const commands = own
    ? [customCommandArgv(own, mode)]
    : systemctlCommands(context, affected, changeSet, privileges);
  const refusals = [
    ...refusalsFor({ ...context, ...affected, commands, rights, running }),
    ...systemdRefusals,
  ];
  return { context, affected, changeSet, effects, allUnits, startingUnits, mode, commands, refusals };
};

/** Returns the instances on other nodes that earlier steps start or restart. */
const repairedInstances = ({ cluster, target, doneBefore = [] }: PlanInput): ReadonlySet<InstanceId> =>
  new Set(
    doneBefore
      .filter((plan) => plan.target.node !== target.node)
      .flatMap((plan) => instancesWith(cluster, plan.target.node, startedUnits(plan.changes)))
      .map(({ id }) => id),
  );

/** Forecasts and assesses the changes while the `running` actions are under way. */
const assess = (request: PlanInput, changeSet: ChangeSet, running: readonly Action[]) => {
  const { cluster, target, stoppedBefore = [] } = request;
  const repairedBefore = repairedInstances(request);
  const scope: ForecastScope = { cluster, node: target.node, running, stoppedBefore, repairedBefore };
  const costs = forecastChanges(scope, changeSet.changes);
  const changes = assessChanges({ ...changeSet, ...scope, quorum: costs.quorum });
  return { ...costs, changes, risk: costs.risk ?? residualRisk({ target, changes }) };
};

/** Returns the ssh command line with which the operator could run the command by hand. */
const displayedCommandLine = (
  context: ActionContext,
  command: readonly string[],
  mode: SudoMode,
  ssh: SshLineSettings | undefined,
): string => {
  const node = context.known ?? { name: context.target.node };
  if (mode !== 'asks') return sshCommandLine(node, command, ssh);
  // An operator types the password on a terminal, which hides it.
  const interactiveCommand = ['sudo', ...command.slice(command.indexOf('systemctl'))];
  return sshCommandLine(node, interactiveCommand, { ...ssh, hasTerminal: true });
};

/** Plans one action. The action may run only if the plan's `refusals` are empty. */
export const planAction = (request: PlanInput): Plan => {
  const { verb, target, ssh } = request;
  const spec = verbs[verb];
  const { context, affected, changeSet, effects, allUnits, startingUnits, mode, commands, refusals } =
    guardedAction(request);
  const { topology } = context;
  const { units } = affected;
  const skips = spec.needsHealth ? skippedUnits(request, units, allUnits) : [];
  const { costs, behind } = turnOf(request, { verb, target, ...affected }, (running) =>
    assess(request, changeSet, running),
  );
  const firstUnit = newestFacts(context, units[0] ?? '');
  const hazards = hazardsOf({ ...changeSet, running: request.running });
  const concurrentActions = foreignActionsOf(
    request,
    interruptedUnits(changeSet.changes).length > 0,
    changedUnits(changeSet.changes),
  );
  const { risk: forecastRisk, ...forecast } = costs;
  const risk = highestOf([
    forecastRisk,
    residualRisk({ ...costs, target, hazards, beside: concurrentActions }),
  ]);

  return {
    verb,
    target,
    ...(request.own && { own: request.own }),
    ...(verb === 'rerun' && firstUnit && isRunnableJob(firstUnit) && { isJob: true }),
    unit: units[0] ?? topology.firstBoot.ready.unit,
    ...affected,
    commands,
    commandLines: commands.map((command) => displayedCommandLine(context, command, mode, ssh)),
    expectedMs: expectedMs(topology, startingUnits),
    ...forecast,
    refusals,
    ...(skips.length === 0 ? {} : { skips }),
    ...(effects.length === 0 ? {} : { effects }),
    ...(hazards.length === 0 ? {} : { hazards }),
    ...(risk === undefined ? {} : { risk, typed: targetWord(target) }),
    ...(behind.length === 0
      ? {}
      : { behind: behind.map(({ id, plan }) => ({ id, verb: plan.verb, target: plan.target })) }),
    ...(concurrentActions.length === 0 ? {} : { beside: concurrentActions }),
  };
};
