/** Turns a reason into text. No code decides by this text, only by the reason itself; see `model/reason.ts`. */

import type { Power, Reason, ReasonOf, Start, TlsFailure, UnitNoteKind } from '../../model/reason.ts';
import { formatAge, formatElapsed, formatLatency, plural } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/fit-line.ts';
import { LOAD_FAULTS } from '../health/unit-file-notes.ts';
import { answerLine, answerText } from './answer-text.ts';
import { concurrentLeadersText, sizeText } from './group-text.ts';
import { hostFaultText, lackText } from './host-text.ts';
import { resultText } from './unit-end.ts';

const joined = (...parts: readonly (string | undefined)[]): string =>
  parts.filter((part) => part !== undefined && part !== '').join(', ');

const withoutSuffix = (unit: string): string => unit.replace(/\.service$/u, '');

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

/** For texts that already say "certificate". */
const NODE_CERTIFICATE: Readonly<Record<TlsFailure, string>> = {
  'tls-expired': 'expired',
  'tls-untrusted': 'not trusted',
  'tls-name': 'wrong name',
};

const POWER: Readonly<Record<Power, string>> = { stopping: 'shuts down', booting: 'boots?' };

const UNIT_NOTES: Readonly<Record<UnitNoteKind, string>> = {
  'changed-on-disk': 'unit file changed on disk: daemon-reload',
  disabled: 'disabled: will not start at boot',
  unreadable: 'systemctl cannot show its unit',
  'until-logout': 'runs only while its account is logged in',
};

/** "0:07 of 0:10". */
const startText = ({ elapsedMs, documentedMs }: Start): string =>
  `${formatElapsed(elapsedMs)} of ${formatElapsed(documentedMs)}`;

/** `withState`: whether the text says "failed" as well. */
export const failedText = (
  { state, end, restarts, nextTryMs, waits, start, crashes }: ReasonOf<'failed'>,
  withState = true,
): string => {
  const why = resultText(end);
  const again = restarts === 0 ? '' : plural(restarts, 'restart');
  const next = nextTryMs === undefined ? '' : `next in ${nextTryMs / 1000} s`;
  switch (state) {
    case 'failed':
      return joined(withState ? 'failed' : '', why, again);
    case 'restarting':
      return joined('keeps restarting', again, start && startText(start));
    case 'crashing': {
      const within = crashes?.withinMs === undefined ? '' : ` in ${formatAge(crashes.withinMs)}`;
      return joined('keeps crashing', crashes && `${plural(crashes.count, 'time')}${within}`, why, next);
    }
    case 'held':
      return joined(why, again, reasonText(waits));
    case 'between-tries':
      return joined(why === '' ? 'keeps restarting' : why, again, next);
    default:
      return state satisfies never;
  }
};

const stoppedText = ({ how, end, by }: ReasonOf<'stopped'>): string => {
  switch (how) {
    case 'disabled':
      return 'stopped, disabled at boot';
    case 'not-since-boot':
      return 'not started since boot';
    case 'dropped':
      return 'never started in this boot: dropped by systemd?';
    case 'untriggered':
      return `${by} is stopped`;
    case 'stopped':
      return joined('stopped', end && resultText(end));
    default:
      return how satisfies never;
  }
};

const contradictedText = ({ unit }: ReasonOf<'contradicted'>): string => {
  switch (unit) {
    case 'failed':
      return 'answers, but systemd says failed';
    case 'restarting':
      return 'answers, but systemd says it keeps restarting';
    case 'stopped':
      return 'answers, but systemd says stopped';
    default:
      return LOAD_FAULTS[unit].yet;
  }
};

const nodeText = ({ overdue, instances, steps, host, failedUnits = [] }: ReasonOf<'node'>): string => {
  const instancesText =
    instances === undefined
      ? ''
      : 'service' in instances
        ? `${instances.service}: ${reasonText(instances.because)}`
        : instances.map(({ verdict, count }) => `${count} ${verdict}`).join(', ');
  const stepsText =
    steps === undefined
      ? ''
      : 'name' in steps
        ? `${steps.name} ${reasonText(steps.because)}`
        : `${plural(steps.count, 'step')} not done`;
  return joined(
    overdue === undefined ? '' : `answers ssh, but none of ${overdue} checks in time`,
    instancesText,
    stepsText,
    host === undefined ? '' : hostFaultText(host),
    failedUnits.length > 1
      ? `${failedUnits.length} failed units`
      : failedUnits.map((unit) => `${unit} failed`).join(),
  );
};

/** What the check reports, and where the mistake may be. */
const endFaultText = ({ fault, because }: ReasonOf<'this-end'>): string => {
  const phrase = reasonText(because);
  switch (fault) {
    case 'port':
    case 'no-tls':
      return `${phrase}: wrong port?`;
    case 'authority':
    case 'server-name':
      return `${phrase}: see tls`;
    case 'name':
    case 'route':
    case 'ssh':
    case 'silence':
    case 'handshake':
    case 'slow':
      return phrase;
    default:
      return fault satisfies never;
  }
};

/** "refused on port 2379"; more than three ports are not listed. */
export const refusalText = (reason: Reason | undefined): string => {
  if (reason?.kind !== 'end-fault') return '';
  const { ports, because } = reason;
  const where = ports.length > 3 ? '' : ` on port${ports.length === 1 ? '' : 's'} ${ports.join(', ')}`;
  return `${reason.fault === 'no-tls' ? 'no TLS' : reasonText(because)}${where}`;
};

const endCauseText = (reason: ReasonOf<'end-fault'>): string => {
  const { fault, hosts, because } = reason;
  switch (fault) {
    case 'name':
      return hosts.length === 1 ? `${hosts[0]} does not resolve here` : 'their names do not resolve here';
    case 'route':
      return 'no route from this host';
    case 'ssh':
      return reasonText(because);
    case 'silence':
      return 'link from this host: slow or filtered';
    case 'port':
    case 'no-tls':
      return `${refusalText(reason)}: wrong port?`;
    case 'authority':
      return 'no certificate is trusted: see tls';
    case 'server-name':
      return 'the certificates do not name tls.serverName';
    case 'handshake':
    case 'slow':
      return reasonText(because);
    default:
      return fault satisfies never;
  }
};

/** One line for a row: "slow 1.5 s", "no quorum 1/3"; empty without a reason. */
export const reasonText = (reason: Reason | undefined): string => {
  switch (reason?.kind) {
    case undefined:
      return '';
    case 'slow':
      return reason.ms === undefined ? 'slow' : `slow ${formatLatency(reason.ms)}`;
    case 'certificate':
      return CERTIFICATE[reason.failure];
    case 'no-answer':
      return NO_ANSWER[reason.failure];
    case 'bad-answer':
      if (reason.failure === 'too-large') return 'answer too large';
      // The remedy behind the dash is one of the next steps.
      if (reason.failure === 'ssh') return answerLine(reason.detail.replace(/ – .*/su, ''));
      return reason.detail === '' ? 'not a proper answer' : answerLine(reason.detail);
    case 'answer':
      return answerText(reason);
    case 'no-field':
      return `no ${reason.field} field`;
    case 'recovering':
      return `answers again, ${reason.passes} of ${reason.needed}`;
    case 'failing': {
      const { failures, needed, after, because } = reason;
      return after === 'nothing'
        ? `${failures} of ${needed} failures: ${reasonText(because)}`
        : `${reasonText(because)}, ${failures} of ${needed}`;
    }
    case 'unseen':
      return 'no data yet';
    case 'stale':
      return `stale ${formatAge(reason.ageMs)}`;
    case 'unit-down':
      return 'its unit is down';

    case 'failed':
      return failedText(reason);
    case 'step-failed': {
      const { final, end, tries } = reason;
      return joined(
        final ? 'failed' : 'fails',
        resultText(end),
        tries > 1 ? plural(tries, 'try', 'tries') : '',
      );
    }
    case 'unusable': {
      const { words, remedy } = LOAD_FAULTS[reason.load];
      return `${words}: ${remedy}`;
    }
    case 'stopped':
      return stoppedText(reason);
    case 'left-behind':
      return reason.of === 'step' ? 'not restarted' : 'not restarted: bring up';
    case 'skipped':
      return `systemd skipped its start: ${reason.by === 'condition' ? 'a Condition' : 'an Assert'} of the unit was not met`;
    case 'stopping':
      return reason.elapsedMs === undefined ? 'stopping' : `stopping ${formatElapsed(reason.elapsedMs)}`;
    case 'overrun':
      return 'still runs though its next run is due';
    case 'waiting':
      return reason.unit === undefined ? 'queued by systemd' : `waits for ${withoutSuffix(reason.unit)}`;
    case 'starting':
      return joined(
        reason.start === undefined ? 'starting' : startText(reason.start),
        reasonText(reason.because),
      );
    case 'just-active':
      return 'just came up';
    case 'active-state':
      return reason.state;
    case 'unit-note':
      return UNIT_NOTES[reason.how];
    case 'contradicted':
      return contradictedText(reason);

    case 'checks': {
      const { checks, total, first } = reason;
      const more = first === undefined ? '' : `: ${first.name} ${reasonText(first.because)}`;
      return `${checks} of ${total} checks${more}`;
    }
    case 'units': {
      const { down, total, first } = reason;
      return `${down} of ${total} units: ${withoutSuffix(first.unit)} ${reasonText(first.because)}`;
    }
    case 'this-end':
      return endFaultText(reason);
    case 'unchecked':
      return 'no health check';
    case 'host':
      return hostFaultText(reason.fault);
    case 'node-unreachable':
      return reason.power === undefined ? 'node unreachable' : `node ${POWER[reason.power]}`;
    case 'asked-again':
      return 'no answer, trying again';
    case 'systemd-not-asked':
      return joined(reasonText(reason.because), 'no systemd data yet');
    case 'unmet-step': {
      const { lacks, step } = reason;
      const more = step === undefined ? '' : `: ${step.name} ${reasonText(step.because)}`;
      return `${lacks === 'join' ? 'not joined' : 'not set up'}${more}`;
    }
    case 'despite-step':
      return `ok, but ${reason.step} ${reasonText(reason.because)}`;
    case 'despite-service':
      return `ok, but ${reason.service} is down`;
    case 'certificate-ends':
      return reason.in === 'future'
        ? `certificate ends in ${formatAge(reason.ms)}`
        : `certificate ended ${formatAge(reason.ms)} ago`;
    case 'blocked':
      return reason.by === undefined ? 'blocked' : `by ${reason.by}`;
    case 'two-leaders':
      return concurrentLeadersText(reason.nodes);
    case 'odd-size':
      return sizeText(reason.nodes, reason.sizes);

    case 'nowhere':
      return 'runs on no node';
    case 'unreachable':
      return 'unreachable';
    case 'count':
      return `${reason.count} of ${reason.total} ${reason.are === 'unseen' ? 'unknown' : reason.are}`;
    case 'all-stale':
      return 'stale';
    case 'partly-blocked': {
      const { count, total, blocked, by } = reason;
      return `${count}/${total}, ${blocked} blocked${by === undefined ? '' : ` by ${by}`}`;
    }
    case 'partly-unseen': {
      const { count, total, nodes } = reason;
      return `${count}/${total}, ${nodes.length} unknown: ${listNodes(nodes)}`;
    }
    case 'votes': {
      const { votes, expected, leader } = reason;
      return `${votes}/${expected}${leader === undefined ? '' : ` leader ${leader}`}`;
    }
    case 'forming':
      return `forming ${reason.votes}/${reason.expected}`;
    case 'no-quorum':
      return `no quorum ${reason.votes}/${reason.expected}`;
    case 'no-leader':
      return reason.votes === undefined
        ? 'no leader'
        : `no leader ${reason.votes.votes}/${reason.votes.expected}`;
    case 'sizes-differ':
      return `sizes differ: ${reason.sizes.join(', ')}`;

    case 'node-dark':
      return reason.power === undefined
        ? joined(
            'unreachable',
            reason.instances === 0 ? '' : `${plural(reason.instances, 'instance')} unknown`,
          )
        : `${POWER[reason.power]}: it refuses all connections, no systemd data yet`;
    case 'node-unread':
      return 'its services are not known';
    case 'node-idle':
      return 'runs no services';
    case 'node':
      return nodeText(reason);

    case 'all-refused':
      return 'refuses all connections, no systemd data yet';
    case 'no-check-answered':
      return reason.hasNoChecks ? 'no answer to ssh' : 'no answer to any check';
    case 'end-fault':
      return endCauseText(reason);
    case 'bad-path':
      if (reason.lacks !== undefined) return lackText(reason.lacks);
      return reason.everywhere
        ? 'link from this host: slow or filtered'
        : 'slow link, filtered ports, or the node hangs';
    case 'node-certificate': {
      const { failure, sameOn } = reason;
      const same = sameOn === undefined ? '' : `the same on ${sameOn === 2 ? 'both' : `all ${sameOn}`}`;
      return joined(NODE_CERTIFICATE[failure], same);
    }
    case 'each-leads':
      return 'each claims to be the leader';
    case 'step-holds':
      return `${reasonText(reason.because)}, blocks ${plural(reason.steps, 'step')}`;
    case 'start-overdue':
      return 'more than twice its usual start time';
    case 'still-starting':
      return 'still starting';
    default:
      return reason satisfies never;
  }
};
