import type { KnownSoftware } from './known-software.ts';

export const nodeExporter: KnownSoftware = {
  units: ['prometheus-node-exporter', 'node_exporter', 'node-exporter'],
  title: 'Node exporter',
  purpose: 'reports the metrics of its node',
  start: '1s',
  checks: [
    // Not /metrics: each request for them makes the exporter measure everything.
    { id: 'page', kind: 'http', port: 9100 },
  ],
  loss: 'The metrics of the nodes are missing',
  observes: true,
};
