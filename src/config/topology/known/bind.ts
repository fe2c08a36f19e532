import { DNS_CHECKS } from './dns-checks.ts';
import type { KnownSoftware } from './known-software.ts';

export const bind: KnownSoftware = {
  units: ['named', 'bind9'],
  title: 'BIND',
  purpose: 'answers DNS queries',
  start: '2s',
  checks: DNS_CHECKS,
  loss: 'Names cannot be looked up',
};
