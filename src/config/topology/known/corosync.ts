import type { KnownSoftware } from './known-software.ts';

export const corosync: KnownSoftware = {
  units: ['corosync'],
  title: 'Corosync',
  purpose: 'tells Pacemaker which nodes are up',
  start: '2s',
  // It tells its quorum only to root. Where ha_cluster_exporter runs, that one tells it.
  checks: [],
  loss: 'Pacemaker stops, and so do the services that it manages',
};
