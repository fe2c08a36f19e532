/** Checks that a DNS server knows an A record, or refuses the question as it should, over UDP. */
import type { CheckBase, CheckKind } from './check-kind.ts';

/** Answers that show that a server works, although it does not know the name. */
export const DNS_ERRORS = ['REFUSED', 'NXDOMAIN'] as const;

export type DnsCheck = CheckBase & {
  readonly kind: 'dns';
  readonly query: string;
  readonly type: 'A';
  /** The A record that must be among the answers; absent with `rcode`. */
  readonly address?: string;
  /** The expected error instead of an address. */
  readonly rcode?: (typeof DNS_ERRORS)[number];
};
export type DnsAnswer = {
  readonly kind: 'dns';
  readonly rcode: string;
  readonly addresses: readonly string[];
};

export const dns: CheckKind<DnsCheck, DnsAnswer> = {
  protocol: 'udp',
  request: ({ query, type }, host, port) => `dig @${host} -p ${port} ${query} ${type}`,
  expectation: ({ port, query, type, address, rcode }) =>
    `dig @NODE -p ${port} +short ${query} says ${rcode ?? address} (${type} record)`,
  healthyAnswer: ({ address, rcode = 'NOERROR' }) => ({
    kind: 'dns',
    rcode,
    addresses: address === undefined ? [] : [address],
  }),
  answerText: ({ rcode, addresses }) => `${rcode} ${addresses.join(' ')}`.trim(),
  errorCode: ({ rcode }) => rcode,
};
