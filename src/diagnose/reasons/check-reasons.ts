/**
 * Formats the reasons why one health check fails or is in doubt, such as a timeout, a bad certificate or a wrong
 * answer. Each kind of reason has a one-line text and a label for a table cell. A field problem is one bad field in the
 * body of an answer.
 */
import type { CheckReason, ReasonOf, ResponseDefect, TlsFailure } from '../../model/reason.ts';
import { formatAge, formatLatency } from '../../model/text/durations.ts';
import type { ReasonRows } from './row.ts';

const fieldProblemText = (problem: ResponseDefect): string => {
  switch (problem.kind) {
    case 'status':
      if (problem.message !== undefined) return problem.message;
      return problem.field === undefined ? `status ${problem.value}` : `${problem.field} ${problem.value}`;
    case 'connection':
    case 'role':
      return problem.value === 'removed'
        ? 'is not a member of its group'
        : `${problem.field} ${problem.value}`;
    case 'no-role':
      return `no ${problem.field} field`;
    case 'no-leader':
      return problem.term === undefined ? 'no leader' : `no leader, term ${problem.term}`;
  }
};

const fieldProblemCell = (problem: ResponseDefect): string => {
  if (problem.kind === 'status') return problem.field === undefined ? problem.value : 'bad reply';
  if (problem.kind === 'no-leader') return 'no leader';
  if (problem.kind === 'no-role') return `no ${problem.field}`;
  return problem.kind === 'role' ? problem.value : problem.field;
};

/** "503 status degraded, no leader" */
const responseText = ({ defects, code = '', detail = '', quote }: ReasonOf<'response'>): string => {
  // The quoted body is used unless the configuration explains the value, which is clearer than the program's message.
  if (
    quote !== undefined &&
    defects.every((problem) => problem.kind === 'status' && problem.message === undefined)
  )
    return `${code} ${quote}`.trim();
  const phrase = defects.map(fieldProblemText).join(', ');
  const isExplained = defects.every((problem) => problem.kind === 'status' && problem.message !== undefined);
  if (phrase !== '') return code === '' || isExplained ? phrase : `${code} ${phrase}`;
  return detail || code || 'wrong answer';
};

const responseCell = ({ defects: [problem], code }: ReasonOf<'response'>): string =>
  problem !== undefined && (problem.kind === 'no-leader' || code === undefined)
    ? fieldProblemCell(problem)
    : (code ?? 'bad reply');

const NO_RESPONSE_TEXTS: Readonly<Record<ReasonOf<'no-answer'>['failure'], string>> = {
  timeout: 'timeout',
  refused: 'refused',
  unreachable: 'no route',
  dns: 'name not found',
};

const CERTIFICATE_TEXTS: Readonly<Record<TlsFailure, string>> = {
  'tls-expired': 'certificate expired',
  'tls-untrusted': 'certificate not trusted',
  'tls-name': 'certificate has the wrong name',
};

const BAD_RESPONSE_CELLS: Readonly<Record<ReasonOf<'invalid-response'>['failure'], string>> = {
  protocol: 'bad reply',
  'no-tls': 'bad reply',
  'too-large': 'too large',
  ssh: 'no ssh',
  'internal-error': 'not read',
  'not-run': 'not run',
  'not-sent': 'no ssh',
};

export const CHECK_ROWS: ReasonRows<CheckReason> = {
  slow: {
    text: ({ ms }) => (ms === undefined ? 'slow' : `slow ${formatLatency(ms)}`),
    cell: ({ ms }) => (ms === undefined ? 'slow' : formatLatency(ms)),
  },
  certificate: {
    text: ({ failure, isEarly, part }) =>
      `${isEarly ? 'certificate not yet valid' : CERTIFICATE_TEXTS[failure]}${part === undefined ? '' : ` (${part})`}`,
    cell: 'cert',
  },
  'no-answer': {
    text: ({ failure }) => NO_RESPONSE_TEXTS[failure],
    cell: ({ failure }) => (failure === 'dns' ? 'no name' : NO_RESPONSE_TEXTS[failure]),
  },
  'connections-rejected': {
    text: ({ failure }) =>
      failure === 'new-connections-fail'
        ? 'an old connection works, a new one does not'
        : 'answers only on its own node',
    cell: 'shut out',
  },
  'invalid-response': {
    text: ({ failure, detail }) => {
      if (failure === 'too-large') return 'answer too large';
      // The text after the dash is a remedy, which is displayed among the next steps instead.
      if (failure === 'ssh') return detail.replace(/ – .*/su, '');
      return detail === '' ? 'invalid answer' : detail;
    },
    cell: ({ failure }) => BAD_RESPONSE_CELLS[failure],
  },
  response: { text: responseText, cell: responseCell },
  'no-field': { text: ({ field }) => `no ${field} field`, cell: '' },
  failing: {
    text: ({ because }, format) => `${format.text(because)}, checking again`,
    cell: ({ because }, format) => format.cell(because),
  },
  unseen: { text: 'no data yet', cell: 'no data' },
  stale: { text: ({ ageMs }) => `no data for ${formatAge(ageMs)}`, cell: 'stale' },
};
