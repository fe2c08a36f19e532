/** How name servers are asked that look up names for others. */
import type { KnownSoftware } from './known-software.ts';

/** They know this name without asking anybody, unless their configuration says otherwise. */
export const DNS_CHECKS: KnownSoftware['checks'] = [
  { id: 'dns', kind: 'dns', port: 53, query: 'localhost', address: '127.0.0.1' },
  { id: 'dns', kind: 'tcp', port: 53 },
];
