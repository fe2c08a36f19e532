/**
 * Formats the reasons why one health check fails or is in doubt, such as a timeout, a bad certificate or a wrong
 * answer. Each kind of reason has a one-line text and a label for a table cell. A flaw is one bad field in the body of
 * an answer.
 */
import type { AnswerFlaw, CheckReason, ReasonOf, TlsFailure } from '../../model/reason.ts';
import { formatAge, formatLatency } from '../../model/text/durations.ts';
import type { ReasonRows } from './row.ts';

const flawText = (flaw: AnswerFlaw): string => {
  switch (flaw.kind) {
    case 'status':
      if (flaw.means !== undefined) return flaw.means;
      return flaw.field === undefined ? `status ${flaw.value}` : `${flaw.field} ${flaw.value}`;
    case 'link':
    case 'role':
      return flaw.value === 'removed' ? 'is not a member of its group' : `${flaw.field} ${flaw.value}`;
    case 'no-role':
      return `no ${flaw.field} field`;
    case 'no-leader':
      return flaw.term === undefined ? 'no leader' : `no leader, term ${flaw.term}`;
  }
};

const flawCell = (flaw: AnswerFlaw): string => {
  if (flaw.kind === 'status') return flaw.field === undefined ? flaw.value : 'bad reply';
  if (flaw.kind === 'no-leader') return 'no leader';
  if (flaw.kind === 'no-role') return `no ${flaw.field}`;
  return flaw.kind === 'role' ? flaw.value : flaw.field;
};

/** "503 status degraded, no leader" */
const answerText = ({ flaws, code = '', detail = '', quote }: ReasonOf<'answer'>): string => {
  // The quoted body is used unless the configuration explains the flaw, which is clearer than the program's message.
  if (quote !== undefined && flaws.every((flaw) => flaw.kind === 'status' && flaw.means === undefined))
    return `${code} ${quote}`.trim();
  const phrase = flaws.map(flawText).join(', ');
  const isPlain = flaws.every((flaw) => flaw.kind === 'status' && flaw.means !== undefined);
  if (phrase !== '') return code === '' || isPlain ? phrase : `${code} ${phrase}`;
  return detail || code || 'wrong answer';
};

const answerCell = ({ flaws: [flaw], code }: ReasonOf<'answer'>): string =>
  flaw !== undefined && (flaw.kind === 'no-leader' || code === undefined)
    ? flawCell(flaw)
    : (code ?? 'bad reply');

const NO_ANSWER: Readonly<Record<ReasonOf<'no-answer'>['failure'], string>> = {
  timeout: 'timeout',
  refused: 'refused',
  unreachable: 'no route',
  dns: 'name not found',
};

const CERTIFICATE: Readonly<Record<TlsFailure, string>> = {
  'tls-expired': 'certificate expired',
  'tls-untrusted': 'certificate not trusted',
  'tls-name': 'certificate has the wrong name',
};

const BAD_ANSWER_CELL: Readonly<Record<ReasonOf<'bad-answer'>['failure'], string>> = {
  protocol: 'bad reply',
  'no-tls': 'bad reply',
  'too-large': 'too large',
  ssh: 'no ssh',
  unread: 'not read',
  'not-run': 'not run',
  unasked: 'no ssh',
};

export const CHECK_ROWS: ReasonRows<CheckReason> = {
  slow: {
    text: ({ ms }) => (ms === undefined ? 'slow' : `slow ${formatLatency(ms)}`),
    cell: ({ ms }) => (ms === undefined ? 'slow' : formatLatency(ms)),
  },
  certificate: { text: ({ failure }) => CERTIFICATE[failure], cell: 'cert' },
  'no-answer': {
    text: ({ failure }) => NO_ANSWER[failure],
    cell: ({ failure }) => (failure === 'dns' ? 'no name' : NO_ANSWER[failure]),
  },
  'shut-out': {
    text: ({ failure }) =>
      failure === 'only-old' ? 'an old connection works, a new one does not' : 'answers only on its own node',
    cell: 'shut out',
  },
  'bad-answer': {
    text: ({ failure, detail }) => {
      if (failure === 'too-large') return 'answer too large';
      // The text after the dash is a remedy, which is displayed among the next steps instead.
      if (failure === 'ssh') return detail.replace(/ – .*/su, '');
      return detail === '' ? 'invalid answer' : detail;
    },
    cell: ({ failure }) => BAD_ANSWER_CELL[failure],
  },
  answer: { text: answerText, cell: answerCell },
  'no-field': { text: ({ field }) => `no ${field} field`, cell: '' },
  failing: {
    text: ({ because }, format) => `${format.text(because)}, checking again`,
    cell: ({ because }, format) => format.cell(because),
  },
  unseen: { text: 'no data yet', cell: 'no data' },
  stale: { text: ({ ageMs }) => `no data for ${formatAge(ageMs)}`, cell: 'stale' },
};
