import { DNS_CHECKS } from './dns-checks.ts';
import type { KnownSoftware } from './known-software.ts';

export const unbound: KnownSoftware = {
  units: ['unbound'],
  title: 'Unbound',
  purpose: 'looks up names for other hosts',
  start: '1s',
  checks: DNS_CHECKS,
  loss: 'Hosts cannot look up names',
};
