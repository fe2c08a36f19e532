/** Describes the risk for which an action needs a second confirmation. Pure. */

import { inSentence } from '../../diagnose/headline/user-impact.ts';
import type { Risk } from '../../model/action.ts';
import { sentenceList } from '../../model/text/durations.ts';

const FEW = 2;

const titlesText = (titles: readonly string[]): string => {
  const named = titles.slice(0, FEW);
  const more = titles.length - named.length;
  return sentenceList(more > 0 ? [...named, `${more} more`] : named);
};

/** Continues "it would …": "break a quorum", "make new VMs and metrics fail". */
export const riskText = (risk: Risk): string => {
  switch (risk.kind) {
    case 'split':
      return 'lose changes that only one side of a split group has';
    case 'quorum':
      return 'break a quorum';
    case 'unknown-votes':
      return 'risk a quorum whose votes are not known';
    case 'last-instance':
      return `stop the last working instance of ${titlesText(risk.titles)}`;
    case 'capability':
      return `make ${titlesText(risk.titles.map(inSentence))} fail`;
    case 'stays-down':
      return 'reduce redundancy';
    default:
      return risk satisfies never;
  }
};

/** The risk as a full sentence: "This breaks the quorum." */
export const riskSentence = (risk: Risk): string => {
  switch (risk.kind) {
    case 'split':
      return 'Two sides lead this group: changes may be lost.';
    case 'quorum':
      return 'This breaks the quorum.';
    case 'unknown-votes':
      return 'This may break the quorum.';
    case 'last-instance':
      return `This stops the last instance of ${titlesText(risk.titles)}.`;
    case 'capability':
      return `This makes ${titlesText(risk.titles.map(inSentence))} fail.`;
    case 'stays-down':
      return 'It does not start again by itself.';
    default:
      return risk satisfies never;
  }
};
