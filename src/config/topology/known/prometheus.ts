import type { KnownSoftware } from './known-software.ts';

export const prometheus: KnownSoftware = {
  units: ['prometheus'],
  title: 'Prometheus',
  purpose: 'collects metrics and raises alerts',
  start: '10s',
  checks: [{ id: 'ready', kind: 'http', port: 9090, path: '/-/ready' }],
  loss: 'No metrics are collected, and no alerts are sent',
  observes: true,
};
