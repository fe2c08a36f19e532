/**
 * Holds the longer preconditions of keys. Each returns true or what the key acts on, or else a text that says why the
 * key is disabled. In such a text, `{open}` stands for the key of that command. A verb is a kind of action, such as
 * restart or bring-up, which starts the stopped services and boot steps of a node.
 */

import { nodeEligibility } from '../../act/plan/eligibility.ts';
import { hasProvedStep, recommendedActions } from '../../act/plan/fix-steps.ts';
import { rolloutName } from '../../act/plan/rollout-text.ts';
import { noKnownStepText } from '../../diagnose/clues/clues.ts';
import { predictBringUp } from '../../diagnose/health/units-to-start.ts';
import type { Verb } from '../../model/action.ts';
import { verbDenialReason } from '../../model/actions/permissions.ts';
import { singleActionOf } from '../../model/actions/rollouts.ts';
import { verbs } from '../../model/actions/verbs.ts';
import { isContainer } from '../../model/containers.ts';
import type { NodeName } from '../../model/inventory.ts';
import { READ_ONLY_UNITS } from '../../model/load-faults.ts';
import {
  instancesOf,
  isConnected,
  isSystemdSilent,
  nodeByName,
  subjectUnitName,
} from '../../model/lookup.ts';
import { parseResourceRef } from '../../model/resource-ref.ts';
import type { PlanRequest } from '../../model/rollout.ts';
import { localRunningRollouts } from '../actions.ts';
import { canConfirm, confirmationIdentity, initialReasonField } from '../dialog.ts';
import { resolveShellNode, resolveTarget } from '../resolve-target.ts';
import { markedTargetsFor, requestFor } from '../rollouts.ts';
import { selectedGroup, selectedStep, selectedSubject, selectedUnit } from '../rows.ts';
import type { AppState, Dialog } from '../state.ts';
import { siblingsRefusal } from '../unit-rows.ts';

/** Explains why the selected row has no target for the verb. */
const noTargetReason = (state: AppState, verb: Verb): string => {
  if (selectedGroup(state) !== undefined) return 'choose one node: {open} shows those of this row';
  const { note } = resolveTarget(state, verb);
  const subject = selectedSubject(state);
  if (note !== undefined) return note;
  if (subject === undefined) return 'nothing is selected';
  if (verb !== 'restart') return 'choose a service or a node';
  const isStep = parseResourceRef(subject)?.kind === 'step';
  return isStep ? 'a first-boot step cannot be restarted: {act} runs it again' : 'choose a service first';
};

const mayBringUp = ({ inventory, facts, topology }: AppState, node: NodeName): true | string => {
  const inventoryNode = nodeByName(inventory, node);
  const snapshot = facts.units.get(node);
  // If systemd does not answer, the last snapshot is outdated and cannot rule out a bring-up.
  if (inventoryNode === undefined || snapshot === undefined || isSystemdSilent(facts.connections.get(node)))
    return true;
  const { starts, leftDown } = predictBringUp(topology, inventoryNode, snapshot, facts.conditions.get(node));
  return nodeEligibility('bring-up', node, starts, leftDown);
};

/** Checks that the verb has a target here, and that the node's account is not known to lack the rights for it. */
export const needsTarget = (state: AppState, verb: Verb): true | string => {
  const row = verb === 'bring-up' || verbs[verb].takesNoUnits ? undefined : selectedUnit(state);
  const refusal = row && siblingsRefusal(state, row);
  const request = refusal ?? requestFor(state, verb) ?? noTargetReason(state, verb);
  if (typeof request === 'string') return request;
  // The plan checks marked rows, and the targets of a rollout.
  if (!('target' in request) || markedTargetsFor(state, verb).length > 0) return true;
  const { node } = request.target;
  const result = verb === 'bring-up' ? mayBringUp(state, node) : true;
  if (result !== true) return result;
  return (
    verbDenialReason(
      node,
      state.facts.rights.get(node),
      verb,
      subjectUnitName(state.cluster, request.target),
    ) ?? true
  );
};

/** Returns the request for the selected next step, or why there is none. A manual step has no request. */
export const stepRequest = (state: AppState): PlanRequest | string => {
  const step = selectedStep(state);
  return step === undefined
    ? 'there are no next steps'
    : (step.action ?? step.retry ?? 'this step must be done manually');
};

/** Checks that a fix would do something. This uses the live cluster, even while the screen is paused. */
export const needsFix = ({ cluster }: AppState): true | string => {
  const result = hasProvedStep(cluster) ?? noKnownStepText(cluster);
  if (result !== undefined) return result;
  if (cluster.verdict === 'ok') return 'nothing is broken';
  return recommendedActions(cluster).length > 0
    ? 'No step repairs the outage in the headline. {next-steps} has other steps.'
    : 'No automatic fix is available. {next-steps} shows why.';
};

/** Returns the confirmation for a shell, or why none can open. A shell needs the existing ssh connection. */
export const shellDialog = (state: AppState): Dialog | string => {
  const resolved = resolveShellNode(state);
  if (typeof resolved === 'string') return resolved;
  const connection = state.cluster.nodes.get(resolved.node)?.connection ?? { state: 'none' };
  if (isConnected(connection)) return { kind: 'shell', node: resolved.node, ...initialReasonField(state) };
  if (connection.state === 'failed') return `no shell on ${resolved.node}: ${connection.failure.detail}`;
  return connection.state === 'connecting'
    ? `ssh to ${resolved.node} is still connecting`
    : `there is no ssh connection to ${resolved.node}`;
};

/** Returns the dialog that opens the editor for the unit file on the page, or why there is none. */
export const unitEditorDialog = (state: AppState): Dialog | string => {
  const { service = '', node } = state.remotePage?.request ?? {};
  const [instance, ...others] = instancesOf(state.cluster, service).filter(
    (one) => (node ?? one.node) === one.node,
  );
  if (instance?.unit === undefined) return 'no data from systemd yet';
  if (isContainer(instance.unit.unit)) return 'a container has no unit file';
  if (others.length > 0) return 'open the unit file of one node';
  if (instance.unit.isReadOnly) return READ_ONLY_UNITS;
  if (!isConnected(state.cluster.nodes.get(instance.node)?.connection ?? { state: 'none' }))
    return `there is no ssh connection to ${instance.node}`;
  const edit = { service, unit: instance.unit.unit };
  return { kind: 'shell', node: instance.node, edit, ...initialReasonField(state) };
};

/** Checks that the past can be shown. An open log prevents that, because it keeps following the present. */
export const needsRecording = ({ mode, logs }: AppState): true | string => {
  if (mode.source === 'past') return true;
  return mode.unrecorded ?? (logs === undefined || 'close the log first, with {back}');
};

/** Checks that no action is running, because nobody would see its outcome after the console quits. */
export const needsNoRunningAction = (state: AppState): true | string => {
  // While the past is shown, the actions that count are those that run now.
  const [rollout] =
    state.mode.source === 'past' ? (state.liveStatus?.running ?? []) : localRunningRollouts(state);
  if (rollout === undefined) return true;
  const name = rolloutName(rollout.plan);
  return singleActionOf(rollout)?.phase === 'waiting'
    ? `${name} is waiting and was not sent; Ctrl-C quits without it`
    : `${name} is still running; Ctrl-C quits anyway`;
};

/**
 * Returns the message for `y` or Enter in a confirmation. They may be part of typed text, and so never confirm. The
 * message says what is missing, apart from the wait for a quiet keyboard, or else names the key that confirms.
 */
export const textKeyRefusal = ({ ui: { dialog, unreadable } }: AppState): string => {
  const result = canConfirm({
    dialog: dialog && { ...dialog, armedFor: confirmationIdentity(dialog) },
    unreadable,
  });
  return result === true ? 'Press {confirm} to confirm. This key could be part of a typed text.' : result;
};
