title: Monitoring agent
purpose: collects metrics or logs on its node
units:
  - telegraf
  - collectd
  - netdata
  - grafana-agent
  - alloy
  - datadog-agent
  - zabbix-agent
  - zabbix-agent2
  - nrpe
  - prometheus-blackbox-exporter
  - filebeat
  - metricbeat
  - fluent-bit
  - vector
isMonitor: true
checks: []
interchangeable: true
