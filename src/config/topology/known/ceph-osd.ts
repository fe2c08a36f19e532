import type { KnownSoftware } from './known-software.ts';

export const cephOsd: KnownSoftware = {
  units: ['ceph-osd'],
  title: 'Ceph OSD',
  purpose: 'stores the data of Ceph, one disk each',
  start: '10s',
  // Its ports may be others after each start.
  checks: [],
  loss: 'Reads and writes of Ceph storage hang',
};
