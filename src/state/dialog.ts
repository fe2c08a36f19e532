/** Handles the open confirmation: what it asks for, the text typed into it, and the effect of the answer. */

import { coversPlan } from '../act/plan/consent.ts';
import { isAdHoc } from '../model/actions/own-command.ts';
import type { RolloutPlan } from '../model/rollout.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';
import { runAdHoc } from './ad-hoc.ts';
import { maintenanceRequest } from './maintenance.ts';
import { type Change, withEffect, withTerminalLent, withUi } from './outcome.ts';
import type { AppState, Dialog, Ui, Why } from './state.ts';
import { previewFor } from './unit-preview.ts';

const TYPED_MAX = 80;
const REASON_MAX = 200;

/** Control characters and invisible characters: neither an audit line nor a search text may contain them. */
export const UNSEEN = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/** A dialog asks for these in turn, as far as it needs them: a reason, the review of a change, the name, and a yes. */
export const awaitedInput = (dialog: Dialog): 'reason' | 'review' | 'typed' | 'yes' => {
  if (dialog.why?.given === false) return 'reason';
  if (dialog.kind === 'confirm' && dialog.update === 'changed') return 'review';
  const plan = planOf(dialog);
  // A refused plan can only be closed, by any key that says no.
  return plan?.typed === undefined || plan.refusals.length > 0 ? 'yes' : 'typed';
};

/** The plan that a yes would run; undefined for a dialog without one. */
export const planOf = (dialog: Dialog): RolloutPlan | undefined =>
  dialog.kind === 'confirm' ? dialog.plan : undefined;

export const isRefused = ({ ui: { dialog } }: AppState): boolean =>
  dialog !== undefined && (planOf(dialog)?.refusals.length ?? 0) > 0;

/** Returns the identity of the confirmation. A plan that asks for something else is a new confirmation. */
export const askedOf = (dialog: Dialog): unknown =>
  dialog.kind === 'confirm' ? (dialog.asked ?? dialog.plan) : dialog.kind;

/** True once the keyboard was quiet while this confirmation was shown, so that a yes is meant for it. */
const isSeen = (dialog: Dialog): boolean => dialog.seen === askedOf(dialog);

/** Says why a key came too early for the confirmation. */
const notReadyText = (dialog: Dialog | undefined): string =>
  dialog?.awaitsNodes
    ? 'The nodes are still being checked. Press the key again afterwards.'
    : 'The key came too early. Read the confirmation, and press it again.';

/** Returns an empty `why` field for a dialog if the configuration requires a reason and the plan is not refused. */
export const whyOf = ({ mode }: AppState, refusals: readonly string[] = []): { readonly why?: Why } =>
  mode.needsReason === true && refusals.length === 0 ? { why: { text: '', given: false } } : {};

/**
 * Replaces the plan in the dialog by its new version. If that goes beyond the plan that the operator has read, no yes
 * counts until the change is acknowledged. A delay would not do, because the operator may have looked away.
 */
export const replanned = (
  state: AppState,
  { of, plan }: { readonly of: RolloutPlan; readonly plan: RolloutPlan },
): Dialog | undefined => {
  const { dialog } = state.ui;
  if (dialog?.kind !== 'confirm' || dialog.plan !== of) return dialog;
  const wasRefused = of.refusals.length > 0;
  const isAllowed = plan.refusals.length === 0;
  // The details that the nodes send just after the dialog has opened arrive before a yes is offered.
  const wasRead = !wasRefused && (isSeen(dialog) || (!dialog.awaitsNodes && Boolean(dialog.why?.text)));
  const read = dialog.read ?? (wasRead ? of : undefined);
  const hasChanged = isAllowed && read !== undefined && !coversPlan(read, plan);
  const isSameQuestion =
    of.refusals.join() === plan.refusals.join() &&
    of.typed === plan.typed &&
    hasChanged === (dialog.update === 'changed') &&
    coversPlan(of, plan);
  if (isSameQuestion) return { ...dialog, plan, read, asked: dialog.asked ?? of };
  const why = isAllowed ? (dialog.why ?? whyOf(state).why) : undefined;
  const allowed = isAllowed && wasRefused ? 'allowed' : undefined;
  return {
    ...dialog,
    plan,
    read,
    asked: plan,
    why,
    typed: '',
    page: 0,
    update: hasChanged ? 'changed' : allowed,
  };
};

/** True if the changed plan has been on the screen, otherwise why the change cannot be acknowledged yet. */
export const mayAcknowledge = ({ ui: { dialog } }: AppState): true | string =>
  (dialog !== undefined && isSeen(dialog)) || notReadyText(dialog);

/** Makes the changed plan the one that a yes refers to. */
export const acknowledgeChange = (state: AppState): AppState => {
  const { dialog } = state.ui;
  return dialog?.kind === 'confirm'
    ? withDialog(state, { ...dialog, read: dialog.plan, update: undefined })
    : state;
};

/** True once a reason is typed, otherwise why the dialog cannot go on. */
export const reasonGiven = ({ mode, ui: { dialog, unreadable } }: AppState): true | string => {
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
    const text = edit(dialog.why.text).replace(UNSEEN, '');
    return { ...dialog, why: { text: [...text].slice(0, REASON_MAX).join(''), given: false } };
  }
  if (dialog.kind !== 'confirm' || awaitedInput(dialog) !== 'typed') return dialog;
  return { ...dialog, typed: [...edit(dialog.typed)].slice(0, TYPED_MAX).join('') };
};

/** Opens `dialog`, or closes the open dialog if it is undefined. */
export const withDialog = (state: AppState, dialog?: Dialog): AppState => withUi(state, { dialog });

export const turnDialog = (state: AppState, by: 1 | -1): AppState => {
  const { dialog } = state.ui;
  return dialog?.kind === 'confirm' ? withDialog(state, { ...dialog, page: (dialog.page ?? 0) + by }) : state;
};

export const toggleInFull = (dialog: Dialog | undefined): Dialog | undefined =>
  dialog?.kind === 'confirm' ? { ...dialog, isInFull: !dialog.isInFull, page: 0 } : dialog;

const reasonOf = ({ why }: Dialog): { readonly reason?: string } =>
  why === undefined ? {} : { reason: why.text };

/** Accepts the reason and goes on to ask for the yes. */
export const giveReason = (state: AppState): Change => {
  const { dialog } = state.ui;
  // The key table already refuses this. The check is repeated here so that nothing can go on without a reason.
  if (dialog?.why === undefined || reasonGiven(state) !== true) return state;
  if (dialog.kind === 'maintenance')
    return withEffect(withDialog(state), { kind: 'maintenance', request: maintenanceRequest(dialog) });
  const why: Why = { text: sanitiseLine(dialog.why.text, REASON_MAX), given: true };
  return withUi(state, { dialog: { ...dialog, why } });
};

/** True once the confirmation has everything that it asks for, otherwise what is missing. */
export const isAnswerable = ({ dialog, unreadable }: Pick<Ui, 'dialog' | 'unreadable'>): true | string => {
  if (dialog === undefined || awaitedInput(dialog) === 'reason') return 'nothing to confirm';
  if (dialog.kind === 'confirm') {
    const { plan, typed } = dialog;
    const [refusal] = plan.refusals;
    if (refusal !== undefined) return `refused: ${refusal}`;
    if (dialog.update === 'changed') return 'The plan has changed. Read it again, and press enter.';
    if (plan.typed !== undefined && plan.typed !== typed) return `type ${plan.typed} to go on`;
  }
  if (unreadable !== undefined) return unreadable;
  return isSeen(dialog) || notReadyText(dialog);
};

/** Runs what the dialog shows, once everything that it asks for is given. */
export const confirm = (state: AppState): Change => {
  const { dialog } = state.ui;
  // The key table already refuses this. The check is repeated here so that nothing can run unconfirmed.
  if (dialog === undefined || dialog.kind === 'maintenance' || isAnswerable(state.ui) !== true) return state;
  const closed = withUi(state, { dialog: undefined });
  if (dialog.kind === 'shell')
    return withTerminalLent(closed, { kind: 'shell', node: dialog.node, ...reasonOf(dialog) });
  if (dialog.kind === 'steer') {
    const how = dialog.how === 'resume' ? 'resume' : 'abort';
    return withEffect(closed, { kind: 'steer-rollout', id: dialog.id, how });
  }
  const { plan } = dialog;
  const run = { kind: 'run-plan', plan, ...reasonOf(dialog) } as const;
  if (isAdHoc(plan.own)) return runAdHoc(closed, plan.own, run);
  const preview = previewFor(state, plan);
  return withEffect(
    withUi(closed, { marks: new Set() }),
    preview ? { ...run, kind: 'watch-and-run', unit: preview.unit, nodes: preview.nodes } : run,
  );
};

/** Longer than the pause between two letters of a typed word. */
const QUIET_MS = 400;
/** On a slow link, a user may press the key for no again within this time, because the screen has not changed yet. */
const AGAIN_MS = 1500;
/** Longer than the auto-repeat interval of a key that is held down. */
const REST_MS = 100;

/** `of` identifies the wait: another value starts a new one. */
type Wait = { readonly of: unknown; readonly ms: number };

const isReady = (dialog: Dialog): boolean => awaitedInput(dialog) !== 'reason' && !dialog.awaitsNodes;

/** Returns the present wait for a quiet keyboard, with its duration; undefined if nothing waits. */
export const awaitedQuiet = ({ ui: { dialog, ignored, isMoving } }: AppState): Wait | undefined => {
  if (dialog !== undefined && isReady(dialog) && !isSeen(dialog)) {
    return { of: askedOf(dialog), ms: QUIET_MS };
  }
  if (ignored) return { of: ignored, ms: ignored === 'answers' ? AGAIN_MS : QUIET_MS };
  return isMoving ? { of: 'cursor', ms: REST_MS } : undefined;
};

/** Ends the wait for a quiet keyboard: the confirmation accepts a yes, and keys are no longer ignored. */
export const afterQuiet = (state: AppState): AppState => {
  const { dialog } = state.ui;
  const isAsked = dialog !== undefined && isReady(dialog);
  return withUi(state, {
    ignored: undefined,
    isMoving: false,
    ...(isAsked ? { dialog: { ...dialog, seen: askedOf(dialog) } } : {}),
  });
};
