import type { KnownSoftware } from './known-software.ts';

export const haclusterExporter: KnownSoftware = {
  units: ['ha_cluster_exporter', 'prometheus-ha_cluster_exporter'],
  programs: ['ha_cluster_exporter'],
  title: 'Exporter of Pacemaker',
  purpose: 'tells whether Pacemaker and Corosync work',
  start: '1s',
  checks: [
    {
      id: 'quorum',
      kind: 'http',
      port: 9664,
      path: '/metrics',
      // Without a majority, Pacemaker stops its services on this node.
      fields: [
        {
          name: 'ha_cluster_corosync_quorate',
          role: 'status',
          equals: '1',
          otherwise: 'Corosync has no majority',
        },
      ],
    },
  ],
  observes: true,
  loss: 'The metrics of Pacemaker are missing',
};
