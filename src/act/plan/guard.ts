/**
 * The guard lists the reasons why an action may not run at all, as sentences for the operator: an unknown target, no
 * ssh connection, missing rights, a unit in the wrong state, or a conflicting job. Risks that the operator may accept
 * are not its concern, and neither is read-only mode. Pure.
 */

import { readNodeBoot } from '../../diagnose/first-boot/entries.ts';
import type { Action, ActionTarget } from '../../model/action.ts';
import { actionName, pendingJobText, targetPhrase, unitLabel } from '../../model/actions/action-name.ts';
import { isAdHoc } from '../../model/actions/custom-command.ts';
import { rightsRefusals } from '../../model/actions/permissions.ts';
import { verbs } from '../../model/actions/verbs.ts';
import { CLOUD_INIT_REMEDY, isCloudInit } from '../../model/cloud-init.ts';
import { isContainer, lacksDocker } from '../../model/containers.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import { loadFault } from '../../model/load-faults.ts';
import { isConnected, isSystemdSilent, stepOn } from '../../model/lookup.ts';
import type { NodeRights, SshState } from '../../model/observation.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import type { LoadFaultKind } from '../../model/reason.ts';
import {
  requirementsOf,
  runsOn,
  serviceByName,
  stepByName,
  transitiveClosure,
} from '../../model/topology/graph.ts';
import { isUnitGlob } from '../../model/topology/service-units.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import {
  isFailing,
  isInactive,
  isMasked,
  isMissing,
  isStopping,
  isUnloaded,
  isUnreadable,
  isUserManagerMissing,
  unitIn,
} from '../../model/unit-state.ts';
import {
  type ActionContext,
  type AffectedUnits,
  needsDaemonReload,
  newestUnitFacts,
} from './affected-units.ts';
import { isIdleAction } from './conflicts.ts';
import { eligibility, nodeEligibility } from './eligibility.ts';

type GuardInput = ActionContext &
  AffectedUnits & {
    /** The commands that would run on the node. */
    readonly commands: readonly (readonly string[])[];
    /** The rights of the account on the node; undefined when they are not known. */
    readonly rights: NodeRights | undefined;
    /** Actions that have not ended yet. */
    readonly running: readonly Action[];
  };

/** Returns a refusal such as "flaredb on node03 is not up: starting" for each required unit that is not up. */
const unmetRequirements = ({ topology, clusterNode, cluster, units, snapshot }: GuardInput): string[] => {
  const [unit = ''] = units;
  if (clusterNode === undefined || snapshot === undefined) return [];
  const { rawEntries } = readNodeBoot(cluster, clusterNode);
  return requirementsOf(topology, unit).flatMap((requiredUnit) => {
    const entry = rawEntries.find((one) => one.unit === requiredUnit);
    if (entry === undefined || entry.state === 'done') return [];
    const detail = entry.message === '' ? '' : `: ${entry.message}`;
    return [`${entry.name} on ${clusterNode.name} is not up${detail}`];
  });
};

/** Refuses a verb that does not apply to the present state of one service or first-boot step. */
const unitStateRefusals = (input: GuardInput): string[] => {
  const { verb, target, cluster } = input;
  const [unit = ''] = input.units;
  const facts = newestUnitFacts(input, unit);
  if (facts === undefined) return [];
  // A step that may hang can be ended by a new run. That is never proved safe, so the operator must type its name.
  const mayHang = verb === 'rerun' && stepOn(cluster, target.node, unit)?.state === 'late';
  const allowedOrReason = mayHang || eligibility(input, facts);
  if (allowedOrReason !== true) return [allowedOrReason];
  return verb === 'rerun' ? unmetRequirements(input) : [];
};

/** Refuses a verb that does not apply to the present state of its target. */
const verbRefusals = (input: GuardInput): string[] => {
  const { verb, target, units, starts, leftDown, snapshot } = input;
  if (isAdHoc(input.customCommand)) return [];
  if (input.customCommand !== undefined) {
    // The result of a custom command is verified against the units and the boot id from before it.
    const isKnown = (input.customCommand.reboots ? snapshot?.bootId : snapshot) !== undefined;
    return isKnown ? [] : [`no data from systemd on ${target.node} yet`];
  }
  // A restart of one service needs no data: it applies in every state.
  if (verb === 'restart' && target.kind !== 'node') return [];
  const needsNoSnapshot =
    verb === 'bring-up' && isSystemdSilent(input.cluster.nodes.get(target.node)?.connection);
  if (snapshot === undefined && !needsNoSnapshot) return [`no data from systemd on ${target.node} yet`];
  if (target.kind === 'node') {
    // Units that the verb does not apply to are left out, so a node is refused only if there is nothing at all to do.
    const allowedOrReason = nodeEligibility(
      verb,
      target.node,
      verb === 'bring-up' ? starts : units,
      leftDown,
    );
    return allowedOrReason === true ? [] : [allowedOrReason];
  }
  return unitStateRefusals(input);
};

/** Refuses a node that ssh does not reach, or whose systemd does not answer. */
const sshRefusal = ({ verb, customCommand }: GuardInput, node: NodeName, sshState: SshState): string[] => {
  // A start of the boot target needs no data, and is what brings systemd's bus back.
  const needsOnlySsh = verb === 'bring-up' || isAdHoc(customCommand);
  if (sshState.state === 'up' || (needsOnlySsh && isSystemdSilent(sshState))) return [];
  if (sshState.state === 'none') return [`there is no ssh connection to ${node} yet`];
  // During a new attempt, the failure of the previous one is the useful reason.
  const failure = sshState.state === 'connecting' ? sshState.after : sshState.failure;
  if (failure === undefined) return [`ssh to ${node} is still connecting`];
  const isSilent = sshState.state === 'failed' && isSystemdSilent(sshState);
  return [
    `${isSilent ? 'no data from systemd on' : 'no ssh to'} ${node}: ${failure.detail} – ${failure.remedy}`,
  ];
};

/** Refuses a target that does not exist on the node. */
const unknownTargetRefusal = (
  topology: Topology,
  target: ActionTarget,
  clusterNode: ClusterNode,
): string[] => {
  switch (target.kind) {
    case 'node':
      return [];
    case 'instance':
      return serviceByName(topology, target.service) !== undefined &&
        clusterNode.services.includes(target.service)
        ? []
        : [`${target.service} does not run on ${clusterNode.name}`];
    case 'step': {
      const step = stepByName(topology, target.step);
      return step !== undefined && runsOn(step, clusterNode)
        ? []
        : [`${target.step} is not a first-boot step of ${clusterNode.name}`];
    }
  }
};

/** Refuses a verb that does not apply to this kind of target, and names the one that does. */
const targetKindRefusal = ({ verb, target }: GuardInput): string[] => {
  const { targets } = verbs[verb];
  const reasonByKind = {
    step: `is a first-boot step${verb === 'restart' ? ': rerun it instead' : ` and runs once: ${verb} does not apply`}`,
    node: `is a whole node: ${verb} works on one service${targets.includes('step') ? ' or step' : ''}`,
    instance: `is one service: ${verb} works on a whole node`,
  };
  return targets.includes(target.kind) ? [] : [`${targetPhrase(target)} ${reasonByKind[target.kind]}`];
};

/** Refuses units that systemctl cannot act on: missing, masked, or known only by a name pattern. */
const unusableUnitRefusals = (input: GuardInput): string[] =>
  input.units.flatMap((unit) => {
    const { node } = input.target;
    const facts = newestUnitFacts(input, unit);
    if (isMissing(facts)) return [`${unit} does not exist on ${node}`];
    if (isMasked(facts)) return [`${unit} is masked on ${node}: systemctl unmask it first`];
    if (isUserManagerMissing(facts))
      return [`systemd does not run for this account on ${node}: loginctl enable-linger starts it`];
    if (isCloudInit(unit) && verbs[input.verb].needsHealth)
      return [`a restart of ${unit} on ${node} does not rerun the failed module: ${CLOUD_INIT_REMEDY}`];
    // systemctl would apply a pattern to all matching units, which the operator has not been shown.
    if (!isUnitGlob(unit)) return [];
    return isUnloaded(facts)
      ? [`no ${unit} runs on ${node}: start one by its name, with systemctl`]
      : [`the units ${unit} on ${node} are not known yet`];
  });

/** Refuses what Docker cannot do. A command would also start a stopped Docker, and all its containers with it. */
const containerRefusals = (input: GuardInput): string[] =>
  input.units.filter(isContainer).flatMap((unit) => {
    const { verb, target } = input;
    const subject = `${unitLabel(unit)} on ${target.node}`;
    const facts = newestUnitFacts(input, unit);
    if (verbs[verb].docker === undefined) return `${subject} is a container: ${verb} does not apply`;
    if (facts === undefined || isUnreadable(facts)) return `Docker has not reported the state of ${subject}`;
    return lacksDocker(facts) ? `Docker does not run on ${target.node}: start it first` : [];
  });

/** Returns the units that `units` require, directly or through others. */
const requiredUnits = ({ topology, units }: GuardInput): readonly UnitName[] =>
  transitiveClosure(units, (unit) => requirementsOf(topology, unit)).filter((unit) => !units.includes(unit));

/**
 * Refuses what systemd would refuse. systemd starts nothing if it cannot load a unit of the transaction: one that is
 * named, required, or restarted along with them. Version 257 does not even stop a frozen unit.
 */
const transactionRefusal = (input: GuardInput): string[] => {
  const { verb, target, units, propagatesTo } = input;
  const { needsHealth = false, interrupts = false } = verbs[verb];
  const loadFaults = (names: readonly UnitName[], ...kinds: readonly LoadFaultKind[]): string[] =>
    names.flatMap((unit) => {
      const facts = newestUnitFacts(input, unit);
      const fault = facts && loadFault(facts);
      // The plan begins with a daemon-reload, and the new file may be the correction.
      const mayBeCorrected =
        facts?.needsReload && fault?.kind !== 'frozen' && needsDaemonReload(input, input);
      return fault !== undefined && kinds.includes(fault.kind) && !mayBeCorrected
        ? [`${unit} on ${target.node}: ${fault.message} – ${fault.advice(unit)}`]
        : [];
    });
  const transactionUnits = [...units, ...propagatesTo];
  return [
    ...(interrupts ? loadFaults(transactionUnits, 'frozen') : []),
    ...(needsHealth ? loadFaults(transactionUnits, 'bad-setting', 'error') : []),
    ...(needsHealth ? loadFaults(requiredUnits(input), 'bad-setting', 'error', 'masked') : []),
  ];
};

/** Refuses an action that conflicts with a systemd job that is already queued or running for a unit it names. */
const pendingJobRefusals = (input: GuardInput): string[] => {
  const { pending, units, verb, target } = input;
  const jobsOfNamedUnits = pending.filter(({ unit }) => units.includes(unit));
  return jobsOfNamedUnits.flatMap((job) => {
    const facts = newestUnitFacts(input, job.unit);
    // Jobs of automatic restarts do not count: they come and go, and the operator must be able to end the loop.
    const isAutomaticRestart = facts !== undefined && isFailing(facts);
    // If only the job's id is known, it counts as a start, which is still waiting if its unit is inactive.
    const isWaiting = (job.state ?? (isInactive(facts) ? 'waiting' : 'running')) === 'waiting';
    const isStart = (job.type ?? 'start') === 'start';
    // A restart may replace only a start that is under way, and a stop may cancel any start.
    const blocksRestart = verb === 'restart' && (isWaiting || !isStart);
    const blocksStop = verb === 'stop' && !isStart;
    const collides = !isAutomaticRestart && (blocksRestart || blocksStop);
    return collides ? [`${pendingJobText(job)} on ${target.node}: wait until it ends`] : [];
  });
};

/** Whether the request kills a unit for whose stop the running action waits. */
const unblocks = ({ verb, units, snapshot }: GuardInput, { plan }: Action): boolean =>
  verb === 'kill' &&
  interruptedUnits(plan.changes).some((unit) => units.includes(unit) && isStopping(unitIn(snapshot, unit)));

/**
 * Returns all reasons at once, each with its node; empty when the action may run. An unreachable node is refused only
 * if ssh does not reach it either.
 */
export const refusalsFor = (input: GuardInput): string[] => {
  const { topology, clusterNode, cluster, target, running } = input;
  const { node } = target;
  if (clusterNode === undefined) return [`there is no node ${node}`];
  const targetRefusals = [
    ...unknownTargetRefusal(topology, target, clusterNode),
    ...targetKindRefusal(input),
  ];
  if (targetRefusals.length > 0) return targetRefusals;
  if (clusterNode.ssh === undefined) return [`ssh to ${node} is not configured`];

  const state = cluster.nodes.get(node);
  const sshState: SshState = state?.connection ?? { state: 'none' };
  const isUnreachable = state?.reachable === false && !isConnected(sshState);
  // An action whose result is only being watched does not block a new one, which waits for it or runs in parallel.
  // Actions of other consoles are shown, but are no reason to refuse: their console may be gone and never end them.
  const sendingAction = running.find(
    (action) =>
      action.plan.target.node === node &&
      action.phase !== 'done' &&
      action.from === undefined &&
      !isIdleAction(action) &&
      !unblocks(input, action),
  );
  // A missing, masked or unloadable unit does not refuse a custom command, which may be its remedy.
  const { takesNoUnits, actsOnBalancer } = verbs[input.verb];
  const actsOnUnits = !input.customCommand && !actsOnBalancer;
  const unitRefusals = [
    ...(actsOnUnits && !takesNoUnits ? [...unusableUnitRefusals(input), ...transactionRefusal(input)] : []),
    ...(actsOnUnits ? containerRefusals(input) : []),
  ];
  const sshRefusals = sshRefusal(input, node, sshState);
  return [
    ...(isUnreachable ? [`${node} is unreachable`] : []),
    ...sshRefusals,
    ...unitRefusals,
    // While ssh is down, conclusions from the old snapshot would only repeat that the node is out of reach.
    ...(unitRefusals.length + sshRefusals.length > 0
      ? []
      : [...verbRefusals(input), ...pendingJobRefusals(input)]),
    ...(sshRefusals.length > 0 ? [] : rightsRefusals(node, input.rights, input.commands)),
    ...(sendingAction === undefined ? [] : [`${actionName(sendingAction.plan)} is still running`]),
  ];
};
