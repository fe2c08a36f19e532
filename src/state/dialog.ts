/**
 * Handles the open confirmation dialog: the input that it needs, changes of its plan, and the effect of confirming. A
 * dialog accepts a yes only after it was on screen while no key was pressed, so that typing ahead confirms nothing.
 *
 * A yes needs, in this order: a reason if one is required (`why`), a plan without refusals, the acknowledgement of a
 * changed plan, the typed name if the plan has a `confirmationText`, the whole summary on the screen (else `ui.unreadable`
 * says what is hidden), and that quiet moment, which arms the dialog. A yes that has all this while the nodes are still
 * being checked is kept, and runs the plan when the checks have found nothing new.
 */

import { coversPlan, warningsOf } from '../act/plan/consent.ts';
import { asSentence } from '../diagnose/impact/user-impact.ts';
import { isTyped } from '../model/actions/custom-command.ts';
import type { RolloutPlan } from '../model/rollout.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';
import { acknowledgeSuccesses } from './actions.ts';
import { runAdHoc } from './ad-hoc.ts';
import { maintenanceRequest } from './maintenance.ts';
import { type StateChange, withEffect, withTerminalHandover, withUi } from './outcome.ts';
import type { ActionDialog, AppState, Dialog, ReasonInput, Ui } from './state.ts';
import { previewFor } from './unit-preview.ts';

const TYPED_NAME_MAX = 80;
const REASON_MAX = 200;

/** Control characters and invisible characters: neither an audit line nor a search text may contain them. */
export const INVISIBLE_CHARACTERS = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/** Returns what the dialog needs next: a reason, the review of a changed plan, a `typed` name, or a yes. */
export const awaitedInput = (dialog: Dialog): 'reason' | 'review' | 'typed' | 'yes' => {
  if (dialog.why?.given === false) return 'reason';
  if (dialog.kind === 'confirm' && dialog.update === 'changed') return 'review';
  const plan = planOf(dialog);
  // A refused plan can only be closed, by any key that says no.
  return plan?.confirmationText === undefined || plan.refusals.length > 0 ? 'yes' : 'typed';
};

/** The plan that a yes would run; undefined for a dialog without one. */
export const planOf = (dialog: Dialog): RolloutPlan | undefined =>
  dialog.kind === 'confirm' ? dialog.plan : undefined;

export const isRefused = ({ ui: { dialog } }: AppState): boolean =>
  dialog !== undefined && (planOf(dialog)?.refusals.length ?? 0) > 0;

/** Returns the identity of the confirmation. A plan that asks for something else is a new confirmation. */
export const confirmationIdentity = (dialog: Dialog): unknown =>
  dialog.kind === 'confirm' ? (dialog.promptedPlan ?? dialog.plan) : dialog.kind;

/** True once the keyboard was quiet while this confirmation was shown, so that a yes is meant for it. */
const isArmed = (dialog: Dialog): boolean => dialog.armedFor === confirmationIdentity(dialog);

/** The title of the key for yes while the nodes are being checked. */
export const WAITS_FOR_CHECKS = 'waits for the checks';

export const CONFIRMED_EARLY = 'Confirmed. It runs as soon as the nodes are checked.';

const NEW_FINDINGS = 'The checks have found something new. Read it, and confirm again.';
const TOO_EARLY = 'The key came too early. Read the confirmation, and press it again.';

/** True if a yes is meant for this confirmation, although it must wait for the checks or for the quiet after them. */
export const takesEarlyYes = (dialog: Dialog): boolean =>
  dialog.kind === 'confirm' && dialog.isSeen === true && !isArmed(dialog);

/** True if a yes waits for the checks, and was given to the confirmation that is still shown. */
export const hasEarlyYes = (dialog: Dialog): boolean =>
  dialog.kind === 'confirm' && dialog.earlyYes?.to === confirmationIdentity(dialog);

/** Returns an empty `why` field for a dialog if the configuration requires a reason and the plan is not refused. */
export const initialReasonField = (
  { mode }: AppState,
  refusals: readonly string[] = [],
): { readonly why?: ReasonInput } =>
  mode.needsReason === true && refusals.length === 0 ? { why: { text: '', given: false } } : {};

/**
 * True if the operator has probably read the plan: a yes was offered, or a reason is being typed. This is false during
 * the first poll of the nodes, so the details that it adds to the plan need no acknowledgement.
 */
const hasOperatorRead = (dialog: Dialog): boolean =>
  isArmed(dialog) || (!dialog.awaitsNodes && Boolean(dialog.why?.text));

/** True if the new plan has the same refusals and the same name to type, and does not go beyond the old plan. */
const needsSameConfirmation = (oldPlan: RolloutPlan, newPlan: RolloutPlan): boolean =>
  oldPlan.refusals.join() === newPlan.refusals.join() &&
  oldPlan.confirmationText === newPlan.confirmationText &&
  coversPlan(oldPlan, newPlan);

/**
 * Replaces the plan in the dialog by its new version. If that goes beyond the plan that the operator has read, no yes
 * counts until the change is acknowledged. A delay would not do, because the operator may have looked away.
 *
 * The dialog keeps three versions: `plan` is the newest and would run, `reviewedPlan` is the one that the operator has
 * read, and `promptedPlan` began this confirmation. Replacing `promptedPlan` disarms the dialog.
 */
export const dialogWithNewPlan = (
  state: AppState,
  { of: oldPlan, plan }: { readonly of: RolloutPlan; readonly plan: RolloutPlan },
): Dialog | undefined => {
  const { dialog } = state.ui;
  if (dialog?.kind !== 'confirm' || dialog.plan !== oldPlan) return dialog;
  const wasRefused = oldPlan.refusals.length > 0;
  const isAllowed = plan.refusals.length === 0;
  const reviewedPlan = dialog.reviewedPlan ?? (!wasRefused && hasOperatorRead(dialog) ? oldPlan : undefined);
  const needsReview = isAllowed && reviewedPlan !== undefined && !coversPlan(reviewedPlan, plan);
  const wasAwaitingReview = dialog.update === 'changed';
  if (needsReview === wasAwaitingReview && needsSameConfirmation(oldPlan, plan))
    return { ...dialog, plan, reviewedPlan, promptedPlan: dialog.promptedPlan ?? oldPlan };

  // A new confirmation begins. Only the typed reason is kept.
  const why = isAllowed ? (dialog.why ?? initialReasonField(state).why) : undefined;
  // A refusal that the first readings of the nodes remove was based on old data, and is not worth a line.
  const refusalUpdate = isAllowed && wasRefused && isArmed(dialog) ? 'allowed' : undefined;
  return {
    ...dialog,
    plan,
    reviewedPlan,
    promptedPlan: plan,
    isSeen: false,
    why,
    typed: '',
    page: 0,
    update: needsReview ? 'changed' : refusalUpdate,
    pastRefusal: refusalUpdate && oldPlan.refusals[0],
  };
};

/** True if the changed plan has been on the screen, otherwise why the change cannot be acknowledged yet. */
export const mayAcknowledge = ({ ui: { dialog } }: AppState): true | string =>
  (dialog !== undefined && isArmed(dialog)) || TOO_EARLY;

/** Makes the changed plan the one that a yes refers to. */
export const acknowledgeChange = (state: AppState): AppState => {
  const { dialog } = state.ui;
  return dialog?.kind === 'confirm'
    ? withDialog(state, { ...dialog, reviewedPlan: dialog.plan, update: undefined })
    : state;
};

/** True once a reason is typed, otherwise why the dialog cannot go on. */
export const validateReason = ({ mode, ui: { dialog, unreadable } }: AppState): true | string => {
  // The reason is all that maintenance asks for, so it counts as the yes.
  if (dialog?.kind === 'maintenance' && unreadable !== undefined) return unreadable;
  const isMissing =
    dialog?.kind === 'maintenance'
      ? mode.needsReason && !maintenanceRequest(dialog).reason
      : dialog?.why?.text.trim() === '';
  return isMissing ? 'a reason is required (audit.reason)' : true;
};

/** Edits the text typed into the dialog. A yes-or-no confirmation takes no text. */
export const editDialog = (dialog: Dialog, edit: (text: string) => string): Dialog => {
  if (dialog.why?.given === false) {
    const text = edit(dialog.why.text).replace(INVISIBLE_CHARACTERS, '');
    return { ...dialog, why: { text: [...text].slice(0, REASON_MAX).join(''), given: false } };
  }
  if (dialog.kind !== 'confirm' || awaitedInput(dialog) !== 'typed') return dialog;
  return { ...dialog, typed: [...edit(dialog.typed)].slice(0, TYPED_NAME_MAX).join('') };
};

/** Opens `dialog`, or closes the open dialog if it is undefined. */
export const withDialog = (state: AppState, dialog?: Dialog): AppState => withUi(state, { dialog });

/** Changes the dialog, unless it has been closed. */
export const withDialogFields = (
  state: AppState,
  fields: Pick<Dialog, 'awaitsNodes' | 'uncheckedNodes' | 'warning'>,
): AppState => withDialog(state, state.ui.dialog && { ...state.ui.dialog, ...fields });

export const turnDialogPage = (state: AppState, direction: 1 | -1): AppState => {
  const { dialog } = state.ui;
  return dialog?.kind === 'confirm'
    ? withDialog(state, { ...dialog, page: (dialog.page ?? 0) + direction })
    : state;
};

export const toggleFullDetail = (dialog: Dialog | undefined): Dialog | undefined =>
  dialog?.kind === 'confirm' ? { ...dialog, isInFull: !dialog.isInFull, page: 0 } : dialog;

const reasonOf = ({ why }: Dialog): { readonly reason?: string } =>
  why === undefined ? {} : { reason: why.text };

/** Accepts the reason and goes on to ask for the yes. */
export const submitReason = (state: AppState): StateChange => {
  const { dialog } = state.ui;
  // The key table already refuses this. The check is repeated here so that nothing can go on without a reason.
  if (dialog?.why === undefined || validateReason(state) !== true) return state;
  if (dialog.kind === 'maintenance')
    return withEffect(withDialog(acknowledgeSuccesses(state)), {
      kind: 'maintenance',
      request: maintenanceRequest(dialog),
    });
  const why: ReasonInput = { text: sanitiseLine(dialog.why.text, REASON_MAX), given: true };
  return withUi(state, { dialog: { ...dialog, why } });
};

/** True once the confirmation has everything that it asks for, otherwise what is missing. */
export const canConfirm = ({ dialog, unreadable }: Pick<Ui, 'dialog' | 'unreadable'>): true | string => {
  if (dialog === undefined || awaitedInput(dialog) === 'reason') return 'nothing to confirm';
  if (dialog.kind === 'confirm') {
    const { plan, typed } = dialog;
    const [refusal] = plan.refusals;
    if (refusal !== undefined) return `refused: ${refusal}`;
    if (dialog.update === 'changed') return 'The plan has changed. Read it again, and press enter.';
    if (plan.confirmationText !== undefined && plan.confirmationText !== typed)
      return `type "${plan.confirmationText}" to continue`;
  }
  if (unreadable !== undefined) return unreadable;
  return isArmed(dialog) || takesEarlyYes(dialog) || TOO_EARLY;
};

/** Runs what the dialog shows, once everything that it asks for is given. */
export const confirm = (state: AppState): StateChange => {
  const { dialog } = state.ui;
  // The key table already refuses this. The check is repeated here so that nothing can run unconfirmed.
  if (dialog === undefined || dialog.kind === 'maintenance' || canConfirm(state.ui) !== true) return state;
  if (dialog.kind === 'confirm' && takesEarlyYes(dialog))
    return withDialog(state, {
      ...dialog,
      earlyYes: { to: confirmationIdentity(dialog), warnings: warningsOf(dialog.plan, state.cluster) },
      reviewedPlan: dialog.reviewedPlan ?? dialog.plan,
    });
  const closedState = withUi(state, { dialog: undefined });
  if (dialog.kind === 'shell')
    return withTerminalHandover(closedState, {
      kind: 'shell',
      node: dialog.node,
      ...(dialog.edit && { edit: dialog.edit }),
      ...reasonOf(dialog),
    });
  if (dialog.kind === 'control-rollout') {
    const how = dialog.operation === 'resume' ? 'resume' : 'abort';
    return withEffect(closedState, { kind: 'control-rollout', id: dialog.id, how });
  }
  const { plan } = dialog;
  const runEffect = { kind: 'run-plan', plan, ...reasonOf(dialog) } as const;
  if (isTyped(plan.customCommand)) return runAdHoc(closedState, plan.customCommand, runEffect);
  const preview = previewFor(state, plan);
  return withEffect(
    withUi(closedState, { marks: new Set() }),
    preview ? { ...runEffect, kind: 'watch-and-run', unit: preview.unit, nodes: preview.nodes } : runEffect,
  );
};

/** Longer than the pause between two letters of a typed word. */
const QUIET_MS = 400;
/** On a slow connection, a user may press the key for no again within this time, before the screen changes. */
const REPEATED_NO_MS = 1500;
/** Longer than the auto-repeat interval of a key that is held down. */
const CURSOR_REST_MS = 100;

/** A wait for a pause in typing. `of` identifies the wait: another value restarts its timer. */
type QuietWait = { readonly of: unknown; readonly ms: number };

const canBeArmed = (dialog: Dialog): boolean => awaitedInput(dialog) !== 'reason' && !dialog.awaitsNodes;

const awaitsFirstLook = (dialog: ActionDialog): boolean =>
  dialog.awaitsNodes === true && !dialog.isSeen && awaitedInput(dialog) !== 'reason';

/** Returns the present wait for a quiet keyboard, with its duration; undefined if nothing waits. */
export const pendingQuietWait = ({ ui: { dialog, ignored, isMoving } }: AppState): QuietWait | undefined => {
  if (dialog !== undefined && canBeArmed(dialog) && !isArmed(dialog)) {
    return { of: confirmationIdentity(dialog), ms: QUIET_MS };
  }
  // The steps stand for this wait, because the plan stands for the one that follows the checks.
  if (dialog?.kind === 'confirm' && awaitsFirstLook(dialog))
    return { of: (dialog.promptedPlan ?? dialog.plan).steps, ms: QUIET_MS };
  if (ignored) return { of: ignored, ms: ignored === 'cancel-keys' ? REPEATED_NO_MS : QUIET_MS };
  return isMoving ? { of: 'cursor', ms: CURSOR_REST_MS } : undefined;
};

/** Ends the wait for a quiet keyboard: the confirmation accepts a yes, and keys are no longer ignored. */
export const afterQuiet = (previousState: AppState): StateChange => {
  const state = withUi(previousState, { ignored: undefined, isMoving: false });
  const { dialog } = state.ui;
  if (dialog?.kind === 'confirm' && awaitsFirstLook(dialog))
    return withDialog(state, { ...dialog, isSeen: true });
  if (dialog === undefined || !canBeArmed(dialog)) return state;
  const armed = { ...dialog, armedFor: confirmationIdentity(dialog) };
  if (armed.kind !== 'confirm' || armed.earlyYes === undefined) return withDialog(state, armed);
  const armedState = withDialog(state, { ...armed, earlyYes: undefined });
  const isCovered =
    hasEarlyYes(armed) && warningsOf(armed.plan, state.cluster).isSubsetOf(armed.earlyYes.warnings);
  const obstacle = canConfirm(armedState.ui);
  if (obstacle === true && isCovered) return confirm(armedState);
  const reason = obstacle === true ? NEW_FINDINGS : asSentence(obstacle);
  return { state: armedState, effects: [], notice: `Nothing was run. ${reason}` };
};
