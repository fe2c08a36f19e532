import type { KnownSoftware } from './known-software.ts';

export const cephMon: KnownSoftware = {
  units: ['ceph-mon'],
  title: 'Ceph monitor',
  purpose: 'tells clients where their data are',
  start: '5s',
  // Only a password tells more. The metrics of Ceph's manager go on to show a quorum that is lost.
  checks: [{ id: 'clients', kind: 'tcp', port: 6789 }],
  // Most of them must agree on the state of the cluster before anything else works.
  quorum: {},
  loss: 'Reads and writes of Ceph storage hang',
};
