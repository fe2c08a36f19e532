/** Words for the steps that would repair what is broken. */

import type { NextStep } from '../../diagnose/next-steps/proposal.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { formatElapsed, plural } from '../../model/text/durations.ts';
import { driftOf, nextStepsOf } from '../../state/derived.ts';
import { availability, keyLabel, liveBindings } from '../../state/keys/bindings.ts';
import { type AppState, shown } from '../../state/state.ts';

/** The steps that are sure to help. A last resort is left to the view of all steps, which marks it as such. */
export const sureSteps = (state: AppState): readonly NextStep[] =>
  nextStepsOf(state).filter(({ lastResort }) => !lastResort);

/** "0:30" or "manual"; empty if the time is not known. */
export const timeText = ({ action, expectedMs }: NextStep): string => {
  if (action === undefined) return 'manual';
  return expectedMs === undefined || expectedMs === 0 ? '' : formatElapsed(expectedMs);
};

/** "7 instances"; empty if the step itself repairs none. */
export const fixedText = ({ clears }: NextStep): string => (clears === 0 ? '' : plural(clears, 'instance'));

export const whyText = ({ why, regains, lastResort }: NextStep): string =>
  [
    ...(regains.length === 0 ? [] : [`quorum of ${regains.join(', ')}`]),
    ...(lastResort ? ['last resort'] : []),
    why,
  ].join(' · ');

/** How the step is done, if the console cannot do it. */
export const howText = (state: AppState, step: NextStep): string => {
  if (step.action !== undefined) return '';
  const key = keyLabel(state, 'logs');
  return step.about === undefined || key === undefined
    ? 'manual'
    : `manual; ${key} shows the log of ${targetName(step.about)}`;
};

/** "4 steps, 1 manual. Do each one after the one before it has worked." */
export const summaryText = (steps: readonly NextStep[]): string => {
  const hands = steps.filter(({ action }) => action === undefined).length;
  if (steps.length === 1) return hands === 0 ? '1 step' : '1 step, manual';
  const order =
    steps.filter(({ lastResort }) => !lastResort).length > 1
      ? 'Do each one after the one before it has worked.'
      : 'The last resort is for when nothing else helps.';
  return `${steps.length} steps${hands === 0 ? '' : `, ${hands} manual`}. ${order}`;
};

/** The key of the fix works here and now. */
export const canFix = (state: AppState): boolean =>
  liveBindings(state).some((one) => one.command === 'fix' && availability(state, one) === true);

/** What the view of all steps adds to the first `listed` ones. */
export const moreText = (listed: number, all: number): string => {
  if (listed === all) return 'details';
  return all === 2 ? 'both steps' : `all ${all} steps`;
};

/** Why there is no step. */
export const noStepsText = (state: AppState): string => {
  const { causes, verdict } = shown(state).cluster;
  if (causes.length > 0) return 'Nothing to do: wait.';
  if (verdict === 'starting') return 'Still starting: wait. What takes too long will be listed here.';
  return driftOf(state).length > 0 ? 'Nothing is broken.' : 'Nothing is broken: there is nothing to do.';
};
