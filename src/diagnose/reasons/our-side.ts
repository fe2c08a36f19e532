/** The faults on our side (this host, the network, the configuration): a row for each, with its words and its remedy. */
import type { OurSideFault, Reason } from '../../model/reason.ts';

/** Where the failing checks go. `checkText`: what the first of them reports. */
type FailingChecks = {
  readonly hosts: readonly string[];
  readonly ports: readonly number[];
  readonly checkText: string;
};

type FaultScope = FailingChecks & {
  /** The nodes: "node02", "all 3 nodes". */
  readonly where: string;
  /** The title of the service, if only one cannot be checked. */
  readonly only: string | undefined;
  /** "3 instances are not checked." */
  readonly unseen: string;
};

type RemedyInput = {
  readonly where: string;
  /** The name of the only service, or else `where`. */
  readonly whose: string;
  /** Where the first failing check goes, and how it fails. */
  readonly host: string;
  readonly detail: string;
  /** ssh reaches all of these nodes, and does not carry their checks yet. */
  readonly canCarry: boolean;
};

type Remedy = readonly [words: string, why: string];

type OurSideFaultRow = {
  /** Where the mistake may be. It follows what the check of an instance reports. */
  readonly hint?: string;
  /** For the line of the cause. */
  readonly text: (checks: FailingChecks) => string;
  /** For the headline, longest first. */
  readonly sentences: (scope: FaultScope) => readonly string[];
  /** The next step. None of them changes anything on a node. */
  readonly remedy: (input: RemedyInput) => Remedy;
};

export const SLOW_LINK = 'link from this host: slow or filtered';

/** " on port 2379"; more than three ports are not listed. */
const onPorts = (ports: readonly number[]): string =>
  ports.length > 3 ? '' : ` on port${ports.length === 1 ? '' : 's'} ${ports.join(', ')}`;

const goOverSsh = (where: string): Remedy => [
  `set "via: ssh" for ${where}`,
  'ssh reaches them, and can carry the checks',
];

const correctPort = ({ whose }: RemedyInput): Remedy => [
  `correct the port of ${whose}: "ports"`,
  'ss -ltnp on a node shows its ports',
];

export const OUR_SIDE_FAULTS: Readonly<Record<OurSideFault, OurSideFaultRow>> = {
  // The node's address does not resolve.
  name: {
    text: ({ hosts }) =>
      hosts.length === 1 ? `${hosts[0]} does not resolve here` : 'their names do not resolve here',
    sentences: ({ hosts, where, unseen }) => {
      const what =
        hosts.length === 1
          ? `${hosts[0]} does not resolve on this host`
          : `The names of ${where} do not resolve here`;
      return [`${what}: ${unseen}`, `${what}.`, `The address of ${where} does not resolve here.`];
    },
    remedy: ({ where, host, canCarry }) =>
      canCarry
        ? goOverSsh(where)
        : [`correct the address of ${where}, or its name in DNS`, `getent hosts ${host}`],
  },
  route: {
    text: () => 'no route from this host',
    sentences: ({ where, unseen }) => [
      `This host has no route to ${where}: ${unseen}`,
      `This host has no route to ${where}.`,
    ],
    remedy: ({ where, host, canCarry }) =>
      canCarry ? goOverSsh(where) : [`check the route to ${where}`, `ip route get ${host}`],
  },
  // The checks go over ssh, which does not carry them to the node.
  ssh: {
    text: ({ checkText }) => checkText,
    sentences: ({ where, unseen }) => [
      `ssh does not carry the checks to ${where}: ${unseen}`,
      `ssh does not carry checks to ${where}.`,
    ],
    remedy: ({ where, detail }) => [`let ssh carry the checks to ${where}`, detail],
  },
  // No check of any node is answered, although ssh is.
  silence: {
    text: () => SLOW_LINK,
    sentences: ({ where }) => [`ssh to ${where} works, but no health check gets an answer.`],
    remedy: ({ where, canCarry }) => [
      `measure the link to ${where}: ping, mtr`,
      canCarry ? 'if only ssh gets through: "via: ssh"' : 'every check starts on this host',
    ],
  },
  // Nothing answers on the port, although the service works.
  port: {
    hint: 'wrong port?',
    text: ({ checkText, ports }) => `${checkText}${onPorts(ports)}: wrong port?`,
    sentences: ({ only, where, checkText, ports }) =>
      only === undefined
        ? [`Every port on ${where} refuses, but systemd reports active units.`]
        : [
            `${only} cannot be checked: ${checkText}${onPorts(ports)}, ${where}.`,
            `${only} cannot be checked on ${where}.`,
          ],
    remedy: correctPort,
  },
  'no-tls': {
    hint: 'wrong port?',
    text: ({ ports }) => `no TLS${onPorts(ports)}: wrong port?`,
    sentences: ({ only, where }) =>
      only === undefined
        ? [`No endpoint on ${where} answers with TLS: nothing can be checked.`]
        : [
            `${only} cannot be checked: its port answers without TLS on ${where}.`,
            `${only} cannot be checked.`,
          ],
    remedy: correctPort,
  },
  authority: {
    hint: 'see tls',
    text: () => 'no certificate is trusted: see tls',
    sentences: ({ only, where }) => [`No certificate is trusted between this host and ${only ?? where}.`],
    remedy: ({ detail }) => ['correct tls.ca, or tls.cert and tls.key', detail],
  },
  'server-name': {
    hint: 'see tls',
    text: () => 'the certificates do not name tls.serverName',
    sentences: ({ only, where }) => [`The certificates of ${only ?? where} carry other names than expected.`],
    remedy: ({ detail }) => ['set tls.serverName to what the certificates name', detail],
  },
  handshake: {
    text: ({ checkText }) => checkText,
    sentences: ({ where }) => [`No endpoint on ${where} completes TLS with this host.`],
    remedy: ({ detail }) => ['set tls.cert and tls.key, if the nodes need them', detail],
  },
  // Every node answers slowly.
  slow: {
    text: ({ checkText }) => checkText,
    sentences: () => ['Everything is slow from here.'],
    remedy: ({ where }) => [`measure the link to ${where}: ping, mtr`, 'everything is slow from here'],
  },
};

/** Undefined when the checks tell about the service itself, which is the normal case. */
export const ourSideFaultOf = (reason: Reason | undefined): OurSideFault | undefined =>
  reason?.kind === 'this-end' ? reason.fault : undefined;
