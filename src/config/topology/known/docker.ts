import type { KnownSoftware } from './known-software.ts';

export const docker: KnownSoftware = {
  units: ['docker'],
  title: 'Docker',
  purpose: 'runs containers',
  start: '5s',
  // It listens on a socket in the file system, for root and the group docker only.
  checks: [],
  loss: 'Containers stop, and none can be started',
};
