/** Ranks risks. A confirmation of one risk covers neither a higher one nor the loss of more capabilities. Pure. */
import type { Risk } from '../../model/action.ts';

const HEAVIEST_FIRST: readonly Risk['kind'][] = [
  'split',
  'quorum',
  'unknown-votes',
  'capability',
  'last-instance',
  'stays-down',
];

/** 0 is the highest risk; no risk comes last. */
export const riskRank = (risk: Risk | undefined): number =>
  risk === undefined ? HEAVIEST_FIRST.length : HEAVIEST_FIRST.indexOf(risk.kind);

const titlesOf = (risk: Risk | undefined): readonly string[] =>
  risk !== undefined && 'titles' in risk ? risk.titles : [];

/** True when `risk` is higher than the confirmed one, or takes away capabilities that the confirmed one does not. */
export const isHigherRisk = (risk: Risk | undefined, than: Risk | undefined): boolean =>
  riskRank(risk) < riskRank(than) ||
  // A confirmed loss of changes in a split group does not cover breaking a quorum that holds again.
  (risk?.kind === 'quorum' && than?.kind === 'split') ||
  (riskRank(risk) === riskRank(than) && titlesOf(risk).some((title) => !titlesOf(than).includes(title)));

/** The higher of two risks; two lists of what is lost are merged. */
export const bothRisks = (one: Risk, other: Risk): Risk => {
  if (riskRank(one) !== riskRank(other)) return riskRank(one) < riskRank(other) ? one : other;
  return 'titles' in one
    ? { kind: one.kind, titles: [...new Set([...one.titles, ...titlesOf(other)])] }
    : one;
};
