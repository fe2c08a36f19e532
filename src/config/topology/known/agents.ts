import type { KnownSoftware } from './known-software.ts';

export const agents: KnownSoftware = {
  units: [
    ...['telegraf', 'collectd', 'netdata', 'grafana-agent', 'alloy', 'datadog-agent', 'zabbix-agent'],
    ...[
      'zabbix-agent2',
      'nrpe',
      'prometheus-blackbox-exporter',
      'filebeat',
      'metricbeat',
      'fluent-bit',
      'vector',
    ],
  ],
  title: 'Monitoring agent',
  purpose: 'observes its node and the programs there',
  checks: [],
  observes: true,
};
