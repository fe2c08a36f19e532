/** Says above every view that a rollout was cut off, what is left of it, and which key goes on with it. */
import { cutOffText, leftText } from '../core/audit/cut-off.ts';
import { keyLabel } from '../keys/bindings.ts';
import { unreadCutOff } from '../store/operations.ts';
import type { AppState } from '../store/state.ts';
import { type Line, spacer, span } from './paint.ts';
import { wrap } from './text.ts';

/** Undefined if there is nothing to say. */
export const cutOffSentence = (state: AppState): string | undefined => {
  const rollout = unreadCutOff(state);
  if (rollout === undefined) return undefined;
  const key = state.mode.readOnly ? undefined : keyLabel(state, 'continue-rollout');
  return `${cutOffText(rollout)}: ${leftText(rollout)}.${key === undefined ? '' : ` ${key} continues.`}`;
};

const ROWS = 3;

/** Empty while a question is open, which needs the rows. */
export const cutOffLines = (state: AppState, columns: number): readonly Line[] => {
  const sentence = state.ui.dialog === undefined ? cutOffSentence(state) : undefined;
  const texts = sentence === undefined ? [] : wrap(sentence, columns - 2).slice(0, ROWS);
  return texts.map((text) => [spacer(1), span(text, 'flag')]);
};
