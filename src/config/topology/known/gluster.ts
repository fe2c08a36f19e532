import type { KnownSoftware } from './known-software.ts';

export const gluster: KnownSoftware = {
  units: ['glusterd'],
  title: 'GlusterFS',
  purpose: 'manages shared volumes',
  start: '5s',
  // Asked in its own protocol, it tells only that it runs.
  checks: [{ id: 'clients', kind: 'tcp', port: 24007 }],
  loss: 'Mounted volumes keep working, but no others can be mounted',
};
