import type { KnownSoftware } from './known-software.ts';

export const memcached: KnownSoftware = {
  units: ['memcached'],
  programs: ['memcached'],
  title: 'Memcached',
  purpose: 'caches data in memory',
  start: '1s',
  checks: [
    // Once all its connections are taken, its port still accepts more, and each is told an error.
    { id: 'clients', kind: 'line', port: 11211, send: 'version', matches: '^VERSION' },
  ],
  isCache: true,
  loss: 'Programs work without their cache, and are slower',
};
