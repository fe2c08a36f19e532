import { DNS_CHECKS } from './dns-checks.ts';
import type { KnownSoftware } from './known-software.ts';

export const dnsmasq: KnownSoftware = {
  units: ['dnsmasq'],
  title: 'dnsmasq',
  purpose: 'answers DNS queries and gives out addresses',
  start: '1s',
  checks: DNS_CHECKS,
  loss: 'Hosts cannot look up names or get an address',
};
