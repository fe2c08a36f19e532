import type { KnownSoftware } from './known-software.ts';

export const containerd: KnownSoftware = {
  units: ['containerd'],
  title: 'containerd',
  purpose: 'runs containers',
  start: '2s',
  // It listens on a socket in the file system, for root only.
  checks: [],
  loss: 'Containers keep running, but none can be started',
};
