/**
 * Formats the reasons why an instance (one service on one node) is in its state, where neither a single check nor its
 * systemd unit explains it. Each kind of reason has a one-line text, a label for a table cell, and sometimes a shorter
 * text for the headline. The kind `local-fault` means that the fault is on the host that runs this console.
 */

import { unitLabel } from '../../model/actions/action-name.ts';
import type { InstanceReason, LocalFaultKind, PowerTransition } from '../../model/reason.ts';
import { formatAge } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { concurrentLeadersText, leadersLabel, sizeText } from './group-text.ts';
import { hostFaultText } from './host-text.ts';
import { joinWithCommas, type ReasonRows } from './row.ts';

export const POWER_TRANSITION_TEXTS: Readonly<Record<PowerTransition, string>> = {
  stopping: 'is shutting down',
  booting: 'seems to be booting',
};

const DISK_CELL = {
  full: 'disk full',
  'no-inodes': 'no inodes',
  'read-only': 'read-only',
  filling: '',
} as const;

/** Hints at the setting to correct when a fault on this host keeps an instance from being checked. */
const HINTS: Readonly<Partial<Record<LocalFaultKind, string>>> = {
  port: 'wrong port?',
  'no-tls': 'wrong port?',
  authority: 'check the tls settings',
  'server-name': 'check the tls settings',
};

export const INSTANCE_ROWS: ReasonRows<InstanceReason> = {
  'local-fault': {
    text: ({ fault, because }, format) => {
      const hint = HINTS[fault];
      return hint === undefined ? format.text(because) : `${format.text(because)}: ${hint}`;
    },
    short: ({ because }, format) => format.short(because),
    cell: ({ because }, format) => format.cell(because),
  },
  checks: {
    text: ({ checks, first }, format) =>
      first === undefined
        ? plural(checks, 'check fails', 'checks fail')
        : `${first.name} check: ${format.text(first.because)}${checks > 1 ? ` (${checks} checks fail)` : ''}`,
    cell: ({ checks, total, first }) => first?.name ?? `${checks}/${total}`,
    short: ({ checks, first }) =>
      checks === 1 && first ? `${first.name} check fails` : `${checks} checks fail`,
  },
  units: {
    text: ({ down, total, first }, format) =>
      `${down} of ${total} units down: ${unitLabel(first.unit)} ${format.text(first.because)}`,
    cell: ({ down, total }) => `${total - down}/${total} up`,
  },
  unchecked: { text: 'no data from systemd', cell: 'no data' },
  retired: {
    text: ({ how }) => how,
    cell: ({ how }) => (how === 'removed' || how === 'finished' ? how : 'disabled'),
  },
  standby: { text: 'standby', cell: 'standby' },
  duplicate: { text: ({ nodes }) => `runs on ${listNodes(nodes)} at once`, cell: 'twice' },
  process: {
    text: ({ fault, limit }) => {
      if (fault === 'no-files') return `no file descriptors left, limit ${limit}`;
      if (fault === 'gone') return 'active, but its main process is gone';
      return fault === 'suspended' ? 'suspended by a signal' : fault;
    },
    cell: ({ fault }) => (fault === 'no-files' ? 'no files' : fault),
  },
  'internal-fault': { text: ({ fault }) => fault.message, cell: ({ fault }) => fault.kind },
  'unreachable-from-peers': {
    text: ({ from, port }) => `port ${port} does not answer ${listNodes(from)}`,
    cell: 'cut off',
  },
  host: { text: ({ fault }) => hostFaultText(fault), cell: ({ fault }) => DISK_CELL[fault.kind] },
  'node-unreachable': {
    text: ({ power }) => `node ${power === undefined ? 'unreachable' : POWER_TRANSITION_TEXTS[power]}`,
    cell: ({ power }) => {
      if (power === undefined) return 'no answer';
      return power === 'booting' ? 'booting?' : 'stopping';
    },
  },
  rechecking: { text: 'no answer, trying again', cell: 'no answer' },
  'systemd-not-asked': {
    text: ({ because }, format) => joinWithCommas(format.text(because), 'no systemd data yet'),
    cell: ({ because }, format) => format.cell(because),
  },
  'unmet-step': {
    text: (reason, { text, short }) =>
      reason.step ? `${short(reason)}: ${reason.step.name} ${text(reason.step.because)}` : short(reason),
    short: ({ missingStep }) => (missingStep === 'join' ? 'not joined' : 'not set up'),
    cell: ({ missingStep }) => `no ${missingStep}`,
  },
  'certificate-expiring': {
    text: ({ hasExpired, ms }) =>
      hasExpired ? `certificate expired ${formatAge(ms)} ago` : `certificate expires in ${formatAge(ms)}`,
    cell: '',
  },
  blocked: {
    text: ({ by, isGuess }) => (by === undefined ? 'blocked' : `${isGuess ? 'maybe ' : ''}by ${by}`),
    cell: 'blocked',
  },
  'lost-with': {
    text: ({ what, dependency }) => `has no access to ${what} while ${dependency} is down; its checks pass`,
    short: ({ dependency }) => `needs ${dependency}`,
    cell: '',
  },
  'no-quorum': { text: ({ votes, expected }) => `no quorum: ${votes} of ${expected}`, cell: '' },
  'two-leaders': {
    text: ({ nodes, arePrimaries }) => concurrentLeadersText(nodes, arePrimaries),
    short: ({ nodes, arePrimaries }) => leadersLabel(nodes, arePrimaries),
    cell: ({ arePrimaries }) => (arePrimaries ? 'primary' : 'leader'),
  },
  'odd-size': {
    text: ({ nodes, sizes }) => sizeText(nodes, sizes),
    cell: ({ nodes, sizes }) => `size ${nodes.map((node) => sizes.get(node) ?? 0).join(', ')}`,
  },
};
