import type { KnownSoftware } from './known-software.ts';

export const libvirt: KnownSoftware = {
  units: ['libvirtd', 'virtqemud'],
  title: 'libvirt',
  purpose: 'manages virtual machines',
  start: '2s',
  // It listens on sockets in the file system only.
  checks: [],
  loss: 'Virtual machines keep running, but cannot be started or changed',
};
