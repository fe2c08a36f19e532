/** Says what a health check found wrong in an answer. */
import type { AnswerFlaw, ReasonOf } from '../../model/reason.ts';

const FLAW_CHARS = 60;

/** What a node has answered, cut to the length of a row. */
export const answerLine = (text: string): string =>
  text.length <= FLAW_CHARS ? text : `${text.slice(0, FLAW_CHARS - 1)}…`;

const flawText = (flaw: AnswerFlaw): string => {
  switch (flaw.kind) {
    case 'status':
      if (flaw.means !== undefined) return flaw.means;
      return flaw.field === undefined ? `says ${flaw.value}` : `${flaw.field} ${flaw.value}`;
    case 'link':
    case 'role':
      return flaw.value === 'removed' ? 'is not a member of its group' : `${flaw.field} ${flaw.value}`;
    case 'no-role':
      return `no ${flaw.field} field`;
    case 'no-leader':
      return flaw.term === undefined ? 'no leader' : `no leader, term ${flaw.term}`;
    default:
      return flaw satisfies never;
  }
};

/** "503 status degraded, no leader" */
export const answerText = ({ flaws, code = '', detail = '' }: ReasonOf<'answer'>): string => {
  const phrase = flaws.map(flawText).join(', ');
  const isPlain = flaws.every((flaw) => flaw.kind === 'status' && flaw.means !== undefined);
  if (phrase !== '') return answerLine(code === '' || isPlain ? phrase : `${code} ${phrase}`);
  return answerLine(detail || code || 'wrong answer');
};
