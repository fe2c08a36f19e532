import type { KnownSoftware } from './known-software.ts';

export const alertmanager: KnownSoftware = {
  units: ['prometheus-alertmanager', 'alertmanager'],
  programs: ['alertmanager', 'prometheus-alertmanager'],
  title: 'Alertmanager',
  purpose: 'sends the alerts of Prometheus to people',
  start: '2s',
  checks: [{ id: 'ready', kind: 'http', port: 9093, path: '/-/ready' }],
  loss: 'Nobody is told of alerts',
};
