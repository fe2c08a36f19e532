/** Decides what the last rows of a confirmation ask for. */
import { riskWords } from '../../act/plan/risk.ts';
import { isPlain, questionOf } from '../../state/dialog.ts';
import type { Dialog } from '../../state/state.ts';
import { width, wrap } from '../text.ts';
import { NARROW } from './entry.ts';

export type NamePrompt = {
  readonly kind: 'name';
  /** What has to be typed. */
  readonly name: string;
  readonly typed: string;
  readonly words: string;
  /** Why a name is asked for: beside the words if the whole name still fits there, otherwise in rows above them. */
  readonly riskBeside: string;
  readonly riskAbove: readonly string[];
};

export type Prompt = NamePrompt | { readonly kind: 'reason' | 'refused' | 'yes-or-no' };

export const promptFor = (dialog: Dialog, columns: number): Prompt => {
  if (questionOf(dialog) === 'reason') return { kind: 'reason' };
  if (isPlain(dialog)) return { kind: 'yes-or-no' };
  const { refusals, typed: name, risk } = dialog.plan;
  if (refusals.length > 0) return { kind: 'refused' };
  if (name === undefined) return { kind: 'yes-or-no' };
  const words = `Type ${name} to go on:`;
  const sentence = risk === undefined ? '' : riskWords(risk).sentence;
  // The caret needs a column, too.
  const isBeside = sentence === '' || (columns >= NARROW && width(`${sentence} ${words} ${name}`) < columns);
  return {
    kind: 'name',
    name,
    typed: dialog.typed,
    words,
    riskBeside: isBeside ? sentence : '',
    riskAbove: isBeside ? [] : wrap(sentence, columns),
  };
};

export const promptHeight = (prompt: Prompt): number =>
  prompt.kind === 'name' ? prompt.riskAbove.length + 1 : 1;
