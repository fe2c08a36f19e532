/**
 * Ranks and describes the risks of an action, such as a broken quorum. An action with a risk runs only after the
 * operator has typed its target's name. This file also describes the concurrent actions of other consoles, which often
 * cause a risk. Pure.
 */

import { inSentence } from '../../diagnose/impact/user-impact.ts';
import type { ConcurrentAction, Plan, Risk } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import { formatAge } from '../../model/text/durations.ts';
import { sentenceList, shortList } from '../../model/text/phrases.ts';

type RiskTexts = { readonly would: string; readonly sentence: string };

const titlesText = (titles: readonly string[]): string => shortList(titles, 2);

/** `would` continues "it would …", and `sentence` stands alone. The highest risk comes first. */
const RISKS: Readonly<Record<Risk['kind'], (titles: readonly string[]) => RiskTexts>> = {
  split: () => ({
    would: 'lose changes that only one side of a split group has',
    sentence: 'This group has two leaders, so changes may be lost.',
  }),
  quorum: () => ({ would: 'break a quorum', sentence: 'This would break the quorum.' }),
  'unknown-votes': () => ({
    would: 'risk a quorum whose votes are not known',
    sentence: 'This may break the quorum.',
  }),
  capability: (titles) => ({
    would: `interrupt ${titlesText(titles.map(inSentence))}`,
    sentence: `This would interrupt ${titlesText(titles.map(inSentence))}.`,
  }),
  system: () => ({
    would: 'interrupt a part of the operating system',
    sentence: 'This would interrupt a part of the operating system.',
  }),
  'last-instance': (titles) => ({
    would: `stop the last working instance of ${titlesText(titles)}`,
    sentence: `This would stop the last working instance of ${titlesText(titles)}.`,
  }),
  'stays-down': () => ({ would: 'reduce redundancy', sentence: 'It will not start again by itself.' }),
  'may-stay-down': () => ({ would: 'reduce redundancy', sentence: 'It may not start again by itself.' }),
  hazard: () => ({ would: 'have a hazard', sentence: 'This is not known to be safe.' }),
  unproved: () => ({
    would: 'make a change that is not known to be safe',
    sentence: 'This is not known to be safe.',
  }),
};

/** Returns the risk of a plan for which no loss is forecast. Only undefined allows a plain yes. */
export const residualRisk = ({
  target,
  changes,
  hazards = [],
  concurrentActions = [],
}: Pick<Plan, 'target' | 'changes' | 'hazards' | 'concurrentActions'>): Risk | undefined => {
  // Another console's action on this node requires the typed name, which is the only way to overrule its note.
  if (hazards.length > 0 || concurrentActions.some((other) => other.target.node === target.node))
    return { kind: 'hazard' };
  return changes.every(({ isSafe }) => isSafe) ? undefined : { kind: 'unproved' };
};

export const riskTexts = (risk: Risk): RiskTexts => RISKS[risk.kind](titlesOf(risk));

/** Says why the operator must type a name; empty without a risk. A quorum that is not seen to hold cannot break. */
export const riskSentence = ({ risk, quorum }: Pick<Plan, 'risk' | 'quorum'>): string => {
  if (risk === undefined) return '';
  const atRisk = quorum.filter(({ breaks }) => breaks);
  const lacksVotes = atRisk.length > 0 && atRisk.every(({ now, needed }) => now < needed);
  return risk.kind === 'quorum' && lacksVotes
    ? 'The quorum may not return without this member.'
    : riskTexts(risk).sentence;
};

/** The name is quoted, because `Type 2 nodes` would ask for the names of two nodes. */
export const typeInstruction = (name: string): string => `Type "${name}" to continue:`;

const HIGHEST_FIRST = Object.keys(RISKS);

/** Returns 0 for the highest risk, and the largest number for no risk. */
export const riskRank = (risk: Risk | undefined): number =>
  risk === undefined ? HIGHEST_FIRST.length : HIGHEST_FIRST.indexOf(risk.kind);

/** Returns the names of the capabilities or services that the risk is about. */
const titlesOf = (risk: Risk | undefined): readonly string[] =>
  risk !== undefined && 'titles' in risk ? risk.titles : [];

/**
 * Whether `risk` is not covered by a confirmation of `acceptedRisk`: it ranks higher, or takes away further
 * capabilities.
 */
export const isHigherRisk = (risk: Risk | undefined, acceptedRisk: Risk | undefined): boolean =>
  riskRank(risk) < riskRank(acceptedRisk) ||
  // A confirmed loss of changes in a split group does not cover breaking a quorum that holds again.
  (risk?.kind === 'quorum' && acceptedRisk?.kind === 'split') ||
  (riskRank(risk) === riskRank(acceptedRisk) &&
    titlesOf(risk).some((title) => !titlesOf(acceptedRisk).includes(title)));

/** Returns the higher of two risks. If they are of one kind, their lists of what is lost are merged. */
const mergeRisks = (one: Risk, other: Risk): Risk => {
  if (riskRank(one) !== riskRank(other)) return riskRank(one) < riskRank(other) ? one : other;
  return 'titles' in one
    ? { kind: one.kind, titles: [...new Set([...one.titles, ...titlesOf(other)])] }
    : one;
};

/** Returns the highest of the risks; undefined if there is none. */
export const highestOfRisks = (risks: readonly (Risk | undefined)[]): Risk | undefined => {
  const [first, ...otherRisks] = risks.filter((risk) => risk !== undefined);
  return first && otherRisks.reduce(mergeRisks, first);
};

/** "alice on jump2 has been restarting chainfire@node01 for 12 s". */
const concurrentActionText = (
  { from, verb, target, sinceMs, hasTimedOut }: ConcurrentAction,
  nowMs: number,
): string => {
  const activity = `${verbs[verb].progressive} ${targetName(target)}`;
  return hasTimedOut
    ? `${from} tried ${activity}, which timed out but may still take effect`
    : `${from} has been ${activity} for ${formatAge(Math.max(0, nowMs - sinceMs))}`;
};

const describeEach = (actions: readonly ConcurrentAction[], nowMs: number): readonly string[] => [
  ...new Map(actions.map((action) => [action.id, concurrentActionText(action, nowMs)])).values(),
];

/** Describes the concurrent actions that concern these plans, each once. */
export const concurrentActionTexts = (plans: readonly Plan[], nowMs: number): readonly string[] =>
  describeEach(
    plans.flatMap(({ concurrentActions = [] }) => concurrentActions),
    nowMs,
  );

/**
 * Returns "alice has been restarting chainfire@node01 for 12 s, and this would break a quorum now"; empty if there are
 * no `actions`.
 */
export const concurrentActionsSentence = (
  actions: readonly ConcurrentAction[],
  risk: Risk | undefined,
  nowMs: number,
): string => {
  const actionsText = sentenceList(describeEach(actions, nowMs));
  return actionsText === '' || risk === undefined
    ? actionsText
    : `${actionsText}, and this would ${riskTexts(risk).would} now`;
};
