/** The words of the reasons that a node can have, and a cause that has none of an instance, a step or a service. */
import type { CauseReason, NodeReason, PowerTransition, ReasonOf, TlsFailure } from '../../model/reason.ts';
import { plural } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { hostFaultText, lackText } from './host-text.ts';
import { OUR_SIDE_FAULTS, SLOW_LINK } from './our-side.ts';
import { joined, type ReasonFormat, type ReasonRows } from './row.ts';

export const POWER: Readonly<Record<PowerTransition, string>> = { stopping: 'shuts down', booting: 'boots?' };

const nodeText = (
  { overdue, instances, steps, host, failedUnits = [] }: ReasonOf<'node'>,
  format: ReasonFormat,
): string => {
  const instancesText =
    instances === undefined
      ? ''
      : 'service' in instances
        ? `${instances.service}: ${format.text(instances.because)}`
        : instances.map(({ verdict, count }) => `${count} ${verdict}`).join(', ');
  const stepsText =
    steps === undefined
      ? ''
      : 'name' in steps
        ? `${steps.name} ${format.text(steps.because)}`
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

export const NODE_ROWS: ReasonRows<NodeReason> = {
  'node-dark': {
    text: ({ power, instances }) =>
      power === undefined
        ? joined('unreachable', instances === 0 ? '' : `${plural(instances, 'instance')} unknown`)
        : `${POWER[power]}: it refuses all connections, no systemd data yet`,
  },
  'node-idle': { text: 'runs no services' },
  'node-unread': { text: 'its services are not known' },
  node: { text: nodeText },
};

/** For texts that already say "certificate". */
const NODE_CERTIFICATE: Readonly<Record<TlsFailure, string>> = {
  'tls-expired': 'expired',
  'tls-untrusted': 'not trusted',
  'tls-name': 'wrong name',
};

export const CAUSE_ROWS: ReasonRows<CauseReason> = {
  'no-check-answered': {
    text: ({ hasNoChecks }) => (hasNoChecks ? 'no answer to ssh' : 'no answer to any check'),
  },
  'all-refused': { text: 'refuses all connections, no systemd data yet' },
  'bad-path': {
    text: ({ lacks, everywhere }) => {
      if (lacks !== undefined) return lackText(lacks);
      return everywhere ? SLOW_LINK : 'slow link, filtered ports, or the node hangs';
    },
  },
  'node-certificate': {
    text: ({ failure, sameOn }) =>
      joined(
        NODE_CERTIFICATE[failure],
        sameOn === undefined ? '' : `the same on ${sameOn === 2 ? 'both' : `all ${sameOn}`}`,
      ),
  },
  'end-fault': {
    text: ({ fault, hosts, ports, because }, format) =>
      OUR_SIDE_FAULTS[fault].text({ hosts, ports, checkText: format.text(because) }),
  },
  'slow-link': { text: hostFaultText },
  'cut-off': { text: ({ from }) => `no connections between it and ${listNodes(from)}` },
  filtered: { text: ({ port }) => `port ${port} is filtered by a firewall` },
  'loopback-only': { text: ({ port }) => `listens on port ${port} of loopback only` },
  'other-port': { text: ({ port, other }) => `listens on port ${other}, not ${port}` },
  'no-tasks': { text: ({ limit }) => `out of tasks, TasksMax=${limit}` },
  'port-held': {
    text: ({ port, unit, uid }) => `port ${port} is held by ${unit}${uid ? ` (uid ${uid})` : ''}`,
  },
  'no-name': { text: ({ node }) => `the name of ${node} does not resolve there` },
  recurs: { text: ({ why }) => why },
  'each-leads': { text: 'each claims to be the leader' },
  'step-holds': {
    text: ({ because, steps }, format) => `${format.text(because)}, blocks ${plural(steps, 'step')}`,
  },
  'start-overdue': { text: 'more than twice its usual start time' },
  'still-starting': { text: 'still starting' },
};
