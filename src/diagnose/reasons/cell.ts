/** Shortens a reason to the 9 characters of a cell. */

import type { AnswerFlaw, Reason } from '../../model/reason.ts';
import { formatElapsed, formatLatency } from '../../model/text/durations.ts';
import { LOAD_FAULTS } from '../health/unit-file-notes.ts';
import { resultText } from './unit-end.ts';

const CELL_CHARS = 9;

/** A text that was cut ends in a full stop. */
const cut = (text: string): string =>
  text.length <= CELL_CHARS ? text : `${text.slice(0, CELL_CHARS - 1)}.`;

const flawCell = (flaw: AnswerFlaw): string => {
  switch (flaw.kind) {
    case 'status':
      return flaw.field === undefined ? flaw.value : 'bad reply';
    case 'role':
      return flaw.value;
    case 'link':
      return flaw.field;
    case 'no-role':
      return 'no raft';
    case 'no-leader':
      return 'no leader';
    default:
      return flaw satisfies never;
  }
};

const NO_ANSWER = {
  timeout: 'timeout',
  refused: 'refused',
  unreachable: 'no route',
  dns: 'no name',
} as const;

const textOf = (reason: Reason): string => {
  switch (reason.kind) {
    case 'slow':
      return reason.ms === undefined ? 'slow' : formatLatency(reason.ms);
    case 'certificate':
      return 'cert';
    case 'no-answer':
      return NO_ANSWER[reason.failure];
    case 'bad-answer':
      if (reason.failure === 'ssh') return 'no ssh';
      if (reason.failure === 'unread') return 'not read';
      return reason.failure === 'too-large' ? 'too large' : 'bad reply';
    case 'answer': {
      const [flaw] = reason.flaws;
      if (flaw !== undefined && (flaw.kind === 'no-leader' || reason.code === undefined))
        return flawCell(flaw);
      return reason.code ?? 'bad reply';
    }
    case 'recovering':
      return 'again';
    case 'failing':
      return reasonCell(reason.because);
    case 'unseen':
    case 'unchecked':
      return 'no data';
    case 'host':
      return { full: 'disk full', 'no-inodes': 'no inodes', 'read-only': 'read-only', filling: '' }[
        reason.fault.kind
      ];
    case 'stale':
    case 'all-stale':
      return 'stale';
    case 'unit-down':
      return 'stopped';
    case 'stopped':
      if (reason.how === 'untriggered') return `no ${reason.by?.replace(/^.*\./u, '')}`;
      return reason.how === 'dropped' || reason.how === 'not-since-boot' ? 'not run' : 'stopped';
    case 'failed': {
      if (reason.state === 'restarting') return 'retrying';
      if (reason.state === 'crashing') return 'crashing';
      const { result, failedCommand, ...main } = reason.end;
      const exit = result === 'exit-code' ? resultText({ result, ...(failedCommand ?? main) }) : '';
      return reason.state === 'failed' || exit === '' ? 'failed' : exit;
    }
    case 'step-failed':
      return 'failed';
    case 'unusable':
      return LOAD_FAULTS[reason.load].word;
    case 'left-behind':
      return 'not up';
    case 'skipped':
      return 'skipped';
    case 'stopping':
      return 'stopping';
    case 'overrun':
      return 'hangs?';
    case 'waiting':
      return 'waiting';
    case 'starting':
      return reason.start === undefined ? 'starting' : formatElapsed(reason.start.elapsedMs);
    case 'just-active':
      return 'starting';
    case 'active-state':
      return reason.state;
    case 'contradicted':
      return 'unit down';
    case 'checks':
      return reason.first?.name ?? `${reason.checks}/${reason.total}`;
    case 'units':
      return `${reason.total - reason.down}/${reason.total} up`;
    case 'node-unreachable':
      return reason.power === undefined ? 'no answer' : reason.power === 'booting' ? 'boots?' : 'stops';
    case 'asked-again':
      return 'no answer';
    case 'systemd-not-asked':
    case 'this-end':
      return reasonCell(reason.because);
    case 'unmet-step':
      return reason.lacks === 'join' ? 'no join' : 'no setup';
    case 'blocked':
      return 'blocked';
    case 'two-leaders':
      return 'leader';
    case 'odd-size':
      return `says ${reason.nodes.map((node) => reason.sizes.get(node) ?? 0).join(', ')}`;
    case 'unit-note':
      return reason.how === 'unreadable' ? 'not shown' : '';
    // Reasons of services, nodes and healthy instances are never shown in a cell.
    case 'no-field':
    case 'despite-step':
    case 'despite-service':
    case 'certificate-ends':
    case 'nowhere':
    case 'unreachable':
    case 'count':
    case 'partly-blocked':
    case 'partly-unseen':
    case 'votes':
    case 'forming':
    case 'no-quorum':
    case 'no-leader':
    case 'sizes-differ':
    case 'node-dark':
    case 'node-idle':
    case 'node-unread':
    case 'node':
    case 'no-check-answered':
    case 'all-refused':
    case 'bad-path':
    case 'node-certificate':
    case 'end-fault':
    case 'each-leads':
    case 'step-holds':
    case 'start-overdue':
    case 'still-starting':
      return '';
    default:
      return reason satisfies never;
  }
};

/** "refused", "exit 3", "0:07", "dns"; empty without a reason. */
export const reasonCell = (reason: Reason | undefined): string =>
  reason === undefined ? '' : cut(textOf(reason));
