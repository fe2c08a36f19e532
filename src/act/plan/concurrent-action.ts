/** Describes the actions that other consoles run at the same time. Pure. */

import type { Beside, Plan, Risk } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import { formatAge, sentenceList } from '../../model/text/durations.ts';
import { riskText } from './risk-text.ts';

/** "alice on jump2 has been restarting chainfire@node01 for 12 s". */
const besideText = ({ from, verb, target, sinceMs }: Beside, nowMs: number): string =>
  `${from} has been ${verbs[verb].doing} ${targetName(target)} for ${formatAge(Math.max(0, nowMs - sinceMs))}`;

/** The concurrent actions on the targets of these plans, each once. */
export const besideAll = (plans: readonly Plan[], nowMs: number): readonly string[] => [
  ...new Map(
    plans.flatMap(({ beside = [] }) => beside.map((one) => [one.id, besideText(one, nowMs)] as const)),
  ).values(),
];

/**
 * "alice has been restarting chainfire@node01 for 12 s, and this would break a quorum now"; empty without a concurrent
 * action.
 */
export const besideSentence = (actions: readonly Beside[], risk: Risk | undefined, nowMs: number): string => {
  const who = sentenceList(actions.map((one) => besideText(one, nowMs)));
  return who === '' || risk === undefined ? who : `${who}, and this would ${riskText(risk)} now`;
};
