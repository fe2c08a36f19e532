/**
 * Lists what the guard cannot prove harmless about an action. The confirmation shows each hazard and asks for the name,
 * and the fix leaves such an action to the operator. Pure.
 */

import type { Action, Risk } from '../../model/action.ts';
import type { ActionContext, AffectedUnits } from './affected-units.ts';
import { failoverHazards } from './failover.ts';
import { managedHazards } from './managed.ts';
import { oldAnswerHazards } from './old-answers.ts';
import { probableGroupHazards } from './probable-group.ts';
import { sideEffectsOf } from './side-effects.ts';
import { untriedFileHazards } from './untried-files.ts';

/** An action with the units that it affects, and the actions that have not ended yet. */
type HazardInput = ActionContext & AffectedUnits & { readonly running?: readonly Action[] };

/** The risk of a plan that has hazards and no higher risk. */
export const HAZARD: Risk = { kind: 'hazard' };

/** Each returns one sentence for each hazard that it finds. */
const FINDERS: readonly ((input: HazardInput) => readonly string[])[] = [
  oldAnswerHazards,
  failoverHazards,
  managedHazards,
  (input) => sideEffectsOf(input, input).hazards,
  probableGroupHazards,
  untriedFileHazards,
];

/** Empty if the action is proved to do no more than its plan says. */
export const hazardsOf = (input: HazardInput): readonly string[] => [
  ...new Set(FINDERS.flatMap((find) => find(input))),
];
